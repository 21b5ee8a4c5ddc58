// Finds the messages of Arrow's IPC formats without reading their bodies. See Message.fbs and File.fbs of apache/arrow.
//
//   message   0xFFFFFFFF │ i32 size │ header │ body
//   stream    schema │ dictionaries and record batches │ end
//   file      ARROW1 │ stream │ footer: the schema and the offsets of the messages │ i32 size │ ARROW1
import { readExactly, type ByteReader } from '../../../base/files/bytes.ts';
import type { Range } from '../../../base/ranges.ts';
import type { ArrowField } from '../../cells/arrow-types.ts';
import {
  decodeBlocks,
  decodeDictionaryBatch,
  decodeRecordBatch,
  decodeSchema,
  readInt16,
  readInt64,
  readObject,
  readUint8,
} from './parquet-packages.ts';

type Bytes = Pick<ByteReader, 'size' | 'read'>;

export type ArrowSchema = {
  readonly version: number;
  readonly endianness: number;
  readonly fields: readonly ArrowField[];
  readonly metadata: ReadonlyMap<string, string> | null;
};

/** The bytes of a record batch or a dictionary, and its header. */
export type Message = Range & {
  readonly bodyAt: number;
  readonly data: ReturnType<typeof decodeRecordBatch>;
  /** Of a dictionary. A delta extends the earlier one with this id; any other replaces it. */
  readonly id?: number;
  readonly isDelta?: boolean;
};

const MAGIC = 'ARROW1';
const headerTypes = { schema: 1, dictionary: 2, recordBatch: 3 } as const;

/** Flechette trusts the lengths in the metadata. Without this check, a damaged one would fill the heap. */
const checkBounds = (bytes: Uint8Array): Uint8Array =>
  new Proxy(bytes, {
    get(_, key) {
      if (key === 'subarray') return (first: number, last: number) => bytes.subarray(first, last);
      const value = bytes[key as never];
      if (value === undefined) throw new RangeError('its metadata is out of bounds');
      return value;
    },
  });

/** Opens a message's header or the footer. Their fields are addressed by offsets, and the first is the version. */
function openFlatBuffer(file: Bytes, at: number, size: number) {
  if (at < 0 || size < 0 || at + size > file.size) throw new RangeError('it is truncated');
  const get = readObject(checkBounds(readExactly(file, at, size)), 0);
  const version = get(4, readInt16, 0) as never;
  return <T>(
    field: number,
    decode: (bytes: Uint8Array, at: number, version: never) => T,
  ): T | null => get(field, (bytes, offset) => decode(bytes, offset, version));
}

/** Undefined at the end of a stream. */
function readHeader(file: Bytes, first: number) {
  if (first === file.size) return undefined;
  const readWord = (at: number) => readExactly(file, at, 4).readInt32LE(0);
  // Arrow before 0.15 wrote no marker.
  const start = first + (readWord(first) === -1 ? 8 : 4);
  const size = readWord(start - 4);
  if (size === 0) return undefined;
  const get = openFlatBuffer(file, start, size);
  const bodyAt = start + size;
  const last = bodyAt + (get(10, readInt64) ?? 0);
  if (last < bodyAt || last > file.size) throw new RangeError('it is truncated');
  return { get, type: get(6, readUint8), place: { first, last, bodyAt } };
}

export function readMessage(file: Bytes, at: number, header = readHeader(file, at)): Message {
  if (header?.type === headerTypes.dictionary)
    return { ...header.place, ...header.get(8, decodeDictionaryBatch)! };
  if (header?.type !== headerTypes.recordBatch) throw new RangeError('a record batch is missing');
  return { ...header.place, data: header.get(8, decodeRecordBatch)! };
}

/** `metadata`: the bytes that were read. `listMessages`: each dictionary comes before the batches that use it. */
type Layout = {
  readonly schema: ArrowSchema;
  readonly metadata: Range;
  listMessages(): Iterable<Message>;
};

function openStream(file: Bytes): Layout {
  if (file.read(0, MAGIC.length).toString('latin1') === MAGIC)
    throw new RangeError('it has no footer');
  const head = readHeader(file, 0);
  if (head?.type !== headerTypes.schema) throw new RangeError('it has no schema');
  return {
    schema: head.get(8, decodeSchema) as ArrowSchema,
    metadata: { first: 0, last: head.place.last },
    *listMessages() {
      let at = head.place.last;
      for (let header; (header = readHeader(file, at)); at = header.place.last)
        yield readMessage(file, at, header);
      if (at + 8 < file.size) throw new RangeError('data follows the end of the stream');
    },
  };
}

/** @throws RangeError for a damaged file */
export function readLayout(file: Bytes): Layout {
  const end = Math.max(file.size - 4 - MAGIC.length, 0);
  const tail = file.read(end, file.size - end);
  if (tail.toString('latin1', 4) !== MAGIC) return openStream(file);
  const first = end - tail.readInt32LE(0);
  const get = openFlatBuffer(file, first, end - first);
  return {
    schema: get(6, decodeSchema) as ArrowSchema,
    metadata: { first, last: file.size },
    *listMessages() {
      const blocks = [8, 10].flatMap((field) => get(field, decodeBlocks) ?? []) as {
        offset: number;
      }[];
      for (const { offset } of blocks) yield readMessage(file, offset);
    },
  };
}

export const decodeSchemaMessage = (bytes: Buffer): ArrowSchema =>
  openStream({ size: bytes.length, read: (at, length) => bytes.subarray(at, at + length) }).schema;
