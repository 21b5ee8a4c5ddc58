// A message queue within a host: a bounded ring of byte records in shared memory, with one writer and one reader.
//
//   byte 0      head   next byte to read (free-running)     reader writes
//   byte 64     tail   next byte to write (free-running)    writer writes
//   byte 128    full   times an offer found no space         writer writes
//   byte 132    1 while the writer waits for space           both write
//   byte 256 …  slots  record = u32 length, bytes, padded to 8; a record never wraps: a length of
//                      −1 says "go on at the start"
//
// If the ring is full, `offer` returns false, and the writer decides what to do. Refusals are counted, so that dropped
// records do not go unnoticed. The reader wakes a refused writer when it has made space.
import { assert } from '../../base/assert.ts';
import { limits } from '../../base/limits.ts';
import type { Arena } from './arena.ts';
import { align } from './address.ts';
import { ringAddress, ringHeadBytes } from './layout.ts';

const WRAP = -1;
/** A power of two, so that positions stay right when the free-running counters pass 2^32. */
const capacity = limits.ringBytes;
assert((capacity & (capacity - 1)) === 0, 'the capacity of a ring is a power of two');

const padded = (bytes: number): number => align(bytes + 4, 8);

/** Index (i32) of the cell with the tail. */
export function ringTail(at: number): number {
  return (at + 64) / 4;
}

/** Number of offers that found the ring full. */
export function countRingRefusals(arena: Arena, at: number): number {
  return Atomics.load(arena.i32, (at + 128) / 4);
}

/** True if the ring has space for another message of any legal length. */
export function ringHasSpace({ i32 }: Arena, at: number): boolean {
  const used = (Atomics.load(i32, ringTail(at)) - Atomics.load(i32, at / 4)) >>> 0;
  return capacity - used >= 2 * padded(limits.messageBytesMax);
}

/** Empties a ring. Only while neither side is running. */
export function resetRing(arena: Arena, at: number): void {
  arena.u8.fill(0, at, at + 192);
}

export type RingWriter = {
  /** Copies `record` in; returns false if there is no space for it now. */
  offer(record: Uint8Array): boolean;
};

export type RingReader = {
  /** The oldest record as a copy, or undefined when the ring is empty. */
  take(): Uint8Array | undefined;
};

export function openRingWriter(arena: Arena, at: number): RingWriter {
  const { i32, u8 } = arena;
  const headCell = at / 4;
  const tailCell = ringTail(at);
  const slots = at + ringHeadBytes;
  const countFree = (tail: number) => capacity - ((tail - Atomics.load(i32, headCell)) >>> 0);
  return {
    offer(record) {
      assert(record.length <= limits.messageBytesMax, 'a message keeps its limit');
      const tail = Atomics.load(i32, tailCell) >>> 0;
      const neededBytes = padded(record.length);
      let position = tail % capacity;
      const skip = position + neededBytes > capacity ? capacity - position : 0;
      if (neededBytes + skip > countFree(tail)) {
        Atomics.store(i32, (at + 132) / 4, 1);
        // The reader may have made space before it could see the flag.
        if (neededBytes + skip > countFree(tail)) {
          Atomics.add(i32, (at + 128) / 4, 1);
          return false;
        }
      }
      if (skip > 0) {
        i32[(slots + position) / 4] = WRAP;
        position = 0;
      }
      i32[(slots + position) / 4] = record.length;
      u8.set(record, slots + position + 4);
      Atomics.store(i32, tailCell, (tail + skip + neededBytes) | 0); // publishes the record above
      return true;
    },
  };
}

export function openRingReader(arena: Arena, at: number, wakeWriter?: () => void): RingReader {
  const { i32, u8 } = arena;
  const headCell = at / 4;
  const tailCell = ringTail(at);
  const slots = at + ringHeadBytes;
  return {
    take() {
      let head = Atomics.load(i32, headCell) >>> 0;
      if (head === Atomics.load(i32, tailCell) >>> 0) return undefined;
      let position = head % capacity;
      if (i32[(slots + position) / 4] === WRAP) {
        head += capacity - position;
        position = 0;
      }
      const length = i32[(slots + position) / 4] ?? 0;
      assert(length >= 0 && length <= limits.messageBytesMax, 'a record has a legal length');
      const from = slots + position + 4;
      const record = u8.slice(from, from + length);
      Atomics.store(i32, headCell, (head + padded(length)) | 0); // gives the slot back
      if (Atomics.exchange(i32, (at + 132) / 4, 0) === 1) wakeWriter?.();
      return record;
    },
  };
}

/** Empties the rings of all threads before a run. */
export function resetRings(arena: Arena): void {
  const { layout } = arena;
  for (let thread = 0; thread < layout.threadCount; thread++) {
    for (const ring of ['inbox', 'reports', 'events'] as const) {
      resetRing(arena, ringAddress(layout, thread, ring));
    }
  }
}
