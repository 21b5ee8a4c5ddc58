// Builds, slices, gathers and joins typed columns.
import { isBigInt64Array, isDate, isFloat64Array } from '../../base/built-ins.ts';
import { concatArrays } from '../../base/concat.ts';
import { upTo } from '../../base/lists.ts';
import { formatPlainCell, type Cell } from '../convert/tables/cells.ts';
import {
  cellTypes,
  type CellType,
  type Column,
  type ColumnCellTypes,
  type DateColumn,
  type NumberColumn,
  type StringColumn,
  type Utf8Strings,
} from './batch.ts';
import { allocateNewArray, type AllocateArray } from './buffers.ts';
import { readColumnCell } from './cells.ts';
import { encodeUtf8 } from './pack.ts';

/** The types to which all others reduce. */
export type SimpleColumn = NumberColumn | DateColumn | StringColumn;

export const countRows = (column: Column): number =>
  column.type === 'lists'
    ? column.offsets.length - 1
    : (column.type === 'strings' ? column.codes : column.values).length;

export const toUtf8 = ({ dictionary }: StringColumn): Utf8Strings =>
  'bytes' in dictionary ? dictionary : encodeUtf8(dictionary);

export const countEntries = ({ dictionary }: StringColumn): number =>
  'bytes' in dictionary ? dictionary.offsets.length - 1 : dictionary.length;

const declareEntries = (type: CellType, column: StringColumn): StringColumn => ({
  ...column,
  entryTypes: new Uint8Array(countEntries(column)).fill(cellTypes.indexOf(type)),
});

const BOOLEANS = declareEntries('boolean', {
  type: 'strings',
  codes: new Int32Array(0),
  dictionary: ['false', 'true'],
});

/** `codes`: 1 is true, 0 is false, and −1 is missing. */
export const formatBooleans = (codes: Int32Array): StringColumn => ({ ...BOOLEANS, codes });

/** Dictionary-encodes the keys of some rows. `format` gives the text of a key; NaN is missing. */
export function encodeKeys<Key>(keys: ArrayLike<Key>, format: (key: Key) => string): StringColumn {
  const codes = new Int32Array(keys.length);
  const known = new Map<unknown, number>([[NaN, -1]]);
  const dictionary: string[] = [];
  for (let row = 0; row < codes.length; row++) {
    const key = keys[row]!;
    let code = known.get(key);
    if (code === undefined) known.set(key, (code = dictionary.push(format(key)) - 1));
    codes[row] = code;
  }
  return { type: 'strings', codes, dictionary };
}

const formatCell = (cell: Cell) => formatPlainCell(cell, '.');
const listCells = (column: Column) => upTo(countRows(column)).map((i) => readColumnCell(column, i));
const isAbsent = (cell: Cell) => cell === null || cell === undefined;

/** Dictionary-encodes cells of any types. Strings stay as they are. */
export function encodeCells(cells: readonly Cell[]): StringColumn {
  const types: number[] = [];
  const column = encodeKeys(
    cells.map((cell) => cell ?? NaN),
    (cell) => {
      const type = isDate(cell) ? 'date' : typeof cell;
      types.push(Math.max(cellTypes.indexOf(type as CellType), 0));
      return typeof cell === 'string' ? cell : formatCell(cell);
    },
  );
  return types.some(Boolean) ? { ...column, entryTypes: Uint8Array.from(types) } : column;
}

/** Writes the digits of each row, without a string or a lookup: such columns are mostly IDs. */
function formatIntegers({ values, valid }: Extract<Column, { type: 'int64' }>): StringColumn {
  const { length } = values;
  const words = new Uint32Array(values.buffer, values.byteOffset, 2 * length);
  const [codes, offsets, bytes] = [
    new Int32Array(length),
    new Int32Array(length + 1),
    new Uint8Array(20 * length),
  ];
  const isSigned = isBigInt64Array(values);
  let at = (offsets[length] = bytes.length);
  for (let row = length - 1; row >= 0; row--) {
    let low = words[2 * row]!;
    let high = words[2 * row + 1]!;
    const isNegative = isSigned && high >= 2 ** 31;
    if (isNegative) {
      high = ~high;
      low = 2 ** 32 - low;
    }
    // Long division by a million stays exact in float64.
    do {
      const rest = (high % 1e6) * 2 ** 32 + low;
      high = Math.floor(high / 1e6);
      low = Math.floor(rest / 1e6);
      let group = (rest - low * 1e6) | 0;
      for (let width = high + low > 0 ? 6 : 1; width > 0 || group > 0; width--) {
        bytes[--at] = 48 + (group % 10);
        group = (group / 10) | 0;
      }
    } while (high + low > 0);
    if (isNegative) bytes[--at] = 45;
    offsets[row] = at;
    codes[row] = valid?.[row] === 0 ? -1 : row;
  }
  return declareEntries('bigint', { type: 'strings', codes, dictionary: { bytes, offsets } });
}

/** The column with each cell as its text. */
export function formatColumn(column: Column): StringColumn {
  if (column.type === 'numbers')
    return declareEntries('number', encodeKeys(column.values, formatCell));
  if (column.type === 'dates')
    return declareEntries(
      'date',
      encodeKeys(column.values, (ms) => formatCell(new Date(ms))),
    );
  if (column.type === 'int64') return formatIntegers(column);
  if (column.type === 'strings' && column.numbers === undefined) return column;
  if (column.type === 'booleans') return formatBooleans(new Int32Array(column.values));
  const texts = encodeCells(listCells(column));
  if (column.type === 'lists' || column.entryTypes === undefined) return texts;
  const entryTypes = texts.entryTypes ?? new Uint8Array(countEntries(texts));
  for (const [row, code] of column.codes.entries())
    if (code >= 0) entryTypes[texts.codes[row]!] = column.entryTypes[code]!;
  return { ...texts, entryTypes };
}

/** A column of these cells. `isInstant`: its dates are instants. */
export function buildColumn(cells: readonly Cell[], isInstant = false): SimpleColumn {
  const first = cells.find((cell) => !isAbsent(cell));
  const values = new Float64Array(cells.length).fill(NaN);
  const areDates = isDate(first);
  let hasTexts = false;
  for (const [row, cell] of cells.entries()) {
    const isNumber =
      typeof cell === 'number' || (typeof cell === 'bigint' && Number.isSafeInteger(Number(cell)));
    if (areDates ? isDate(cell) : isNumber) values[row] = Number(cell);
    else hasTexts ||= !isAbsent(cell);
  }
  if (!hasTexts)
    return areDates ? { type: 'dates', values, isInstant } : { type: 'numbers', values };
  if (areDates || values.every(Number.isNaN)) return encodeCells(cells);
  const others = cells.map((cell, row) => (Number.isNaN(values[row]) ? cell : NaN));
  return { ...encodeCells(others), numbers: values };
}

/** Converts 64-bit integers to numbers; undefined if float64 would round one of them. */
function narrowIntegers(
  { values, valid }: Extract<Column, { type: 'int64' }>,
  allocate: AllocateArray,
) {
  const words = new Int32Array(values.buffer, values.byteOffset, 2 * values.length);
  const [least, largest] = [isBigInt64Array(values) ? -(2 ** 21) : 0, 2 ** 21 - 1];
  const numbers = allocate(Float64Array, values.length);
  for (let row = 0; row < numbers.length; row++) {
    const high = words[2 * row + 1]!;
    if (valid !== undefined && valid[row] === 0) numbers[row] = NaN;
    else if (high < least || high > largest) return undefined;
    else numbers[row] = high * 2 ** 32 + (words[2 * row]! >>> 0);
  }
  return numbers;
}

export function simplifyColumn(column: Column, allocate = allocateNewArray): SimpleColumn {
  if (column.type === 'booleans' || column.type === 'lists') return formatColumn(column);
  if (column.type !== 'int64') return column;
  const values = narrowIntegers(column, allocate);
  return values === undefined ? formatColumn(column) : { type: 'numbers', values };
}

/** The types that some rows of named columns declare. */
export function readCellTypes(
  names: readonly string[],
  columns: readonly (Column | undefined)[],
): ColumnCellTypes {
  const listTypes = (column: SimpleColumn): CellType[] => {
    if (column.type !== 'strings') return [column.type === 'dates' ? 'date' : 'number'];
    return Array.from(new Set(column.entryTypes).difference(new Set([0])), (i) => cellTypes[i]!);
  };
  return Object.fromEntries(
    names.map((name, i) => [name, columns[i] ? listTypes(simplifyColumn(columns[i])) : []]),
  );
}

/** A column with the same text in all rows; '' is missing. */
export const repeatText = (text: string, rows: number): StringColumn => ({
  type: 'strings',
  codes: new Int32Array(rows).fill(text === '' ? -1 : 0),
  dictionary: [text],
});

/** Rows [first, last) of a column, without a copy. */
export function sliceColumn(column: SimpleColumn, first: number, last: number): SimpleColumn {
  if (column.type === 'numbers') return { ...column, values: column.values.subarray(first, last) };
  if (column.type === 'dates') return { ...column, values: column.values.subarray(first, last) };
  const { codes, numbers } = column;
  return { ...column, codes: codes.subarray(first, last), numbers: numbers?.subarray(first, last) };
}

function gatherValues(from: Float64Array, rows: Int32Array, allocate: AllocateArray): Float64Array {
  const values = allocate(Float64Array, rows.length);
  for (let i = 0; i < rows.length; i++) {
    const row = rows[i]!;
    if (row < 0) values[i] = NaN;
    else values[i] = from[row]!;
  }
  return values;
}

function gatherCodes(from: Int32Array, rows: Int32Array, allocate: AllocateArray): Int32Array {
  const codes = allocate(Int32Array, rows.length);
  for (let i = 0; i < rows.length; i++) codes[i] = rows[i]! < 0 ? -1 : from[rows[i]!]!;
  return codes;
}

/** The cells in `rows`; −1 gives a missing cell. */
export function takeRows(
  column: SimpleColumn,
  rows: Int32Array,
  allocate = allocateNewArray,
): SimpleColumn {
  if (column.type !== 'strings') {
    const { values } = column;
    const from = isFloat64Array(values) ? values : new Float64Array(values);
    return { ...column, values: gatherValues(from, rows, allocate) };
  }
  const { codes, numbers } = column;
  return {
    ...column,
    codes: gatherCodes(codes, rows, allocate),
    numbers: numbers && gatherValues(numbers, rows, allocate),
  };
}

/** Removes the unused entries of a dictionary, which a file may share among many batches. */
export function compactColumn(column: SimpleColumn): SimpleColumn {
  if (column.type !== 'strings') return column;
  const [from, used] = [toUtf8(column), [] as number[]];
  // A short column of a long dictionary must not take time for all entries.
  const entries = countEntries(column);
  const places: Record<number, number> =
    entries > 64 * column.codes.length ? {} : new Int32Array(entries);
  const codes = column.codes.map((code) =>
    code < 0 ? -1 : (places[code] ||= used.push(code)) - 1,
  );
  const offsets = new Int32Array(used.length + 1);
  for (let i = 0; i < used.length; i++)
    offsets[i + 1] = offsets[i]! + from.offsets[used[i]! + 1]! - from.offsets[used[i]!]!;
  const bytes = new Uint8Array(offsets[used.length]!);
  for (let i = 0, to = 0; i < used.length; i++)
    for (let at = from.offsets[used[i]!]!; to < offsets[i + 1]!;) bytes[to++] = from.bytes[at++]!;
  const types = column.entryTypes;
  const entryTypes = types && new Uint8Array(used.length).map((_, i) => types[used[i]!]!);
  return { ...column, codes, dictionary: { bytes, offsets }, entryTypes };
}

function concatStrings(parts: readonly StringColumn[]): StringColumn {
  const codes = concatArrays(
    parts.map((part) => part.codes),
    Int32Array,
  );
  const { dictionary } = parts[0]!;
  if (parts.every((part) => part.dictionary === dictionary)) return { ...parts[0]!, codes };
  const dictionaries = parts.map(toUtf8);
  const offsets = [0];
  let row = 0;
  const texts = dictionaries.map(({ bytes, offsets: own }, i) => {
    const [base, shift] = [offsets.length - 1, offsets.at(-1)! - own[0]!];
    for (const code of parts[i]!.codes) codes[row++] = code < 0 ? -1 : base + code;
    for (const end of own.subarray(1)) offsets.push(shift + end);
    return bytes.subarray(own[0], own.at(-1));
  });
  const bytes = concatArrays(texts, Uint8Array);
  const entryTypes = parts.some((part) => part.entryTypes)
    ? concatArrays(
        parts.map((part) => part.entryTypes ?? new Uint8Array(countEntries(part))),
        Uint8Array,
      )
    : undefined;
  return {
    type: 'strings',
    codes,
    dictionary: { bytes, offsets: Int32Array.from(offsets) },
    entryTypes,
  };
}

/** The rows of one or more parts. If their types differ, the cells become texts. */
export function concatColumns(parts: readonly SimpleColumn[]): SimpleColumn {
  const first = parts[0]!;
  if (parts.length === 1) return first;
  if (first.type === 'strings' || parts.some(({ type }) => type !== first.type))
    return concatStrings(parts.map(formatColumn));
  const values = parts.map((part) => (part as DateColumn).values);
  return { ...first, values: concatArrays(values, Float64Array) };
}
