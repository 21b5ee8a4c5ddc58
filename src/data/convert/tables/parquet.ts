// Converts a Parquet file to a table, one row group at a time.
import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import type { FileMetaData, SchemaTree } from 'hyparquet';
import { withOutput } from '../output.ts';
import { createColumnMerger, type RecordVisitor } from './columns.ts';
import {
  compressors,
  parquetMetadataAsync,
  parquetRead,
  parquetSchema,
} from './parquet-packages.ts';
import { assertShallow, createConverters, type ValueConverter } from './parquet-types.ts';
import { chooseFlatteningRules, flattenValue, type FlatteningRules } from './rows.ts';
import { readExactly, type ByteReader } from '../../../base/files/bytes.ts';
import type { ConversionResult, OpenTask } from '../../tasks.ts';

/** Node's own decompressors are faster. */
const unpackers = {
  ...compressors,
  GZIP: (packed: Uint8Array, maxOutputLength: number) => gunzipSync(packed, { maxOutputLength }),
  BROTLI: (packed: Uint8Array, maxOutputLength: number) =>
    brotliDecompressSync(packed, { maxOutputLength }),
};

/** Adapts a file to the buffer interface of hyparquet. */
const toAsyncBuffer = (file: ByteReader) => ({
  byteLength: file.size,
  slice: (start: number, end = file.size) =>
    readExactly(file, start, end - start).buffer as ArrayBuffer,
});

type Column = { readonly name: string; readonly values: ArrayLike<unknown> };

type Table = {
  readonly file: ReturnType<typeof toAsyncBuffer>;
  readonly metadata: FileMetaData;
  /** Columns in their order. */
  readonly names: readonly string[];
  readonly readers: ReadonlyMap<string, ValueConverter>;
};

/** The columns of each group of rows. */
async function* readRowGroups({ file, metadata, names }: Table): AsyncGenerator<readonly Column[]> {
  let rowStart = 0;
  for (const { num_rows } of metadata.row_groups) {
    const rowEnd = rowStart + Number(num_rows);
    const chunksByColumn = new Map<string, ArrayLike<unknown>[]>();
    if (rowEnd > rowStart) {
      await parquetRead({
        file,
        metadata,
        compressors: unpackers,
        rowStart,
        rowEnd,
        onChunk: ({ columnName, columnData }) =>
          void chunksByColumn.set(columnName, [
            ...(chunksByColumn.get(columnName) ?? []),
            columnData,
          ]),
      });
    }
    // Restore the column order: chunks arrive as they become ready, nested columns last.
    yield names.flatMap((name) => {
      const chunks = chunksByColumn.get(name) ?? [];
      const [only] = chunks;
      if (only === undefined) return [];
      const values = chunks.length === 1 ? only : chunks.flatMap((chunk) => Array.from(chunk));
      return [{ name, values }];
    });
    rowStart = rowEnd;
  }
}

/** True for the index of a data frame. pandas stores it last; we move it first, as in a CSV from pandas. */
const isIndex = (name: string) => /^__index_level_\d+__$/.test(name);

/** True if the cells of a column are objects or lists. */
function isNested({ children, element }: SchemaTree): boolean {
  const plain = element.converted_type !== 'JSON' && element.logical_type?.type !== 'VARIANT';
  return children.length > 0 || !plain;
}

function* iterateRows(
  group: readonly Column[],
  readers: Table['readers'],
  rules: FlatteningRules,
): Generator<RecordVisitor> {
  const columns = group.map((column) => ({ ...column, reader: readers.get(column.name) }));
  for (let row = 0; row < (columns[0]?.values.length ?? 0); row++) {
    yield (put) => {
      for (const { name, values, reader } of columns) {
        const value = values[row];
        flattenValue(name, reader === undefined ? value : reader(value), put, rules);
      }
    };
  }
}

async function write(task: OpenTask, table: Table, nested: boolean): Promise<void> {
  const { names, readers } = table;
  const rules = chooseFlatteningRules(task);
  const merger = createColumnMerger(task.path);
  if (nested) {
    for await (const group of readRowGroups(table)) {
      for (const row of iterateRows(group, readers, rules)) merger.add(row);
    }
  } else {
    merger.add((put) => names.forEach((name) => put(name, '')));
  }
  const columns = merger.end();
  await withOutput(task, async (output) => {
    output.row(columns.names.map((name) => (isIndex(name) ? '' : name)));
    for await (const group of readRowGroups(table)) {
      for (const row of iterateRows(group, readers, rules)) output.row(columns.row(row));
    }
  });
}

export async function convertParquet(task: OpenTask, bytes: ByteReader): Promise<ConversionResult> {
  const file = toAsyncBuffer(bytes);
  const metadata = await parquetMetadataAsync(file);
  assertShallow(task.path, metadata);
  const { children } = parquetSchema(metadata);
  const all = children.map(({ element }) => element.name);
  const names = [...all.filter(isIndex), ...all.filter((name) => !isIndex(name))];
  const readers = createConverters(metadata, children);
  await write(task, { file, metadata, names, readers }, children.some(isNested));
  return { content: 'table', names: true, was: 'Parquet', notes: [] };
}
