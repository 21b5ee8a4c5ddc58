// Number formats of a workbook (ECMA-376 part 1, 18.8.30 and 18.8.31): which numbers are dates, times and durations.

/**
 * How a number is displayed. `time` is a time of day, `elapsed` has a unit without a limit, as in [h]:mm, and `span` has
 * neither a date nor that unit, as in mm:ss or d hh:mm.
 */
export type DisplayFormat = 'number' | 'date' | 'time' | 'span' | 'elapsed';

/**
 * Ranges of built-in formats, which a file names only by their id. Those from 27 on are East Asian, and from 71 on Thai.
 * An id that is a date in some languages and a time in others is a `time` here, which keeps a date too.
 */
const builtIn: readonly (readonly [first: number, last: number, display: DisplayFormat])[] = [
  [14, 17, 'date'],
  [18, 21, 'time'],
  [22, 22, 'date'],
  [27, 31, 'date'],
  [32, 35, 'time'],
  [36, 36, 'date'],
  [45, 45, 'span'],
  [46, 46, 'elapsed'],
  [47, 47, 'span'],
  [50, 51, 'date'],
  [52, 53, 'time'],
  [54, 54, 'date'],
  [55, 56, 'time'],
  [57, 58, 'date'],
  [71, 74, 'date'],
  [75, 76, 'time'],
  [77, 77, 'date'],
  [78, 78, 'span'],
  [79, 79, 'elapsed'],
  [80, 80, 'span'],
  [81, 81, 'date'],
];

/** Quoted and escaped text, padding, and brackets with a color, a condition, a currency or a language. */
const LITERALS = /"[^"]*"|[\\_*].|\[(?!h+\]|m+\]|s+\])[^[\]]*\]/g;

/** The Thai letters for day, month, year, hour, minute and second, and the letters that they stand for. */
const THAI = { letters: 'วดปชนท', latin: 'dmyhms' };

/** `codes`: a section of a pattern, without its literals. Undefined if it displays no value. */
function classifySection(codes: string): DisplayFormat | undefined {
  if (/\[[hms]/.test(codes)) return 'elapsed';
  if (codes.includes('yy')) return 'date';
  // Beside digits, letters are a unit without quotes, as in `0.0 days`.
  const hasDigits = /[0#?]/.test(codes.replace(/s[.,]0+/, 's')) && !/h:m|m:s/.test(codes);
  if (hasDigits || /general|standard|g\/|@/.test(codes)) return 'number';
  if (/y|mmm/.test(codes)) return 'date';
  if (/[hs]/.test(codes)) return codes.includes('h') && !codes.includes('d') ? 'time' : 'span';
  // Also the year of an era, the Buddhist year, and the Japanese day of the week.
  return /[dme]|bb|aaa/.test(codes) ? 'date' : undefined;
}

/** Classifies a number format by its pattern or, if it has none, by its built-in id. */
export function classifyFormat(id: number, pattern: string | undefined): DisplayFormat {
  if (!pattern) return builtIn.find(([first, last]) => first <= id && id <= last)?.[2] ?? 'number';
  const sections = pattern
    .toLowerCase()
    .replace(/[ก-ฮ]/g, (letter) => THAI.latin[THAI.letters.indexOf(letter)] ?? letter)
    .replace(LITERALS, '')
    .split(';')
    .flatMap((codes) => classifySection(codes) ?? []);
  if (sections[0] === 'number') return 'number';
  // Conditions may choose a section by the value, as in [<1]h:mm;[h]:mm. Each of these also suits the values of the next.
  const displays = ['elapsed', 'span', 'time', 'date'] as const;
  return displays.find((display) => sections.includes(display)) ?? 'number';
}
