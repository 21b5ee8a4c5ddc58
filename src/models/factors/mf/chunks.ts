// The chunks of ratings, as the loader has parsed them, numbered in file order over all hosts. A host has a range of
// them if the ratings are sharded, and otherwise all. Once a chunk is sorted by part, its ratings of a part are a segment.
//
//   trainEnds, testEnds        chunks × G × i32: the end of each part in each chunk
//   trainPlaces, testPlaces    chunks × f64: location of the ratings that this host has received from a chunk of another
//                              host (redistribute.ts), as │ users │ items │ values │
import { sumBy } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import type { RatingBlock, Ratings } from '../../../engine/dataset/dataset.ts';
import { baseColumns, createRatingBlock } from '../../../engine/dataset/rows/rating-reader.ts';
import { ranges } from '../../../engine/scheduler/rotation.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { hostParts, rangeItems, type Assignment } from '../../core/parallel/phases.ts';
import { viewRecord } from '../../core/solver/buffers.ts';
import type { MfContext } from './context.ts';
import { countChunks, getRatings, type SizeInputs } from './layout.ts';

export type RatingSet = 'train' | 'test';

export const selectRatings = (setup: SizeInputs, set: RatingSet): Ratings =>
  set === 'train' ? getRatings(setup) : setup.options.test!;

function findHostChunks({ blocks, countsByHost }: Ratings, host: number): Range {
  if (countsByHost === undefined) return { first: 0, last: blocks.length };
  const first = sumBy(countsByHost.slice(0, host), ({ length }) => length);
  return { first, last: first + countsByHost[host]!.length };
}

type Hosts = Pick<Setup<unknown>, 'hosts'>;

/** Divides the chunks of each host among its workers. */
export const splitHostChunks = ({ hosts }: Hosts, data: Ratings): readonly Range[] =>
  hosts.flatMap((workers, host) => {
    const { first, last } = findHostChunks(data, host);
    return ranges(last - first, workers.last - workers.first).map((range) => ({
      first: first + range.first,
      last: first + range.last,
    }));
  });

/** Every chunk, on each host that has it. */
export const onChunks = (topology: Hosts, data: Ratings): Assignment =>
  splitHostChunks(topology, data).map(rangeItems);

/** The block of a chunk that this host has. */
export const getChunkBlock = (ctx: MfContext, data: Ratings, chunk: number): RatingBlock =>
  data.blocks[chunk - findHostChunks(data, ctx.state.host).first]!;

export const viewChunkEnds = (ctx: MfContext, set: RatingSet, chunk: number): Int32Array =>
  viewRecord(ctx.buffers[`${set}Ends`], chunk, ctx.state.shape.grid);

/** The ratings of a range of parts in a sorted chunk. */
function findPartRatings(ctx: MfContext, set: RatingSet, chunk: number, parts: Range): Range {
  const ends = viewChunkEnds(ctx, set, chunk);
  const findStart = (part: number) => (part === 0 ? 0 : ends[part - 1]!);
  return { first: findStart(parts.first), last: findStart(parts.last) };
}

/** The ratings of a host's parts in a sorted chunk. */
export const findHostRatings = (ctx: MfContext, set: RatingSet, chunk: number, host: number) =>
  findPartRatings(ctx, set, chunk, hostParts(ctx, ctx.state.shape.grid, host));

/** The ratings of a part in one chunk: their count, and the addresses of their users, items and values. */
type Segment = RatingBlock & { readonly chunk: number };

/** Calls `visit` with the segments of one of this host's parts, in file order. */
export function forEachSegment(
  ctx: MfContext,
  set: RatingSet,
  part: number,
  visit: (segment: Segment) => void,
): void {
  const { host, readers } = ctx.state;
  const data = selectRatings(ctx, set);
  const local = findHostChunks(data, host);
  const readReceived = (chunk: number, { first, last }: Range) => {
    const place = ctx.buffers[`${set}Places`][chunk]!;
    const received = findHostRatings(ctx, set, chunk, host);
    const count = received.last - received.first;
    const block = createRatingBlock(count, baseColumns, (name) => {
      return place + 4 * count * baseColumns.findIndex((column) => column === name);
    });
    const range = { first: first - received.first, last: last - received.first };
    return readers[set].read(block, baseColumns, range);
  };
  for (let chunk = 0, chunks = countChunks(data); chunk < chunks; chunk++) {
    ctx.poll();
    const range = findPartRatings(ctx, set, chunk, { first: part, last: part + 1 });
    if (range.first === range.last) continue;
    const block = data.blocks[chunk - local.first];
    const read = block ? readers[set].read(block, baseColumns, range) : readReceived(chunk, range);
    // With the spread first, V8 would promote each segment to the old generation.
    visit({ chunk, ...read });
  }
}
