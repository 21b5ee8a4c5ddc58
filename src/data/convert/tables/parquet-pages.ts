// Reads the pages of a Parquet leaf within one row group, and verifies their checksums. Levels and values are decoded
// only when they are asked for.
import { brotliDecompressSync, crc32, gunzipSync } from 'node:zlib';
import type { ColumnMetaData, Compressors, Encoding } from 'hyparquet';
import { isFloat64Array } from '../../../base/built-ins.ts';
import type { ByteReader } from '../../../base/files/bytes.ts';
import { attempt } from '../../../base/attempt.ts';
import type { Range } from '../../../base/ranges.ts';
import { countRows, takeRows, type SimpleColumn } from '../../columns/transform.ts';
import { once } from '../../../base/once.ts';
import { countBits, type PageDecoder } from './parquet-decoder.ts';
import { convertToPlain } from './parquet-encodings.ts';
import { createLeafDecoder } from './parquet-leaves.ts';
import {
  assertListItems,
  assertPlainCount,
  assertRunCount,
  UNMATCHED_VALUES,
} from './parquet-lengths.ts';
import {
  decompressLz4,
  decompressLz4Raw,
  decompressPage,
  parquetHeader,
} from './parquet-packages.ts';
import { nameNode, type SchemaNode } from './parquet-schema.ts';
import { getLeafType } from './parquet-types.ts';
import { unsupportedParquetError } from './parquet-unsupported.ts';
import { CUT_PAGE, startsWithRleRun, toDataView, toReader } from './parquet-values.ts';

export const UNMATCHED_PAGES = 'the pages do not match their row group';

type Unpacker = (packed: Uint8Array, options: { maxOutputLength: number }) => Uint8Array;
const limitOutput = (unpack: Unpacker) => (packed: Uint8Array, size: number) =>
  unpack(packed, { maxOutputLength: Math.max(size, 1) });

const listUnpackers = (decoder: PageDecoder): Compressors => ({
  SNAPPY: (packed, size) => decoder.unpack('SNAPPY', packed, decoder.allocate(Uint8Array, size)),
  ZSTD: (packed, size) => decoder.unpack('ZSTD', packed, decoder.allocate(Uint8Array, size)),
  GZIP: limitOutput(gunzipSync),
  BROTLI: limitOutput(brotliDecompressSync),
  LZ4: decompressLz4,
  LZ4_RAW: decompressLz4Raw,
});

/** A leaf within a row group of `rows` rows. */
export type ColumnChunk = {
  readonly file: ByteReader;
  readonly metadata: ColumnMetaData;
  readonly leaf: SchemaNode;
  readonly rows: number;
  readonly decoder: PageDecoder;
  /** Replaces the decoding of values as cells. */
  readonly createDecoder?: typeof createLeafDecoder;
};

type PageHeader = ReturnType<typeof parquetHeader>;
type StoredPage = { readonly header: PageHeader; readonly start: number };

/** The levels of some entries, and a cell for each. */
export type Entries = Record<'definitions' | 'repetitions', () => Int32Array> & {
  readonly values: () => SimpleColumn;
};

/** The rows that begin in a page of `count` entries. In a list, `starts` has the first entry of each. */
export type Page = Range & {
  readonly count: number;
  readonly starts: Int32Array | undefined;
  readonly entries: Entries;
};

/** Most headers have a few dozen bytes, but their statistics may hold long texts. */
const HEADER_BYTES = [1024, 16 * 2 ** 20];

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

function readPageBytes(
  { file, decoder, leaf }: ColumnChunk,
  { header, start }: StoredPage,
): Uint8Array {
  const { compressed_page_size: size, crc } = header;
  const bytes = start + size <= file.size ? decoder.allocate(Uint8Array, size) : undefined;
  if (bytes === undefined || file.copy(bytes, start) < size) throw new RangeError(CUT_PAGE);
  if (crc === undefined || crc32(bytes) === crc >>> 0) return bytes;
  throw new RangeError(
    `the page of "${nameNode(leaf)}" at byte ${start} does not match its checksum`,
  );
}

const unpack = ({ metadata, decoder }: ColumnChunk, bytes: Uint8Array, size: number) =>
  size === 0
    ? bytes.subarray(0, 0)
    : decompressPage(bytes, size, metadata.codec, listUnpackers(decoder));

/** The encoded levels and values of a page. */
function splitPage(chunk: ColumnChunk, page: StoredPage) {
  const {
    uncompressed_page_size: size,
    data_page_header: v1,
    data_page_header_v2: v2,
  } = page.header;
  let rest = readPageBytes(chunk, page);
  const take = (length: number) => {
    if (!(length >= 0 && length <= rest.length)) throw new RangeError(CUT_PAGE);
    const bytes = rest.subarray(0, length);
    rest = rest.subarray(length);
    return bytes;
  };
  if (v2 !== undefined) {
    const repetitions = take(v2.repetition_levels_byte_length);
    const definitions = take(v2.definition_levels_byte_length);
    const isPacked = v2.is_compressed !== false && rest.length > 0;
    const values = () =>
      isPacked ? unpack(chunk, rest, size - repetitions.length - definitions.length) : rest;
    return { repetitions, definitions, values };
  }
  rest = unpack(chunk, rest, size);
  const takeLevels = (kind: 'repetition' | 'definition') => {
    if (v1 === undefined || chunk.leaf[kind] === 0) return take(0);
    const length = toDataView(take(4)).getUint32(0, true);
    // Levels that fit as runs are read as runs, whatever the writer calls them.
    if (length > rest.length && v1[`${kind}_level_encoding`] === 'BIT_PACKED')
      throw unsupportedParquetError(`BIT_PACKED levels in "${nameNode(chunk.leaf)}"`);
    return take(length);
  };
  return {
    repetitions: takeLevels('repetition'),
    definitions: takeLevels('definition'),
    values: () => rest,
  };
}

/** `takeRows`, by the decoder where that is faster. */
function gatherRows(decoder: PageDecoder, column: SimpleColumn, rows: Int32Array): SimpleColumn {
  const areFloats = column.type !== 'strings' && isFloat64Array(column.values);
  const values = areFloats && decoder.gatherNumbers(column.values, rows);
  return values ? { ...column, values } : takeRows(column, rows, decoder.allocate);
}

type ChunkState = ColumnChunk & {
  readonly decodePlain: ReturnType<typeof createLeafDecoder>;
  dictionary?: () => SimpleColumn;
};

const hasCodes = (encoding: Encoding) => /_DICTIONARY$/.test(encoding);

function lookUpCodes(chunk: ChunkState, bytes: Uint8Array, count: number): SimpleColumn {
  const [{ decoder, leaf }, dictionary, [width = 0]] = [chunk, chunk.dictionary?.(), bytes];
  if (dictionary === undefined) throw new RangeError('a dictionary is missing');
  if (count > 0 && bytes.length === 0) throw new RangeError(CUT_PAGE);
  const codes = decoder.decodeHybrid(bytes.subarray(1), {
    width,
    count,
    limit: countRows(dictionary),
  });
  // A code of the file is a code of its texts, unless they were decoded as cells.
  const areCodes =
    dictionary.type === 'strings' &&
    leaf.element.type === 'BYTE_ARRAY' &&
    getLeafType(leaf.element).kind === 'string';
  return areCodes ? { ...dictionary, codes } : gatherRows(decoder, dictionary, codes);
}

/** `splitPage` for a data page. @throws RangeError if it has levels for more than `count` entries */
function splitDataPage(chunk: ChunkState, page: StoredPage, count: number) {
  const parts = splitPage(chunk, page);
  for (const kind of ['repetition', 'definition'] as const)
    if (chunk.leaf[kind] > 0) assertRunCount(parts[`${kind}s`], countBits(chunk.leaf[kind]), count);
  return parts;
}

/** `isWhole`: the page has no more than these `count` values. */
function decodePageValues(
  chunk: ChunkState,
  bytes: Uint8Array,
  { encoding, count, isWhole }: { encoding: Encoding; count: number; isWhole: boolean },
): SimpleColumn {
  const { element } = chunk.leaf;
  if (hasCodes(encoding)) {
    if (isWhole) assertRunCount(bytes.subarray(1), bytes[0] ?? 0, count);
    return lookUpCodes(chunk, bytes, count);
  }
  const plain = convertToPlain(encoding, { bytes, count, element, decoder: chunk.decoder });
  if (isWhole) assertPlainCount(plain, element, count);
  return chunk.decodePlain(plain, count);
}

function readDictionary(chunk: ChunkState, page: StoredPage): SimpleColumn {
  const { num_values: count, encoding } = page.header.dictionary_page_header!;
  if (!encoding?.startsWith('PLAIN')) throw new RangeError('a dictionary has an invalid encoding');
  const bytes = splitPage(chunk, page).values();
  assertPlainCount(bytes, chunk.leaf.element, count);
  return chunk.decodePlain(bytes, count, true);
}

/** A data page that begins at row `first`. Its entries are decoded at least up to row `last`. */
function openDataPage(chunk: ChunkState, page: StoredPage, { first, last }: Range): Page {
  const { decoder, leaf } = chunk;
  const { definition, repetition } = leaf;
  const { encoding, num_values: count } =
    page.header.data_page_header ?? page.header.data_page_header_v2!;
  const parts = once(() => splitDataPage(chunk, page, count));
  const starts =
    repetition > 0 ? decoder.findRowStarts(parts().repetitions, count, repetition) : undefined;
  if (first === 0 && starts !== undefined && starts[0] !== 0) throw new RangeError(UNMATCHED_PAGES);
  const end = starts === undefined ? last - first : starts[last - first];
  // Rare encodings are decoded as a whole.
  const wanted = hasCodes(encoding) || encoding === 'PLAIN' ? Math.min(end ?? count, count) : count;
  const levels = {
    definitions: once(() => decoder.decodeLevels(parts().definitions, wanted, definition)),
    repetitions: once(() => decoder.decodeLevels(parts().repetitions, wanted, repetition)),
  };
  const decodeValues = () => {
    const { definitions, values } = parts();
    const mayHaveNulls = definition > 0 && !startsWithRleRun(definition, definitions, wanted);
    const { count: present, positions } = mayHaveNulls
      ? decoder.locateValues(definitions, wanted, definition)
      : { count: wanted };
    if (positions !== undefined && repetition > 0)
      assertListItems(levels.repetitions(), levels.definitions(), leaf.itemLevels);
    const isWhole = wanted === count;
    // Writers disagree on what a null is in nested columns.
    const nulls =
      leaf.path.length === 1 && !starts ? page.header.data_page_header_v2?.num_nulls : undefined;
    if (isWhole && nulls !== undefined && nulls !== count - present)
      throw new RangeError(UNMATCHED_VALUES);
    const column = decodePageValues(chunk, values(), { encoding, count: present, isWhole });
    return positions === undefined ? column : gatherRows(decoder, column, positions);
  };
  const entries = { ...levels, values: once(decodeValues) };
  return { first, last: first + (starts?.length ?? count), count, starts, entries };
}

/** The data pages of a column chunk. Rows from `end` on are not decoded. @throws RangeError for a damaged page */
export function* readPages(stored: ColumnChunk, end: number): Generator<Page, void> {
  const { file, metadata, leaf, decoder, rows, createDecoder = createLeafDecoder } = stored;
  const chunk: ChunkState = { ...stored, decodePlain: createDecoder(leaf, decoder.allocate) };
  const extent = locateChunk(metadata);
  let [at, row, left] = [extent.first, 0, leaf.repetition > 0 ? Number(metadata.num_values) : rows];
  while (left > 0) {
    const found = readHeader(file, at);
    const { data_page_header, data_page_header_v2, dictionary_page_header } = found.header;
    const { num_values: count = 0 } = data_page_header ?? data_page_header_v2 ?? {};
    if (at >= extent.last || !(count >= 0 && count <= left)) throw new RangeError(UNMATCHED_PAGES);
    [at, left] = [found.start + found.header.compressed_page_size, left - count];
    if (dictionary_page_header !== undefined) {
      if (chunk.dictionary !== undefined) throw new RangeError('a column has two dictionaries');
      chunk.dictionary = once(() => readDictionary(chunk, found));
    }
    if (count === 0) continue;
    const page = openDataPage(chunk, found, { first: row, last: end });
    if ((row = page.last) > rows) throw new RangeError(UNMATCHED_PAGES);
    yield page;
  }
}
