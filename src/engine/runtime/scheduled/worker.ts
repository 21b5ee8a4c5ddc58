// A worker's loop in a scheduled program, as a generator: it waits for work, pushes, and reports.
import { assert } from '../../../base/assert.ts';
import { ringAddress } from '../../memory/layout.ts';
import {
  createLongSender,
  createReceiver,
  type Assignment,
  type WorkerMessage,
} from '../messages.ts';
import { openRingReader, openRingWriter } from '../../memory/ring.ts';
import type { ProgramActorContext } from '../context.ts';
import type { WorkerSummary } from '../data-parallel.ts';
import { asPieceTask } from '../checkpoint/piece-tasks.ts';
import { toGlobalWorker, hasInlineScheduler } from '../plan.ts';
import { createPusher } from '../pusher.ts';
import type { Loop, Step } from '../loop.ts';

const wait = (isReady: () => boolean): Step => ({
  kind: 'wait',
  activity: 'waitingForWork',
  isReady,
});

export function createScheduledLoop(actor: ProgramActorContext): Loop<WorkerSummary> {
  const { arena, control, plan, thread: worker, nowMs, localChannels } = actor;
  const at = (ring: 'inbox' | 'reports') => ringAddress(arena.layout, worker, ring);
  const { inbox, reports } = localChannels?.[worker] ?? {
    inbox: createReceiver<Assignment>(openRingReader(arena, at('inbox')), control.wake),
    reports: createLongSender<WorkerMessage>(openRingWriter(arena, at('reports')), control.wake),
  };
  /** Shared bytes that the ring has not taken yet. */
  const backlog: WorkerMessage[] = [];
  const drainBacklog = (): boolean => {
    const before = backlog.length;
    while (backlog[0] !== undefined && reports.offer(backlog[0])) backlog.shift();
    if (backlog.length < before) control.callMailbox();
    return backlog.length === 0;
  };
  const pusher = createPusher(actor, (shared) => {
    backlog.push(...shared);
    drainBacklog();
  });
  const partition = toGlobalWorker(plan, worker);
  // A report must wake another thread, unless the scheduler runs on this worker's thread.
  const mustWake = worker > 0 || plan.cluster !== undefined || !hasInlineScheduler(plan);
  let clocks = 0;

  /** Sends a message, waiting until the ring has space for it. */
  const send = (message: WorkerMessage) =>
    wait(() => {
      const isSent = reports.offer(message);
      if (!isSent) control.callMailbox();
      return isSent;
    });
  function* steps(): Generator<Step, void> {
    for (;;) {
      let assignment: Assignment | undefined;
      yield wait(() => (assignment = inbox.take()) !== undefined);
      assert(assignment !== undefined, 'waited for an assignment');
      if (assignment.kind === 'end') return;
      control.setActivity(worker, 'pushing');
      const { clock, work, active } = assignment;
      control.noteClock(worker, clock);
      const slot = { clock, partition };
      const pieceTask = asPieceTask(work);
      if (pieceTask === undefined) pusher.prepare(work, slot);
      const sinceMs = nowMs();
      const fileRequest = pieceTask && pusher.pushPieces(pieceTask, slot);
      let partial = pieceTask ? undefined : pusher.push(work);
      yield { kind: 'pushed', clock, partition };
      let pushMs = nowMs() - sinceMs;
      for (;;) {
        if (backlog.length > 0) yield wait(drainBacklog);
        const finish =
          (yield* pusher.waitForSignal()) ??
          (yield* pusher.runCollectives({ clock, active, send }));
        if (finish === undefined) break;
        control.setActivity(worker, 'pushing');
        const resumedMs = nowMs();
        partial = finish();
        yield { kind: 'pushed', clock, partition };
        pushMs += nowMs() - resumedMs;
      }
      for (const shared of pusher.takeShared()) yield send(shared);
      if (fileRequest !== undefined) yield wait(() => control.filed() >= fileRequest);
      yield send({ kind: 'report', clock, partial, pushMs });
      if (mustWake) control.wake();
      clocks = clock + 1;
    }
  }
  return { steps: steps(), summary: (stopped) => ({ clocks, stopped, lags: [] }) };
}
