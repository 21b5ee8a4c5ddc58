// The workers' side of a pass: each worker solves the rows of its parts.
import { maxBy } from '../../../../base/lists.ts';
import type { Range } from '../../../../base/ranges.ts';
import { SystemError } from '../../../../base/errors.ts';
import { msg } from '../../../../base/message.ts';
import { align } from '../../../../engine/memory/address.ts';
import { sumPartitions } from '../../../../engine/program/partition-sums.ts';
import { viewStruct } from '../../../../engine/memory/struct.ts';
import {
  RowsPlan,
  NON_NEGATIVE,
  PENALTY_PER_RATING,
} from '../../../../engine/memory/bindings/models/mf-plan.ts';
import { viewRecord, callKernel } from '../../../core/solver/buffers.ts';
import type { ChoiceTask } from '../choices.ts';
import { choiceRowBytes } from '../choice-sizes.ts';
import {
  otherSide,
  getRatings,
  readResult,
  sides,
  countUsersOrItems,
  type Side,
} from '../layout.ts';
import { viewCounts } from '../prepare.ts';
import { ensurePiece, partRange, getPartRows } from '../shards.ts';
import {
  pilotStride,
  readDescriptor,
  savedSign,
  gatherBytes,
  solveWorkBytes,
  usesCg,
} from './layout.ts';
import { locateCachedRows, type RowSelection } from './row-cache.ts';
import { openPart } from './prepare.ts';
import type { RowsContext } from './context.ts';
import { descriptorAddress } from './buffers.ts';

/** Maximum number of ratings in one row, because each thread allocates the residuals of the longest row. */
const maxRowRatings = 7_000_000;

/** The length of the longest row. @throws ERR_LIMIT if it has more ratings than a thread has memory for */
export function findLongestRow(ctx: Parameters<typeof viewCounts>[0]): number {
  const longest = sides.map((side) => {
    const maxCount = viewCounts(ctx, side).reduce((max, count) => Math.max(max, count), 0);
    if (maxCount <= maxRowRatings) return maxCount;
    const rule = msg`a ${side} can have at most ${maxRowRatings} ratings with --solver als or ccd`;
    throw new SystemError('ERR_LIMIT', msg`${rule}, got ${maxCount}: use --solver sgd`);
  });
  return maxBy(longest);
}

/** The task of a phase: solve the given factor `blocks` in the rows of `side` (users or items). */
export type SolveTask = {
  readonly side: Side;
  readonly blocks: Range;
  /** The other side's block whose last changes must still be applied to the residuals. −1: recompute the residuals. */
  readonly applied: number;
  readonly pilot: boolean;
  readonly omega: number;
  /** λ of this phase. */
  readonly lambda: number;
};

const rowsPerCall = 256;

/** Selects what a phase reads of the other side: whole rows if it recomputes the residuals, otherwise one block. */
export const selectRows = ({ side, applied, blocks, pilot }: SolveTask): RowSelection => ({
  side,
  name: 's',
  block: applied < 0 ? -1 : blocks.first,
  pilot,
});

/** Writes the plan of mf_rows for a part. */
function writePlan(ctx: RowsContext, part: number, task: SolveTask): void {
  const { arena, buffers, state, options } = ctx;
  const { side } = task;
  const { b, blocks } = state.shape;
  const other = otherSide(side);
  const implicit = options.confidence > 0;
  const cached = locateCachedRows(ctx, selectRows(task));
  const ownDeltas =
    options.solver === 'ccd'
      ? ensurePiece(ctx, `${side}Deltas`, { side, part, bytesPerRow: b * 4 })
      : 0;
  const bytes = solveWorkBytes(options, state.shape, readResult(ctx, 'longest'));
  if (state.solveScratch === 0) state.solveScratch = arena.allocate(bytes);
  viewStruct(arena, RowsPlan, state.plan).set({
    b,
    blocks,
    otherBytes: cached.rowBytes,
    otherRows: countUsersOrItems(ctx, other),
    fixed: options.bias ? (side === 'user' ? 1 : 0) : -1,
    free: options.bias ? (side === 'user' ? 0 : 1) : -1,
    flags: (options.nonNegative ? NON_NEGATIVE : 0) + (implicit ? 0 : PENALTY_PER_RATING),
    gatherBytes,
    lambda: task.lambda,
    omega: options.nonNegative ? 1 : task.omega,
    own: getPartRows(ctx, side, part).rows,
    other: cached.rows,
    ownDeltas,
    otherDeltas: cached.changes,
    moments: implicit ? buffers[`${other}Moments`].byteOffset : 0,
    work: state.solveScratch,
  });
}

/** Writes the residuals back, from which ccd continues in the next phase. */
function saveResiduals(ctx: RowsContext, side: Side, part: number): void {
  const { residuals, unit, bytes } = readDescriptor(ctx, descriptorAddress(ctx, side, part));
  if (residuals !== 0) ctx.state.store.save({ unit, bytes }, residuals);
}

export function solvePart(ctx: RowsContext, part: number, task: SolveTask): void {
  const { kernels, state, options } = ctx;
  const { side, blocks, applied, pilot } = task;
  const sums = viewRecord(ctx.buffers[`${side}Sums`], part, 2).fill(0);
  ctx.shareArray(sums);
  if (pilot && side === 'user' && part % pilotStride !== 0) return;
  const { first, last } = partRange(ctx, side, part);
  const descriptor = openPart(ctx, side, part, pilot);
  writePlan(ctx, part, task);
  const { plan, shape } = state;
  const lanes = align(shape.skip + options.nComponents, 4);
  const operands = { from: blocks.first, to: blocks.last, applied, plan, part: descriptor, sums };
  for (let row = 0; row < last - first; row += rowsPerCall) {
    ctx.poll();
    const end = Math.min(last - first, row + rowsPerCall);
    if (usesCg(options)) kernels.mf_rows_cg(row, end, lanes, plan, descriptor, sums.byteOffset);
    else callKernel(ctx, 'mf_rows', { first: row, last: end }, operands);
  }
  saveResiduals(ctx, side, part);
}

/** Changes moments so that the penalty pulls a row of an update towards its saved values, not towards 0. */
function centerPenalty(ctx: RowsContext, side: Side, moments: number): void {
  const { lanes } = ctx.state.shape;
  const cells = ctx.arena.f32.subarray(moments / 4);
  const lambda = readResult(ctx, 'lambda') * savedSign[side];
  for (let own = 0, saved = lanes / 2; own < ctx.options.nComponents; own++, saved++) {
    cells[own * lanes + saved]! += lambda;
    cells[saved * lanes + own]! += lambda;
  }
}

/** All-reduces Σ x xᵀ of a side's parts. */
export function sumMoments(
  ctx: RowsContext,
  _worker: number,
  { side }: { readonly side: Side },
): void {
  const { grid, rowBytes, lanes } = ctx.state.shape;
  const vector = { type: 'f32', length: lanes * lanes, leaves: grid } as const;
  const terms = sumPartitions(ctx, vector, (part, at) => {
    ctx.poll();
    const { count, rows } = getPartRows(ctx, side, part);
    ctx.kernels.mf_moments(count, rowBytes, rows, at);
    if (part === 0 && ctx.options.isUpdate) centerPenalty(ctx, side, at);
  });
  ctx.allReduce({ ...vector, terms, into: ctx.buffers[`${side}Moments`].byteOffset });
}

/** Computes errors and penalties of a part in f64. Only user parts compute errors: they cover every rating. */
export function measureRows(
  ctx: RowsContext,
  part: number,
  { side }: { readonly side: Side },
): void {
  const { state, options } = ctx;
  const { rowBytes, skip } = state.shape;
  const sums = viewRecord(ctx.buffers[`${side}Sums`], part, 2).fill(0);
  // Only user parts compute errors, so only they need the other side's rows.
  const others = side === 'user' ? locateCachedRows(ctx, { side, name: 's', block: -1 }).rows : 0;
  const descriptor = openPart(ctx, side, part);
  const { count, rows } = getPartRows(ctx, side, part);
  const perRating = options.confidence === 0;
  const operands = { rowBytes, skip, perRating, part: descriptor, own: rows, other: others, sums };
  for (let row = 0; row < count; row += rowsPerCall) {
    ctx.poll();
    const end = Math.min(count, row + rowsPerCall);
    callKernel(ctx, 'mf_rows_error', { first: row, last: end }, operands);
  }
  ctx.shareArray(sums);
}

export const selectChoiceRows = (side: Side): RowSelection => ({
  side,
  name: 'Choices',
  block: -1,
});

/** Computes the choice factors of a part: see ../choices.ts. */
export function computeChoiceRows(
  ctx: RowsContext,
  part: number,
  { side, slope }: ChoiceTask,
): void {
  const { first, last } = partRange(ctx, side, part);
  // Mean of the ratings as stored, that is, after subtracting the result cell `mean`.
  const storedMean = getRatings(ctx).mean - readResult(ctx, 'mean');
  const unit = readResult(ctx, 'scale') || 1;
  const descriptor = openPart(ctx, side, part);
  const { rows } = getPartRows(ctx, side, part, `${side}Choices`);
  const others = locateCachedRows(ctx, selectChoiceRows(side)).rows;
  callKernel(ctx, 'mf_choice_rows', {
    n: last - first,
    rowBytes: choiceRowBytes(ctx),
    middle: storedMean,
    unit,
    areScores: 0,
    part: descriptor,
    own: rows,
    others,
    slope,
  });
}
