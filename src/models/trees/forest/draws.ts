// Bootstrap samples. As in scikit-learn, a tree draws rows with probabilities in proportion to their weights.
// A sample depends on the seed and the tree's number alone, so a warm start can draw it again.
import { mix } from '../../../base/mix.ts';
import { createPrng, type Prng } from '../../../base/prng.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Context } from '../../../engine/program/program.ts';
import type { BinnedRows } from '../bins.ts';
import { bagBytes } from '../score.ts';

export type BootstrapPlan = ReturnType<typeof planBootstrap>;

/** `ends`: the address of the cumulative row weights (f64). `count`: the rows with a weight. */
export function planBootstrap({ f64, allocate }: Arena, weights: Float32Array) {
  const ends = allocate(weights.length * 8);
  let [sum, rows] = [0, 0];
  weights.forEach((weight, row) => {
    if (weight > 0) {
      sum += weight;
      rows += 1;
    }
    f64[ends / 8 + row] = sum;
  });
  return { ends, count: Math.max(1, rows) };
}

/** `table`: see `Folds`. `ends`: for each fold, the address of the cumulative weights without it. */
export type GroupBags = {
  readonly rows: number;
  readonly table: number;
  readonly ends: readonly number[];
};

/** The rows of all hosts, and how they are drawn if they have weights or groups. */
export type Sampling = BinnedRows & {
  readonly bootstrap: BootstrapPlan | undefined;
  /** Of a tree. With 0, it takes every row once. */
  readonly draws: number;
  readonly groupBags?: GroupBags | undefined;
};

/** Marks the rows that a tree draws from in its bitmap at `bag`. Returns the address of their cumulative weights. */
function fillGroupBag(
  { u8, i32 }: Arena,
  { rows, table, ends }: GroupBags,
  { tree, bag }: Readonly<Record<'tree' | 'bag', number>>,
): number {
  const left = tree % ends.length;
  for (let row = 0; row < rows; row++) {
    if (i32[table / 4 + row] !== left) u8[bag + (row >> 3)]! |= 1 << (row & 7);
  }
  return ends[left]!;
}

/**
 * Draws the sample of a tree into `counts` and its bitmap in `bags`. `random`: the address of the kernels' generator, which
 * it seeds. Returns the generator for the tree's other choices.
 */
export function drawSample(
  {
    arena,
    kernels,
    data,
    seed,
    options,
  }: Pick<Context<Sampling>, 'arena' | 'kernels' | 'data' | 'seed' | 'options'>,
  { tree, bags, random, counts }: Readonly<Record<'tree' | 'bags' | 'random' | 'counts', number>>,
): Prng {
  const { rows } = data as Samples;
  const { bootstrap, draws, groupBags, weights } = options;
  const bag = bags + tree * bagBytes(rows);
  arena.wipe(bag, bagBytes(rows));
  const prng = createPrng(seed, tree);
  arena.u32.set([prng.uint32(), prng.uint32()], random / 4);
  const ends = groupBags ? fillGroupBag(arena, groupBags, { tree, bag }) : (bootstrap?.ends ?? 0);
  kernels.forest_draw(rows, draws, random, ends, weights, counts, bag);
  return prng;
}

/** Tells whether two trainings draw the same samples: hashes the seed, and each row's label, weight, fold and some bins. */
export function hashSampling(
  { u32 }: Arena,
  { rows, columns }: Samples,
  { labels, bins, sparse, bootstrap, draws, groupBags, seed }: Sampling & { readonly seed: number },
): number {
  let hash = mix(seed, rows);
  const add = (at: number, words: number) => {
    const step = Math.ceil(words / rows);
    for (let i = 0; i < words; i += step) hash = mix(hash, u32[at / 4 + i]!);
  };
  if (draws !== (bootstrap?.count ?? rows)) hash = mix(hash, draws);
  add(labels, rows);
  if (sparse) add(sparse.entries, u32[sparse.starts / 4 + rows]!);
  else add(bins, Math.floor((rows * columns) / 4));
  if (bootstrap) add(bootstrap.ends + 4, 2 * rows);
  if (groupBags) add(groupBags.table, rows);
  return hash;
}
