// The worker's loop on a thread: wait → step → act. It waits for freshness or for work, runs the program's push,
// and folds the deltas or reports; the program itself never waits.
import type { ProgramActorContext } from './context.ts';
import { createDataParallelLoop, type WorkerSummary } from './data-parallel.ts';
import { openGauge } from './gauge.ts';
import { runLoop, type Loop, type Step } from './loop.ts';
import { createLocalChannel } from './messages.ts';
import { hasInlineScheduler } from './plan.ts';
import { createScheduledLoop } from './scheduled/worker.ts';
import { createSchedulerLoop } from './scheduler-loop.ts';
import { interleave } from './interleave.ts';

export function createWorkerLoop(actor: ProgramActorContext): Loop<WorkerSummary> {
  const create =
    actor.program.schedule === undefined ? createDataParallelLoop : createScheduledLoop;
  return create(actor);
}

/** Wraps a loop that shares its thread. Records activities and waits, as runLoop does for a loop on its own thread. */
function shareThread(
  { control, thread, gauge, nowMs }: ProgramActorContext,
  { steps }: Loop<unknown>,
) {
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
      control.setActivity(thread, step.activity);
      if (gauge) sinceMs = nowMs();
    },
  };
}

/** Runs the first worker of a host and the scheduler on one thread. */
function runWorkerAndScheduler({ gauge, ...actor }: ProgramActorContext): WorkerSummary {
  const { arena, plan } = actor;
  const thread = plan.scheduler;
  // On several hosts there are no local channels: messages pass through the mailbox.
  const channels = plan.cluster === undefined ? { localChannels: [createLocalChannel()] } : {};
  const workerActor = { ...actor, ...channels, ...(gauge && { gauge }) };
  const schedulerActor = {
    ...actor,
    ...channels,
    thread,
    ...(plan.gauges !== undefined && { gauge: openGauge(arena, plan.gauges, thread) }),
  };
  const [worker, scheduler] = [createWorkerLoop(workerActor), createSchedulerLoop(schedulerActor)];
  return runLoop(actor, {
    steps: interleave([shareThread(schedulerActor, scheduler), shareThread(workerActor, worker)]),
    summary: (stopped) => ({ ...worker.summary(stopped), ...scheduler.summary(stopped) }),
  });
}

/** Takes part in a run until it ends or is stopped. Blocks its thread. */
export function runWorker(actor: ProgramActorContext): WorkerSummary {
  if (actor.thread === 0 && hasInlineScheduler(actor.plan)) return runWorkerAndScheduler(actor);
  return runLoop(actor, createWorkerLoop(actor));
}
