// Frees a buffer at once. V8 collects the whole heap for every 64 MiB of new buffers that are left to it, which costs
// more than sending or saving them.
import { attempt } from './attempt.ts';
import { isArrayBuffer } from './built-ins.ts';
import { limits } from './limits.ts';

/** A closed port: a buffer that is transferred to it is gone. */
let closedPort: { postMessage(message: undefined, transfer: ArrayBuffer[]): void } | undefined;

/** Shorter buffers are not worth the call, and may be part of a pool. */
const minFreedBytes = 16 * 1024;

/** Frees the buffer under `bytes`, unless it is shared. All its views become empty: nobody else may have one. */
export function freeBuffer({ buffer, length }: Uint8Array): void {
  if (length < minFreedBytes || !isArrayBuffer(buffer)) return;
  if (closedPort === undefined) {
    const { port1 } = new MessageChannel();
    port1.close();
    closedPort = port1;
  }
  closedPort.postMessage(undefined, [buffer]);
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
