// Converts instants to the wall-clock time of a column's time zone, by the rules of src/data/cells/zones.ts.
//
//   zone   0 i32 1 for a column of calendar dates   4 i32 count   8 … count × {i32 minute since 1970, i32 offset from then on}
import { findZoneMinutes } from './dates';
import { countDigits } from './letters';

const DAY_MS: f64 = 86400000;
const MINUTE_MS: f64 = 60000;

/** The zone's offset from UTC in minutes. Times before the first transition get its offset. */
function findOffset(zone: usize, minute: f64): f64 {
  let low = 0, high = load<i32>(zone, 4);
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if (<f64>load<i32>(zone + (<usize>middle << 3), 8) <= minute) low = middle;
    else high = middle;
  }
  return <f64>load<i32>(zone + (<usize>low << 3), 12);
}

/** Converts an instant, in days since 1970, to wall-clock days. `own`: the offset in minutes that it was written with. */
export function shiftInstant(days: f64, own: f64, zone: usize): f64 {
  const ms = floor(days * DAY_MS + 0.5), local = (ms + own * MINUTE_MS) / DAY_MS;
  if (load<i32>(zone) != 0 && local == floor(local)) return local;
  return (ms + findOffset(zone, floor(ms / MINUTE_MS)) * MINUTE_MS) / DAY_MS;
}

/** Converts the days that the text [at, end) was parsed to. A text without a zone is wall-clock time already. */
export function shiftToZone(days: f64, at: usize, end: usize, zone: usize): f64 {
  const digits = countDigits(at, end), isUnixTime = digits >= 9 && !(digits == 14 && end - at == 14);
  const own = isUnixTime ? 0 : findZoneMinutes(at, end);
  return own == own ? shiftInstant(days, own, zone) : days;
}

/** What `encodeZoneBits` gives for UTC. */
export const UTC_BITS: i32 = (1 << 12) | (1 << 28);

/** Bits for the offset of the text [at, end): one of 28 for its hours from −12 on, one of 4 for its quarter. 0: none. */
export function encodeZoneBits(at: usize, end: usize): i32 {
  const minutes = findZoneMinutes(at, end);
  if (minutes != minutes) return 0;
  const quarters = max(<i32>minutes + 720, 0) / 15;
  return (1 << (quarters >> 2)) | (1 << (28 + (quarters & 3)));
}
