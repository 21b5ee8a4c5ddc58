// Prints some rows of predictions, and how to get the others.
import { printable } from '../../../base/printable.ts';
import type { Glance } from '../../../jobs/glance.ts';
import { rowsText } from '../../../models/metrics/words.ts';
import { fittedText, wrapped } from './aligned.ts';

const isNumber = (cell = '') => Number.isFinite(Number(cell.replace(/ %$/, '')));

/** `rows`: total number of predicted rows, shown or not. */
export function glanceText({ columns, rows: shown, by }: Glance, rows: number, width: number) {
  const isText = (i: number) => i === 0 || !shown.every((cells) => isNumber(cells[i]));
  const left = new Set([...columns.keys()].filter(isText));
  const table = [columns, ...shown].map((cells) => cells.map(printable));
  const some = `${shown.length} of ${rowsText(rows)}`;
  const which =
    by === undefined ? `the first ${some}` : `the ${some} likeliest to be "${printable(by)}"`;
  const add = 'Add --as csv --out predictions.csv';
  const note =
    rows > shown.length ? `These are ${which}. ${add} for all of them.` : `${add} to save them.`;
  return `${fittedText(table, { width, left })}\n${wrapped(note, width)}\n`;
}
