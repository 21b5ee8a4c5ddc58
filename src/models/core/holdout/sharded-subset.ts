// Takes a subset of sharded data as a new sharded data set. Its rows keep their order, and its totals have the bits of
// subset.ts on a single host, so a synchronous model learns the same from it.
import { collective } from '../../../base/collective.ts';
import { getMessage, SystemError } from '../../../base/errors.ts';
import { maxBy, minBy, sumBy, upTo } from '../../../base/lists.ts';
import { msg } from '../../../base/message.ts';
import { splitRange } from '../../../base/ranges.ts';
import { hostPartitionRange, type World } from '../../../base/world.ts';
import {
  sampleDefaults,
  type Corpus,
  type Dataset,
  type Ratings,
  type Samples,
} from '../../../engine/dataset/dataset.ts';
import type { Session } from '../model.ts';
import { sumInOrder } from '../parallel/host-scan.ts';
import { redistributeRows } from '../parallel/redistribute.ts';
import { countLocalRows } from '../parallel/rows.ts';
import { takeSubset } from './subset.ts';
import { runToCompletion } from '../../../base/steps.ts';

type Selection = {
  /** Ascending, among the rows of this host. */
  readonly indices: ArrayLike<number>;
  /** Hosts get the rows of their shares of this many partitions. */
  readonly partitions: number;
};

const gatherCounts = (world: World, count: number) =>
  collective(world, 'subset', (comm) => comm.allGather(count));

async function takeRows(
  session: Session,
  data: Samples,
  { indices, partitions }: Selection,
): Promise<Samples> {
  const { host, world } = session;
  const counts = await gatherCounts(world, indices.length);
  const [rows, before] = [sumBy(counts), sumBy(counts.slice(0, world.rank))];
  const positions = new Float64Array(countLocalRows(data)).fill(-1);
  for (let i = 0; i < indices.length; i++) positions[indices[i]!] = before + i;
  const shards = upTo(world.size).map((rank) => {
    const { first, last } = hostPartitionRange(world, partitions, rank);
    const findRow = (partition: number) => splitRange(rows, partitions, partition).first;
    return { first: findRow(first), last: findRow(last) };
  });
  const moved = await redistributeRows(session, data, { positions, shards, copies: true });
  const ownEntries = sumBy(moved.blocks, (block) => block.nonzeros);
  const subset = { ...moved, rows, nonzeros: sumBy(await gatherCounts(world, ownEntries)) };
  const { weights } = moved;
  if (weights === undefined) return subset;
  const at = weights.at / 8;
  const total = await sumInOrder(world, host.arena.f64.subarray(at, at + countLocalRows(moved)));
  return { ...subset, weights: { ...weights, total, sum: (weights.sum * total) / weights.total } };
}

/** Documents move as sparse rows, whose values are the bits of the counts. */
async function takeDocuments(
  session: Session,
  data: Corpus,
  selection: Selection,
): Promise<Corpus> {
  const { dates: _, ...corpus } = data;
  const { documents, first, words, nonzeros } = data;
  const rows: Samples = {
    ...sampleDefaults,
    storage: 'csr',
    rows: documents,
    first,
    columns: words,
    nonzeros,
    blocks: data.blocks.map((block) => ({
      ...block,
      rows: block.documents,
      x: 0,
      value: block.count,
    })),
  };
  const subset = await takeRows(session, rows, selection);
  const { i32 } = session.host.arena;
  const blocks = subset.blocks.map(({ rows, nonzeros, target, rowStart, index, value }) => {
    const tokens = i32.subarray(value / 4, value / 4 + nonzeros).reduce((a, b) => a + b, 0);
    return { documents: rows, tokens, nonzeros, target, rowStart, index, count: value };
  });
  const ownTokens = sumBy(blocks, ({ tokens }) => tokens);
  return {
    ...corpus,
    documents: subset.rows,
    first: subset.first,
    nonzeros: subset.nonzeros,
    tokens: sumBy(await gatherCounts(session.world, ownTokens)),
    names: [],
    blocks,
  };
}

/** Ratings stay on their hosts: mf moves them itself. */
async function takeRatings(
  { host: { arena }, world }: Session,
  data: Ratings,
  { indices }: Selection,
): Promise<Ratings> {
  const { own, hosts } = await collective(world, 'subset', async (comm) => {
    const own = runToCompletion(takeSubset(arena, data, indices));
    const { count, minimum, maximum } = own;
    return { own, hosts: await comm.allGather({ count, minimum, maximum }) };
  });
  const at = own.blocks[0]!.value / 4;
  const count = sumBy(hosts, (host) => host.count);
  return {
    ...own,
    count,
    mean: (await sumInOrder(world, arena.f32.subarray(at, at + own.count))) / count,
    minimum: minBy(hosts, ({ minimum }) => minimum),
    maximum: maxBy(hosts, ({ maximum }) => maximum),
    blocks: own.count > 0 ? own.blocks : [],
    countsByHost: hosts.map((host) => (host.count > 0 ? [host.count] : [])),
  };
}

/** All hosts must call this. @throws ERR_CONFIG, on all hosts, if one has no room for its part */
export async function takeShardedSubset(
  session: Session,
  data: Dataset,
  selection: Selection,
): Promise<Dataset> {
  try {
    if (data.kind === 'samples') return await takeRows(session, data, selection);
    if (data.kind === 'corpus') return await takeDocuments(session, data, selection);
    return await takeRatings(session, data, selection);
  } catch (cause) {
    if (!(cause instanceof SystemError) || cause.code !== 'ERR_LIMIT') throw cause;
    const remedy = msg`a fold is a copy of the rows: use more hosts, or --test FILE`;
    throw new SystemError('ERR_CONFIG', msg`${getMessage(cause)}\n${remedy}`, { cause });
  }
}
