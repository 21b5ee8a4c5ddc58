// Parses times of day and durations as hours: 14:30 · 2:30 PM · 36:10:00.5 · 1h 20m · PT1H20M · 2 days 03:00:00, by
// the same rules as for files: assembly/parse/times.ts.
import { TEXT_LENGTH } from './numbers.ts';

const CLOCK = /^(\d{1,6}):(\d\d)(?!\d)(?::(\d\d)(?!\d)|(?!:))(?:[.,](\d+)|(?![.,])) *(.*)$/s;
const PART = /^(\d{1,6}(?!\d)(?:[.,]\d+)?) *([a-z]+)/i;
const UNITS = [
  [168, /^w(eeks?)?$/i],
  [24, /^d(ays?)?$/i],
  [1, /^(h(rs?|ours?)?|std)$/i],
  [1 / 60, /^m(in(ute)?s?)?$/i],
  [1 / 3600, /^s(ec(ond)?s?)?$/i],
] as const;

/** Hours to add for am and pm; NaN for another word. */
const halfOf = (word: string) =>
  /^(am|a\.m\.)$/i.test(word) ? 0 : /^(pm|p\.m\.)$/i.test(word) ? 12 : NaN;

/** Converts a time with colons to hours: 14:30, 2:30 PM, 36:10:00.5. */
function clockHours(text: string, minutesFirst: boolean): number {
  const [, first, minutes, seconds, share, half = ''] = CLOCK.exec(text) ?? [];
  const [a, b, c] = [Number(first), Number(minutes), Number(seconds ?? 0)];
  const fraction = Number(`0.${share ?? 0}`);
  if (!(b <= 59 && c <= 60)) return NaN;
  // Only seconds can have a fraction, so 12:30.5 is minutes and seconds.
  if (seconds === undefined && (minutesFirst || share !== undefined)) {
    return (a * 60 + b + fraction) / 3600;
  }
  const hours = a + (b * 60 + c + fraction) / 3600;
  if (half === '') return hours;
  return a >= 1 && a <= 12 ? hours + halfOf(half) - (a === 12 ? 12 : 0) : NaN;
}

/** NaN if the text is not a time. 59:30 is hours and minutes, or with `minutesFirst` minutes and seconds. */
export function hoursOf(text: string, minutesFirst: boolean): number {
  if (text.length > TEXT_LENGTH) return NaN;
  const [, minus, period, whole = ''] = /^(-?)(p?)(.*)$/is.exec(text) ?? [];
  const sign = minus === '' ? 1 : -1;
  const isPeriod = period !== '';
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
    if (/^\d+:/.test(rest)) return sign * (hours + clockHours(rest, minutesFirst && parts === 0));
    const [found, number = '', letters = ''] = PART.exec(rest) ?? [];
    if (found === undefined) return NaN;
    const value = Number(number.replace(',', '.'));
    const half = halfOf(letters);
    if (half >= 0 && !isPeriod && parts === 0 && value >= 1 && value <= 12) {
      return found === rest && !/[.,]/.test(number) ? (value % 12) + half : NaN;
    }
    // In an ISO 8601 duration such as P1DT2H, each unit is a single letter.
    const word = isPeriod ? letters.charAt(0) : letters;
    const [unit = NaN] = UNITS.find(([, name]) => name.test(word)) ?? [];
    if (Number.isNaN(unit) || (!hasTime && unit < 1)) return NaN;
    hours += value * unit;
    rest = rest.slice(found.length - letters.length + word.length).replace(/^\./, '');
    parts += 1;
  }
}
