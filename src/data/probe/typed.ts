// Probes a table whose cells have types. Its first rows are formatted as lines, and examined like those of a CSV file
// (csv.ts, ratings.ts), but without the tidy stage.
import { limits } from '../../base/limits.ts';
import { pushAll, sumBy } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import { readColumnCell } from '../columns/cells.ts';
import { readFields, withColumnReader } from '../columns/read.ts';
import type { ColumnReader, RowChunk, TypedTable } from '../columns/source.ts';
import { readCellTypes } from '../columns/transform.ts';
import { formatCsvRow } from '../convert/tables/cells.ts';
import { sampleColumn } from '../offsets/fit.ts';
import type { ChunksTask, ExcerptTask, TypedProbeTask } from '../tasks.ts';
import { probeCsv } from './csv.ts';
import type { FileHead } from './head.ts';
import { probeTypedRatings } from '#readers/data/probe/ratings';
import { matchSibling, type CsvShape, type Probe } from './shapes.ts';

/** The sample has these rows, as far as they fit the bytes that a probe reads of a text file. */
const HEAD_ROWS = 200;
const [HEAD_BYTES, WIDE_HEAD_BYTES] = [64 * 1024, 1024 * 1024];

const clipChunks = (chunks: readonly RowChunk[], { first, last }: Range): RowChunk[] =>
  chunks
    .map((chunk) => ({
      ...chunk,
      first: Math.max(chunk.first, first),
      last: Math.min(chunk.last, last),
    }))
    .filter((chunk) => chunk.first < chunk.last);

async function* formatRows(reader: ColumnReader, { chunks, sources }: TypedTable, range: Range) {
  for (const part of clipChunks(chunks, range)) {
    const chunk = { ...part, isSample: true };
    for await (const { rows, fields } of readFields(reader, { sources, chunk }, () => true)) {
      for (let row = 0; row < rows; row++) {
        const cells = fields.map((field) => readColumnCell(field!, row));
        yield Buffer.from(`${formatCsvRow(cells)}\n`);
      }
    }
  }
}

function formatHeader(reader: ColumnReader, { sources }: TypedTable): Buffer[] {
  const headings = sources?.map(({ name }) => name) ?? reader.headings;
  return headings === undefined ? [] : [Buffer.from(`${formatCsvRow(headings)}\n`)];
}

/** The beginning of the table's CSV file. */
export function formatExcerpt({
  path,
  place,
  text,
  sparse,
  table,
  bytes,
}: ExcerptTask): Promise<Uint8Array> {
  return withColumnReader(
    { path, place: text ?? sparse ?? place ?? path },
    table,
    async (reader) => {
      const lines = formatHeader(reader, table);
      let size = 0;
      // A row has at least a byte for each field.
      const range = { first: 0, last: Math.ceil(bytes / reader.width) };
      for await (const line of formatRows(reader, table, range)) {
        lines.push(line);
        if ((size += line.length) >= bytes) break;
      }
      return Uint8Array.from(Buffer.concat(lines).subarray(0, bytes));
    },
  );
}

async function sampleLines(reader: ColumnReader, table: TypedTable, header: readonly Buffer[]) {
  const rows = table.chunks.at(-1)?.last ?? 0;
  const head = [...header];
  let [bytes, bytesMax] = [header[0]?.length ?? 0, HEAD_BYTES];
  const first = { first: 0, last: Math.min(HEAD_ROWS, Math.ceil(WIDE_HEAD_BYTES / reader.width)) };
  for await (const line of formatRows(reader, table, first)) {
    bytes += line.length;
    const isFirst = head.length === header.length;
    if (isFirst && bytes > bytesMax) bytesMax = WIDE_HEAD_BYTES;
    if (!isFirst && bytes > bytesMax) break;
    head.push(line);
  }
  return { head, rows, isWhole: rows === head.length - header.length };
}

type Sample = Awaited<ReturnType<typeof sampleLines>>;

function toFileHead({ head, isWhole }: Sample, path: string): FileHead {
  const text = Buffer.concat(head);
  return { path, text, mark: 0, whole: isWhole, bytes: text.length, purpose: 'samples' };
}

/** In the head of a wide table, which has fewer rows than this, some columns are narrow by chance. */
const NARROW_ROWS = 10;

/** Keeps the narrow columns that stay so in more rows. Any of them costs a pass over all cells. */
async function confirmNarrow(
  reader: ColumnReader,
  { chunks, sources }: TypedTable,
  narrow: CsvShape['narrow'] = [],
) {
  const samples = new Map(narrow.map(({ field }) => [field, [] as number[]]));
  if (samples.size === 0) return narrow;
  for (const chunk of clipChunks(chunks, { first: 0, last: NARROW_ROWS })) {
    for await (const { fields } of readFields(reader, { sources, chunk }, (i) => samples.has(i))) {
      for (const [field, values] of samples) {
        const column = fields[field]!;
        if (column.type === 'numbers') pushAll(values, column.values.filter(Number.isFinite));
      }
    }
  }
  return narrow.filter(({ field }) => {
    const values = samples.get(field)!;
    return values.length === 0 || sampleColumn(values.length, (row) => values[row]!) !== undefined;
  });
}

/** A file declares the type of each column, so its first row tells them. */
async function probeCellTypes(reader: ColumnReader, { format, chunks, sources }: TypedTable) {
  if (format !== 'parquet' && format !== 'arrow') return undefined;
  const names = sources?.map(({ name }) => name) ?? reader.headings ?? [];
  for (const part of clipChunks(chunks, { first: 0, last: 1 })) {
    const chunk = { ...part, isSample: true };
    for await (const { fields } of readFields(reader, { sources, chunk }, () => true))
      return readCellTypes(names, fields);
  }
  return {};
}

function describeBatches({ batches }: NonNullable<TypedProbeTask['table']>) {
  let rows = 0;
  const chunks = batches.map((batch): RowChunk => {
    const first = rows;
    rows += batch.rows;
    return { first, last: rows, stored: { ...batch, first } };
  });
  return { chunks, textBytes: sumBy(batches, ({ bytes }) => bytes) };
}

export const readChunkList = ({ path, file, table }: ChunksTask): Promise<readonly RowChunk[]> =>
  withColumnReader({ path, place: file }, table, (reader) =>
    Promise.resolve(reader.describe().chunks),
  );

/** Null for a file that must be converted to text: one that is not a table, has a special layout (layout.ts), or is too wide. */
export function probeTyped(task: TypedProbeTask): Promise<Probe | null> {
  const { path, text, typedFormat: format, sources, table: given } = task;
  const { keepsWrappers, legacyTypes, purpose } = task;
  const reading = { format, keepsWrappers, legacyTypes, purpose };
  const place = text ?? task.sparse ?? task.place ?? path;
  return withColumnReader(
    { path, place },
    { ...reading, knownColumns: task.knownColumns, names: given?.names },
    async (reader, fileBytes) => {
      const mayConvert = given === undefined && sources === undefined;
      const isTooWide =
        reader.width > limits[reader.matrix ? 'matrixColumnsMax' : 'typedColumnsMax'];
      if (mayConvert && (isTooWide || !reader.isTable(task.arrays))) return null;
      const table = {
        ...reader.describe(),
        ...(given && describeBatches(given)),
        ...reading,
        sources,
      };
      const header = formatHeader(reader, table);
      const bytes = given === undefined ? fileBytes : table.textBytes;
      const located = { path, bytes, dataAt: 0, dataLine: header.length + 1, typed: table };
      const samples = { ...located, format: 'csv', emptyColumns: reader.emptyColumns } as const;
      const known = matchSibling(task.sibling, reader.headings);
      if (known !== undefined) return { ...samples, shape: known };
      const sample = await sampleLines(reader, table, header);
      const form = {
        kind: 'probe',
        delimiter: ',',
        header: header.length > 0,
        tidy: false,
      } as const;
      if (purpose === 'ratings') {
        const shape = probeTypedRatings(
          toFileHead(sample, path),
          { ...task, ...form, typedRows: sample.rows },
          mayConvert,
        );
        return shape && { ...located, format: purpose, shape };
      }
      const { shape, dataLine, layout } = probeCsv(
        toFileHead(sample, path),
        {
          ...task,
          ...form,
        },
        mayConvert,
      )!;
      if (layout !== undefined) return null;
      const confirmed = !sample.isWhole &&
        sample.head.length < NARROW_ROWS && {
          narrow: await confirmNarrow(reader, table, shape.narrow),
        };
      return {
        ...samples,
        dataLine,
        cellTypes: await probeCellTypes(reader, table),
        shape: { ...shape, ...confirmed, ...given?.origin?.shape },
        ...(given?.origin?.isTexts && { isTexts: true }),
      };
    },
  );
}
