// The memory layout of matrix factorization: options, shapes, and the results of a run.
//
//   row of a user   [b_u, 1, f_1 … f_rank, 0…]     row of an item   [1, b_i, f_1 … f_rank, 0…]
//   without biases  [f_1 … f_rank, 0…]             K = lanes padded to 4
import { assert } from '../../../base/assert.ts';
import { sumBy } from '../../../base/lists.ts';
import type { Dataset, Ratings } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { countGridPartitions } from '../../core/parallel/partition-count.ts';
import { maxBlocks } from '../../core/parallel/rotation.ts';
import { f64 } from '../../core/solver/buffers.ts';
import type { WithBuffers } from '../../core/solver/typed-program.ts';

/** One side of a trained model for a warm start: addresses in the host's memory. */
export type WarmStartSide = {
  /** An i32 array that maps each id of the data to its row in the model, or to −1 if it is new. */
  readonly known: number;
  readonly factors: number;
  /** 0 for a model without biases. */
  readonly biases: number;
};

export type WarmStartRows = {
  readonly user: WarmStartSide;
  readonly item: WarmStartSide;
  /** The model's mean, which a warm start keeps. */
  readonly mean: number;
  /** The model's λ, from which the default of als and ccd continues. */
  readonly lambda: number;
};

export type MfOptions = {
  readonly nComponents: number;
  readonly lambda: number;
  /**
   * Marks options that are scaled by the data. `lambda`: λ is multiplied by the ratings' standard deviation.
   * `shrinkage`: the shrinkage is weighted by the unexplained share of the variance.
   */
  readonly relative: { readonly lambda: boolean; readonly shrinkage: boolean };
  readonly shrinkage: number;
  readonly bias: boolean;
  readonly learningRate: number;
  /** Number of times that a diverging learning rate is halved before training fails. */
  readonly maxHalvings: number;
  readonly maxIter: number;
  /** Grid size G; 0 chooses it from the data. */
  readonly blocks: number;
  readonly test: Ratings | undefined;
  /** Implicit feedback: ratings are counts, and missing ones are zeros with low confidence. */
  readonly implicit: boolean;
  /** True for als and ccd, which solve one row after the other. */
  readonly byRow?: boolean;
  /** Rows of a trained model for a warm start. */
  readonly from?: WarmStartRows;
};

export type Side = 'user' | 'item';
export const sides = ['user', 'item'] as const;
export const otherSide = (side: Side): Side => (side === 'user' ? 'item' : 'user');

export function getRatings({ data }: { readonly data: Dataset }): Ratings {
  assert(data.kind === 'ratings', 'mf trains on ratings');
  return data;
}

/** Number of users or items. */
export const countUsersOrItems = (setup: { readonly data: Dataset }, side: Side): number =>
  getRatings(setup)[`${side}s`];

/** Number of chunks on all hosts: see chunks.ts. */
export const countChunks = ({ blocks, countsByHost }: Ratings): number =>
  countsByHost ? sumBy(countsByHost, ({ length }) => length) : blocks.length;

/** Data and options, from which all sizes follow. */
export type SizeInputs<Options = MfOptions> = Pick<Setup<Options>, 'data' | 'options'>;

/** Maximum number of items in a part, because their indices are u16. */
export const maxPartItems = 65_536;
/** Number of slices per block. Weight decay is applied to the items once per slice. */
export const slicesPerBlock = 4;

export type MfShape = {
  readonly grid: number;
  /** Floats in a row before the factors: 2 with biases, else 0. */
  readonly skip: number;
  readonly lanes: number;
  readonly columns: number;
  readonly rowBytes: number;
};

/** The smallest G whose blocks fit into the cache. It is also the G of checkpoints that do not state theirs. */
export function countCacheBlocks(ratings: number): number {
  let grid = 8;
  while (ratings / grid > 4e6 && grid < 64) grid *= 2;
  return grid;
}

/** The default G. It follows the data and not the threads, but every host gets a part of the users. */
export const chooseBlocks = (ratings: number, hosts = 1): number =>
  Math.max(
    countCacheBlocks(ratings),
    countGridPartitions({ entries: ratings }),
    Math.min(hosts, maxBlocks),
  );

export function mfShape(setup: SizeInputs): MfShape {
  const { count, items } = getRatings(setup);
  const { blocks, nComponents, bias } = setup.options;
  let grid = blocks || chooseBlocks(count);
  while (items / grid > maxPartItems / 2) grid *= 2;
  const skip = bias ? 2 : 0;
  const lanes = nComponents + skip;
  const columns = align(lanes, 4);
  return { grid, skip, lanes, columns, rowBytes: columns * 4 };
}

/** Words of a block's entry in the buffer `grid`: see grid.ts. */
export const gridEntryWords = 8;

/** Bytes of the rating counts of all users and items: │ users × i32 │ items × i32 │. */
export const countBytes = (setup: { readonly data: Dataset }): number =>
  (countUsersOrItems(setup, 'user') + countUsersOrItems(setup, 'item')) * 4;

/** f64 cells of the results buffer. */
const resultCells = {
  mean: 0,
  scale: 1,
  objective: 2,
  rmse: 3,
  converged: 4,
  testRmse: 5,
  /** Quantisation step of the ratings, such as 0.5 for half stars; 0 if they are stored as f32. */
  step: 6,
  passes: 7,
  /** λ of the objective. */
  lambda: 8,
  /** For als and ccd: the largest number of ratings in one row. */
  longest: 9,
} as const;

export const resultBuffers = { results: f64(Object.keys(resultCells).length) };
type WithResults = WithBuffers<typeof resultBuffers>;

export const readResult = ({ buffers }: WithResults, name: keyof typeof resultCells): number =>
  buffers.results[resultCells[name]]!;

export function writeResults(
  { buffers }: WithResults,
  values: Partial<Record<keyof typeof resultCells, number>>,
): void {
  for (const [name, value] of Object.entries(values)) {
    buffers.results[resultCells[name as keyof typeof resultCells]] = value;
  }
}

/** Mean and standard deviation of the ratings, from Σ r and Σ r² of the chunks in their order. */
export function computeRatingStats({ count }: Ratings, chunkSums: Float64Array) {
  let [sum, squares] = [0, 0];
  for (let cell = 0; cell < chunkSums.length; cell += 2) {
    sum += chunkSums[cell]!;
    squares += chunkSums[cell + 1]!;
  }
  const mean = sum / count;
  return { mean, deviation: Math.sqrt(Math.max(0, squares / count - mean * mean)) };
}

/** λ of the objective. `deviation`: standard deviation of the ratings. */
export const resolveLambda = ({ lambda, relative }: MfOptions, deviation: number): number =>
  lambda * (relative.lambda ? deviation : 1);

/**
 * Common step sizes of star ratings. Bit i of a chunk's mask is set if every rating in the chunk is the minimum plus a
 * multiple of `ratingSteps[i]`.
 */
export const ratingSteps = [1, 0.5, 0.25, 0.1] as const;
