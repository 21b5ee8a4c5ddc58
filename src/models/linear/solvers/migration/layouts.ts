// Reads the weights out of the checkpoints of solvers that earlier releases had. These layouts never change.
//
//   logistic    Newton's method, after an optional dual ascent; one-vs-rest classes or values of λ in sequence
//   margin      dual ascent, then Newton's method or an interior point method; all one-vs-rest classes at once
//   mlr-batch   L-BFGS, or dual ascent on centred columns
//   consensus   parallel dual ascent; groups of one-vs-rest classes in sequence
import { splitRange } from '../../../../base/ranges.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { align } from '../../../../engine/memory/address.ts';
import type { Snapshot } from '../../../../engine/program/passes.ts';
import type { PathPoint } from '../../../core/options/options.ts';

export type LegacyState = Pick<Snapshot, 'state' | 'parts'> & {
  readonly data: Pick<Samples, 'columns' | 'nonzeros'>;
  readonly fitIntercept: boolean;
  /** See `countOutputs`. */
  readonly classes: number;
  readonly problems: number;
  /** For sharded vectors: the columns that each partition owned. */
  readonly owners: readonly Int32Array[] | undefined;
  /** For centred columns: the mean of a column. */
  readonly mean: (column: number) => number;
};

export type LegacyProgress = {
  /** If classes were solved in sequence: only the passes of the last. */
  readonly passesDone: number;
  /** For a path: all values of λ, and the solutions of those that were finished. Their gaps are absolute. */
  readonly path?: {
    readonly lambdas: number[];
    readonly found: Pick<PathPoint, 'lambda' | 'objective' | 'gap' | 'nonzeros'>[];
  };
};

/** `weight`: the last row has the intercepts. A reader returns undefined for a state of another shape. */
type Reader = (
  saved: LegacyState,
) => (LegacyProgress & { readonly weight: (row: number, output: number) => number }) | undefined;

const empty: Uint8Array = new Uint8Array(0);
const viewF32 = (part = empty) => new Float32Array(part.buffer, part.byteOffset, part.length >>> 2);
const viewF64 = (part = empty) => new Float64Array(part.buffer, part.byteOffset, part.length >>> 3);

/** Newton's weights, which are the first of `count` vectors. A shard's vectors each have a spare row. */
function joinShards({ parts, owners, data }: LegacyState, width: number, count: number) {
  const [vectors, owned] = [viewF64(parts['vectors']), viewF64(parts['owned'])];
  const length = (data.columns + 1) * width;
  if (owners === undefined) return vectors.length === count * length ? vectors : undefined;
  if (vectors.length !== count * width) return undefined;
  const joined = new Float64Array(length);
  joined.set(vectors.subarray(0, width), length - width);
  let first = 0;
  for (const columns of owners) {
    columns.forEach((column, i) => {
      for (let k = 0; k < width; k++) joined[column * width + k] = owned[first + i * width + k]!;
    });
    first += count * (columns.length + 1) * width;
  }
  return first === owned.length ? joined : undefined;
}

const readNewton: Reader = (saved) => {
  const { classes, problems } = saved;
  const { lambdas, found, passes, begun } = saved.state as NonNullable<LegacyProgress['path']> &
    Record<'passes' | 'begun', number>;
  const width = classes > 1 ? align(classes, 4) : 1;
  const current = joinShards(saved, width, classes > 1 ? 3 : 4);
  if (current === undefined) return undefined;
  if (problems === 1) {
    const path = lambdas.length > 1 && { path: { lambdas: [...lambdas], found } };
    return { passesDone: passes, ...path, weight: (j, k) => current[j * width + k]! };
  }
  const finished = viewF32(saved.parts['out']);
  return {
    passesDone: passes - begun,
    weight: (j, k) =>
      k < found.length ? finished[j * problems + k]! : k === found.length ? current[j]! : 0,
  };
};

const readMargin: Reader = ({ state, parts, data, classes, problems }) => {
  const { steps, descents } = state as { steps: number; descents: { number: number }[] };
  const [current, best] = [viewF64(parts['vector']), viewF32(parts['out'])];
  const [rows, width] = [data.columns + 1, classes > 1 ? align(classes, 2) : 1];
  if (current.length !== problems * rows * width) return undefined;
  // A record of 20 cells for each problem and partition has the ascent's passes in cell 16.
  const passes = viewF64(parts['lines']).filter((_, cell) => cell % 20 === 16);
  const descending = new Set(descents.map(({ number }) => number));
  return {
    passesDone: steps + passes.reduce((max, count) => Math.max(max, count), 0),
    weight(j, k) {
      const [problem, cell] = classes > 1 ? [0, k] : [k, 0];
      // Interior points, and weights that were rebuilt from duals, can be far worse than the best measured ones.
      return steps === 0 || descending.has(problem)
        ? current[(problem * rows + j) * width + cell]!
        : best[j * classes * problems + k]!;
    },
  };
};

const readSoftmaxDescent: Reader = ({ state, parts, data, classes, fitIntercept }) => {
  const [point, width] = [viewF64(parts['point']), align(classes, 2)];
  if (point.length !== (data.columns + Number(fitIntercept)) * width) return undefined;
  const { passes } = state as { passes: number };
  return { passesDone: passes, weight: (j, k) => point[j * width + k]! };
};

/** The part `state` has the centred intercepts b and a row c: w_j = weights_j − x̄_j c, and the intercepts are b − Wᵀx̄. */
const readSoftmaxAscent: Reader = ({ state, parts, data: { columns }, classes, mean }) => {
  const [weights, shared] = [viewF32(parts['weights']), viewF32(parts['state'])];
  const width = align(classes, 4);
  if (weights.length !== columns * width) return undefined;
  const weight = (row: number, k: number): number => {
    if (row < columns) return weights[row * width + k]! - mean(row) * shared[width + k]!;
    let intercept = shared[k]!;
    for (let j = 0; j < columns; j++) intercept -= mean(j) * weight(j, k);
    return intercept;
  };
  return { passesDone: (state as { pass: number }).pass - 1, weight };
};

const readConsensus: Reader = ({ state, parts, data, classes, problems }) => {
  const { passes, finished } = state as { passes: number; finished?: { stages: number } };
  const [current, solved] = [viewF32(parts['weights']), viewF32(parts['solution'])];
  const maxWeights = Math.max(1 << 20, data.nonzeros / 4);
  const stages = Math.ceil(problems / Math.max(1, 4 * Math.floor(maxWeights / data.columns / 4)));
  const outputs = classes * problems;
  const width = outputs === stages ? 1 : align(Math.ceil(outputs / stages), 4);
  if (current.length !== align((data.columns + 3) * width, 4)) return undefined;
  const { first, last } = splitRange(outputs, stages, finished?.stages ?? 0);
  return {
    passesDone: passes,
    weight: (j, k) =>
      k < first ? solved[j * outputs + k]! : k < last ? current[j * width + k - first]! : 0,
  };
};

/** By the name of the program. */
export const legacyReaders: Readonly<Record<string, Reader>> = {
  logistic: readNewton,
  margin: readMargin,
  'mlr-batch': (saved) => ('point' in saved.parts ? readSoftmaxDescent : readSoftmaxAscent)(saved),
  consensus: readConsensus,
};
