// Splits data that is sharded over several hosts. A host lists only its own rows of each split.
//
//   rows in memory     the hosts run the splitter together, each on its own rows (splits/peers.ts)
//   rows on disk       the splitter deals out the segments that a single host cuts its blocks into
import { collective } from '../../../base/collective.ts';
import { concatArrays } from '../../../base/concat.ts';
import { sumBy } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import { runToCompletion } from '../../../base/steps.ts';
import type { World } from '../../../base/world.ts';
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { RowAttributes, Split } from '../../splits/attributes.ts';
import type { Session } from '../model.ts';
import { runOnHosts } from '../parallel/host-peers.ts';
import type { CreateSplits, Division } from './division.ts';
import { takeShardedSubset } from './sharded-subset.ts';
import { listSegmentRanges } from './subset.ts';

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

/** The rows of each block that a single host would have; undefined if all rows are in memory. */
async function gatherSpilledBlocks(world: World, data: Dataset): Promise<number[] | undefined> {
  if (data.kind !== 'samples') return undefined;
  const hosts = await collective(world, 'on disk', async (comm) => {
    if (!(await comm.allGather(data.spill !== undefined)).includes(true)) return undefined;
    const sizes = data.blocks.map(({ rows }) => rows);
    return comm.allGather({ sizes, continues: data.blocks[0]?.continues === true });
  });
  return hosts?.reduce((all: number[], { sizes, continues }) => {
    for (const [i, rows] of sizes.entries())
      all.push(rows + (continues && i === 0 ? all.pop()! : 0));
    return all;
  }, []);
}

function splitSegments(
  blockRows: readonly number[],
  own: Range,
  create: CreateSplits,
): readonly Split[] {
  const segments = listSegmentRanges(blockRows);
  const listOwnRows = (segment: number) => {
    const { first, last } = segments[segment]!;
    const start = Math.max(first, own.first);
    const length = Math.max(0, Math.min(last, own.last) - start);
    return new Int32Array(length).map((_, i) => start - own.first + i);
  };
  const toRows = (indices: Int32Array) =>
    concatArrays(Array.from(indices, listOwnRows), Int32Array);
  return runToCompletion(create({ rows: segments.length })).map(({ train, holdout }) => {
    return { train: toRows(train), holdout: toRows(holdout) };
  });
}

/** All hosts must call this. */
export async function divideShards<Data extends Dataset>(
  session: Session,
  data: Data,
  { partitions, readAttributes }: { partitions: number; readAttributes(): RowAttributes },
): Promise<Division<Data>> {
  const { world } = session;
  const own = findOwnRange(world, data);
  const all: Dataset = data;
  const blockRows = await gatherSpilledBlocks(world, all);
  return {
    isCoarse: blockRows !== undefined,
    split: async (create) =>
      blockRows
        ? splitSegments(blockRows, own, create)
        : runOnHosts(world, (peers) => create({ ...readAttributes(), shard: { peers, own } })),
    take: (indices) => takeShardedSubset(session, all, { indices, partitions }) as Promise<Data>,
  };
}
