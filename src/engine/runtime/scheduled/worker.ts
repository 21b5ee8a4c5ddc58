// A worker's loop in a scheduled program, as a generator: it waits for work, pushes, and reports.
import { assert } from '../../../base/assert.ts';
import { ringAt } from '../../memory/layout.ts';
import { longSender, receiver, type Assignment, type Said } from '../messages.ts';
import { openRingReader, openRingWriter } from '../../memory/ring.ts';
import type { Stage } from '../context.ts';
import type { WorkerSummary } from '../data-parallel.ts';
import { pieceWorkIn } from '../keeping/piece-works.ts';
import { runWorker, schedulesItself } from '../plan.ts';
import { openPusher } from '../pusher.ts';
import type { Loop, Step } from '../loop.ts';

export function scheduledWorker(stage: Stage): Loop<WorkerSummary> {
  const { arena, control, plan, thread: worker, nowMs, desks } = stage;
  const at = (ring: 'inbox' | 'reports') => ringAt(arena.layout, worker, ring);
  const { inbox, reports } = desks?.[worker] ?? {
    inbox: receiver<Assignment>(openRingReader(arena, at('inbox')), control.wake),
    reports: longSender<Said>(openRingWriter(arena, at('reports')), control.wake),
  };
  const pusher = openPusher(stage);
  const partition = runWorker(plan, worker);
  // A report must wake another thread, unless the scheduler runs on this worker's thread.
  const wakes = worker > 0 || plan.cluster !== undefined || !schedulesItself(plan);
  let clocks = 0;

  const wait = (until: () => boolean): Step => ({ kind: 'wait', why: 'waitingForWork', until });
  /** Sends a message, waiting until the ring has space for it. */
  const say = (said: Said) => wait(() => reports.offer(said));
  function* steps(): Generator<Step, void> {
    for (;;) {
      let assignment: Assignment | undefined;
      yield wait(() => (assignment = inbox.take()) !== undefined);
      assert(assignment !== undefined, 'waited for an assignment');
      if (assignment.kind === 'end') return;
      control.setActivity(worker, 'pushing');
      const { clock, work } = assignment;
      control.noteClock(worker, clock);
      const turn = { clock, partition };
      const pieces = pieceWorkIn(work);
      if (pieces === undefined) pusher.prepare(work, turn);
      const sinceMs = nowMs();
      const filing = pieces && pusher.pushPieces(pieces, turn);
      const partial = pieces ? undefined : pusher.push(work);
      yield { kind: 'pushed', clock, partition };
      const pushMs = nowMs() - sinceMs;
      for (const shared of pusher.shared()) yield say(shared);
      if (filing !== undefined) yield wait(() => control.filed() >= filing);
      yield say({ kind: 'report', clock, partial, pushMs });
      if (wakes) control.wake();
      clocks = clock + 1;
    }
  }
  return { steps: steps(), summary: (stopped) => ({ clocks, stopped, lags: [] }) };
}
