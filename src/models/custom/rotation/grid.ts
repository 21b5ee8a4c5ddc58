// Divides the entries of a matrix, which are ratings or tokens, into the G × G blocks of a rotation. Rows and columns keep
// their order, and are cut into parts with about equal numbers of entries. So a part of a table is a range of its rows.
//
//   a block's memory   rows, i32 │ columns, i32 │ for ratings: values, f32        ordered by row, then as in the data
//   buffer #blocks     for block (a, b), at index a·G + b:  { address on its host, number of entries }
import type { Range } from '../../../base/ranges.ts';
import type { Corpus, Ratings } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import { viewArray } from '../../../engine/memory/arrays.ts';
import type { Context } from '../../../engine/program/program.ts';
import { i32, u32 } from '../../core/solver/buffers.ts';
import type { WithBuffers } from '../../core/solver/typed-program.ts';
import type { RatingsBlock, TokensBlock } from './types.ts';

export const layOutGrid = (grid: number) => ({
  '#rowStarts': i32(grid + 1),
  '#columnStarts': i32(grid + 1),
  '#blocks': u32(2 * grid * grid),
});

type GridContext = Context<unknown> & WithBuffers<ReturnType<typeof layOutGrid>>;

export type Axis = 'row' | 'column';

export const measureMatrix = (data: Ratings | Corpus): Readonly<Record<Axis, number>> =>
  data.kind === 'ratings'
    ? { row: data.users, column: data.items }
    : { row: data.documents, column: data.words };

export function findPart({ buffers }: GridContext, axis: Axis, part: number): Range {
  const starts = buffers[`#${axis}Starts`];
  return { first: starts[part]!, last: starts[part + 1]! };
}

export const countBlockEntries = ({ buffers }: GridContext, block: number): number =>
  buffers['#blocks'][2 * block + 1]!;

/** Some entries of the matrix. `values` are the bits of ratings. */
type Entries = Readonly<Record<'rows' | 'columns' | 'values', Int32Array>>;

/** The entries in the order of the data: at least all those of the rows in `range`. */
function* readEntries({ arena, data, poll }: GridContext, range: Range): Generator<Entries> {
  const view = (at: number, length: number) => viewArray(arena, 'i32', { at, length });
  if (data.kind === 'ratings') {
    for (const { count, user, item, value } of data.blocks) {
      poll();
      yield { rows: view(user, count), columns: view(item, count), values: view(value, count) };
    }
    return;
  }
  let first = 0;
  for (const { documents, tokens, rowStart, index, count } of (data as Corpus).blocks) {
    poll();
    first += documents;
    if (first <= range.first || first - documents >= range.last) continue;
    const starts = view(rowStart, documents + 1);
    const [words, counts] = [view(index, starts[documents]!), view(count, starts[documents]!)];
    const [rows, columns] = [new Int32Array(tokens), new Int32Array(tokens)];
    for (let row = 0, token = 0; row < documents; row++) {
      for (let entry = starts[row]!; entry < starts[row + 1]!; entry++) {
        for (let left = counts[entry]!; left > 0; left--) {
          rows[token] = first - documents + row;
          columns[token++] = words[entry]!;
        }
      }
    }
    yield { rows, columns, values: new Int32Array(0) };
  }
}

function cutIntoParts(counts: Uint32Array, starts: Int32Array): void {
  const [grid, total] = [starts.length - 1, counts.reduce((sum, count) => sum + count, 0)];
  starts.fill(counts.length);
  for (let id = 0, part = 0, before = 0; id < counts.length; before += counts[id++]!) {
    while (part < grid && before * grid >= total * part) starts[part++] = id;
  }
}

/** Writes where the parts of rows and of columns begin. */
export function cutMatrix(ctx: GridContext): void {
  const size = measureMatrix(ctx.data as Ratings | Corpus);
  const [byRow, byColumn] = [new Uint32Array(size.row), new Uint32Array(size.column)];
  for (const { rows, columns } of readEntries(ctx, { first: 0, last: size.row })) {
    for (let i = 0; i < rows.length; i++) {
      byRow[rows[i]!]! += 1;
      byColumn[columns[i]!]! += 1;
    }
  }
  cutIntoParts(byRow, ctx.buffers['#rowStarts']);
  cutIntoParts(byColumn, ctx.buffers['#columnStarts']);
}

/** The blocks of some row parts, numbered from 0: an entry is in block `byRow[row] + byColumn[column]`, unless `byRow` has −1. */
type BlockMap = Readonly<Record<'byRow' | 'byColumn', Int32Array>>;

function mapBlocks(ctx: GridContext, parts: Range): BlockMap {
  const size = measureMatrix(ctx.data as Ratings | Corpus);
  const map = { byRow: new Int32Array(size.row).fill(-1), byColumn: new Int32Array(size.column) };
  for (let part = 0; part < ctx.partitions; part++) {
    const [rows, columns] = [findPart(ctx, 'row', part), findPart(ctx, 'column', part)];
    map.byColumn.fill(part, columns.first, columns.last);
    if (part >= parts.first && part < parts.last)
      map.byRow.fill((part - parts.first) * ctx.partitions, rows.first, rows.last);
  }
  return map;
}

function countEntries({ rows, columns }: Entries, map: BlockMap, counts: Uint32Array): void {
  const { byRow, byColumn } = map;
  for (let i = 0; i < rows.length; i++) {
    const first = byRow[rows[i]!]!;
    if (first >= 0) counts[first + byColumn[columns[i]!]!]! += 1;
  }
}

/** Appends each entry to its block as two or three adjacent words. `ends`: the next word of each block. */
function appendEntries(
  { rows, columns, values }: Entries,
  { byRow, byColumn }: BlockMap,
  { memory, ends }: { readonly memory: Int32Array; readonly ends: Uint32Array },
): void {
  for (let i = 0; i < rows.length; i++) {
    const first = byRow[rows[i]!]!;
    if (first < 0) continue;
    const block = first + byColumn[columns[i]!]!;
    let word = ends[block]!;
    memory[word++] = rows[i]!;
    memory[word++] = columns[i]!;
    if (values.length > 0) memory[word++] = values[i]!;
    ends[block] = word;
  }
}

/** Turns the appended entries of a block, each `width` words, into its arrays: a counting sort by row. */
function sortBlock(
  words: Int32Array,
  { first, last }: Range,
  { count, width }: Readonly<Record<'count' | 'width', number>>,
): void {
  const [entries, stride] = [words.slice(0, count * width), words.length / width];
  const starts = new Int32Array(last - first + 1);
  for (let i = 0; i < entries.length; i += width) starts[entries[i]! - first + 1]! += 1;
  for (let row = 1; row < starts.length; row++) starts[row]! += starts[row - 1]!;
  words.fill(0);
  for (let i = 0; i < entries.length; i += width) {
    const position = starts[entries[i]! - first]!++;
    for (let k = 0; k < width; k++) words[position + k * stride] = entries[i + k]!;
  }
}

/** Builds the blocks of some row parts, and writes their entries of the buffer `#blocks`. */
export function buildBlocks(ctx: GridContext, parts: Range): void {
  const { arena, buffers, partitions: grid } = ctx;
  const starts = buffers['#rowStarts'];
  const range = { first: starts[parts.first]!, last: starts[parts.last]! };
  const [map, width] = [mapBlocks(ctx, parts), ctx.data.kind === 'ratings' ? 3 : 2];
  const counts = new Uint32Array((parts.last - parts.first) * grid);
  for (const entries of readEntries(ctx, range)) countEntries(entries, map, counts);
  const addresses = counts.map((count) => arena.allocate(4 * width * align(count, 4) + 16));
  const target = { memory: arena.i32, ends: addresses.map((at) => at / 4) };
  for (const entries of readEntries(ctx, range)) appendEntries(entries, map, target);
  counts.forEach((count, i) => {
    const [block, at] = [parts.first * grid + i, addresses[i]!];
    const words = viewArray(arena, 'i32', { at, length: width * align(count, 4) });
    ctx.poll();
    sortBlock(words, findPart(ctx, 'row', Math.floor(block / grid)), { count, width });
    buffers['#blocks'].set([at, count], 2 * block);
  });
}

/** An iterator that reuses one entry, which `read` sets to an index. It is several times faster than a generator. */
function iterateEntries<Entry>(count: number, value: Entry, read: (index: number) => void) {
  const result = { done: false, value };
  let index = 0;
  const next = () => {
    if (index < count) read(index++);
    else result.done = true;
    return result;
  };
  return { next } as Iterator<Entry>;
}

/** A block of this host, as a program sees it. */
export function openBlock(ctx: GridContext, block: number): RatingsBlock | TokensBlock {
  const [at, count] = [ctx.buffers['#blocks'][2 * block]!, countBlockEntries(ctx, block)];
  const locate = (array: number) => ({ at: at + 4 * array * align(count, 4), length: count });
  const rows = viewArray(ctx.arena, 'i32', locate(0));
  const columns = viewArray(ctx.arena, 'i32', locate(1));
  if (ctx.data.kind === 'corpus') {
    const token = { index: 0, document: 0, word: 0 };
    const read = (index: number) => {
      token.index = index;
      token.document = rows[index]!;
      token.word = columns[index]!;
    };
    const iterate = () => iterateEntries(count, token, read);
    return { count, documents: rows, words: columns, [Symbol.iterator]: iterate };
  }
  const ratings = viewArray(ctx.arena, 'f32', locate(2));
  const entry = { index: 0, user: 0, item: 0, rating: 0 };
  const read = (index: number) => {
    entry.index = index;
    entry.user = rows[index]!;
    entry.item = columns[index]!;
    entry.rating = ratings[index]!;
  };
  const iterate = () => iterateEntries(count, entry, read);
  return { count, users: rows, items: columns, ratings, [Symbol.iterator]: iterate };
}
