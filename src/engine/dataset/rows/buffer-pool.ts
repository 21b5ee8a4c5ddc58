// A per-thread pool of reusable buffers for data read from a file.
import { align } from '../../memory/address.ts';
import type { Arena } from '../../memory/arena.ts';

/** Over-allocation factor of a new buffer: its next use may need a little more. */
export const overAllocation = 1.25;

export type PooledBuffer = { readonly at: number; readonly bytes: number };

export type BufferPool = {
  acquire(bytes: number): PooledBuffer;
  release(buffer: PooledBuffer): void;
};

export function createBufferPool({
  arena,
}: {
  readonly arena: Pick<Arena, 'allocate'>;
}): BufferPool {
  const free: PooledBuffer[] = [];
  return {
    acquire(bytes) {
      // Best fit, because many buffers may be in use at once.
      const bestIndex = free.reduce((best, buffer, i) => {
        if (buffer.bytes < bytes) return best;
        return best < 0 || buffer.bytes < free[best]!.bytes ? i : best;
      }, -1);
      if (bestIndex >= 0) return free.splice(bestIndex, 1)[0]!;
      const capacity = align(bytes * overAllocation, 16);
      return { at: arena.allocate(capacity), bytes: capacity };
    },
    release: (buffer) => void free.push(buffer),
  };
}
