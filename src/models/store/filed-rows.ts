// Reads the tensors of a saved model from its files, either whole or a few rows at a time on demand. Reading on demand
// lets a 100 MB process serve a 10 GB model. Each block of rows has a hash, which is checked before any row of the
// block is used.
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { Range } from '../../base/ranges.ts';
import { openFirst, readAt, readHead, type OpenFile } from './safetensors.ts';
import { broken, sizeOf } from './tensors.ts';
import type { ModelCard, Part } from './card.ts';
import type { Tensor, FiledRows } from '../core/model.ts';
import { arrivingName, isLeftover, weightsName } from './model-folder.ts';

/** A tensor whose values are in files. */
export type FiledTensor = Tensor & { readonly files: readonly FiledRows[] };

/** Size of a hashed block. It is small enough that reading a whole block for one row is cheap. */
const blockBytes = 2 ** 18;
export const hashBytes = 32;

/** Rows in a block. */
export const blockRows = (rowBytes: number): number =>
  Math.max(1, Math.floor(blockBytes / Math.max(1, rowBytes)));

export const hashOf = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest();

/** Cache of readers, keyed by a tensor's files, so that a service verifies each block only once. */
const readers = new WeakMap<FiledTensor['files'], ReturnType<typeof readerOf>>();

/** Reads rows of a tensor. @throws ERR_CHECKPOINT if the rows differ from what was saved */
export function openRows(tensor: FiledTensor) {
  const reader = readers.get(tensor.files) ?? readerOf(tensor);
  readers.set(tensor.files, reader);
  return reader;
}

function readerOf({ name, files, ...tensor }: FiledTensor) {
  const { rows, rowBytes } = sizeOf(tensor);
  const step = blockRows(rowBytes);
  const isRight = new Uint8Array(Math.ceil(rows / step));
  let [held, last] = [-1, -1];
  let block: Uint8Array<ArrayBuffer> | undefined;
  const fileOf = (row: number) => files.find(({ last: end }) => row < end)!;
  const read = (row: number, count: number, into?: Uint8Array<ArrayBuffer>) => {
    const { file, at, first } = fileOf(row);
    const bytes = readAt(file, at + (row - first) * rowBytes, count * rowBytes, into);
    if (bytes.length < count * rowBytes) throw broken(file.path, `tensor "${name}" is cut off`);
    return bytes;
  };
  /** Reads a block, and verifies its hash on the first read. */
  const readBlock = (number: number) => {
    block ??= new Uint8Array(Math.min(step, rows) * rowBytes);
    if (number === held) return block;
    held = -1;
    const from = number * step;
    const bytes = read(from, Math.min(step, rows - from), block);
    const { file, first, hashes } = fileOf(from);
    const at = (number - first / step) * hashBytes;
    const isAsSaved = () => hashOf(bytes).equals(hashes!.subarray(at, at + hashBytes));
    if (isRight[number] === 0 && hashes && !isAsSaved()) {
      throw broken(file.path, `rows of "${name}" from ${from} on are not those that were saved`);
    }
    isRight[number] = 1;
    held = number;
    return block;
  };
  return {
    /** Reads rows to the start of `into`, or into a new array. */
    readRows({ first, last: end }: Range, into?: Uint8Array): Uint8Array {
      const whole = into ?? new Uint8Array((end - first) * rowBytes);
      for (let row = first; row < end;) {
        const number = Math.floor(row / step);
        const to = Math.min(end, (number + 1) * step);
        const from = (row - number * step) * rowBytes;
        // Once a block is verified, only the requested rows are read from it.
        const isKnown = isRight[number] === 1 && number !== held;
        const bytes = isKnown
          ? read(row, to - row)
          : readBlock(number).subarray(from, from + (to - row) * rowBytes);
        whole.set(bytes, (row - first) * rowBytes);
        row = to;
      }
      return whole;
    },
    /** A copy of one row. Sequential access reads a whole block at once. */
    readRow(row: number): Uint8Array<ArrayBuffer> {
      const number = Math.floor(row / step);
      const follows = row === last + 1;
      last = row;
      if (isRight[number] === 1 && number !== held && !follows) return read(row, 1);
      const from = (row - number * step) * rowBytes;
      return readBlock(number).slice(from, from + rowBytes);
    },
  };
}

/** Copies a tensor from its files, and yields after each block. */
export function* copyRows(tensor: FiledTensor, into: Uint8Array): Generator<void, void> {
  const { readRows } = openRows(tensor);
  const { rows, rowBytes } = sizeOf(tensor);
  const step = blockRows(rowBytes);
  for (let first = 0; first < rows; first += step) {
    readRows({ first, last: Math.min(rows, first + step) }, into.subarray(first * rowBytes));
    yield;
  }
}

/** Header key for the first row of each tensor in a part. The name comes from torch.distributed.checkpoint. */
export const placesKey = 'DCP_SHARDING_INFO';
type Places = Readonly<Record<string, { readonly saved_offsets: readonly number[] }>>;

/** Opens a part file, and finds which rows of each tensor it holds. @throws ERR_CHECKPOINT */
function openPart(directory: string, { file: name, bytes, sha256 }: Part) {
  const path = join(directory, name);
  if (!isLeftover(name)) throw broken(path, 'no part has such a name');
  const file = openFirst([path]);
  if (file.size !== bytes) throw broken(path, `it must have ${bytes} bytes, and has ${file.size}`);
  const hashes = Buffer.from(sha256, 'base64');
  const head = readHead(file);
  if (!hashOf(head.bytes).equals(hashes.subarray(0, hashBytes))) {
    throw broken(path, 'its header is not the one that was saved');
  }
  const { __metadata__: notes } = JSON.parse(head.text) as { __metadata__: Record<string, string> };
  const places = JSON.parse(notes[placesKey]!) as Places;
  let at = hashBytes;
  const tensors = head.tensors.map(({ from, ...entry }) => {
    const [first = 0] = places[entry.name]!.saved_offsets;
    const { rows: count, rowBytes } = sizeOf(entry);
    const begin = at;
    at += hashBytes * Math.ceil(count / blockRows(rowBytes));
    const rows = { file, at: from, first, last: first + count };
    return { ...entry, rows: { ...rows, hashes: hashes.subarray(begin, at) } };
  });
  return { file, tensors };
}

type Opened = { readonly files: readonly OpenFile[]; readonly tensors: readonly FiledTensor[] };

function openParts(directory: string, parts: readonly Part[]): Opened {
  const found = new Map<string, FiledTensor & { readonly files: FiledRows[] }>();
  const files = parts.map((part) => {
    const { file, tensors } = openPart(directory, part);
    for (const { name, type, shape, rows } of tensors) {
      const known = found.get(name) ?? { name, type, shape, at: 0, files: [] };
      found.set(name, known);
      known.files.push(rows);
    }
    return file;
  });
  const tensors = [...found.values()].map((tensor) => {
    const { last } = tensor.files.sort((a, b) => a.first - b.first).at(-1)!;
    return { ...tensor, shape: tensor.shape.map((size, i) => (i === 0 ? last : size)) };
  });
  return { files, tensors };
}

/** Opens the tensors of the model in a folder without loading their values. @throws ERR_CHECKPOINT */
export function openTensors(
  directory: string,
  { parts, modelHash }: Pick<ModelCard, 'parts' | 'modelHash'>,
): Opened {
  if (parts !== undefined) return openParts(directory, parts);
  const paths = [arrivingName(modelHash), weightsName].map((name) => join(directory, name));
  const file = openFirst(paths);
  const tensors = readHead(file).tensors.map(({ name, type, shape, from }) => {
    const { rows } = sizeOf({ type, shape });
    return { name, type, shape, at: 0, files: [{ file, at: from, first: 0, last: rows }] };
  });
  return { files: [file], tensors };
}
