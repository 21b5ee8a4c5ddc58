// The mailbox actor's event loop for one run. It passes the events of workers, links and timers to its part: the member
// of a data-parallel run, or the relay of a scheduled one. It never blocks for longer than one packet takes.
//
//   bell (workers)       ─┐
//   packets (sockets)    ─┼──▶ part ──▶ outbox ──▶ links
//   timer (budget, idle) ─┘
import { setImmediate } from 'node:timers/promises';
import { fromFault, toFault, type Fault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Network } from '../transport/network.ts';
import type { Ground } from '../runtime/context.ts';
import type { Control } from '../parameter-server/control.ts';
import { openBell } from './bell.ts';
import { Link } from './link.ts';
import { endingIn, faultIn, openPart, type Part } from './part.ts';

/** Results of a host's mailbox at the end of a run. */
export type MailboxSummary = {
  readonly clocks: number;
  readonly stopped: boolean;
  /** Bytes of rows that were sent, by table. */
  readonly tableBytes: readonly number[];
  /** In a recorded run: the inputs of the member. */
  readonly inputs?: Uint8Array;
  /** The reason why the run ended, if it came from another host. */
  readonly fault?: Fault;
};

/** Pause after which links count as idle. */
const idleMs = 2;

/** Why a run ends on this host, and where that came from: a local error, a peer's fault, or a lost link. */
type End = { readonly fault: Fault; readonly from: 'here' | 'peer' | 'link' };

/** Passes the link's events to the part. An error in them, or in anything run by `guarded`, ends the run. */
function connect(part: Part, link: Link, { control, run }: { control: Control; run: number }) {
  let end: End | undefined;
  const guarded = (act: () => void) => {
    if (end !== undefined) return;
    try {
      act();
    } catch (thrown) {
      end = { fault: toFault(thrown), from: 'here' };
    }
    if (end !== undefined || part.finished) control.callMailbox();
  };
  guarded(() => {
    link.begin(run, {
      packet: (from, packet) =>
        guarded(() => {
          const fault = faultIn(from, packet);
          const ending = endingIn(packet);
          if (ending !== undefined) control.askEnd(ending);
          else if (fault === undefined) part.packet(from, packet);
          // Faults after the end do not belong to this run.
          else if (!part.finished) end = { fault, from: 'peer' };
        }),
      room: (to) => guarded(() => part.room(to)),
      lost(_, lost) {
        if (part.finished) return;
        const message = `${lost.message}; waited for ${part.waitingFor}`;
        guarded(() => (end = { fault: { code: lost.code, message }, from: 'link' }));
      },
    });
  });
  return { guarded, endNow: () => end };
}

/** Takes part in the run of `stage` until all hosts have finished it, or it is stopped. */
export async function runMailbox(
  stage: Ground,
  network: Network,
  link: Link,
  began: (part: Part) => void,
): Promise<MailboxSummary> {
  const { plan, control, arena, thread } = stage;
  const { cluster } = plan;
  if (cluster === undefined) return { clocks: 0, stopped: false, tableBytes: [] };
  // Marks this thread as waiting, so that the watchdog does not take a long run for an endless loop.
  control.setActivity(thread, 'waitingForClocks');
  const part = openPart(stage, cluster, network);
  const bell = openBell(arena.i32, control);
  control.attend();
  began(part);
  const { guarded, endNow } = connect(part, link, { control, run: cluster.run });
  try {
    let quietMs = 0;
    let told = cluster.rank === 0;
    for (;;) {
      const seen = control.calls.now();
      guarded(() => part.step());
      stage.onStanding?.(part.standing);
      const code = control.endAsked();
      if (!told && code !== 0) {
        told = true;
        link.askEnd(code, cluster.run);
      }
      const { clocks, tableBytes } = part;
      // Checked before errors: a stop may have aborted a wait for the table lock. The stop's caller tells the peers.
      if (control.stopped()) return { clocks, stopped: true, tableBytes };
      const end = endNow();
      if (end?.from === 'here') throw fromFault(end.fault);
      if (end?.from === 'link') link.fail(end.fault, cluster.run);
      if (end !== undefined) return { clocks, stopped: true, tableBytes, fault: end.fault };
      if (part.finished) {
        const inputs = part.inputs?.();
        return { clocks, stopped: false, tableBytes, ...(inputs && { inputs }) };
      }
      const sleepMs = cluster.sending.early ? idleMs : limits.gateWaitMs;
      const waitMs = part.waitMs ?? sleepMs;
      if (waitMs === 0) {
        await setImmediate();
        continue;
      }
      const until = Math.min(sleepMs, Math.max(1, waitMs));
      quietMs = (await bell.wait(seen, until)) ? 0 : quietMs + until;
      if (cluster.sending.early && quietMs >= idleMs) guarded(() => part.idle());
    }
  } catch (thrown) {
    link.fail(toFault(thrown), cluster.run);
    throw thrown;
  } finally {
    link.end();
  }
}
