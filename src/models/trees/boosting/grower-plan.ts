// Sizes the memory of a grower (assembly/trees/grower), and divides its work into tasks. The budgets are per host,
// whatever its number of workers. No choice made here changes a tree.
import { upTo } from '../../../base/lists.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import { chooseAllReduce } from '../../../engine/collectives/levels.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { NODE_BYTES } from '../../../engine/memory/bindings/trees/grower/state.ts';
import { getLink } from '../../../engine/program/internals.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import type { GroupContext } from './buffers.ts';
import { findColumnFrom, histogramBytes } from './layout.ts';
import { countFillPasses, countGrowers, fillNs, isFasterAlone } from './worker-group.ts';
import { countLeafCounters } from './loss.ts';
import type { BoostOptions } from './worker-group.ts';

type Input = Pick<GroupContext, 'data' | 'options'>;

/** Budget for the nodes and histograms of the trees that grow at once. */
const treeBudgetBytes = 256 * 2 ** 20;
/** A tree that grows best first keeps this many histograms even beyond the budget, or it would refill them too often. */
const minBestFirstPool = 64;
const [maxPoolSize, maxSpeculativeSplits] = [4096, 16_384];

export type Capacity = ReturnType<typeof planCapacity>;

/**
 * The capacities of a grower, which are the same on all hosts. `isLocal`: for a single worker, which splits one node
 * at a time. `trees` grow at once, and `maxFills` histograms are filled at once.
 */
export function planCapacity(options: BoostOptions, isLocal: boolean) {
  const { outputs, maxDepth, leaves } = options;
  const isBestFirst = leaves < 2 ** maxDepth;
  const maxSpeculative = isLocal ? 0 : Math.min(3 * leaves, maxSpeculativeSplits);
  const maxNodes = 2 * Math.min(2 ** maxDepth, leaves + maxSpeculative + 1);
  const bytes = histogramBytes(options);
  const fitting = Math.min(Math.floor(treeBudgetBytes / bytes), isLocal ? Infinity : maxPoolSize);
  const localNeed = isBestFirst ? leaves : maxDepth;
  const need = Math.max(2, isLocal ? localNeed : Math.min(2 ** (maxDepth - 1), 3 * leaves));
  const pool = Math.min(need, Math.max(fitting, isBestFirst ? minBestFirstPool : maxDepth + 1));
  // Depth first, each fill of a batch can leave a histogram behind on every level.
  const fills = Math.min(leaves, Math.floor(pool / (pool < need && !isBestFirst ? maxDepth : 2)));
  const treeBytes = pool * bytes + maxNodes * NODE_BYTES;
  const maxTrees = isLocal ? 1 : Math.max(1, Math.floor(treeBudgetBytes / treeBytes));
  const trees = Math.ceil(outputs / Math.ceil(outputs / maxTrees));
  const [poolSize, maxFills] = [trees * pool, isLocal ? 1 : trees * fills];
  return { trees, treeBytes, isBestFirst, maxSpeculative, maxNodes, poolSize, maxFills };
}

/**
 * The hosts that divide the columns to search. There is only one if the histograms of an average level are worth sending
 * whole: every host then searches all columns, which saves the exchange of the best splits.
 */
export function listSearchers(ctx: GroupContext, { trees }: Capacity): readonly Range[] {
  const { leaves, maxDepth } = ctx.options;
  const fills = trees * Math.ceil(leaves / 2 / Math.min(maxDepth, leaves));
  const way = chooseAllReduce(ctx.hosts.length, fills * histogramBytes(ctx.options), getLink(ctx));
  return way === 'sharded' ? ctx.hosts : [{ first: 0, last: 1 }];
}

/** True if each worker grows whole trees alone, and so never waits for another. */
export function growsLocally(setup: Setup<BoostOptions>): boolean {
  const { options, workers, hosts } = setup;
  if (hosts.length > 1) return false;
  if (workers === 1) return true;
  const growers = countGrowers(setup);
  const { treeBytes } = planCapacity({ ...options, ...options.withBlocks }, true);
  return (growers === 1 || growers * treeBytes <= 2 * treeBudgetBytes) && isFasterAlone(setup);
}

export const countDenseColumns = ({ data, options }: Input): number =>
  options.sparse === undefined ? (data as Samples).columns : 0;

/** The ranges of columns that are stored together: groups of dense columns, sparse features, and category blocks. */
function listColumnGroups({ data, options }: Input): readonly Range[] {
  const { columns } = data as Samples;
  const width = options.sparse === undefined ? options.width : columns;
  const starts = [...upTo(Math.ceil(columns / width)).map((group) => group * width), columns];
  return starts
    .map((first, i) => ({ first, last: starts[i + 1] ?? options.offsets.length - 1 }))
    .filter(({ first, last }) => first < last);
}

/** Divides each group into at most `parts` slices. Returns their first columns, then the end. */
function sliceColumns(input: Input, parts: number): readonly number[] {
  const { offsets } = input.options;
  const starts = listColumnGroups(input).flatMap(({ first, last }) =>
    upTo(parts).map((part) => {
      if (first < countDenseColumns(input))
        return first + splitRange(last - first, parts, part).first;
      const bytes = offsets[last]! - offsets[first]!;
      return findColumnFrom(offsets, offsets[first]! + (bytes * part) / parts);
    }),
  );
  return [...new Set([...starts, offsets.length - 1])];
}

/** Cost in ns of finding a slice in a dense row and in a sparse one, and of a cell in a copy of a histogram. */
const [denseSeekNs, sparseSeekNs, copyNs] = [3, 20, 1.5];
/** Copies beyond those that keep all workers busy may cost this share of the time. They leave tasks to steal. */
const extraCopyShare = 0.02;
/** The bins and scores of the largest shard stay in the cache while its nodes are visited. */
const [minShardRows, maxShardRows] = [1024, 2 ** 17];
/** Rows for which a host's workers together have scratch memory. */
export const maxScratchRows = 2 ** 21;

/**
 * Divides the filling of histograms among a host's workers: by rows, which takes `copies` of each histogram, and by
 * slices of columns, each of which visits the rows again. Chooses the fastest mix that `freeBytes` allow.
 */
export function planTasks(
  input: Input,
  { trees, maxFills, maxNodes }: Capacity,
  { workers, freeBytes }: Readonly<Record<'workers' | 'freeBytes', number>>,
) {
  const { options } = input;
  const [rows, bytes] = [countLocalRows(input.data as Samples), histogramBytes(options)];
  const countFitting = (size: number, max: number) =>
    Math.max(1, Math.floor(Math.min(max, Math.min(treeBudgetBytes, freeBytes / 2) / 2 / size)));
  const counters = options.leaves * countLeafCounters(options.loss);
  const shardBytes = 8 * (trees * maxNodes + counters);
  // Every worker has scratch memory for a shard's rows, so up to this number more shards save memory.
  const smallest = Math.ceil(Math.sqrt((5 * rows * workers) / shardBytes));
  const shardRows =
    rows > maxScratchRows ? Math.min(maxShardRows, maxScratchRows / workers) : Infinity;
  const wanted = Math.max(workers, Math.min(smallest, Math.ceil(rows / shardRows)));
  const maxShards = Math.max(
    countFitting(shardBytes, rows / minShardRows),
    Math.min(wanted, smallest),
  );
  const maxCopies = countFitting(maxFills * bytes, maxShards);
  const workNs = (fillNs(input) * rows) / (input.data as Samples).rows;
  const perSliceNs =
    (options.sparse ? sparseSeekNs : denseSeekNs) * rows * countFillPasses(options);
  const perCopyNs = (copyNs * (bytes / 8) * options.leaves) / 2;
  const groups = listColumnGroups(input).length;
  let best = { ns: Infinity, copies: 1, parts: 1 };
  for (let copies = 1; copies <= Math.min(workers, maxCopies); copies++) {
    for (let parts = 1; parts <= workers; parts++) {
      const tiles = copies * groups * parts;
      const tileNs = (workNs + groups * parts * perSliceNs + copies * perCopyNs) / tiles;
      const ns = Math.ceil((trees * tiles) / workers) * tileNs;
      if (ns < best.ns) best = { ns, copies, parts };
    }
  }
  const cheap = workers === 1 ? 1 : Math.min(maxCopies, (extraCopyShare * workNs) / perCopyNs);
  const copies = best.copies * Math.max(1, Math.floor(cheap / best.copies));
  const shards = copies * Math.min(Math.ceil(wanted / copies), Math.floor(maxShards / copies));
  return { copies, shards, sliceColumns: sliceColumns(input, best.parts) };
}
