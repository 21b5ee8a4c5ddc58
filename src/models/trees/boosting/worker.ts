// A worker's state, and its work between trees: initial scores, gradients and losses (phases.ts). A worker handles the
// rows of its partitions. A host has only its own rows, and numbers them from 0; random numbers are those of the rows'
// global numbers.
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { ADAPTIVE_HUBER } from '../../../engine/memory/bindings/trees/gradients.ts';
import { FILL_WORK_BYTES } from '../../../engine/memory/bindings/trees/histograms.ts';
import { partitionGroups, rankBytes } from '../groups.ts';
import { maxHessianCell, type LeafRows } from './leaf-rows.ts';
import { lossCode } from './loss.ts';
import { rank_pairs } from '../../../engine/memory/bindings/trees/rank.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import type { Phase, RoundParams } from './phases.ts';
import { encodeHoldout } from '../../core/holdout/inner-splits.ts';
import { callKernel, toAddresses, viewRecord } from '../../core/solver/buffers.ts';
import { boundedErrorCell, sumCells, type BoostWorker, type GroupContext } from './buffers.ts';
import { callSupervisor } from '../../../engine/program/internals.ts';
import { rangeItems } from '../../core/parallel/phases.ts';
import {
  computeDerivatives,
  countObjectiveCells,
  countObjectiveWorkBytes,
} from './custom-gradients.ts';
import { getModuleObjective } from './user-code.ts';

export type WorkerState = ReturnType<typeof startWorker>;

type Ctx = GroupContext & Pick<BoostWorker<WorkerState>, 'state' | 'poll' | 'shareArray'>;

export function startWorker({ arena, data, options, seed }: GroupContext) {
  const rows = countLocalRows(data as Samples);
  const ranks = options.groups === undefined ? 0 : rankBytes(options.groups);
  const custom = options.loss.custom ? countObjectiveWorkBytes(options.outputs) : 0;
  return {
    /** Number of rows on this host. */
    rows,
    /** The seed and the held-out rows, as kernels take them. */
    draws: encodeHoldout(options, seed, (data as Samples).first),
    spare: arena.allocate(Math.max(ranks, custom, FILL_WORK_BYTES)),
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
  const { sums } = ctx.buffers;
  const cells = sumCells(ctx.data as Samples);
  for (let p = first; p < last; p++) {
    ctx.poll();
    add(rowRange(ctx, { first: p, last: p + 1 }), viewRecord(sums, p, cells).fill(0).byteOffset);
  }
  ctx.shareArray(sums.subarray(first * cells, last * cells));
}

function sumPriors(ctx: Ctx, partitions: Range): void {
  const { labels, weights } = ctx.options;
  const K = (ctx.data as Samples).classes.length;
  sumByPartition(ctx, partitions, ({ first, last }, sums) => {
    callKernel(ctx, 'boost_prior', {
      first,
      last,
      K,
      labels,
      weights,
      ...ctx.state.draws,
      sums,
    });
  });
}

/** Sets the scores before the first round. */
function initScores(ctx: Ctx, { first, last }: Range): void {
  const { outputs, from } = ctx.options;
  const { prior, scores } = ctx.buffers;
  ctx.kernels.boost_start(first, last, outputs, prior.byteOffset, from, scores.byteOffset);
  // Base margins come beside the prior. The scores of a warm start include it, and `prior` is then 0.
  for (let k = 0; from !== 0 && k < outputs; k++)
    for (let row = first; prior[k] !== 0 && row < last; row++)
      scores[row * outputs + k]! += prior[k]!;
}

/** For ranking: sums each row's pairwise gradients, group by group, into the buffer `gradients`. */
function computePairGradients(ctx: Ctx, partitions: Range, round: number): void {
  const { kernels, options, state } = ctx;
  const { labels, weights } = options;
  const groups = options.groups!;
  if (round === 0) initScores(ctx, rowRange(ctx, partitions));
  const [scores, pairs] = [ctx.buffers.scores.byteOffset, ctx.buffers.gradients.byteOffset];
  const { seed, held } = state.draws;
  sumByPartition(ctx, partitions, (rows, sums) => {
    const { first, last } = partitionGroups(ctx.arena, groups, rows);
    for (let group = first; group < last; group++) {
      ctx.poll();
      rank_pairs(kernels, {
        first: group,
        last: group + 1,
        starts: groups.starts,
        top: groups.top,
        ties: groups.ties,
        labels,
        weights,
        scores,
        seed,
        held,
        pairs,
        sums,
        work: state.spare,
      });
    }
  });
}

function computeCustomGradients(
  ctx: Ctx,
  partitions: Range,
  { turn, offset, secant }: Phase & { readonly kind: 'custom' },
): void {
  const { arena, options, state, userKernels } = ctx;
  const [{ sums, objectiveSums }, data] = [ctx.buffers, ctx.data as Samples];
  const [cells, extraCells] = [sumCells(data), countObjectiveCells(options.outputs)];
  if (turn === 0) initScores(ctx, rowRange(ctx, partitions));
  const parts = rangeItems(partitions).map((p) => ({
    ...rowRange(ctx, { first: p, last: p + 1 }),
    sums: viewRecord(sums, p, cells).fill(0).byteOffset,
    extras: viewRecord(objectiveSums, p, extraCells).fill(0).byteOffset,
  }));
  const { scores, gradients, previous } = toAddresses(ctx.buffers);
  const places = { parts, draws: state.draws, scores, gradients, previous, work: state.spare };
  const call = { kind: 'objective', turn, offset, secant, ...places } as const;
  const { url } = options.loss.custom!;
  if (url === undefined) callSupervisor(ctx, call);
  else
    for (const _ of computeDerivatives(
      { arena, data, options, userKernels },
      getModuleObjective(url),
      call,
    ))
      ctx.poll();
  ctx.shareArray(sums.subarray(partitions.first * cells, partitions.last * cells));
  ctx.shareArray(
    objectiveSums.subarray(partitions.first * extraCells, partitions.last * extraCells),
  );
}

function computeGradients(
  ctx: Ctx,
  partitions: Range,
  { turn: round, scales, offset, delta, fullRowLoss: limit }: RoundParams,
): void {
  const { options, state } = ctx;
  const { seed, held } = state.draws;
  const { outputs: K, loss, labels, weights, subsample } = options;
  const rows = rowRange(ctx, partitions);
  const hScale = scales[1] / 2 ** (options.leafRows?.bits ?? 0);
  if (loss.kind === 'rank' || loss.kind === 'custom') {
    for (let k = 0; k < K; k++)
      callKernel(ctx, 'boost_cells', {
        first: rows.first,
        last: rows.last,
        seed,
        turn: round,
        sample: subsample * 2 ** 32,
        gScale: scales[0],
        hScale,
        gradients: ctx.buffers.gradients.byteOffset + 8 * k * state.rows,
      });
    return;
  }
  if (round === 0) initScores(ctx, rows);
  const scores = ctx.buffers.scores.byteOffset;
  sumByPartition(ctx, partitions, ({ first, last }, sums) => {
    callKernel(ctx, 'boost_gradients', {
      first,
      last,
      n: state.rows,
      K,
      link: delta === undefined ? lossCode[loss.kind] : ADAPTIVE_HUBER,
      labels,
      weights,
      scores,
      seed,
      turn: round,
      held,
      sample: subsample * 2 ** 32,
      gScale: scales[0],
      hScale,
      base: offset,
      shape: delta ?? loss.shape,
      gradients: ctx.buffers.gradients.byteOffset,
      sums,
      work: state.spare,
    });
    if (limit === undefined) return;
    const cells = ctx.arena.f64.subarray(sums / 8);
    const isExp = loss.kind === 'tweedie';
    // Cells 4 and 5 have the range of the residuals. Mostly, no row is bounded.
    const isInFull = !isExp && Math.max(-cells[4]!, cells[5]!) ** 2 / 2 <= limit;
    const operands = {
      first,
      last,
      isExp,
      labels,
      weights,
      scores,
      seed,
      held,
      base: offset,
      limit,
    };
    cells[boundedErrorCell] = isInFull
      ? cells[2]!
      : callKernel(ctx, 'boost_bounded_error', { ...operands, work: state.spare });
  });
}

/** Makes the Hessians count their rows: see leaf-rows.ts. */
function markRows(ctx: Ctx, { first, last }: Range, { bits }: LeafRows): void {
  const { kernels, options, state } = ctx;
  const { sums, gradients } = ctx.buffers;
  const cells = sumCells(ctx.data as Samples);
  for (let p = first; p < last; p++) {
    const rows = rowRange(ctx, { first: p, last: p + 1 });
    const shape = [rows.first, rows.last, state.rows, options.outputs] as const;
    sums[p * cells + maxHessianCell] = kernels.boost_mark_rows(
      ...shape,
      bits,
      gradients.byteOffset,
    );
  }
  ctx.shareArray(sums.subarray(first * cells, last * cells));
}

export function runWorkerPhase(ctx: Ctx, phase: Phase, partitions: Range): void {
  switch (phase.kind) {
    case 'prior':
      return sumPriors(ctx, partitions);
    case 'pairs':
      return computePairGradients(ctx, partitions, phase.turn);
    case 'custom':
      return computeCustomGradients(ctx, partitions, phase);
    case 'turn':
      computeGradients(ctx, partitions, phase);
      return ctx.options.leafRows && markRows(ctx, partitions, ctx.options.leafRows);
  }
}
