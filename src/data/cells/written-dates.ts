// Dates that the kernels do not read. TypeScript reads each distinct text of a column once (src/data/table/plan.ts).
//
//   [30/Apr/2023:23:34:31 +0200]   2023-04-30-23.34.31   30 avril 2023 à 23:34     other signs around the time
//   30 апреля 2023 г.              30 Nisan 2023         令和5年4月30日               other languages and calendars
//   2023Q2 · T2 2023               2023-W17              2023M04                   the first day of a period
import { parseDate, fullYear, type DateForm } from './dates.ts';

/** Languages with month names that month-names.ts lacks. No name means different months in two of these languages. */
const LANGUAGES = [
  'ru',
  'uk',
  'pl',
  'cs',
  'sk',
  'tr',
  'ro',
  'fi',
  'hu',
  'el',
  'bg',
  'sv',
  'da',
  'nb',
  'id',
];
const ENGLISH = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');
let months: ReadonlyMap<string, string> | undefined;

/** Maps month names in other languages to English. Includes the inflected forms that are used with a day. */
function buildMonthNames(): ReadonlyMap<string, string> {
  const names = new Map<string, string>();
  for (const language of LANGUAGES) {
    for (const month of ['long', 'short'] as const) {
      for (const day of ['numeric', undefined] as const) {
        const format = new Intl.DateTimeFormat(language, { month, day, timeZone: 'UTC' });
        for (const [i, name] of ENGLISH.entries()) {
          const parts = format.formatToParts(Date.UTC(2001, i, 4));
          const localName =
            parts.find(({ type }) => type === 'month')?.value.replace(/\.$/, '') ?? '';
          const key = localName.toLowerCase();
          if (/^\p{L}{3,}$/u.test(key) && !names.has(key)) names.set(key, name);
        }
      }
    }
  }
  return names;
}

/** Offsets that convert the year of a Japanese era to a Gregorian year. */
const ERAS: Readonly<Record<string, number>> = { 令和: 2018, 平成: 1988, 昭和: 1925 };

type Rewrite = readonly [form: RegExp, by: string | ((...groups: string[]) => string)];

const quarterStart = (year: string, quarter: string) =>
  `${fullYear(year)}-${3 * Number(quarter) - 2}`;

/** A day of an ISO week, by default the Monday. Week 1 has the 4th of January. */
function isoWeekDate(year: string, week: string, day: string): string {
  const fourth = new Date(Date.UTC(Number(year), 0, 4));
  const days = 7 * Number(week) - 6 - ((fourth.getUTCDay() + 6) % 7) + (Number(day) || 1) - 1;
  return new Date(Date.UTC(Number(year), 0, 3 + days)).toISOString().slice(0, 10);
}

const REWRITES: readonly Rewrite[] = [
  [/^\[([^\]]*)\]?$/, '$1'],
  [/^(\p{L}{3,}\.?) ?'(\d\d)$/u, (_, month = '', year = '') => `${month} ${fullYear(year)}`],
  // .NET dates: /Date(983664000000)/. The next rule strips Java's time zone names.
  [
    /^\/Date\((-?\d{1,15})(?:[+-]\d{4})?\)\/$/,
    (_, milliseconds) => new Date(Number(milliseconds)).toISOString(),
  ],
  [/ [A-Z][a-z]+(?:\/[\w+-]+)+$|\[[A-Z][\w+\-/:]*\]$/, ''],
  [
    /^(?:(?:19|20)\d\d_\d\d?_\d\d?|\d\d?_\d\d?_(?:19|20)\d\d)(?!\d)/,
    (date) => date.replaceAll('_', '-'),
  ],
  // Cameras write 2023:04:30, and a weekday may follow the date: 2023/4/30(日).
  [/^(\d{4}):(\d\d):(\d\d)(?!:)/, '$1-$2-$3'],
  [/(?<! ) *\((?:\p{L}+\.?|[ -]*)\)(?= |$)/u, ''],
  [
    /^(令和|平成|昭和)(\d+|元)/,
    (_, era = '', year = '') => String(ERAS[era]! + (Number(year) || 1)),
  ],
  [
    /^((?:19|20)\d\d)[ -]?[QT]([1-4])$/i,
    (_, year = '', quarter = '') => quarterStart(year, quarter),
  ],
  // Quarters. Codes such as Q123 (a question), T1-20 (a plot) and T12001 (a part) must not match.
  [
    /^(?:Q|T(?=\d[ /-]))([1-4])[ /-]?((?:19|20)\d\d|(?<=Q\d[ /-])\d\d)$/i,
    (_, quarter = '', year = '') => quarterStart(year, quarter),
  ],
  [
    /^([1-4])(?:Q|\.? ?(?:quartal|quarter|vj\.?)|(?:er|e|ème)? trimestre|\.? ?(?:кв\.?|квартал))[ /-]?((?:19|20)\d\d|\d\d)$/i,
    (_, quarter = '', year = '') => quarterStart(year, quarter),
  ],
  [/^((?:19|20)\d\d)M(\d\d?)$/i, '$1-$2'],
  [
    /^((?:19|20)\d\d)[- ]?H([12])$|^H([12])[ /-]?((?:19|20)\d\d)$/i,
    (_, year, half, other, behind) => `${year ?? behind}-${(half ?? other) === '1' ? 1 : 7}`,
  ],
  // KW 6/2024 · Week 6, 2024 · 2024-KW06
  [
    /^(?:KW|CW|wk|week) ?(\d\d?)(?: ?[/,-] ?| )((?:19|20)\d\d)$/i,
    (_, week = '', year = '') => `${year}-W${week.padStart(2, '0')}`,
  ],
  [/^((?:19|20)\d\d)[- ]?(?:KW|CW) ?(\d\d)$/i, '$1-W$2'],
  [
    /^((?:19|20)\d\d)-?W([0-5]\d)(?:-?([1-7]))?$/,
    (_, year = '', week = '', day = '') => isoWeekDate(year, week, day),
  ],
  // The year first: 2023. április 30. · 2023 Apr 30 23:34:31
  [/^(\d{4})\.? (\p{L}{3,})\.? (\d\d?)(?!\d)\.?/u, '$3 $2 $1'],
  [/^(\d{8})_(?=\d{6}$)/, '$1T'],
  [
    // oxlint-disable-next-line regex/linear -- texts have at most 60 characters
    /(?<=\d\.? )\p{L}{3,}(?=\.?,? \d{4})|\p{L}*[^\0-\x7f]\p{L}+(?=\.?,? \d{4})/gu,
    (name) => (months ??= buildMonthNames()).get(name.toLowerCase()) ?? name,
  ],
  [/(\d{4}) ?[грr]\.?(?!\p{L})/u, '$1'],
  // Strips a leading weekday, or any other word before a complete date.
  // oxlint-disable-next-line regex/linear -- texts have at most 60 characters
  [/^\p{L}*[^\0-\x7f]\p{L}*\.?,? +(?=\d)/u, ''],
  [/^\p{L}+\.?,? +(?=\d\d?[-/. ]+(?:\d\d?|\p{L}{3,})[-/., ]+\d\d(?:\d\d)?(?!\d))/u, ''],
  // Words and signs before the time, and times such as 23h34.
  [/(\d{4}),? +(?:à|a las|alle(?: ore)?|ore|kl\.?|klo|в|o|om|at) +(?=\d)/i, '$1 '],
  [/^(\d{4}-\d\d-\d\d)-(?=\d\d[.:]\d\d)/, '$1 '],
  [/ (\d\d?)h(\d\d)$/, ' $1:$2'],
  [/^(\d{4}-\d\d-\d\d) (\d\d)$/, '$1 $2:00'],
  // Git writes the year between the time and the zone.
  [/^(.*:\d\d) (\d{4}) ([+-]\d{4})$/, '$1 $3 $2'],
];

/** Days since 1970 for a text that to-ascii.ts has converted to ASCII; NaN if it is not a date. */
export function parseWrittenDate(text: string, form: DateForm): number {
  if (text.length > 60 || !/\d/.test(text)) return NaN;
  const rewritten = REWRITES.reduce(
    (current, [from, by]) => current.replace(from, by as string),
    text,
  );
  // The rules reduce "[12345]" and "45000 (gross)" to bare numbers. Reject these, or `parseDate` would read them as a
  // spreadsheet's serial days.
  const isDay = Number(rewritten) >= 1e4 && !/^(?:19|20)\d{6}$/.test(rewritten);
  return rewritten === text || isDay ? NaN : parseDate(rewritten, form);
}
