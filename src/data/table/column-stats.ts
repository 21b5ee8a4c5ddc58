// Column statistics of a table. assembly/parse/profile.ts writes a record per column for a range of lines.
// Merging the records of consecutive ranges gives the statistics of the whole table.
import { assert } from '../../base/assert.ts';
import { foldUnit } from '../cells/units.ts';
import type { ParsedFiles } from '../load/files.ts';
import { forEachText } from '../parse/text-counts.ts';
import type { TextCounts } from '../tasks.ts';
import type { CsvShape } from '../probe/shapes.ts';
import { incrementCount, pushAll, sumBy } from '../../base/lists.ts';
import { DAY_FIRST, MONTH_FIRST } from '../../engine/memory/bindings/parse/dates.ts';
import * as offsets from '../../engine/memory/bindings/parse/profile.ts';
import { listNamedColumns, type NamedColumn } from './find-columns.ts';
import { yieldIfDue } from '../../base/run-cooperatively.ts';
import { findSourceLine } from '../convert/record-lines.ts';

const { STATS_BYTES } = offsets;
const WORDS = STATS_BYTES / 4;

/** Offsets of the counts in a record, in 4-byte words. */
const counts = {
  missing: offsets.MISSING / 4,
  /** The missing cells that have a marker, such as NA. */
  markers: offsets.MARKERS / 4,
  /** Plain numbers, and how many of them have a point that cannot be a thousands separator. */
  numbers: offsets.NUMBERS / 4,
  fractions: offsets.FRACTIONS / 4,
  /** Plain numbers with a leading zero: codes such as 01234. */
  codes: offsets.CODES / 4,
  /** Plain numbers that exceed the previous one by exactly 1 (`steps`), and by any amount (`rises`). */
  steps: offsets.STEPS / 4,
  rises: offsets.RISES / 4,
  /** Texts that are neither plain numbers nor missing. */
  others: offsets.OTHERS / 4,
  /** How many `others` parse as numbers: with a decimal point, with a decimal comma, and with either. */
  points: offsets.POINTS / 4,
  commas: offsets.COMMAS / 4,
  eithers: offsets.EITHERS / 4,
  /** Texts that are a date in any format, and dates that start with a two-digit year. */
  dateTexts: offsets.DATES / 4,
  shortYears: offsets.SHORT_YEARS / 4,
  /** Numbers such as <0.1, with a unit or without. */
  limits: offsets.LIMITS / 4,
  times: offsets.TIMES / 4,
  /** Texts that do not parse as a number, date or time. */
  unread: offsets.UNRECOGNIZED / 4,
  otherUnits: offsets.OTHER_UNITS / 4,
  /** Dates that are valid day-first, and valid month-first. */
  dayFirsts: offsets.FORMS / 4 + Math.log2(DAY_FIRST),
  monthFirsts: offsets.FORMS / 4 + Math.log2(MONTH_FIRST),
  /** Numbers with the column's unit, by decimal sign as above. */
  unitPoints: offsets.UNIT_POINTS / 4,
  unitCommas: offsets.UNIT_COMMAS / 4,
  unitEithers: offsets.UNIT_EITHERS / 4,
} as const;

/** Offsets of other fields in a record, in 4-byte words: the row of the first text, and flags. */
export const statsWord = {
  others: counts.others,
  firstText: offsets.FIRST_TEXT / 4,
  many: offsets.MANY / 4,
  dated: offsets.DATED / 4,
  timeBits: offsets.TIME_BITS / 4,
  zoneBits: offsets.ZONE_BITS / 4,
} as const;
/** Word offsets of the longer fields, which have 8, 16 and 32 bytes. */
const UNREAD_BITS = offsets.UNRECOGNIZED_BITS / 4;
const UNIT = offsets.UNIT / 4;
const NUMBER_BITS = offsets.NUMBER_BITS / 4;
/** Word offset and number of the bitmaps that sketch the distinct values. */
const [SKETCH, SKETCH_WORDS] = [offsets.SKETCH / 4, (STATS_BYTES - offsets.SKETCH) / 4];

/** Offsets of the f64 fields in a record, in units of 8 bytes. */
const doubles = {
  textBytes: offsets.TEXT_BYTES / 8,
  first: offsets.FIRST / 8,
  last: offsets.LAST / 8,
} as const;

/** Offsets of the ranges (sum, minimum, maximum) in a record, in units of 8 bytes. */
const ranges = {
  /**
   * Plain numbers. `grouped` has numbers like 1.234, which are thousands in a column with decimal commas; `plain` has
   * the others.
   */
  plain: offsets.PLAIN / 8,
  grouped: offsets.GROUPED / 8,
  /** Other texts that parse as a number: with a decimal point, with a decimal comma, or as a time in hours. */
  pointed: offsets.POINTED / 8,
  comma: offsets.COMMA / 8,
  hours: offsets.HOURS / 8,
  /** The dates as days since 1970, read day-first (03/04 is in April), month-first, and year-first. */
  daysFirst: offsets.DAYS_FIRST / 8,
  monthsFirst: offsets.MONTHS_FIRST / 8,
  yearsFirst: offsets.YEARS_FIRST / 8,
} as const;

type Range = { readonly sum: number; readonly least: number; readonly largest: number };

export type ColumnStats = Readonly<Record<keyof typeof counts | keyof typeof doubles, number>> &
  Readonly<Record<keyof typeof ranges, Range>> &
  NamedColumn & {
    readonly rows: number;
    readonly unit: string;
    readonly unitFirst: boolean;
    /** Flags for the time notations that occur: `TIME_BITS` in assembly/parse/profile.ts. */
    readonly timeBits: number;
    /** The offsets from UTC that dates are written with: `encodeZoneBits` in assembly/parse/zones.ts. */
    readonly zoneBits: number;
    /** A 64-bit hash set of the `unread` texts: each text sets one bit. */
    readonly unreadBits: bigint;
    readonly odd:
      | { readonly path: string; readonly line: number; readonly text: string }
      | undefined;
    /** A 256-bit sketch: each plain number sets one bit, so the set bits estimate the number of distinct values. */
    readonly numberBits: Uint8Array;
    /** Estimated number of distinct values, for columns that have hundreds or more. Its standard error is 28%. */
    readonly distinctEstimate: number;
    /** Distinct texts and their counts. The list is incomplete if `many` or `dated`. */
    readonly texts: Map<string, number>;
    /** The number of distinct texts, if `texts` may have only the most frequent ones. */
    readonly distinct?: number;
    readonly many: boolean;
    /** If `many`: some texts, which unlike those of `texts` are not chosen for being frequent. */
    readonly samples: string[];
    /** True if `texts` omits some dates: a chunk whose texts are all dates does not list them. */
    readonly dated: boolean;
  };

/** Mask of the `timeBits` for 1:02:15 and for 59:30. In a column with both notations, 59:30 means mm:ss. */
export const BOTH_TIMES = 3;
const UNIT_FIRST = 4;

const mergeRanges = (one: Range, other: Range): Range => ({
  sum: one.sum + other.sum,
  least: Math.min(one.least, other.least),
  largest: Math.max(one.largest, other.largest),
});

/** Samples that a column keeps: those of the first 16 tasks. */
const SAMPLES_MAX = 1024;

/** Typical texts of a column. */
export const listExamples = ({ texts, samples }: ColumnStats): readonly string[] =>
  samples.length > 0 ? samples : [...texts.keys()];

/** Minimum number of words in prose; shorter cells are names. */
export const PROSE_WORDS = 3;

export const areMostlyLong = (texts: readonly string[]): boolean =>
  2 * texts.filter((text) => text.split(/\s+/).length >= PROSE_WORDS).length > texts.length;

export const countMatchingCells = (
  texts: Iterable<readonly [string, number]>,
  test: (text: string) => boolean,
) => sumBy([...texts], ([text, cells]) => (test(text) ? cells : 0));

/** Estimated number of different plain numbers in a column; Infinity if they are too many. */
export function estimateDistinctNumbers({ numberBits }: ColumnStats): number {
  let bits = 0;
  for (const byte of numberBits) for (let rest = byte; rest !== 0; rest >>= 1) bits += rest & 1;
  return bits >= 250 ? Infinity : -256 * Math.log(1 - bits / 256);
}

export const plainRange = ({ plain, grouped }: ColumnStats): Range => mergeRanges(plain, grouped);

/** The range of all numbers in a column, read with this decimal separator. */
export function numberRange(column: ColumnStats, decimal: ',' | '.'): Range {
  if (decimal === '.') return mergeRanges(plainRange(column), column.pointed);
  const { sum, least, largest } = column.grouped;
  const thousands = { sum: 1000 * sum, least: 1000 * least, largest: 1000 * largest };
  return mergeRanges(mergeRanges(column.plain, thousands), column.comma);
}

/** Typed views of the records in `records`. Records from another host may be unaligned, and are then copied. */
export function viewStatsRecords(records: Uint8Array) {
  const bytes = records.byteOffset % 8 === 0 ? records : records.slice();
  const { buffer, byteOffset: at, length } = bytes;
  const i32 = new Int32Array(buffer, at, length / 4);
  return { bytes, i32, f64: new Float64Array(buffer, at, length / 8) };
}

type StatsRecords = ReturnType<typeof viewStatsRecords>;

function addWords(to: Int32Array, from: Int32Array, first: number, last: number): void {
  for (let i = first; i <= last; i++) to[i]! += from[i]!;
}

function orWords(to: Int32Array, from: Int32Array, first: number, last: number): void {
  for (let i = first; i <= last; i++) to[i]! |= from[i]!;
}

function mergeRangeFields(to: Float64Array, from: Float64Array, first: number, last: number): void {
  for (let range = first; range <= last; range += 3) {
    to[range]! += from[range]!;
    to[range + 1] = Math.min(to[range + 1]!, from[range + 1]!);
    to[range + 2] = Math.max(to[range + 2]!, from[range + 2]!);
  }
}

/** Adds the plain numbers of a column. The first number of `from` may be a step up from the last number of `to`. */
function addNumbers(to: StatsRecords, from: StatsRecords, at: number): void {
  const half = at / 2;
  const first = from.f64[half + doubles.first]!;
  const last = to.f64[half + doubles.last]!;
  if (to.i32[at + counts.numbers] === 0) to.f64[half + doubles.first] = first;
  else {
    if (first === last + 1) to.i32[at + counts.steps]! += 1;
    if (first > last) to.i32[at + counts.rises]! += 1;
  }
  to.f64[half + doubles.last] = from.f64[half + doubles.last]!;
  addWords(to.i32, from.i32, at + counts.numbers, at + counts.rises);
  mergeRangeFields(to.f64, from.f64, half + ranges.plain, half + ranges.grouped);
  orWords(to.i32, from.i32, at + NUMBER_BITS, at + NUMBER_BITS + 7);
}

/** The unit in the record at word offset `at`. */
const readUnit = ({ buffer, byteOffset }: Int32Array, at: number): string =>
  Buffer.from(new Uint8Array(buffer, byteOffset + 4 * (at + UNIT), 4 * (NUMBER_BITS - UNIT)))
    .toString()
    .replace(/(?<!\0)\0+$/, '');

/** Merges the counts of numbers with a unit. If the unit differs from the first one seen, they go to `otherUnits`. */
function addMeasures(to: Int32Array, from: Int32Array, at: number): void {
  const unit = at + UNIT;
  const isNone = to[unit] === 0;
  const isSame = from[unit] !== 0 && foldUnit(readUnit(to, at)) === foldUnit(readUnit(from, at));
  if (isNone) to.set(from.subarray(unit, unit + 4), unit);
  if (isNone || isSame) addWords(to, from, at + counts.unitPoints, at + counts.unitEithers);
  else to[at + counts.otherUnits]! += from[at + counts.unitEithers]!;
}

function addTexts(to: StatsRecords, from: StatsRecords, at: number): void {
  addWords(to.i32, from.i32, at + counts.others, at + counts.unitPoints - 1);
  to.f64[at / 2 + doubles.textBytes]! += from.f64[at / 2 + doubles.textBytes]!;
  mergeRangeFields(to.f64, from.f64, at / 2 + ranges.pointed, at / 2 + ranges.yearsFirst);
  orWords(to.i32, from.i32, at + statsWord.dated, at + UNREAD_BITS + 1);
  addMeasures(to.i32, from.i32, at);
}

/** Adds the statistics of later lines to `to`. */
export function mergeStatsRecords(to: StatsRecords, from: StatsRecords): void {
  for (let at = 0; at < to.i32.length; at += WORDS) {
    to.i32[at + counts.missing]! += from.i32[at + counts.missing]!;
    to.i32[at + counts.markers]! += from.i32[at + counts.markers]!;
    to.i32[at + statsWord.many]! |= from.i32[at + statsWord.many]!;
    orWords(to.i32, from.i32, at + SKETCH, at + SKETCH + SKETCH_WORDS - 1);
    // Most columns have nothing but numbers.
    if (from.i32[at + counts.numbers] !== 0) addNumbers(to, from, at);
    if (from.i32[at + counts.others] !== 0) addTexts(to, from, at);
  }
}

function readFields<Name extends string, Value>(
  layout: Readonly<Record<Name, number>>,
  read: (offset: number) => Value,
): Readonly<Record<Name, Value>> {
  const fields: Partial<Record<Name, Value>> = {};
  for (const name in layout) fields[name] = read(layout[name]);
  return fields as Record<Name, Value>;
}

/** The estimate of Flajolet and Martin (1985), from the position of the lowest zero in each bitmap. */
function estimateDistinctValues(bitmaps: Int32Array): number {
  const zeros = bitmaps.reduce((sum, bits) => sum + 31 - Math.clz32(~bits & (bits + 1)), 0);
  return (bitmaps.length / 0.77351) * 2 ** (zeros / bitmaps.length);
}

function decodeColumnStats(
  known: Pick<ColumnStats, keyof NamedColumn | 'rows' | 'odd'>,
  { bytes, i32, f64 }: StatsRecords,
): ColumnStats {
  const bits = i32[statsWord.timeBits]!;
  const unread = new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(4 * UNREAD_BITS, true);
  return {
    ...known,
    ...readFields(counts, (offset) => i32[offset]!),
    ...readFields(doubles, (offset) => f64[offset]!),
    ...readFields(ranges, (offset): Range => {
      return { sum: f64[offset]!, least: f64[offset + 1]!, largest: f64[offset + 2]! };
    }),
    unit: i32[UNIT] === 0 ? '' : readUnit(i32, 0),
    unitFirst: (bits & UNIT_FIRST) !== 0,
    timeBits: bits & BOTH_TIMES,
    zoneBits: i32[statsWord.zoneBits]!,
    unreadBits: unread,
    numberBits: bytes.subarray(4 * NUMBER_BITS, 4 * NUMBER_BITS + 32),
    distinctEstimate: estimateDistinctValues(i32.subarray(SKETCH, SKETCH + SKETCH_WORDS)),
    texts: new Map<string, number>(),
    samples: [],
    many: i32[statsWord.many] !== 0,
    dated: i32[statsWord.dated] !== 0,
  };
}

/** The hosts that have divided a table. */
type Hosts = {
  readonly rank: number;
  readonly gather: <T>(own: T) => Promise<readonly T[]>;
  readonly reduce: <T>(
    items: readonly T[],
    merge: (byHost: readonly T[]) => T,
  ) => Promise<readonly T[]>;
};

/** The first unit of each column that has one, by the word offset of its record. */
function findFirstUnits(all: readonly StatsRecords[]): Map<number, Int32Array> {
  const units = new Map<number, Int32Array>();
  for (const { i32 } of all) {
    for (let at = 0; at < i32.length; at += WORDS)
      if (i32[at + UNIT] !== 0 && !units.has(at))
        units.set(at, i32.slice(at + UNIT, at + UNIT + 4));
  }
  return units;
}

/** Merges records in their order. Numbers count as measures only if they have the column's unit in `units`. */
function mergeInOrder(
  [first, ...others]: readonly StatsRecords[],
  units: ReadonlyMap<number, Int32Array>,
) {
  if (first === undefined) return undefined;
  const total = viewStatsRecords(first.bytes.slice());
  for (const [at, unit] of units) {
    total.i32.set(unit, at + UNIT);
    total.i32.fill(0, at + counts.unitPoints, at + counts.unitEithers + 1);
    addMeasures(total.i32, first.i32, at);
  }
  for (const records of others) mergeStatsRecords(total, records);
  return total;
}

/** What a host knows of a column. It has no `bytes` without rows. */
type ColumnRecord = Pick<ColumnStats, 'odd'> & {
  readonly bytes: Uint8Array | undefined;
  readonly unit?: Int32Array | undefined;
};

function mergeColumnRecords(hosts: readonly ColumnRecord[]): ColumnRecord {
  const records = hosts.flatMap(({ bytes }) => (bytes ? viewStatsRecords(bytes) : []));
  const { unit } = hosts[0]!;
  const total = mergeInOrder(records, new Map(unit && [[0, unit]]));
  return { bytes: total?.bytes, odd: hosts.find(({ odd }) => odd)?.odd };
}

/** Gives every host the table's first samples. */
async function agreeOnSamples(
  columns: readonly ColumnStats[],
  { gather, rank }: Hosts,
): Promise<void> {
  if (columns.length === 0) return;
  const earlier = (await gather(columns.map(({ samples }) => samples.length))).slice(0, rank);
  const hosts = await gather(
    columns.map(({ samples }, i) =>
      samples.slice(0, Math.max(0, SAMPLES_MAX - sumBy(earlier, (host) => host[i]!))),
    ),
  );
  columns.forEach(({ samples }, i) => {
    const merged = hosts.flatMap((host) => host[i]!);
    samples.length = 0;
    pushAll(samples, merged);
  });
}

/** The statistics of all hosts, which reduce one record per column. `texts` are only this host's. */
export async function mergeColumnStats(
  shape: CsvShape,
  { pieces, rows }: ParsedFiles,
  hosts: Hosts,
  addTexts: (parts: readonly TextCounts[]) => Promise<readonly TextCounts[]>,
): Promise<ColumnStats[]> {
  const { gather, reduce } = hosts;
  const odds = new Map<number, ColumnStats['odd']>();
  for (const { profile, path, firstLine, recordLines } of pieces.toReversed()) {
    profile?.firstNonNumeric.forEach(({ line, text }, at) =>
      odds.set(at, { path, line: findSourceLine({ recordLines }, firstLine + line), text }),
    );
  }
  const profiles = pieces.flatMap(({ profile }) => profile ?? []);
  const own = profiles.map(({ facts }) => viewStatsRecords(facts));
  const units = new Map((await gather([...findFirstUnits(own)])).toReversed().flat());
  const local = mergeInOrder(own, units)?.bytes;
  const named = listNamedColumns(shape);
  const records = named.map(({ at }): ColumnRecord => {
    const bytes = local?.subarray(at * STATS_BYTES, (at + 1) * STATS_BYTES);
    return { bytes, unit: units.get(at * WORDS), odd: odds.get(at) };
  });
  const columns = (await reduce(records, mergeColumnRecords)).map(({ bytes, odd }, at) => {
    assert(bytes !== undefined, 'a table with rows has a profile');
    return decodeColumnStats({ ...named[at]!, rows, odd }, viewStatsRecords(bytes));
  });
  for (const part of await addTexts(profiles)) {
    await yieldIfDue();
    forEachText(part, (text, at, count) => {
      if (count === 0) columns[at]?.samples.push(text);
      else if (columns[at] !== undefined) incrementCount(columns[at].texts, text, count);
    });
  }
  await agreeOnSamples(
    columns.filter(({ many }) => many),
    hosts,
  );
  return columns;
}
