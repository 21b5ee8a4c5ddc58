// The directory of a zip file, and the bytes of its entries.
import { pipeline, Readable } from 'node:stream';
import { crc32, createInflateRaw } from 'node:zlib';
import { formatBytes } from '../../../base/format.ts';
import { limits } from '../../../base/limits.ts';
import { isCancelled } from '../../parse/stream.ts';
import { unsupportedFeatureError } from '../errors.ts';
import { readChunks, readExactly, type ByteReader } from '../../../base/files/bytes.ts';

export type ZipEntry = {
  readonly name: string;
  /** Compressed bytes in the file, and bytes when inflated. */
  readonly packed: number;
  readonly bytes: number;
  readonly at: number;
  readonly method: number;
  readonly encrypted: boolean;
  readonly crc: number;
};

export type Zip = {
  readonly file: ByteReader;
  readonly entries: readonly ZipEntry[];
  readonly control: SharedArrayBuffer;
};

const END = 0x06054b50;
const END_BYTES = 22;
const COMMENT_BYTES = 65535;
const END64_LOCATOR = 0x07064b50;
const ENTRY = 0x02014b50;
const ENTRY_BYTES = 46;
const LOCAL_BYTES = 30;
/** Marks a size or offset that is stored in the ZIP64 extra field, in files beyond 4 GiB. */
const ZIP64_MARKER = 0xffffffff;
const STORED = 0;
const DEFLATED = 8;

const EXTRACT = 'unpack it: 7z x FILE';

const damaged = (what: string) => new RangeError(`zip: ${what}`);

/** Offset and size of the central directory. */
function locateDirectory(file: ByteReader): { at: number; bytes: number } {
  const { size } = file;
  const from = Math.max(size - END_BYTES - COMMENT_BYTES, 0);
  const tail = readExactly(file, from, size - from);
  const signature = Buffer.alloc(4);
  signature.writeUInt32LE(END);
  const end = tail.lastIndexOf(signature);
  if (end < 0 || end + END_BYTES > tail.length) throw damaged('its directory is missing');
  const [bytes, at] = [tail.readUInt32LE(end + 12), tail.readUInt32LE(end + 16)];
  if (end < 20 || tail.readUInt32LE(end - 20) !== END64_LOCATOR) return { at, bytes };
  const large = readExactly(file, Number(tail.readBigUInt64LE(end - 12)), 56);
  return { at: Number(large.readBigUInt64LE(48)), bytes: Number(large.readBigUInt64LE(40)) };
}

/** Replaces each `ZIP64_MARKER` by the next 64-bit number of the ZIP64 extra field, which lists only those values. */
function resolveZip64(extra: Buffer, values: readonly number[]): number[] {
  let at = 0;
  while (at + 4 <= extra.length && extra.readUInt16LE(at) !== 1) {
    at += 4 + extra.readUInt16LE(at + 2);
  }
  at += 4;
  return values.map((value) => {
    if (value !== ZIP64_MARKER || at + 8 > extra.length) return value;
    at += 8;
    return Number(extra.readBigUInt64LE(at - 8));
  });
}

function parseEntries(directory: Buffer): ZipEntry[] {
  const entries: ZipEntry[] = [];
  for (let at = 0; at + ENTRY_BYTES <= directory.length;) {
    if (directory.readUInt32LE(at) !== ENTRY) break;
    const flags = directory.readUInt16LE(at + 8);
    const [name, extra, comment] = [28, 30, 32].map((field) => directory.readUInt16LE(at + field));
    const nameAt = at + ENTRY_BYTES;
    const extraAt = nameAt + (name ?? 0);
    const next = extraAt + (extra ?? 0) + (comment ?? 0);
    const sizes = [24, 20, 42].map((field) => directory.readUInt32LE(at + field));
    const [bytes = 0, packed = 0, offset = 0] = resolveZip64(
      directory.subarray(extraAt, next),
      sizes,
    );
    entries.push({
      name: directory.toString('utf8', nameAt, extraAt),
      packed,
      bytes,
      at: offset,
      encrypted: (flags & 1) !== 0,
      method: directory.readUInt16LE(at + 10),
      crc: directory.readUInt32LE(at + 16),
    });
    at = next;
  }
  return entries;
}

/** @throws RangeError when the file has no directory. */
export function readZip(file: ByteReader, control: SharedArrayBuffer): Zip {
  const { at, bytes } = locateDirectory(file);
  if (bytes > file.size) throw damaged('its directory is too large');
  if (bytes > limits.zipDirectoryBytes)
    throw unsupportedFeatureError('a zip with too many files', EXTRACT);
  return { file, entries: parseEntries(readExactly(file, at, bytes)), control };
}

/** The bytes of an entry, inflated. @throws RangeError where they are damaged. */
export async function* readEntry(
  { file, control }: Zip,
  entry: ZipEntry,
): AsyncGenerator<Uint8Array> {
  const { method, packed, bytes, crc, at } = entry;
  if (entry.encrypted) throw unsupportedFeatureError('a password-protected zip', EXTRACT);
  if (method !== STORED && method !== DEFLATED) {
    const description = `a zip with the unsupported compression method ${method} for ${entry.name}`;
    throw unsupportedFeatureError(description, EXTRACT);
  }
  if (packed === 0 && bytes === 0) return;
  // Skip the local header that precedes the entry's data.
  const head = readExactly(file, at, LOCAL_BYTES);
  const start = at + LOCAL_BYTES + head.readUInt16LE(26) + head.readUInt16LE(28);
  const stored = Readable.from(readChunks(file, start, start + packed), { objectMode: false });
  // `pipeline` forwards read errors to the loop below.
  const chunks =
    method === STORED
      ? stored
      : pipeline(stored, createInflateRaw({ chunkSize: 1 << 20 }), () => {});
  let sum = 0;
  let received = 0;
  try {
    for await (const chunk of chunks as AsyncIterable<Buffer>) {
      if (isCancelled(control)) return;
      sum = crc32(chunk, sum);
      received += chunk.length;
      if (received > bytes) throw damaged(`${entry.name} has more bytes than its directory says`);
      yield chunk;
    }
  } finally {
    stored.destroy();
  }
  if (received !== bytes || sum !== crc) throw damaged(`${entry.name} is corrupt`);
}

/** Reads a whole entry into memory. @throws if it has more than `maxBytes` bytes, or is damaged */
export async function readEntryBytes(zip: Zip, entry: ZipEntry, maxBytes: number): Promise<Buffer> {
  if (entry.bytes > maxBytes) {
    const description = `an archive whose ${entry.name} is too large, above ${formatBytes(maxBytes)}`;
    throw unsupportedFeatureError(description, 'save the data as CSV or Parquet');
  }
  const chunks: Uint8Array[] = [];
  for await (const chunk of readEntry(zip, entry)) chunks.push(chunk);
  return Buffer.concat(chunks);
}
