// A worker's state, and its work between trees: initial scores, gradients and losses (phases.ts). A worker handles the
// rows of its partitions. A host has only its own rows, and numbers them from 0; random numbers are those of the rows'
// global numbers.
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Context, PushContext } from '../../../engine/program/program.ts';
import { partitionGroups, rankBytes } from '../groups.ts';
import { lossCode } from './loss.ts';
import { align } from '../../../engine/memory/address.ts';
import { call } from '../../core/parallel/call.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import type { Phase, RoundParams } from './phases.ts';
import type { BoostOptions, GroupContext } from './worker-group.ts';
import { encodeHoldout } from '../../core/holdout/inner-splits.ts';

export type WorkerState = ReturnType<typeof startWorker>;

type Ctx = GroupContext & Pick<PushContext<BoostOptions, WorkerState>, 'state' | 'poll' | 'share'>;

/** Number of f64 sums per partition: class weights in the `sumPriors` phase, losses and weights in other phases. */
export const sumCells = ({ classes }: Samples): number => align(Math.max(classes.length, 4), 8);

/** Bytes of work memory for boost_gradients and boost_fill. */
export const workBytes = 36 * 1024;

export function startWorker({ arena, data, options, seed }: Context<BoostOptions>) {
  const rows = countLocalRows(data as Samples);
  const ranks = options.groups === undefined ? 0 : rankBytes(options.groups);
  return {
    /** Number of rows on this host. */
    rows,
    /** The seed and the held-out rows, as kernels take them. */
    draws: encodeHoldout(options, seed, (data as Samples).first),
    spare: arena.allocate(Math.max(ranks, workBytes)),
  };
}

/** The rows of some partitions of this host. */
export function rowRange(
  { data, options: { bounds } }: Pick<GroupContext, 'data' | 'options'>,
  { first, last }: Range,
): Range {
  const hostFirst = (data as Samples).first;
  return { first: bounds[first]! - hostFirst, last: bounds[last]! - hostFirst };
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

export function runWorkerPhase(ctx: Ctx, phase: Phase, partitions: Range): void {
  switch (phase.kind) {
    case 'prior':
      return sumPriors(ctx, partitions);
    case 'pairs':
      return computePairGradients(ctx, partitions, phase.turn);
    case 'turn':
      return computeGradients(ctx, partitions, phase);
  }
}
