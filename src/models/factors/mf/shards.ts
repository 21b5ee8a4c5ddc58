// The parameters of mf, distributed over the hosts part by part. Users are on the host of their ratings. With sgd
// the item parts rotate: see rotation.ts.
//
//   users, items            the rows: see layout.ts
//   userIds, itemIds        id and number of ratings of each row, which stay on their host
//   userChoices, itemChoices    see choices.ts
//   userRates, itemRates    for sgd: { decay, prior } of each row, plus each item's step size; these rotate with items
//   userDeltas, itemDeltas  for ccd: see rows/layout.ts
//
// Random access needs the rows of all parts in one array. A single host trains directly in that array, which avoids a
// copy. It does so for items if there are test ratings, and for both sides with als and ccd (rows/program.ts). With
// several hosts, each gets a copy of all item rows for the test ratings.
import { maxBy } from '../../../base/lists.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import type { ShardedState } from '../../../engine/program/pass-state.ts';
import type { Setup } from '../../../engine/program/program.ts';
import {
  firstWorkerOfPart,
  hostParts,
  onParts,
  rangeItems,
  runPhase,
  type PhaseRunner,
  type PhaseSteps,
} from '../../core/parallel/phases.ts';
import { choiceRowBytes } from './choice-sizes.ts';
import {
  mfShape,
  sides,
  countUsersOrItems,
  type MfOptions,
  type MfShape,
  type Side,
} from './layout.ts';
import type { MfContext, MfScheduler } from './context.ts';
import { type RowName, isContiguous } from './buffers.ts';

export const contiguousRowsAddress = (
  { buffers, hosts }: Pick<MfContext, 'buffers' | 'hosts'>,
  name: RowName,
) => (hosts.length === 1 ? buffers[`all ${name}`] : buffers.shownItems).byteOffset;

type PieceAccess = Pick<MfContext, 'buffers' | 'pieces'>;

/** The row indices, in training order, that belong to a part of a side. */
export function partRange(
  { buffers }: Pick<MfContext, 'buffers'>,
  side: Side,
  part: number,
): Range {
  const starts = side === 'user' ? buffers.userStarts : buffers.itemStarts;
  return { first: starts[part]!, last: starts[part + 1]! };
}

/** Declares `grid` pieces under each name. The names are "user" and "item" followed by each of `kinds`. */
export const sidePieces = (
  grid: number,
  kinds: readonly string[],
): Readonly<Record<string, number>> =>
  Object.fromEntries(kinds.flatMap((kind) => sides.map((side) => [side + kind, grid])));

/** Bytes per user or item in separately allocated pieces, that is, outside the contiguous arrays. */
export function pieceRowBytes(setup: Setup<MfOptions>, side: Side, rowBytes: number): number {
  const factorBytes = isContiguous(setup, `${side}s`) ? 0 : rowBytes;
  return factorBytes + (isContiguous(setup, `${side}Choices`) ? 0 : choiceRowBytes(setup));
}

/** Total bytes of sgd's pieces, excluding rows that are stored in buffers. */
export function sgdPieceBytes(setup: Setup<MfOptions>): number {
  const { rowBytes } = mfShape(setup);
  return sides.reduce((sum, side) => {
    const bytesPerRow = pieceRowBytes(setup, side, rowBytes) + 8 + (side === 'user' ? 8 : 12);
    return sum + countUsersOrItems(setup, side) * bytesPerRow;
  }, 0);
}

/** Describes the rows of all parts for checkpoints: their sizes and their home workers. */
export function describeCheckpointRows(
  ctx: PieceAccess & Pick<Setup<MfOptions>, 'hosts' | 'workers'>,
  { grid, rowBytes }: Pick<MfShape, 'grid' | 'rowBytes'>,
): ShardedState {
  const listPartBytes = (side: Side) =>
    Array.from({ length: grid }, (_, part) => {
      const { first, last } = partRange(ctx, side, part);
      return (last - first) * rowBytes;
    });
  return {
    sizes: { users: listPartBytes('user'), items: listPartBytes('item') },
    home: (part) => firstWorkerOfPart(ctx, grid, part),
  };
}

const pageBytes = 4096;
/** Number of pages touched between two calls of `poll`. */
const pagesPerPoll = 1024;

/**
 * Touches each page of a new piece, because the OS maps pages on first use. On a busy machine, mapping a large piece
 * can exceed the time limit of a push. Inside a kernel, that delay would be mistaken for an endless loop.
 */
export function touchPages({ arena, poll }: MfContext, at: number, bytes: number): void {
  for (let page = 0; page * pageBytes < bytes; page++) {
    if (page % pagesPerPoll === 0) poll();
    arena.u8[at + page * pageBytes] = 0;
  }
}

/** Allocates a piece with `bytesPerRow` bytes for each row of a part, unless it exists. */
export function ensurePiece(
  ctx: MfContext,
  name: string,
  {
    side,
    part,
    bytesPerRow,
  }: { readonly side: Side; readonly part: number; readonly bytesPerRow: number },
): number {
  const pieces = ctx.pieces(name);
  if (pieces.has(part)) return pieces.at(part);
  const sizes = Array.from({ length: ctx.state.shape.grid }, (_, other) => {
    const { first, last } = partRange(ctx, side, other);
    return (last - first) * bytesPerRow;
  });
  if (isContiguous(ctx, name)) {
    const { first } = partRange(ctx, side, part);
    return pieces.lay(part, sizes[part]!, contiguousRowsAddress(ctx, name) + first * bytesPerRow);
  }
  // With als and ccd, a piece stays on its host. With sgd, pieces rotate, so each has room for the largest part.
  const capacity = ctx.options.byRow === true ? sizes[part] : maxBy(sizes);
  const at = pieces.make(part, sizes[part]!, capacity);
  touchPages(ctx, at, sizes[part]!);
  return at;
}

/** Allocates memory on the host of a part for its ids and counts. */
export function allocatePart(ctx: MfContext, side: Side, part: number): void {
  ensurePiece(ctx, `${side}Ids`, { side, part, bytesPerRow: 8 });
  // A resumed run needs this piece to exist, to load the saved rows into it.
  const bytesPerRow = ctx.state.shape.rowBytes;
  if (isContiguous(ctx, `${side}s`)) ensurePiece(ctx, `${side}s`, { side, part, bytesPerRow });
}

/** Ids and numbers of ratings of a part's rows: │ ids │ counts │. */
export function getPartIds(ctx: PieceAccess, side: Side, part: number) {
  const { first, last } = partRange(ctx, side, part);
  const ids = ctx.pieces(`${side}Ids`).at(part);
  return { count: last - first, ids, counts: ids + (last - first) * 4 };
}

/** Rows of a part that is on this host. */
export function getPartRows(ctx: PieceAccess, side: Side, part: number, name = `${side}s`) {
  const { first, last } = partRange(ctx, side, part);
  return { first, count: last - first, rows: ctx.pieces(name).at(part) };
}

/**
 * A virtual base address: where user 0 would be if all rows were in one array. Kernels can then address the rows of
 * part a by their global index.
 */
export function virtualUserBase(ctx: MfContext, a: number): number {
  const { first, rows } = getPartRows(ctx, 'user', a);
  return rows - first * ctx.state.shape.rowBytes;
}

/** Copies the item rows of a worker's parts into the array of all items, and all-gathers that array. */
function showItemRows(ctx: MfContext, worker: number): void {
  const { grid, rowBytes } = ctx.state.shape;
  const at = ctx.buffers.shownItems.byteOffset;
  for (const part of rangeItems(splitRange(grid, ctx.workers, worker))) {
    const { first, count, rows } = getPartRows(ctx, 'item', part);
    ctx.arena.copy(at + first * rowBytes, rows, count * rowBytes);
  }
  const ends = ctx.hosts.map((_, host) => hostParts(ctx, grid, host).last);
  const shards = [0, ...ends].map((part) => partRange(ctx, 'item', part).first * rowBytes);
  ctx.allGather({ at, shards });
}

export const gatherPhases = { showItemRows };

/** With several hosts, gives each a copy of all item rows. The item parts must be on their home hosts. */
export function* gatherItemRows(ctx: MfScheduler): PhaseSteps<void> {
  const run: PhaseRunner<typeof gatherPhases> = runPhase;
  if (ctx.hosts.length > 1) yield* run('showItemRows', onParts(ctx, ctx.workers));
}
