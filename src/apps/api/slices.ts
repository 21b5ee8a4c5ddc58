// Runs long loops in the caller's thread in slices, and yields to the event loop between them.
import { unhurried } from '../../base/unhurried.ts';

/** Number of steps between two checks of the elapsed time. */
const STEPS = 16;

/**
 * Calls `step` with 0 … count − 1. The calls below index `first` are synchronous, and the rest run in slices. Returns a
 * promise for the rest, or undefined if all calls were synchronous.
 */
export function inSlices(
  count: number,
  first: number,
  step: (index: number) => void,
): Promise<void> | undefined {
  const now = Math.min(count, first);
  for (let i = 0; i < now; i++) step(i);
  function* others() {
    for (let i = now; i < count; i++) {
      if ((i - now) % STEPS === 0) yield;
      step(i);
    }
  }
  return now === count ? undefined : unhurried(others(), undefined);
}
