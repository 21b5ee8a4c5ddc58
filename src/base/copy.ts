// Copies bytes to or from shared memory at the speed of memcpy. `set` copies shared bytes a word at a time, and a byte
// at a time unless both sides begin at the same offset within a word: 7 and 1.3 GB/s where `fill` reaches 10.

/** Shorter runs are not worth the views. Deno's `fill` is a loop over bytes in JavaScript. */
const minFillBytes = 'Deno' in globalThis ? Infinity : 16 * 1024;

/** Copies `from` into `to` at byte `at`. They must not overlap. */
export function copyBytes(from: Uint8Array, to: Uint8Array, at: number): void {
  if (from.length < minFillBytes) return to.set(from, at);
  if (at + from.length > to.length) throw new RangeError('bytes are copied beyond the end');
  Buffer.from(to.buffer, to.byteOffset + at, from.length).fill(from);
}
