// A Date is an instant, but a file may have a wall-clock time, or a time with an offset (zones.ts). The Dates of
// `readTable` remember that in a hidden property, so that a model reads them as it reads the file.
import { formatDateCell } from '../convert/tables/cells.ts';

const OFFSET = /* @__PURE__ */ Symbol.for('perpetuum.utcOffset');

type LocalDate = Date & { readonly [OFFSET]?: number };

/** `offset`: from UTC in minutes; NaN for a date or time without a zone, which `ms` gives as if in UTC. */
export const createLocalDate = (ms: number, offset: number): Date =>
  offset === 0 ? new Date(ms) : Object.defineProperty(new Date(ms), OFFSET, { value: offset });

export const copyLocalDate = (date: LocalDate): Date =>
  createLocalDate(date.getTime(), date[OFFSET] ?? 0);

export function formatOffset(minutes: number): string {
  const time = new Date(Math.abs(minutes) * 60_000).toISOString().slice(11, 16);
  return minutes === 0 ? 'UTC' : `${minutes < 0 ? '-' : '+'}${time}`;
}

/** Undefined for an ordinary Date. */
export function formatLocalDate(date: LocalDate): string | undefined {
  const offset = date[OFFSET];
  if (offset === undefined) return undefined;
  const local = new Date(date.getTime() + 60_000 * offset);
  return Number.isNaN(local.getTime())
    ? formatDateCell(date)
    : local.toISOString().replace('Z', formatOffset(offset));
}
