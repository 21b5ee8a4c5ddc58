// The workers' part of boosting: the phases of phases.ts. A worker handles the rows of its partitions, and keeps them
// sorted by leaf for each growing tree. A host has only its own rows, and numbers them from 0; random numbers are those
// of the rows' global numbers.
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Context, PushContext } from '../../../engine/program/program.ts';
import { partitionGroups, rankBytes } from '../groups.ts';
import { locateWorker } from '../shards.ts';
import { encodeLocalHoldout } from '../../core/holdout.ts';
import { orderAddress } from './fill.ts';
import { sliceColumns } from './layout.ts';
import { lossCode } from './loss.ts';
import { align } from '../../../engine/memory/address.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import { call } from '../../core/parallel/call.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { createHistogramExchange, type HistogramExchange } from './exchange.ts';
import type { Answer, Phase, PhasesWork, RoundParams, SplitOrder } from './phases.ts';
import { createSplitSearch, type SplitSearch } from './search.ts';
import {
  type BoostOptions,
  countActiveWorkers,
  residualCells,
  type GroupContext,
} from './worker-group.ts';

export type WorkerState = ReturnType<typeof startWorker>;

export type WorkerContext = GroupContext &
  Pick<
    PushContext<BoostOptions, WorkerState>,
    'state' | 'worker' | 'poll' | 'share' | 'allReduce' | 'reduceScatter'
  >;
type Ctx = WorkerContext;

/** Number of f64 sums per partition: class weights in the `sumPriors` phase, losses and weights in other phases. */
export const sumCells = ({ classes }: Samples): number => align(Math.max(classes.length, 4), 8);

/** Bytes of work memory for boost_gradients and boost_fill. */
const workBytes = 36 * 1024;

export function startWorker({ arena, data, options, seed }: Context<BoostOptions>) {
  const rows = countLocalRows(data as Samples);
  const paddedBytes = (data as Samples).columns * options.paddedCells * 8;
  const ranks = options.groups === undefined ? 0 : rankBytes(options.groups);
  return {
    /** Number of rows on this host. */
    rows,
    /** The seed and the held-out rows, as kernels take them. */
    draws: encodeLocalHoldout(options, { seed, data: data as Samples }),
    /** For each tree, a map from a node to its rows, as a range in the tree's part of `order`. */
    segments: Array.from({ length: options.outputs }, () => new Map<number, Range>()),
    spare: arena.allocate(Math.max(rows * 4 + 64, ranks, workBytes)),
    /** Address of the categories that go left at a split. */
    set: arena.allocate(32),
    /** For sparse rows: address of a buffer for one column's bins, indexed by row. */
    codes: options.sparse === undefined ? 0 : arena.allocate(rows + 16),
    /** For dense rows: address of the padded histogram in which they are added up. It is zero between two fills. */
    padded: options.sparse === undefined ? allocateCleared(arena, paddedBytes) : 0,
    /** Created on first use: a worker that grows trees in one kernel needs neither. */
    lazy: {} as { exchange?: HistogramExchange; search?: SplitSearch },
  };
}

const getExchange = (ctx: Ctx) => (ctx.state.lazy.exchange ??= createHistogramExchange(ctx));

/** The rows of some partitions of this host. */
export function rowRange(
  { data, options: { bounds } }: Pick<GroupContext, 'data' | 'options'>,
  { first, last }: Range,
): Range {
  const hostFirst = (data as Samples).first;
  return { first: bounds[first]! - hostFirst, last: bounds[last]! - hostFirst };
}

/** Address and row stride of a column's bins. For sparse rows, first unpacks the bins of the given rows. */
function locateBins(ctx: Ctx, column: number, [count, rows]: readonly [number, number]) {
  const { width, bins, columnBins, sparse } = ctx.options;
  const n = ctx.state.rows;
  if (columnBins !== 0) return [columnBins + column * n, 1] as const;
  if (sparse === undefined) {
    return [bins + (Math.floor(column / width) * n * width + (column % width)), width] as const;
  }
  const { starts, entries, usual: zeroBins } = sparse;
  ctx.kernels.sparse_column(count, rows, starts, entries, column, zeroBins, ctx.state.codes);
  return [ctx.state.codes, 1] as const;
}

function fillRoots(ctx: Ctx, rows: Range, { first, last }: Range): void {
  for (let k = first; k < last; k++) {
    const segments = ctx.state.segments[k]!;
    segments.clear();
    segments.set(0, rows);
    ctx.kernels.boost_rows(rows.first, rows.last, orderAddress(ctx, k, rows.first));
    getExchange(ctx).add({ k, ...rows }, k - first, last - first);
  }
  if (last > first) getExchange(ctx).reduce(ctx, last - first);
}

/** Adds the values of leaves to the scores of their rows. */
function addLeafValues(ctx: Ctx, { leaves }: Phase & { readonly kind: 'settle' }): void {
  const { kernels, options, state } = ctx;
  for (const [k, node, value] of leaves) {
    const { first, last } = state.segments[k]!.get(node)!;
    const rows = [last - first, orderAddress(ctx, k, first)] as const;
    kernels.boost_add(...rows, value, options.outputs, k, ctx.buffer('scores'));
  }
}

/** Calls `add` for the rows of each partition, with the address of the partition's zeroed sums. */
function sumByPartition(
  ctx: Ctx,
  { first, last }: Range,
  add: (rows: Range, sums: number) => void,
): void {
  const { arena } = ctx;
  const data = ctx.data as Samples;
  const bytes = sumCells(data) * 8;
  for (let p = first; p < last; p++) {
    ctx.poll();
    const sums = ctx.buffer('sums') + p * bytes;
    arena.wipe(sums, bytes);
    add(rowRange(ctx, { first: p, last: p + 1 }), sums);
  }
  if (last > first) ctx.share('sums', first * bytes, (last - first) * bytes);
}

function sumPriors(ctx: Ctx, partitions: Range): void {
  const { directory, weights } = ctx.options;
  const K = (ctx.data as Samples).classes.length;
  sumByPartition(ctx, partitions, ({ first, last }, sums) => {
    call(ctx, 'boost_prior', {
      first,
      last,
      K,
      directory,
      weights,
      ...ctx.state.draws,
      sums,
    });
  });
}

/** Sets the scores before the first round. */
function initScores(ctx: Ctx, { first, last }: Range): void {
  const { outputs, from } = ctx.options;
  const addresses = [ctx.buffer('prior'), from, ctx.buffer('scores')] as const;
  ctx.kernels.boost_start(first, last, outputs, ...addresses);
}

/** For ranking: sums each row's pairwise gradients, group by group, into the buffer `gradients`. */
function computePairGradients(ctx: Ctx, partitions: Range, round: number): void {
  const { kernels, options, state } = ctx;
  const { directory, weights } = options;
  const groups = options.groups!;
  if (round === 0) initScores(ctx, rowRange(ctx, partitions));
  const addresses = [
    ctx.buffer('scores'),
    state.draws.seed,
    state.draws.held,
    ctx.buffer('gradients'),
  ] as const;
  sumByPartition(ctx, partitions, (rows, sums) => {
    const { first, last } = partitionGroups(ctx.arena, groups, rows);
    for (let group = first; group < last; group++) {
      ctx.poll();
      const args = [
        group,
        group + 1,
        groups.starts,
        groups.top,
        groups.ties,
        directory,
        weights,
      ] as const;
      kernels.rank_pairs(...args, ...addresses, sums, state.spare);
    }
  });
}

function computeGradients(
  ctx: Ctx,
  partitions: Range,
  { turn: round, scales, offset }: RoundParams,
): void {
  const { options, state } = ctx;
  const { seed, held } = state.draws;
  const { outputs: K, loss, directory, weights, sample } = options;
  const rows = rowRange(ctx, partitions);
  if (loss.kind === 'rank') {
    call(ctx, 'boost_cells', {
      first: rows.first,
      last: rows.last,
      seed,
      turn: round,
      sample: sample * 2 ** 32,
      gScale: scales[0],
      hScale: scales[1],
      gradients: ctx.buffer('gradients'),
    });
    return;
  }
  if (round === 0) initScores(ctx, rows);
  const scores = ctx.buffer('scores');
  sumByPartition(ctx, partitions, ({ first, last }, sums) => {
    call(ctx, 'boost_gradients', {
      first,
      last,
      n: state.rows,
      K,
      link: lossCode[loss.kind],
      directory,
      weights,
      scores,
      seed,
      turn: round,
      held,
      sample: sample * 2 ** 32,
      gScale: scales[0],
      hScale: scales[1],
      base: offset,
      shape: loss.shape,
      gradients: ctx.buffer('gradients'),
      sums,
      work: state.spare,
    });
  });
}

function applySplits(ctx: Ctx, splits: readonly SplitOrder[]): void {
  const { arena, kernels, state } = ctx;
  const count = splits.reduce((sum, { 3: fills }) => sum + (fills & 1) + (fills >> 1), 0);
  let part = 0;
  for (const [k, node, child, fills, column, bin, missingLeft, ...set] of splits) {
    const segments = state.segments[k]!;
    const { first, last } = segments.get(node)!;
    const rows = [last - first, orderAddress(ctx, k, first)] as const;
    if (set.length > 0) arena.i32.set(set, state.set / 4);
    const split = [
      ...locateBins(ctx, column, rows),
      bin,
      missingLeft,
      set.length && state.set,
    ] as const;
    const middle = first + kernels.boost_part(...rows, ...split, state.spare);
    const left = { first, last: middle };
    const right = { first: middle, last };
    segments.set(child, left);
    segments.set(child + 1, right);
    if (fills & 1) getExchange(ctx).add({ k, ...left }, part++, count);
    if (fills & 2) getExchange(ctx).add({ k, ...right }, part++, count);
  }
  if (count > 0) getExchange(ctx).reduce(ctx, count);
}

/** Counts the residuals of each leaf's rows in buckets, and sums the counts over all workers. */
function countResiduals(
  ctx: Ctx,
  { leaves, offset }: Phase & { readonly kind: 'residuals' },
): void {
  const { kernels, options, state } = ctx;
  const leafBytes = residualCells * 8;
  const terms =
    ctx.buffer('workerResiduals') + locateWorker(ctx).index * options.leaves * leafBytes;
  const addresses = [ctx.buffer('gradients'), options.directory, ctx.buffer('scores')] as const;
  leaves.forEach(([node, from, step], leaf) => {
    ctx.poll();
    const { first, last } = state.segments[0]!.get(node)!;
    const rows = [last - first, orderAddress(ctx, 0, first)] as const;
    kernels.boost_spread(...rows, ...addresses, offset, from, step, terms + leaf * leafBytes);
  });
  const length = leaves.length * residualCells;
  ctx.allReduce({ type: 'i64', length, terms, into: ctx.buffer('residuals'), sparse: true });
}

function searchColumns(ctx: Ctx, { round, searches }: Phase & { readonly kind: 'search' }): Answer {
  const worker = { first: ctx.worker, last: ctx.worker + 1 };
  ctx.state.lazy.search ??= createSplitSearch(
    ctx,
    getExchange(ctx),
    sliceColumns(ctx.options, worker, countActiveWorkers(ctx)),
  );
  return ctx.state.lazy.search(round, searches);
}

function runPhase(ctx: Ctx, phase: Exclude<Phase, { kind: 'search' }>, partitions: Range): void {
  switch (phase.kind) {
    case 'prior':
      return sumPriors(ctx, partitions);
    case 'pairs':
      return computePairGradients(ctx, partitions, phase.turn);
    case 'turn':
      computeGradients(ctx, partitions, phase);
      return fillRoots(ctx, rowRange(ctx, partitions), phase.roots);
    case 'roots':
      return fillRoots(ctx, rowRange(ctx, partitions), phase.trees);
    case 'grow':
      return applySplits(ctx, phase.splits);
    case 'residuals':
      return countResiduals(ctx, phase);
    case 'settle':
      return addLeafValues(ctx, phase);
  }
}

/** Carries out phases for some partitions. A final `search` is returned: it must wait for the sums of all workers. */
export function runWorkerPhases(
  ctx: Ctx,
  work: Omit<PhasesWork, 'kind'>,
): (() => Answer) | undefined {
  for (const phase of work.phases) {
    if (phase.kind === 'search') return () => searchColumns(ctx, phase);
    runPhase(ctx, phase, work);
  }
  return undefined;
}
