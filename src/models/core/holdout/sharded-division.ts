// Splits data that is sharded over several hosts.
// The hosts run the splitter together (splits/peers.ts), and each lists only its own rows of a split.
import { sumBy } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import type { World } from '../../../base/world.ts';
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { RowAttributes } from '../../splits/attributes.ts';
import type { Session } from '../model.ts';
import { runOnHosts } from '../parallel/host-peers.ts';
import type { Division } from './division.ts';
import { takeShardedSubset } from './sharded-subset.ts';

function findOwnRange({ rank }: World, data: Dataset): Range {
  if (data.kind === 'ratings') {
    const counts = data.countsByHost!.map((blocks) => sumBy(blocks));
    const first = sumBy(counts.slice(0, rank));
    return { first, last: first + counts[rank]! };
  }
  const count =
    data.kind === 'samples'
      ? sumBy(data.blocks, ({ rows }) => rows)
      : sumBy(data.blocks, ({ documents }) => documents);
  return { first: data.first, last: data.first + count };
}

/** All hosts must call this. */
export function divideShards<Data extends Dataset>(
  session: Session,
  data: Data,
  { partitions, readAttributes }: { partitions: number; readAttributes(): RowAttributes },
): Division<Data> {
  const { world } = session;
  const own = findOwnRange(world, data);
  const all: Dataset = data;
  return {
    split: (create) =>
      runOnHosts(world, (peers) => create({ ...readAttributes(), shard: { peers, own } })),
    take: (indices) => takeShardedSubset(session, all, { indices, partitions }) as Promise<Data>,
  };
}
