// The memory layout of matrix factorization: options, shapes, and access to the buffers (buffers.ts).
//
//   row of a user   [b_u, 1, f_1 … f_rank, 0…]     row of an item   [1, b_i, f_1 … f_rank, 0…]
//   without biases  [f_1 … f_rank, 0…]             K = lanes padded to 4
//
//   grid buffer, one line of 32 bytes per block (a, b), at (a·G + b)·32:
//     { runs, runCount, ix, values, count, unit, bytes }   counts and offsets, i32; unit, bytes: see array-store.ts
import { assert } from '../../../base/assert.ts';
import type { Dataset, Ratings } from '../../../engine/dataset/dataset.ts';
import { align, readAddress, readInteger } from '../../../engine/memory/address.ts';
import type { Context, Setup } from '../../../engine/program/program.ts';
import type { ArrayStore } from './array-store.ts';

/** One side of a trained model for a warm start: addresses in the host's memory. */
export type FirstSide = {
  /** An i32 array that maps each id of the data to its row in the model, or to −1 if it is new. */
  readonly known: number;
  readonly factors: number;
  /** 0 for a model without biases. */
  readonly biases: number;
};

export type FirstRows = {
  readonly user: FirstSide;
  readonly item: FirstSide;
  /** The model's mean, which a warm start keeps. */
  readonly mean: number;
};

export type MfOptions = {
  readonly rank: number;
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
  readonly halvings: number;
  readonly passes: number;
  /** Grid size G; 0 chooses it from the data. */
  readonly blocks: number;
  readonly test: Ratings | undefined;
  /** Implicit feedback: ratings are counts, and missing ones are zeros with low confidence. */
  readonly implicit: boolean;
  /** True for als and ccd, which solve one row after the other. */
  readonly byRow?: boolean;
  /** Rows of a trained model for a warm start. */
  readonly from?: FirstRows;
};

export type Side = 'user' | 'item';
export const sides = ['user', 'item'] as const;
export const otherSide = (side: Side): Side => (side === 'user' ? 'item' : 'user');

export function ratingsOf({ data }: { readonly data: Dataset }): Ratings {
  assert(data.kind === 'ratings', 'mf trains on ratings');
  return data;
}

/** Number of users or items. */
export const sizeOf = (setup: { readonly data: Dataset }, side: Side): number =>
  ratingsOf(setup)[`${side}s`];

/** Data and options, from which all sizes follow. */
export type Sized<Options = MfOptions> = Pick<Setup<Options>, 'data' | 'options'>;

/** Maximum number of items in a part, because their indices are u16. */
export const partItemsMax = 65_536;
/** Number of slices per block. Weight decay is applied to the items once per slice. */
export const slices = 4;

export type MfShape = {
  readonly grid: number;
  /** Floats in a row before the factors: 2 with biases, else 0. */
  readonly skip: number;
  readonly lanes: number;
  readonly columns: number;
  readonly rowBytes: number;
};

/**
 * The shape of the grid. G depends only on the data, so the result is the same for any number of workers.
 * With G = 8, a block's items fit into the cache up to tens of millions of ratings. More ratings or items raise G.
 */
export function mfShape(setup: Sized): MfShape {
  const { count, items } = ratingsOf(setup);
  const { blocks, rank, bias } = setup.options;
  let grid = blocks;
  if (grid === 0) {
    grid = 8;
    while (count / grid > 4e6 && grid < 64) grid *= 2;
  }
  while (items / grid > partItemsMax / 2) grid *= 2;
  const skip = bias ? 2 : 0;
  const lanes = rank + skip;
  const columns = align(lanes, 4);
  return { grid, skip, lanes, columns, rowBytes: columns * 4 };
}

export const gridLine = 32;

export type Buffers = Pick<Context<unknown>, 'arena' | 'buffer'>;

export const ratingsIn = ({ arena, buffer }: Buffers, block: number): number =>
  readInteger(arena, buffer('grid') + block * gridLine + 16);

/** Opens a block: its arrays are in memory until this thread opens another one. */
export function openGridBlock(
  { arena, buffer, state }: Buffers & { readonly state: { readonly store: ArrayStore } },
  block: number,
) {
  const line = buffer('grid') + block * gridLine;
  const unit = readAddress(arena, line + 20);
  const base = state.store.open({ unit, bytes: readInteger(arena, line + 24) });
  return {
    runs: base + readAddress(arena, line),
    runCount: readInteger(arena, line + 4),
    ix: base + readAddress(arena, line + 8),
    values: base + readAddress(arena, line + 12),
  };
}

/** Bytes of the rating counts of all users and items: │ users × i32 │ items × i32 │. */
export const countBytes = (setup: { readonly data: Dataset }): number =>
  (sizeOf(setup, 'user') + sizeOf(setup, 'item')) * 4;

export const resultsBytes = 80;
/** f64 cells of the results buffer. */
export const result = {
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

export const resultOf = ({ arena, buffer }: Buffers, name: keyof typeof result): number =>
  arena.f64[buffer('results') / 8 + result[name]]!;

export function setResults(
  { arena, buffer }: Buffers,
  values: Partial<Record<keyof typeof result, number>>,
): void {
  for (const [name, value] of Object.entries(values)) {
    arena.f64[buffer('results') / 8 + result[name as keyof typeof result]] = value;
  }
}

/** Mean and standard deviation of the ratings, from the sums of the chunks in their order. */
export function spreadOfRatings(ctx: Buffers & { readonly data: Dataset }) {
  const { blocks, count } = ratingsOf(ctx);
  const sums = ctx.buffer('chunkSums') / 8;
  let [sum, squares] = [0, 0];
  for (let cell = sums; cell < sums + 2 * blocks.length; cell += 2) {
    sum += ctx.arena.f64[cell]!;
    squares += ctx.arena.f64[cell + 1]!;
  }
  const mean = sum / count;
  return { mean, deviation: Math.sqrt(Math.max(0, squares / count - mean * mean)) };
}

/** λ of the objective. `deviation`: standard deviation of the ratings. */
export const lambdaFor = ({ lambda, relative }: MfOptions, deviation: number): number =>
  lambda * (relative.lambda ? deviation : 1);

/**
 * Common step sizes of star ratings. Bit i of a chunk's mask is set if every rating in the chunk is the minimum plus a
 * multiple of `ratingSteps[i]`.
 */
export const ratingSteps = [1, 0.5, 0.25, 0.1] as const;

/** Address of the {scale, base} that decodes quantised ratings; 0 if the grid has f32 ratings. */
export const codeOf = (ctx: Buffers): number =>
  resultOf(ctx, 'step') === 0 ? 0 : ctx.buffer('code');
