// Point-to-point synchronization within a clock: a counting semaphore for each worker. A worker of the same host raises
// it directly. A signal for another host follows the sender's shared bytes, and that host's mailbox raises it.
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { requireSync } from '../../program/module.ts';
import type { Signals } from '../../program/program.ts';
import type { BoundsChecker } from '../bounds.ts';
import type { ActorContext } from '../context.ts';
import type { Step } from '../loop.ts';
import type { Signal } from '../messages.ts';

/** `thread`: the index of a worker on this host. */
export function raiseSignal({ arena, plan }: ActorContext, thread: number): void {
  Atomics.add(arena.i32, plan.signals / 4 + thread, 1);
}

export type SignalQueue = {
  readonly calls: Signals;
  /** If the push has called `afterSignal`: waits for a signal, and returns the rest of the push. */
  wait(): Generator<Step, (() => unknown) | undefined>;
};

/** A longer gap between two checks means that the process was suspended. */
const maxGapMs = 1000;

/** Returns a function that takes one of this worker's signals, if there is any. @throws ERR_TIMEOUT */
function createTaker({ arena, plan, thread, nowMs }: ActorContext): () => boolean {
  const cell = plan.signals / 4 + thread;
  let [lastMs, waitedMs] = [nowMs(), 0];
  return () => {
    if (Atomics.load(arena.i32, cell) > 0) return Atomics.sub(arena.i32, cell, 1) > 0;
    const gapMs = nowMs() - lastMs;
    lastMs += gapMs;
    waitedMs += Math.min(gapMs, maxGapMs);
    if (waitedMs < limits.signalMs) return false;
    const found = `no signal has arrived for ${limits.signalMs / 1000} s`;
    throw new SystemError('ERR_TIMEOUT', `${found}: each afterSignal needs one call of signal`);
  };
}

/** `flush` sends the queued bytes, followed by the signal if it has one. */
export function createSignalQueue(
  actor: ActorContext,
  bounds: Pick<BoundsChecker, 'runChecked'>,
  flush: (signal?: Signal) => void,
): SignalQueue {
  const { plan, control } = actor;
  const { workers = plan.workers, firstWorker = 0 } = plan.cluster ?? {};
  let pending: (() => unknown) | undefined;
  const check = (isValid: boolean, rule: string) => {
    if (plan.scheduled && isValid) return;
    const text = plan.scheduled ? rule : 'signals require a program with a schedule';
    throw new SystemError('ERR_PROGRAM', text);
  };
  return {
    calls: {
      signal(worker) {
        const isWorker = Number.isInteger(worker) && worker >= 0 && worker < workers;
        check(isWorker, `signal: workers are 0 to ${workers - 1}, got ${worker}`);
        const thread = worker - firstWorker;
        if (thread < 0 || thread >= plan.workers) return flush({ kind: 'signal', worker });
        flush();
        raiseSignal(actor, thread);
        control.wakeThread(thread);
      },
      afterSignal(finish) {
        const isFirst = typeof finish === 'function' && pending === undefined;
        check(isFirst, 'afterSignal takes one function at a time');
        pending = finish;
      },
    },
    *wait() {
      const finish = pending;
      if (finish === undefined) return undefined;
      pending = undefined;
      yield { kind: 'wait', activity: 'waitingForWork', isReady: createTaker(actor) };
      return () => bounds.runChecked('pushing', () => requireSync(finish(), 'afterSignal'));
    },
  };
}
