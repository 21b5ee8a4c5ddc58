// The values of a column whose file declares their types, exactly as the file has them.
import { DAY_MS } from '../../base/format-day.ts';
import { parseDate } from '../cells/dates.ts';
import { createLocalDate } from '../cells/local-dates.ts';
import { cellTypes, type CellType } from '../columns/batch.ts';
import { readColumnCell, readDictionaryEntry } from '../columns/cells.ts';
import type { SimpleColumn } from '../columns/transform.ts';
import { formatPlainCell } from '../convert/tables/cells.ts';
import type { DataType, Value } from './contents.ts';

const parsers: Readonly<Record<CellType, (text: string) => Value>> = {
  string: (text) => text,
  boolean: (text) => text === 'true',
  number: (text) => (text === '' ? null : Number(text)),
  bigint: BigInt,
  date(text) {
    const days = parseDate(text, { dayFirst: true });
    return Number.isNaN(days) ? text || null : new Date(Math.round(days * DAY_MS));
  },
};

/** The types that the values of a column have. 'fraction': some number is no integer. */
export function listValueTypes(
  column: SimpleColumn,
  missing: ReadonlySet<string>,
): (CellType | 'fraction')[] {
  const values = (column.type === 'strings' ? column.numbers : column.values) ?? [];
  const types: (CellType | 'fraction')[] = [];
  if (values.some((value) => !Number.isNaN(value)))
    types.push(column.type === 'dates' ? 'date' : 'number');
  for (let row = 0; column.type !== 'dates' && row < values.length && types.length === 1; row++)
    if (!Number.isInteger(values[row]) && !Number.isNaN(values[row])) types.push('fraction');
  if (column.type !== 'strings') return types;
  const { codes, entryTypes } = column;
  let bits = 0;
  for (let row = 0; row < codes.length; row++) {
    const code = codes[row]!;
    if (code < 0) continue;
    const bit = 1 << (entryTypes?.[code] ?? 0);
    if (!(bits & bit) && !missing.has(readDictionaryEntry(column, code))) bits |= bit;
  }
  return [...types, ...cellTypes.filter((_, i) => bits & (1 << i))];
}

/** Integers are all BigInts if one of them must be. Beside fractions, they are floats that were written without an exponent. */
export function unifyValueTypes(types: ReadonlySet<DataType | 'fraction'>): DataType {
  const numeric = types.has('bigint') && !types.has('fraction') ? 'bigint' : 'number';
  const [first = 'string', other] = new Set(
    Array.from(types, (type) =>
      type === 'number' || type === 'bigint' || type === 'fraction' ? numeric : type,
    ),
  );
  return other === undefined ? first : 'mixed';
}

/** Gives a number the numeric type of its column. */
export function castNumber(value: Value, type: DataType): Value {
  if (type === 'number' && typeof value === 'bigint') return Number(value);
  return type === 'bigint' && Number.isInteger(value) ? BigInt(value as number) : value;
}

/** A string as it is, and any other value as its text. */
export function readDeclaredText(column: SimpleColumn, row: number): string | null {
  const cell = readColumnCell(column, row);
  return typeof cell === 'string' ? cell : formatPlainCell(cell, '.') || null;
}

export function createDeclaredReader(column: SimpleColumn): (row: number) => Value {
  const values = column.type === 'strings' ? column.numbers : column.values;
  const readNumber = (row: number) =>
    values === undefined || Number.isNaN(values[row]) ? null : values[row]!;
  if (column.type === 'numbers') return readNumber;
  if (column.type === 'dates') {
    return (row) => {
      const date = createLocalDate(column.values[row]!, column.isInstant ? 0 : NaN);
      return Number.isNaN(date.getTime()) ? null : date;
    };
  }
  const texts = new Map<number, string>();
  return (row) => {
    const code = column.codes[row]!;
    if (code < 0) return readNumber(row);
    let text = texts.get(code);
    if (text === undefined) texts.set(code, (text = readDictionaryEntry(column, code)));
    return parsers[cellTypes[column.entryTypes?.[code] ?? 0]!](text);
  };
}
