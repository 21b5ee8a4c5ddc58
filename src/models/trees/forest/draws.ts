// Bootstrap samples. As in scikit-learn, a tree draws rows with probabilities in proportion to their weights.
// A sample depends on the seed and the tree's number alone, so a warm start can draw it again.
import { collective } from '../../../base/collective.ts';
import { sumBy } from '../../../base/lists.ts';
import { mix } from '../../../base/mix.ts';
import { createPrng, type Prng } from '../../../base/prng.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Context } from '../../../engine/program/program.ts';
import type { Session } from '../../core/model.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import type { BinnedRows } from '../bins.ts';
import { bagBytes } from '../score.ts';
import { usesSparseRows } from './memory.ts';
import { countDraws, isBootstrapped, type ForestOptions } from './options.ts';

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

/** `table`: the address of each row's fold, or −1 for none. `ends`: for each fold, the address of the cumulative weights without it. */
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

/** Marks the folds that a tree draws from in its bitmap at `bag`. Returns the address of their cumulative weights. */
function fillGroupBag(
  { u8, i32 }: Arena,
  { rows, table, ends }: GroupBags,
  { tree, bag }: Readonly<Record<'tree' | 'bag', number>>,
): number {
  const left = tree % ends.length;
  for (let row = 0; row < rows; row++) {
    const fold = i32[table / 4 + row]!;
    if (fold >= 0 && fold !== left) u8[bag + (row >> 3)]! |= 1 << (row & 7);
  }
  return ends[left]!;
}

/** Seeds the kernels' generator at the address `random`. Returns the generator for the tree's other choices. */
export function seedTree(
  { u32 }: Arena,
  { seed, tree, random }: Readonly<Record<'seed' | 'tree' | 'random', number>>,
): Prng {
  const prng = createPrng(seed, tree);
  u32.set([prng.uint32(), prng.uint32()], random / 4);
  return prng;
}

/** Draws the sample of a tree into `counts` and its bitmap in `bags`. `random` and the result: see `seedTree`. */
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
  const prng = seedTree(arena, { seed, tree, random });
  const ends = groupBags ? fillGroupBag(arena, groupBags, { tree, bag }) : (bootstrap?.ends ?? 0);
  kernels.forest_draw(rows, draws, random, ends, weights, counts, bag);
  return prng;
}

/** Tells whether two trainings draw the same samples: hashes the seed, and each row's label, weight, fold and some bins. */
export function hashSampling(
  { u32 }: Arena,
  { rows, columns }: Samples,
  {
    labels,
    bins,
    sparse,
    bootstrap,
    draws,
    groupBags,
    randomState,
  }: Sampling & { readonly randomState: number },
): number {
  let hash = mix(randomState, rows);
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

/** Like `hashSampling`, from this host's dense rows: a sum over the rows. All hosts must call this. */
export async function hashShardedSampling(
  { host: { arena }, world }: Session,
  data: Samples,
  { labels, bins, bootstrap, draws, randomState }: Sampling & { readonly randomState: number },
): Promise<number> {
  const [{ u8, u32 }, rows] = [arena, countLocalRows(data)];
  let sum = 0;
  for (let i = 0, row = data.first; i < rows; i++, row++) {
    const hash = mix(mix(row, u32[labels / 4 + i]!), u8[bins + (row % data.columns) * rows + i]!);
    sum = (sum + (bootstrap ? mix(hash, u32[bootstrap.ends / 4 + 2 * row + 1]!) : hash)) | 0;
  }
  const sums = await collective(world, 'sampling', (comm) => comm.allGather(sum));
  return mix(mix(randomState, draws), sumBy(sums) >>> 0);
}

/** True if trees draw fewer rows than there are, and depend on no others. */
export const isSubsampled = (data: Samples, options: Partial<ForestOptions>): boolean =>
  isBootstrapped(options) &&
  countDraws(options, data.rows) < data.rows &&
  !usesSparseRows(data) &&
  (data.groups ?? data.targets ?? options.interval) === undefined;

/** Bytes of the samples of a host's trees; undefined if the host gathers all rows instead, because they are fewer. */
export function countSampleBytes(
  data: Samples,
  options: Partial<ForestOptions>,
  hosts: number,
): number | undefined {
  if (hosts === 1 || !isSubsampled(data, options)) return undefined;
  const rows = Math.ceil((options.nEstimators ?? 1) / hosts) * countDraws(options, data.rows);
  // A row has its bins, a label, a weight and a count.
  return rows < data.rows ? rows * (data.columns + 12) : undefined;
}

/** The distinct rows that a tree has drawn, as a table of their own, and its generator's state after the draws. */
export type TreeSample = Readonly<
  Record<'rows' | 'bins' | 'labels' | 'weights' | 'counts' | 'randomLow' | 'randomHigh', number>
>;

/** What a host has instead of all rows: see gather-samples.ts. */
export type GatheredSamples = {
  /** By tree: the host that grows it, and there its sample. */
  readonly owners: readonly number[];
  readonly samples: Readonly<Record<number, TreeSample>>;
  /** Address of the bags of all trees, with this host's rows only. */
  readonly bags: number;
  /** True if the run resumes from a checkpoint with the bags of all rows, which needs room for them. */
  readonly restoresBags: boolean;
};
