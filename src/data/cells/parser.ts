// Parses the cells of a column according to a model's schema. Used for rows that programs pass, and for cells of files
// that the kernels cannot parse (src/data/table/plan.ts).
import { booleanWords } from '../../base/booleans.ts';
import {
  getCellFormat,
  type CategoryColumn,
  type CellFormat,
  type CodeColumn,
  type NumberColumn,
  type Schema,
} from '../../engine/dataset/schema.ts';
import { parseAmount } from './amounts.ts';
import { findCategory, indexCategories, parseBoolean } from './categories.ts';
import { parseDate, localDays, extractDatePart } from './dates.ts';
import { hasOtherSign, parseNumberLenient, parseMeasurement } from './numbers.ts';
import { splitChoices, parseNumberList } from './multi-value.ts';
import { parseHours } from './times.ts';
import { toAscii } from './to-ascii.ts';
import { resolveUnit } from './units.ts';
import { parseWrittenDate } from './written-dates.ts';
import { createZoneShift } from './zones.ts';

/** The number in a text; NaN for any other text. */
export type CellParser = (text: string) => number;

export const isInfinite = (text: string): boolean => /^[+-]?inf(inity)?$/i.test(text);

function createNumberParser({
  decimal = '.',
  unit,
  times,
  amounts,
  negative,
}: CellFormat): CellParser {
  return (text) => {
    let number = parseNumberLenient(text, decimal);
    if (Number.isNaN(number)) number = parseBoolean(text);
    if (!Number.isNaN(number)) return number;
    const value =
      times === undefined
        ? parseMeasurement(text, decimal, unit)
        : parseHours(text, times === 'minutes');
    return amounts && Number.isNaN(value) ? parseAmount(text, decimal, negative) : value;
  };
}

function createDateParser(format: CellFormat): CellParser {
  const { dayFirst = true, yearFirst, written } = format;
  const shift = createZoneShift(format);
  const form = { dayFirst, yearFirst };
  return (text) => {
    const days = parseDate(text, form);
    return written && Number.isNaN(days) ? parseWrittenDate(text, form) : shift(days, text);
  };
}

/** Includes `CategoryColumn` because a part of a date is one. It is parsed to the index of a weekday, month or hour. */
type ParsableColumn = NumberColumn | CodeColumn | CategoryColumn;

/** Returns the parser of a column. Categories are parsed to their index, and truth values to 0 or 1. */
export function createCellParser(
  column: ParsableColumn,
  schema: Pick<Schema, 'decimal' | 'dayFirst'>,
): CellParser {
  const { kind, part } = column;
  const form = getCellFormat(column, schema);
  if (part?.of === 'choice') {
    const { choice, separator } = part;
    return (text) => Number(splitChoices(text, separator).includes(choice));
  }
  if (part?.of === 'number') {
    return (text) => parseNumberList(toAscii(text), form.decimal ?? '.')[part.nth] ?? NaN;
  }
  if (part !== undefined) {
    const parse = createDateParser(part.form);
    if (part.of === 'days') return (text) => parse(toAscii(text));
    return (text) => {
      const days = parse(toAscii(text));
      return extractDatePart(part.form.zone ? days : localDays(days, text), part.of);
    };
  }
  if (kind === 'number' || kind === 'date') {
    const resolved = { ...form, ...resolveUnit(form) };
    const parse = (kind === 'number' ? createNumberParser : createDateParser)(resolved);
    return (text) => {
      if (column.thresholds && isInfinite(text)) return text[0] === '-' ? -Infinity : Infinity;
      return hasOtherSign(text, resolved.sign) ? NaN : parse(toAscii(text));
    };
  }
  const { categories } = column as { readonly categories?: readonly string[] };
  const values = categories ? indexCategories(categories) : booleanWords;
  return (text) => findCategory(values, text) ?? NaN;
}
