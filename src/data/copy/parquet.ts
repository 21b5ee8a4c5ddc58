// Reads the exact values of Parquet columns. The page reader handles only cells, so a leaf's values are collected in a
// list, and their indices pass through it as its cells.
import { limits } from '../../base/limits.ts';
import { sumBy } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import type { ExactType } from '../cells/exact-values.ts';
import { decodeInteger } from '../cells/logical-types.ts';
import type { NumberColumn } from '../columns/batch.ts';
import { countBatchRows, type ColumnFile } from '../columns/source.ts';
import type { SimpleColumn } from '../columns/transform.ts';
import { joinValues, type LeafBatch } from '../convert/tables/parquet-cursor.ts';
import { convert, DEFAULT_PARSERS, readPlain } from '../convert/tables/parquet-packages.ts';
import { assembleValues } from '../convert/tables/parquet-records.ts';
import {
  isLeaf,
  isRepeated,
  isVariant,
  listLeaves,
  unwrapList,
  unwrapMap,
  type SchemaNode,
} from '../convert/tables/parquet-schema.ts';
import { findMetadataValue, getLeafType } from '../convert/tables/parquet-types.ts';
import { CUT_PAGE, JULIAN_DAY_OF_1970, toDataView } from '../convert/tables/parquet-values.ts';
import { listChunks, openRowGroups, readBatches } from '../convert/tables/parquet.ts';
import type { ExactTable } from './exact-table.ts';

type DescribeLeaf = (leaf: SchemaNode) => ExactType;

function describeNode(node: SchemaNode, describeLeaf: DescribeLeaf, isItem = false): ExactType {
  if (isRepeated(node) && !isItem)
    return { kind: 'list', item: describeNode(node, describeLeaf, true) };
  if (isLeaf(node)) return describeLeaf(node);
  if (isVariant(node) || unwrapMap(node)) return { kind: 'other' };
  const list = unwrapList(node);
  if (list)
    return {
      kind: 'list',
      item: describeNode(list.item, describeLeaf, list.item === list.repeated),
    };
  const fields = node.children.map((child) => ({
    name: child.element.name,
    type: describeNode(child, describeLeaf),
  }));
  return { kind: 'struct', fields };
}

function decodeTexts(page: Uint8Array, count: number): string[] {
  const bytes = Buffer.from(page.buffer, page.byteOffset, page.length);
  const texts: string[] = [];
  for (let at = 0; texts.length < count;) {
    const end = at + 4 + bytes.readUInt32LE(at);
    if (end > bytes.length) throw new RangeError(CUT_PAGE);
    texts.push(bytes.toString('utf8', at + 4, end));
    at = end;
  }
  return texts;
}

/** Decodes the first `count` PLAIN values of a page. */
function decodeValues(
  { element }: SchemaNode,
  type: ExactType,
  { bytes, count }: { bytes: Uint8Array; count: number },
): ArrayLike<unknown> {
  if (type.kind === 'string' || type.kind === 'json') return decodeTexts(bytes, count);
  // A copy, because byte arrays are views of the page, whose memory is reused.
  const reader = { view: toDataView(new Uint8Array(bytes)), offset: 0 };
  const stored = readPlain(reader, element.type!, count, element.type_length);
  if (element.type === 'INT96' && type.kind === 'timestamp') {
    const divisor = { s: 1_000_000_000n, ms: 1_000_000n, us: 1000n, ns: 1n }[type.unit];
    return (stored as bigint[]).map((value) => {
      const days = (value >> 64n) - BigInt(JULIAN_DAY_OF_1970);
      return days * (86_400_000_000_000n / divisor) + BigInt.asUintN(64, value) / divisor;
    });
  }
  if (type.kind === 'decimal') {
    return Array.from(stored as ArrayLike<Uint8Array | number | bigint>, (value) =>
      BigInt(typeof value === 'object' ? decodeInteger(value, 'big-endian') : value),
    );
  }
  // hyparquet converts unsigned integers and 16-bit floats.
  const options = { element, parsers: DEFAULT_PARSERS, utf8: false } as Parameters<
    typeof convert
  >[1];
  return type.kind === 'integer' || type.kind === 'float' ? convert(stored, options) : stored;
}

/** Collects the values of the leaves in one chunk. Those of data pages are read once, and then released. */
function createValueLists(describeLeaf: DescribeLeaf) {
  const lists: unknown[][] = [];
  const dictionaries: Range[] = [];
  const createDecoder =
    (leaf: SchemaNode) =>
    (bytes: Uint8Array, count: number, isDictionary = false): SimpleColumn => {
      const decoded = decodeValues(leaf, describeLeaf(leaf), { bytes, count });
      const [list, values] = [(lists[leaf.column] ??= []), new Float64Array(count)];
      if (isDictionary)
        dictionaries[leaf.column] = { first: list.length, last: list.length + count };
      for (let i = 0; i < count; i++) values[i] = list.push(decoded[i]) - 1;
      return { type: 'numbers', values };
    };
  const createReader = (column: SimpleColumn, leaf: SchemaNode) => {
    const [list, { values }] = [lists[leaf.column]!, column as NumberColumn];
    const { first = 0, last = 0 } = dictionaries[leaf.column] ?? {};
    return (entry: number) => {
      const at = values[entry]!;
      if (!(at >= 0)) return null;
      const value = list[at];
      if (at < first || at >= last) list[at] = null;
      return value;
    };
  };
  const readNode = (node: SchemaNode, batch: LeafBatch) => {
    if (!isLeaf(node) || isRepeated(node)) return assembleValues(node, batch, createReader);
    const read = createReader(joinValues(batch.readLeaf(node)), node);
    const values = new Array<unknown>(batch.rows);
    for (let row = 0; row < values.length; row++) values[row] = read(row);
    return values;
  };
  return { createDecoder, readNode };
}

/** The number of columns for which a batch has as many rows as `outputBatchBytes` of these nodes hold. */
function estimateWidth(
  { groups, metadata }: ReturnType<typeof openRowGroups>,
  chunk: Range,
  nodes: readonly SchemaNode[],
): number {
  const { columns, num_rows } =
    metadata.row_groups[groups.findIndex(({ last }) => last > chunk.first)]!;
  const bytes = sumBy(nodes.flatMap(listLeaves), ({ column }) =>
    Number(columns[column]!.meta_data!.total_uncompressed_size),
  );
  return (bytes / Number(num_rows) / limits.outputBatchBytes) * countBatchRows(1) || 1;
}

export function openExactParquet(source: ColumnFile): ExactTable {
  const table = openRowGroups(source);
  const { nodes, metadata } = table;
  const declaresUnits = findMetadataValue(metadata, 'ARROW:schema') !== undefined;
  const describeLeaf: DescribeLeaf = ({ element }) => {
    if (element.logical_type?.type === 'NULL') return { kind: 'null' };
    // Spark's timestamps are microseconds. As nanoseconds, the common year 9999 would overflow.
    if (element.type === 'INT96' && !declaresUnits)
      return { kind: 'timestamp', unit: 'us', isInstant: true };
    return getLeafType(element);
  };
  return {
    fields: nodes.map((node) => ({
      name: node.element.name,
      type: describeNode(node, describeLeaf),
    })),
    isEmpty: metadata.num_rows === 0n,
    listChunks: () => listChunks(table),
    *read(chunk, columns) {
      const { createDecoder, readNode } = createValueLists(describeLeaf);
      const wanted = columns.map((column) => nodes[column]!);
      const [fields, width] = [
        wanted.map((node) => ({ node })),
        estimateWidth(table, chunk, wanted),
      ];
      for (const batch of readBatches({ ...table, createDecoder }, chunk, fields, width))
        yield { rows: batch.rows, columns: wanted.map((node) => readNode(node, batch)) };
    },
  };
}
