// A loader thread's part in merging the repeated pairs of sharded ratings (../load/sharded-pairs.ts): it copies ratings
// out of a block for the hosts of their users, and applies the merges of these hosts to the block.
import type { RatingBlock } from '../../engine/dataset/dataset.ts';
import {
  columnBytes,
  createRatingBlock,
  createRatingReader,
  listColumns,
  sliceRatingBlock,
  type Column,
} from '../../engine/dataset/rows/rating-reader.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import { describeBlock, lineBytes, measureBlock, type BlockStats } from '../merge-pairs.ts';
import type { RouteTask, UpdateTask } from '../tasks.ts';
import { storeNumbers } from './steps.ts';
import { createOutputAllocator, type LoaderThread } from './thread.ts';

/** Functions that place blocks and their descriptors in the thread's scratch. */
function openScratch(thread: LoaderThread, { spill }: RouteTask | UpdateTask) {
  const allocate = createOutputAllocator(thread);
  const file = spill && { spill: { ...spill, bytes: 0, arrayBytes: 0 } };
  return {
    allocate,
    allocateBlock: (count: number, columns: readonly Column[]) =>
      createRatingBlock(count, columns, (name) => allocate(count * columnBytes[name])),
    createReader(block: RatingBlock) {
      const bytes = block.count * sumBy(listColumns(block), (name) => columnBytes[name]);
      return createRatingReader(thread.arena, file ?? {}, allocate(bytes));
    },
    describe(block: RatingBlock) {
      const line = allocate(lineBytes);
      describeBlock(thread.arena, line, block);
      return line;
    },
  };
}

/** Returns copies of the block's ratings by the host of their user. The copy for this host is empty. */
export function routeRatings(thread: LoaderThread, task: RouteTask): readonly RatingBlock[] {
  const { block, owners, rank, hosts, spill } = task;
  const { allocate, allocateBlock, createReader, describe } = openScratch(thread, task);
  const columns = listColumns(block);
  const line = describe(createReader(block).read(block, columns));
  const routed = allocateBlock(block.count, columns);
  const ends = allocate(hosts * 4);
  thread.kernels.pairs_route(line, owners, rank, hosts, ends, describe(routed));
  const findEnd = (host: number) => (host < 0 ? 0 : thread.u32[ends / 4 + host]!);
  const count = findEnd(hosts - 1);
  const stored = createRatingBlock(count, columns, (name) =>
    storeNumbers(thread, { spill, chunk: 0 }, routed[name]!, count * columnBytes[name]),
  );
  return upTo(hosts).map((host) =>
    sliceRatingBlock(stored, { first: findEnd(host - 1), last: findEnd(host) }),
  );
}

/** Rewrites the block in place. */
export function updateRatings(thread: LoaderThread, task: UpdateTask): BlockStats {
  const { arena, kernels, u32 } = thread;
  const { block, owners, rank, merged } = task;
  const { allocate, allocateBlock, createReader, describe } = openScratch(thread, task);
  const reader = createReader(block);
  const columns = listColumns(block);
  const routed = allocateBlock(block.count, columns);
  const ranges = allocate(merged.length * 8);
  let first = 0;
  merged.forEach((segment, host) => {
    const read = reader.read(segment, columns);
    for (const name of columns) {
      const bytes = columnBytes[name];
      arena.copy(routed[name]! + first * bytes, read[name]!, read.count * bytes);
    }
    u32.set([first, (first += read.count)], ranges / 4 + 2 * host);
  });
  const read = reader.read(block, columns);
  const line = describe(read);
  kernels.pairs_update(line, owners, rank, ranges, describe(routed));
  const stats = measureBlock(thread, line, allocate(16));
  reader.write(block, { ...read, count: stats.count });
  return stats;
}
