// Scores of one row by a machine with a Gaussian kernel, in the caller's thread.
import { createSparseSummer, type EncodedRow } from '../../../core/predict/sparse-row.ts';
import type { Tensors } from '../../../store/tensors.ts';
import { createLinearScorer } from '../../one-row.ts';

type KernelMetadata = Parameters<typeof createLinearScorer>[0] & {
  readonly gamma: number;
  readonly landmarks: number;
  readonly entries?: number;
};

/** Returns a row's squared distance from each landmark, in an array that the next call may reuse. */
type Measure = (row: EncodedRow) => Float64Array;

function measureDense(
  { features, landmarks, scale }: KernelMetadata,
  { floats }: Tensors,
): Measure {
  const points = floats('landmarks', features);
  const [centres, scales] = [floats('centres', features), floats('scales', features)];
  const [scaled, distances] = [new Float64Array(features), new Float64Array(landmarks)];
  const sumSquares = createSparseSummer(
    landmarks,
    features,
    (i, j, x) => ((x * scale - centres[j]!) * scales[j]! - points[i * features + j]!) ** 2,
  );
  return (row) => {
    const sums = sumSquares(row);
    if (sums) return sums;
    for (let j = 0; j < features; j++) scaled[j] = (row[j]! * scale - centres[j]!) * scales[j]!;
    for (let i = 0; i < landmarks; i++) {
      let squares = 0;
      for (let j = 0; j < features; j++) squares += (scaled[j]! - points[i * features + j]!) ** 2;
      distances[i] = squares;
    }
    return distances;
  };
}

function measureSparse({ features, landmarks, scale }: KernelMetadata, tensors: Tensors): Measure {
  const [starts, owners] = [tensors.integers('starts', features + 1), tensors.integers('owners')];
  const [values, scales] = [tensors.floats('landmarks'), tensors.floats('scales', features)];
  const [norms, products] = [new Float64Array(landmarks), new Float64Array(landmarks)];
  values.forEach((value, entry) => (norms[owners[entry]!]! += value * value));
  return (row) => {
    const { nonzeros } = row;
    let norm = 0;
    products.fill(0);
    for (let i = 0, count = nonzeros?.length ?? features; i < count; i++) {
      const j = nonzeros ? nonzeros[i]! : i;
      const x = Math.fround(Math.fround(row[j]! * scale) * scales[j]!);
      if (x === 0) continue;
      norm += x * x;
      for (let entry = starts[j]!; entry < starts[j + 1]!; entry++)
        products[owners[entry]!]! += x * values[entry]!;
    }
    for (let i = 0; i < landmarks; i++)
      products[i] = Math.max(0, norm + norms[i]! - 2 * products[i]!);
    return products;
  };
}

export function createKernelScorer(facts: KernelMetadata, tensors: Tensors) {
  const { landmarks, gamma, entries } = facts;
  const measure = (entries === undefined ? measureDense : measureSparse)(facts, tensors);
  const scoreLinear = createLinearScorer({ ...facts, features: landmarks, scale: 1 }, tensors);
  return (row: EncodedRow): number[] => {
    const values = measure(row);
    for (let i = 0; i < landmarks; i++) values[i] = Math.exp(-gamma * values[i]!);
    return scoreLinear(values);
  };
}

/** The landmarks as a matrix, and the centres that a row loses before it is compared with them. */
export function expandLandmarks(
  { features, landmarks, entries }: Pick<KernelMetadata, 'features' | 'landmarks' | 'entries'>,
  { floats, integers }: Pick<Tensors, 'floats' | 'integers'>,
) {
  const values = floats('landmarks');
  if (entries === undefined) return { points: values, centres: floats('centres') };
  const [starts, owners] = [integers('starts'), integers('owners')];
  const points = new Float32Array(landmarks * features);
  for (let j = 0; j < features; j++) {
    for (let entry = starts[j]!; entry < starts[j + 1]!; entry++)
      points[owners[entry]! * features + j] = values[entry]!;
  }
  return { points, centres: new Float32Array(features) };
}
