// Takes a subset of a data set's rows as a new data set. Rows in memory are copied; spilled rows stay on disk.
import type {
  Corpus,
  Dataset,
  Ratings,
  SampleBlock,
  Samples,
  Target,
} from '../../engine/dataset/dataset.ts';
import { cutSamples } from '../../engine/dataset/rows/cut.ts';
import type { RowFacts } from '../metrics/splits.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { rangeOf } from '../../base/ranges.ts';
import { truthOf } from './evaluate.ts';
import { placeExactLabels, readExactLabels } from '../../data/exact-labels.ts';

/** Finds the block of each row, and the row's index in that block. */
function* placesOf<Block>(
  blocks: readonly Block[],
  countOf: (block: Block) => number,
  rows: ArrayLike<number>,
) {
  const starts: number[] = [];
  let all = 0;
  for (const block of blocks) {
    starts.push(all);
    all += countOf(block);
  }
  let b = 0;
  for (const row of Array.from(rows)) {
    while (starts[b]! > row) b -= 1;
    while (b + 1 < starts.length && starts[b + 1]! <= row) b += 1;
    yield { block: blocks[b]!, at: row - starts[b]! };
  }
}

/** Facts about the rows that decide how they are divided into parts, such as classes, groups and times. */
export function rowFacts(arena: Arena, data: Samples): RowFacts {
  const { rows, groups, times, labels } = data;
  return {
    rows,
    labels: labels === 'none' ? undefined : truthOf(arena, data),
    groups,
    times,
  };
}

/** Copies the targets and sparse entries of rows. `valuesOf`: address of a block's values; absent for dense rows. */
function takeEntries<Block extends Pick<SampleBlock, 'target' | 'rowStart' | 'index'>>(
  { i32, u8, allocate }: Arena,
  places: readonly { readonly block: Block; readonly at: number }[],
  valuesOf: ((block: Block) => number) | undefined,
) {
  const entriesOf = ({ block, at }: (typeof places)[number]) => {
    const start = block.rowStart / 4 + at;
    return valuesOf === undefined ? ([0, 0] as const) : ([i32[start]!, i32[start + 1]!] as const);
  };
  const nonzeros = places.reduce((sum, place) => {
    const [from, to] = entriesOf(place);
    return sum + to - from;
  }, 0);
  const room = (cells: number) => allocate(cells * 4 + 16);
  const [target, rowStart] = [room(places.length), room(places.length + 1)];
  const [index, values] = [room(nonzeros), room(nonzeros)];
  let entry = 0;
  places.forEach((place, i) => {
    const { block, at } = place;
    i32[target / 4 + i] = i32[block.target / 4 + at]!;
    i32[rowStart / 4 + i] = entry;
    const [from, to] = entriesOf(place);
    const copy = (own: number, all: number) =>
      u8.copyWithin(own + entry * 4, all + from * 4, all + to * 4);
    copy(index, block.index);
    copy(values, valuesOf?.(block) ?? 0);
    entry += to - from;
  });
  i32[rowStart / 4 + places.length] = entry;
  return { own: { nonzeros, target, rowStart, index }, values };
}

/** Copies the f64 labels of rows, if they have any. */
function takeExactLabels(
  arena: Arena,
  places: readonly { readonly block: SampleBlock; readonly at: number }[],
): Pick<SampleBlock, 'exact'> {
  if (places.length === 0 || places.some(({ block }) => block.exact === undefined)) return {};
  const labels = places.map(({ block, at }) => arena.f64[block.exact! / 8 + at]!);
  return { exact: placeExactLabels(arena, labels) };
}

export function takeSamples(arena: Arena, data: Samples, rows: ArrayLike<number>): Samples {
  const { i32, f64 } = arena;
  const count = rows.length;
  // Kernels read dense rows 16 bytes at a time.
  const room = (bytes: number) => arena.allocate(bytes + 16);
  const rowBytes = data.stride * (data.storage === 'u8' ? 1 : 4);
  const places = [...placesOf(data.blocks, (block) => block.rows, rows)];
  const isSparse = data.storage === 'csr';
  const { own, values } = takeEntries(arena, places, isSparse ? ({ value }) => value : undefined);
  const x = room(count * rowBytes);
  if (!isSparse) {
    places.forEach(({ block, at }, i) => {
      const from = block.x + at * rowBytes;
      arena.copy(x + i * rowBytes, from, rowBytes);
    });
  }
  const { groups, times, weights, offsets, targets, rowNumbers } = data;
  const takeTarget = (target: Target): Target => {
    const place = room(count * 4);
    for (let i = 0; i < count; i++) i32[place / 4 + i] = i32[target.place / 4 + rows[i]!]!;
    return { ...target, place, ...(target.exact !== undefined && { exact: taken(target.exact) }) };
  };
  const taken = (from: number) => {
    const at = room(count * 8);
    for (let i = 0; i < count; i++) f64[at / 8 + i] = f64[from / 8 + rows[i]!]!;
    return at;
  };
  const weigh = (all: NonNullable<Samples['weights']>) => {
    const at = taken(all.at);
    const left = f64.subarray(at / 8, at / 8 + count).reduce((sum, weight) => sum + weight, 0);
    return { ...all, at, total: left, sum: (all.sum * left) / all.total };
  };
  return {
    ...data,
    rows: count,
    first: 0,
    nonzeros: own.nonzeros,
    blocks: [{ ...own, ...takeExactLabels(arena, places), rows: count, x, value: values }],
    ...(groups && { groups: Int32Array.from(rows, (row) => groups[row]!) }),
    ...(times && { times: Float32Array.from(rows, (row) => times[row]!) }),
    ...(rowNumbers && { rowNumbers: Int32Array.from(rows, (row) => rowNumbers[row]!) }),
    ...(weights && { weights: weigh(weights) }),
    ...(offsets !== undefined && { offsets: taken(offsets) }),
    ...(targets && { targets: targets.map(takeTarget) }),
  };
}

function takeRatings(arena: Arena, data: Ratings, ratings: ArrayLike<number>): Ratings {
  const { i32, f32 } = arena;
  const count = ratings.length;
  const room = () => arena.allocate(count * 4 + 16);
  const [user, item, value] = [room(), room(), room()];
  let [sum, minimum, maximum, i] = [0, Infinity, -Infinity, 0];
  for (const { block, at } of placesOf(data.blocks, ({ count: own }) => own, ratings)) {
    i32[user / 4 + i] = i32[block.user / 4 + at]!;
    i32[item / 4 + i] = i32[block.item / 4 + at]!;
    const own = f32[block.value / 4 + at]!;
    f32[value / 4 + i] = own;
    sum += own;
    minimum = Math.min(minimum, own);
    maximum = Math.max(maximum, own);
    i += 1;
  }
  const blocks = [{ count, user, item, value }];
  return { ...data, count, mean: sum / count, minimum, maximum, blocks };
}

function takeDocuments(arena: Arena, data: Corpus, documents: ArrayLike<number>): Corpus {
  const places = [...placesOf(data.blocks, (block) => block.documents, documents)];
  const { own, values } = takeEntries(arena, places, ({ count }) => count);
  const { nonzeros } = own;
  const tokens = arena.i32
    .subarray(values / 4, values / 4 + nonzeros)
    .reduce((sum, count) => sum + count, 0);
  const { names, dates } = data;
  return {
    ...data,
    documents: places.length,
    first: 0,
    tokens,
    nonzeros,
    names: names.length === 0 ? names : Array.from(documents, (document) => names[document]!),
    ...(dates && { dates: Float64Array.from(documents, (document) => dates[document]!) }),
    blocks: [{ ...own, documents: places.length, tokens, count: values }],
  };
}

/** Copies some of the rows, ratings or documents on this host into a data set of their own. */
export function takePart<Data extends Dataset>(
  arena: Arena,
  data: Data,
  some: ArrayLike<number>,
): Data {
  const all: Dataset = data;
  // TypeScript cannot infer the type of the data from its kind.
  const take = (): Dataset => {
    if (all.kind === 'samples') return takeSamples(arena, all, some);
    return all.kind === 'ratings' ? takeRatings(arena, all, some) : takeDocuments(arena, all, some);
  };
  return take() as Data;
}

/**
 * Minimum number of pieces that spilled rows are divided into. It is large, so that a random sample of the pieces has
 * rows from all over the file.
 */
const piecesLeast = 4096;

/** Consecutive rows of a block. `first`: the index of the first one among this host's rows. */
type Piece = { readonly first: number; readonly block: SampleBlock };

function piecesOf(arena: Arena, data: Samples): readonly Piece[] {
  const each = Math.ceil(piecesLeast / data.blocks.length);
  let before = 0;
  return data.blocks.flatMap((block) => {
    const own = { ...data, blocks: [block], first: 0 };
    const parts = Math.min(each, block.rows);
    const start = before;
    before += block.rows;
    return Array.from({ length: parts }, (_, i) => rangeOf(block.rows, parts, i)).flatMap((range) =>
      cutSamples(arena, own, range).map((part) => ({ first: start + range.first, block: part })),
    );
  });
}

/** Makes a data set from some pieces. Their values stay in the file. */
function takePieces(arena: Arena, data: Samples, pieces: readonly Piece[]): Samples {
  const { i32, allocate } = arena;
  const sum = (of: (block: SampleBlock) => number) =>
    pieces.reduce((all, { block }) => all + of(block), 0);
  const rows = sum((block) => block.rows);
  const takeTarget = (target: Target): Target => {
    const place = allocate(rows * 4);
    let to = place / 4;
    for (const { first, block } of pieces) {
      const from = target.place / 4 + first;
      i32.copyWithin(to, from, from + block.rows);
      to += block.rows;
    }
    const { exact } = target;
    if (exact === undefined) return { ...target, place };
    const blocks = pieces.map(({ first, block }) => ({ ...block, exact: exact + 8 * first }));
    return { ...target, place, exact: placeExactLabels(arena, readExactLabels(arena, { blocks })) };
  };
  return {
    ...data,
    rows,
    first: 0,
    nonzeros: sum((block) => block.nonzeros),
    blocks: pieces.map(({ block }) => block),
    ...(data.targets && { targets: data.targets.map(takeTarget) }),
  };
}

/** The units that a data set is split by: rows, or pieces of a spill file. `take` makes a data set from some. */
export type Division<Data> = {
  readonly facts: RowFacts;
  take(some: ArrayLike<number>): Data;
};

export function divisionOf(arena: Arena, data: Samples): Division<Samples> {
  if (data.spill === undefined) {
    return { facts: rowFacts(arena, data), take: (some) => takeSamples(arena, data, some) };
  }
  const pieces = piecesOf(arena, data);
  const at = (some: ArrayLike<number>) => Array.from(some, (piece) => pieces[piece]!);
  return { facts: { rows: pieces.length }, take: (some) => takePieces(arena, data, at(some)) };
}
