// The workers' side of the ascent: passes over the list of a unit's rows.
//
//   in memory   the list is visited in groups, in a new order each pass
//   in a file   a few blocks at a time, drawn anew each pass, and their groups interleaved: always visiting the same
//               rows together would need many more passes. The list keeps each block's rows contiguous
import { createPrng } from '../../../../base/prng.ts';
import { splitRange, type Range } from '../../../../base/ranges.ts';
import { drawOrder } from '../../../core/parallel/orders.ts';
import { storageCode } from '../../../core/parallel/rows.ts';
import { residentBlocks } from '../../shared/replicas.ts';
import { updateMultipliers } from './intercepts.ts';
import {
  blockRows,
  cell,
  secondOrderLimits,
  unitRecordBytes,
  blockStartsAddress,
  weightsAddress,
} from './layout.ts';
import { call } from '../../../core/parallel/call.ts';
import type { PhaseOfKind, Push, Unit } from './unit.ts';

/** Address of the replica's weights: a copy, or the problem's weights themselves if there is only one replica. */
function prepareReplicaWeights(ctx: Push, { shape, term, problem }: Unit): number {
  const shared = weightsAddress(ctx, shape, problem);
  if (ctx.partitions === 1) return shared;
  const copy = term('parts');
  ctx.arena.copy(copy, shared, shape.bytes);
  return copy;
}

/** Begins a pass over the rows that the previous pass left active. */
function beginPass(ctx: Push, unit: Unit): void {
  const { line } = unit;
  const cells = ctx.arena.f64.subarray(line / 8, line / 8 + unitRecordBytes / 8);
  cells[cell.size] = cells[cell.active]!;
  cells[cell.limit] = cells[cell.maxViolation]! > 0 ? cells[cell.maxViolation]! : Infinity;
  cells[cell.orderSeed] = cells[cell.random]!;
  cells[cell.passes]! += 1;
  cells[cell.visits]! += cells[cell.size]!;
  for (const index of [cell.active, cell.maxViolation, cell.gapEstimate]) cells[index] = 0;
  if (unit.shape.data.spill !== undefined) findBlocks(ctx, unit);
}

/** Sorts the list, so that each block's rows are contiguous. A pass over a file needs that. */
export function sortList(ctx: Push, { at, line }: Unit): void {
  const list = at('list', 4) / 4;
  ctx.arena.i32.subarray(list, list + ctx.arena.f64[line / 8 + cell.active]!).sort();
}

/** Finds where the rows of each block begin on the list. */
function findBlocks(ctx: Push, unit: Unit): void {
  const { i32, f64 } = ctx.arena;
  const rows = blockRows(unit.shape);
  const count = Math.ceil((unit.last - unit.first) / rows);
  const [list, starts] = [unit.at('list', 4) / 4, blockStartsAddress(ctx, unit.shape, unit) / 4];
  const size = f64[unit.line / 8 + cell.size]!;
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
const chooseGroupSize = (size: number): number => Math.max(1, Math.min(32, size >> 6));

export function ascend(ctx: Push, unit: Unit, phase: PhaseOfKind<'ascend'>): void {
  const { line, shape, problem } = unit;
  const w = prepareReplicaWeights(ctx, unit);
  if (ctx.partitions > 1) {
    if (phase.round === 0) beginPass(ctx, unit);
    runRound(ctx, unit, phase, w);
    ctx.kernels.f64_axpy(shape.length, -1, weightsAddress(ctx, shape, problem), w);
    return;
  }
  // A single replica needs no merging, so it runs passes until the gap is worth measuring or the phase's budget is spent.
  const readCell = (index: number) => ctx.arena.f64[line / 8 + index]!;
  let entries = 0;
  do {
    beginPass(ctx, unit);
    runRound(ctx, unit, phase, w);
    updateMultipliers(ctx, shape, problem);
    entries += readCell(cell.size) * shape.entries;
  } while (
    readCell(cell.gapEstimate) > readCell(cell.gapThreshold) &&
    readCell(cell.passes) < Math.min(phase.passes, readCell(cell.nextCheck)) &&
    entries < phase.entries
  );
}

function runRound(ctx: Push, unit: Unit, phase: PhaseOfKind<'ascend'>, w: number): void {
  const { f64 } = ctx.arena;
  const { line } = unit;
  const size = f64[line / 8 + cell.size]!;
  if (size === 0) return;
  const { round, rounds } = phase;
  if (unit.shape.data.spill === undefined) {
    const [list, directory] = [unit.at('list', 4), unit.at('directory', 16)];
    const { groups, visit } = createGroups(ctx, unit, phase, { w, list, directory, size });
    visit(splitRange(groups, rounds, round));
  } else visitBlocks(ctx, unit, phase, w);
  f64[line / 8 + cell.size] = size;
  if (round === rounds - 1) {
    f64[line / 8 + cell.active] = ctx.kernels.list_close(size, unit.at('list', 4));
  }
}

function visitBlocks(ctx: Push, unit: Unit, phase: PhaseOfKind<'ascend'>, w: number): void {
  const { f64, i32 } = ctx.arena;
  const { line, first, last, shape } = unit;
  const source = ctx.state.rows.blocks({ first, last });
  const { count } = source;
  const { a, c } = drawOrder(createPrng(f64[line / 8 + cell.orderSeed]!), count);
  const starts = blockStartsAddress(ctx, shape, unit) / 4;
  const leaseBlock = (i: number) => {
    const block = (a * i + c) % count;
    const [from, to] = [i32[starts + block]!, i32[starts + block + 1]!];
    if (from === to) return [];
    const leased = source.lease(block);
    // The list's row indices are relative to the unit's first row, so shift the block's row index to match.
    const directory = leased.directory - (leased.first - first) * 16;
    const part = { w, list: unit.at('list', 4) + from * 4, directory, size: to - from };
    return [{ block, ...createGroups(ctx, unit, phase, part) }];
  };
  const range = splitRange(count, phase.rounds, phase.round);
  for (let i = range.first; i < range.last; i += residentBlocks) {
    const batchSize = Math.min(residentBlocks, range.last - i);
    const parts = Array.from({ length: batchSize }, (_, k) => leaseBlock(i + k)).flat();
    const maxGroups = parts.reduce((max, { groups }) => Math.max(max, groups), 0);
    for (let group = 0; group < maxGroups; group++) {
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
const shuffleAfterPasses = 24;

type RowList = Readonly<Record<'w' | 'list' | 'directory' | 'size', number>>;

/** Splits a list of in-memory rows into groups. `visit` ascends over a range of groups, in this pass's random order. */
function createGroups(
  ctx: Push,
  unit: Unit,
  phase: PhaseOfKind<'ascend'>,
  { w, list, directory, size }: RowList,
) {
  const { arena, options, state } = ctx;
  const { line, shape, problem } = unit;
  const { data, d, K, cells, together } = shape;
  const group = chooseGroupSize(size);
  const groups = Math.ceil(size / group);
  const { a, c } = drawOrder(createPrng(arena.f64[line / 8 + cell.orderSeed]!), groups);
  const isMixed =
    d <= secondOrderLimits.columns || arena.f64[line / 8 + cell.passes]! > shuffleAfterPasses;
  const duals = unit.at('duals', cells * 8);
  const order = { groups, group, hop: a, start: c, mixed: isMixed ? 1 : 0 };
  const rows = { storage: storageCode[data.storage], directory, d, scale: data.scale, list };
  const addresses = { costs: unit.at('costs', 8), norms: unit.at('norms', 8), w, line };
  const loss = { wanted: shape.positiveClass(problem), squared: options.squared ? 1 : 0 };
  const { inverse, boost, lanes } = phase;
  const terms = { inverse, boost, lanes, epsilon: options.epsilon, K, rowBytes: cells * 8 };
  const baseArgs = { first: 0, last: 0, ...order, ...rows, ...addresses, ...loss, ...terms };
  const args = { ...baseArgs, alpha: duals, beta: duals, work: state.work };
  const chunk = Math.ceil(state.rows.rowsPerCall / group);
  const visit = ({ first, last }: Range): void => {
    arena.f64[line / 8 + cell.size] = size;
    for (let step = first; step < last; step += chunk) {
      ctx.poll();
      [args.first, args.last] = [step, Math.min(step + chunk, last)];
      call(ctx, together ? 'classes_ascent' : 'margin_ascent', args);
    }
  };
  return { groups, visit };
}
