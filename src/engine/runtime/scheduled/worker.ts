// A worker's loop in a scheduled program, as a generator: it waits for work, pushes, and reports.
import { pushAll } from '../../../base/lists.ts';
import { openPausing } from '../pausing.ts';
import { assert } from '../../../base/assert.ts';
import { limits } from '../../../base/limits.ts';
import { ringAddress } from '../../memory/layout.ts';
import {
  createLongSender,
  createReceiver,
  decodeForwarded,
  type Assignment,
  type Report,
  type Sender,
  type WorkerMessage,
} from '../messages.ts';
import { openRingReader, openRingWriter } from '../../memory/ring.ts';
import type { ProgramActorContext } from '../context.ts';
import type { WorkerSummary } from '../data-parallel.ts';
import { asPieceTask } from '#node/engine/runtime/checkpoint/piece-tasks';
import { encodeReport } from '#node/engine/runtime/scheduled/attachments';
import { toGlobalWorker, findSchedulerThread } from '../plan.ts';
import { createPusher, type Pusher } from '../pusher.ts';
import type { Loop, Step } from '../loop.ts';

const wait = (isReady: () => boolean, pollMs: number = limits.gateWaitMs): Step => ({
  kind: 'wait',
  activity: 'waitingForWork',
  isReady,
  pollMs,
});

/** A worker's rings. `wakePeer` wakes the thread at their other end: the scheduler's, or the mailbox. */
function openChannels({ arena, control, plan, thread, localChannels }: ProgramActorContext) {
  const at = (ring: 'inbox' | 'reports') => ringAddress(arena.layout, thread, ring);
  const scheduler = findSchedulerThread(plan);
  const wakePeer = plan.cluster ? control.wakeMailbox : () => control.wakeThread(scheduler);
  const { inbox, reports } = localChannels?.[thread] ?? {
    inbox: createReceiver<Assignment>(openRingReader(arena, at('inbox'), wakePeer)),
    reports: createLongSender<WorkerMessage>(openRingWriter(arena, at('reports')), wakePeer),
  };
  // Only rank 0 knows whether the schedule has passes, so the others forward every request to end.
  if ((plan.cluster?.rank ?? 0) > 0) control.allowEnd();
  return { inbox, reports, wakePeer };
}

function createSenders(actor: ProgramActorContext, reports: Sender<WorkerMessage>, pusher: Pusher) {
  const { control, plan } = actor;
  /** Sends a message, waiting until the ring has space for it. */
  const send = (message: WorkerMessage) =>
    wait(() => {
      const isSent = reports.offer(message);
      if (!isSent) control.callMailbox();
      return isSent;
    });
  /** Returns true if shared bytes have gone before the report. */
  function* report({ clock, partial, pushMs }: Omit<Report, 'kind'>): Generator<Step, boolean> {
    let shared = pusher.takeShared();
    if (plan.cluster) ({ partial, shared } = encodeReport(actor, partial, shared));
    for (const message of shared) yield send(message);
    yield send({ kind: 'report', clock, partial, pushMs });
    return shared.length > 0;
  }
  return { send, report };
}

export function createScheduledLoop(actor: ProgramActorContext): Loop<WorkerSummary> {
  const { control, plan, thread: worker, nowMs } = actor;
  const { inbox, reports, wakePeer } = openChannels(actor);
  /** Shared bytes that the ring has not taken yet. */
  const backlog: WorkerMessage[] = [];
  const drainBacklog = (): boolean => {
    const before = backlog.length;
    while (backlog[0] !== undefined && reports.offer(backlog[0])) backlog.shift();
    if (backlog.length < before) control.callMailbox();
    return backlog.length === 0;
  };
  const pusher = createPusher(actor, (shared) => {
    pushAll(backlog, shared);
    drainBacklog();
  });
  const partition = toGlobalWorker(plan, worker);
  const { addBusyMs } = openPausing(actor.arena, plan.workers);
  let [clocks, busyMs] = [0, 0];

  const { send, report } = createSenders(actor, reports, pusher);
  const isReplicated = plan.cluster?.replicatesSchedule === true;
  function* steps(): Generator<Step, void> {
    for (;;) {
      let assignment: Assignment | undefined;
      yield wait(() => (assignment = inbox.take()) !== undefined, limits.idleWaitMs);
      assert(assignment !== undefined, 'waited for an assignment');
      if (assignment.kind === 'end') return;
      control.setActivity(worker, 'pushing');
      const { clock, active } = assignment;
      const work = plan.cluster ? decodeForwarded(assignment.work as Uint8Array) : assignment.work;
      control.noteClock(worker, clock);
      addBusyMs(worker, busyMs);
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
        let finish = yield* pusher.waitForSignal();
        // Without an order to wait for, the report would be a hop of its own.
        if (isReplicated && !finish && pusher.isLastStage())
          yield* report({ clock, partial, pushMs });
        finish ??= yield* pusher.runCollectives({ clock, active, send });
        if (finish === undefined) break;
        control.setActivity(worker, 'pushing');
        const resumedMs = nowMs();
        partial = finish();
        yield { kind: 'pushed', clock, partition };
        pushMs += nowMs() - resumedMs;
      }
      if (fileRequest !== undefined) yield wait(() => control.filed() >= fileRequest);
      if (isReplicated) yield send({ kind: 'finished', clock });
      const hasShared = !isReplicated && (yield* report({ clock, partial, pushMs }));
      // Without a pipeline, the scheduler has no use for a report before it has all.
      if (control.countReport() || plan.pipeline > 0 || hasShared) wakePeer();
      clocks = clock + 1;
      busyMs = active === undefined ? pushMs : 0;
    }
  }
  return { steps: steps(), summary: (stopped) => ({ clocks, stopped, lags: [] }) };
}
