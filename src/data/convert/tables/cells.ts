// Formats cells as CSV that the parsers can read directly: NFC, a decimal point, ISO 8601 dates, and no line breaks.
import { isDate } from '../../../base/built-ins.ts';
import { DAY_MS } from '../../../base/format-day.ts';

/** A value in a table. null, undefined, NaN and '' are missing values. */
export type Cell = string | number | bigint | boolean | Date | null | undefined;

/** 2021-03-04, or 2021-03-04 12:30:00 when it has a time of day. */
export function formatDateCell(date: Date): string {
  const ms = date.getTime();
  if (Number.isNaN(ms)) return '';
  const text = date.toISOString();
  if (ms % DAY_MS === 0) return text.slice(0, -14);
  return text.slice(0, ms % 1000 === 0 ? -5 : -1).replace('T', ' ');
}

/** A time of day, or a duration of any length: 08:15:00, 30:00:00.500. */
export function formatTimeCell(ms: number): string {
  if (!Number.isFinite(ms)) return '';
  const whole = Math.floor(Math.abs(ms));
  const parts = [whole / 3_600_000, (whole / 60_000) % 60, (whole / 1000) % 60];
  const text = parts.map((part) => String(Math.floor(part)).padStart(2, '0')).join(':');
  const fraction = whole % 1000 === 0 ? '' : `.${String(whole % 1000).padStart(3, '0')}`;
  return `${ms < 0 ? '-' : ''}${text}${fraction}`;
}

/** Formats a cell without quoting. `decimal`: the decimal separator that the reader expects. */
export function formatPlainCell(cell: Cell, decimal: ',' | '.'): string {
  if (cell === null || cell === undefined) return '';
  if (typeof cell === 'string') return cell.normalize('NFC').replace(/\r\n|[\r\n]/g, ' ');
  if (isDate(cell)) return formatDateCell(cell);
  if (typeof cell !== 'number') return String(cell);
  if (!Number.isFinite(cell)) return '';
  return decimal === '.' ? String(cell) : String(cell).replace('.', decimal);
}

/** 1.234 becomes 1.2340, which a column with decimal commas cannot take for 1234. */
export const padFraction = (number: string): string =>
  number.replace(/^-?[1-9]\d{0,2}\.\d{3}$/, '$&0');

/** Formats a cell, quoted if it has a comma, a quote or outer whitespace, or starts with a comment sign. */
function formatCsvCell(cell: Cell): string {
  const text = formatPlainCell(cell, '.');
  if (typeof cell !== 'string') return text;
  return /^[#\s%]|[",]|\s$/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** Formats a row, without a line end. A single empty cell is written as "", because an empty line would be skipped. */
export function formatCsvRow(
  cells: readonly Cell[],
  formatNumber: (cell: number) => string = formatCsvCell,
): string {
  const line = cells
    .map((cell) => (typeof cell === 'number' ? formatNumber(cell) : formatCsvCell(cell)))
    .join(',');
  return line === '' ? '""' : line;
}
