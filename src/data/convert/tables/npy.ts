// Reads NumPy's .npy format: a header that is a Python literal, then the elements.
import { unsupportedFormatError } from '../errors.ts';
import { formatPlainCell, formatTimeCell, type Cell } from './cells.ts';
import { upTo } from '../../../base/lists.ts';
import { readExactly, type ByteReader } from '../../../base/files/bytes.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Column } from '../../columns/batch.ts';
import { buildColumn } from '../../columns/transform.ts';
import type { LogicalType, TimeUnit } from '../../cells/logical-types.ts';
import { DAY_MS } from '../../../base/format-day.ts';

/** Bytes of a file, or of an entry of an archive. */
export type ArrayBytes = Pick<ByteReader, 'size' | 'read'>;

export type NumpyArray = {
  readonly shape: readonly number[];
  /** Names of a structured array's fields; empty for a plain array. */
  readonly names: readonly string[];
  /** Offset of the data, if it can be used as is: row-major u8 or little-endian f32. */
  readonly raw?: { readonly at: number; readonly floats: boolean };
  /** The type of the cells, if they are row-major little-endian floats. */
  readonly floatType?: 'f32' | 'f64' | undefined;
  /** Number of cells in a row, and the offset of the data. */
  readonly width: number;
  readonly dataAt: number;
  /** The bytes that hold some rows. */
  locateRows(rows: Range): Range;
  /** Some rows as typed columns; undefined for the unused ones. */
  readColumns(rows: Range, isUsed: (column: number) => boolean): (Column | undefined)[];
  /** The type of a column, and its exact values (cells/exact-values.ts) in some rows. */
  findType(column: number): LogicalType;
  readExact(rows: Range, columns: readonly number[]): unknown[][];
  /** Yields the rows, with all dimensions after the first flattened. */
  rows(): Generator<readonly Cell[]>;
};

type CellReader = (bytes: DataView, at: number) => Cell;
/** A field of an element. Alignment padding has no `read`. Without a `type`, its exact value is its text. */
type Field = {
  readonly name: string;
  readonly size: number;
  readonly read?: CellReader;
  readonly type?: LogicalType;
  readonly readExact?: CellReader;
};

function decodeFloat16(bits: number): number {
  const [sign, exponent, fraction] = [bits >> 15 ? -1 : 1, (bits >> 10) & 31, bits & 1023];
  if (exponent === 31) return fraction === 0 ? sign * Infinity : NaN;
  return (
    sign * (exponent === 0 ? fraction * 2 ** -24 : (1 + fraction / 1024) * 2 ** (exponent - 15))
  );
}

const numbers: Readonly<Record<string, (view: DataView, at: number, little: boolean) => Cell>> = {
  b1: (view, at) => view.getUint8(at) !== 0,
  i1: (view, at) => view.getInt8(at),
  u1: (view, at) => view.getUint8(at),
  i2: (view, at, little) => view.getInt16(at, little),
  u2: (view, at, little) => view.getUint16(at, little),
  i4: (view, at, little) => view.getInt32(at, little),
  u4: (view, at, little) => view.getUint32(at, little),
  i8: (view, at, little) => view.getBigInt64(at, little),
  u8: (view, at, little) => view.getBigUint64(at, little),
  f2: (view, at, little) => decodeFloat16(view.getUint16(at, little)),
  f4: (view, at, little) => view.getFloat32(at, little),
  f8: (view, at, little) => view.getFloat64(at, little),
};

/** Milliseconds per time unit. Months and years are absent because they have no fixed length. */
const units: Readonly<Record<string, number>> = {
  W: 7 * DAY_MS,
  D: DAY_MS,
  h: 3_600_000,
  m: 60_000,
  s: 1000,
  ms: 1,
  us: 1e-3,
  ns: 1e-6,
};
const MISSING = -(2n ** 63n);

/** Reader of dates (M) and durations (m): a count of units, as `ns`, `M` or `25s`. */
function createTimeReader(kind: string, unit: string, little: boolean): CellReader | undefined {
  const [, digits = '', name = ''] = /^(\d*)([a-zA-Z]+)$/.exec(unit) ?? [];
  const times = Number(digits || 1);
  const months = name === 'Y' ? 12 : name === 'M' ? 1 : undefined;
  const ms = units[name];
  if (months === undefined ? ms === undefined : kind === 'm') return undefined;
  return (view, at) => {
    const stored = view.getBigInt64(at, little);
    if (stored === MISSING) return null;
    const count = Number(stored) * times;
    if (months !== undefined) return new Date(Date.UTC(1970, count * months));
    return kind === 'M' ? new Date(count * (ms ?? 1)) : formatTimeCell(count * (ms ?? 1));
  };
}

function describeNumber(kind: string, bits: number): LogicalType {
  if (kind === 'b') return { kind: 'boolean' };
  return kind === 'f'
    ? { kind: 'float', bits: Math.max(bits, 32) }
    : { kind: 'integer', bits, isSigned: kind === 'i' };
}

/** The exact values of dates (M) and durations (m), if their unit is that of a logical type. */
function describeTime(kind: string, unit: string, little: boolean): Partial<Field> {
  const isDay = kind === 'M' && unit === 'D';
  if (!isDay && !/^[mun]?s$/.test(unit)) return {};
  const ticks = { unit: unit as TimeUnit };
  const time: LogicalType =
    kind === 'M'
      ? { kind: 'timestamp', ...ticks, isInstant: false }
      : { kind: 'duration', ...ticks };
  const readExact: CellReader = (view, at) => {
    const stored = view.getBigInt64(at, little);
    return stored === MISSING ? null : isDay ? Number(stored) : stored;
  };
  return { type: isDay ? { kind: 'date', unit: 'day' } : time, readExact };
}

function readString(view: DataView, at: number, size: number): string {
  return Buffer.from(view.buffer, view.byteOffset + at, size)
    .toString()
    .replace(/(?<!\0)\0+$/, '');
}

/** Reader for cells of a type: `<f8`, `|S5`, `<U10`, `<M8[ns]`; undefined for other types. */
function createField(name: string, type: string): Field | undefined {
  const [, order, kind = '', digits, unit = ''] =
    /^([<>|=])([a-zA-Z])(\d+)(?:\[(\w+)\])?$/.exec(type) ?? [];
  const little = order !== '>';
  const size = Number(digits);
  const number = numbers[kind + digits];
  if (number !== undefined) {
    const read: CellReader = (view, at) => number(view, at, little);
    return { name, size, read, type: describeNumber(kind, 8 * size), readExact: read };
  }
  if (kind === 'M' || kind === 'm') {
    const read = createTimeReader(kind, unit, little);
    return read && { name, size, read, ...describeTime(kind, unit, little) };
  }
  if (kind === 'V' && name === '') return { name, size };
  if (kind === 'S') return { name, size, read: (view, at) => readString(view, at, size) };
  if (kind !== 'U') return undefined;
  const read: CellReader = (view, at) => {
    let text = '';
    for (let i = 0; i < size; i++) text += String.fromCodePoint(view.getUint32(at + i * 4, little));
    return text.replace(/(?<!\0)\0+$/, '');
  };
  return { name, size: size * 4, read };
}

const PREFIX = 6;
/** Bytes that are read at once, or one row if it is longer. */
const BLOCK_BYTES = 1 << 19;

/** The header text, and the offset of the data. */
function readHeader(bytes: ArrayBytes): { text: string; at: number } {
  const version = readExactly(bytes, PREFIX, 1)[0] ?? 1;
  const long = version > 1;
  const size = readExactly(bytes, PREFIX + 2, 4);
  const length = long ? size.readUInt32LE(0) : size.readUInt16LE(0);
  const from = PREFIX + 2 + (long ? 4 : 2);
  const text = readExactly(bytes, from, length).toString(version < 3 ? 'latin1' : 'utf8');
  return { text, at: from + length };
}

/** A NumPy dtype: a type string, or the fields of a structure. A field that is an array also has a shape. */
type Dtype =
  | string
  | readonly (readonly [
      name: string | readonly string[],
      type: Dtype,
      shape?: readonly number[],
    ])[];

type NpyHeader = {
  readonly descr: Dtype;
  readonly fortran_order: boolean;
  readonly shape: readonly number[];
};

/** Parses the header by translating the Python literal to JSON. */
function parseHeader(text: string): NpyHeader {
  const tokens =
    /'((?:[^'\\]|\\.)*)'?|"((?:[^"\\]|\\.)*)"?|,(?=\s*[)\]}])|[()]|(?<=\d)L|\b(?:True|False)\b/g;
  const json = text.replace(tokens, (token, single?: string, double?: string) => {
    const string = single ?? double;
    if (string !== undefined) return JSON.stringify(string.replace(/\\(['"\\])/g, '$1'));
    return { '(': '[', ')': ']', ',': '', L: '' }[token] ?? token.toLowerCase();
  });
  return JSON.parse(json) as NpyHeader;
}

export const countElements = (shape: readonly number[]) =>
  shape.reduce((product, size) => product * size, 1);

/** Flattens an element type into fields. An unsupported field, such as a Python object, is undefined. */
function flattenDtype(type: Dtype, name = ''): (Field | undefined)[] {
  if (typeof type === 'string') return [createField(name, type)];
  return type.flatMap(([label, inner, shape]) => {
    // A field name may be a (title, name) pair.
    const field = typeof label === 'string' ? label : (label.at(-1) ?? '');
    const path = name === '' || field === '' ? field : `${name}.${field}`;
    if (shape === undefined) return flattenDtype(inner, path);
    return Array.from({ length: countElements(shape) }, (_, i) =>
      flattenDtype(inner, `${path}.${i}`),
    ).flat();
  });
}

/** Offsets of the first row's cells, and the stride between rows, both in elements. */
function computeLayout([rows = 0, ...rest]: readonly number[], byColumn: boolean) {
  const width = countElements(rest);
  if (!byColumn) return { step: width, offsets: upTo(width) };
  const offsets = Array.from({ length: width }, (_, cell) => {
    let [left, offset] = [cell, 0];
    let strides = rows * width;
    for (const size of [...rest].reverse()) {
      strides /= size;
      offset += (left % size) * strides;
      left = Math.floor(left / size);
    }
    return offset;
  });
  return { step: 1, offsets };
}

const toDataView = (bytes: Buffer) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

type ArrayLayout = Record<'start' | 'size' | 'step', number> & {
  readonly bytes: ArrayBytes;
  readonly offsets: readonly number[];
};

/** Reads some rows. For each element of a row: the bytes that hold it, and its index there in the first row. */
function readElements({ bytes, start, size, step, offsets }: ArrayLayout, { first, last }: Range) {
  const read = (offset: number, length: number) =>
    toDataView(readExactly(bytes, start + (offset + first * step) * size, length * size));
  // Row-major data takes one read; column-major data takes one per column.
  if (step === 1) return offsets.map((offset) => ({ view: read(offset, last - first), first: 0 }));
  const view = read(0, (last - first) * step);
  return offsets.map((offset) => ({ view, first: offset }));
}

/** The fields that are cells, with their offsets in an element. */
function listCellReaders(fields: readonly Field[]) {
  let end = 0;
  return fields.flatMap(({ read, size, type = { kind: 'string' }, readExact }) => {
    end += size;
    if (read === undefined) return [];
    const readText: CellReader = (view, at) => {
      const cell = read(view, at);
      return typeof cell === 'string' ? cell : formatPlainCell(cell, '.') || null;
    };
    return [{ read, type, readExact: readExact ?? readText, at: end - size }];
  });
}

function createExactReader(
  layout: ArrayLayout,
  cells: ReturnType<typeof listCellReaders>,
): Pick<NumpyArray, 'findType' | 'readExact'> {
  const { size, step } = layout;
  return {
    findType: (column) => cells[column % cells.length]!.type,
    readExact(range, columns) {
      const elements = readElements(layout, range);
      return columns.map((column) => {
        const { view, first } = elements[Math.floor(column / cells.length)]!;
        const { readExact, at } = cells[column % cells.length]!;
        const read = (row: number) => readExact(view, (first + row * step) * size + at);
        return upTo(range.last - range.first).map(read);
      });
    },
  };
}

/** The dtypes that JavaScript has arrays for. */
const nativeTypes: Readonly<Record<string, new (buffer: ArrayBuffer) => ArrayLike<number>>> = {
  '<f8': Float64Array,
  '<f4': Float32Array,
  '<i4': Int32Array,
  '<u4': Uint32Array,
  '<i2': Int16Array,
  '<u2': Uint16Array,
  '|i1': Int8Array,
  '|u1': Uint8Array,
};

const floatTypes: Readonly<Record<string, NumpyArray['floatType']>> = {
  '<f4': 'f32',
  '<f8': 'f64',
};

/** The columns share one buffer: in a wide table, allocating each would take longer than filling it. */
function gatherColumns(
  elements: ReturnType<typeof readElements>,
  { Type, step, count }: { Type: (typeof nativeTypes)[string]; step: number; count: number },
  isUsed: (column: number) => boolean,
): (Column | undefined)[] {
  const buffer = new Float64Array(elements.length * count);
  return elements.map(({ view, first }, i) => {
    if (!isUsed(i)) return undefined;
    const all = new Type(view.buffer as ArrayBuffer);
    const values = buffer.subarray(i * count, (i + 1) * count);
    for (let row = 0; row < count; row++) values[row] = all[first + row * step]!;
    return { type: 'numbers', values };
  });
}

/** @throws ERR_DATA for cells that only Python reads, RangeError when the file is cut off. */
export function readNumpyArray(path: string, bytes: ArrayBytes): NumpyArray {
  const { text, at: start } = readHeader(bytes);
  const { descr, fortran_order, shape } = parseHeader(text);
  const all = flattenDtype(descr);
  const fields = all.filter((field) => field !== undefined);
  if (fields.length !== all.length || fields.length === 0 || shape.length === 0) {
    const remedy = 'save a table of numbers or texts, in Python: numpy.save("data.npy", X)';
    const description =
      'an array of Python objects or other unsupported values, or one without dimensions';
    throw unsupportedFormatError(path, { description, remedy });
  }
  const size = fields.reduce((sum, field) => sum + field.size, 0);
  const { step, offsets } = computeLayout(shape, fortran_order);
  const rows = shape[0] ?? 0;
  if (bytes.size < start + rows * offsets.length * size) throw new RangeError('it is truncated');
  const isRaw = descr === '|u1' || descr === '<f4';
  const isByRow = step === offsets.length || offsets.length === 1;
  const layout = { bytes, start, size, step, offsets };
  const cells = listCellReaders(fields);
  return {
    shape,
    names: fields.map(({ name }) => name).filter((name) => name !== ''),
    ...(isRaw && isByRow && { raw: { at: start, floats: descr === '<f4' } }),
    floatType: isByRow && typeof descr === 'string' ? floatTypes[descr] : undefined,
    width: offsets.length * cells.length,
    dataAt: start,
    ...createExactReader(layout, cells),
    locateRows: ({ first, last }) =>
      isByRow
        ? { first: start + first * step * size, last: start + last * step * size }
        : { first: start, last: bytes.size },
    readColumns(range, isUsed) {
      const Type = typeof descr === 'string' ? nativeTypes[descr] : undefined;
      const elements = readElements(layout, range);
      const count = range.last - range.first;
      if (Type !== undefined) return gatherColumns(elements, { Type, step, count }, isUsed);
      return elements.flatMap((element, i) =>
        cells.map(({ read, at }, k): Column | undefined => {
          if (!isUsed(i * cells.length + k)) return undefined;
          const readRow = (row: number) =>
            read(element.view, (element.first + row * step) * size + at);
          return buildColumn(upTo(count).map(readRow));
        }),
      );
    },
    *rows() {
      const block = Math.max(1, Math.floor(BLOCK_BYTES / (step * size)));
      for (let first = 0; first < rows; first += block) {
        const last = Math.min(first + block, rows);
        const elements = readElements(layout, { first, last });
        for (let row = 0; row < last - first; row++) {
          yield elements.flatMap((element) =>
            cells.map(({ read, at }) =>
              read(element.view, (element.first + row * step) * size + at),
            ),
          );
        }
      }
    },
  };
}
