// Chooses the type in which `readTable` shows a column, by the inference and the cell parsers of training. A column
// stays text if a conversion would lose something: leading zeros, a unit, or cells that do not parse. It also
// does if it has two readings: see ambiguity.ts.
import { isDate } from '../../base/built-ins.ts';
import { DAY_MS } from '../../base/format-day.ts';
import { dateColumn, type CellFormat } from '../../engine/dataset/schema.ts';
import { parseBoolean } from '../cells/categories.ts';
import { findZoneMinutes } from '../cells/dates.ts';
import { copyLocalDate, createLocalDate } from '../cells/local-dates.ts';
import { createCellParser } from '../cells/parser.ts';
import { readColumnCell } from '../columns/cells.ts';
import { countRows, type SimpleColumn } from '../columns/transform.ts';
import { formatPlainCell } from '../convert/tables/cells.ts';
import { isMissing, isMissingLabel } from '../missing.ts';
import { countMatchingCells, plainRange, type ColumnStats } from '../table/column-stats.ts';
import type { TableLocale } from '../table/column-type.ts';
import { inferColumnType } from '../table/infer-column.ts';
import { findMissingMarkers } from '../table/missing-markers.ts';
import { countPresent } from '../table/numbers.ts';
import {
  checkDateOrder,
  checkDecimal,
  checkSigns,
  checkVersions,
  type FileLocale,
  type Verdict,
} from './ambiguity.ts';
import type { DataType, ReadOptions, Value } from './contents.ts';

export type ValueType = Omit<Verdict, 'staysText'> & {
  readonly name: DataType;
  readonly parse: (text: string) => Value;
  readonly decimal?: CellFormat['decimal'];
};

/** For a column that is declared as strings: NA is a value. */
export const verbatimType: ValueType = { name: 'string', parse: (text) => text || null };
const stringType: ValueType = {
  name: 'string',
  parse: (text) => (isMissingLabel(text) ? null : text),
};
const booleanType: ValueType = {
  name: 'boolean',
  parse: (text) => (isMissing(text) ? null : parseBoolean(text) === 1),
};

const INFINITE = /^[+-]?inf(inity)?$/i;
const INTEGER = /^[+-]?\d+(\.0+)?$/;
const bigintType: ValueType = {
  name: 'bigint',
  parse: (text) => (INTEGER.test(text) ? BigInt(text.split('.')[0]!) : null),
};

function createParsedType(
  kind: 'number' | 'date',
  form: CellFormat,
  locale: TableLocale,
): ValueType {
  // Without a zone, a time with an offset is parsed to its instant. `checkSigns` finds other currencies.
  const { zone: _zone, calendar: _calendar, sign: _sign, ...plain } = form;
  const parseCell = createCellParser({ ...dateColumn(plain), kind }, locale);
  const parse = (text: string) => {
    const value = isMissing(text) || form.missing?.includes(text) ? NaN : parseCell(text);
    if (Number.isNaN(value)) return null;
    return kind === 'date'
      ? createLocalDate(Math.round(value * DAY_MS), findZoneMinutes(text))
      : value;
  };
  return { name: kind, parse, decimal: form.decimal };
}

const applyVerdict = (type: ValueType, { staysText, ...verdict }: Verdict): ValueType => ({
  ...(staysText ? stringType : type),
  ...verdict,
});

export function inferValueType(
  column: ColumnStats,
  locale: FileLocale,
  options: ReadOptions,
): ValueType {
  const { type, doubts: warnings } = inferColumnType(column, locale, {
    ...options,
    keepsPositions: false,
    named: false,
  });
  const { numbers, eithers, dateTexts, codes, texts } = column;
  const markers = findMissingMarkers(column);
  const infinite = countMatchingCells(
    texts,
    (text) => INFINITE.test(text) && !markers.texts.includes(text),
  );
  const present = countPresent(column) - markers.cells - infinite;
  if (type.kind === 'number' && numbers + eithers >= present)
    return applyVerdict(
      { ...createParsedType('number', type.form, locale), warnings },
      checkDecimal(column, type.form, locale),
    );
  if (type.kind === 'date' && numbers >= present)
    return codes > 0 ? stringType : createParsedType('number', { decimal: '.' }, locale);
  if (type.kind === 'date' && dateTexts >= present)
    return applyVerdict(
      { ...createParsedType('date', type.form, locale), warnings },
      checkDateOrder(column, type.form, options),
    );
  const isListed = numbers === 0 && texts.size > 0 && !column.many;
  return isListed && [...texts.keys()].every((text) => parseBoolean(text) >= 0)
    ? booleanType
    : stringType;
}

export function exceedsSafeIntegers(column: ColumnStats): boolean {
  const { least, largest } = plainRange(column);
  return Math.max(-least, largest) > Number.MAX_SAFE_INTEGER;
}

/** Makes a numeric column one of BigInts or strings, if numbers would not tell its texts apart. */
export function* refineNumberType(
  { type, stats }: { readonly type: ValueType; readonly stats: ColumnStats },
  parts: readonly SimpleColumn[],
  { decimal }: ReadOptions,
): Generator<undefined, ValueType> {
  const hasTexts = parts.some((part) => part.type === 'strings');
  if (type.name !== 'number' || !hasTexts) return type;
  const signs = checkSigns(stats, parts);
  if (signs.staysText) return applyVerdict(type, signs);
  if (!exceedsSafeIntegers(stats))
    return decimal ? type : applyVerdict(type, checkVersions(stats, parts));
  for (const part of parts) {
    for (let row = 0; row < countRows(part); row++) {
      const text = String(readColumnCell(part, row));
      if (!INTEGER.test(text) && type.parse(text) !== null) return type;
    }
    yield;
  }
  return bigintType;
}

const float = new Float64Array(1);
const floatBits = new BigInt64Array(float.buffer);

export function addUlps(value: number, ulps: number | undefined): number {
  if (!ulps) return value;
  float[0] = value;
  floatBits[0]! += BigInt(ulps);
  return float[0];
}

/**
 * Returns a function that reads a row's value. `missing`: further texts that mark a missing value. `ulps`: see
 * parse/copy.ts.
 */
export function createValueReader(
  column: SimpleColumn,
  { name, parse }: ValueType,
  { missing, ulps }: { readonly missing: ReadonlySet<string>; readonly ulps: ArrayLike<number> },
) {
  const convert = (row: number): Value => {
    const cell = readColumnCell(column, row);
    if (missing.size > 0 && missing.has(formatPlainCell(cell, '.'))) return null;
    if (name === 'number' && typeof cell === 'number')
      return Number.isNaN(cell) ? null : addUlps(cell, ulps[row]);
    if (name === 'date' && isDate(cell)) return Number.isNaN(cell.getTime()) ? null : cell;
    return parse(formatPlainCell(cell, '.'));
  };
  if (column.type !== 'strings') return convert;
  const known = new Map<number, Value>();
  return (row: number): Value => {
    const code = column.codes[row]!;
    if (code < 0) return convert(row);
    let value = known.get(code);
    if (value === undefined) known.set(code, (value = convert(row)));
    return isDate(value) ? copyLocalDate(value) : value;
  };
}
