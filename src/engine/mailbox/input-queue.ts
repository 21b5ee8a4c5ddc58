// A queue that runs a server node's inputs (packets, clocks and row requests) one at a time. A long input pauses, so
// that the thread can answer other hosts, and resumes at the next call. Later inputs wait for it.
import { limits } from '../../base/limits.ts';
import type { Steps } from '../../base/steps.ts';

export function createInputQueue(nowMs: () => number, sliceMs: number = limits.timeSliceMs) {
  const waiting: (() => Steps)[] = [];
  let current: Steps | undefined;
  const resume = (): void => {
    const endMs = nowMs() + sliceMs;
    // Always takes one step before checking the time, even if the thread was suspended: a packet's payload is valid
    // only during this call.
    do {
      current ??= waiting.shift()?.();
      if (current === undefined) return;
      if (current.next().done === true) current = undefined;
    } while (nowMs() < endMs);
  };
  return {
    resume,
    isBusy: () => current !== undefined || waiting.length > 0,
    /** Begins the input at once, unless another one is under way. */
    add(input: () => Steps): void {
      waiting.push(input);
      if (current === undefined && waiting.length === 1) resume();
    },
  };
}
