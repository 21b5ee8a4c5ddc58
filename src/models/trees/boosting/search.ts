// Finds the best splits of nodes: fills their histograms, searches this worker's columns, and compares the candidates of
// all workers. A host keeps only its own columns of each histogram, in the buffer `histograms`.
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { openCandidates, type SplitResult } from './candidates.ts';
import { createHistogramExchange } from './exchange.ts';
import { sliceColumns } from './layout.ts';
import { getCategorySmoothing, getMinGain } from './loss.ts';
import type { GrowSteps, RoundParams } from './phases.ts';
import type { Segment } from './segments.ts';
import { sampleColumns, type Node } from './tree.ts';
import {
  countActiveWorkers,
  listHostColumns,
  locateInGroup,
  type GroupContext,
} from './worker-group.ts';
import type { WorkerContext } from './worker.ts';

type Query = Pick<Node, 'histogram' | 'bounds' | 'groups'>;

/**
 * Stores the sum of all workers' `segment` as `histogram`, and subtracts it from `parent`, unless that is −1. Then
 * searches the `nodes`.
 */
export type Search = Readonly<Record<'histogram' | 'parent', number>> & {
  readonly segment: Segment;
  readonly nodes: readonly Query[];
};

/** Writes each column's monotone constraint for boost_find. Returns the address, or 0 if there are no constraints. */
export function writeMonotoneSigns({ arena, data, options: { signs } }: GroupContext): number {
  if (signs.length === 0) return 0;
  const { columns } = data as Samples;
  const at = arena.allocate(columns * 4);
  arena.i32.fill(0, at / 4, at / 4 + columns);
  for (const [column, sign] of signs) arena.i32[at / 4 + column] = sign;
  return at;
}

/** Returns a function that lists the columns within a range that a node may split on, counted from the range's first. */
function createColumnLister({ options, seed }: GroupContext, { first, last }: Range) {
  const { outputs, columnSample, together } = options;
  const drawn = new Map<number, { readonly tree: number; readonly columns: readonly number[] }>();
  return (turn: number, output: number, { groups }: Query): readonly number[] => {
    // Without sampling, all trees have the same columns.
    const [k, tree] = columnSample === 1 ? [0, 0] : [output, turn * outputs + output];
    if (drawn.get(k)?.tree !== tree) {
      const inRange = sampleColumns(options, seed, tree).filter((j) => j >= first && j < last);
      drawn.set(k, { tree, columns: inRange.map((j) => j - first) });
    }
    const { columns } = drawn.get(k)!;
    if (groups === undefined || groups.length === 0) return columns;
    const allowed = new Set(groups.flatMap((group) => together![group]!));
    return columns.filter((j) => allowed.has(first + j));
  };
}

/**
 * If boost_find has split on a category block, sends the bins without rows in the node to the heavier child, whose value
 * is closer to the node's. `cells`: the address of column `first` in the node's histogram.
 */
function routeEmptyBins(
  { arena: { f64, i32 }, data, options: { offsets } }: GroupContext,
  { job, first, cells }: Readonly<Record<'job' | 'first' | 'cells', number>>,
): void {
  const [weight, leftWeight, found] = [f64[job / 8 + 8]!, f64[job / 8 + 10]!, i32[job / 4 + 22]!];
  const [column, set] = [first + found, job / 4 + 26];
  if (found < 0 || column < (data as Samples).columns || 2 * leftWeight <= weight) return;
  const at = (cells + offsets[column]! - offsets[first]!) / 4;
  const bins = (offsets[column + 1]! - offsets[column]!) / 8 - 1;
  for (let bin = 0; bin < bins; bin++) {
    if ((i32[at + 2 * bin]! | i32[at + 2 * bin + 1]!) === 0)
      i32[set + (bin >> 5)]! |= 1 << (bin & 31);
  }
}

/** Returns the best split of each node of the searches, in their order. All workers get the same. */
export type SplitSearch = (
  round: RoundParams,
  searches: readonly Search[],
) => GrowSteps<readonly SplitResult[]>;

export function createSplitSearch(ctx: WorkerContext): SplitSearch {
  const { arena, kernels, options, worker } = ctx;
  const { f64, i32 } = arena;
  const { lambda, minLeaf, loss } = options;
  const [exchange, candidates] = [createHistogramExchange(ctx), openCandidates(ctx)];
  const range = sliceColumns(options, { first: worker, last: worker + 1 }, countActiveWorkers(ctx));
  const { first, last } = range;
  const shard = listHostColumns(ctx)[locateInGroup(ctx).host]!;
  const pool = ctx.buffer('histograms') + range.offset - shard.offset;
  const locate = (histogram: number) => pool + histogram * shard.bytes;
  const [job, work] = [arena.allocate(256), arena.allocate(4096)];
  const list = arena.allocate((last - first) * 4);
  const allSigns = writeMonotoneSigns(ctx);
  const [kinds, signs] = [options.kinds + 4 * first, allSigns && allSigns + 4 * first];
  const offsets = options.offsetsAt + 4 * first;
  const listColumns = createColumnLister(ctx, range);
  let listed: readonly number[] = [];
  const [minGain, smoothing] = [getMinGain(loss), getCategorySmoothing(loss)];
  const find = (columns: readonly number[], { histogram, bounds }: Query): number => {
    if (columns !== listed) i32.set((listed = columns), list / 4);
    f64.set(bounds, job / 8 + 4);
    const [count, cells] = [columns.length, locate(histogram)];
    const score = kernels.boost_find(
      count,
      list,
      kinds,
      signs,
      offsets,
      cells,
      minGain,
      smoothing,
      job,
      work,
    );
    routeEmptyBins(ctx, { job, first, cells });
    return score;
  };
  return function* ({ turn, scales, noise }, searches) {
    yield exchange.contribute(searches.map(({ segment }) => segment));
    f64.set([1 / scales[0], 1 / scales[1], lambda, minLeaf], job / 8);
    f64[job / 8 + 17] = noise;
    let count = 0;
    searches.forEach(({ segment, histogram, parent, nodes }, part) => {
      exchange.merge(part, range, {
        to: locate(histogram),
        parent: parent < 0 ? 0 : locate(parent),
      });
      for (const node of nodes) {
        const columns = listColumns(turn, segment.k, node);
        if (columns.length === 0) candidates.skip(count++);
        else candidates.offer(count++, job, { score: find(columns, node), first });
      }
    });
    return yield* candidates.selectBest(count);
  };
}
