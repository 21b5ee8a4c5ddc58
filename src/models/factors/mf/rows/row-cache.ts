// Solving user rows needs item rows, and vice versa. This file fetches those rows of the other side. A single host has
// all rows in one array. With several hosts, each processes its parts in rounds. For each round it gets copies of the
// rows that the round's ratings refer to, and drops them afterwards.
//
//   hosts of the other side's parts ── rows that the round needs ──▶ near: copies, in row order
//                                                                      (the round's ratings index into them)
//
//   near       a piece for each host, with its copies. ccd uses it even on a single host: it holds the current block of
//              each row, followed by the last changes of that block
//   outgoing   a piece with this host's messages, one for each other host
import { workerPartitions } from '../../../../base/assignment.ts';
import { maxBy, sumBy, upTo } from '../../../../base/lists.ts';
import type { Range } from '../../../../base/ranges.ts';
import {
  balanceByCost,
  hostParts,
  rangeItems,
  onHosts,
  onWorkers,
  runPhase,
  type PhaseRunner,
  type Assignment,
  type PhaseSteps,
} from '../../../core/parallel/phases.ts';
import { choiceRowBytes } from '../choice-sizes.ts';
import { otherSide, getRatings, sides, countUsersOrItems, type Side } from '../layout.ts';
import { partRange, contiguousRowsAddress } from '../shards.ts';
import { pilotStride, rowsShape, countRounds } from './layout.ts';
import type { RowsContext, RowsScheduler } from './context.ts';
import {
  countNeeded,
  exchangeNeeds,
  findOwnedRows,
  findRoundParts,
  locateNeeds,
  type Needs,
  type SizeInputs,
} from './needed-rows.ts';

/** Selects what to copy from the other side's rows: whole rows, or one block of their columns. */
export type RowSelection = {
  readonly side: Side;
  readonly name: 's' | 'Choices';
  /** Index of the block, or −1 for whole rows. */
  readonly block: number;
  /** True in the pilot, which reads only the rows of its own users. */
  readonly pilot?: boolean;
};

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

const maxOverRounds = (ctx: RowsContext, count: (side: Side, round: number) => number): number =>
  maxBy(sides, (side) => maxBy(upTo(countRounds(ctx)), (round) => count(side, round)));

/** Largest number of rows that a round of this host needs. */
const maxNeededRows = (ctx: RowsContext): number =>
  maxOverRounds(ctx, (side, round) =>
    countNeeded(ctx, locateNeeds(ctx, side, round), {
      first: 0,
      last: countUsersOrItems(ctx, otherSide(side)),
    }),
  );

/** Largest number of rows that this host sends in a round. */
const maxSentRows = (ctx: RowsContext): number =>
  maxOverRounds(ctx, (side, round) => {
    const owned = findOwnedRows(ctx, side, ctx.state.host);
    const others = upTo(ctx.hosts.length).toSpliced(ctx.state.host, 1);
    return sumBy(others, (host) => countNeeded(ctx, locateNeeds(ctx, side, round, host), owned));
  });

/** Byte offset of the changes within the `near` piece. */
const deltasOffset = (ctx: RowsContext): number => maxNeededRows(ctx) * ctx.state.shape.b * 4;

/** Allocates memory for the copies on this host, after all needs are known. */
function allocateRowCache(ctx: RowsContext, host: number): void {
  const { shape } = ctx.state;
  const block = ctx.options.solver === 'ccd' ? 2 * shape.b * 4 : 0;
  const rowBytes =
    ctx.hosts.length === 1 ? block : Math.max(block, choiceRowBytes(ctx), shape.rowBytes);
  if (rowBytes > 0) ctx.pieces('near').make(host, maxNeededRows(ctx) * rowBytes);
  if (ctx.hosts.length > 1) ctx.pieces('outgoing').make(0, maxSentRows(ctx) * rowBytes);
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
    changes: cache + deltasOffset(ctx),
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
): readonly CopySource[] {
  const other = otherSide(side);
  const stride = selectionRowBytes(ctx, name);
  const rows = ctx.pieces(other + name);
  if (block < 0) return [{ bytes: stride, stride, begin: 0, at: (part) => rows.at(part) }];
  const bytes = ctx.state.shape.b * 4;
  const changes = ctx.pieces(`${other}Deltas`);
  return [
    { bytes, stride, begin: 0, at: (part) => rows.at(part) + block * bytes },
    { bytes, stride: bytes, begin: deltasOffset(ctx), at: (part) => changes.at(part) },
  ];
}

type RowRequest = RowSelection & { readonly round: number };
type PartRows = Range & { readonly part: number };

/** The pilot has only some parts of the users. */
const skipsParts = ({ pilot, side }: RowSelection) => pilot === true && side === 'item';

const listSentParts = (ctx: RowsContext, request: RowRequest, host: number): readonly PartRows[] =>
  rangeItems(hostParts(ctx, ctx.state.shape.grid, host))
    .filter((part) => !skipsParts(request) || part % pilotStride === 0)
    .map((part) => ({ part, ...partRange(ctx, otherSide(request.side), part) }));

/** Returns a function that finds the place of some rows' copies in `near`. */
function createLocator(
  ctx: RowsContext,
  { side, round }: RowRequest,
  { begin, bytes }: CopySource,
) {
  const [near, needs] = [ctx.pieces('near').at(ctx.state.host), locateNeeds(ctx, side, round)];
  return (rows: Range) => ({
    at: near + begin + countNeeded(ctx, needs, { first: 0, last: rows.first }) * bytes,
    bytes: countNeeded(ctx, needs, rows) * bytes,
  });
}

/** A message has no gaps for skipped parts, so this moves the others to their places. */
function spreadParts(ctx: RowsContext, request: RowRequest, source: CopySource): void {
  const locate = createLocator(ctx, request, source);
  for (const host of upTo(ctx.hosts.length).toSpliced(ctx.state.host, 1)) {
    const places = listSentParts(ctx, request, host).map(locate);
    let end =
      locate(findOwnedRows(ctx, request.side, host)).at + sumBy(places, ({ bytes }) => bytes);
    for (const { at, bytes } of places.reverse())
      ctx.arena.u8.copyWithin(at, (end -= bytes), end + bytes);
  }
}

/** Copies the rows that a round of each host needs, from the parts of this worker. The hosts then exchange them. */
function sendNeededRows(ctx: RowsContext, worker: number, request: RowRequest): void {
  const [{ kernels, state, hosts }, { side, round }] = [ctx, request];
  const own = workerPartitions(hosts, state.shape.grid, worker);
  const [parts, sources] = [listSentParts(ctx, request, state.host), listCopySources(ctx, request)];
  let end = hosts.length > 1 ? ctx.pieces('outgoing').at(0) : 0;
  for (const source of sources) {
    const [{ bytes, stride }, locate] = [source, createLocator(ctx, request, source)];
    const copy = ({ part, first, last }: PartRows, { at, firstRow }: Needs, to: number) => {
      if (part < own.first || part >= own.last) return;
      ctx.poll();
      kernels.mf_near_rows(
        first - firstRow,
        last - firstRow,
        bytes,
        stride,
        at,
        source.at(part),
        to,
      );
    };
    const sends = hosts.map((_, host) => {
      const [at, needs] = [end, locateNeeds(ctx, side, round, host)];
      for (const rows of parts) {
        const count = countNeeded(ctx, needs, rows);
        if (count > 0) copy(rows, needs, host === state.host ? locate(rows).at : end);
        if (host !== state.host) end += count * bytes;
      }
      return { at, bytes: end - at };
    });
    if (hosts.length > 1)
      ctx.allToAll({
        sends,
        receives: hosts.map((_, host) => locate(findOwnedRows(ctx, side, host))),
      });
  }
  if (hosts.length === 1 || !skipsParts(request)) return;
  ctx.afterCollectives(() => {
    if (worker === hosts[state.host]!.first)
      for (const source of sources) spreadParts(ctx, request, source);
    return [];
  });
}

export const rowCachePhases = {
  needs: exchangeNeeds,
  makeNear: allocateRowCache,
  near: sendNeededRows,
};
const run: PhaseRunner<typeof rowCachePhases> = runPhase;

/** Finds the rows that each round of a side needs, and tells their owners. */
export function* findNeededRows(ctx: RowsScheduler, side: Side): PhaseSteps<void> {
  if (ctx.hosts.length === 1) return;
  yield* run('needs', onWorkers(ctx), { side });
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
  yield* run('near', onWorkers(ctx), { ...selection, round });
}

/** The parts of a round for each worker, on the hosts that have them. */
export const assignRoundParts = (
  ctx: RowsScheduler,
  round: number,
  cost?: (part: number) => number,
): Assignment => balanceByCost(ctx, (host) => rangeItems(findRoundParts(ctx, host, round)), cost);
