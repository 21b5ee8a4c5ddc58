// Frees a buffer at once. V8 collects the whole heap for every 64 MiB of new buffers that are left to it, which costs
// more than sending or saving them.
import { attempt } from './attempt.ts';
import { isArrayBuffer } from './built-ins.ts';
import { limits } from './limits.ts';

/** Shorter buffers are not worth the call. */
const minFreedBytes = 16 * 1024;

/**
 * Frees the buffer under `bytes`. All its views become empty: nobody else may have one. Shared memory, a WebAssembly
 * memory and Node's pool of Buffers cannot be detached, and stay.
 */
export function freeBuffer({ buffer, length }: Uint8Array): void {
  if (length >= minFreedBytes && isArrayBuffer(buffer)) attempt(() => buffer.transfer(0));
}

/**
 * Tells V8 that `bytes` have become garbage. It does not count shared memory, so a program with little other garbage
 * would keep it for minutes. It does count this buffer, whose pages are never touched.
 */
export function reportGarbage(bytes: number): void {
  setTimeout(() =>
    attempt(() => new ArrayBuffer(Math.min(bytes, limits.reportedGarbageBytes))),
  ).unref();
}
