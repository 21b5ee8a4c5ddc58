// Guard zones surround a buffer, and no kernel may write to them. They hold a byte pattern. After a push, changes in
// the pattern show on which side, and how far, a kernel went out of bounds.
//
//   ▒▒▒▒▒▒▒ guard │ the buffer │ guard ▒▒▒▒▒▒▒
import type { Arena } from './arena.ts';
import { align } from './address.ts';

/** Bytes on each side. A multiple of 64 keeps regions aligned. */
export const guardBytes = 4096;

/** 0xa5a5a5a5 is a tiny f32, so a stray addition is not lost in rounding and shows as a change. */
const pattern = Buffer.alloc(guardBytes, 0xa5);

export type Region = { readonly at: number; readonly bytes: number };

/** Writes the pattern around a region. */
export function writeGuards({ u8 }: Arena, { at, bytes }: Region): void {
  u8.set(pattern, at - guardBytes);
  u8.set(pattern, at + bytes);
}

type Overrun = { readonly side: 'before' | 'behind'; readonly bytes: number };

/** The side and distance of the farthest write outside a region; undefined if there was none. */
export function findOverrun({ u8 }: Arena, { at, bytes }: Region): Overrun | undefined {
  const before = u8.subarray(at - guardBytes, at);
  const behind = u8.subarray(at + bytes, at + bytes + guardBytes);
  if (Buffer.compare(behind, pattern) !== 0) {
    const last = behind.findLastIndex((byte, i) => byte !== pattern[i]);
    return { side: 'behind', bytes: last + 1 };
  }
  if (Buffer.compare(before, pattern) === 0) return undefined;
  const first = before.findIndex((byte, i) => byte !== pattern[i]);
  return { side: 'before', bytes: guardBytes - first };
}

/** An arena that adds guard zones to each allocation. */
export function createGuardedArena(arena: Arena): Arena {
  return {
    ...arena,
    allocate(bytes) {
      const at = arena.allocate(bytes + 2 * guardBytes) + guardBytes;
      writeGuards(arena, { at, bytes });
      return at;
    },
  };
}

/** An allocator of guarded regions. `clear` frees them all for the next push. */
export function createGuardedAllocator(arena: Arena) {
  const chunkBytes = 2 ** 20;
  const chunks: Region[] = [];
  let [chunk, used] = [0, 0];
  return {
    take(bytes: number): number {
      const neededBytes = align(bytes, 16) + 2 * guardBytes;
      while (chunk < chunks.length && used + neededBytes > chunks[chunk]!.bytes) {
        chunk += 1;
        used = 0;
      }
      if (chunk === chunks.length) {
        const size = Math.max(chunkBytes, neededBytes);
        chunks.push({ at: arena.allocate(size), bytes: size });
      }
      const at = chunks[chunk]!.at + used + guardBytes;
      used += neededBytes;
      writeGuards(arena, { at, bytes });
      return at;
    },
    clear(): void {
      [chunk, used] = [0, 0];
    },
  };
}
