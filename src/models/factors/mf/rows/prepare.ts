// Prepares the ratings for the row-by-row solvers. A user part's ratings are sorted by user, and an item part's by
// item. Parsed chunks are first sorted by user part, and then by item part.
import { assert } from '../../../../base/assert.ts';
import { RowsPlan, PartRatings } from '../../../../engine/memory/bindings/models/mf-plan.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import type { TypedStartContext } from '../../../core/solver/typed-program.ts';
import { copyWarmStartRows } from '../initial-rows.ts';
import { otherSide, getRatings, readResult, sides, type Side } from '../layout.ts';
import { forEachSegment } from '../chunks.ts';
import { startWorker } from '../prepare.ts';
import { getPartIds, ensurePiece, partRange } from '../shards.ts';
import {
  partArrayNames,
  createPartArrays,
  pilotStride,
  readDescriptor,
  rowsShape,
  savedSign,
  writeDescriptor,
  type PartArrays,
  type RowsOptions,
} from './layout.ts';
import { partBitmapAddress } from './needed-rows.ts';
import type { RowsState, RowsContext } from './context.ts';
import { type RowsBuffers, descriptorAddress } from './buffers.ts';

export function startRowsWorker(ctx: TypedStartContext<RowsOptions, RowsBuffers>): RowsState {
  const shape = rowsShape(ctx);
  const [plan, descriptor] = [
    ctx.arena.allocate(RowsPlan.bytes),
    ctx.arena.allocate(PartRatings.bytes),
  ];
  return {
    ...startWorker(ctx, shape),
    shape,
    plan,
    line: descriptor,
    solveScratch: 0,
  };
}

/** Opens a part, and returns the address of its descriptor. Its arrays are in memory until this thread opens another part. */
export function openPart(ctx: RowsContext, side: Side, part: number, pilot = false): number {
  const { store, line: descriptor } = ctx.state;
  const at = descriptorAddress(ctx, side, part, pilot);
  const stored = readDescriptor(ctx, at);
  const base = store.open(stored);
  if (base === 0) return at;
  // Offset 0 marks an absent array, except for `starts`, which comes first in the group.
  const isPresent = (name: keyof PartArrays) => name === 'starts' || stored[name] !== 0;
  const arrays = createPartArrays((name) => (isPresent(name) ? base + stored[name] : 0));
  writeDescriptor(ctx, descriptor, arrays, stored);
  return descriptor;
}

/** Builds part `part` of a side: the counts give each row's offset, and the chunks' segments fill the rows. */
export function buildRows(ctx: RowsContext, part: number, { side }: { readonly side: Side }): void {
  const { kernels, arena, state, options } = ctx;
  const { store } = state;
  const { first, last } = partRange(ctx, side, part);
  const rows = last - first;
  const starts = store.allocate((rows + 1) * 4);
  const scratch = state.scratchPool.acquire(rows * 4 + 16);
  const cursors = scratch.at;
  kernels.mf_row_starts(rows, getPartIds(ctx, side, part).counts, starts, cursors);
  let count = arena.i32[starts / 4 + rows] ?? 0;
  const allocateArray = (isNeeded: boolean) => (isNeeded ? store.allocate(count * 4 + 16) : 0);
  const [ids, values] = [allocateArray(true), allocateArray(true)];
  const weights = allocateArray(options.confidence > 0);
  const residuals = allocateArray(options.solver === 'ccd');
  const mean = readResult(ctx, 'mean');
  const otherPart = ctx.buffers[`${otherSide(side)}Part`];
  const pilot = state.shape.pilot && side === 'item';
  const ends = pilot ? store.allocate(rows * 4 + 16) : 0;
  for (const which of pilot ? [0, 1] : [0]) {
    forEachSegment(ctx, 'train', part, ({ count: size, user, item, value }) => {
      const [row, other] = side === 'user' ? [user, item] : [item, user];
      callKernel(ctx, 'mf_place_rows', {
        count: size,
        firstRow: first,
        mean,
        every: pilot ? pilotStride : 1,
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
  state.scratchPool.release(scratch);
  // Events with times arrive unmerged. The worker's counts are no longer needed.
  if (options.implicit && getRatings(ctx).hasTimes)
    count = kernels.mf_merge_rows(rows, starts, ids, values, state.counts);
  const bitmap = partBitmapAddress(ctx, side, part);
  if (bitmap !== 0) kernels.mf_near(count, ids, bitmap);
  if (weights !== 0) kernels.mf_confidence(count, options.confidence, values, weights);
  storePart(ctx, side, part, { rows, count, starts, ids, values, weights, ends, residuals });
}

/** Addresses of a part's arrays, 0 if absent. `ends`: the end of the pilot's ratings in each row. */
type BuiltPart = PartArrays & { readonly rows: number; readonly count: number };

/** Stores the arrays of a part, and writes its descriptors. */
function storePart(ctx: RowsContext, side: Side, part: number, built: BuiltPart): void {
  const { rows, count } = built;
  const sizes = createPartArrays(() => count * 4);
  const bytes = { ...sizes, starts: rows * 4 + 4, ends: rows * 4 };
  const present = partArrayNames.filter((name) => built[name] !== 0);
  const [location] = ctx.state.store.commit([
    present.map((name) => ({ at: built[name], bytes: bytes[name] })),
  ]);
  assert(location !== undefined, 'each group has a place');
  const pilot = createPartArrays((name) => location.offsets[present.indexOf(name)] ?? 0);
  // A row ends where the next one starts.
  const arrays = { ...pilot, ends: pilot.starts + 4 };
  writeDescriptor(ctx, descriptorAddress(ctx, side, part), arrays, location);
  writeDescriptor(
    ctx,
    descriptorAddress(ctx, side, part, true),
    built.ends === 0 ? arrays : pilot,
    location,
  );
}

const itemInitScale = 0.1;

/** Initialises the user and item rows of a part: small and random, with products near the mean. */
export function initializePartRows(ctx: RowsContext, part: number): void {
  const { state, options, seed } = ctx;
  const { nComponents, bias } = options;
  const { lanes, rowBytes, skip } = state.shape;
  const isImplicit = options.confidence > 0;
  const mean = bias || isImplicit ? 0 : getRatings(ctx).mean;
  const level = Math.sqrt(Math.abs(mean) / nComponents);
  const unit = isImplicit ? 1 : Math.sqrt(readResult(ctx, 'scale') || 1);
  const args = { lanes, skip, nComponents, seed, level, nonNegative: options.nonNegative };
  for (const side of sides) {
    const { count, ids } = getPartIds(ctx, side, part);
    const rows = ensurePiece(ctx, `${side}s`, { side, part, bytesPerRow: rowBytes });
    const constantIndex = bias ? (side === 'user' ? 1 : 0) : -1;
    const initScale = side === 'item' ? itemInitScale * unit : 0;
    callKernel(ctx, 'mf_first_rows', {
      ...args,
      n: count,
      one: constantIndex,
      spread: initScale,
      ids,
      rows,
    });
    copyWarmStartRows(ctx, side, part, { rows, unit: 1 });
    if (options.isUpdate)
      copyWarmStartRows(ctx, side, part, { rows: rows + rowBytes / 2, unit: savedSign[side] });
  }
}
