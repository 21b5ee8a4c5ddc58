// Reads a model's tensors as bytes, one range of rows at a time. The rows may all be on rank 0, or be distributed
// over the hosts. Hosts that save a model together ask for the same ranges in the same order.
//
//   rank 0     rows 0 … 4 ─┐
//   rank 1     rows 5 … 9 ─┴─▶ gatherTensorRows(rows 3 … 6) ─▶ rank 0
import { assert } from '../../base/assert.ts';
import { copyBytes } from '../../base/copy.ts';
import { freeBuffer } from '../../base/free.ts';
import { limits } from '../../base/limits.ts';
import type { Range } from '../../base/ranges.ts';
import { singleHostComm } from '../../base/collective.ts';
import { tensorSize, tensorTypes, type TensorValues } from './tensors.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { getTensorReader } from '#node/models/store/on-disk-rows';
import type { Tensor, TrainedModel } from '../core/model.ts';
import type { HostGroup } from './host-group.ts';
import { runToCompletion, type Steps } from '../../base/steps.ts';

/** True if a tensor may be distributed over hosts, so that none has all of its rows. */
export const isShardedTensor = ({ own, isScattered = false }: Tensor) =>
  own !== undefined || isScattered;

/** True if the model is distributed over the hosts of a job, which then save it together. */
export const isShardedModel = ({ tensors }: TrainedModel): boolean => tensors.some(isShardedTensor);

/** Ranges of rows that are saved or sent at a time. */
export function* iterateWindows(tensor: Tensor): Generator<Range> {
  const { rows, rowBytes } = tensorSize(tensor);
  const maxRows = Math.max(1, Math.floor(limits.saveBatchBytes / Math.max(1, rowBytes)));
  for (let first = 0; first < rows; first += maxRows) {
    yield { first, last: Math.min(rows, first + maxRows) };
  }
}

/** Consecutive bytes of some rows: rows from `first` on, or the rows in `list`. */
export type RowBytes = {
  readonly first: number;
  readonly list?: Int32Array | undefined;
  readonly bytes: Uint8Array;
};

/** The rows of [first, last) that are on this host. */
export function readLocalRows({ u8 }: Arena, tensor: Tensor, { first, last }: Range): RowBytes {
  const { own = { first: 0, last }, lay, files } = tensor;
  if (files)
    return { first, bytes: getTensorReader({ ...tensor, files }).readRows({ first, last }) };
  const { rowBytes } = tensorSize(tensor);
  const local = { first: Math.max(first, own.first), last: Math.min(last, own.last) };
  const count = Math.max(0, local.last - local.first);
  const gathered =
    count > 0 && lay ? lay(local) : { at: tensor.at + (local.first - own.first) * rowBytes };
  const { list } = gathered;
  const bytes = u8.subarray(gathered.at, gathered.at + (list?.length ?? count) * rowBytes);
  return { first: local.first, list, bytes };
}

/** The rows [first, last) in their order, from the parts of all hosts. */
export function assembleRows(
  parts: readonly RowBytes[],
  tensor: Tensor,
  { first, last }: Range,
): Uint8Array {
  const { rowBytes } = tensorSize(tensor);
  const out = new Uint8Array((last - first) * rowBytes);
  const totalBytes = parts.reduce((sum, { bytes }) => sum + bytes.length, 0);
  assert(totalBytes === out.length, `each row of "${tensor.name}" is on one host`);
  for (const { first: from, list, bytes } of parts) {
    if (list === undefined && bytes.length > 0) copyBytes(bytes, out, (from - first) * rowBytes);
    if (list !== undefined) scatterRows(out, list, { bytes, first, width: rowBytes / 4 });
  }
  return out;
}

/** The rows of a range that is wholly on this host. Scattered ones are copied: predictions use the buffer of their `lay` too. */
export function orderLocalRows(local: RowBytes, tensor: Tensor, range: Range): Uint8Array {
  const isWhole = local.bytes.length === (range.last - range.first) * tensorSize(tensor).rowBytes;
  return isWhole && !tensor.isScattered ? local.bytes : assembleRows([local], tensor, range);
}

/** Minimum row length, in 4-byte words, for copying with `set`. A plain loop is faster for shorter rows. */
const setWords = 32;

/** Scatters rows of `width` words to the row indices in `list`. */
function scatterRows(
  out: Uint8Array,
  list: Int32Array,
  { bytes, first, width }: Pick<RowBytes, 'bytes' | 'first'> & { readonly width: number },
): void {
  const from = new Uint32Array(bytes.buffer, bytes.byteOffset, bytes.length / 4);
  const to = new Uint32Array(out.buffer);
  for (let i = 0, at = 0; i < list.length; i++, at += width) {
    const offset = (list[i]! - first) * width;
    if (width >= setWords) to.set(from.subarray(at, at + width), offset);
    else for (let k = 0; k < width; k++) to[offset + k] = from[at + k]!;
  }
}

/** Yields all rows of a tensor on rank 0, a range at a time. Each is valid until the next is asked for. */
export async function* streamTensor(group: HostGroup, tensor: Tensor): AsyncGenerator<Uint8Array> {
  const { gatherTensorRows } =
    group.comm === singleHostComm
      ? { gatherTensorRows: undefined }
      : await import('../core/save/exchange.ts');
  for (const window of iterateWindows(tensor)) {
    const bytes = gatherTensorRows
      ? await gatherTensorRows(group, tensor, window)
      : orderLocalRows(readLocalRows(group.arena, tensor, window), tensor, window);
    yield bytes;
    freeBuffer(bytes);
  }
}

/** Addresses of all rows of a tensor on this host, as ranges of consecutive rows. */
export function* iterateRowRuns(tensor: Tensor): Generator<Range & { readonly at: number }> {
  const { lay } = tensor;
  if (lay === undefined) yield { first: 0, last: tensorSize(tensor).rows, at: tensor.at };
  else for (const rows of iterateWindows(tensor)) yield { at: lay(rows).at, ...rows };
}

/** A copy of a tensor that is on this host. */
export const copyTensor = (arena: Arena, tensor: Tensor): TensorValues =>
  runToCompletion(copyTensorInSteps(arena, tensor));

export function* copyTensorInSteps(arena: Arena, tensor: Tensor): Steps<TensorValues> {
  const { rows, rowBytes } = tensorSize(tensor);
  const out = new Uint8Array(rows * rowBytes);
  for (const window of iterateWindows(tensor)) {
    const bytes = assembleRows([readLocalRows(arena, tensor, window)], tensor, window);
    out.set(bytes, window.first * rowBytes);
    freeBuffer(bytes);
    yield;
  }
  return new tensorTypes[tensor.type ?? 'F32'](out.buffer);
}
