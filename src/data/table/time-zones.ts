// Chooses the time zone of a date column from the offsets of its texts, and lists a zone's offsets for the kernel.
// cells/zones.ts has the rules by which the zone is applied.
import { attempt } from '../../base/attempt.ts';
import { configError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { upTo } from '../../base/lists.ts';
import type { CellFormat } from '../../engine/dataset/schema.ts';
import { findZoneMinutes, parseDate } from '../cells/dates.ts';
import { formatOffset } from '../cells/local-dates.ts';
import { createOffsetLookup, DAY_MINUTES, LAST_MINUTE } from '../cells/zones.ts';
import type { ColumnStats } from './column-stats.ts';
import type { TypeInference } from './column-type.ts';
import { computeDateRange } from './derived-features.ts';
import { formatColumnName } from './names.ts';

/** The value of `--time-zone` that takes the weekday and hour of each text in its own offset. */
const AS_WRITTEN = 'as-written';

/** Zones with daylight saving time, by their standard offset in minutes. */
const zonesByOffset: Readonly<Record<number, readonly string[]>> = {
  [-540]: ['America/Anchorage'],
  [-480]: ['America/Los_Angeles'],
  [-420]: ['America/Denver'],
  [-360]: ['America/Chicago'],
  [-300]: ['America/New_York'],
  [-240]: ['America/Halifax', 'America/Santiago'],
  [-210]: ['America/St_Johns'],
  [-180]: ['America/Sao_Paulo'],
  [-60]: ['Atlantic/Azores'],
  0: ['Europe/London'],
  60: ['Europe/Berlin'],
  120: ['Europe/Athens', 'Asia/Jerusalem'],
  180: ['Europe/Moscow'],
  210: ['Asia/Tehran'],
  570: ['Australia/Adelaide'],
  600: ['Australia/Sydney'],
  720: ['Pacific/Auckland'],
};

/** Bits of `zoneBits` for whole hours, from UTC−12 on. The next four are for 0, 15, 30 and 45 more minutes. */
const HOUR_BITS = 28;

/** The offsets of a column's texts in minutes, ascending. */
function listOffsets({ zoneBits }: ColumnStats): readonly number[] {
  const listBits = (from: number, count: number) =>
    upTo(count).filter((bit) => (zoneBits >>> (from + bit)) & 1);
  const quarters = listBits(HOUR_BITS, 4);
  return listBits(0, HOUR_BITS).flatMap((hour) => quarters.map((k) => 60 * (hour - 12) + 15 * k));
}

/** The zone that has these offsets, and agrees with the column's first text; undefined if there is none. */
function findZone(column: ColumnStats, { dayFirst = true }: CellFormat): string | undefined {
  const [standard = 0, summer, other] = listOffsets(column);
  if (summer === undefined) return formatOffset(standard);
  if (other !== undefined || summer !== standard + 60) return undefined;
  const text = column.odd?.text ?? '';
  const minute = Math.floor(parseDate(text, { dayFirst }) * DAY_MINUTES);
  const offset = findZoneMinutes(text);
  return zonesByOffset[standard]?.find(
    (zone) => Number.isNaN(minute + offset) || createOffsetLookup(zone)(minute) === offset,
  );
}

/** @throws ERR_CONFIG */
export function checkTimeZone(zone: string | undefined): void {
  if (zone === undefined || zone === AS_WRITTEN) return;
  if (zone !== '' && attempt(() => createOffsetLookup(zone)) !== undefined) return;
  const rule = msg`--time-zone must be a name such as Europe/Berlin, an offset such as +05:30, UTC or ${AS_WRITTEN}`;
  throw configError(rule, `"${zone}"`);
}

/** Adds the time zone to the type of a date column. `requested`: the value of `--time-zone`. */
export function addTimeZone(
  inferred: TypeInference,
  column: ColumnStats,
  requested: string | undefined,
): TypeInference {
  const { type, doubts } = inferred;
  if (type.kind !== 'date' || requested === AS_WRITTEN) return inferred;
  const found = findZone(column, type.form);
  const isCalendar = found === 'UTC' && !computeDateRange(column, type.form).hasTimes;
  // Midnight in UTC is a calendar date, too. The requested zone must not move it to the day before.
  const zone = isCalendar ? 'UTC' : (requested ?? found ?? 'UTC');
  const form = { ...type.form, zone, ...(isCalendar && { calendar: true as const }) };
  const problem = `${formatColumnName(column)} has times of several zones, and its weekday and hour are taken in UTC`;
  const warning = msg`${problem}; choose another zone with --time-zone, or keep each local time with --time-zone ${AS_WRITTEN}`;
  const isMixed = found === undefined && requested === undefined;
  return { ...inferred, type: { ...type, form }, doubts: isMixed ? [...doubts, warning] : doubts };
}

/** No zone has changed its offset twice within this time. */
const STEP_MINUTES = 14 * DAY_MINUTES;
const transitionsByZone = new Map<string, readonly number[]>();

/** Pairs of a minute since 1970 and the zone's offset from then on, ascending. */
export function listTransitions(zone: string): readonly number[] {
  const known = transitionsByZone.get(zone);
  if (known !== undefined) return known;
  const findOffset = createOffsetLookup(zone);
  const pairs = [0, findOffset(0)];
  for (let from = 0; from < LAST_MINUTE; from += STEP_MINUTES) {
    let [before, after] = [from, from + STEP_MINUTES];
    const [offset, next] = [pairs.at(-1)!, findOffset(after)];
    if (next === offset) continue;
    while (after - before > 1) {
      const middle = Math.floor((before + after) / 2);
      if (findOffset(middle) === offset) before = middle;
      else after = middle;
    }
    pairs.push(after, next);
  }
  transitionsByZone.set(zone, pairs);
  return pairs;
}
