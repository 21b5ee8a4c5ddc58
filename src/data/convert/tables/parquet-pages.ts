// Reads the pages of a flat Parquet column within one row group, a page at a time. Pages before the wanted rows are
// skipped by their headers. Rare types and encodings are left to hyparquet.
import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import type { ColumnMetaData, Compressors, SchemaTree } from 'hyparquet';
import type { ByteReader } from '../../../base/files/bytes.ts';
import { attempt } from '../../../base/attempt.ts';
import type { Range } from '../../../base/ranges.ts';
import { allocateNewArray } from '../../columns/buffers.ts';
import {
  buildColumn,
  concatColumns,
  countRows,
  sliceColumn,
  takeRows,
  type SimpleColumn,
} from '../../columns/transform.ts';
import type { Cell } from './cells.ts';
import type { PageDecoder } from './parquet-decoder.ts';
import {
  convert,
  decompressLz4,
  decompressLz4Raw,
  decompressPage,
  DEFAULT_PARSERS,
  parquetHeader,
  readPage,
} from './parquet-packages.ts';
import { createLeafConverter } from './parquet-types.ts';
import {
  CUT_PAGE,
  toDataView,
  findPlainDecoder,
  isInstantType,
  isRunOfOnes,
} from './parquet-values.ts';

type Unpacker = (packed: Uint8Array, options: { maxOutputLength: number }) => Uint8Array;
const limitOutput = (unpack: Unpacker) => (packed: Uint8Array, size: number) =>
  unpack(packed, { maxOutputLength: Math.max(size, 1) });

/** The decompressors. By default each page gets its own buffer, against which hyparquet checks its bounds. */
export const listUnpackers = (decoder: PageDecoder, allocate = allocateNewArray): Compressors => ({
  SNAPPY: (packed, size) => decoder.unpack('SNAPPY', packed, allocate(Uint8Array, size)),
  ZSTD: (packed, size) => decoder.unpack('ZSTD', packed, allocate(Uint8Array, size)),
  GZIP: limitOutput(gunzipSync),
  BROTLI: limitOutput(brotliDecompressSync),
  LZ4: decompressLz4,
  LZ4_RAW: decompressLz4Raw,
});

/** A column within a row group. `schemaPath`: the root and the column. */
export type ColumnChunk = {
  readonly file: ByteReader;
  readonly metadata: ColumnMetaData;
  readonly schemaPath: SchemaTree[];
  readonly decoder: PageDecoder;
};

type PageHeader = ReturnType<typeof parquetHeader>;
type Page = { readonly header: PageHeader; readonly bytes: Uint8Array };

/** Most headers have a few dozen bytes, but their statistics may hold long texts. */
const HEADER_BYTES = [1024, 16 * 2 ** 20];

const toReader = (bytes: Uint8Array) => ({ view: toDataView(bytes), offset: 0 });

/** The bytes of a column chunk in its file. */
export function locateChunk(metadata: ColumnMetaData): Range {
  const first = Number(metadata.dictionary_page_offset || metadata.data_page_offset);
  return { first, last: first + Number(metadata.total_compressed_size) };
}

/** The header of the page at `at`, and the offset of the page's data. */
function readHeader(file: ByteReader, at: number) {
  for (const size of HEADER_BYTES) {
    const reader = toReader(file.read(at, size));
    const header = attempt(() => parquetHeader(reader));
    const isWhole = header !== undefined && reader.offset < reader.view.byteLength;
    if (isWhole && header.compressed_page_size >= 0) return { header, start: at + reader.offset };
  }
  throw new RangeError('a page has no header');
}

function readPageBytes({ file, decoder }: ColumnChunk, start: number, size: number): Uint8Array {
  const bytes = start + size <= file.size ? decoder.allocate(Uint8Array, size) : undefined;
  if (bytes === undefined || file.copy(bytes, start) < size) throw new RangeError(CUT_PAGE);
  return bytes;
}

/** Decodes a whole page with hyparquet. */
function decodeRarePage(chunk: ColumnChunk, { header, bytes }: Page): SimpleColumn {
  const { metadata, schemaPath } = chunk;
  const { element } = schemaPath.at(-1)!;
  const { type, codec, path_in_schema: pathInSchema } = metadata;
  const options = {
    compressors: listUnpackers(chunk.decoder),
    parsers: DEFAULT_PARSERS,
    utf8: false,
  };
  const converter = createLeafConverter(element);
  const decoder = { pathInSchema, type, element, schemaPath, codec, ...options };
  // A copy, because hyparquet checks the bounds of a damaged page only against its buffer.
  const reader = toReader(bytes.slice());
  const { data = [] } = readPage(reader, header, decoder, undefined, undefined, 0);
  const values = header.type === 'DICTIONARY_PAGE' ? convert(data, decoder) : data;
  const cells = Array.from(values as ArrayLike<unknown>, (raw) => {
    const value =
      converter === undefined || raw === null || raw === undefined ? raw : converter(raw);
    // Geometries have no cell.
    return typeof value === 'object' && !(value instanceof Date) ? null : (value as Cell);
  });
  return buildColumn(cells, isInstantType(element));
}

/** The definition levels and the values of a data page, decompressed. */
function splitPage({ metadata: { codec }, decoder }: ColumnChunk, page: Page, isOptional: boolean) {
  const unpackers = listUnpackers(decoder, decoder.allocate);
  const { uncompressed_page_size: size, data_page_header_v2: second } = page.header;
  if (second !== undefined) {
    const first = second.repetition_levels_byte_length;
    const last = first + second.definition_levels_byte_length;
    const rest = page.bytes.subarray(last);
    const isPacked = second.is_compressed !== false && rest.length > 0;
    const values = isPacked ? decompressPage(rest, size - last, codec, unpackers) : rest;
    return { levels: page.bytes.subarray(first, last), values };
  }
  const bytes = decompressPage(page.bytes, size, codec, unpackers);
  const last = isOptional ? 4 + toDataView(bytes).getUint32(0, true) : 0;
  return { levels: bytes.subarray(4, last), values: bytes.subarray(last) };
}

/** `takeRows`, by the decoder where that is faster. */
function gatherRows(decoder: PageDecoder, column: SimpleColumn, rows: Int32Array): SimpleColumn {
  const areFloats = column.type !== 'strings' && column.values instanceof Float64Array;
  const values = areFloats && decoder.gatherNumbers(column.values, rows);
  return values ? { ...column, values } : takeRows(column, rows, decoder.allocate);
}

/** Returns a function that decodes the pages of a column chunk in their order: at least the first `rows` of each. */
function createPageReader(chunk: ColumnChunk) {
  const { element } = chunk.schemaPath.at(-1)!;
  const { decoder } = chunk;
  const isOptional = element.repetition_type !== 'REQUIRED';
  const decodePlain = findPlainDecoder(element, decoder.allocate);
  let dictionary: SimpleColumn | undefined;
  const lookUp = (bytes: Uint8Array, count: number) => {
    const [width = 0] = bytes;
    if (dictionary === undefined) throw new RangeError('a dictionary is missing');
    const limit = countRows(dictionary);
    const codes = decoder.decodeHybrid(bytes.subarray(1), { width, count, limit });
    // A code of the file is a code of its texts, unless they were decoded as cells.
    const areCodes = dictionary.type === 'strings' && element.type === 'BYTE_ARRAY' && decodePlain;
    return areCodes ? { ...dictionary, codes } : gatherRows(decoder, dictionary, codes);
  };
  return (page: Page, rows: number): SimpleColumn => {
    const { data_page_header: first, data_page_header_v2, dictionary_page_header } = page.header;
    if (dictionary_page_header !== undefined) {
      const { values } = decodePlain === undefined ? {} : splitPage(chunk, page, false);
      dictionary = values && decodePlain!(values, dictionary_page_header.num_values);
      return (dictionary ??= decodeRarePage(chunk, page));
    }
    const { encoding } = first ?? data_page_header_v2!;
    const plain = encoding === 'PLAIN' ? decodePlain : undefined;
    const decode = encoding.endsWith('_DICTIONARY') ? lookUp : plain;
    if (decode === undefined) return decodeRarePage(chunk, page);
    const { levels, values } = splitPage(chunk, page, isOptional);
    const mayHaveNulls = isOptional && !isRunOfOnes(levels, rows);
    const { count, places } = mayHaveNulls ? decoder.locateValues(levels, rows) : { count: rows };
    const column = decode(values, count);
    return places === undefined ? column : gatherRows(decoder, column, places);
  };
}

/**
 * Returns a function that reads ascending ranges of a column chunk's rows, up to row `end`. `groupRows`: all its rows.
 * @throws RangeError for a damaged page
 */
export function createColumnCursor(chunk: ColumnChunk, end: number, groupRows: number) {
  const decodePage = createPageReader(chunk);
  const extent = locateChunk(chunk.metadata);
  let [at, first, last] = [extent.first, 0, 0];
  let current: SimpleColumn | undefined;
  /** Moves to the next page. It is decoded unless it ends before row `from`. */
  const advance = (from: number) => {
    const { header, start } = readHeader(chunk.file, at);
    const { num_values: rows = 0 } = header.data_page_header ?? header.data_page_header_v2 ?? {};
    if (at >= extent.last || !(rows >= 0 && last + rows <= groupRows))
      throw new RangeError('the pages do not match their row group');
    [at, first, last] = [start + header.compressed_page_size, last, last + rows];
    if (header.type !== 'DICTIONARY_PAGE' && (rows === 0 || last <= from)) return;
    const bytes = readPageBytes(chunk, start, header.compressed_page_size);
    const wanted = Math.min(last, end) - first;
    current = decodePage({ header, bytes }, wanted);
    if (countRows(current) < wanted) throw new RangeError(CUT_PAGE);
  };
  return (range: Range): SimpleColumn => {
    const parts: SimpleColumn[] = [];
    for (let row = range.first; row < range.last; row = last) {
      while (last <= row) advance(row);
      parts.push(sliceColumn(current!, row - first, Math.min(range.last, last) - first));
    }
    return concatColumns(parts);
  };
}
