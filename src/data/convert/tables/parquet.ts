// Reads a Parquet file as typed columns. Flat columns are decoded page by page (parquet-pages.ts). Nested ones are
// assembled by hyparquet, and flattened like the records of a JSON file.
import type { FileMetaData, SchemaTree } from 'hyparquet';
import { readExactly, type ByteReader } from '../../../base/files/bytes.ts';
import { maxBy, minBy, sumBy, upTo } from '../../../base/lists.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import {
  countBatchRows,
  type ColumnFile,
  type ColumnReader,
  type RowChunk,
} from '../../columns/source.ts';
import { buildColumn } from '../../columns/transform.ts';
import type { Cell } from './cells.ts';
import { PageDecoder } from './parquet-decoder.ts';
import { parquetMetadata, parquetRead, parquetSchema } from './parquet-packages.ts';
import { createColumnCursor, listUnpackers, locateChunk } from './parquet-pages.ts';
import { isUnnamedIndex, matchIndexColumns } from './pandas-metadata.ts';
import {
  assertShallow,
  createConverters,
  findMetadataValue,
  getLeafType,
  resolveTypes,
} from './parquet-types.ts';
import {
  chooseFlatteningRules,
  flattenValue,
  matchListCells,
  mergeColumns,
  type FlatteningRules,
} from './rows.ts';

type Table = {
  readonly file: ByteReader;
  readonly metadata: FileMetaData;
  readonly root: SchemaTree;
  readonly converters: ReturnType<typeof createConverters>;
  readonly rules: FlatteningRules;
  /** The rows of each row group. */
  readonly groups: readonly Range[];
};

/** A table while one of its chunks is read. */
type ChunkReader = Table & { readonly decoder: PageDecoder };

/** A row group is cut into chunks of at least this many rows. Smaller ones would decode the same pages. */
const CHUNK_ROWS = 200_000;

/** True if the cells of a column are objects or lists. */
function isNested({ children, element }: SchemaTree): boolean {
  const plain = element.converted_type !== 'JSON' && element.logical_type?.type !== 'VARIANT';
  return children.length > 0 || !plain || element.repetition_type === 'REPEATED';
}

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

/** The values of the nested columns in a row group, by name. */
async function readNested({ file, metadata, root, decoder }: ChunkReader, { first, last }: Range) {
  const columns = root.children.filter(isNested).map(({ element }) => element.name);
  const chunks = new Map(columns.map((name) => [name, [] as ArrayLike<unknown>[]]));
  const slice = (start: number, end = file.size) =>
    readExactly(file, start, end - start).buffer as ArrayBuffer;
  await parquetRead({
    file: { byteLength: file.size, slice },
    metadata,
    columns,
    compressors: listUnpackers(decoder),
    utf8: false,
    rowStart: first,
    rowEnd: last,
    onChunk: ({ columnName, columnData }) => void chunks.get(columnName)!.push(columnData),
  });
  const join = (parts: ArrayLike<unknown>[]) => parts.flatMap((part) => Array.from(part));
  return new Map([...chunks].map(([name, parts]) => [name, join(parts)]));
}

function flattenCell(
  { converters, rules }: Table,
  name: string,
  value: unknown,
  put: (column: string, cell: Cell) => void,
): void {
  const converter = converters.get(name);
  flattenValue(name, converter === undefined ? value : converter(value), put, rules);
}

/** The names of the flattened columns. With nested columns, that takes a pass over them. */
async function listNames(
  { path, legacyTypes }: ColumnFile,
  table: Table,
): Promise<readonly string[]> {
  const isIndex = matchIndexColumns(
    legacyTypes ? undefined : findMetadataValue(table.metadata, 'pandas'),
  );
  const all = table.root.children.map(({ element }) => element.name);
  const names = [...all.filter(isIndex), ...all.filter((name) => !isIndex(name))];
  const groups = table.groups.filter(({ first, last }) => first < last);
  if (!table.root.children.some(isNested) || groups.length === 0) return [...new Set(names)];
  const { columns } = await mergeColumns(path, table.rules, async (rules, add) => {
    const tried = { ...table, rules };
    for (const group of groups) {
      const decoder = PageDecoder.borrow();
      const nested = await readNested({ ...table, decoder }, group).finally(() =>
        decoder.release(),
      );
      for (let row = 0; row < group.last - group.first; row++) {
        add((put) => {
          for (const name of names)
            flattenCell(tried, name, nested.has(name) ? nested.get(name)![row] : '', put);
        });
      }
    }
  });
  return columns.names;
}

function listChunks({ metadata, root, groups }: Table): RowChunk[] {
  return groups.flatMap(({ first, last }, i) => {
    const extents = metadata.row_groups[i]!.columns.map(({ meta_data }) => locateChunk(meta_data!));
    const extent = {
      first: minBy(extents, (one) => one.first),
      last: maxBy(extents, (one) => one.last, 0),
    };
    const rows = last - first;
    const count = root.children.some(isNested) ? 1 : Math.max(Math.floor(rows / CHUNK_ROWS), 1);
    return upTo(Math.min(count, rows)).map((part) => {
      const range = splitRange(rows, count, part);
      return { first: first + range.first, last: first + range.last, extent };
    });
  });
}

/** The cursors of a row group's flat columns among `names`, for its rows up to `end`. */
function openCursors(table: ChunkReader, group: number, names: ReadonlySet<string>, end: number) {
  const { file, root, decoder } = table;
  const { columns, num_rows } = table.metadata.row_groups[group]!;
  const chunks = new Map(columns.map(({ meta_data }) => [meta_data!.path_in_schema[0], meta_data]));
  const flat = root.children.filter(
    (column) => !isNested(column) && names.has(column.element.name),
  );
  return new Map(
    flat.map((column) => {
      const { name } = column.element;
      const metadata = chunks.get(name)!;
      const chunk = {
        file,
        metadata,
        schemaPath: [root, column],
        decoder,
      };
      return [name, createColumnCursor(chunk, end, Number(num_rows))];
    }),
  );
}

async function* readChunk(
  table: ChunkReader,
  names: readonly (string | undefined)[],
  chunk: RowChunk,
) {
  const index = table.groups.findIndex(({ last }) => last > chunk.first);
  const group = table.groups[index]!;
  const [start, end] = [chunk.first - group.first, chunk.last - group.first];
  const used = new Set(names.filter((name) => name !== undefined));
  const cursors = openCursors(table, index, used, end);
  const others = [...used].filter((name) => !cursors.has(name));
  const nested = others.length === 0 ? [] : await readNested(table, group);
  const step = Math.ceil((end - start) / Math.ceil((end - start) / countBatchRows(names.length)));
  for (let first = start; first < end; first += step) {
    const last = Math.min(first + step, end);
    const cells = new Map(others.map((name) => [name, new Array<Cell>(last - first).fill(null)]));
    for (const [name, values] of nested) {
      for (let row = first; row < last; row++) {
        flattenCell(table, name, values[row], (column, cell) => {
          const list = cells.get(column);
          if (list !== undefined) list[row - first] = cell;
        });
      }
    }
    const read = (name: string) =>
      cursors.get(name)?.({ first, last }) ?? buildColumn(cells.get(name)!);
    const columns = names.map((name) => (name === undefined ? undefined : read(name)));
    yield { rows: last - first, columns };
  }
}

export async function openParquet(source: ColumnFile): Promise<ColumnReader> {
  const { path, file, names: known } = source;
  const { metadata: stored, extent } = readMetadata(file);
  assertShallow(path, stored);
  const metadata = resolveTypes(stored, source.legacyTypes);
  const root = parquetSchema(metadata);
  let rows = 0;
  const groups = metadata.row_groups.map(({ num_rows }) => ({
    first: rows,
    last: (rows += Number(num_rows)),
  }));
  if (rows !== Number(metadata.num_rows) || groups.some(({ first, last }) => last < first))
    throw new RangeError('its row groups do not add up');
  const converters = createConverters(root.children);
  const table = { file, metadata, root, converters, groups, rules: chooseFlatteningRules(source) };
  const names = known ?? (await listNames(source, table));
  table.rules = { ...table.rules, isListCell: matchListCells(names) };
  return {
    headings: names.map((name) => (isUnnamedIndex(name) ? '' : name)),
    types: new Map(root.children.map(({ element }) => [element.name, getLeafType(element)])),
    width: names.length,
    isTable: () => true,
    describe() {
      const columns = metadata.row_groups.flatMap((group) => group.columns);
      const bytes = sumBy(columns, ({ meta_data }) => Number(meta_data!.total_uncompressed_size));
      const textBytes = Math.max(bytes, 4 * rows * names.length);
      return { names, metadata: extent, chunks: listChunks(table), textBytes };
    },
    async *read(chunk, isUsed) {
      const used = names.map((name, i) => (isUsed(i) ? name : undefined));
      const decoder = PageDecoder.borrow();
      try {
        yield* readChunk({ ...table, decoder }, used, chunk);
      } finally {
        decoder.release();
      }
    },
  };
}
