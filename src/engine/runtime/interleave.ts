// Runs several loops on one thread, round-robin. Each takes a step whenever it is ready.
import type { Step } from './loop.ts';

type InterleavedLoop = {
  readonly steps: Iterator<Step, void>;
  /** Called with each step, before the loop continues. */
  stepped?(step: Step): void;
};

/** Interleaves the steps of all loops. Between rounds it waits until some loop is ready. */
export function* interleave(loops: readonly InterleavedLoop[]): Generator<Step, void> {
  const actors = loops.map((loop) => ({ loop, until: (): boolean => true, done: false }));
  let ready: typeof actors = [];
  // A loop's `isReady` may consume the awaited item, so once true it is not called again before that loop's next step.
  const isReady = () => (ready = actors.filter((actor) => !actor.done && actor.until())).length > 0;
  while (actors.some(({ done }) => !done)) {
    yield { kind: 'wait', activity: 'waitingForWork', isReady };
    for (const actor of ready) {
      const { value, done } = actor.loop.steps.next();
      actor.done = done === true;
      actor.until = value?.kind === 'wait' ? value.isReady : () => true;
      if (value) actor.loop.stepped?.(value);
    }
  }
}
