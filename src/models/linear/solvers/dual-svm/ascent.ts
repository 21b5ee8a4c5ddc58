// The workers' side of the ascent: passes over the list of a unit's rows.
//
//   in memory   the list is visited in groups, in a new order each pass
//   in a file   a few blocks at a time, drawn anew each pass, and their groups interleaved: always visiting the same
//               rows together would need many more passes. The list keeps each block's rows contiguous
import { createPrng } from '../../../../base/prng.ts';
import { rangeOf, type Range } from '../../../../base/ranges.ts';
import { drawOrder } from '../../../core/parallel/orders.ts';
import { storageCode } from '../../../core/parallel/rows.ts';
import { moveOn } from './intercepts.ts';
import { blockRows, cell, insideMax, lineBytes, partOf, startsOf, weightsOf } from './layout.ts';
import { call } from '../../../core/parallel/call.ts';
import type { Of, Push, Unit } from './unit.ts';

/** Address of the lane's weights: a copy, or the problem's weights themselves if there is only one lane. */
function laneWeights(ctx: Push, { shape, unit, problem }: Unit): number {
  const shared = weightsOf(ctx, shape, problem);
  if (ctx.partitions === 1) return shared;
  const own = partOf(ctx, shape, unit);
  ctx.arena.copy(own, shared, shape.bytes);
  return own;
}

/** Begins a pass: its list consists of the rows that the previous one has kept. */
function turnPage(ctx: Push, own: Unit): void {
  const { line } = own;
  const cells = ctx.arena.f64.subarray(line / 8, line / 8 + lineBytes / 8);
  cells[cell.size] = cells[cell.kept]!;
  cells[cell.limit] = cells[cell.worst]! > 0 ? cells[cell.worst]! : Infinity;
  cells[cell.turn] = cells[cell.random]!;
  cells[cell.passes]! += 1;
  cells[cell.visits]! += cells[cell.size]!;
  for (const index of [cell.kept, cell.worst, cell.met]) cells[index] = 0;
  if (own.shape.data.spill !== undefined) findBlocks(ctx, own);
}

/** Sorts the list, so that each block's rows are contiguous. A pass over a file needs that. */
export function sortList(ctx: Push, { at, line }: Unit): void {
  const list = at('list', 4) / 4;
  ctx.arena.i32.subarray(list, list + ctx.arena.f64[line / 8 + cell.kept]!).sort();
}

/** Finds where the rows of each block begin on the list. */
function findBlocks(ctx: Push, own: Unit): void {
  const { i32, f64 } = ctx.arena;
  const rows = blockRows(own.shape);
  const count = Math.ceil((own.last - own.first) / rows);
  const [list, starts] = [own.at('list', 4) / 4, startsOf(ctx, own.shape, own) / 4];
  const size = f64[own.line / 8 + cell.size]!;
  let start = 0;
  for (let block = 0; block < count; block++) {
    let end = size;
    for (let low = start; low < end;) {
      const middle = (low + end) >> 1;
      if (i32[list + middle]! < block * rows) low = middle + 1;
      else end = middle;
    }
    start = end;
    i32[starts + block] = start;
  }
  i32[starts + count] = size;
}

/** Number of adjacent rows that are fetched as a group, fewer for a short list: see assembly/margin/order.ts. */
const groupOf = (size: number): number => Math.max(1, Math.min(32, size >> 6));

export function ascend(ctx: Push, own: Unit, phase: Of<'ascend'>): void {
  const { line, shape, problem } = own;
  const w = laneWeights(ctx, own);
  if (ctx.partitions > 1) {
    if (phase.round === 0) turnPage(ctx, own);
    goOn(ctx, own, phase, w);
    return;
  }
  // A single lane needs no merging, so it runs passes until the gap is worth measuring or the phase's budget is spent.
  const of = (index: number) => ctx.arena.f64[line / 8 + index]!;
  let entries = 0;
  do {
    turnPage(ctx, own);
    goOn(ctx, own, phase, w);
    moveOn(ctx, shape, problem);
    entries += of(cell.size) * shape.entries;
  } while (
    of(cell.met) > of(cell.enough) &&
    of(cell.passes) < Math.min(phase.passes, of(cell.due)) &&
    entries < phase.entries
  );
}

/** A round of a pass. */
function goOn(ctx: Push, own: Unit, phase: Of<'ascend'>, w: number): void {
  const { f64 } = ctx.arena;
  const { line } = own;
  const size = f64[line / 8 + cell.size]!;
  if (size === 0) return;
  const { round, rounds } = phase;
  if (own.shape.data.spill === undefined) {
    const [list, directory] = [own.at('list', 4), own.at('directory', 16)];
    const { groups, visit } = openGroups(ctx, own, phase, { w, list, directory, size });
    visit(rangeOf(groups, rounds, round));
  } else visitBlocks(ctx, own, phase, w);
  f64[line / 8 + cell.size] = size;
  if (round === rounds - 1) {
    f64[line / 8 + cell.kept] = ctx.kernels.list_close(size, own.at('list', 4));
  }
}

function visitBlocks(ctx: Push, own: Unit, phase: Of<'ascend'>, w: number): void {
  const { f64, i32 } = ctx.arena;
  const { line, first, last, shape } = own;
  const source = ctx.state.rows.blocks({ first, last });
  const { count } = source;
  const { a, c } = drawOrder(createPrng(f64[line / 8 + cell.turn]!), count);
  const starts = startsOf(ctx, shape, own) / 4;
  const bring = (i: number) => {
    const block = (a * i + c) % count;
    const [from, to] = [i32[starts + block]!, i32[starts + block + 1]!];
    if (from === to) return [];
    const leased = source.lease(block);
    // The list's row indices are relative to the unit's first row, so shift the block's directory to match.
    const directory = leased.directory - (leased.first - first) * 16;
    const part = { w, list: own.at('list', 4) + from * 4, directory, size: to - from };
    return [{ block, ...openGroups(ctx, own, phase, part) }];
  };
  const range = rangeOf(count, phase.rounds, phase.round);
  for (let i = range.first; i < range.last; i += blocksTogether) {
    const some = Math.min(blocksTogether, range.last - i);
    const parts = Array.from({ length: some }, (_, k) => bring(i + k)).flat();
    const most = parts.reduce((all, { groups }) => Math.max(all, groups), 0);
    for (let group = 0; group < most; group++) {
      for (const { groups, visit } of parts) {
        if (group < groups) visit({ first: group, last: group + 1 });
      }
    }
    for (const { block } of parts) source.release(block);
  }
}

/**
 * After this many passes, rows are also shuffled within their groups (measured). With few columns, rows are correlated,
 * so they are shuffled from the first pass on.
 */
const orderly = 24;

/** Number of a file's blocks that are in memory at once. */
export const blocksTogether = 16;

type Listed = Readonly<Record<'w' | 'list' | 'directory' | 'size', number>>;

/** Splits a list of in-memory rows into groups. `visit` ascends over a range of groups, in this pass's random order. */
function openGroups(ctx: Push, own: Unit, of: Of<'ascend'>, { w, list, directory, size }: Listed) {
  const { arena, options, state } = ctx;
  const { line, shape, problem } = own;
  const { data, d, K, cells, together } = shape;
  const group = groupOf(size);
  const groups = Math.ceil(size / group);
  const { a, c } = drawOrder(createPrng(arena.f64[line / 8 + cell.turn]!), groups);
  const isMixed = d <= insideMax.columns || arena.f64[line / 8 + cell.passes]! > orderly;
  const duals = own.at('duals', cells * 8);
  const order = { groups, group, hop: a, start: c, mixed: isMixed ? 1 : 0 };
  const rows = { storage: storageCode[data.storage], directory, d, scale: data.scale, list };
  const places = { costs: own.at('costs', 8), norms: own.at('norms', 8), w, line };
  const loss = { wanted: shape.wantedIn(problem), squared: options.squared ? 1 : 0 };
  const { inverse, boost, lanes } = of;
  const terms = { inverse, boost, lanes, epsilon: options.epsilon, K, rowBytes: cells * 8 };
  const given = { first: 0, last: 0, ...order, ...rows, ...places, ...loss, ...terms };
  const all = { ...given, alpha: duals, beta: duals, work: state.work };
  const chunk = Math.ceil(state.rows.grain / group);
  const visit = ({ first, last }: Range): void => {
    arena.f64[line / 8 + cell.size] = size;
    for (let step = first; step < last; step += chunk) {
      ctx.poll();
      [all.first, all.last] = [step, Math.min(step + chunk, last)];
      call(ctx, together ? 'classes_ascent' : 'margin_ascent', all);
    }
  };
  return { groups, visit };
}
