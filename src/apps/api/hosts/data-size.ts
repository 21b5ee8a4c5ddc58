// Rough sizes of a job's data, from which the queue knows whether the job may overtake others.
import { statSync } from 'node:fs';
import { attempt } from '../../../base/attempt.ts';
import { sumBy } from '../../../base/lists.ts';
import { isPlain } from '../../../data/cells/records.ts';
import { isList } from '../../../data/cells/values.ts';
import { countStoredNumbers, type Numbers } from '../inputs/matrix.ts';
import { isMatrix } from '../inputs/rows.ts';
import { isDataTable } from '../tables/data-table.ts';

/** A list is judged by its first row or text. */
function countCells(data: object): number | undefined {
  if (isDataTable(data)) return data.shape[0] * data.shape[1];
  if (Array.isArray(data) && typeof data[0] === 'string') return data.length * data[0].length;
  // It throws for what only other models read, such as columns of ratings.
  if (attempt(() => isMatrix(data))) return countStoredNumbers(data as Numbers);
  if (Array.isArray(data)) return data.length * Object.keys(data[0] as object).length;
  const fields = isPlain(data) ? Object.values(Object.getOwnPropertyDescriptors(data)) : [];
  const columns = fields.map(({ value }) => value as unknown).filter(isList);
  return columns.length > 0 ? sumBy(columns, ({ length }) => length) : undefined;
}

/** Undefined for a stream, and for invalid data, which its reader reports. */
export function estimateDataBytes(data: unknown): number | undefined {
  const cells = attempt(() => countCells(data as object));
  return cells === undefined ? undefined : 4 * cells;
}

/** Undefined unless all paths are local files. */
export function measureFileBytes(paths: readonly string[]): number | undefined {
  const files = paths.map((path) => attempt(() => statSync(path)));
  return files.every((file) => file?.isFile()) ? sumBy(files, (file) => file!.size) : undefined;
}
