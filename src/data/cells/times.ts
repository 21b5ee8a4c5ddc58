// Parses times of day and durations as hours: 14:30 · 2:30 PM · 36:10:00.5 · 1h 20m · PT1H20M · 2 days 03:00:00, by
// the same rules as for files: assembly/parse/times.ts.
import { MAX_CELL_LENGTH } from './numbers.ts';

const CLOCK = /^(\d{1,6}):(\d\d)(?!\d)(?::(\d\d)(?!\d)|(?!:))(?:[.,](\d+)|(?![.,])) *(.*)/s;
const PART = /^(\d{1,6}(?!\d)(?:[.,]\d+)?) *([a-z]+)/i;
const UNITS = [
  [168, /^w(eeks?)?$/i],
  [24, /^d(ays?)?$/i],
  [1, /^(h(rs?|ours?)?|std)$/i],
  [1 / 60, /^m(in(ute)?s?)?$/i],
  [1 / 3600, /^s(ec(ond)?s?)?$/i],
] as const;

/** Hours to add for am and pm; NaN for another word. */
const meridiemHours = (word: string) =>
  /^(am|a\.m\.)$/i.test(word) ? 0 : /^(pm|p\.m\.)$/i.test(word) ? 12 : NaN;

/** Converts a time with colons to hours: 14:30, 2:30 PM, 36:10:00.5. */
function parseClockHours(text: string, minutesFirst: boolean): number {
  const [, first, minutes, seconds, decimals, meridiem = ''] = CLOCK.exec(text) ?? [];
  const [a, b, c] = [Number(first), Number(minutes), Number(seconds ?? 0)];
  const fraction = Number(`0.${decimals ?? 0}`);
  if (!(b <= 59 && c <= 60)) return NaN;
  // Only seconds can have a fraction, so 12:30.5 is minutes and seconds.
  if (seconds === undefined && (minutesFirst || decimals !== undefined)) {
    return (a * 60 + b + fraction) / 3600;
  }
  const hours = a + (b * 60 + c + fraction) / 3600;
  if (meridiem === '') return hours;
  return a >= 1 && a <= 12 ? hours + meridiemHours(meridiem) - (a === 12 ? 12 : 0) : NaN;
}

/**
 * NaN if the text is not a time. 59:30 is hours and minutes, or with `minutesFirst` minutes and seconds. A leading minus
 * applies to all parts, but only to the first one in `-1 days +23:00:00` and in Python's `-1 day, 23:00:00`.
 */
export function parseHours(text: string, minutesFirst: boolean): number {
  if (text.length > MAX_CELL_LENGTH) return NaN;
  const [, minus, period, whole = ''] = /^(-?)(p?)(.*)$/is.exec(text) ?? [];
  const isPeriod = period !== '';
  const hasOwnSigns = !isPeriod && / [+-]|, *\d+:/.test(whole);
  const sign = minus === '' || hasOwnSigns ? 1 : -1;
  let hasTime = !isPeriod;
  let hours = 0;
  let parts = 0;
  let rest = whole;
  for (;;) {
    rest = rest.replace(parts > 0 ? /^[ ,]+/ : /^ +/, '');
    if (isPeriod && /^t/i.test(rest)) {
      hasTime = true;
      rest = rest.slice(1);
      continue;
    }
    if (rest === '') return parts === 0 ? NaN : sign * hours;
    const own =
      (isPeriod || (hasOwnSigns && parts > 0)) && /^[+-]/.test(rest) ? rest.charAt(0) : '';
    const factor = (parts === 0 && hasOwnSigns ? minus : own) === '-' ? -1 : 1;
    rest = rest.slice(own.length);
    if (/^\d+:/.test(rest))
      return sign * (hours + factor * parseClockHours(rest, minutesFirst && parts === 0));
    const [match, number = '', letters = ''] = PART.exec(rest) ?? [];
    if (match === undefined) return NaN;
    const value = Number(number.replace(',', '.'));
    const meridiem = meridiemHours(letters);
    if (meridiem >= 0 && !isPeriod && parts === 0 && value >= 1 && value <= 12) {
      return match === rest && !/[.,]/.test(number) ? (value % 12) + meridiem : NaN;
    }
    // In an ISO 8601 duration such as P1DT2H, each unit is a single letter.
    const word = isPeriod ? letters.charAt(0) : letters;
    const [unit = NaN] = UNITS.find(([, name]) => name.test(word)) ?? [];
    if (Number.isNaN(unit) || (!hasTime && unit < 1)) return NaN;
    hours += factor * value * unit;
    rest = rest.slice(match.length - letters.length + word.length).replace(/^\./, '');
    parts += 1;
  }
}
