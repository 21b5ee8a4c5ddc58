// Prints some rows of predictions, and how to get the others.
import { printable } from '../../../base/printable.ts';
import type { Preview } from '../../../jobs/predict/preview.ts';
import { formatRowCount } from '../../../models/metrics/format.ts';
import { formatFittedTable, wrapText } from './text-layout.ts';

const isNumber = (cell = '') => Number.isFinite(Number(cell.replace(/%$/, '')));

/** `rows`: total number of predicted rows, shown or not. */
export function formatPreview({ columns, rows: shown, by }: Preview, rows: number, width: number) {
  const isText = (i: number) => i === 0 || !shown.every((cells) => isNumber(cells[i]));
  const leftAligned = new Set([...columns.keys()].filter(isText));
  const table = [columns, ...shown].map((cells) => cells.map(printable));
  const portion = `${shown.length} of ${formatRowCount(rows)}`;
  const which =
    by === undefined
      ? `the first ${portion}`
      : `the ${portion} with the highest probability of "${printable(by)}"`;
  const add = 'Add --as csv --out predictions.csv';
  const note =
    rows > shown.length ? `Showing ${which}. ${add} to save all.` : `${add} to save them.`;
  return `${formatFittedTable(table, { width, leftAligned })}\n${wrapText(note, width)}\n`;
}
