// Measures the garbage that only a full collection frees. A thread grows by it for a long time.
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

/** The bytes of this thread's reachable objects and buffers, without compiled code. */
export function readLiveBytes(): number {
  // Otherwise V8 frees the code of earlier work between two readings.
  setFlagsFromString('--no-flush-bytecode');
  // The second collection waits until the first has freed its buffers.
  collect();
  collect();
  const spaces = getHeapSpaceStatistics().filter((space) => !/code|trusted/.test(space.space_name));
  return sumBy(spaces, (space) => space.space_used_size) + process.memoryUsage().arrayBuffers;
}
