// Notes and warnings about how a table was read, shared by training and `inspect`.
import { formatDay } from '../../base/format-day.ts';
import { markExample, msg, withCode, type Message } from '../../base/message.ts';
import type { ParsedFiles } from '../load/files.ts';
import { reduceShards, type Session } from '../load/session.ts';
import { addExactly, mergeSums, roundSum, type ExactSum } from '../../base/exact-sum.ts';
import { maxBy, minBy, sumBy } from '../../base/lists.ts';
import { quoteExcerpt } from '../parse/codes.ts';
import type { UnreadText } from '../tasks.ts';
import { formatColumnName, formatColumnArgument } from './names.ts';
import { assignRecords } from './plan.ts';
import { isForTraining, type SamplesOptions } from '../load/sample-options.ts';
import { plainRange, type ColumnStats } from './column-stats.ts';
import type { FeatureColumn } from '../../engine/dataset/schema.ts';
import type { FieldMapping } from './field-mapping.ts';
import { findSourceLine } from '../convert/record-lines.ts';
import { collectUnreadable } from '../cells/unreadable.ts';
import { inferSign } from './numbers.ts';

export type LocatedText = UnreadText & { readonly path: string };

/** All unreadable cells, with the first of them. `texts`: see `UnreadCells`. */
type Unread = LocatedText & { readonly texts: readonly LocatedText[] };

/** A feature with the statistics of its parsed values, and the cells that could not be read. */
export type FeatureTally = Record<'sum' | 'count' | 'least' | 'largest', number> & {
  readonly feature: FeatureColumn;
  unread?: Unread;
};

/** The sum is exact, so it does not depend on how the blocks are divided among the hosts. */
type HostTally = Omit<FeatureTally, 'feature' | 'sum'> & { readonly sum: ExactSum };

const createTally = (): HostTally => ({ sum: [], count: 0, least: Infinity, largest: -Infinity });

/** `all` is in the order of the rows, and not empty. */
function mergeUnread(all: readonly Unread[]): Unread {
  const texts = collectUnreadable<LocatedText>();
  for (const more of all.flatMap((unread) => unread.texts)) texts.add(more);
  return { ...all[0]!, cells: sumBy(all, ({ cells }) => cells), texts: texts.list() };
}

function mergeTallies(all: readonly HostTally[]): HostTally {
  const unread = all.flatMap((tally) => tally.unread ?? []);
  return {
    sum: mergeSums(all.map(({ sum }) => sum)),
    count: sumBy(all, ({ count }) => count),
    least: minBy(all, ({ least }) => least),
    largest: maxBy(all, ({ largest }) => largest),
    ...(unread[0] && { unread: mergeUnread(unread) }),
  };
}

/** By record of the plan. Empty if the blocks have no tallies. */
function sumOwnTallies({ pieces }: ParsedFiles): HostTally[] {
  const all: HostTally[] = [];
  for (const { tallies, path, firstLine, recordLines } of pieces) {
    if (tallies === undefined) continue;
    const { numbers, unread } = tallies;
    for (let at = 0; at < numbers.length; at += 4) {
      const tally = (all[at / 4] ??= createTally());
      addExactly(tally.sum, numbers[at]!);
      tally.count += numbers[at + 1]!;
      tally.least = Math.min(tally.least, numbers[at + 2]!);
      tally.largest = Math.max(tally.largest, numbers[at + 3]!);
    }
    const locate = ({ text, cells, line }: UnreadText): LocatedText => {
      return { text, cells, path, line: findSourceLine({ recordLines }, firstLine + line) };
    };
    for (const more of unread) {
      const tally = all[more.record]!;
      const own = { ...locate(more), texts: more.texts.map(locate) };
      tally.unread = tally.unread ? mergeUnread([tally.unread, own]) : own;
    }
  }
  return all;
}

/** Sums the tallies of all hosts for each feature. `fields`: number of columns in the file. Plain numbers have none. */
export async function sumTallies(
  session: Session,
  parsed: ParsedFiles,
  {
    fields,
    mapping,
    isPlain = false,
  }: { readonly fields: number; readonly mapping: FieldMapping; readonly isPlain?: boolean },
): Promise<readonly FeatureTally[]> {
  const { features: records } = assignRecords(fields, mapping);
  const own = sumOwnTallies(parsed);
  const local = records.map((record) => own[record] ?? createTally());
  const all = isPlain ? local : await reduceShards(session, local, mergeTallies);
  return mapping.features.map(({ feature }, i) => {
    const { sum, least, largest, ...counts } = all[i]!;
    // The range is in the units of the file. The sum is that of the stored values.
    const offset = 'offset' in feature ? feature.offset : 0;
    return {
      feature,
      ...counts,
      sum: roundSum(sum),
      least: least + offset,
      largest: largest + offset,
    };
  });
}

const asDays = "convert dates to elapsed days, as of each table's date";

/** Notes on date columns: future rows will have dates beyond the training range. */
export function describeDateDrift(
  cells: readonly FeatureTally[],
  options: SamplesOptions,
): string[] {
  return cells.flatMap(({ feature, largest }): string[] => {
    if (feature.kind !== 'date' || feature.part !== undefined) return [];
    if (isForTraining(options)) {
      const rule = `has dates up to ${formatDay(largest)}, and new rows will have later ones`;
      return [`${formatColumnName(feature)} ${rule}, whose predictions may drift: ${asDays}`];
    }
    if (feature.last === undefined || !(largest > feature.last)) return [];
    const problem = `has dates up to ${formatDay(largest)}, the training data ends on ${formatDay(feature.last)}`;
    return [`${formatColumnName(feature)} ${problem}: predictions may be unreliable; ${asDays}`];
  });
}

export function warnOfUnreadCells(
  cells: readonly FeatureTally[],
  { like, coded }: SamplesOptions,
): Message[] {
  return cells.flatMap(({ feature, unread: unreadCells }): Message[] => {
    if (unreadCells === undefined || (feature.part?.of === 'number' && feature.part.nth > 0))
      return [];
    const { cells: count, path, line, text } = unreadCells;
    const describe = (one: string, several: string) =>
      msg`${path}:${line}: ${formatColumnName(feature)}: ${count === 1 ? `1 cell ${one}` : `${count} cells ${several}`}${markExample(quoteExcerpt(text))}`;
    if (feature.kind === 'number' || feature.kind === 'date') {
      const { kind } = feature;
      const missing = describe(
        `is not a ${kind} and is treated as missing`,
        `are not ${kind}s and are treated as missing`,
      );
      const remedy = msg`; use --categorical ${formatColumnArgument(feature)} to read the column as categories`;
      return [like === undefined ? msg`${missing}${remedy}` : missing];
    }
    // With `coded`, training omits rare categories on purpose, so do not warn about them.
    if (!('categories' in feature) || feature.aside || (like === undefined && coded === true))
      return [];
    const lacks =
      like === undefined
        ? `too rare to be among its ${feature.categories.length} categories`
        : 'not seen in training';
    return [withCode('UNKNOWN_CATEGORY', describe(`has a value ${lacks}`, `have values ${lacks}`))];
  });
}

function formatDroppedRows(rows: number, lacking: string): string {
  if (rows === 1) return `dropped 1 row with no ${lacking}`;
  return `dropped ${rows} rows with no ${lacking}`;
}

/** Warnings about dropped rows. `lacking`: the word for the missing label; undefined if rows need no label. */
export function warnOfDroppedRows(
  { rowCounts }: ParsedFiles,
  path: string,
  lacking?: string,
): Message[] {
  const { missingLabel, missingValue } = rowCounts.skipped;
  return [
    ...(missingLabel && lacking !== undefined
      ? [`${path}: ${formatDroppedRows(missingLabel, lacking)}`]
      : []),
    ...(missingValue ? [`${path}: dropped ${missingValue} rows with missing values`] : []),
  ].map((text) => withCode('SKIPPED_ROWS', text));
}

const CURRENCIES = /[$€£¥]/g;

const findSampleText = ({ texts, odd }: ColumnStats, pattern: RegExp) =>
  [...texts.keys(), odd?.text ?? ''].find((text) => pattern.test(text));

/** Detects 5 % mixed with 0.05: percentages in a column whose plain numbers are all in [0, 1]. */
function detectMixedPercentages(column: ColumnStats): string | undefined {
  const { least, largest } = plainRange(column);
  const percent = findSampleText(column, /%$/);
  const areShares = column.fractions > 0 && least >= 0 && largest <= 1;
  if (percent === undefined || !areShares || column.pointed.largest <= 1) return undefined;
  return `"${percent}" appears next to fractions up to ${largest}, and is read without its percent sign`;
}

function detectMixedCurrencies(column: ColumnStats): string | undefined {
  const symbols = new Set([...column.texts.keys()].flatMap((text) => text.match(CURRENCIES) ?? []));
  if (symbols.size < 2 || inferSign(column) !== undefined) return undefined;
  return `amounts in ${[...symbols].join(' and ')} are read without currency conversion`;
}

/** Detects mixed decimal separators, such as 0,125 and 0.125, which make 1,234 ambiguous. */
function detectMixedDecimals({ points, commas, eithers, fractions, ...column }: ColumnStats) {
  const areUnclear = points + commas > eithers && column.pointed.largest > column.comma.largest;
  if (eithers === points || fractions === 0 || !areUnclear) return undefined;
  return 'some cells have a decimal point and others a decimal comma, and "1,234" is read as 1234';
}

/** Warnings about columns whose numbers are all readable but mix units or notations. */
export function warnOfMixedNotation(columns: readonly ColumnStats[]): readonly string[] {
  return columns.flatMap((column) =>
    [
      detectMixedPercentages(column),
      detectMixedCurrencies(column),
      detectMixedDecimals(column),
    ].flatMap((problem) =>
      problem === undefined
        ? []
        : [`${formatColumnName(column)}: ${problem}; use one format for all cells`],
    ),
  );
}
