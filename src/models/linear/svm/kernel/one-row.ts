// Scores of one row by a machine with a Gaussian kernel, in the caller's thread.
import { createSparseSummer } from '../../../core/predict/sparse-row.ts';
import type { Tensors } from '../../../store/tensors.ts';
import { createLinearScorer } from '../../one-row.ts';

type KernelMetadata = Parameters<typeof createLinearScorer>[0] & {
  readonly gamma: number;
  readonly landmarks: number;
};

export function createKernelScorer(facts: KernelMetadata, tensors: Tensors) {
  const { features, landmarks, gamma, scale } = facts;
  const { floats } = tensors;
  const points = floats('landmarks', features);
  const [centres, scales] = [floats('centres', features), floats('scales', features)];
  const scoreLinear = createLinearScorer({ ...facts, features: landmarks, scale: 1 }, tensors);
  const [scaled, kernelValues] = [new Float64Array(features), new Float64Array(landmarks)];
  const sumSquares = createSparseSummer(
    landmarks,
    features,
    (i, j, x) => ((x * scale - centres[j]!) * scales[j]! - points[i * features + j]!) ** 2,
  );
  return (row: ArrayLike<number>): number[] => {
    const sums = sumSquares(row);
    if (sums) return scoreLinear(sums.map((squares) => Math.exp(-gamma * squares)));
    for (let j = 0; j < features; j++) scaled[j] = (row[j]! * scale - centres[j]!) * scales[j]!;
    for (let i = 0; i < landmarks; i++) {
      let squares = 0;
      for (let j = 0; j < features; j++) squares += (scaled[j]! - points[i * features + j]!) ** 2;
      kernelValues[i] = Math.exp(-gamma * squares);
    }
    return scoreLinear(kernelValues);
  };
}
