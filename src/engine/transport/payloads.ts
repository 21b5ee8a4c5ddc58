// Memory for long payloads, which a thread uses again once a packet is acknowledged.
//
// New buffers would keep V8 collecting (src/base/free.ts), and these cannot be freed: a socket may still read them.
//
// A pooled payload starts with one reference, and `Network.send` takes that reference over. A payload that is never
// released is collected like any other buffer.
import { copyBytes } from '../../base/copy.ts';
import { limits } from '../../base/limits.ts';

/** Shorter payloads get new memory. */
const shortBytes = 16 * 1024;

/** Reference count of each pooled buffer in use. */
const refCounts = new WeakMap<ArrayBufferLike, number>();
/** Buffers without a reference, by their size: a power of two. */
const spare = new Map<number, ArrayBufferLike[]>();
let spareBytes = 0;

/** Memory for a payload. It is not cleared. */
export function acquirePayload(bytes: number): Uint8Array {
  if (bytes < shortBytes) return new Uint8Array(bytes);
  const size = 2 ** Math.ceil(Math.log2(bytes));
  const used = spare.get(size)?.pop();
  if (used !== undefined) spareBytes -= size;
  const buffer = used ?? new ArrayBuffer(size);
  refCounts.set(buffer, 1);
  return new Uint8Array(buffer, 0, bytes);
}

export function acquirePayloadCopy(bytes: Uint8Array): Uint8Array {
  const copy = acquirePayload(bytes.length);
  copyBytes(bytes, copy, 0);
  return copy;
}

/** Adds a reference, and returns the payload: for a second receiver, or to read it after it is sent. */
export function retainPayload(payload: Uint8Array): Uint8Array {
  const count = refCounts.get(payload.buffer);
  if (count !== undefined) refCounts.set(payload.buffer, count + 1);
  return payload;
}

/** Drops one reference. It does nothing for a payload that is not pooled. */
export function releasePayload({ buffer }: Uint8Array): void {
  const count = refCounts.get(buffer);
  if (count === undefined) return;
  if (count > 1) return void refCounts.set(buffer, count - 1);
  refCounts.delete(buffer);
  const size = buffer.byteLength;
  if (spareBytes + size > limits.spareBytes) return;
  spareBytes += size;
  const bucket = spare.get(size) ?? [];
  spare.set(size, bucket);
  bucket.push(buffer);
}
