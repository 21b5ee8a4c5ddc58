// Sends sharded ratings to the hosts that own their parts, after each host has sorted its chunks by part.
//
//   host of a chunk ── the chunk's ratings of the receiver's parts ──▶ inbox of the receiver ──▶ its spill file, if any
//
// Ratings in memory travel in one round, and stay in the inbox. Spilled ratings travel in rounds of one chunk per worker.
// In a round, an inbox has the ratings in the order of their chunks; chunks.ts has their layout.
import { maxBy, sumBy, upTo } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { overAllocation } from '../../../engine/dataset/rows/buffer-pool.ts';
import { baseColumns, sliceRatingBlock } from '../../../engine/dataset/rows/rating-reader.ts';
import { withSpill } from '#node/engine/dataset/spill/file';
import { toFileLocation, toFileOffset } from '../../../engine/dataset/spill/locations.ts';
import type { Setup } from '../../../engine/program/program.ts';
import {
  onHosts,
  onParts,
  rangeItems,
  runPhase,
  type PhaseRunner,
  type PhaseSteps,
} from '../../core/parallel/phases.ts';
import {
  findHostRatings,
  getChunkBlock,
  selectRatings,
  splitHostChunks,
  type RatingSet,
  viewChunkEnds,
} from './chunks.ts';
import type { MfContext, MfScheduler } from './context.ts';
import { touchPages } from './shards.ts';

/** Each host has one inbox for each set of ratings. */
export const inboxPieces = { trainInbox: 1, testInbox: 1 };

type Round = { readonly set: RatingSet; readonly round: number };
type Hosts = Pick<Setup<unknown>, 'hosts'>;

const countRounds = (topology: Hosts, data: Ratings): number =>
  data.spill ? maxBy(splitHostChunks(topology, data), ({ first, last }) => last - first) : 1;

/** The chunks that each worker sends in a round. */
function listRoundChunks(ctx: MfContext, { set, round }: Round): readonly Range[] {
  const data = selectRatings(ctx, set);
  const chunks = splitHostChunks(ctx, data);
  if (data.spill === undefined) return chunks;
  return chunks.map(({ first, last }) => ({
    first: Math.min(last, first + round),
    last: Math.min(last, first + round + 1),
  }));
}

/** What a host receives in a round: the bytes from each chunk, and their offset in its inbox. */
function listDeliveries(ctx: MfContext, round: Round, host: number) {
  const { first, last } = ctx.hosts[host]!;
  const senders = listRoundChunks(ctx, round).toSpliced(first, last - first);
  let end = 0;
  return senders.flatMap(rangeItems).map((chunk) => {
    const ratings = findHostRatings(ctx, round.set, chunk, host);
    const bytes = (ratings.last - ratings.first) * 4 * baseColumns.length;
    return { chunk, ratings, bytes, offset: (end += bytes) - bytes };
  });
}

/** Tells the scheduler where the parts of a chunk end, if other hosts will need that. */
export function shareChunkEnds(ctx: MfContext, set: RatingSet, chunk: number): void {
  if (selectRatings(ctx, set).countsByHost) ctx.shareArray(viewChunkEnds(ctx, set, chunk));
}

/** Allocates this host's inbox, and decides where the ratings from each chunk are stored. */
function allocateInbox(ctx: MfContext, host: number, { set }: Pick<Round, 'set'>): void {
  const data = selectRatings(ctx, set);
  const rounds = upTo(countRounds(ctx, data)).map((round) =>
    listDeliveries(ctx, { set, round }, host),
  );
  const sizes = rounds.map((deliveries) => sumBy(deliveries, ({ bytes }) => bytes));
  const inbox = ctx.pieces(`${set}Inbox`);
  // als and ccd send the ratings twice, and the second time reuses the memory if it fits.
  if (inbox.has(0)) inbox.drop(0);
  const size = maxBy(sizes, Number, 0);
  let place = inbox.make(0, size, ctx.options.byRow ? Math.ceil(size * overAllocation) : size);
  touchPages(ctx, place, size);
  // Nothing else is appended to the test set's file.
  if (data.spill)
    place = toFileLocation(
      set === 'test' ? data.spill.bytes : ctx.state.store.reserve(sumBy(sizes)),
    );
  for (const { chunk, bytes } of rounds.flat()) {
    ctx.buffers[`${set}Places`][chunk] = place;
    place += bytes;
  }
}

/** Sends the ratings of a worker's chunks to the other hosts. */
function sendChunks(ctx: MfContext, worker: number, round: Round): void {
  const { host: self, readers } = ctx.state;
  const data = selectRatings(ctx, round.set);
  const chunks = listRoundChunks(ctx, round)[worker]!;
  const blocks = rangeItems(chunks).map((chunk) =>
    readers[round.set].read(getChunkBlock(ctx, data, chunk)),
  );
  ctx.hosts.forEach(({ first: receiver }, host) => {
    if (host === self) return;
    for (const { chunk, ratings, offset } of listDeliveries(ctx, round, host)) {
      const block = blocks[chunk - chunks.first];
      if (block === undefined) continue;
      const sent = sliceRatingBlock(block, ratings);
      const bytes = sent.count * 4;
      baseColumns.forEach((name, i) => {
        const into = { name: `${round.set}Inbox`, piece: 0, first: offset + i * bytes };
        ctx.send(receiver, { at: sent[name], bytes }, into);
      });
    }
  });
}

/** Writes the inbox of a round to the spill file. */
function spillInbox(ctx: MfContext, host: number, round: Round): void {
  const { set } = round;
  const inbox = ctx.pieces(`${set}Inbox`).at(0);
  withSpill(ctx.arena, { spill: selectRatings(ctx, set).spill!, mode: 'write' }, (file) => {
    for (const { chunk, bytes, offset } of listDeliveries(ctx, round, host)) {
      const fileOffset = toFileOffset(ctx.buffers[`${set}Places`][chunk]!);
      file.write({ fileOffset, address: inbox + offset, bytes });
    }
  });
}

export const redistributionPhases = { allocateInbox, sendChunks, spillInbox };
const run: PhaseRunner<typeof redistributionPhases> = runPhase;

/** Gives every host the ratings of its parts, if the ratings are sharded. The chunks must be sorted by part. */
export function* redistributeRatings(ctx: MfScheduler, set: RatingSet): PhaseSteps<void> {
  const data = selectRatings(ctx, set);
  if (data.countsByHost === undefined) return;
  ctx.shareArray(ctx.buffers[`${set}Ends`]);
  yield* run('allocateInbox', onHosts(ctx), { set });
  for (const round of upTo(countRounds(ctx, data))) {
    yield* run('sendChunks', onParts(ctx, ctx.workers), { set, round });
    if (data.spill) yield* run('spillInbox', onHosts(ctx), { set, round });
  }
}
