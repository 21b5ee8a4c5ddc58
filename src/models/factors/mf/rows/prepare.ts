// Prepares the ratings for the row-by-row solvers. A user part's ratings are sorted by user, and an item part's by
// item. Parsed chunks are first sorted by user part, and then by item part.
import { assert } from '../../../../base/assert.ts';
import type { Context } from '../../../../engine/program/program.ts';
import { beginPart } from '../first-rows.ts';
import { otherSide, ratingsOf, resultOf, sides, type Side } from '../layout.ts';
import { segments, startWorker } from '../prepare.ts';
import { idsOf, makePiece, partRange } from '../spread.ts';
import {
  lineAt,
  lineBytes,
  lineNames,
  lineOf,
  pilotEvery,
  readLine,
  rowsShape,
  setLine,
  type Line,
  type RowsOptions,
} from './layout.ts';
import { call } from '../../../core/parallel/call.ts';
import { needsOf } from './near.ts';
import type { RowsState, RowsContext } from './context.ts';

export function startRowsWorker(
  ctx: Context<RowsOptions> & { readonly worker: number },
): RowsState {
  const shape = rowsShape(ctx);
  const [plan, line] = [ctx.arena.allocate(64), ctx.arena.allocate(lineBytes)];
  return { ...startWorker(ctx, shape), shape, plan, line, solveAt: 0, sent: [] };
}

/** Opens a part, and returns the address of its line. Its arrays are in memory until this thread opens another part. */
export function openPart(ctx: RowsContext, side: Side, part: number, pilot = false): number {
  const { store, line } = ctx.state;
  const at = lineAt(ctx, side, part, pilot);
  const found = readLine(ctx, at);
  const base = store.open(found);
  if (base === 0) return at;
  // Offset 0 marks an absent array, except for `starts`, which comes first in the group.
  const isThere = (name: keyof Line) => name === 'starts' || found[name] !== 0;
  const own = lineOf((name) => (isThere(name) ? base + found[name] : 0));
  setLine(ctx, line, own, found);
  return line;
}

/** Builds part `part` of a side: the counts give each row's offset, and the chunks' segments fill the rows. */
export function buildRows(ctx: RowsContext, part: number, { side }: { readonly side: Side }): void {
  const { kernels, arena, state, options } = ctx;
  const { store } = state;
  const { first, last } = partRange(ctx, side, part);
  const rows = last - first;
  const starts = store.take((rows + 1) * 4);
  const room = state.rooms.take(rows * 4 + 16);
  const cursors = room.at;
  kernels.mf_row_starts(rows, idsOf(ctx, side, part).counts, starts, cursors);
  const count = arena.i32[starts / 4 + rows] ?? 0;
  const array = (wanted: boolean) => (wanted ? store.take(count * 4 + 16) : 0);
  const [ids, values] = [array(true), array(true)];
  const weights = array(options.confidence > 0);
  const residuals = array(options.solver === 'ccd');
  const mean = resultOf(ctx, 'mean');
  const otherPart = ctx.buffer(`${otherSide(side)}Part`);
  const pilot = state.shape.pilot && side === 'item';
  const ends = pilot ? store.take(rows * 4 + 16) : 0;
  for (const which of pilot ? [0, 1] : [0]) {
    segments(ctx, part, ({ count: size, user, item, value }) => {
      const [row, other] = side === 'user' ? [user, item] : [item, user];
      call(ctx, 'mf_place_rows', {
        count: size,
        firstRow: first,
        mean,
        every: pilot ? pilotEvery : 1,
        which,
        row,
        other,
        value,
        otherPart,
        cursors,
        ids,
        values,
      });
    });
    // The pilot's ratings come first in each row. This records where they end.
    if (ends !== 0 && which === 0) arena.copy(ends, cursors, rows * 4);
  }
  state.rooms.give(room);
  const needs = needsOf(ctx, side, part);
  if (needs !== 0) kernels.mf_near(count, ids, needs);
  if (weights !== 0) kernels.mf_confidence(count, options.confidence, values, weights);
  keepPart(ctx, side, part, { rows, count, starts, ids, values, weights, ends, residuals });
}

/** Addresses of a part's arrays, 0 if absent. `ends`: the end of the pilot's ratings in each row. */
type Made = Line & { readonly rows: number; readonly count: number };

/** Stores the arrays of a part, and writes its lines. */
function keepPart(ctx: RowsContext, side: Side, part: number, made: Made): void {
  const { rows, count } = made;
  const sizes = lineOf(() => count * 4);
  const bytes = { ...sizes, starts: rows * 4 + 4, ends: rows * 4 };
  const there = lineNames.filter((name) => made[name] !== 0);
  const [place] = ctx.state.store.keep([
    there.map((name) => ({ at: made[name], bytes: bytes[name] })),
  ]);
  assert(place !== undefined, 'each group has a place');
  const pilot = lineOf((name) => place.offsets[there.indexOf(name)] ?? 0);
  // A row ends where the next one starts.
  const line = { ...pilot, ends: pilot.starts + 4 };
  setLine(ctx, lineAt(ctx, side, part), line, place);
  setLine(ctx, lineAt(ctx, side, part, true), made.ends === 0 ? line : pilot, place);
}

const spread = 0.1;

/** Initialises the user and item rows of a part: small and random, with products near the mean. */
export function firstRows(ctx: RowsContext, part: number): void {
  const { state, options, seed } = ctx;
  const { rank, bias } = options;
  const { lanes, rowBytes, skip } = state.shape;
  const isCount = options.confidence > 0;
  const mean = bias || isCount ? 0 : ratingsOf(ctx).mean;
  const level = Math.sqrt(Math.abs(mean) / rank);
  const unit = isCount ? 1 : Math.sqrt(resultOf(ctx, 'scale') || 1);
  const first = { lanes, skip, rank, seed, level, nonNegative: options.nonNegative ? 1 : 0 };
  for (const side of sides) {
    const { count, ids } = idsOf(ctx, side, part);
    const rows = makePiece(ctx, `${side}s`, { side, part, each: rowBytes });
    const one = bias ? (side === 'user' ? 1 : 0) : -1;
    const own = side === 'item' ? spread * unit : 0;
    call(ctx, 'mf_first_rows', { ...first, n: count, one, spread: own, ids, rows });
    beginPart(ctx, side, part, { rows, scale: 1 });
  }
}
