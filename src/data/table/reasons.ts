// Explains why columns of a table are dropped, with sample cells. Shared by training and `inspect`.
import { limits } from '../../base/limits.ts';
import { parseDate } from '../cells/dates.ts';
import { toAscii } from '../cells/to-ascii.ts';
import {
  areMostlyLong,
  estimateDistinctNumbers,
  listExamples,
  PROSE_WORDS,
  type ColumnStats,
} from './column-stats.ts';
import { formatColumnArgument } from './names.ts';
import { mayHaveTags } from './tags.ts';
import {
  hasRecurringValues,
  type Encoding,
  type IgnoredColumn,
  type IgnoreReason,
} from '../../engine/dataset/schema.ts';
import { DEFAULT_MAX_CATEGORIES, MIN_ROWS_PER_VALUE } from './infer-column.ts';
import type { ColumnType } from './column-type.ts';
import { joinMessages, markCell, msg, type Message } from '../../base/message.ts';

const SAMPLE = 24;

function formatSamples({ texts, first }: ColumnStats, maxCount: number): string {
  const samples = texts.size > 0 ? [...texts.keys()].slice(0, maxCount) : [String(first)];
  return samples
    .map((text) => (text.length > SAMPLE ? `${text.slice(0, SAMPLE - 1).trimEnd()}…` : text))
    .join(', ');
}

/** Patterns of cells that were garbled on export, each with an explanation. */
const garbledPatterns: readonly (readonly [form: RegExp, what: string])[] = [
  [
    /^\[(?=.*\.\.\.)[-+\d.e,\s]*\]?$/is,
    'arrays truncated by NumPy; write them in full with tolist()',
  ],
  [
    /^(data:image|iVBORw0KGgo|\/9j\/|b["']\\x89PNG|b["']\\xff\\xd8)/,
    'images encoded as strings; save each as a file',
  ],
  [/^(b["']|bytearray\()/, 'Python bytes literals; write them as numbers with list()'],
];

/** Explains a column whose cells were garbled on export; undefined for other columns. */
function explainGarbled({ texts }: ColumnStats): string | undefined {
  const [sample = ''] = texts.keys();
  return garbledPatterns.find(([form]) => form.test(sample))?.[1];
}

export const isGarbled = (column: ColumnStats): boolean => explainGarbled(column) !== undefined;

/** True for a dropped column that holds prose, so that its words could be features. */
export function isProse(column: ColumnStats, type: ColumnType | undefined): boolean {
  if (type?.kind !== 'out' || !['text', 'identifier'].includes(type.why)) return false;
  return areMostlyLong([...column.texts.keys()]) && !isGarbled(column);
}

/** Exact if all values are listed. The sketch of numbers is the more precise one until it fills up. */
function estimateDistinct(column: ColumnStats): number {
  const { texts, many, numbers, distinctEstimate } = column;
  if (numbers === 0) return column.distinct ?? (many ? distinctEstimate : texts.size);
  const few = estimateDistinctNumbers(column);
  return few < DEFAULT_MAX_CATEGORIES ? few + texts.size : distinctEstimate;
}

/** How a dropped column could be a feature; undefined if nothing in it recurs. */
export function suggestEncoding(column: ColumnStats, type: ColumnType): Encoding | undefined {
  if (type.kind !== 'out' || !['text', 'identifier'].includes(type.why) || isGarbled(column))
    return undefined;
  if (mayHaveTags(column, PROSE_WORDS)) return 'tags';
  if (areMostlyLong(listExamples(column))) return 'text';
  const distinct = estimateDistinct(column);
  const recurs = hasRecurringValues(distinct, column.rows - column.missing);
  return recurs && distinct <= limits.categoriesMax ? 'categorical' : undefined;
}

/** True if a column has too many values to list, but several rows for each. */
function seemsRecurring({
  rows,
  missing,
  texts,
  many,
  numbers,
  distinctEstimate,
}: ColumnStats): boolean {
  const distinct = !many && numbers === 0 ? texts.size : distinctEstimate;
  return (
    distinct > DEFAULT_MAX_CATEGORIES / 2 && rows - missing >= 2 * MIN_ROWS_PER_VALUE * distinct
  );
}

export function describeDropReason(column: ColumnStats, why: IgnoreReason): Message {
  const quote = (maxCount: number) => markCell(formatSamples(column, maxCount));
  switch (why) {
    case 'index':
      return `row index from ${column.first}`;
    case 'identifier': {
      const sample = formatSamples(column, 1);
      const garbled = explainGarbled(column);
      if (garbled !== undefined) return msg`${garbled} (${quote(1)})`;
      const isDate = (text: string) => !Number.isNaN(parseDate(toAscii(text), { dayFirst: true }));
      const isDay =
        /\D/.test(sample) &&
        ['-', ' ', ''].some((separator) => isDate(`${sample}${separator}2000`));
      if (isDay) return msg`dates without a year (${quote(1)})`;
      return msg`${seemsRecurring(column) ? 'too many categories for this model' : 'ID-like'} (${quote(1)})`;
    }
    case 'text':
      return msg`${explainGarbled(column) ?? 'free text'} (${quote(1)})`;
    case 'part':
      return msg`dataset splits (${quote(2)})`;
    case 'constant':
      return msg`constant ${quote(1)}`;
    case 'empty':
      return 'empty';
    case 'asked':
      return 'as requested';
  }
}

/** Lists the dropped columns, if any: `dropped id: ID-like (C17); notes: free text (…)`. */
export function describeDroppedColumns(
  leftOut: readonly IgnoredColumn[],
  columns: readonly ColumnStats[],
): readonly Message[] {
  // A list or an object that is null in some rows leaves an empty column beside those of its members.
  const isParent = (name: string) => columns.some((other) => other.name.startsWith(`${name}.`));
  const reported = leftOut.filter(
    ({ why, name }) => why !== 'asked' && !(why === 'empty' && (name === '' || isParent(name))),
  );
  if (reported.length === 0) return [];
  const lines = reported.slice(0, 8).map(({ name, at, why, usableAs }) => {
    const column = columns.find((other) => other.at === at);
    const line = msg`${name === '' ? `column ${at}` : name}: ${column ? describeDropReason(column, why) : why}`;
    return usableAs
      ? msg`${line}, which --${usableAs} ${formatColumnArgument({ name, at })} keeps`
      : line;
  });
  const more = reported.length > 8 ? `; and ${reported.length - 8} more` : '';
  const texts = reported.some(
    ({ why, usableAs }) => !usableAs && why !== 'empty' && why !== 'constant',
  );
  const hint = texts ? msg`; override with --numeric, --categorical or --text` : '';
  return [msg`dropped ${joinMessages(lines, '; ')}${more}${hint}`];
}
