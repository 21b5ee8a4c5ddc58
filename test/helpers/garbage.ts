// Measures the garbage that only a full collection frees. A thread grows by it for a long time.
import { setImmediate } from 'node:timers/promises';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { sumBy } from '../../src/base/lists.ts';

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

/**
 * From now on, V8 neither optimizes nor frees code. Otherwise its records of code come and go in the heap, by more than a
 * small job's objects take. Call it before the measured code first runs.
 */
export function stopCompilers(): void {
  setFlagsFromString('--no-opt --no-maglev --no-sparkplug --no-flush-bytecode');
  setFlagsFromString('--no-lazy-feedback-allocation');
  // A collection must free its garbage before it returns.
  setFlagsFromString('--no-incremental-marking --no-concurrent-array-buffer-sweeping');
}

/** The bytes of this thread's reachable objects and buffers, without compiled code. It needs `stopCompilers`. */
export function readLiveBytes(): number {
  collect();
  const spaces = getHeapSpaceStatistics().filter((space) => !/code|trusted/.test(space.space_name));
  return sumBy(spaces, (space) => space.space_used_size) + process.memoryUsage().arrayBuffers;
}

/** `readLiveBytes` after a few turns of the event loop, in which what earlier work has left is freed. */
export async function readIdleBytes(): Promise<number> {
  let bytes = Infinity;
  for (let turn = 0; turn < 4; turn++) {
    await setImmediate();
    bytes = readLiveBytes();
  }
  return bytes;
}
