// Appends the columns of a model's encodings (../encodings.ts) to rows, a chunk at a time. The kernels that walk trees
// then read them like any other column. Sparse rows whose absent entries are missing become dense first.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { createRowFiller, hasMissingEntries } from '../../../engine/dataset/rows/absent.ts';
import type { RowBlock } from '../../../engine/dataset/rows/block-source.ts';
import { readAddress, writeAddress } from '../../../engine/memory/address.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { findBin, readEncodings, type Encoding } from '../encodings.ts';

/** The out-of-fold bins that this host's rows were trained with: `columns` bytes for each row. */
export type TrainingBins = { readonly at: number; readonly columns: number };

/** The address and length of the tensor `encodings`. */
export type RowEncodings = Readonly<Record<'at' | 'length', number>> & {
  /** They replace the last encodings in out-of-bag scores, because those contain the labels of the scored rows. */
  readonly trainingBins: TrainingBins | undefined;
};

const listEncodings = ({ i32 }: Arena, { at, length }: RowEncodings) =>
  readEncodings(i32.subarray(at / 4, at / 4 + length));

/** The training bins of some rows. */
export function takeTrainingBins(
  arena: Arena,
  { at, columns }: TrainingBins,
  rows: ArrayLike<number>,
): TrainingBins {
  const to = arena.allocate(rows.length * columns + 16);
  for (let i = 0; i < rows.length; i++) {
    const from = at + rows[i]! * columns;
    arena.u8.copyWithin(to + i * columns, from, from + columns);
  }
  return { at: to, columns };
}

/** The storage, columns and scale of the extended rows. */
export function extendShape(arena: Arena, data: Samples, encodings?: RowEncodings): Samples {
  if (hasMissingEntries(data)) data = { ...data, storage: 'f32' };
  if (encodings === undefined) return data;
  const columns = data.columns + listEncodings(arena, encodings).length;
  return { ...data, columns, storage: data.storage === 'csr' ? 'csr' : 'f32', scale: 1 };
}

/** Copies the row of a row index entry to f32 index `to`, and returns the f32 index at which to append values. */
type RowCopier = (entry: number, to: number, extendedEntry: number) => number;

function createDenseCopier(arena: Arena, { storage, columns, scale }: Samples): RowCopier {
  return (entry, to, extendedEntry) => {
    const { u8, f32 } = arena;
    const from = readAddress(arena, entry);
    if (storage === 'u8') for (let j = 0; j < columns; j++) f32[to + j] = scale * u8[from + j]!;
    else for (let j = 0; j < columns; j++) f32[to + j] = scale * f32[from / 4 + j]!;
    writeAddress(arena, extendedEntry, 4 * to);
    return to + columns;
  };
}

/** The values of a sparse row are followed by their columns, `width` words later. */
function createSparseCopier(arena: Arena, { columns, scale }: Samples, width: number): RowCopier {
  return (entry, to, extendedEntry) => {
    const { i32, f32 } = arena;
    const [indices, values] = [readAddress(arena, entry) / 4, readAddress(arena, entry + 4) / 4];
    const count = i32[entry / 4 + 2]!;
    for (let i = 0; i < count; i++) {
      f32[to + i] = scale * f32[values + i]!;
      i32[to + width + i] = i32[indices + i]!;
    }
    for (let j = columns; j < width; j++) i32[to + width + count + j - columns] = j;
    writeAddress(arena, extendedEntry, 4 * (to + width));
    writeAddress(arena, extendedEntry + 4, 4 * to);
    i32[extendedEntry / 4 + 2] = count + width - columns;
    return to + count;
  };
}

/** The value of a column in a sparse row whose `count` column indices begin at `indices`, and its values at `values`. */
export function findSparseValue(
  column: number,
  row: { readonly indices: ArrayLike<number>; readonly values: ArrayLike<number> },
  [indices, values, count]: readonly [indices: number, values: number, count: number],
): number {
  for (let i = 0; i < count; i++)
    if (row.indices[indices + i] === column) return row.values[values + i]!;
  return 0;
}

/** Returns a function that extends a chunk of up to `maxRows` rows, and returns its row index. It reuses its memory. */
export function createRowExtender(
  arena: Arena,
  data: Samples,
  {
    encodings,
    maxRows,
  }: { readonly encodings: RowEncodings | undefined; readonly maxRows: number },
): (chunk: RowBlock) => number {
  if (hasMissingEntries(data)) {
    const fill = createRowFiller(arena, data.columns, maxRows);
    const extend = createRowExtender(arena, { ...data, storage: 'f32' }, { encodings, maxRows });
    return (chunk) =>
      extend({ ...chunk, directory: fill(chunk.directory, chunk.last - chunk.first) });
  }
  if (encodings === undefined) return ({ directory }) => directory;
  const list: readonly Encoding[] = listEncodings(arena, encodings);
  const { at: trainedAt = 0, columns: trained = 0 } = encodings.trainingBins ?? {};
  const [width, isSparse] = [data.columns + list.length, data.storage === 'csr'];
  const stride = isSparse ? 2 * width : width;
  const [index, rows] = [
    arena.allocate(maxRows * 16),
    arena.allocate(maxRows * stride * 4 + 16) / 4,
  ];
  const copyRow = isSparse
    ? createSparseCopier(arena, data, width)
    : createDenseCopier(arena, data);
  return ({ first, last, directory }) => {
    const { u8, i32, f32 } = arena;
    const views = { indices: i32, values: f32 };
    for (let i = 0; i < last - first; i++) {
      const from = rows + i * stride;
      let to = copyRow(directory + 16 * i, from, index + 16 * i);
      const count = to - from;
      for (let j = 0; j < list.length - trained; j++) {
        const { column, bins } = list[j]!;
        const code = isSparse
          ? findSparseValue(column, views, [from + width, from, count])
          : f32[from + column]!;
        f32[to++] = findBin(bins, code);
      }
      for (let j = 0; j < trained; j++) f32[to++] = u8[trainedAt + (first + i) * trained + j]!;
    }
    return index;
  };
}
