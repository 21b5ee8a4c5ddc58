// Runs long loops in the caller's thread in slices, and yields to the event loop between them.
import { runCooperatively } from '../../base/run-cooperatively.ts';

/** Number of steps between two checks of the elapsed time. */
const STEPS = 16;

/**
 * Calls `step` with 0 … count − 1. The calls below index `first` are synchronous, and the rest run in slices. Returns a
 * promise for the rest, or undefined if all calls were synchronous.
 */
export function forEachCooperatively(
  count: number,
  first: number,
  step: (index: number) => void,
): Promise<void> | undefined {
  const syncCount = Math.min(count, first);
  for (let i = 0; i < syncCount; i++) step(i);
  function* remaining() {
    for (let i = syncCount; i < count; i++) {
      if ((i - syncCount) % STEPS === 0) yield;
      step(i);
    }
  }
  return syncCount === count ? undefined : runCooperatively(remaining(), undefined);
}
