// Reads the tensors of a saved model from its files, either whole or a few rows at a time on demand. Reading on demand
// lets a 100 MB process serve a 10 GB model. Each block of rows has a hash, which is checked before any row of the
// block is used. If a file is written to while it is open, its content is checked again.
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import type { Range } from '../../base/ranges.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import {
  closeFile,
  detectChange,
  hashFile,
  openFirst,
  readAt,
  readFileHeader,
  type FileStamp,
  type OpenFile,
} from './safetensors.ts';
import { corruptFileError, tensorBytes, tensorSize } from './tensors.ts';
import type { ModelCard, WeightsPart } from './card.ts';
import type { Tensor, OnDiskRows } from '../core/model.ts';
import { pendingWeightsName, isLeftover, weightsName } from './model-folder.ts';

export type OnDiskTensor = Tensor & { readonly files: readonly OnDiskRows[] };

/** Size of a hashed block. It is small enough that reading a whole block for one row is cheap. */
const blockBytes = 2 ** 18;
export const hashBytes = 32;

export const rowsPerBlock = (rowBytes: number): number =>
  Math.max(1, Math.floor(blockBytes / Math.max(1, rowBytes)));

export const sha256Digest = (bytes: Uint8Array): Buffer =>
  createHash('sha256').update(bytes).digest();

/** Cache of readers, keyed by a tensor's files, so that a service verifies each block only once. */
const readers = new WeakMap<OnDiskTensor['files'], ReturnType<typeof createTensorReader>>();

/** Reads rows of a tensor. @throws ERR_CHECKPOINT if the rows differ from what was saved */
export function getTensorReader(tensor: OnDiskTensor) {
  const reader = readers.get(tensor.files) ?? createTensorReader(tensor);
  readers.set(tensor.files, reader);
  return reader;
}

/** For each open file: its stamp when it was last checked, and whether it then had the saved content. */
const checks = new WeakMap<OpenFile, FileStamp & { readonly isIntact: boolean }>();

function hasHash(file: OpenFile, hash: string): boolean {
  const hashing = hashFile(file);
  for (let step = hashing.next(); ; step = hashing.next())
    if (step.done) return step.value === hash;
}

/**
 * Call it after a read. Returns the file's stamp, which is a new object whenever the file has changed. A file with one
 * hash is then hashed again. @throws ERR_CHECKPOINT if that hash differs
 */
function checkFile({ file, fileHash }: OnDiskRows): FileStamp {
  const changed = detectChange(file, checks.get(file) ?? file);
  if (changed) checks.set(file, { ...changed, isIntact: !fileHash || hasHash(file, fileHash) });
  const check = checks.get(file);
  if (check?.isIntact !== false) return check ?? file;
  const rule = `${file.path} was overwritten after the model was loaded`;
  const remedy = 'load it again; to replace a model in use, save it there or rename its folder';
  throw new SystemError('ERR_CHECKPOINT', `${rule}\n${remedy}`);
}

function createTensorReader({ name, files, ...tensor }: OnDiskTensor) {
  const { rows, rowBytes } = tensorSize(tensor);
  const step = rowsPerBlock(rowBytes);
  /** By block: the stamp of its file when the block was verified. */
  const verified = Array.from<FileStamp | undefined>({ length: Math.ceil(rows / step) });
  let [cachedBlock, last] = [-1, -1];
  let block: Uint8Array<ArrayBuffer> | undefined;
  const findFile = (row: number) => files.find(({ last: end }) => row < end)!;
  const read = (row: number, count: number, into?: Uint8Array<ArrayBuffer>) => {
    const source = findFile(row);
    const { file, at, first } = source;
    const bytes = readAt(file, at + (row - first) * rowBytes, count * rowBytes, into);
    const stamp = checkFile(source);
    if (bytes.length < count * rowBytes)
      throw corruptFileError(file.path, `tensor "${name}" is truncated`);
    return { bytes, stamp };
  };
  /** Reads rows of a verified block, but not the whole block. Undefined if it is not verified, or has changed since. */
  const readDirectly = (number: number, row: number, count: number) => {
    if (verified[number] === undefined || number === cachedBlock) return undefined;
    const { bytes, stamp } = read(row, count);
    return stamp === verified[number] ? bytes : undefined;
  };
  /** Reads a block, and verifies its hash on the first read. */
  const readBlock = (number: number) => {
    block ??= new Uint8Array(Math.min(step, rows) * rowBytes);
    if (number === cachedBlock) return block;
    cachedBlock = -1;
    const from = number * step;
    const { bytes, stamp } = read(from, Math.min(step, rows - from), block);
    const { file, first, hashes } = findFile(from);
    const at = (number - first / step) * hashBytes;
    const hashMatches = () => sha256Digest(bytes).equals(hashes!.subarray(at, at + hashBytes));
    if (verified[number] !== stamp && hashes && !hashMatches()) {
      throw corruptFileError(
        file.path,
        `rows of "${name}" from ${from} on differ from those that were saved`,
      );
    }
    verified[number] = stamp;
    cachedBlock = number;
    return block;
  };
  return {
    /** Reads rows to the start of `into`, or into a new array. */
    readRows({ first, last: end }: Range, into?: Uint8Array): Uint8Array {
      const out = into ?? new Uint8Array((end - first) * rowBytes);
      for (let row = first; row < end;) {
        const number = Math.floor(row / step);
        const to = Math.min(end, (number + 1) * step);
        const from = (row - number * step) * rowBytes;
        const bytes =
          readDirectly(number, row, to - row) ??
          readBlock(number).subarray(from, from + (to - row) * rowBytes);
        out.set(bytes, (row - first) * rowBytes);
        row = to;
      }
      return out;
    },
    /** A copy of one row. Sequential access reads a whole block at once. */
    readRow(row: number): Uint8Array<ArrayBuffer> {
      const number = Math.floor(row / step);
      const follows = row === last + 1;
      last = row;
      const direct = follows ? undefined : readDirectly(number, row, 1);
      const from = (row - number * step) * rowBytes;
      return direct ?? readBlock(number).slice(from, from + rowBytes);
    },
  };
}

/** Copies a tensor from its files, and yields after each block. */
export function* copyRows(tensor: OnDiskTensor, into: Uint8Array): Generator<void, void> {
  const { readRows } = getTensorReader(tensor);
  const { rows, rowBytes } = tensorSize(tensor);
  const step = rowsPerBlock(rowBytes);
  for (let first = 0; first < rows; first += step) {
    readRows({ first, last: Math.min(rows, first + step) }, into.subarray(first * rowBytes));
    yield;
  }
}

/** Copies a tensor from its files into the arena. */
export function* loadTensor(arena: Arena, tensor: OnDiskTensor): Generator<void, Tensor> {
  const { files: _, ...named } = tensor;
  const bytes = tensorBytes(tensor);
  // Kernels read texts 8 bytes at a time, so the memory after the tensor must be readable.
  const at = arena.allocate(bytes + 8);
  yield* copyRows(tensor, arena.u8.subarray(at, at + bytes));
  return { ...named, at };
}

/** Header key for the first row of each tensor in a part. The name comes from torch.distributed.checkpoint. */
export const shardingInfoKey = 'DCP_SHARDING_INFO';
type ShardingInfo = Readonly<Record<string, { readonly saved_offsets: readonly number[] }>>;

/** Opens a part file, and finds which rows of each tensor it holds. @throws ERR_CHECKPOINT */
function openPart(
  directory: string,
  { file: name, bytes, sha256 }: WeightsPart,
  open: typeof openFirst,
) {
  const path = join(directory, name);
  if (!isLeftover(name)) throw corruptFileError(path, 'no part has such a name');
  const file = open([path]);
  if (file.size !== bytes)
    throw corruptFileError(path, `it must have ${bytes} bytes, and has ${file.size}`);
  const hashes = Buffer.from(sha256, 'base64');
  const head = readFileHeader(file);
  if (!sha256Digest(head.bytes).equals(hashes.subarray(0, hashBytes))) {
    throw corruptFileError(path, 'its header is not the one that was saved');
  }
  const { __metadata__: notes } = JSON.parse(head.text) as { __metadata__: Record<string, string> };
  const shardingInfo = JSON.parse(notes[shardingInfoKey]!) as ShardingInfo;
  let at = hashBytes;
  const tensors = head.tensors.map(({ from, ...entry }) => {
    const [first = 0] = shardingInfo[entry.name]!.saved_offsets;
    const { rows: count, rowBytes } = tensorSize(entry);
    const begin = at;
    at += hashBytes * Math.ceil(count / rowsPerBlock(rowBytes));
    const rows = { file, at: from, first, last: first + count };
    return { ...entry, rows: { ...rows, hashes: hashes.subarray(begin, at) } };
  });
  return { file, tensors };
}

type OpenTensors = {
  readonly files: readonly OpenFile[];
  readonly tensors: readonly OnDiskTensor[];
};

function openParts(
  directory: string,
  parts: readonly WeightsPart[],
  open: typeof openFirst,
): OpenTensors {
  const byName = new Map<string, OnDiskTensor & { readonly files: OnDiskRows[] }>();
  const files = parts.map((part) => {
    const { file, tensors } = openPart(directory, part, open);
    for (const { name, type, shape, rows } of tensors) {
      const tensor = byName.get(name) ?? { name, type, shape, at: 0, files: [] };
      byName.set(name, tensor);
      tensor.files.push(rows);
    }
    return file;
  });
  const tensors = [...byName.values()].map((tensor) => {
    const { last } = tensor.files.sort((a, b) => a.first - b.first).at(-1)!;
    return { ...tensor, shape: tensor.shape.map((size, i) => (i === 0 ? last : size)) };
  });
  return { files, tensors };
}

function openWhole(directory: string, modelHash: string, open: typeof openFirst): OpenTensors {
  const paths = [pendingWeightsName(modelHash), weightsName].map((name) => join(directory, name));
  const file = open(paths);
  const tensors = readFileHeader(file).tensors.map(({ name, type, shape, from }) => {
    const { rows } = tensorSize({ type, shape });
    return {
      name,
      type,
      shape,
      at: 0,
      files: [{ file, at: from, first: 0, last: rows, fileHash: modelHash }],
    };
  });
  return { files: [file], tensors };
}

/** Opens the tensors of the model in a folder without loading their values. @throws ERR_CHECKPOINT */
export function openTensors(
  directory: string,
  { parts, modelHash }: Pick<ModelCard, 'parts' | 'modelHash'>,
): OpenTensors {
  const opened: OpenFile[] = [];
  const open: typeof openFirst = (paths) => {
    const file = openFirst(paths);
    opened.push(file);
    return file;
  };
  try {
    return parts ? openParts(directory, parts, open) : openWhole(directory, modelHash, open);
  } catch (error) {
    // On Windows an open file would keep its folder from being removed.
    opened.forEach(closeFile);
    throw error;
  }
}
