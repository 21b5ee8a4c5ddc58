// Brings each host the rows that its trees draw. The draws follow from the seed, so no host has to ask for them:
//
//   list     the leader lists this host's rows that the trees of each host draw
//   measure  the workers add up the bytes of these rows; an all-to-all tells the receivers
//   copy     the workers write the rows as records; an all-to-all puts them into the receivers' tables, in the order of rows
import { sumBy, upTo } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import type { AllToAll, MemoryRange } from '../../engine/collectives/operations.ts';
import {
  exchangeFromLeader,
  layOutMessages,
  onLeader,
  runInStages,
} from '../core/parallel/stages.ts';
import { hostOfWorker, listHostBounds, rangeItems } from '../core/parallel/phases.ts';
import { callKernel, viewRecord } from '../core/solver/buffers.ts';
import { solver } from './solver.ts';

type Worker = typeof solver.Worker;

/** A host whose trees have as many draws as there are rows gets all rows. */
function listRequests(ctx: Worker): void {
  const { marks, requests, ends, cursors } = ctx.buffers;
  const { rows, samples, hostTrees } = ctx.shape;
  const [first = 0, last = 0] = listHostBounds(ctx, rows).slice(hostOfWorker(ctx, ctx.worker));
  const count = last - first;
  ends[0] = 0;
  cursors.fill(0);
  for (const [host, trees] of hostTrees.entries()) {
    const takesAll = (trees.last - trees.first) * samples >= rows;
    if (takesAll) marks.fill(255);
    else ctx.arena.wipe(marks.byteOffset, marks.length);
    for (const tree of takesAll ? [] : rangeItems(trees)) {
      ctx.poll();
      callKernel(ctx, 'isolation_mark', { tree, first, count, marks }, ctx.shape);
    }
    const list = requests.byteOffset + 4 * ends[host]!;
    ends[host + 1] = ends[host]! + ctx.kernels.isolation_list(first, count, marks.byteOffset, list);
  }
}

function visitRequests(ctx: Worker, partitions: Range, writes: boolean): void {
  const { hosts } = ctx.shape;
  const { requests, ends } = ctx.buffers;
  const member = ctx.worker - ctx.hosts[hostOfWorker(ctx, ctx.worker)]!.first;
  const cursors = viewRecord(ctx.buffers.cursors, member, hosts);
  for (const index of rangeItems(partitions)) {
    ctx.partition(index).scan((chunk) => {
      callKernel(ctx, 'isolation_gather', { hosts, ends, requests, writes, cursors }, chunk);
    });
  }
}

function planSizes({ buffers, shape: { hosts } }: Worker): AllToAll {
  const { cursors, sentBytes, receivedBytes } = buffers;
  sentBytes.fill(0);
  cursors.forEach((bytes, i) => (sentBytes[i % hosts]! += bytes));
  const cells = upTo(hosts).fill(8);
  return {
    sends: layOutMessages(sentBytes.byteOffset, cells),
    receives: layOutMessages(receivedBytes.byteOffset, cells),
  };
}

/** Allocates the table and the messages, and points the cursors to them. This host's own rows go straight into its table. */
function planRecords(ctx: Worker): AllToAll {
  const { cursors, sentBytes, receivedBytes } = ctx.buffers;
  const rank = hostOfWorker(ctx, ctx.worker);
  const allocate = (sizes: readonly number[]) =>
    layOutMessages(ctx.arena.allocate(sumBy(sizes)), sizes);
  const receives = allocate([...receivedBytes]);
  const sends = allocate([...sentBytes].with(rank, 0));
  const next = sends.with(rank, receives[rank]!).map(({ at }) => at);
  cursors.forEach((bytes, i) => (cursors[i] = (next[i % next.length]! += bytes) - bytes));
  return { sends, receives };
}

function indexTable(ctx: Worker, parts: readonly MemoryRange[]): void {
  const { drawnCount, drawn, records } = ctx.buffers;
  const table = [sumBy(parts, ({ bytes }) => bytes), parts[0]!.at] as const;
  const index = [drawn.byteOffset, records.byteOffset] as const;
  drawnCount[0] = ctx.kernels.isolation_index(ctx.shape.d, ...table, ...index);
}

export const gatherRows = solver.workerTask('gather', {}, (ctx, partitions) => {
  let records: AllToAll;
  runInStages(ctx, [
    onLeader(ctx, () => listRequests(ctx)),
    () => visitRequests(ctx, partitions, false),
    () => exchangeFromLeader(ctx, () => planSizes(ctx)),
    onLeader(ctx, () => (records = planRecords(ctx))),
    () => {
      visitRequests(ctx, partitions, true);
      exchangeFromLeader(ctx, () => records);
    },
    onLeader(ctx, () => indexTable(ctx, records.receives)),
  ]);
});
