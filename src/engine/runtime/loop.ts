// An actor's loop is a generator. It yields conditions to wait for, and notices of finished pushes. A real thread
// blocks on the conditions (runLoop); the simulator advances virtual time instead (src/engine/simulator).
import { countLevels } from '../collectives/levels.ts';
import { Stopped, type Activity } from '../parameter-server/control.ts';
import type { ProgramActorContext } from './context.ts';

export type Step =
  /** In a replay: the loop is about to take the table lock. */
  | { readonly kind: 'ready' }
  /** `isReady` may consume the awaited item, so the loop must continue as soon as it has returned true. */
  | {
      readonly kind: 'wait';
      readonly activity: Activity;
      readonly isReady: () => boolean;
      /** Time after which a thread checks `isReady` without a wake-up. */
      readonly pollMs?: number;
    }
  /** A push has finished, but its deltas are not visible yet. In a scheduled run, `partition` is the worker. */
  | { readonly kind: 'pushed'; readonly clock: number; readonly partition: number };

export type Loop<Summary> = {
  readonly steps: Generator<Step, void>;
  summary(stopped: boolean): Summary;
};

/** Runs a loop to its end, or until the run is stopped. Blocks its thread. `delayedMs`: the part of `waitedMs` that the link explains. */
export function runLoop<Summary>(
  { control, thread, gauge, nowMs, plan }: ProgramActorContext,
  loop: Loop<Summary>,
): Summary & Readonly<Record<'waitedMs' | 'delayedMs', number>> {
  const isTimed = gauge !== undefined || plan.cluster !== undefined;
  const { size = 1, roundTripMs = 0 } = plan.cluster ?? {};
  // Updates travel to their owner and back, in each level of the hosts.
  const exchangeMs = countLevels(size) * roundTripMs;
  let [waitedMs, delayedMs] = [0, 0];
  try {
    for (const step of loop.steps) {
      if (control.stopped()) throw new Stopped();
      if (step.kind !== 'wait') continue;
      control.setActivity(thread, step.activity);
      if (step.activity === 'waitingForClocks') control.callForWait(thread);
      const sinceMs = isTimed ? nowMs() : 0;
      control.waitUntil(thread, step.isReady, step.pollMs);
      const ms = isTimed ? nowMs() - sinceMs : 0;
      waitedMs += ms;
      delayedMs += Math.min(ms, exchangeMs);
      gauge?.waited(ms);
    }
  } catch (thrown) {
    if (!(thrown instanceof Stopped)) throw thrown;
    return { ...loop.summary(true), waitedMs, delayedMs };
  }
  return { ...loop.summary(false), waitedMs, delayedMs };
}
