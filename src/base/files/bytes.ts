// Bytes that tasks read: a file, or a program's text in a buffer that all threads share.
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { isUint8Array } from '../built-ins.ts';
import type { Range } from '../ranges.ts';

/** The path of a file, or its contents. */
export type ByteSource = string | SharedArrayBuffer;

/** A file of which only some ranges have been fetched. A read outside them throws, and stores its range in `missed`. */
export type SparseFile = {
  readonly path: string;
  readonly present: readonly Range[];
  readonly missed: Float64Array;
};

export type ByteReader = {
  readonly size: number;
  /** Fills `into` from byte `at` on. Returns the number of bytes, which is smaller at the end of the file. */
  copy(into: Uint8Array, at: number): number;
  /** A copy of `length` bytes from `at` on, or of fewer at the end of the file. */
  read(at: number, length: number): Buffer;
  /** `read` without a copy, if the bytes are in memory. */
  view?(at: number, length: number): Buffer;
  close(): void;
};

/** Fills `into` from an open file, starting at offset `at`. Returns the bytes read: fewer at the end of the file. */
export function readInto(file: number, into: Uint8Array, at: number): number {
  let done = 0;
  for (let bytesRead = -1; bytesRead !== 0 && done < into.length; done += bytesRead) {
    bytesRead = readSync(file, into, done, into.length - done, at + done);
  }
  return done;
}

function requirePresent({ present, missed }: SparseFile, first: number, last: number): void {
  if (first >= last || present.some((range) => range.first <= first && last <= range.last)) return;
  missed.set([first, last]);
  throw new RangeError('it has not been fetched');
}

export function openBytes(from: ByteSource | SparseFile | Uint8Array): ByteReader {
  const isSparse = typeof from === 'object' && 'present' in from;
  const source = isSparse ? from.path : from;
  const text = isUint8Array(source)
    ? source
    : new Uint8Array(typeof source === 'string' ? new ArrayBuffer(0) : source);
  const file = typeof source === 'string' ? openSync(source, 'r') : undefined;
  const size = file === undefined ? text.length : fstatSync(file).size;
  const copy = (into: Uint8Array, at: number): number => {
    if (isSparse) requirePresent(from, at, Math.min(at + into.length, size));
    if (file !== undefined) return readInto(file, into, at);
    const chunk = text.subarray(at, at + into.length);
    into.set(chunk);
    return chunk.length;
  };
  const read = (at: number, length: number) => {
    const bytes = Buffer.alloc(Math.max(0, Math.min(length, size - at)));
    return bytes.subarray(0, copy(bytes, at));
  };
  return { size, copy, read, close: () => file !== undefined && closeSync(file) };
}

export function withBytes<R>(source: ByteSource | SparseFile, use: (bytes: ByteReader) => R): R {
  const bytes = openBytes(source);
  try {
    return use(bytes);
  } finally {
    bytes.close();
  }
}

/** The first bytes of a file, or fewer if it ends before. */
export const readFirstBytes = (source: ByteSource, length: number): Buffer =>
  withBytes(source, ({ read }) => read(0, length));

/** @throws RangeError if the file ends before `length` bytes are read */
export function readExactly(
  { read }: Pick<ByteReader, 'read'>,
  at: number,
  length: number,
): Buffer {
  const bytes = read(at, length);
  if (bytes.length < length) throw new RangeError('it is truncated');
  return bytes;
}

export const READ_CHUNK_BYTES = 256 * 1024;

/** `openBytes` for many short reads: a file that fits in one chunk is read at once. */
export function openBuffered(from: ByteSource | SparseFile): ByteReader {
  const file = openBytes(from);
  if (typeof from !== 'string' || file.size > READ_CHUNK_BYTES) return file;
  try {
    const bytes = file.read(0, file.size);
    return { ...openBytes(bytes), view: (at, length) => bytes.subarray(at, at + length) };
  } finally {
    file.close();
  }
}

/** Yields the bytes [first, last) in chunks. */
export function* readChunks(
  bytes: ByteReader,
  first = 0,
  last = bytes.size,
): Generator<Buffer, undefined> {
  for (let at = first; at < last; at += READ_CHUNK_BYTES) {
    yield readExactly(bytes, at, Math.min(READ_CHUNK_BYTES, last - at));
  }
}
