// Finds the columns of a text file whose cells have two readings. `readTable` leaves them as strings, which a model
// parses as it parsed its training data, in a table and in a single row alike.
import { findSign } from '../cells/numbers.ts';
import type { CellFormat } from '../../engine/dataset/schema.ts';
import { toAscii } from '../cells/to-ascii.ts';
import { parseWrittenDate } from '../cells/written-dates.ts';
import { countEntries, type SimpleColumn } from '../columns/transform.ts';
import { readDictionaryEntry } from '../columns/cells.ts';
import { isMissing } from '../missing.ts';
import { quoteExcerpt } from '../parse/codes.ts';
import type { CsvShape } from '../probe/shapes.ts';
import type { ColumnStats } from '../table/column-stats.ts';
import type { TableLocale } from '../table/column-type.ts';
import { formatColumnName } from '../table/names.ts';
import { countWithComma, countWithPoint, inferLocale } from '../table/numbers.ts';
import type { Convention, ReadOptions } from './contents.ts';
import type { Message } from '../../base/message.ts';

/** `isDecimalKnown`: from an option, or from the cells of some column. */
export type FileLocale = TableLocale & {
  readonly isDecimalKnown: boolean;
  readonly delimiter: number;
};

export function inferFileLocale(
  columns: readonly ColumnStats[],
  options: ReadOptions,
  shape: CsvShape,
): FileLocale {
  const locale = inferLocale(columns, options, shape);
  const other = { ...locale, decimal: locale.decimal === '.' ? ',' : '.' } as const;
  const isDecimalKnown = inferLocale(columns, options, shape, other).decimal === locale.decimal;
  return { ...locale, isDecimalKnown, delimiter: shape.delimiter };
}

export type Verdict = {
  readonly convention?: Convention;
  readonly staysText?: true;
  readonly warnings?: readonly Message[];
};

const keepText = (column: ColumnStats, reason: string): Verdict => ({
  staysText: true,
  warnings: [`${formatColumnName(column)} is read as strings, because ${reason}`],
});

const COMMA = 44;

/** For 1.234 and 1,234. */
export function checkDecimal(
  column: ColumnStats,
  { decimal = '.' }: CellFormat,
  locale: FileLocale,
): Verdict {
  const { texts, grouped } = column;
  const formatted = [...texts.keys()].find((text) => /\d[.,]\d{3}(?!\d)/.test(text));
  if (locale.isDecimalKnown || countWithPoint(column) !== countWithComma(column))
    return { convention: { decimal } };
  if (formatted === undefined && grouped.largest === -Infinity) return {};
  const sample = quoteExcerpt(formatted ?? grouped.largest.toFixed(3));
  const doubt = `${sample} may have a decimal or a thousands separator; set decimal to '.' or ','`;
  if (formatted !== undefined || decimal === ',') return keepText(column, doubt);
  // Programs often write three decimals, so plain numbers stay numbers.
  const warning = `${formatColumnName(column)} is read with decimal points, but ${doubt}`;
  return locale.delimiter === COMMA ? {} : { warnings: [warning] };
}

/** For 04/03/2001. */
export function checkDateOrder(
  column: ColumnStats,
  { dayFirst = true, yearFirst, written }: CellFormat,
  options: ReadOptions,
): Verdict {
  const { dayFirsts, monthFirsts, texts } = column;
  const hasTwoReadings = (text: string) =>
    !Object.is(
      parseWrittenDate(text, { dayFirst: true }),
      parseWrittenDate(text, { dayFirst: false }),
    );
  const hasOrder = written
    ? [...texts.keys()].map(toAscii).some(hasTwoReadings)
    : dayFirsts + monthFirsts > 0;
  if (!hasOrder) return {};
  if (yearFirst || dayFirsts !== monthFirsts || options.dayFirst !== undefined)
    return { convention: { dayFirst } };
  return keepText(
    column,
    'its dates may have the day or the month first; set dayFirst to true or false',
  );
}

/** For 1.1 beside 1.10, in a column all of whose cells could be version numbers. */
export function checkVersions(column: ColumnStats, parts: readonly SimpleColumn[]): Verdict {
  const texts = new Set<string>();
  for (const part of parts) {
    for (let code = 0; part.type === 'strings' && code < countEntries(part); code++) {
      const text = readDictionaryEntry(part, code);
      if (!/^\d+\.(0|[1-9]\d?)$/.test(text) && !isMissing(text)) return {};
      texts.add(text);
    }
  }
  // Versions count up through .10, whereas 1.5 beside 1.50 is a price in two spellings.
  const short = [...texts].find((text) => text.endsWith('.1') && texts.has(`${text}0`));
  if (short === undefined) return {};
  return keepText(
    column,
    `"${short}" and "${short}0" may be different versions; for numbers, set decimal to '.'`,
  );
}

/** Amounts in two currencies, or beside percentages, would lose the sign that tells them apart. */
export function checkSigns(column: ColumnStats, parts: readonly SimpleColumn[]): Verdict {
  let first: string | undefined;
  for (const part of column.eithers > 0 ? parts : []) {
    for (let code = 0; part.type === 'strings' && code < countEntries(part); code++) {
      const sign = findSign(readDictionaryEntry(part, code));
      first ??= sign;
      if (sign !== undefined && sign !== first)
        return keepText(column, `it has numbers in ${first} and in ${sign}`);
    }
  }
  return {};
}
