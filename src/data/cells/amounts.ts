// Numbers that the kernels do not read:
//
//   €60.7M · 527,7 Tsd. · 52.77 Lakh                        with a multiplier
//   11.0 H · 12.3 bu · 7 (p) · 5¹ · 3 ↑                     with a flag
//   2.1×10³ · 0.21D+02 · 7 1/2 · 7½ · '12                   in several parts
//   ▼ 3 % · 12.50 Dr · 2°20'O                               with a sign in another form
import { parseNumberLenient } from './numbers.ts';

/** Words for thousands, millions and so on, in lower case, with their factors. */
const MULTIPLIERS: readonly (readonly [number, string])[] = [
  [
    1e3,
    'k tsd thousand thousands thsd mil mille mila tys tis ribu rb bin hazar тыс тысяч хил nghìn ngàn 千 천',
  ],
  [1e4, '万 萬 만'],
  [1e5, 'lakh lakhs lac lacs लाख'],
  [
    1e6,
    'm mm mn mio mln mill million millions millionen millones milhões milhão milioni milyon triệu juta jt mi milion miliony milionów млн 百万',
  ],
  [1e7, 'crore crores cr करोड़'],
  [1e8, '億 亿 억'],
  [
    1e9,
    'b bn bi billion billions mrd mld md miljard milliarde milliarden milliards miliardi milyar tỷ tỉ млрд',
  ],
];
const factors = new Map(
  MULTIPLIERS.flatMap(([factor, words]) => words.split(' ').map((word) => [word, factor] as const)),
);
/** Units of age, in hours, for columns that mix units: 2 years, 3 weeks. */
const SPANS = [
  [8766, /^(?:y|yrs?|years?|jahre?|ans?|años?|ann[io])$/i],
  [730.5, /^(?:mos?|months?|monate?|mois|mes|meses|mes[ei])$/i],
  [168, /^(?:w|wks?|weeks?|wochen?|semaines?|semanas?)$/i],
  [24, /^(?:d|days?|tage?|jours?|d[ií]as?)$/i],
] as const;
/** FLAG: letter flags of statistics offices and laboratories. RAISED: trailing superscripts, arrows and (p). */
const FLAG = /^([bcdefnprsuz]{1,3}|H{1,2}|L{1,2}|HI|LO|N|A)$/;
// oxlint-disable-next-line regex/linear -- texts have at most 40 characters
const RAISED = /(?: *(?:\([a-z]{1,2}\)|[↑↓↗↘▲▼△▽¹²³⁰-⁹ᵃ-ᶿ]))+$/u;
/** A number with a suffix. A multiplier may be followed directly by a currency: 万円. */
const AMOUNT =
  // oxlint-disable-next-line regex/linear -- texts have at most 40 characters
  /^(?:[A-Z]{1,3}|Rs|Rp|kr)?\.? ?([^\p{L}]*\d[^\p{L}]*?)( *)([^\P{L}円元원]+?)[円元원]?\.?(?: *[$%]| +[A-Z]{3}| *(?:USD|EUR|GBP|CHF|SEK|NOK|DKK|kr))?$/u;

/** Numbers with a prefix that stops spreadsheets from converting them, as in '12, or in leftover quotes. */
const ESCAPED_NUMBER = /^['"=]([-+.,\d]+)["']?$/;
const POWER = /^([-+]?[\d.,]+) *(?:[x×*·] *10 *(?:\^|\*\*) *|\*\^ *|d(?=[-+]))\(?([-+]?\d+)\)?$/i;
const RAISED_POWER = /([⁻⁺]?(?<![⁰¹²³⁴-⁹])[⁰¹²³⁴-⁹]+)$/;
/** Degrees, minutes and seconds: 52°31.2'N · 13°24'18"W */
const ANGLE = /^([-+]?\d{1,3})° ?([\d.]+)['′’](?: ?([\d.]+)(?:["″”]|''))? ?([NSEWO])?$/;
/** Counts on web pages: 1.2M views. */
const COUNTED =
  / (views?|plays?|likes?|followers|subscribers|reviews?|ratings?|votes?|comments?|downloads|installs)$/i;
/** Matches a trailing plus for "at least": 10,000+, 5M+. 1+ does not match (a school grade); 18+ may be an age. */
const AT_LEAST = /(?<=\d\d|\d[KMB])\+$/i;
/** What sellers write beside a price: 1299:-, € 450.000 k.k., £500 ono, ab 12 €. */
const REMARK =
  // oxlint-disable-next-line regex/linear -- texts have at most 40 characters
  /(?<=\d):-+$|(?<=\d) *(?:k\.?k\.?|v\.o\.n\.?|VH?B|FP|o\.?[nb]\.?o\.?)$|^(?:ab|from|desde|vanaf|à partir de) +(?=\$|.*\$$)/i;
/** A pace, in minutes per kilometre or mile: 4:25 /km */
const PACE = /^(\d+):([0-5]\d) *(?:min *)?\/ *(?:km|mi)$/i;
/** Times of day that no kernel parses: 14.30 Uhr, 14h30. */
const CLOCK = /^(\d+)(?:(?:[:.]([0-5]\d))? *Uhr| ?h ?([0-5]\d))$/i;
/** Matches an amount with two multipliers, 10^8 and 10^4: 7억 1,000만원 */
const TWO_MULTIPLIERS = /^(\d+ ?[億亿억]) ?([\d,]+ ?[万萬만])[円元원]?$/;
const BARE = /^[-+$ ]*\d[\d.,' ]*(?:[$%][$% ]*)?$/;
const ARROW = /^([▲△↑])|^[▼▽↓]/;
/** Suffixes of amounts and angles: debit and credit, west and east. The first of each pair means negative. */
const SIGN_SUFFIX_PAIRS = [
  ['S', 'H'],
  ['DR', 'CR'],
  ['O', 'E'],
] as const;
const SIGN_SUFFIX = /(?:(?<=[.,]\d\d) *([SH])|(?<=\d) *([DC][Rr])\.?|(?<=['′’"″”°] ?)([OE]))$/;
const FRACTION = /^(?:([-+]?\d+)[ -])?([-+]?\d{1,2})\/(2|3|4|5|6|8|10|16|32|64)["”]?$/;

export type Amount = {
  /** The number and its multiplier: 60.7M has the digits '60.7' and the factor 1e6. */
  readonly digits: string;
  readonly factor: number;
  /** A fraction to add to the number: the half of 7 1/2. */
  readonly share?: number;
  readonly kind: 'multiple' | 'flag' | 'count' | 'hours' | 'span';
};

/** A number in several parts; undefined for other texts. */
function parseCompoundAmount(text: string): Amount | undefined {
  const toAmount = (digits: string) => ({ digits, factor: 1, kind: 'multiple' as const });
  const escaped = ESCAPED_NUMBER.exec(text)?.[1];
  if (escaped !== undefined) return toAmount(escaped);
  const power = POWER.exec(
    text.replace(RAISED_POWER, (raised) => `^${raised.normalize('NFKC').replace('−', '-')}`),
  );
  if (power !== null) return toAmount(`${power[1]}e${power[2]}`);
  const [angle, degrees = '', minutes, seconds = 0, side = ''] = ANGLE.exec(text) ?? [];
  if (angle !== undefined) {
    const share = Number(minutes) / 60 + Number(seconds) / 3600;
    return { ...toAmount(/[SW]/.test(side) ? `-${degrees}` : degrees), share };
  }
  const [pace, minute = '', second] = PACE.exec(text) ?? [];
  if (pace !== undefined) return { ...toAmount(minute), share: Number(second) / 60 };
  const [clock, hour = '', ...minutesPast] = CLOCK.exec(text) ?? [];
  if (clock !== undefined) {
    return { digits: hour, factor: 1, share: Number(minutesPast.join('')) / 60, kind: 'hours' };
  }
  const [, leading, rest] = TWO_MULTIPLIERS.exec(text) ?? [];
  if (leading !== undefined) return { ...splitAmount(leading)!, share: parseAmount(rest!, '.') };
  const parts = text.replace(
    /(?<! ) *([¼-¾⅐-⅞])/,
    (_, sign: string) => ` ${sign.normalize('NFKC').replace('⁄', '/')}`,
  );
  const [match, digits, numerator, denominator] = FRACTION.exec(parts.trim()) ?? [];
  const share = Number(numerator) / Number(denominator);
  if (match === undefined || !(Math.abs(share) < 1)) return undefined;
  // A bare 1/2 is ambiguous: it may also be a pair of numbers, or a grade between 1 and 2.
  const isUnambiguous = digits !== undefined || parts !== text;
  return { digits: digits ?? '0', factor: 1, share, kind: isUnambiguous ? 'multiple' : 'count' };
}

/** Splits an amount into its parts; undefined for other texts. `cell` is already converted to ASCII (to-ascii.ts). */
export function splitAmount(cell: string): Amount | undefined {
  if (cell.length > 40) return undefined;
  const price = cell
    .replace(REMARK, '')
    .replace(ARROW, (_, up?: string) => (up === undefined ? '-' : '+'));
  const text = price.replace(COUNTED, '').replace(AT_LEAST, '');
  if (text !== cell && BARE.test(text)) {
    const isUnambiguous = price !== cell || /\d{3}\+$/.test(cell);
    return { digits: text, factor: 1, kind: isUnambiguous ? 'multiple' : 'count' };
  }
  const parts = parseCompoundAmount(text);
  if (parts !== undefined) return parts;
  const bare = text.replace(RAISED, '');
  if (bare !== text && /\d$/.test(bare)) return { digits: bare, factor: 1, kind: 'flag' };
  const [, digits, blank, word = ''] = AMOUNT.exec(text) ?? [];
  if (digits === undefined) return undefined;
  if (FLAG.test(word) && blank !== '') return { digits, factor: 1, kind: 'flag' };
  const factor = factors.get(word.toLowerCase());
  if (factor !== undefined) return { digits, factor, kind: 'multiple' };
  const [hours] = SPANS.find(([, names]) => names.test(word)) ?? [];
  return hours === undefined ? undefined : { digits, factor: hours, kind: 'span' };
}

const findSignSuffix = (text: string) => SIGN_SUFFIX.exec(text)?.slice(1).join('').toUpperCase();
export const stripSignSuffix = (text: string): string => text.replace(SIGN_SUFFIX, '');

/** The suffix that means negative in a column. Undefined unless the cells use exactly one pair of SIGN_SUFFIX_PAIRS. */
export function findNegativeSuffix(cells: readonly string[]): string | undefined {
  const suffixes = new Set(cells.map(findSignSuffix));
  return SIGN_SUFFIX_PAIRS.find(
    (pair) => suffixes.size === 2 && pair.every((side) => suffixes.has(side)),
  )?.[0];
}

/**
 * Parses a number that has a multiplier, a flag or several parts; NaN for any other text. `negative`: the suffix that
 * marks negative numbers in this column.
 */
export function parseAmount(text: string, decimal: ',' | '.', negative?: string): number {
  const size = negative === undefined ? text : stripSignSuffix(text);
  const { digits, factor, share = 0 } = splitAmount(size) ?? { digits: size, factor: 1 };
  if (digits === text) return NaN;
  const value =
    parseNumberLenient(digits, decimal) * factor + (digits.startsWith('-') ? -share : share);
  const isNegative = negative !== undefined && findSignSuffix(text) === negative;
  // Rounded, since 60.7 · 1e6 is 60700000.00000001 in floating point.
  return Number((isNegative ? -value : value).toPrecision(15));
}
