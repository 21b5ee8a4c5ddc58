// Takes a subset of a data set's rows as a new data set. Rows are copied: spilled ones to the end of their file, where
// the next subset of the same data set replaces them.
import type {
  Corpus,
  Dataset,
  Ratings,
  SampleBlock,
  Samples,
  Target,
} from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { sumBy } from '../../../base/lists.ts';
import { readLabels } from '../prepare/read-labels.ts';
import { findRowCells } from './row-cells.ts';
import { storeBlock } from './store-block.ts';
import type { RowAttributes } from '../../splits/attributes.ts';
import { takeGroupsAndTimes, takeOffsets } from '../../../engine/dataset/rows/row-values.ts';
import { createLocationCopier, leasedRows } from '../../../engine/dataset/rows/file-blocks.ts';
import { cellCost, forEachInSteps, runToCompletion, type Steps } from '../../../base/steps.ts';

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

function* takeBlock(arena: Arena, data: Samples, rows: ArrayLike<number>): Steps<SampleBlock> {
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
  return { ...own, ...exact, ...remainders, rows: count, x, value: values };
}

const withBlocks = (
  arena: Arena,
  data: Samples,
  rows: ArrayLike<number>,
  blocks: readonly SampleBlock[],
): Samples => ({
  ...data,
  rows: rows.length,
  first: 0,
  nonzeros: sumBy(blocks, (block) => block.nonzeros),
  blocks,
  ...takeRowValues(arena, data, rows),
});

export function* takeSamplesInSteps(
  arena: Arena,
  data: Samples,
  rows: ArrayLike<number>,
): Steps<Samples> {
  return withBlocks(arena, data, rows, [yield* takeBlock(arena, data, rows)]);
}

/** Copies spilled rows through the memory, a block at a time. */
function* takeSpilledRows(arena: Arena, data: Samples, rows: ArrayLike<number>): Steps<Samples> {
  const store = { arena, data, fileBytes: data.spill!.bytes };
  const [blocks, step]: [SampleBlock[], number] = [[], leasedRows(data, 1)];
  // One buffer serves all blocks: garbage would exceed the memory limit.
  let copy = new Uint8Array(0);
  for (let first = 0; first < rows.length; first += step) {
    const part = new Int32Array(Math.min(step, rows.length - first)).map(
      (_, i) => rows[first + i]!,
    );
    const mark = arena.mark();
    const block = yield* takeBlock(arena, data, part);
    const taken = arena.u8.subarray(mark, arena.mark());
    if (copy.length < taken.length) copy = new Uint8Array(2 * taken.length);
    copy.set(taken);
    arena.release(mark);
    blocks.push(storeBlock(store, copy.subarray(0, taken.length), block, mark));
  }
  return {
    ...withBlocks(arena, data, rows, blocks),
    spill: { ...data.spill!, bytes: store.fileBytes },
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
    if (all.kind === 'samples')
      return (all.spill ? takeSpilledRows : takeSamplesInSteps)(arena, all, indices);
    return all.kind === 'ratings'
      ? takeRatings(arena, all, indices)
      : takeDocuments(arena, all, indices);
  };
  return take() as Steps<Data>;
}

/** What a data set is split by. `take` makes a data set from some of its rows. */
export type SplitUnits<Data> = {
  readonly facts: RowAttributes;
  take(indices: ArrayLike<number>): Steps<Data>;
};

export const createSplitUnits = (arena: Arena, data: Samples): SplitUnits<Samples> => ({
  facts: readRowAttributes(arena, data),
  take: (indices) => takeSubset(arena, data, indices),
});
