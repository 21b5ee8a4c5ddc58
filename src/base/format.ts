// Numbers as people read them.
import { maxBy } from './lists.ts';
import stringWidth from 'fast-string-width';

/** 6 significant digits, without trailing zeros. */
export function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return String(value);
  return String(Number(value.toPrecision(6)));
}

export function formatBytes(bytes: number): string {
  const units = ['B', 'kB', 'MB', 'GB', 'TB'];
  let value = bytes;
  let unit = 0;
  while (value >= 1000 && unit < units.length - 1) {
    value /= 1000;
    unit += 1;
  }
  return `${unit === 0 ? value : value.toFixed(1)} ${units[unit] ?? ''}`;
}

export function formatSeconds(seconds: number): string {
  return seconds < 10 ? `${seconds.toFixed(2)} s` : `${seconds.toFixed(1)} s`;
}

export function formatPercent(fraction: number): string {
  return `${(100 * fraction).toFixed(2)}%`;
}

/** True if a metric of this name is a fraction, which reads better as a percentage. */
function isFractionMetric(name: string): boolean {
  return /(accuracy|precision|recall|errorrate|error-rate)$/i.test(name);
}

/** Display name of a metric. `meanDistance` is really a mean squared distance, but its name is public API. */
export const metricLabel = (name: string): string =>
  name === 'meanDistance' ? 'meanSquaredDistance' : name;

export function formatMetric(name: string, value: number): string {
  return isFractionMetric(name) && value >= 0 && value <= 1
    ? formatPercent(value)
    : formatNumber(value);
}

/** Number of columns that a text takes in a terminal. */
export const textWidth = (text: string): number => stringWidth(text);

/** `padEnd` by the columns of a terminal. */
export const padText = (text: string, width: number): string =>
  text + ' '.repeat(Math.max(0, width - textWidth(text)));

/** Lines with aligned columns. Columns in `left` (by default the first) are left-aligned, the others right-aligned. */
export function alignColumns(
  rows: readonly (readonly string[])[],
  left: ReadonlySet<number> = new Set([0]),
): readonly string[] {
  const widths = (rows[0] ?? []).map((_, i) => maxBy(rows, (row) => textWidth(row[i] ?? '')));
  const padded = (cell: string, i: number) => {
    const blanks = ' '.repeat(widths[i]! - textWidth(cell));
    return left.has(i) ? cell + blanks : blanks + cell;
  };
  return rows.map((row) => row.map(padded).join('  ').trimEnd());
}

/** Aligned columns, indented. */
export const formatTable = (...table: Parameters<typeof alignColumns>): string =>
  alignColumns(...table)
    .map((line) => `  ${line}\n`)
    .join('');

/** Quotes an argument for PowerShell and cmd, or for other shells. */
export function quoteArgument(argument: string, windows: boolean): string {
  // Use double quotes on Windows: file names cannot contain them, and cmd does not support single quotes.
  if (windows) return /^[\w+=:./\\~-]+$/.test(argument) ? argument : `"${argument}"`;
  return /^[\w@%+=:,./~-]+$/.test(argument) ? argument : `'${argument.replaceAll("'", `'\\''`)}'`;
}

/** Quotes an argument for the shells of this machine. */
export const quoteForShell = (argument: string): string =>
  quoteArgument(argument, process.platform === 'win32');
