// Number formats of a workbook: recognises dates and times.
import { formatDateCell, formatTimeCell } from './cells.ts';
import { DAY_MS } from '../../../base/format-day.ts';

/** How a number is displayed. A time wraps around after 24 hours; a duration does not. */
export type DisplayFormat = 'number' | 'date' | 'time' | 'duration';

/** Days from a workbook's epoch to 1970. The epoch is usually 1900, but 1904 in some macOS files. */
const EPOCH = { usual: 25_569, mac: 24_107 };
/** Serial number of 29 February 1900, which exists only in workbooks. Earlier dates need one day added. */
const LEAP = 60;

/** Built-in formats, identified by number. A file stores all other formats as pattern strings. */
const isDate = (id: number) =>
  (id >= 14 && id <= 17) ||
  id === 22 ||
  (id >= 27 && id <= 31) ||
  id === 36 ||
  (id >= 50 && id <= 58);
const isTime = (id: number) => (id >= 18 && id <= 21) || (id >= 32 && id <= 35);
const isDuration = (id: number) => id >= 45 && id <= 47;

/** Classifies a number format by its pattern or, if it has none, by its built-in id. */
export function classifyFormat(id: number, format: string | undefined): DisplayFormat {
  if (format === undefined) {
    if (isDate(id)) return 'date';
    return isTime(id) ? 'time' : isDuration(id) ? 'duration' : 'number';
  }
  // Quoted texts, colours and languages are not part of the pattern.
  const signs =
    format.replace(/"[^"]*"|\\.|_.|\*.|\[(?!h+\]|m+\]|s+\])[^[\]]*\]/gi, '').split(';')[0] ?? '';
  if (/general/i.test(signs)) return 'number';
  if (/[yd]|mmm/i.test(signs)) return 'date';
  if (/\[|^[^h]*s/i.test(signs)) return 'duration';
  if (/h/i.test(signs)) return 'time';
  return /m/i.test(signs) ? 'date' : 'number';
}

/** Formats a serial number of days as `display`. `mac`: the epoch is 1904. */
export function formatSerial(display: DisplayFormat, days: number, mac: boolean): string {
  if (display === 'number') return String(days);
  if (display === 'date') {
    const since = days - (mac ? EPOCH.mac : EPOCH.usual) + (!mac && days < LEAP ? 1 : 0);
    return formatDateCell(new Date(Math.round((since * DAY_MS) / 1000) * 1000));
  }
  const ms = Math.round(days * DAY_MS);
  return formatTimeCell(display === 'time' && ms >= 0 ? ms % DAY_MS : ms);
}
