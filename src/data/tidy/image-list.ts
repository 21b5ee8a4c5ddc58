// Finds the titles and notes of a table that lists images: leading and trailing lines with one cell that is no image.
import { msg } from '../../base/message.ts';
import { formatTidyNote, quoteLine } from './findings.ts';

/** Undefined if there are none. */
export function trimImageList<Row extends { readonly cells: readonly string[] }>(
  all: readonly Row[],
  isImage: (cell: string) => boolean,
) {
  const isWide = ({ cells }: Row) => cells.filter((cell) => cell !== '').length > 1;
  if (!all.some(isWide)) return undefined;
  const isRow = (row: Row) => isWide(row) || row.cells.some(isImage);
  const [first, last] = [all.findIndex(isRow), all.findLastIndex(isRow) + 1];
  const example = all[first > 0 ? 0 : last]?.cells.join('');
  if (example === undefined) return undefined;
  const note = msg`skipped lines above or below the table, such as ${quoteLine(example)}`;
  return { rows: all.slice(first, last), note: formatTidyNote(note) };
}
