// Merges the repeated pairs of ratings that are sharded over several hosts, with the result of ../merge-pairs.ts on one
// host. Each host checks a range of the users, as in a sample sort. The ranges follow the shards, so hardly any ratings
// travel if the file is sorted by user.
//
//   own blocks ── copies of other hosts' users ──▶ merge a range of users ── what remains of the copies ──▶ update blocks
//
// The last two steps are skipped if no pair repeats.
import { allReduceBits } from '../../base/collective.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import type { RatingBlock, Ratings } from '../../engine/dataset/dataset.ts';
import {
  allocateRatingReader,
  columnBytes,
  createRatingBlock,
  listColumns,
  baseColumns,
} from '../../engine/dataset/rows/rating-reader.ts';
import { resizeBlocks, summarizeMerge, type MergeMode, type MergeResult } from '../merge-pairs.ts';
import { exchangeSpans } from '../shuffle/spans.ts';
import type { Session } from './session.ts';

/** Mean number of users that a host samples. The ranges miss the shards' ends by at most one sampling interval. */
const samplesPerHost = 512;

/** Lists of blocks, by the rank of the host that they go to or come from. */
type BlocksByHost = readonly (readonly RatingBlock[])[];

/** Cuts the users into a range for each host, with about as many ratings as the host has. */
async function chooseUserRanges({ arena, comm, world }: Session, data: Ratings): Promise<Range[]> {
  const interval = Math.ceil(data.count / (samplesPerHost * world.size));
  const reader = allocateRatingReader(arena, data);
  const sample: number[] = [];
  let first = 0;
  for (const block of data.blocks) {
    for (; first < block.count; first += interval) {
      sample.push(arena.i32[reader.read(block, ['user'], { first, last: first + 1 }).user / 4]!);
    }
    first -= block.count;
  }
  const samples = await comm.allGather(sample);
  const sorted = Int32Array.from(samples.flat()).sort();
  let [start, position] = [0, 0];
  return samples.map(({ length }) => {
    position += length;
    return { first: start, last: (start = sorted[position] ?? data.users) };
  });
}

/** Tells every host the sizes of the blocks that it will receive. Returns those for this host, by sender. */
async function exchangeCounts({ comm, world }: Session, sent: BlocksByHost) {
  const all = await comm.allGather(sent.map((blocks) => blocks.map(({ count }) => count)));
  return all.map((counts) => counts[world.rank]!);
}

function exchangeBlocks(session: Session, sent: BlocksByHost, received: BlocksByHost) {
  const listSpans = (blocks: readonly RatingBlock[]) =>
    blocks.flatMap((block) =>
      listColumns(block).map((name) => ({
        place: block[name]!,
        bytes: block.count * columnBytes[name],
      })),
    );
  const host = { ...session, rank: session.world.rank };
  return exchangeSpans(host, { sent: sent.map(listSpans), received: received.map(listSpans) });
}

/** Sends copies of the ratings to the hosts of their users. Returns the copies that this host has sent and received. */
async function sendToOwners(session: Session, data: Ratings, owners: number, isTimed: boolean) {
  const { rank, size: hosts } = session.world;
  const task = { kind: 'route', owners, rank, hosts, spill: session.spill } as const;
  const routed = await session.askEach(data.blocks.map((block) => ({ ...task, block })));
  const sent = upTo(hosts).map((host) => routed.map((copies) => copies[host]!));
  const columns = isTimed ? ([...baseColumns, 'time'] as const) : baseColumns;
  const allocateBlock = (count: number) =>
    createRatingBlock(count, columns, (name) => session.allocateNumbers(count * columnBytes[name]));
  const received = (await exchangeCounts(session, sent)).map((counts) => counts.map(allocateBlock));
  await exchangeBlocks(session, sent, received);
  return { sent, received };
}

/** Counts the items that some host has marked. `marks`: see `RangeMerge`. */
async function countMarkedItems({ arena, comm, world }: Session, marks: number, items: number) {
  const flags = new Uint8Array(items);
  for (let item = 0; item < items; item++) flags[item] = Number(arena.i32[marks / 4 + item] !== 0);
  await allReduceBits(world, comm, flags);
  return flags.reduce((count, flag) => count + flag, 0);
}

/** Returns the merged copies to their senders, and applies those of this host. `merged`: with this host's own blocks. */
async function applyMerges(
  session: Session,
  owners: number,
  { sent, merged }: Readonly<Record<'sent' | 'merged', BlocksByHost>>,
) {
  const { rank } = session.world;
  const own = merged[rank]!;
  const outgoing = merged.with(
    rank,
    resizeBlocks(
      own,
      own.map(() => 0),
    ),
  );
  const counts = await exchangeCounts(session, outgoing);
  const returned = sent.map((blocks, host) => resizeBlocks(blocks, counts[host]!));
  await exchangeBlocks(session, outgoing, returned);
  const task = { kind: 'update', owners, rank, spill: session.spill } as const;
  return session.askEach(
    own.map((block, i) => ({ ...task, block, merged: returned.map((blocks) => blocks[i]!) })),
  );
}

/** Like `mergePairs`; the blocks of the result are this host's. All hosts must call it. */
export async function mergeShardedPairs(
  session: Session,
  data: Ratings,
  mode: MergeMode | undefined,
): Promise<MergeResult | 'refused'> {
  const { arena, comm, control, spill, world } = session;
  const ranges = await chooseUserRanges(session, data);
  const owners = arena.allocate(data.users * 4);
  ranges.forEach(({ first, last }, host) =>
    arena.i32.fill(host, owners / 4 + first, owners / 4 + last),
  );
  const { sent, received } = await sendToOwners(session, data, owners, mode === 'latest');
  // In rank order, the ratings of each user are in file order.
  const lists = received.with(world.rank, [...data.blocks]);
  const result = await session.ask({
    kind: 'range',
    control,
    data: { ...data, blocks: lists.flat() },
    mode,
    capacity: spill?.budgetBytes,
    range: ranges[world.rank]!,
  });
  if (result === 'refused') return comm.allGather(null).then(() => 'refused');
  const { counts, marks, ...totals } = result;
  const all = (await comm.allGather<typeof totals | null>(totals)).filter((host) => host !== null);
  if (all.length < world.size) return 'refused';
  const users = sumBy(all, ({ ratedUsers }) => ratedUsers);
  const seen = { users, items: await countMarkedItems(session, marks, data.items) };
  if (!all.some(({ isChanged }) => isChanged)) return { seen };
  const resized = resizeBlocks(lists.flat(), counts);
  const merged = lists.map(({ length }) => resized.splice(0, length));
  const stats = await applyMerges(session, owners, { sent, merged });
  const blocks = resizeBlocks(
    data.blocks,
    stats.map(({ count }) => count),
  ).filter(({ count }) => count > 0);
  const repeated = sumBy(all, (host) => host.repeated);
  const summary = summarizeMerge((await comm.allGather(stats)).flat(), {
    before: data.count,
    repeated,
  });
  return { seen, merged: { blocks, ...summary } };
}
