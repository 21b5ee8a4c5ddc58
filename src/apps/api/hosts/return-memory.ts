// Returns the memory of ended hosts to the system. Only a garbage collection frees it, and an idle process has none.
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { attempt } from '../../../base/attempt.ts';
import { nextTurn } from '../../../base/next-turn.ts';
import { limits } from '../../../base/limits.ts';

/** V8 defines `gc` in the contexts that are created while the flag is set. */
function getCollector(): NodeJS.GCFunction {
  if (globalThis.gc !== undefined) return globalThis.gc;
  setFlagsFromString('--expose-gc');
  try {
    return runInNewContext('gc') as NodeJS.GCFunction;
  } finally {
    setFlagsFromString('--no-expose-gc');
  }
}

/** The resident memory that is no part of the caller's heap. Zero where the system does not tell. */
export const measureOffHeapBytes = (): number =>
  attempt(() => process.memoryUsage.rss() - getHeapStatistics().used_heap_size) ?? 0;

/**
 * Collects garbage, if the process has grown since it had `bytesBefore` off its heap. The pause grows with the heap, so it
 * is made only for a gain of that size.
 */
export async function returnMemory(bytesBefore: number): Promise<void> {
  const worthwhileBytes = Math.max(limits.returnedBytesMin, getHeapStatistics().used_heap_size);
  if (measureOffHeapBytes() - bytesBefore < worthwhileBytes) return;
  // The code that has ended the hosts refers to them until the end of its turn.
  await nextTurn();
  // This flavor also shrinks the heap.
  attempt(() => getCollector()({ type: 'major', execution: 'sync', flavor: 'last-resort' }));
}
