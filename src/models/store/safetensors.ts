// The safetensors format: named arrays in one file.
//
//   u64 header length │ header: JSON {name: {dtype, shape, data_offsets}} │ values, little-endian
//
// Written in the order given, keys sorted inside an entry, so equal tensors make equal bytes.
import { createHash } from 'node:crypto';
import { closeSync, fstatSync, openSync, statSync } from 'node:fs';
import { isError, isInt32Array, isUint8Array } from '../../base/built-ins.ts';
import { SystemError } from '../../base/errors.ts';
import {
  corruptFileError,
  readHeader,
  tensorTypes,
  type NamedTensor,
  type TensorType,
} from './tensors.ts';
import { readInto } from '../../base/files/bytes.ts';

function getTensorType({ values }: NamedTensor): TensorType {
  if (isUint8Array(values)) return 'U8';
  return isInt32Array(values) ? 'I32' : 'F32';
}

/** A tensor that is written while its values arrive, some bytes at a time. */
export type StreamedTensor = Pick<NamedTensor, 'name' | 'shape'> & {
  readonly type: TensorType;
  readonly chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
};

/** Bytes of one write: large enough to be fast, small enough not to block the event loop for long. */
const chunkBytes = 1 << 20;
const headerBytesMax = 100 << 20;

/** `notes`: strings for the header's `__metadata__`. */
export function encodeSafetensorsHeader(
  tensors: readonly Omit<StreamedTensor, 'chunks'>[],
  notes?: Readonly<Record<string, string>>,
): Buffer {
  let at = 0;
  const entries = tensors.map(({ name, shape, type: dtype }) => {
    const bytes = shape.reduce((all, size) => all * size, tensorTypes[dtype].BYTES_PER_ELEMENT);
    const data_offsets = [at, at + bytes];
    at += bytes;
    return [name, { data_offsets, dtype, shape }] as const;
  });
  const head = { ...(notes && { __metadata__: notes }), ...Object.fromEntries(entries) };
  const text = Buffer.from(JSON.stringify(head));
  const padded = Buffer.alloc(Math.ceil((text.length + 8) / 8) * 8, ' ');
  padded.writeBigUInt64LE(BigInt(padded.length - 8), 0);
  text.copy(padded, 8);
  return padded;
}

function* iterateChunks({ values }: NamedTensor): Generator<Uint8Array> {
  const bytes = new Uint8Array(values.buffer, values.byteOffset, values.byteLength);
  for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.slice(at, at + chunkBytes);
}

/** A tensor whose values are in memory. */
export const toStreamedTensor = (tensor: NamedTensor): StreamedTensor => ({
  name: tensor.name,
  shape: tensor.shape,
  type: getTensorType(tensor),
  chunks: iterateChunks(tensor),
});

/** A SHA-256 in hexadecimal. A chunk must not change until its `update` has ended. */
export type Hasher = {
  update(chunk: Uint8Array): unknown;
  digest(): string | Promise<string>;
};

function createHasher(): Hasher {
  const hash = createHash('sha256');
  return { update: (chunk) => hash.update(chunk), digest: () => hash.digest('hex') };
}

/** Writes `tensors` to `file`; returns the SHA-256 of the bytes. */
export async function writeSafetensors(
  file: { write(chunk: Uint8Array): Promise<void> },
  tensors: readonly StreamedTensor[],
  hasher = createHasher(),
): Promise<string> {
  const write = async (chunk: Uint8Array) => {
    // Both end before a failure is passed on, so the hasher is idle afterwards.
    for (const done of await Promise.allSettled([file.write(chunk), hasher.update(chunk)]))
      if (done.status === 'rejected') throw done.reason;
  };
  await write(encodeSafetensorsHeader(tensors));
  for (const { chunks } of tensors) for await (const chunk of chunks) await write(chunk);
  return hasher.digest();
}

/** The metadata of a file that a write changes. */
export type FileStamp = {
  readonly size: number;
  readonly mtimeMs: number;
  readonly ctimeMs: number;
};

/** A file that is open for all threads of the process, with its stamp at that time. */
export type OpenFile = FileStamp & { readonly path: string; readonly fd: number };

/** The file's present stamp, if it may have been written since `known`; otherwise undefined. */
export function detectChange({ fd }: OpenFile, known: FileStamp): FileStamp | undefined {
  const { size, mtimeMs, ctimeMs, nlink } = fstatSync(fd);
  // `cp -p` sets the modification time, but cannot set ctime. Removing or replacing the file changes only ctime.
  const isSame = size === known.size && mtimeMs === known.mtimeMs;
  return isSame && (ctimeMs === known.ctimeMs || nlink === 0)
    ? undefined
    : { size, mtimeMs, ctimeMs };
}

function unreadableError(path: string, cause: unknown): SystemError {
  if (cause instanceof SystemError) return cause;
  const why = isError(cause) ? cause.message : String(cause);
  return new SystemError('ERR_CHECKPOINT', `${path}: cannot be read: ${why}`, { cause });
}

/** Closes a file that is still open when its object is garbage-collected. */
const finalizer = new FinalizationRegistry<number>((fd) => closeSync(fd));

/** Opens the first existing file of `paths`. @throws ERR_CHECKPOINT if none exists, or it is a folder or a pipe */
export function openFirst(paths: readonly string[]): OpenFile {
  let why: unknown;
  for (const path of paths) {
    try {
      // Opening a pipe without a writer would block.
      if (!statSync(path).isFile()) throw corruptFileError(path, 'not a regular file');
      const fd = openSync(path, 'r');
      const { size, mtimeMs, ctimeMs } = fstatSync(fd);
      const file = { path, fd, size, mtimeMs, ctimeMs };
      finalizer.register(file, file.fd, file);
      return file;
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw unreadableError(path, cause);
      why = cause;
    }
  }
  throw unreadableError(paths.at(-1) ?? '', why);
}

export function closeFile(file: OpenFile): void {
  finalizer.unregister(file);
  closeSync(file.fd);
}

/** Reads `bytes` bytes, or fewer at the end of the file. `into`: an optional buffer to reuse. */
export function readAt(
  { path, fd }: OpenFile,
  at: number,
  bytes: number,
  into = new Uint8Array(bytes),
): Uint8Array<ArrayBuffer> {
  const target = into.subarray(0, bytes);
  try {
    return target.subarray(0, readInto(fd, target, at));
  } catch (cause) {
    throw unreadableError(path, cause);
  }
}

/** SHA-256 of a file, in steps. */
export function* hashFile(file: OpenFile): Generator<void, string> {
  const hash = createHash('sha256');
  const chunk = new Uint8Array(Math.min(file.size, chunkBytes));
  for (let at = 0; at < file.size; at += chunkBytes) {
    hash.update(readAt(file, at, chunk.length, chunk));
    yield;
  }
  return hash.digest('hex');
}

/** The header of a file: its bytes, its text, and its tensors, whose values begin at byte `from`. @throws ERR_CHECKPOINT */
export function readFileHeader(file: OpenFile) {
  const { path, size } = file;
  const prefix = readAt(file, 0, 8);
  if (prefix.length < 8) throw corruptFileError(path, 'shorter than its length field');
  const length = Number(Buffer.from(prefix).readBigUInt64LE(0));
  if (length > Math.min(size - 8, headerBytesMax))
    throw corruptFileError(path, 'header longer than file');
  const bytes = readAt(file, 0, 8 + length);
  const text = Buffer.from(bytes.subarray(8)).toString('utf8');
  const entries = readHeader(path, text, size - bytes.length);
  return {
    bytes,
    text,
    tensors: entries.map((entry) => ({ ...entry, from: bytes.length + entry.from })),
  };
}
