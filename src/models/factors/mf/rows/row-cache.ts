// Solving user rows needs item rows, and vice versa. This file fetches those rows of the other side. A single host has
// all rows in one array. With several hosts, each processes its parts in rounds. For each round it gets copies of the
// rows that the round's ratings refer to, and drops them afterwards.
//
//   hosts of the other side's parts ── rows that the round needs ──▶ near: copies, in row order
//                                                                      (the round's ratings index into them)
//
//   userNeeds, itemNeeds   a bitmap of needed rows for each round of each host: assembly/models/mf-near.ts
//   near                   a piece for each host, with its copies. ccd uses it even on a single host: it holds the
//                          current block of each row, followed by the last changes of that block
import { sumBy } from '../../../../base/lists.ts';
import { splitRange, type Range } from '../../../../base/ranges.ts';
import type { Setup } from '../../../../engine/program/program.ts';
import {
  balanceByCost,
  onEveryHost,
  hostParts,
  rangeItems,
  onHosts,
  onParts,
  runPhase,
  type PhaseRunner,
  type Assignment,
  type PhaseSteps,
} from '../../../core/parallel/phases.ts';
import { viewRecord } from '../../../core/solver/buffers.ts';
import { choiceRowBytes } from '../choice-sizes.ts';
import { otherSide, getRatings, sides, countUsersOrItems, type Side } from '../layout.ts';
import { forEachSegment } from '../chunks.ts';
import { partRange, contiguousRowsAddress } from '../shards.ts';
import { pilotStride, rowsShape, type RowsOptions, countRounds } from './layout.ts';
import type { RowsContext, RowsScheduler } from './context.ts';
import { bitmapWords } from './buffers.ts';

/** Selects what to copy from the other side's rows: whole rows, or one block of their columns. */
export type RowSelection = {
  readonly side: Side;
  readonly name: 's' | 'Choices';
  /** Index of the block, or −1 for whole rows. */
  readonly block: number;
  /** True in the pilot, which reads only the rows of its own users. */
  readonly pilot?: boolean;
};

type SizeInputs = Pick<Setup<RowsOptions>, 'data' | 'options' | 'hosts' | 'workers'>;

const selectionRowBytes = (
  setup: Omit<SizeInputs, 'hosts' | 'workers'>,
  name: RowSelection['name'],
) => (name === 'Choices' ? choiceRowBytes(setup) : rowsShape(setup).rowBytes);

/** Approximate bytes of the copies on a host, and of copies that are being sent to others. */
export function rowCacheBytes(setup: Omit<SizeInputs, 'workers'>): number {
  const { options, hosts } = setup;
  const { users, items, count } = getRatings(setup);
  const { b, rowBytes } = rowsShape(setup);
  const maxRows = Math.max(users, items);
  if (hosts.length === 1) return options.solver === 'ccd' ? 8 * b * maxRows : 0;
  return 2 * rowBytes * Math.min(maxRows, count / hosts.length / countRounds(setup));
}

/** Parts that a host processes in a round. */
function findRoundParts(ctx: SizeInputs, host: number, round: number): Range {
  const { first, last } = hostParts(ctx, rowsShape(ctx).grid, host);
  const range = splitRange(last - first, countRounds(ctx), round);
  return { first: first + range.first, last: first + range.last };
}

type HostRound = Readonly<Record<'host' | 'round', number>>;

/** A round's bitmap of needed rows. It is empty on a single host, which has all rows. */
function viewRoundBitmap(ctx: RowsContext, side: Side, { host, round }: HostRound): Uint32Array {
  const index = host * countRounds(ctx) + round;
  return viewRecord(ctx.buffers[`${side}Needs`], index, bitmapWords(ctx, side));
}

/** Address of a round's bitmap; 0 on a single host. */
const roundBitmapAddress = (ctx: RowsContext, side: Side, round: HostRound): number =>
  ctx.hosts.length === 1 ? 0 : viewRoundBitmap(ctx, side, round).byteOffset;

/** Address of the bitmap for the round in which this host processes `part`. */
export function partBitmapAddress(ctx: RowsContext, side: Side, part: number): number {
  const { host } = ctx.state;
  let round = 0;
  while (findRoundParts(ctx, host, round).last <= part) round++;
  return roundBitmapAddress(ctx, side, { host, round });
}

/** Finds the rows that a round of this host needs, after ratings have been sorted by the parts of the side. */
function markNeededRows(ctx: RowsContext, round: number, { side }: { readonly side: Side }): void {
  const { kernels, arena, state } = ctx;
  const needs = viewRoundBitmap(ctx, side, { host: state.host, round });
  const bitmap = needs.byteOffset;
  arena.wipe(bitmap, needs.byteLength);
  for (const part of rangeItems(findRoundParts(ctx, state.host, round))) {
    forEachSegment(ctx, 'train', part, ({ count, user, item }) => {
      kernels.mf_need(count, side === 'user' ? item : user, bitmap);
    });
  }
  kernels.mf_count_needs(countUsersOrItems(ctx, otherSide(side)), bitmap);
  ctx.shareArray(needs);
}

/** Largest number of rows that a round of a host needs. */
function maxNeededRows(ctx: RowsContext, host: number): number {
  const counts = sides.flatMap((side) => {
    const size = countUsersOrItems(ctx, otherSide(side));
    return Array.from({ length: countRounds(ctx) }, (_, round) => {
      const bitmap = roundBitmapAddress(ctx, side, { host, round });
      return bitmap === 0 ? size : ctx.kernels.mf_needed(size, bitmap);
    });
  });
  return Math.max(...counts);
}

/** Byte offset of the changes within a host's `near` piece. */
const deltasOffset = (ctx: RowsContext, host: number): number =>
  maxNeededRows(ctx, host) * ctx.state.shape.b * 4;

/** Allocates memory for the copies on this host, after all needs are known. */
function allocateRowCache(ctx: RowsContext, host: number): void {
  const { shape } = ctx.state;
  const block = ctx.options.solver === 'ccd' ? 2 * shape.b * 4 : 0;
  const rowBytes =
    ctx.hosts.length === 1 ? block : Math.max(block, choiceRowBytes(ctx), shape.rowBytes);
  if (rowBytes > 0) ctx.pieces('near').make(host, maxNeededRows(ctx, host) * rowBytes);
}

/** Addresses of the other side's rows in a round. `changes`: for ccd, the last changes of the same rows. */
export function locateCachedRows(ctx: RowsContext, { side, name, block }: RowSelection) {
  const rowBytes = selectionRowBytes(ctx, name);
  const isWhole = block < 0;
  if (isWhole && ctx.hosts.length === 1)
    return { rows: contiguousRowsAddress(ctx, `${otherSide(side)}${name}`), rowBytes, changes: 0 };
  const cache = ctx.pieces('near').at(ctx.state.host);
  if (isWhole) return { rows: cache, rowBytes, changes: 0 };
  // Kernels find block B at an offset of B blocks into a row. These copies hold only block B, so the base address is
  // shifted down by B blocks.
  const bytes = ctx.state.shape.b * 4;
  return {
    rows: cache - block * bytes,
    rowBytes: bytes,
    changes: cache + deltasOffset(ctx, ctx.state.host),
  };
}

/** A strided source to copy from: `bytes` per row, starting at address `at(part)`, with rows `stride` bytes apart. */
type CopySource = {
  readonly bytes: number;
  readonly stride: number;
  /** Offset in `selection` at which the copies begin. */
  readonly begin: number;
  at(part: number): number;
};

function listCopySources(
  ctx: RowsContext,
  { side, name, block }: RowSelection,
  host: number,
): readonly CopySource[] {
  const other = otherSide(side);
  const stride = selectionRowBytes(ctx, name);
  const rows = ctx.pieces(other + name);
  if (block < 0) return [{ bytes: stride, stride, begin: 0, at: (part) => rows.at(part) }];
  const bytes = ctx.state.shape.b * 4;
  const changes = ctx.pieces(`${other}Deltas`);
  return [
    { bytes, stride, begin: 0, at: (part) => rows.at(part) + block * bytes },
    { bytes, stride: bytes, begin: deltasOffset(ctx, host), at: (part) => changes.at(part) },
  ];
}

/** Copies the rows that a round of each host needs, from the parts of this worker. */
function sendNeededRows(
  ctx: RowsContext,
  worker: number,
  { round, ...selection }: RowSelection & { readonly round: number },
): void {
  const { kernels, state, hosts } = ctx;
  const { side } = selection;
  // Copies of earlier rounds have been sent by now, so their memory is free.
  state.sendBuffers.splice(0).forEach((buffer) => state.scratchPool.release(buffer));
  const stride = selection.pilot === true && side === 'item' ? pilotStride : 1;
  const parts = rangeItems(splitRange(state.shape.grid, ctx.workers, worker))
    .filter((part) => part % stride === 0)
    .map((part) => ({ part, ...partRange(ctx, otherSide(side), part) }));
  hosts.forEach(({ first: receiver }, host) => {
    const roundParts = findRoundParts(ctx, host, round);
    if (roundParts.first === roundParts.last) return;
    ctx.poll();
    const bitmap = roundBitmapAddress(ctx, side, { host, round });
    const cacheIndex = (row: number) => (bitmap === 0 ? row : kernels.mf_needed(row, bitmap));
    const needed = sumBy(parts, ({ first, last }) => cacheIndex(last) - cacheIndex(first));
    if (needed === 0) return;
    for (const source of listCopySources(ctx, selection, host)) {
      const buffer =
        host === state.host ? undefined : state.scratchPool.acquire(needed * source.bytes);
      if (buffer) state.sendBuffers.push(buffer);
      let packed = 0;
      for (const { part, first, last } of parts) {
        const into = source.begin + cacheIndex(first) * source.bytes;
        const bytes = (cacheIndex(last) - cacheIndex(first)) * source.bytes;
        const at = buffer ? buffer.at + packed : ctx.pieces('near').at(host) + into;
        kernels.mf_near_rows(first, last, source.bytes, source.stride, bitmap, source.at(part), at);
        if (buffer) ctx.send(receiver, { at, bytes }, { name: 'near', piece: host, first: into });
        packed += bytes;
      }
    }
  });
}

export const rowCachePhases = {
  needs: markNeededRows,
  makeNear: allocateRowCache,
  near: sendNeededRows,
};
const run: PhaseRunner<typeof rowCachePhases> = runPhase;

/** Finds the rows that each round of a side needs, and tells all hosts. */
export function* findNeededRows(ctx: RowsScheduler, side: Side): PhaseSteps<void> {
  if (ctx.hosts.length === 1) return;
  yield* run('needs', onEveryHost(ctx, countRounds(ctx)), { side });
  ctx.shareArray(ctx.buffers[`${side}Needs`]);
}

/** Allocates the memory for the copies on every host, after all needs are known. */
export const allocateRowCaches = (ctx: RowsScheduler) => run('makeNear', onHosts(ctx));

/** Sends every host the rows that its next round needs. */
export function* fetchNeededRows(
  ctx: RowsScheduler,
  selection: RowSelection,
  round: number,
): PhaseSteps<void> {
  if (selection.block < 0 && ctx.hosts.length === 1) return;
  yield* run('near', onParts(ctx, ctx.workers), { ...selection, round });
}

/** The parts of a round for each worker, on the hosts that have them. */
export const assignRoundParts = (
  ctx: RowsScheduler,
  round: number,
  cost?: (part: number) => number,
): Assignment => balanceByCost(ctx, (host) => rangeItems(findRoundParts(ctx, host, round)), cost);
