// Reads a NumPy array as an exact table.
import { upTo } from '../../base/lists.ts';
import { countBatchRows, type ColumnFile } from '../columns/source.ts';
import { readNumpyArray } from '../convert/tables/npy.ts';
import type { ExactTable } from './exact-table.ts';

export function openExactNpy({ path, file }: ColumnFile): ExactTable {
  const { shape, names, width, findType, readExact } = readNumpyArray(path, file);
  const step = countBatchRows(width);
  return {
    fields: upTo(width).map((at) => ({ name: names[at] ?? String(at), type: findType(at) })),
    listChunks: () => [{ first: 0, last: shape[0]! }],
    *read(chunk, columns) {
      for (let { first } = chunk; first < chunk.last; first += step) {
        const last = Math.min(first + step, chunk.last);
        yield { rows: last - first, columns: readExact({ first, last }, columns) };
      }
    },
  };
}
