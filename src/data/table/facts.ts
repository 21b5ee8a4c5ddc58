// Column statistics ("facts") of a table. assembly/parse/profile.ts writes a 400-byte record per column for a range of
// lines. Merging the records of consecutive ranges gives the facts of the whole table.
import { assert } from '../../base/assert.ts';
import type { PlacedPiece } from '../load/files.ts';
import type { CsvShape } from '../probe/shapes.ts';
import { countUp, sumOf } from '../../base/lists.ts';
import { namedColumns, type Named } from './find-columns.ts';

export const FACTS_BYTES = 400;
const WORDS = FACTS_BYTES / 4;

/** Offsets of the counts in a record, in 4-byte words. */
const counts = {
  missing: 0,
  /** Plain numbers, and how many of them have a point that cannot be a thousands separator. */
  numbers: 1,
  fractions: 2,
  /** Plain numbers with a leading zero: codes such as 01234. */
  codes: 3,
  /** Plain numbers that exceed the previous one by exactly 1 (`steps`), and by any amount (`rises`). */
  steps: 4,
  rises: 5,
  /** Texts that are neither plain numbers nor missing. */
  others: 6,
  /** How many `others` parse as numbers: with a decimal point, with a decimal comma, and with either. */
  points: 7,
  commas: 8,
  eithers: 9,
  /** Texts that are a date in any format, and dates that start with a two-digit year. */
  dateTexts: 10,
  shortYears: 11,
  /** Numbers such as <0.1, with a unit or without. */
  limits: 12,
  times: 13,
  /** Texts that do not parse as a number, date or time. */
  unread: 14,
  otherUnits: 15,
  /** Dates that are valid day-first, and valid month-first: two of the formats in assembly/parse/dates.ts. */
  dayFirsts: 18,
  monthFirsts: 19,
  /** Numbers with the column's unit, by decimal sign as above. */
  unitPoints: 22,
  unitCommas: 23,
  unitEithers: 24,
} as const;

/** Offsets of other fields in a record, in 4-byte words: the line and address of the first text, and flags. */
export const word = {
  others: counts.others,
  line: 25,
  place: 26,
  many: 28,
  dated: 29,
  timeBits: 30,
} as const;
/** Word offsets of the longer fields, which have 8, 16 and 32 bytes. */
const [UNREAD_BITS, UNIT, NUMBER_BITS] = [32, 34, 38];

/** Offsets of the f64 fields in a record, in units of 8 bytes. */
const doubles = { textBytes: 23, first: 24, last: 25 } as const;

/** Offsets of the ranges (sum, minimum, maximum) in a record, in units of 8 bytes. */
const ranges = {
  /**
   * Plain numbers. `grouped` has numbers like 1.234, which are thousands in a column with decimal commas; `plain` has
   * the others.
   */
  plain: 26,
  grouped: 29,
  /** Other texts that parse as a number: with a decimal point, with a decimal comma, or as a time in hours. */
  pointed: 32,
  comma: 35,
  hours: 38,
  /** The dates as days since 1970, read day-first (03/04 is in April), month-first, and year-first. */
  daysFirst: 41,
  monthsFirst: 44,
  yearsFirst: 47,
} as const;

type Range = { readonly sum: number; readonly least: number; readonly largest: number };

export type ColumnFacts = Readonly<Record<keyof typeof counts | keyof typeof doubles, number>> &
  Readonly<Record<keyof typeof ranges, Range>> &
  Named & {
    readonly rows: number;
    readonly unit: string;
    readonly unitFirst: boolean;
    /** Flags for the time notations that occur: `TIME_BITS` in assembly/parse/profile.ts. */
    readonly timeBits: number;
    /** A 64-bit hash set of the `unread` texts: each text sets one bit. */
    readonly unreadBits: bigint;
    readonly odd:
      | { readonly path: string; readonly line: number; readonly text: string }
      | undefined;
    /** A 256-bit sketch: each plain number sets one bit, so the set bits estimate the number of distinct values. */
    readonly numberBits: Uint8Array;
    /** Distinct texts and their counts. The list is incomplete if `many` or `dated`. */
    readonly texts: Map<string, number>;
    readonly many: boolean;
    /** True if `texts` omits some dates: a chunk whose texts are all dates does not list them. */
    readonly dated: boolean;
  };

/** Mask of the `timeBits` for 1:02:15 and for 59:30. In a column with both notations, 59:30 means mm:ss. */
export const BOTH_TIMES = 3;
const UNIT_FIRST = 4;

const both = (one: Range, other: Range): Range => ({
  sum: one.sum + other.sum,
  least: Math.min(one.least, other.least),
  largest: Math.max(one.largest, other.largest),
});

/** Counts the cells whose text passes `test`. */
export const cellsWith = (
  texts: Iterable<readonly [string, number]>,
  test: (text: string) => boolean,
) => sumOf([...texts], ([text, cells]) => (test(text) ? cells : 0));

/** Estimated number of different plain numbers in a column; Infinity if they are too many. */
export function distinctNumbers({ numberBits }: ColumnFacts): number {
  let bits = 0;
  for (const byte of numberBits) for (let rest = byte; rest !== 0; rest >>= 1) bits += rest & 1;
  return bits >= 250 ? Infinity : -256 * Math.log(1 - bits / 256);
}

export const plainRange = ({ plain, grouped }: ColumnFacts): Range => both(plain, grouped);

/** The range of all numbers in a column, read with this decimal separator. */
export function numberRange(column: ColumnFacts, decimal: ',' | '.'): Range {
  if (decimal === '.') return both(plainRange(column), column.pointed);
  const { sum, least, largest } = column.grouped;
  const thousands = { sum: 1000 * sum, least: 1000 * least, largest: 1000 * largest };
  return both(both(column.plain, thousands), column.comma);
}

/** Typed views of the records in `facts`. Records from another host may be unaligned, and are then copied. */
export function openRecords(facts: Uint8Array) {
  const bytes = facts.byteOffset % 8 === 0 ? facts : facts.slice();
  const { buffer, byteOffset: at, length } = bytes;
  const i32 = new Int32Array(buffer, at, length / 4);
  return { bytes, i32, f64: new Float64Array(buffer, at, length / 8) };
}

type Records = ReturnType<typeof openRecords>;

function add(to: Int32Array, from: Int32Array, first: number, last: number): void {
  for (let i = first; i <= last; i++) to[i]! += from[i]!;
}

function join(to: Int32Array, from: Int32Array, first: number, last: number): void {
  for (let i = first; i <= last; i++) to[i]! |= from[i]!;
}

function widen(to: Float64Array, from: Float64Array, first: number, last: number): void {
  for (let range = first; range <= last; range += 3) {
    to[range]! += from[range]!;
    to[range + 1] = Math.min(to[range + 1]!, from[range + 1]!);
    to[range + 2] = Math.max(to[range + 2]!, from[range + 2]!);
  }
}

/** Adds the plain numbers of a column. The first number of `from` may be a step up from the last number of `to`. */
function addNumbers(to: Records, from: Records, at: number): void {
  const half = at / 2;
  const first = from.f64[half + doubles.first]!;
  const last = to.f64[half + doubles.last]!;
  if (to.i32[at + counts.numbers] === 0) to.f64[half + doubles.first] = first;
  else {
    if (first === last + 1) to.i32[at + counts.steps]! += 1;
    if (first > last) to.i32[at + counts.rises]! += 1;
  }
  to.f64[half + doubles.last] = from.f64[half + doubles.last]!;
  add(to.i32, from.i32, at + counts.numbers, at + counts.rises);
  widen(to.f64, from.f64, half + ranges.plain, half + ranges.grouped);
  join(to.i32, from.i32, at + NUMBER_BITS, at + NUMBER_BITS + 7);
}

/** Merges the counts of numbers with a unit. If the unit differs from the first one seen, they go to `otherUnits`. */
function addMeasures(to: Int32Array, from: Int32Array, at: number): void {
  const unit = at + UNIT;
  const isNone = to[unit] === 0;
  const isSame = [0, 1, 2, 3].every((i) => to[unit + i] === from[unit + i]);
  if (isNone) to.set(from.subarray(unit, unit + 4), unit);
  if (isNone || isSame) add(to, from, at + counts.unitPoints, at + counts.unitEithers);
  else to[at + counts.otherUnits]! += from[at + counts.unitEithers]!;
}

function addTexts(to: Records, from: Records, at: number): void {
  add(to.i32, from.i32, at + counts.others, at + counts.unitPoints - 1);
  to.f64[at / 2 + doubles.textBytes]! += from.f64[at / 2 + doubles.textBytes]!;
  widen(to.f64, from.f64, at / 2 + ranges.pointed, at / 2 + ranges.yearsFirst);
  join(to.i32, from.i32, at + word.dated, at + UNREAD_BITS + 1);
  addMeasures(to.i32, from.i32, at);
}

/** Adds the facts of later lines to `to`. */
export function addRecords(to: Records, from: Records): void {
  for (let at = 0; at < to.i32.length; at += WORDS) {
    to.i32[at + counts.missing]! += from.i32[at + counts.missing]!;
    to.i32[at + word.many]! |= from.i32[at + word.many]!;
    // Most columns have nothing but numbers.
    if (from.i32[at + counts.numbers] !== 0) addNumbers(to, from, at);
    if (from.i32[at + counts.others] !== 0) addTexts(to, from, at);
  }
}

function entriesOf<Name extends string, Value>(
  places: Readonly<Record<Name, number>>,
  read: (place: number) => Value,
): Readonly<Record<Name, Value>> {
  const found: Partial<Record<Name, Value>> = {};
  for (const name in places) found[name] = read(places[name]);
  return found as Record<Name, Value>;
}

function columnOf(
  known: Pick<ColumnFacts, keyof Named | 'rows' | 'odd'>,
  records: Records,
): ColumnFacts {
  const { at } = known;
  const bytes = records.bytes.subarray(at * FACTS_BYTES, (at + 1) * FACTS_BYTES);
  const i32 = records.i32.subarray(at * WORDS);
  const f64 = records.f64.subarray((at * WORDS) / 2);
  const bits = i32[word.timeBits]!;
  const unread = new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(4 * UNREAD_BITS, true);
  return {
    ...known,
    ...entriesOf(counts, (place) => i32[place]!),
    ...entriesOf(doubles, (place) => f64[place]!),
    ...entriesOf(ranges, (place): Range => {
      return { sum: f64[place]!, least: f64[place + 1]!, largest: f64[place + 2]! };
    }),
    unit: Buffer.from(bytes.subarray(4 * UNIT, 4 * NUMBER_BITS))
      .toString()
      .replace(/\0+$/, ''),
    unitFirst: (bits & UNIT_FIRST) !== 0,
    timeBits: bits & BOTH_TIMES,
    unreadBits: unread,
    numberBits: bytes.subarray(4 * NUMBER_BITS, 4 * NUMBER_BITS + 32),
    texts: new Map<string, number>(),
    many: i32[word.many] !== 0,
    dated: i32[word.dated] !== 0,
  };
}

export function gatherFacts(
  shape: CsvShape,
  pieces: readonly PlacedPiece[],
  rows: number,
): ColumnFacts[] {
  const odds = new Map<number, ColumnFacts['odd']>();
  for (const { profile, path, firstLine } of pieces.toReversed()) {
    profile?.odds.forEach(({ line, text }, at) =>
      odds.set(at, { path, line: firstLine + line, text }),
    );
  }
  const profiles = pieces.flatMap(({ profile }) => profile ?? []);
  const [first, ...others] = profiles;
  assert(first !== undefined, 'a table with rows has a profile');
  const total = openRecords(first.facts.slice());
  for (const { facts } of others) addRecords(total, openRecords(facts));
  const columns = namedColumns(shape).map((place) =>
    columnOf({ ...place, rows, odd: odds.get(place.at) }, total),
  );
  for (const { texts, places } of profiles) {
    if (places.length === 0) continue;
    for (const [i, text] of texts.split('\n').entries()) {
      const known = columns[places[2 * i] ?? 0]?.texts;
      if (known !== undefined) countUp(known, text, places[2 * i + 1]);
    }
  }
  return columns;
}
