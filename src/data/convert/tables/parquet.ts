// Reads a Parquet file as typed columns: its footer, the names of its columns, and its chunks of rows.
//
//   pages (parquet-pages.ts)  →  rows of a leaf (parquet-cursor.ts)  →  columns of a field (parquet-fields.ts)
import type { FileMetaData, RowGroup } from 'hyparquet';
import { readExactly, type ByteReader } from '../../../base/files/bytes.ts';
import { findIndices, groupBy, maxBy, minBy, sumBy, upTo } from '../../../base/lists.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import {
  countBatchRows,
  type ColumnFile,
  type ColumnReader,
  type RowChunk,
} from '../../columns/source.ts';
import type { SimpleColumn } from '../../columns/transform.ts';
import { isUnnamedIndex, matchIndexColumns } from './pandas-metadata.ts';
import {
  createLeafCursor,
  type LeafBatch,
  type LeafCursor,
  type LeafRows,
} from './parquet-cursor.ts';
import { PageDecoder } from './parquet-decoder.ts';
import { describeNode, type Field } from './parquet-fields.ts';
import { nameColumns, type ColumnNames } from './parquet-names.ts';
import { parquetMetadata, parquetSchema } from './parquet-packages.ts';
import { locateChunk, type ColumnChunk } from './parquet-pages.ts';
import { assignLevels, listLeaves, nameNode, type SchemaNode } from './parquet-schema.ts';
import { assertShallow, findMetadataValue, resolveTypes } from './parquet-types.ts';
import { findUnsupported } from './parquet-unsupported.ts';
import { chooseFlatteningRules } from './rows.ts';
import { listFields } from './schema-fields.ts';

type Table = {
  readonly file: ByteReader;
  readonly metadata: FileMetaData;
  readonly leaves: readonly SchemaNode[];
  readonly fields: readonly Field[];
  /** The rows of each row group. */
  readonly groups: readonly Range[];
};

/** A row group is cut into chunks of at least this many rows. Smaller ones would decode the same pages. */
const CHUNK_ROWS = 200_000;

/** The last footer that this thread parsed: each task of a file needs it. */
let recent: WeakRef<{ readonly footer: Buffer; readonly metadata: FileMetaData }> | undefined;

function readMetadata(file: ByteReader) {
  const end = readExactly(file, Math.max(file.size - 8, 0), 8);
  const first = file.size - 8 - end.readUInt32LE(0);
  if (end.toString('latin1', 4) !== 'PAR1' || first < 0) throw new RangeError('it has no footer');
  const footer = readExactly(file, first, file.size - first);
  let parsed = recent?.deref();
  if (parsed?.footer.equals(footer) !== true) {
    parsed = { footer, metadata: parquetMetadata(footer.buffer as ArrayBuffer) };
    recent = new WeakRef(parsed);
  }
  return { metadata: parsed.metadata, extent: { first, last: file.size } };
}

export function listChunks({ metadata, leaves, groups }: Omit<Table, 'fields'>): RowChunk[] {
  // Rows of a list are found only by decompressing all earlier pages.
  const hasLists = leaves.some(({ repetition }) => repetition > 0);
  return groups.flatMap(({ first, last }, i) => {
    const extents = metadata.row_groups[i]!.columns.map(({ meta_data }) => locateChunk(meta_data!));
    const extent = {
      first: minBy(extents, (one) => one.first),
      last: maxBy(extents, (one) => one.last, 0),
    };
    const rows = last - first;
    const count = hasLists ? 1 : Math.max(Math.floor(rows / CHUNK_ROWS), 1);
    return upTo(Math.min(count, rows)).map((part) => {
      const range = splitRange(rows, count, part);
      return { first: first + range.first, last: first + range.last, extent };
    });
  });
}

/** Reads some rows of one row group, in batches that suit `width` columns and the entries of `fields`. */
export function* readBatches(
  table: Omit<Table, 'fields'> & Pick<ColumnChunk, 'createDecoder'>,
  chunk: Range,
  fields: readonly Pick<Field, 'node'>[],
  width = 1,
): Generator<LeafBatch, void> {
  const index = table.groups.findIndex(({ last }) => last > chunk.first);
  const [group, { columns }] = [table.groups[index]!, table.metadata.row_groups[index]!];
  const [start, end, rows] = [
    chunk.first - group.first,
    chunk.last - group.first,
    group.last - group.first,
  ];
  const leaves = fields.flatMap(({ node }) => listLeaves(node));
  const decoder = PageDecoder.borrow();
  const open = (leaf: SchemaNode): [SchemaNode, LeafCursor] => {
    const stored = columns[leaf.column]!;
    const error = findUnsupported(stored, nameNode(leaf));
    if (error !== undefined) throw error;
    const { type, path_in_schema: path } = stored.meta_data!;
    if (type !== leaf.element.type || path.join('.') !== nameNode(leaf))
      throw new RangeError(`the column "${nameNode(leaf)}" does not match the schema`);
    return [
      leaf,
      createLeafCursor({ ...table, metadata: stored.meta_data!, leaf, rows, decoder }, end),
    ];
  };
  try {
    const cursors = new Map(leaves.map(open));
    const entries = sumBy(leaves, ({ column }) => Number(columns[column]!.meta_data!.num_values));
    const count = Math.ceil((end - start) / countBatchRows(Math.max(width, entries / rows || 1)));
    for (let i = 0; i < count; i++) {
      const { first, last } = splitRange(end - start, count, i);
      const parts: (readonly LeafRows[])[] = [];
      const readLeaf = (leaf: SchemaNode) =>
        (parts[leaf.column] ??= cursors.get(leaf)!({ first: start + first, last: start + last }));
      yield { rows: last - first, allocate: decoder.allocate, readLeaf };
    }
  } finally {
    decoder.release();
  }
}

const isSupported = ({ metadata }: Table, { node }: Field) =>
  listLeaves(node).every(({ column }) =>
    metadata.row_groups.every(({ columns }) => !findUnsupported(columns[column]!, '')),
  );

function* readChunk(
  table: Table & ColumnNames,
  chunk: RowChunk,
  isUsed: (column: number) => boolean,
) {
  const width = table.names.length;
  const byField = groupBy(upTo(width), (column) => table.owners[column]);
  const wanted = table.fields.flatMap((field, i) => {
    const at = byField.get(i) ?? [];
    const [names, used] = [at.map((column) => table.names[column]!), findIndices(at, isUsed)];
    const isSkipped = used.length === 0 || (chunk.isSample && !isSupported(table, field));
    return isSkipped ? [] : [{ field, names, at, used }];
  });
  const fields = wanted.map(({ field }) => field);
  for (const batch of readBatches(table, chunk, fields, width)) {
    const columns = new Array<SimpleColumn | undefined>(width).fill(undefined);
    for (const { field, names, at, used } of wanted) {
      for (const [k, column] of field.read(batch, names, used).entries())
        columns[at[used[k]!]!] = column;
    }
    yield { rows: batch.rows, columns };
  }
}

type ResolvedSchema = Pick<FileMetaData, 'schema'> &
  Readonly<Record<'nodes' | 'leaves', readonly SchemaNode[]>>;

/** The last schema that this thread resolved: the parts of a table usually share it. */
let recentSchema: WeakRef<ResolvedSchema & { readonly key: string }> | undefined;

function resolveSchema(path: string, stored: FileMetaData, legacyTypes = false): ResolvedSchema {
  const key = JSON.stringify([stored.schema, stored.key_value_metadata, legacyTypes]);
  const known = recentSchema?.deref();
  if (known?.key === key) return known;
  assertShallow(path, stored);
  const metadata = resolveTypes(stored, legacyTypes);
  const nodes = assignLevels(parquetSchema(metadata));
  const resolved = { key, schema: metadata.schema, nodes, leaves: nodes.flatMap(listLeaves) };
  recentSchema = new WeakRef(resolved);
  return resolved;
}

/** Reads the footer. */
export function openRowGroups({ path, file, legacyTypes }: ColumnFile) {
  const { metadata: stored, extent } = readMetadata(file);
  const { schema, nodes, leaves } = resolveSchema(path, stored, legacyTypes);
  const metadata = { ...stored, schema };
  let rows = 0;
  const groups = metadata.row_groups.map(({ num_rows }) => ({
    first: rows,
    last: (rows += Number(num_rows)),
  }));
  if (rows !== Number(metadata.num_rows) || groups.some(({ first, last }) => last < first))
    throw new RangeError('its row groups do not add up');
  // Some writers give an empty row group no columns.
  const isComplete = ({ num_rows, columns }: RowGroup) =>
    (num_rows === 0n || columns.length === leaves.length) &&
    columns.every(({ meta_data }) => meta_data?.total_uncompressed_size !== undefined);
  if (!metadata.row_groups.every(isComplete))
    throw new RangeError('its row groups do not match the schema');
  return { file, metadata, extent, nodes, leaves, groups, rows };
}

export async function openParquet(source: ColumnFile): Promise<ColumnReader> {
  const { path, file, legacyTypes } = source;
  const { metadata, extent, nodes, leaves, groups, rows } = openRowGroups(source);
  const isIndex = matchIndexColumns(
    legacyTypes ? undefined : findMetadataValue(metadata, 'pandas'),
  );
  const ctx = { path, rules: chooseFlatteningRules(source) };
  const ordered = nodes.toSorted(
    (a, b) => Number(isIndex(b.element.name)) - Number(isIndex(a.element.name)),
  );
  const fields = ordered.flatMap((node) => listFields(ctx, describeNode(node, leaves.length)));
  const table = { file, metadata, leaves, fields, groups };
  const { names, owners, emptyColumns } = await nameColumns(source, {
    nodes: ordered,
    fields,
    canScan: (field) => rows > 0 && isSupported(table, field),
    *scan(wanted) {
      for (const group of table.groups)
        if (group.first < group.last) yield* readBatches(table, group, wanted);
    },
  });
  return {
    headings: names.map((name) => (isUnnamedIndex(name) ? '' : name)),
    width: names.length,
    emptyColumns,
    isTable: () => true,
    describe() {
      const columns = metadata.row_groups.flatMap((group) => group.columns);
      const bytes = sumBy(columns, ({ meta_data }) => Number(meta_data!.total_uncompressed_size));
      const textBytes = Math.max(bytes, 4 * rows * names.length);
      return { names, owners, metadata: extent, chunks: listChunks(table), textBytes };
    },
    read: (chunk, isUsed) => readChunk({ ...table, names, owners }, chunk, isUsed),
  };
}
