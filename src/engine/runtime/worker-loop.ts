// The worker's loop on a thread: wait → step → act. It waits for freshness or for work, runs the program's push,
// and folds the deltas or reports; the program itself never waits.
import type { Stage } from './context.ts';
import { dataParallelWorker, type WorkerSummary } from './data-parallel.ts';
import { openGauge } from './gauge.ts';
import { runLoop, type Loop, type Step } from './loop.ts';
import { openDesk } from './messages.ts';
import { schedulesItself } from './plan.ts';
import { scheduledWorker } from './scheduled/worker.ts';
import { schedulerLoop } from './scheduler-loop.ts';
import { inTurns } from './turns.ts';

export function openWorker(stage: Stage): Loop<WorkerSummary> {
  const open = stage.program.schedule === undefined ? dataParallelWorker : scheduledWorker;
  return open(stage);
}

/** Wraps a loop that shares its thread. Records activities and waits, as runLoop does for a loop on its own thread. */
function sharing({ control, thread, gauge, nowMs }: Stage, { steps }: Loop<unknown>) {
  let sinceMs = 0;
  const next = () => {
    if (sinceMs > 0) gauge?.waited(nowMs() - sinceMs);
    sinceMs = 0;
    return steps.next();
  };
  return {
    steps: { next },
    stepped(step: Step) {
      if (step.kind !== 'wait') return;
      control.setActivity(thread, step.why);
      if (gauge) sinceMs = nowMs();
    },
  };
}

/** Runs the first worker of a host and the scheduler on one thread. */
function runBoth({ gauge, ...stage }: Stage): WorkerSummary {
  const { arena, plan } = stage;
  const thread = plan.scheduler;
  // On several hosts there are no desks: messages pass through the mailbox.
  const desks = plan.cluster === undefined ? { desks: [openDesk()] } : {};
  const own = { ...stage, ...desks, ...(gauge && { gauge }) };
  const other = {
    ...stage,
    ...desks,
    thread,
    ...(plan.gauges !== undefined && { gauge: openGauge(arena, plan.gauges, thread) }),
  };
  const [worker, scheduler] = [openWorker(own), schedulerLoop(other)];
  return runLoop(stage, {
    steps: inTurns([sharing(other, scheduler), sharing(own, worker)]),
    summary: (stopped) => ({ ...worker.summary(stopped), ...scheduler.summary(stopped) }),
  });
}

/** Takes part in a run until it ends or is stopped. Blocks its thread. */
export function runWorker(stage: Stage): WorkerSummary {
  if (stage.thread === 0 && schedulesItself(stage.plan)) return runBoth(stage);
  return runLoop(stage, openWorker(stage));
}
