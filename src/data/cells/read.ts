// Parses the cells of a column according to a model's schema. Used for rows that programs pass, and for cells of files
// that the kernels cannot parse (src/data/table/plan.ts).
import { truthValues } from '../../base/truths.ts';
import {
  formOf,
  type CategoryColumn,
  type CellForm,
  type CodeColumn,
  type NumberColumn,
  type Schema,
} from '../../engine/dataset/schema.ts';
import { amountOf } from './amounts.ts';
import { dateOf, localDays, partOfDate } from './dates.ts';
import { eitherNumber, measureOf } from './numbers.ts';
import { choicesIn, numbersIn } from './pieces.ts';
import { hoursOf } from './times.ts';
import { western } from './western.ts';
import { writtenDate } from './written-dates.ts';

/** The number in a text; NaN for any other text. */
export type Read = (text: string) => number;

function numberReader({ decimal = '.', unit, times, amounts, negative }: CellForm): Read {
  return (text) => {
    const number = eitherNumber(text, decimal);
    if (!Number.isNaN(number)) return number;
    const value =
      times === undefined ? measureOf(text, decimal, unit) : hoursOf(text, times === 'minutes');
    return amounts && Number.isNaN(value) ? amountOf(text, decimal, negative) : value;
  };
}

function dateReader({ dayFirst = true, yearFirst, written }: CellForm): Read {
  const form = { dayFirst, yearFirst };
  return (text) => {
    const days = dateOf(text, form);
    return written && Number.isNaN(days) ? writtenDate(text, form) : days;
  };
}

/** Includes `CategoryColumn` because a part of a date is one. It is parsed to the index of a weekday, month or hour. */
type Readable = NumberColumn | CodeColumn | CategoryColumn;

/** Returns the parser of a column. Categories are parsed to their index, and truth values to 0 or 1. */
export function readerOf(column: Readable, schema: Pick<Schema, 'decimal' | 'dayFirst'>): Read {
  const { kind, part } = column;
  const form = formOf(column, schema);
  if (part?.of === 'choice') {
    const { choice, separator } = part;
    return (text) => Number(choicesIn(text, separator).includes(choice));
  }
  if (part?.of === 'number') {
    return (text) => numbersIn(western(text), form.decimal ?? '.')[part.nth] ?? NaN;
  }
  if (part !== undefined) {
    const read = dateReader(part.form);
    if (part.of === 'days') return (text) => read(western(text));
    return (text) => partOfDate(localDays(read(western(text)), text), part.of);
  }
  if (kind === 'number' || kind === 'date') {
    const read = (kind === 'number' ? numberReader : dateReader)(form);
    return (text) => read(western(text));
  }
  const { categories } = column as { readonly categories?: readonly string[] };
  const values = categories ? new Map(categories.map((text, i) => [text, i])) : truthValues;
  return (text) => values.get(text) ?? NaN;
}
