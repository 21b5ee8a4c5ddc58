// The workers' side of a pass: each worker solves the rows of its parts.
import { rangeOf, type Range } from '../../../../base/ranges.ts';
import { SystemError } from '../../../../base/errors.ts';
import { hostParts } from '../../../core/parallel/parts.ts';
import { choiceBytes } from '../choice-sizes.ts';
import { otherSide, ratingsOf, resultOf, sides, sizeOf, type Side } from '../layout.ts';
import { countsOf } from '../prepare.ts';
import { makePiece, partRange, rowsOf } from '../spread.ts';
import { lineAt, momentGroups, pilotEvery, readLine, roomBytes } from './layout.ts';
import { nearOf, type Near } from './near.ts';
import { openPart } from './prepare.ts';
import type { RowsContext } from './context.ts';
import { call } from '../../../core/parallel/call.ts';

/** Maximum number of ratings in one row, because each thread allocates the residuals of the longest row. */
const rowRatingsMax = 7_000_000;

/** The length of the longest row. @throws ERR_LIMIT if it has more ratings than a thread has memory for */
export function longestRow(
  ctx: Parameters<typeof countsOf>[0] & Pick<RowsContext, 'arena'>,
): number {
  const longest = sides.map((side) => {
    const at = countsOf(ctx)[side] / 4;
    const counts = ctx.arena.i32.subarray(at, at + sizeOf(ctx, side));
    const most = counts.reduce((high, count) => Math.max(high, count), 0);
    if (most <= rowRatingsMax) return most;
    const rule = `a ${side} may have ${rowRatingsMax} ratings with --solver als and ccd`;
    throw new SystemError('ERR_LIMIT', `${rule}, got ${most}: use --solver sgd`);
  });
  return Math.max(...longest);
}

/** The task of a phase: solve the given factor `blocks` in the rows of `side` (users or items). */
export type Solving = {
  readonly side: Side;
  readonly blocks: Range;
  /** The other side's block whose last changes must still be applied to the residuals. −1: recompute the residuals. */
  readonly applied: number;
  readonly pilot: boolean;
  readonly omega: number;
  /** λ of this phase. */
  readonly lambda: number;
};

const callRows = 256;

/** Selects what a phase reads of the other side: whole rows if it recomputes the residuals, otherwise one block. */
export const nearFor = ({ side, applied, blocks }: Solving): Near => ({
  side,
  name: 's',
  block: applied < 0 ? -1 : blocks.first,
});

/** Writes the plan of mf_rows for a part; the header of assembly/models/mf-rows.ts describes it. */
function writePlan(ctx: RowsContext, part: number, work: Solving): void {
  const { arena, state, options } = ctx;
  const { side } = work;
  const { plan, shape } = state;
  const other = otherSide(side);
  const fixed = options.bias ? (side === 'user' ? 1 : 0) : -1;
  const free = options.bias ? (side === 'user' ? 0 : 1) : -1;
  const implicit = options.confidence > 0;
  const near = nearOf(ctx, nearFor(work));
  const others = sizeOf(ctx, other);
  const flags = (options.nonNegative ? 1 : 0) + (implicit ? 0 : 2);
  const words = [shape.b, shape.blocks, near.each, others, fixed, free, flags, roomBytes];
  arena.i32.set(words, plan / 4);
  arena.f32.set([work.lambda, options.nonNegative ? 1 : work.omega], plan / 4 + 8);
  const each = shape.b * 4;
  const deltas =
    options.solver === 'ccd' ? makePiece(ctx, `${side}Deltas`, { side, part, each }) : 0;
  const base = implicit ? ctx.buffer(`${other}Moments`) : 0;
  // Small arrays, gathered rows, and the residuals of the longest row.
  const bytes = 1024 * 1024 + roomBytes + 4 * resultOf(ctx, 'longest');
  if (state.solveAt === 0) state.solveAt = arena.allocate(bytes);
  const own = rowsOf(ctx, side, part).rows;
  arena.i32.set([own, near.rows, deltas, near.changes, base, state.solveAt], plan / 4 + 10);
}

/** Writes the residuals back, from which ccd continues in the next phase. */
function saveResiduals(ctx: RowsContext, side: Side, part: number): void {
  const { residuals, unit, bytes } = readLine(ctx, lineAt(ctx, side, part));
  if (residuals !== 0) ctx.state.store.save({ unit, bytes }, residuals);
}

export function solvePart(ctx: RowsContext, part: number, work: Solving): void {
  const { kernels, arena, state } = ctx;
  const { side, blocks, applied, pilot } = work;
  const sums = ctx.buffer(`${side}Sums`) + part * 16;
  arena.f64.fill(0, sums / 8, sums / 8 + 2);
  ctx.share(`${side}Sums`, part * 16, 16);
  if (pilot && side === 'user' && part % pilotEvery !== 0) return;
  const { first, last } = partRange(ctx, side, part);
  const line = openPart(ctx, side, part, pilot);
  writePlan(ctx, part, work);
  for (let row = 0; row < last - first; row += callRows) {
    ctx.poll();
    const end = Math.min(last - first, row + callRows);
    kernels.mf_rows(row, end, blocks.first, blocks.last, applied, state.plan, line, sums);
  }
  saveResiduals(ctx, side, part);
}

export const partsOfGroup = (grid: number, group: number): Range =>
  rangeOf(grid, momentGroups, group);

/** Adds Σ x xᵀ of this host's parts to the sum of a group, which already contains the parts of earlier hosts. */
export function sumMoments(
  ctx: RowsContext,
  group: number,
  { side }: { readonly side: Side },
): void {
  const { kernels, state, hosts } = ctx;
  const { grid, rowBytes, lanes } = state.shape;
  const own = hostParts(ctx, grid, state.host);
  const bytes = rowBytes * lanes;
  const room = state.rooms.take(bytes);
  const all = partsOfGroup(grid, group);
  const sums = ctx.buffer('moments') + group * bytes;
  const last = Math.min(all.last, own.last);
  for (let part = Math.max(all.first, own.first); part < last; part++) {
    ctx.poll();
    const { count, rows } = rowsOf(ctx, side, part);
    const isFirst = part === all.first;
    kernels.mf_moments(count, rowBytes, rows, isFirst ? sums : room.at);
    if (!isFirst) kernels.f32_add(bytes / 4, room.at, sums);
  }
  const next =
    last === all.last ? 0 : hosts.find((_, host) => hostParts(ctx, grid, host).last > last)!.first;
  ctx.share('moments', group * bytes, bytes, next);
  state.rooms.give(room);
}

/** Computes errors and penalties of a part in f64. Only user parts compute errors: they cover every rating. */
export function measureRows(
  ctx: RowsContext,
  part: number,
  { side }: { readonly side: Side },
): void {
  const { kernels, arena, state, options } = ctx;
  const { rowBytes, skip } = state.shape;
  const sums = ctx.buffer(`${side}Sums`) + part * 16;
  arena.f64.fill(0, sums / 8, sums / 8 + 2);
  // Only user parts compute errors, so only they need the other side's rows.
  const others = side === 'user' ? nearOf(ctx, { side, name: 's', block: -1 }).rows : 0;
  const line = openPart(ctx, side, part);
  const { count, rows } = rowsOf(ctx, side, part);
  const each = options.confidence > 0 ? 0 : 1;
  for (let row = 0; row < count; row += callRows) {
    ctx.poll();
    const end = Math.min(count, row + callRows);
    kernels.mf_rows_error(row, end, rowBytes, skip, each, line, rows, others, sums);
  }
  ctx.share(`${side}Sums`, part * 16, 16);
}

export const nearChoices = (side: Side): Near => ({ side, name: 'Choices', block: -1 });

/** Computes the choice factors of a part: see ../choices.ts. */
export function chooseRows(
  ctx: RowsContext,
  part: number,
  { side }: { readonly side: Side },
): void {
  const { first, last } = partRange(ctx, side, part);
  // Mean of the ratings as stored, that is, after subtracting the result cell `mean`.
  const middle = ratingsOf(ctx).mean - resultOf(ctx, 'mean');
  const unit = resultOf(ctx, 'scale') || 1;
  const line = openPart(ctx, side, part);
  const { rows } = rowsOf(ctx, side, part, `${side}Choices`);
  const others = nearOf(ctx, nearChoices(side)).rows;
  call(ctx, 'mf_choice_rows', {
    n: last - first,
    rowBytes: choiceBytes(ctx),
    middle,
    unit,
    areScores: 0,
    part: line,
    own: rows,
    others,
  });
}
