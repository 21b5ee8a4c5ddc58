// Which rows of the other side each host needs in each of its rounds (row-cache.ts).
//
//   userNeeds, itemNeeds         a bitmap for each round of this host: assembly/models/mf-near.ts
//   userRequests, itemRequests   a piece with the bitmaps of all hosts, but only for the rows that this host owns
import { splitRange, type Range } from '../../../../base/ranges.ts';
import { needsBytes } from '../../../../engine/memory/bindings/models/mf-near.ts';
import type { Setup } from '../../../../engine/program/program.ts';
import { hostParts, rangeItems } from '../../../core/parallel/phases.ts';
import { viewRecord } from '../../../core/solver/buffers.ts';
import { forEachSegment } from '../chunks.ts';
import { countUsersOrItems, otherSide, type Side } from '../layout.ts';
import { partRange } from '../shards.ts';
import { bitmapWords } from './buffers.ts';
import type { RowsContext } from './context.ts';
import { countRounds, rowsShape, type RowsOptions } from './layout.ts';

export type SizeInputs = Pick<Setup<RowsOptions>, 'data' | 'options' | 'hosts' | 'workers'>;

/** The address of a bitmap that begins with `firstRow`. It is 0 on a single host, which needs all rows. */
export type Needs = Readonly<Record<'at' | 'firstRow', number>>;

/** Parts that a host processes in a round. */
export function findRoundParts(ctx: SizeInputs, host: number, round: number): Range {
  const { first, last } = hostParts(ctx, rowsShape(ctx).grid, host);
  const range = splitRange(last - first, countRounds(ctx), round);
  return { first: first + range.first, last: first + range.last };
}

/** The rows that a host owns on the other side. */
export function findOwnedRows(ctx: RowsContext, side: Side, host: number): Range {
  const { first, last } = hostParts(ctx, ctx.state.shape.grid, host);
  if (first === last) return { first: 0, last: 0 };
  const other = otherSide(side);
  return { first: partRange(ctx, other, first).first, last: partRange(ctx, other, last - 1).last };
}

/** The records of a bitmap that have these rows. */
function findRecords({ first, last }: Range) {
  const firstRow = first - (first % 32);
  return {
    firstRow,
    offset: needsBytes(firstRow) - needsBytes(0),
    bytes: needsBytes(last - firstRow),
  };
}

/** What a round of `host` needs: of all rows if that is this host, else of the rows that this host owns. */
export function locateNeeds(
  ctx: RowsContext,
  side: Side,
  round: number,
  host = ctx.state.host,
): Needs {
  if (ctx.hosts.length === 1) return { at: 0, firstRow: 0 };
  if (host === ctx.state.host)
    return {
      at: viewRecord(ctx.buffers[`${side}Needs`], round, bitmapWords(ctx, side)).byteOffset,
      firstRow: 0,
    };
  const { firstRow, bytes } = findRecords(findOwnedRows(ctx, side, ctx.state.host));
  return {
    at: ctx.pieces(`${side}Requests`).at(0) + (round * ctx.hosts.length + host) * bytes,
    firstRow,
  };
}

export const countNeeded = (
  { kernels }: RowsContext,
  { at, firstRow }: Needs,
  { first, last }: Range,
): number =>
  at === 0
    ? last - first
    : kernels.mf_needed(last - firstRow, at) - kernels.mf_needed(first - firstRow, at);

/** Address of the bitmap for the round in which this host processes `part`. */
export function partBitmapAddress(ctx: RowsContext, side: Side, part: number): number {
  let round = 0;
  while (findRoundParts(ctx, ctx.state.host, round).last <= part) round++;
  return locateNeeds(ctx, side, round).at;
}

function markNeededRows(ctx: RowsContext, side: Side, round: number): void {
  const { kernels, arena, state } = ctx;
  const { at } = locateNeeds(ctx, side, round);
  arena.wipe(at, bitmapWords(ctx, side) * 4);
  for (const part of rangeItems(findRoundParts(ctx, state.host, round))) {
    forEachSegment(ctx, 'train', part, ({ count, user, item }) => {
      kernels.mf_need(count, side === 'user' ? item : user, at);
    });
  }
  kernels.mf_count_needs(countUsersOrItems(ctx, otherSide(side)), at);
}

/** Finds the rows that this host needs, and tells their owners. The ratings must be sorted by the parts of the side. */
export function exchangeNeeds(
  ctx: RowsContext,
  worker: number,
  { side }: { readonly side: Side },
): void {
  const [{ hosts, state }, rounds] = [ctx, countRounds(ctx)];
  const { first, last } = hosts[state.host]!;
  for (const round of rangeItems(splitRange(rounds, last - first, worker - first))) {
    ctx.poll();
    markNeededRows(ctx, side, round);
  }
  const records = hosts.map((_, host) => findRecords(findOwnedRows(ctx, side, host)));
  const { bytes } = records[state.host]!;
  // Only the first worker's addresses count.
  let end =
    worker === first ? ctx.pieces(`${side}Requests`).make(0, rounds * hosts.length * bytes) : 0;
  for (let round = 0; round < rounds; round++) {
    const { at } = locateNeeds(ctx, side, round);
    ctx.allToAll({
      sends: records.map((each) => ({ at: at + each.offset, bytes: each.bytes })),
      receives: hosts.map(() => ({ at: (end += bytes) - bytes, bytes })),
    });
  }
}
