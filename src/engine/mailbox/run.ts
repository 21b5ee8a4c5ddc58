// The mailbox actor's event loop for one run. It passes events to its participant: the server node of a data-parallel
// run, or the router of a scheduled one. It never blocks for longer than one packet takes.
//
//   notifier (workers)   ─┐
//   packets (sockets)    ─┼──▶ participant ──▶ outbox ──▶ links
//   timer (budget, idle) ─┘
import { performance } from 'node:perf_hooks';
import { fromFault, toFault, type Fault } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import type { Network } from '../transport/network.ts';
import type { ActorContext } from '../runtime/context.ts';
import type { ClusterPlan } from '../runtime/plan.ts';
import type { Control } from '../parameter-server/control.ts';
import { createNotifier } from './notifier.ts';
import { PacketDispatcher } from './dispatcher.ts';
import {
  parseEndRequest,
  parsePeerFault,
  createParticipant,
  type Participant,
} from './participant.ts';
import { nextTurn } from '../../base/next-turn.ts';

/** Results of a host's mailbox at the end of a run. */
export type MailboxSummary = {
  readonly clocks: number;
  readonly stopped: boolean;
  /** Bytes of rows that were sent, by table. */
  readonly tableBytes: readonly number[];
  /** Time that the mailbox's thread was not idle. */
  readonly busyMs?: number;
  /** In a recorded run: the inputs of the server node. */
  readonly inputs?: Uint8Array;
  /** The reason why the run ended, if it came from another host. */
  readonly fault?: Fault;
};

/** Pause after which links count as idle. */
const idleMs = 2;
/** Longest sleep of a mailbox that has nothing to poll. Each wake-up takes a core, and its cache, from a worker. */
const quietSleepMs = 500;

/** Why a run ends on this host, and where that came from: a local error, a peer's fault, or a lost link. */
type RunFailure = { readonly fault: Fault; readonly origin: 'here' | 'peer' | 'link' };

/** The links to the hosts of a run, by their ranks in it. */
const selectLinks = (network: Network, { rank, size, joinedRanks }: ClusterPlan): Network =>
  joinedRanks === undefined
    ? network
    : {
        rank,
        size,
        send: (to, packet) => network.send(joinedRanks[to]!, packet),
        canSend: (to) => network.canSend(joinedRanks[to]!),
        statistics: () => network.statistics(),
      };

/** Passes network events to the participant. An error in them, or in anything run by `guarded`, ends the run. */
function connect(
  participant: Participant,
  dispatcher: PacketDispatcher,
  { control, cluster: { run, joinedRanks } }: { control: Control; cluster: ClusterPlan },
) {
  /** −1 for a host that has been left out. */
  const toRunRank = (joined: number) => joinedRanks?.indexOf(joined) ?? joined;
  let failure: RunFailure | undefined;
  const guarded = (action: () => void) => {
    if (failure !== undefined) return;
    const wasPolling = participant.needsPolling;
    try {
      action();
    } catch (thrown) {
      failure = { fault: toFault(thrown), origin: 'here' };
    }
    const beginsPolling = !wasPolling && participant.needsPolling;
    if (failure !== undefined || participant.finished || beginsPolling) control.callMailbox();
  };
  guarded(() => {
    dispatcher.begin(run, {
      packet: (from, packet) =>
        guarded(() => {
          const fault = parsePeerFault(from, packet);
          const endCode = parseEndRequest(packet);
          if (endCode !== undefined) control.askEnd(endCode);
          else if (fault === undefined) participant.packet(toRunRank(from), packet);
          // Faults after the end do not belong to this run.
          else if (!participant.finished) failure = { fault, origin: 'peer' };
        }),
      onDrain: (to) => guarded(() => toRunRank(to) < 0 || participant.onDrain(toRunRank(to))),
      lost(rank, lost) {
        if (participant.finished || toRunRank(rank) < 0) return;
        const message = msg`${lost.message}; waited for ${participant.waitingFor}`;
        guarded(() => (failure = { fault: { code: lost.code, message }, origin: 'link' }));
      },
    });
  });
  return { guarded, getFailure: () => failure };
}

/**
 * Defers a wake-up until this turn's packets are in the sockets. When all cores are busy, the woken worker preempts this
 * thread for a time slice, during which the other hosts would wait for those packets.
 */
function deferUntilSent(wake: (thread: number) => void): (thread: number) => void {
  const pending = new Set<number>();
  const fire = () => {
    pending.forEach((thread) => wake(thread));
    pending.clear();
  };
  return (thread) => {
    if (pending.size === 0) setImmediate(fire);
    pending.add(thread);
  };
}

/** Takes part in the run of `actor` until all hosts have finished it, or it is stopped. */
export async function runMailbox(
  actor: ActorContext,
  network: Network,
  dispatcher: PacketDispatcher,
  onStart: (participant: Participant) => void,
): Promise<MailboxSummary> {
  const { plan, control, arena, thread } = actor;
  const { cluster } = plan;
  if (cluster === undefined) return { clocks: 0, stopped: false, tableBytes: [] };
  // Marks this thread as waiting, so that the watchdog does not take a long run for an endless loop.
  control.setActivity(thread, 'waitingForClocks');
  const wake = deferUntilSent(control.wakeThread);
  const participant = createParticipant(actor, cluster, selectLinks(network, cluster), { wake });
  const notifier = createNotifier(arena.i32, control);
  const utilization = performance.eventLoopUtilization();
  control.attend();
  onStart(participant);
  // Until the tables have their initial values, packets wait in the dispatcher.
  for (let seen = control.calls.now(); plan.unfilled.length > 0; seen = control.calls.now()) {
    if (control.isInitialized() || control.stopped()) break;
    await notifier.wait(seen, limits.gateWaitMs);
  }
  const { guarded, getFailure } = connect(participant, dispatcher, { control, cluster });
  try {
    let quietMs = 0;
    let endForwarded = cluster.rank === 0;
    for (;;) {
      const seen = control.calls.now();
      guarded(() => participant.step());
      actor.onStanding?.(participant.clockStatus);
      const code = control.endAsked();
      if (!endForwarded && code !== 0) {
        endForwarded = true;
        dispatcher.requestEarlyEnd(code, cluster.run);
      }
      const { clocks, tableBytes } = participant;
      // Checked before errors: a stop may have aborted a wait for the table lock. The stop's caller tells the peers.
      if (control.stopped()) return { clocks, stopped: true, tableBytes };
      const failure = getFailure();
      if (failure?.origin === 'here') throw fromFault(failure.fault);
      if (failure?.origin === 'link') dispatcher.fail(failure.fault, cluster.run);
      if (failure !== undefined) return { clocks, stopped: true, tableBytes, fault: failure.fault };
      if (participant.finished) {
        const inputs = participant.inputs?.();
        const busyMs = performance.eventLoopUtilization(utilization).active;
        return { clocks, stopped: false, tableBytes, busyMs, ...(inputs && { inputs }) };
      }
      const pollMs = cluster.sending.early ? idleMs : limits.gateWaitMs;
      const sleepMs = participant.needsPolling || actor.onStanding ? pollMs : quietSleepMs;
      const waitMs = participant.waitMs ?? sleepMs;
      if (waitMs === 0) {
        await nextTurn();
        continue;
      }
      const timeoutMs = Math.min(sleepMs, Math.max(1, waitMs));
      quietMs = (await notifier.wait(seen, timeoutMs)) ? 0 : quietMs + timeoutMs;
      if (cluster.sending.early && quietMs >= idleMs) guarded(() => participant.idle());
    }
  } catch (thrown) {
    dispatcher.fail(toFault(thrown), cluster.run);
    throw thrown;
  } finally {
    notifier.close();
    dispatcher.end();
  }
}
