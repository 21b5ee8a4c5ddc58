// Measures the garbage that only a full collection frees. A thread grows by it for a long time.
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as (options?: { type: 'minor' }) => void;

const oldBytes = () =>
  getHeapSpaceStatistics().find(({ space_name: name }) => name === 'old_space')!.space_used_size;

/** The bytes that one of `count` calls promotes to the old generation, on average. */
export async function measurePromotedBytes(count: number, call: (index: number) => unknown) {
  const callAll = async () => {
    for (let i = 0; i < count; i++) await call(i);
  };
  // The first calls compile code.
  await callAll();
  collect();
  const before = oldBytes();
  await callAll();
  // What survives two collections of the young generation is old.
  collect({ type: 'minor' });
  collect({ type: 'minor' });
  return (oldBytes() - before) / count;
}

/** The bytes of this thread's reachable objects and buffers. */
export function readLiveBytes(): number {
  // The second collection waits until the first has freed its buffers.
  collect();
  collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}
