// Reads a model's tensors as bytes, one range of rows at a time. The rows may all be on rank 0, or be distributed
// over the hosts. Hosts that save a model together ask for the same ranges in the same order.
//
//   rank 0     rows 0 … 4 ─┐
//   rank 1     rows 5 … 9 ─┴─▶ collectRows(rows 3 … 6) ─▶ rank 0
import { assert } from '../../base/assert.ts';
import { free } from '../../base/free.ts';
import { limits } from '../../base/limits.ts';
import type { Range } from '../../base/ranges.ts';
import { alone } from '../../base/together.ts';
import { sizeOf, tensorTypes, type TensorValues } from './tensors.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { openRows } from './filed-rows.ts';
import type { Tensor, TrainedModel } from '../core/model.ts';
import type { Crew } from './crew.ts';

/** True if a tensor may be distributed over hosts, so that none has all of its rows. */
export const isShared = ({ own, lay }: Tensor) => own !== undefined || lay !== undefined;

/** True if the model is distributed over the hosts of a job, which then save it together. */
export const isSpread = ({ tensors }: TrainedModel): boolean => tensors.some(isShared);

/** Ranges of rows that are saved or sent at a time. */
export function* windowsOf(tensor: Tensor): Generator<Range> {
  const { rows, rowBytes } = sizeOf(tensor);
  const most = Math.max(1, Math.floor(limits.savedBytes / Math.max(1, rowBytes)));
  for (let first = 0; first < rows; first += most) {
    yield { first, last: Math.min(rows, first + most) };
  }
}

/** Consecutive bytes of some rows: rows from `first` on, or the rows in `list`. */
export type Rows = {
  readonly first: number;
  readonly list?: Int32Array | undefined;
  readonly bytes: Uint8Array;
};

/** The rows of [first, last) that are on this host. */
export function rowsHere({ u8 }: Arena, tensor: Tensor, { first, last }: Range): Rows {
  const { own = { first: 0, last }, lay, files } = tensor;
  if (files) return { first, bytes: openRows({ ...tensor, files }).readRows({ first, last }) };
  const { rowBytes } = sizeOf(tensor);
  const here = { first: Math.max(first, own.first), last: Math.min(last, own.last) };
  const count = Math.max(0, here.last - here.first);
  const laid =
    count > 0 && lay ? lay(here) : { at: tensor.at + (here.first - own.first) * rowBytes };
  const { list } = laid;
  const bytes = u8.subarray(laid.at, laid.at + (list?.length ?? count) * rowBytes);
  return { first: here.first, list, bytes };
}

/** The rows [first, last) in their order, from the pieces of all hosts. */
export function joined(found: readonly Rows[], tensor: Tensor, { first, last }: Range): Uint8Array {
  const { rowBytes } = sizeOf(tensor);
  const whole = new Uint8Array((last - first) * rowBytes);
  const bytesFound = found.reduce((sum, { bytes }) => sum + bytes.length, 0);
  assert(bytesFound === whole.length, `each row of "${tensor.name}" is on one host`);
  for (const { first: from, list, bytes } of found) {
    if (list === undefined && bytes.length > 0) whole.set(bytes, (from - first) * rowBytes);
    if (list !== undefined) placeRows(whole, list, { bytes, first, width: rowBytes / 4 });
  }
  return whole;
}

/** Minimum row length, in 4-byte words, for copying with `set`. A plain loop is faster for shorter rows. */
const setWords = 32;

/** Scatters rows of `width` words to the row indices in `list`. */
function placeRows(
  whole: Uint8Array,
  list: Int32Array,
  { bytes, first, width }: Pick<Rows, 'bytes' | 'first'> & { readonly width: number },
): void {
  const from = new Uint32Array(bytes.buffer, bytes.byteOffset, bytes.length / 4);
  const to = new Uint32Array(whole.buffer);
  for (let i = 0, at = 0; i < list.length; i++, at += width) {
    const place = (list[i]! - first) * width;
    if (width >= setWords) to.set(from.subarray(at, at + width), place);
    else for (let k = 0; k < width; k++) to[place + k] = from[at + k]!;
  }
}

/** Yields all rows of a tensor on rank 0, a range at a time. Each is valid until the next is asked for. */
export async function* collected(crew: Crew, tensor: Tensor): AsyncGenerator<Uint8Array> {
  const { collectRows } =
    crew.talk === alone ? { collectRows: undefined } : await import('../core/exchange.ts');
  for (const window of windowsOf(tensor)) {
    const bytes = collectRows
      ? await collectRows(crew, tensor, window)
      : joined([rowsHere(crew.arena, tensor, window)], tensor, window);
    yield bytes;
    free(bytes);
  }
}

/** Addresses of all rows of a tensor on this host, as ranges of consecutive rows. */
export function* runsOf(tensor: Tensor): Generator<Range & { readonly at: number }> {
  const { lay } = tensor;
  if (lay === undefined) yield { first: 0, last: sizeOf(tensor).rows, at: tensor.at };
  else for (const rows of windowsOf(tensor)) yield { at: lay(rows).at, ...rows };
}

/** A copy of a tensor that is on this host. */
export function copyOf(arena: Arena, tensor: Tensor): TensorValues {
  const { rows, rowBytes } = sizeOf(tensor);
  const whole = new Uint8Array(rows * rowBytes);
  for (const window of windowsOf(tensor)) {
    const bytes = joined([rowsHere(arena, tensor, window)], tensor, window);
    whole.set(bytes, window.first * rowBytes);
  }
  return new tensorTypes[tensor.type ?? 'F32'](whole.buffer);
}
