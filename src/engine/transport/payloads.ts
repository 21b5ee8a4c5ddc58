// Memory for long payloads, which a thread uses again once a packet is acknowledged.
//
// New buffers would keep V8 collecting (src/base/free.ts), and these cannot be freed: a socket may still read them.
//
// A borrowed payload has one holder, and `Network.send` takes that hold over. A payload that is never given back is
// collected like any other buffer.
import { copyBytes } from '../../base/copy.ts';
import { limits } from '../../base/limits.ts';

/** Shorter payloads get new memory. */
const shortBytes = 16 * 1024;

/** The number of holders of each buffer that is borrowed. */
const holders = new WeakMap<ArrayBufferLike, number>();
/** Buffers without a holder, by their size: a power of two. */
const spare = new Map<number, ArrayBufferLike[]>();
let spareBytes = 0;

/** Memory for a payload. It is not cleared. */
export function borrow(bytes: number): Uint8Array {
  if (bytes < shortBytes) return new Uint8Array(bytes);
  const size = 2 ** Math.ceil(Math.log2(bytes));
  const used = spare.get(size)?.pop();
  if (used !== undefined) spareBytes -= size;
  const buffer = used ?? new ArrayBuffer(size);
  holders.set(buffer, 1);
  return new Uint8Array(buffer, 0, bytes);
}

/** A borrowed copy. */
export function borrowCopy(bytes: Uint8Array): Uint8Array {
  const copy = borrow(bytes.length);
  copyBytes(bytes, copy, 0);
  return copy;
}

/** Adds a holder, and returns the payload: for a second receiver, or to read it after it is sent. */
export function hold(payload: Uint8Array): Uint8Array {
  const count = holders.get(payload.buffer);
  if (count !== undefined) holders.set(payload.buffer, count + 1);
  return payload;
}

/** Ends one hold. It does nothing for a payload that was not borrowed. */
export function giveBack({ buffer }: Uint8Array): void {
  const count = holders.get(buffer);
  if (count === undefined) return;
  if (count > 1) return void holders.set(buffer, count - 1);
  holders.delete(buffer);
  const size = buffer.byteLength;
  if (spareBytes + size > limits.spareBytes) return;
  spareBytes += size;
  const same = spare.get(size) ?? [];
  spare.set(size, same);
  same.push(buffer);
}
