// Formats kernel measurements as text and tables.
import { maxBy } from '../../base/lists.ts';
import type { Work } from '../../engine/wasm/trace-analysis.ts';
import type { Cause, Limit } from './roofline.ts';

/** Three significant digits, or the whole integer part of a larger number. */
export function formatSignificant(value: number): string {
  // Avoid exponents: toPrecision(3) would give 1.00e+3 for 999.7, and 1.00e-7 for 0.0000001.
  if (value >= 999.5) return value.toFixed(0);
  return value < 1e-6 ? '0.00' : value.toPrecision(3);
}

/** Formats a data size in binary units, as cache sizes are given. */
export const formatDataSize = (bytes: number): string =>
  bytes < 2 ** 20 ? `${Math.round(bytes / 2 ** 10)} KiB` : `${Math.round(bytes / 2 ** 20)} MiB`;

/** Formats rows as a table. The last `textColumns` columns are aligned left, all others right. */
export function formatColumns(rows: readonly (readonly string[])[], textColumns: number): string {
  const widths = rows[0]!.map((_, i) => maxBy(rows, (row) => row[i]!.length));
  const lines = rows.map((row) => {
    const cells = row.map((cell, i) =>
      i >= row.length - textColumns ? cell.padEnd(widths[i]!) : cell.padStart(widths[i]!),
    );
    return `  ${cells.join('   ').trimEnd()}\n`;
  });
  return lines.join('');
}

/** Formats a limit as `93 % bandwidth`: the best possible time over the measured time, and the limiting resource. */
export const formatLimit = ({ share, by }: Limit | Cause): string =>
  `${Math.min(100, 100 * share).toFixed(0)}% ${by}`;

/** The rates of a kernel in GB/s and GFLOP/s; blank without such work. */
export const formatRates = (work: Work | undefined, ns: number): readonly string[] =>
  [work?.bytes ?? 0, work?.operations ?? 0].map((amount) =>
    amount > 0 ? formatSignificant(amount / ns) : '',
  );
