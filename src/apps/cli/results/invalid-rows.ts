// Tells of the rows that `predict` has left blank.
import { exitCodeOf } from '../../../base/errors.ts';
import { formatInvalidRows, type InvalidRowReport } from '../../../base/invalid-rows.ts';
import { formatMessage, msg, omitCells, type Message } from '../../../base/message.ts';

export const describeInvalidRows = (report: InvalidRowReport, rows: number): Message =>
  msg`${formatInvalidRows(report, rows)}\ncorrect these rows, or name the texts that mean a missing value in --missing-values`;

/** The fields of the final event of `--json`. Like its errors, they quote no cells. */
export const toInvalidRowFields = ({ count, errors }: InvalidRowReport) => ({
  invalidRows: { count, errors: errors.map((error) => formatMessage(omitCells(error))) },
  exitCode: exitCodeOf('ERR_DATA'),
});
