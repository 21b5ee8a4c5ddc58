// Takes a subset of a data set's rows as a new data set. Rows are copied, but segments of spilled rows stay on disk.
import type {
  Corpus,
  Dataset,
  Ratings,
  SampleBlock,
  Samples,
  Target,
} from '../../../engine/dataset/dataset.ts';
import { sliceSamples } from '../../../engine/dataset/rows/slice.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { upTo } from '../../../base/lists.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import { readLabels } from '../prepare/read-labels.ts';
import { findRowCells } from './row-cells.ts';
import type { RowAttributes } from '../../splits/attributes.ts';
import { takeGroupsAndTimes, takeOffsets } from '../../../engine/dataset/rows/row-values.ts';
import { createLocationCopier } from '../../../engine/dataset/rows/file-blocks.ts';
import {
  cellCost,
  forEachInSteps,
  runToCompletion,
  toSteps,
  type Steps,
} from '../../../base/steps.ts';

/** Some rows of a list of blocks. `visit` gets each row's block, its index there, and its index among these rows. */
type RowLocations<Block> = {
  readonly count: number;
  forEach(width: number, visit: (block: Block, at: number, i: number) => void): Steps;
};

function* locateRows<Block>(
  blocks: readonly Block[],
  countRows: (block: Block) => number,
  rows: ArrayLike<number>,
): Steps<RowLocations<Block>> {
  let all = 0;
  const starts = blocks.map((block) => (all += countRows(block)) - countRows(block));
  const indices = new Int32Array(rows.length);
  let b = 0;
  yield* forEachInSteps(rows.length, cellCost, (i) => {
    while (starts[b]! > rows[i]!) b -= 1;
    while (b + 1 < starts.length && starts[b + 1]! <= rows[i]!) b += 1;
    indices[i] = b;
  });
  return {
    count: rows.length,
    forEach: (width, visit) =>
      forEachInSteps(rows.length, cellCost + width, (i) =>
        visit(blocks[indices[i]!]!, rows[i]! - starts[indices[i]!]!, i),
      ),
  };
}

/** Attributes of the rows that decide how they are divided into parts, such as classes, groups and times. */
export function readRowAttributes(arena: Arena, data: Samples): RowAttributes {
  const { rows, groups, times, labels } = data;
  return {
    rows,
    labels: labels === 'none' ? undefined : readLabels(arena, data),
    groups,
    times,
    cells: findRowCells(arena, data),
  };
}

/** Copies the targets and sparse entries of rows. `valuesAddress`: address of a block's values; absent for dense rows. */
function* takeEntries<Block extends Pick<SampleBlock, 'target' | 'rowStart' | 'index'>>(
  { i32, copy, allocate }: Arena,
  { count, forEach }: RowLocations<Block>,
  valuesAddress: ((block: Block) => number) | undefined,
) {
  const findEntry = (block: Block, at: number) => i32[block.rowStart / 4 + at]!;
  let nonzeros = 0;
  if (valuesAddress)
    yield* forEach(0, (block, at) => (nonzeros += findEntry(block, at + 1) - findEntry(block, at)));
  const alloc = (cells: number) => allocate(cells * 4 + 16);
  const [target, rowStart] = [alloc(count), alloc(count + 1)];
  const [index, values] = [alloc(nonzeros), alloc(nonzeros)];
  let entry = 0;
  yield* forEach((2 * nonzeros) / (count || 1), (block, at, i) => {
    i32[target / 4 + i] = i32[block.target / 4 + at]!;
    i32[rowStart / 4 + i] = entry;
    if (valuesAddress === undefined) return;
    const from = findEntry(block, at);
    const entries = findEntry(block, at + 1) - from;
    copy(index + entry * 4, block.index + from * 4, entries * 4);
    copy(values + entry * 4, valuesAddress(block) + from * 4, entries * 4);
    entry += entries;
  });
  i32[rowStart / 4 + count] = entry;
  return { own: { nonzeros, target, rowStart, index }, values };
}

/** Copies the f64 labels of rows, if they have any. */
function* takeExactLabels(
  { allocate, copy }: Arena,
  { count, forEach }: RowLocations<SampleBlock>,
): Steps<Pick<SampleBlock, 'exact'>> {
  let areExact = count > 0;
  yield* forEach(0, (block) => (areExact &&= block.exact !== undefined));
  if (!areExact) return {};
  const exact = allocate(8 * count + 16);
  yield* forEach(2, (block, at, i) => copy(exact + 8 * i, block.exact! + 8 * at, 8));
  return { exact };
}

function* takeRemainders(
  { allocate, copy }: Arena,
  { blocks }: Samples,
  { count, forEach }: RowLocations<SampleBlock>,
): Steps<Pick<SampleBlock, 'remainders'>> {
  const { width = 0 } = blocks[0]?.remainders ?? {};
  if (width === 0) return {};
  const [to, bytes] = [allocate(4 * count * width), 4 * width];
  yield* forEach(width, (block, at, i) =>
    copy(to + i * bytes, block.remainders!.at + at * bytes, bytes),
  );
  return { remainders: { at: to, width } };
}

/** Copies what rows have outside their blocks. */
function takeRowValues(arena: Arena, data: Samples, rows: ArrayLike<number>): Partial<Samples> {
  const [{ i32, f64 }, count] = [arena, rows.length];
  const alloc = (bytes: number) => arena.allocate(bytes + 16);
  const { weights, targets, rowNumbers } = data;
  const takeTarget = (target: Target): Target => {
    const place = alloc(count * 4);
    for (let i = 0; i < count; i++) i32[place / 4 + i] = i32[target.place / 4 + rows[i]!]!;
    return {
      ...target,
      place,
      ...(target.exact !== undefined && { exact: takeF64(target.exact) }),
    };
  };
  const takeF64 = (from: number) => {
    const at = alloc(count * 8);
    for (let i = 0; i < count; i++) f64[at / 8 + i] = f64[from / 8 + rows[i]!]!;
    return at;
  };
  const takeWeights = (all: NonNullable<Samples['weights']>) => {
    const at = takeF64(all.at);
    const total = f64.subarray(at / 8, at / 8 + count).reduce((sum, weight) => sum + weight, 0);
    return { ...all, at, total, sum: (all.sum * total) / all.total };
  };
  return {
    ...takeGroupsAndTimes(data, rows),
    ...(rowNumbers && { rowNumbers: new Int32Array(rows).map((row) => rowNumbers[row]!) }),
    ...(weights && { weights: takeWeights(weights) }),
    ...takeOffsets(arena, data, rows),
    ...(targets && { targets: targets.map(takeTarget) }),
  };
}

/** Copies rows to memory, also from a spill file. */
export const takeSamples = (arena: Arena, data: Samples, rows: ArrayLike<number>): Samples =>
  runToCompletion(takeSamplesInSteps(arena, data, rows));

export function* takeSamplesInSteps(
  arena: Arena,
  data: Samples,
  rows: ArrayLike<number>,
): Steps<Samples> {
  const copy = createLocationCopier(arena, data.spill);
  const count = rows.length;
  // Kernels read dense rows 16 bytes at a time.
  const alloc = (bytes: number) => arena.allocate(bytes + 16);
  const rowBytes = data.stride * (data.storage === 'u8' ? 1 : 4);
  const locations = yield* locateRows(data.blocks, (block) => block.rows, rows);
  const isSparse = data.storage === 'csr';
  const { own, values } = yield* takeEntries(
    { ...arena, copy },
    locations,
    isSparse ? ({ value }) => value : undefined,
  );
  const x = alloc(count * rowBytes);
  if (!isSparse) {
    yield* locations.forEach(rowBytes / 4, (block, at, i) =>
      copy(x + i * rowBytes, block.x + at * rowBytes, rowBytes),
    );
  }
  const exact = yield* takeExactLabels({ ...arena, copy }, locations);
  const remainders = yield* takeRemainders(arena, data, locations);
  return {
    ...data,
    rows: count,
    first: 0,
    nonzeros: own.nonzeros,
    blocks: [{ ...own, ...exact, ...remainders, rows: count, x, value: values }],
    ...takeRowValues(arena, data, rows),
  };
}

function* takeRatings(arena: Arena, data: Ratings, ratings: ArrayLike<number>): Steps<Ratings> {
  const { i32, f32 } = arena;
  const count = ratings.length;
  const alloc = () => arena.allocate(count * 4 + 16);
  const [user, item, value] = [alloc(), alloc(), alloc()];
  let [sum, minimum, maximum] = [0, Infinity, -Infinity];
  const locations = yield* locateRows(data.blocks, (block) => block.count, ratings);
  yield* locations.forEach(3, (block, at, i) => {
    i32[user / 4 + i] = i32[block.user / 4 + at]!;
    i32[item / 4 + i] = i32[block.item / 4 + at]!;
    const rating = f32[block.value / 4 + at]!;
    f32[value / 4 + i] = rating;
    sum += rating;
    minimum = Math.min(minimum, rating);
    maximum = Math.max(maximum, rating);
  });
  const blocks = [{ count, user, item, value }];
  return { ...data, count, mean: sum / count, minimum, maximum, blocks };
}

function* takeDocuments(arena: Arena, data: Corpus, documents: ArrayLike<number>): Steps<Corpus> {
  const locations = yield* locateRows(data.blocks, (block) => block.documents, documents);
  const { own, values } = yield* takeEntries(arena, locations, ({ count }) => count);
  const { nonzeros } = own;
  const tokens = arena.i32
    .subarray(values / 4, values / 4 + nonzeros)
    .reduce((sum, count) => sum + count, 0);
  const { names, dates } = data;
  return {
    ...data,
    documents: locations.count,
    first: 0,
    tokens,
    nonzeros,
    names: names.length === 0 ? names : Array.from(documents, (document) => names[document]!),
    ...(dates && { dates: Float64Array.from(documents, (document) => dates[document]!) }),
    blocks: [{ ...own, documents: locations.count, tokens, count: values }],
  };
}

/** Copies some of the rows, ratings or documents on this host into a data set of their own. */
export function takeSubset<Data extends Dataset>(
  arena: Arena,
  data: Data,
  indices: ArrayLike<number>,
): Steps<Data> {
  const all: Dataset = data;
  // TypeScript cannot infer the type of the data from its kind.
  const take = (): Steps<Dataset> => {
    if (all.kind === 'samples') return takeSamplesInSteps(arena, all, indices);
    return all.kind === 'ratings'
      ? takeRatings(arena, all, indices)
      : takeDocuments(arena, all, indices);
  };
  return take() as Steps<Data>;
}

/**
 * Minimum number of segments that spilled rows are divided into. It is large, so that a random sample of the segments has
 * rows from all over the file.
 */
const segmentsMin = 4096;

/** The rows of each segment, given the rows of each block that a single host has. */
export function listSegmentRanges(blockRows: readonly number[]): readonly Range[] {
  const each = Math.ceil(segmentsMin / blockRows.length);
  let end = 0;
  return blockRows.flatMap((rows) => {
    const [start, parts] = [(end += rows) - rows, Math.min(each, rows)];
    return upTo(parts).map((i) => {
      const { first, last } = splitRange(rows, parts, i);
      return { first: start + first, last: start + last };
    });
  });
}

/** Consecutive rows of a block. `first`: the index of the first one among this host's rows. */
type Segment = { readonly first: number; readonly block: SampleBlock };

function splitIntoSegments(arena: Arena, data: Samples): readonly Segment[] {
  let [index, first] = [0, 0];
  return listSegmentRanges(data.blocks.map(({ rows }) => rows)).map((range) => {
    while (first + data.blocks[index]!.rows <= range.first) first += data.blocks[index++]!.rows;
    const [block] = sliceSamples(arena, { ...data, blocks: [data.blocks[index]!], first }, range);
    return { first: range.first, block: block! };
  });
}

/** Makes a data set from some segments. Their values stay in the file. */
function takeSegments(arena: Arena, data: Samples, segments: readonly Segment[]): Samples {
  const sum = (select: (block: SampleBlock) => number) =>
    segments.reduce((all, { block }) => all + select(block), 0);
  const rows = sum((block) => block.rows);
  const listRows = () => {
    const list = new Int32Array(rows);
    let at = 0;
    for (const { first, block } of segments)
      for (let i = 0; i < block.rows; i++) list[at++] = first + i;
    return list;
  };
  const hasRowValues = (data.targets ?? data.weights ?? data.offsets) !== undefined;
  return {
    ...data,
    rows,
    first: 0,
    nonzeros: sum((block) => block.nonzeros),
    blocks: segments.map(({ block }) => block),
    ...(hasRowValues && takeRowValues(arena, data, listRows())),
  };
}

/** The units that a data set is split by: rows, or segments of a spill file. `take` makes a data set from some. */
export type SplitUnits<Data> = {
  readonly facts: RowAttributes;
  take(indices: ArrayLike<number>): Steps<Data>;
};

export function createSplitUnits(arena: Arena, data: Samples): SplitUnits<Samples> {
  if (data.spill === undefined) {
    return {
      facts: readRowAttributes(arena, data),
      take: (indices) => takeSamplesInSteps(arena, data, indices),
    };
  }
  const segments = splitIntoSegments(arena, data);
  const at = (indices: ArrayLike<number>) => Array.from(indices, (segment) => segments[segment]!);
  return {
    facts: { rows: segments.length },
    take: (indices) => toSteps(takeSegments(arena, data, at(indices))),
  };
}
