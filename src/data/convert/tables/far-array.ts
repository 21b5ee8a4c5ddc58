// Finds out whether a NumPy matrix has a column that needs an offset (../../offsets/fit.ts).
import { attempt } from '../../../base/attempt.ts';
import { withBytes, type ByteReader } from '../../../base/files/bytes.ts';
import { upTo } from '../../../base/lists.ts';
import { fitOffset, sampleColumn, type OffsetRules } from '../../offsets/fit.ts';
import type { Cell } from './cells.ts';
import { readNumpyArray } from './npy.ts';

/** The first rows decide: at most this many, with at most this many cells unless they are fewer than 5. */
const [ROWS_MAX, CELLS_MAX] = [200, 20_000];

function hasFarFirstRows(path: string, bytes: ByteReader, rules: OffsetRules): boolean {
  const { shape, raw, rows } = readNumpyArray(path, bytes);
  const [, columns = 0] = shape;
  if (raw !== undefined || shape.length !== 2) return false;
  const first: (readonly Cell[])[] = [];
  const maxRows = Math.max(5, Math.min(ROWS_MAX, CELLS_MAX / columns));
  for (const row of rows()) if (first.push(row) >= maxRows) break;
  return upTo(columns).some((column) => {
    const range = sampleColumn(first.length, (row) => Number(first[row]?.[column]));
    return range !== undefined && fitOffset(range, rules) !== undefined;
  });
}

/** False for any other file: the loader reports what is wrong with it. */
export const hasFarColumn = (path: string, rules: OffsetRules): boolean =>
  attempt(() => withBytes(path, (bytes) => hasFarFirstRows(path, bytes, rules))) ?? false;
