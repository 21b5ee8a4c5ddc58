// Vectors over the columns of wide sparse rows, sharded over the hosts. A column belongs to one of the partitions
// whose rows have it, so that columns of few rows hardly travel. Pieces of a partition (src/engine/memory/pieces.ts):
//
//   owned    all vectors, for the columns that belong to the partition
//   seen     one vector, for all columns of the partition's rows, sorted by owner; the intercept is last
//   summed   sums over the partition's rows, in the same order
//   given    the sums of partitions on other hosts, for the own columns
//
// A vector has one number for each column, or `width` numbers where a model has several outputs.
//
//   show   owned ─▶ seen of every partition          sum   summed of every partition, in their order ─▶ owned
//
// Several outputs mean a lot of traffic. So during the rounds of a dual ascent, which computes in f32, hosts send f32.
// The values arrive in the second half of their f64 buffer, and are widened in place before use.
//
// Two hosts exchange only the columns that both use. Sums have the same bits on any number of hosts and threads.
import { findPartIndex } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { countOwnedColumns, inboxOffset, ownerOffset, type ShardContext } from './column-owners.ts';
import { isInGroup, type VectorStore, type PartitionGroup } from './vector-ops.ts';

/** The columns that this partition owns and partition `peer` uses. A partition also has a link to itself. */
type Link = {
  readonly of: number;
  readonly count: number;
  /** Address of the columns' indices in the own vectors, i32. Unused in the self-link, which has all own columns. */
  readonly list: number;
  /**
   * Address of the columns in `seen` of partition `peer`. If `peer` is on another host, this is a byte offset into that
   * piece, and they are sent from `out`. That is where the sums of `peer` arrive, so these must be used before a `broadcast`.
   */
  readonly seen: number;
  readonly out: number | undefined;
  /** `sums`: address of the sums over the rows of `peer`. `stride`: bytes between vectors of sums. */
  readonly sums: number;
  readonly every: number;
};

/** Sums for partition `to` on another host. `from`: source address. `offset`: target in its piece `given`. */
type OutgoingSums = {
  readonly to: number;
  readonly from: number;
  readonly count: number;
  readonly offset: number;
  readonly stride: number;
};

/** The columns of a partition's rows. */
export type ColumnShard = {
  readonly partition: number;
  readonly width: number;
  readonly own: number;
  readonly all: number;
  /** Addresses of its pieces. `ids` holds the data's column index of each own column, i32. */
  readonly vectors: number;
  readonly seen: number;
  readonly summed: number;
  readonly ids: number;
  readonly links: readonly Link[];
  readonly outgoing: readonly OutgoingSums[];
  /** True while `usedColumns` holds f32 values from other hosts that are not widened yet. */
  readonly arrival: { isNarrow: boolean };
};

/**
 * Name of the pieces with the vectors. A state saves them without their columns, so another rule for owners needs
 * another name: older states are then refused.
 */
export const ownedPieceName = 'owned';
const pieceNames = [
  ownedPieceName,
  'numbers',
  'entries',
  'seen',
  'summed',
  'given',
  'brought',
  'chances',
];
export const declareShardPieces = (partitions: number): Readonly<Record<string, number>> =>
  Object.fromEntries(pieceNames.map((name) => [name, partitions]));

/** Approximate bytes of the pieces that one of `hosts` has, for rows with this many nonzeros. */
export function estimateShardBytes(
  { columns, nonzeros }: Samples,
  {
    vectors,
    width,
    partitions,
    hosts,
  }: Omit<ShardSizes, 'sums'> & Readonly<Record<'partitions' | 'hosts', number>>,
): number {
  const usedColumns = Math.min(nonzeros, Math.ceil(partitions / hosts) * columns);
  return (
    Math.ceil(columns / hosts) * (vectors * width * 8 + 4) +
    nonzeros * 4 +
    usedColumns * width * 3 * 8
  );
}

/** Gathers the listed columns of x into `out`. */
function gather(
  { kernels }: Pick<ShardContext, 'kernels'>,
  width: number,
  { count, list }: Pick<Link, 'count' | 'list'>,
  x: number,
  out: number,
): void {
  if (width === 1) kernels.f64_gather(count, list, x, out);
  else kernels.rows_gather(count, width * 8, list, x, out);
}

type ShardSizes = { readonly vectors: number; readonly sums: number; readonly width: number };

/**
 * Allocates a partition's pieces. All hosts must have the counts. `vectors` is the number of own vectors, `sums` the
 * number of vectors of sums.
 */
export function allocateShard(
  ctx: ShardContext,
  partition: number,
  { vectors, sums, width }: ShardSizes,
): ColumnShard {
  const others = Array.from({ length: ctx.partitions }, (_, p) => p).filter((p) => p !== partition);
  const common = others.map((p) => countOwnedColumns(ctx, p, partition));
  const shared = common.reduce((sum, count) => sum + count, 0);
  const inboxColumns = ctx.hosts.length === 1 ? 0 : shared;
  const own = countOwnedColumns(ctx, partition, partition);
  const all = ownerOffset(ctx, partition, ctx.partitions);
  const allocate = (name: string, columns: number) =>
    ctx.pieces(name).make(partition, columns * width * 8);
  allocate('given', sums * inboxColumns);
  return {
    partition,
    width,
    own,
    all,
    ids: ctx.pieces('numbers').at(partition),
    vectors: allocate(ownedPieceName, vectors * (own + 1)),
    seen: allocate('seen', all + 1),
    summed: allocate('summed', sums * (all + 1)),
    links: [],
    outgoing: [],
    arrival: { isNarrow: false },
  };
}

/** Links a partition to the other partitions' pieces. All pieces must be allocated. */
export function linkShard(ctx: ShardContext, columns: ColumnShard): ColumnShard {
  const { partition, width, own, all, ids, seen, summed } = columns;
  const { partitions } = ctx;
  const bytes = width * 8;
  const [seenPieces, summedPieces] = [ctx.pieces('seen'), ctx.pieces('summed')];
  const inbox = ctx.pieces('given').at(partition);
  const links: Link[] = [];
  const outgoing: OutgoingSums[] = [];
  let list = ids + own * 4;
  for (let peer = 0; peer < partitions; peer++) {
    const count = countOwnedColumns(ctx, peer, partition);
    if (peer === partition) {
      // The self-link goes first: `addSums` copies its sums, then adds the other links' sums.
      links.unshift({
        of: peer,
        count,
        list: 0,
        seen,
        out: undefined,
        sums: summed,
        every: (all + 1) * bytes,
      });
      continue;
    }
    const isLocal = seenPieces.has(peer);
    const first = ownerOffset(ctx, peer, partition) * bytes;
    const before = inboxOffset(ctx, partition, peer) * bytes;
    if (count > 0) {
      links.push({
        of: peer,
        count,
        list,
        seen: isLocal ? seenPieces.at(peer) + first : first,
        out: isLocal ? undefined : inbox + before,
        sums: isLocal ? summedPieces.at(peer) + first : inbox + before,
        every:
          (isLocal
            ? ownerOffset(ctx, peer, partitions) + 1
            : inboxOffset(ctx, partition, partitions)) * bytes,
      });
    }
    list += count * 4;
    const outgoingCount = countOwnedColumns(ctx, partition, peer);
    if (isLocal || outgoingCount === 0) continue;
    outgoing.push({
      to: peer,
      from: summed + ownerOffset(ctx, partition, peer) * bytes,
      count: outgoingCount,
      offset: inboxOffset(ctx, peer, partition) * bytes,
      stride: inboxOffset(ctx, peer, partitions) * bytes,
    });
  }
  return { ...columns, links, outgoing };
}

/** Sends the sums over a partition's rows to the owners of the columns on other hosts. */
export function sendSums(
  ctx: ShardContext,
  { all, width, outgoing }: ColumnShard,
  { sums, isTurn }: { readonly sums: number; readonly isTurn: boolean },
): void {
  for (const { to, from, count, offset, stride } of outgoing) {
    const worker = findPartIndex(ctx.partitions, ctx.workers, to);
    for (let i = 0; i < sums; i++) {
      const at = from + i * (all + 1) * width * 8;
      const into = { name: 'given', piece: to, first: offset + i * stride };
      sendColumns(ctx, worker, { at, cells: count * width, isNarrow: isTurn && width > 1 }, into);
    }
  }
}

type CellRange = { readonly at: number; readonly cells: number; readonly isNarrow: boolean };

/** Sends f64 values. With `isNarrow`, sends them as f32, to the second half of the destination. */
function sendColumns(
  ctx: ShardContext,
  worker: number,
  { at, cells, isNarrow }: CellRange,
  into: Parameters<ShardContext['send']>[2] & { readonly first: number },
): void {
  if (!isNarrow) return ctx.send(worker, { at, bytes: cells * 8 }, into);
  ctx.kernels.weights_narrow(1, cells, 0, at, 0, at);
  ctx.send(worker, { at, bytes: cells * 4 }, { ...into, first: into.first + cells * 4 });
}

/** Widens the f32 values that other hosts sent to `seen`. Call it before the rows read `seen`. */
export function widenReceived(
  ctx: ShardContext,
  { width, seen, summed, outgoing, arrival }: ColumnShard,
): void {
  if (!arrival.isNarrow) return;
  arrival.isNarrow = false;
  for (const { from, count } of outgoing) {
    const at = seen + from - summed;
    ctx.kernels.f32_widen(count * width, at + count * width * 4, at);
  }
}

/**
 * Adds `factor` × the sums with index `part` to x: first this partition's sums, then the others' in order. Without a
 * turn, this partition's sums overwrite x.
 */
function addSums(
  ctx: ShardContext,
  { partition, width, links }: ColumnShard,
  { factor, x, part, turn }: { factor: number; x: number; part: number; turn?: PartitionGroup },
): void {
  const { kernels, arena } = ctx;
  const isNarrow = width > 1 && turn !== undefined;
  for (const link of links) {
    const { of, sums, every, out } = link;
    if (!isInGroup(turn, of)) continue;
    const [from, cells] = [sums + part * every, link.count * width];
    if (isNarrow && out !== undefined) kernels.f32_widen(cells, from + cells * 4, from);
    if (of === partition && turn === undefined) {
      arena.copy(x, from, cells * 8);
    } else if (of === partition) kernels.f64_axpy(cells, factor, from, x);
    else kernels.f64_add_listed(link.count, width, factor, link.list, from, x);
  }
}

/** Copies the own columns of x to `seen` of every partition that uses them. */
function broadcastOwned(
  ctx: ShardContext,
  columns: ColumnShard,
  x: number,
  turn?: PartitionGroup,
): void {
  const { partition, width, links, arrival } = columns;
  const isNarrow = width > 1 && turn !== undefined;
  if (isInGroup(turn, partition)) arrival.isNarrow = isNarrow;
  for (const link of links) {
    const { of, seen, out } = link;
    if (!isInGroup(turn, of)) continue;
    const cells = link.count * width;
    if (of === partition) {
      ctx.arena.copy(seen, x, cells * 8);
      continue;
    }
    gather(ctx, width, link, x, out ?? seen);
    if (out === undefined) continue;
    const worker = findPartIndex(ctx.partitions, ctx.workers, of);
    const into = { name: 'seen', piece: of, first: seen };
    sendColumns(ctx, worker, { at: out, cells, isNarrow }, into);
  }
}

/** The vectors of a partition's owned columns, by name. */
export function createShardStore(
  ctx: ShardContext,
  columns: ColumnShard,
  names: readonly string[],
): VectorStore {
  const { width, own, vectors } = columns;
  const cells = own * width;
  const bytes = (cells + width) * 8;
  return {
    columns: cells,
    all: cells,
    width,
    at: (vector) => vectors + names.indexOf(vector) * bytes,
    sum(count, x) {
      for (let part = 0; part < count; part++) {
        addSums(ctx, columns, { factor: 1, x: x + part * bytes, part });
      }
    },
    add: (factor, x, turn) => addSums(ctx, columns, { factor, x, part: 0, turn }),
    broadcast: (x, turn) => broadcastOwned(ctx, columns, x, turn),
  };
}
