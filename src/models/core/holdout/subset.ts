// Takes a subset of a data set's rows as a new data set. Rows are copied: spilled ones to the end of their file, where
// the next subset of the same data set replaces them.
import {
  countRecords,
  type Corpus,
  type Dataset,
  type Ratings,
  type SampleBlock,
  type Samples,
  type Target,
} from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { chooseWorkerCount } from '../../../base/threads.ts';
import { sumBy } from '../../../base/lists.ts';
import { readLabels } from '../prepare/read-labels.ts';
import { findRowCells } from './row-cells.ts';
import { storeBlock } from './store-block.ts';
import type { RowAttributes } from '../../splits/attributes.ts';
import { takeGroupsAndTimes, takeOffsets } from '../../../engine/dataset/rows/row-values.ts';
import { createLocationCopier, leasedRows } from '../../../engine/dataset/rows/file-blocks.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachRange, runToCompletion, type Steps } from '../../../base/steps.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import type { Session } from '../model.ts';
import { countEntries, runLocal } from '../train/run.ts';
import { copyRows, copyRowsProgram, forEachStretch, type RowCopy } from './copy-rows.ts';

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

/** Rows that have their memory. `finish` returns them, once `copy` is carried out. */
type PlannedRows<T> = { readonly copy: RowCopy; finish(): T };

/** Allocates the arrays of a new block. Kernels read 16 bytes at a time. */
function createPlanner<Block>(
  { allocate }: Arena,
  blocks: readonly Block[],
  countRows: (block: Block) => number,
) {
  let all = 0;
  return {
    starts: [0, ...blocks.map((block) => (all += countRows(block)))],
    place: (bytes: number, locate: (block: Block) => number) => ({
      to: allocate(bytes + 16),
      from: blocks.map(locate),
    }),
  };
}

/** Places the targets and sparse entries of rows. `locateValues`: the address of a block's values; absent for dense rows. */
function* planEntries<Block extends Pick<SampleBlock, 'target' | 'rowStart' | 'index'>>(
  { i32 }: Arena,
  { starts, place }: ReturnType<typeof createPlanner<Block>>,
  rows: ArrayLike<number>,
  locateValues: ((block: Block) => number) | undefined,
) {
  const target = place(4 * rows.length, (block) => block.target);
  const rowStart = place(4 * (rows.length + 1), (block) => block.rowStart);
  const newStarts = i32.subarray(rowStart.to / 4, rowStart.to / 4 + rows.length + 1).fill(0);
  const addLengths = (block: number, at: number, to: number, count: number) => {
    const old = rowStart.from[block]! / 4 + at;
    for (let i = 1; i <= count; i++) newStarts[to + i] = newStarts[to]! + i32[old + i]! - i32[old]!;
  };
  if (locateValues)
    yield* forEachRange(rows.length, 2, (first, last) =>
      forEachStretch(starts, rows, { first, last }, addLengths),
    );
  const nonzeros = newStarts[rows.length]!;
  const index = place(4 * nonzeros, (block) => block.index);
  const values = place(4 * nonzeros, locateValues ?? (() => 0));
  const sparse = locateValues && { sparse: { rowStart, entries: [index, values] } };
  return {
    copy: { starts, cells: [target], records: [], ...sparse },
    own: { nonzeros, target: target.to, rowStart: rowStart.to, index: index.to },
    values: values.to,
  };
}

function* planBlock(
  arena: Arena,
  { blocks, storage, stride }: Samples,
  rows: ArrayLike<number>,
): Steps<PlannedRows<SampleBlock>> {
  const planner = createPlanner(arena, blocks, (block) => block.rows);
  const isSparse = storage === 'csr';
  const locateValues = isSparse ? ({ value }: SampleBlock) => value : undefined;
  const { copy, own, values } = yield* planEntries(arena, planner, rows, locateValues);
  const records: RowCopy['records'][number][] = [];
  const placeRecords = (bytes: number, locate: (block: SampleBlock) => number) => {
    const array = planner.place(rows.length * bytes, locate);
    if (bytes > 0) records.push({ ...array, bytes });
    return array.to;
  };
  const x = placeRecords(isSparse ? 0 : stride * (storage === 'u8' ? 1 : 4), (block) => block.x);
  let areExact = rows.length > 0 && blocks.some(({ exact }) => exact !== undefined);
  if (areExact && blocks.some(({ exact }) => exact === undefined))
    forEachStretch(planner.starts, rows, { first: 0, last: rows.length }, (block) => {
      areExact &&= blocks[block]!.exact !== undefined;
    });
  const exact = areExact && { exact: placeRecords(8, (block) => block.exact!) };
  const { width = 0 } = blocks[0]?.remainders ?? {};
  const remainders = width > 0 && {
    remainders: { at: placeRecords(4 * width, (block) => block.remainders!.at), width },
  };
  const block = { ...own, ...exact, ...remainders, rows: rows.length, x, value: values };
  return { copy: { ...copy, records }, finish: () => block };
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

function* planSamples(arena: Arena, data: Samples, rows: ArrayLike<number>) {
  const { copy, finish } = yield* planBlock(arena, data, rows);
  return { copy, finish: () => withBlocks(arena, data, rows, [finish()]) };
}

function planRatings(arena: Arena, data: Ratings, count: number): PlannedRows<Ratings> {
  const { starts, place } = createPlanner(arena, data.blocks, (block) => block.count);
  const user = place(4 * count, (block) => block.user);
  const item = place(4 * count, (block) => block.item);
  const value = place(4 * count, (block) => block.value);
  const times = data.hasTimes ? [{ ...place(8 * count, (block) => block.time!), bytes: 8 }] : [];
  const finish = () => {
    const values = arena.f32.subarray(value.to / 4, value.to / 4 + count);
    let [sum, minimum, maximum] = [0, Infinity, -Infinity];
    for (let i = 0; i < count; i++) {
      sum += values[i]!;
      minimum = Math.min(minimum, values[i]!);
      maximum = Math.max(maximum, values[i]!);
    }
    const blocks = [
      {
        count,
        user: user.to,
        item: item.to,
        value: value.to,
        ...(times[0] && { time: times[0].to }),
      },
    ];
    return { ...data, count, mean: sum / count, minimum, maximum, blocks };
  };
  return { copy: { starts, cells: [user, item, value], records: times }, finish };
}

function* planDocuments(arena: Arena, data: Corpus, documents: ArrayLike<number>) {
  const planner = createPlanner(arena, data.blocks, (block) => block.documents);
  const { copy, own, values } = yield* planEntries(arena, planner, documents, ({ count }) => count);
  const [{ nonzeros }, { names, dates }] = [own, data];
  const finish = (): Corpus => {
    const tokens = arena.i32
      .subarray(values / 4, values / 4 + nonzeros)
      .reduce((sum, count) => sum + count, 0);
    return {
      ...data,
      documents: documents.length,
      first: 0,
      tokens,
      nonzeros,
      names: names.length === 0 ? names : Array.from(documents, (document) => names[document]!),
      ...(dates && { dates: Float64Array.from(documents, (document) => dates[document]!) }),
      blocks: [{ ...own, documents: documents.length, tokens, count: values }],
    };
  };
  return { copy, finish };
}

function* planSubset(
  arena: Arena,
  data: Dataset,
  rows: ArrayLike<number>,
): Steps<PlannedRows<Dataset>> {
  if (data.kind === 'ratings') return planRatings(arena, data, rows.length);
  if (data.kind === 'corpus') return yield* planDocuments(arena, data, rows);
  return yield* planSamples(arena, data, rows);
}

/** The numbers that are copied for an average row. */
const measureRow = (data: Dataset, { starts }: RowCopy) =>
  4 + countEntries(data) / (starts.at(-1) || 1);

/** Plans and copies rows on this thread, also from a spill file. */
function* copyInSteps<T>(
  arena: Arena,
  data: Dataset,
  rows: ArrayLike<number>,
  plan: Steps<PlannedRows<T>>,
): Steps<T> {
  const { copy, finish } = yield* plan;
  const spill = data.kind === 'samples' ? data.spill : undefined;
  const memory = { i32: arena.i32, copy: createLocationCopier(arena, spill) };
  yield* forEachRange(rows.length, measureRow(data, copy), (first, last) =>
    copyRows(memory, copy, rows, { first, last }),
  );
  return finish();
}

/** Copies rows to memory, also from a spill file. */
export const takeSamplesInSteps = (arena: Arena, data: Samples, rows: ArrayLike<number>) =>
  copyInSteps(arena, data, rows, planSamples(arena, data, rows));

export const takeSamples = (arena: Arena, data: Samples, rows: ArrayLike<number>): Samples =>
  runToCompletion(takeSamplesInSteps(arena, data, rows));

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
    const block = yield* copyInSteps(arena, data, part, planBlock(arena, data, part));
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

const isSpilled = (data: Dataset): data is Samples =>
  data.kind === 'samples' && data.spill !== undefined;

/** Copies some of the rows, ratings or documents on this host into a data set of their own. */
export const takeSubset = <Data extends Dataset>(
  arena: Arena,
  data: Data,
  rows: ArrayLike<number>,
) =>
  // TypeScript cannot infer the type of the data from its kind.
  (isSpilled(data)
    ? takeSpilledRows(arena, data, rows)
    : copyInSteps(arena, data, rows, planSubset(arena, data, rows))) as Steps<Data>;

/** Like `takeSubset`. The host's threads copy the rows, if there is work for several. */
export async function takeSubsetOnThreads<Data extends Dataset>(
  session: Session,
  data: Data,
  rows: ArrayLike<number>,
): Promise<Data> {
  const { arena, threads } = session.host;
  const stepNs = countEntries(data) * (rows.length / (countRecords(data) || 1)) + 8 * rows.length;
  if (isSpilled(data) || chooseWorkerCount(stepNs, threads) === 1)
    return runCooperatively(takeSubset(arena, data, rows), undefined);
  const { copy, finish } = await runCooperatively(planSubset(arena, data, rows), undefined);
  const mark = arena.mark();
  const options = { ...copy, rows: allocateIntegers(arena, rows), count: rows.length };
  await runLocal(session, copyRowsProgram, { data, options, stepNs });
  arena.release(mark);
  return finish() as Data;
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
