// A row that the model cannot read costs only its own prediction: it gets a blank line, and the result reports it.
import { SystemError } from '../../base/errors.ts';
import {
  listInvalidRows,
  reportInvalidRows,
  type InvalidRowReport,
} from '../../base/invalid-rows.ts';
import { countRecords, type Dataset } from '../../engine/dataset/dataset.ts';

const findInvalid = (data: Dataset) => (data.kind === 'samples' ? data.invalidRows : undefined);

/** A cell for each of the `count` rows from `first` on, which is 1 for an invalid one. Undefined if all are valid. */
export function flagInvalidRows(data: Dataset, first: number, count: number) {
  const rows = listInvalidRows(findInvalid(data), first, count);
  if (rows.length === 0) return undefined;
  const flags = new Int32Array(count);
  for (const row of rows) flags[row] = 1;
  return flags;
}

export const reportInvalid = (data: Dataset): InvalidRowReport =>
  reportInvalidRows(findInvalid(data), countRecords(data));

/** An output without any prediction must not replace an earlier one. @throws ERR_DATA if all `rows` are invalid */
export function checkSomeValid({ count, errors: [first] }: InvalidRowReport, rows: number): void {
  if (first !== undefined && count === rows) throw new SystemError('ERR_DATA', first);
}

/** The field of a result. */
export const pickInvalidRows = (invalidRows: InvalidRowReport) =>
  invalidRows.count > 0 && { invalidRows };
