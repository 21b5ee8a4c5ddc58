// Numbers in the page's style: short, with a non-breaking space before the unit.
import { formatBytes } from '../../../base/format.ts';
import { formatCount } from '../../../models/metrics/format.ts';

const space = '\u00a0';

/** Three or four significant digits: 0.3100, 1,192,000, 2.0e-7. */
export function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return String(value);
  const size = Math.abs(value);
  if (size === 0) return '0';
  if (size < 1e-4) return value.toExponential(1).replace('-', '−');
  // Round before comparing with 1000: at three digits, 999.7 becomes 1,000.
  const digits = size >= 100 || size < 0.01 ? 3 : 4;
  if (Number(size.toPrecision(digits)) >= 1000) {
    return formatInteger(Number(value.toPrecision(4))).replace('-', '−');
  }
  return value.toPrecision(digits).replace('-', '−');
}

export const fileName = (path: string): string => path.split(/[\\/]/).at(-1) ?? path;

/** Avoids `toLocaleString` where it can: its first call loads locale data, which would slow the start of every training. */
export const formatInteger = (value: number): string =>
  Math.abs(value) < 1e21 ? formatCount(value) : value.toLocaleString('en');

/** 38%, 2.4%, 0.03%. */
export function formatPercent(part: number): string {
  const percent = 100 * part;
  const digits = percent >= 9.95 || percent === 0 ? 0 : percent >= 0.095 ? 1 : 2;
  return `${percent.toFixed(digits)}%`;
}

export const formatByteSize = (count: number): string =>
  formatBytes(Math.round(count)).replace(' ', space);

/** 0.27 ms, 340 ms, 12.3 s, 4 min 10 s, 3 h 5 min. */
export function formatTimeSpan(seconds: number): string {
  if (seconds > 0 && seconds < 0.01) return `${Number((1000 * seconds).toPrecision(2))}${space}ms`;
  if (seconds < 0.9995) return `${Math.round(1000 * seconds)}${space}ms`;
  if (seconds < 59.95) return `${seconds.toFixed(1)}${space}s`;
  const total = Math.round(seconds);
  const [hours, minutes] = [Math.floor(total / 3600), Math.floor(total / 60) % 60];
  if (hours === 0) return `${minutes}${space}min ${total % 60}${space}s`;
  return `${hours}${space}h ${minutes}${space}min`;
}
