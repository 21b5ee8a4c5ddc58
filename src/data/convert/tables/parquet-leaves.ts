// Chooses how the values of a Parquet leaf are held in a typed column, and restores single values from that column.
import { isDate } from '../../../base/built-ins.ts';
import { convertJson } from '../../cells/logical-types.ts';
import type { StringColumn } from '../../columns/batch.ts';
import type { AllocateArray } from '../../columns/buffers.ts';
import { readColumnCell } from '../../columns/cells.ts';
import { buildColumn, toUtf8, type SimpleColumn } from '../../columns/transform.ts';
import type { Cell } from './cells.ts';
import { convert, DEFAULT_PARSERS, readPlain } from './parquet-packages.ts';
import type { SchemaNode } from './parquet-schema.ts';
import { createLeafConverter, getLeafType } from './parquet-types.ts';
import { decodeStrings, findPlainDecoder, isInstantType, toDataView } from './parquet-values.ts';

/** What the cells of the column stand for. Bytes are the encoding of a variant. */
type LeafKind = 'number' | 'bigint' | 'boolean' | 'text' | 'json' | 'bytes' | 'cell';

export function classifyLeaf({ element, path, isInVariant }: SchemaNode): LeafKind {
  const { kind } = getLeafType(element);
  if (element.type === 'BOOLEAN') return 'boolean';
  if (isInVariant) return /^(metadata|value)$/.test(element.name) ? 'bytes' : 'cell';
  if (kind === 'integer') return element.type === 'INT64' ? 'bigint' : 'number';
  if (kind === 'float' || kind === 'decimal') return 'number';
  // A geometry is flattened inside a struct, but has no cell at the top level.
  if (kind === 'json' || (kind === 'other' && path.length > 1)) return 'json';
  return kind === 'date' || kind === 'timestamp' ? 'cell' : 'text';
}

/** Decodes a rare type with hyparquet, a value at a time. */
function decodeRareValues(leaf: SchemaNode, bytes: Uint8Array, count: number): SimpleColumn {
  const { element } = leaf;
  // A copy, because hyparquet checks the bounds of a damaged page only against its buffer.
  const reader = { view: toDataView(new Uint8Array(bytes)), offset: 0 };
  const stored = readPlain(reader, element.type!, count, element.type_length);
  const options = { element, parsers: DEFAULT_PARSERS, utf8: false } as Parameters<
    typeof convert
  >[1];
  const [converter, isJson] = [createLeafConverter(element), classifyLeaf(leaf) === 'json'];
  const cells = Array.from(convert(stored, options) as ArrayLike<unknown>, (raw) => {
    const value = converter === undefined ? raw : converter(raw);
    if (isJson) return JSON.stringify(value);
    return typeof value === 'object' && !isDate(value) ? null : (value as Cell);
  });
  return buildColumn(cells, isInstantType(element));
}

/** Returns a function that decodes the first `count` PLAIN values of a page. */
export function createLeafDecoder(
  leaf: SchemaNode,
  allocate: AllocateArray,
): (bytes: Uint8Array, count: number, isDictionary?: boolean) => SimpleColumn {
  if (classifyLeaf(leaf) === 'bytes' || getLeafType(leaf.element).kind === 'json')
    return decodeStrings;
  return (
    findPlainDecoder(leaf.element, allocate) ??
    ((bytes, count) => decodeRareValues(leaf, bytes, count))
  );
}

/** A column with integers that float64 would round holds its numbers as texts. */
const restoreNumber = (text: string) =>
  /^-?\d+$/.test(text) && !Number.isSafeInteger(Number(text)) ? BigInt(text) : Number(text);

/** Returns a function that gives the JavaScript value of an entry that is not null. */
export function createEntryReader(
  column: SimpleColumn,
  kind: LeafKind,
): (entry: number) => unknown {
  if (kind === 'bytes') {
    const { codes } = column as StringColumn;
    const { bytes, offsets } = toUtf8(column as StringColumn);
    return (entry) => bytes.subarray(offsets[codes[entry]!], offsets[codes[entry]! + 1]);
  }
  const read = (entry: number) => {
    const cell = readColumnCell(column, entry) ?? null;
    if (kind === 'boolean') return cell === 'true';
    if (kind === 'bigint') return BigInt(cell as number | string);
    if (kind === 'number' && typeof cell === 'string') return restoreNumber(cell);
    return kind === 'json' ? convertJson(cell as string) : cell;
  };
  if (column.type !== 'strings' || column.numbers !== undefined) return read;
  const byCode: unknown[] = [];
  return (entry) => (byCode[column.codes[entry]!] ??= read(entry));
}
