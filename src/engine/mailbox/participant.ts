// A host's participant in a run: the server node of a data-parallel run, or the router of a scheduled one, behind one
// interface for threads and sockets (run.ts) or virtual time (src/engine/simulator).
import type { Fault } from '../../base/errors.ts';
import { formatMessage, msg } from '../../base/message.ts';
import type { Steps } from '../../base/steps.ts';
import { ringAddress, type Ring } from '../memory/layout.ts';
import {
  createLongSender,
  createReceiver,
  type Assignment,
  type SchedulerMessage,
  type WorkerMessage,
} from '../runtime/messages.ts';
import type { Network, Packet } from '../transport/network.ts';
import { acquirePayloadCopy, releasePayload } from '../transport/payloads.ts';
import { openRingReader, openRingWriter } from '../memory/ring.ts';
import type { ActorContext } from '../runtime/context.ts';
import { findSchedulerThread, runsSchedule, type ClusterPlan } from '../runtime/plan.ts';
import type { ReportBatch } from '../runtime/scheduled/batches.ts';
import { raiseSignal } from '../runtime/scheduled/signals.ts';
import { createSpaces } from '../runtime/spaces.ts';
import { recordMailbox } from '../runtime/record/mailbox-log.ts';
import type { PeerMessage, ReplicaMessage, RouterMessage } from './messages.ts';
import { createInputQueue } from './input-queue.ts';
import { createServerNode, type NodeTuning } from './create-node.ts';
import { Outbox } from './outbox.ts';
import { createClockPacer } from './pacer.ts';
import { ReplicaNode } from './replica-node.ts';
import { openSummedBuffer } from './report-sums.ts';
import { ScheduleRouter } from './schedule-router.ts';
import type { ClockStatus } from './clock-status.ts';

/** The interface through which the event loop drives a participant. */
export type Participant = {
  readonly finished: boolean;
  readonly waitingFor: string;
  packet(from: number, packet: Packet): void;
  /** Called when threads may have made progress, or links may have capacity. */
  step(): void;
  /** Called when the links are idle. */
  idle(): void;
  onDrain(to: number): void;
  /** Time after which to call `step` again; 0: the participant is in the middle of long work. */
  readonly waitMs: number | undefined;
  /** True if `step` may become due without a packet or a call from a thread. */
  readonly needsPolling: boolean;
  readonly clocks: number;
  readonly tableBytes: readonly number[];
  readonly clockStatus: ClockStatus;
  /** Counts of buffered data: sent batches not yet confirmed, and received batch parts not yet applied. */
  readonly buffered: { readonly batches: number; readonly heldParts: number };
  /** Recorded inputs, in a recorded run. */
  inputs?(): Uint8Array;
  toString(): string;
};

type Tuning = NodeTuning & {
  /** Wakes a thread of a scheduled run; by default at once. */
  readonly wake?: (thread: number) => void;
};

type ParticipantOptions = {
  readonly cluster: ClusterPlan;
  readonly network: Network;
  readonly tuning: Tuning;
};

/** The smaller of two optional times. */
const minDefined = (a: number | undefined, b: number | undefined) =>
  a === undefined || b === undefined ? (a ?? b) : Math.min(a, b);

const isReplicaMessage = (header: unknown): header is ReplicaMessage =>
  ['deltas', 'sums', 'merged'].includes((header as ReplicaMessage).kind);

/** The inputs that a server node shares with the node of the replicated tables. */
function combineInputs(
  actor: ActorContext,
  inputs: ReturnType<typeof createServerNode>['inputs'],
  replicas: ReplicaNode | undefined,
) {
  return {
    packet: (from: number, packet: Packet): Steps =>
      replicas && isReplicaMessage(packet.header)
        ? replicas.packet(from, packet.header, packet.payload)
        : inputs.packet(from, packet),
    *onWorkerProgress(): Steps {
      yield* inputs.onWorkerProgress();
      if (replicas) yield* replicas.onClock(actor.control.minClock());
    },
  };
}

function createNodeParticipant(
  actor: ActorContext,
  { cluster, network, tuning }: ParticipantOptions,
): Participant {
  const replayLog = actor.plan.tickets && recordMailbox();
  const created = createServerNode(actor, cluster, network, tuning, replayLog);
  const { node, inputs, outbox, takeRequests, store } = created;
  const replicas = cluster.replication && new ReplicaNode(actor, cluster, outbox);
  const { packet, onWorkerProgress } = combineInputs(actor, inputs, replicas);
  const pacer = createClockPacer(actor, tuning.strideMs);
  const { add, resume, isBusy } = createInputQueue(actor.nowMs, tuning.sliceMs);
  return {
    get finished() {
      return node.finished && replicas?.finished !== false && !isBusy();
    },
    get waitingFor() {
      return replicas?.waitingFor ?? node.waitingFor;
    },
    get waitMs() {
      return isBusy() ? 0 : minDefined(outbox.waitMs, pacer.waitMs);
    },
    needsPolling: true,
    get clocks() {
      return actor.control.minClock();
    },
    get tableBytes() {
      return store.bytesSent.map((bytes, id) => bytes + (replicas?.bytesSent[id] ?? 0));
    },
    get clockStatus() {
      return replicas?.completeStatus(node.clockStatus) ?? node.clockStatus;
    },
    get buffered() {
      return node.buffered;
    },
    toString: () => [node, replicas ?? []].flat().join(' | '),
    packet(from, { header, payload }) {
      if (!isBusy()) return add(() => packet(from, { header, payload }));
      // The payload can be read only during this call, so an input that has to wait gets a copy.
      const copy = acquirePayloadCopy(payload);
      add(function* () {
        yield* packet(from, { header, payload: copy });
        releasePayload(copy);
      });
    },
    onDrain: (to) => add(() => inputs.room(to)),
    idle: () => isBusy() || add(() => inputs.idle()),
    step() {
      resume();
      takeRequests((request, worker) => add(() => inputs.request(request, worker)));
      if (!isBusy() && pacer.isDue()) add(onWorkerProgress);
      for (const to of outbox.tick()) add(() => inputs.room(to));
    },
    ...(replayLog && { inputs: () => replayLog.bytes() }),
  };
}

function createRouterParticipant(
  actor: ActorContext,
  { cluster, network, tuning }: ParticipantOptions,
): Participant {
  const { arena, plan, control } = actor;
  const { bytesPerSecond } = cluster.sending;
  const { burstBytes, wake = control.wakeThread } = tuning;
  const outbox = new Outbox(network, { bytesPerSecond, burstBytes, nowMs: actor.nowMs });
  const ring = (thread: number, name: Ring) => ringAddress(arena.layout, thread, name);
  const openInbox = <M>(actor: number, thread = actor) =>
    createLongSender<M>(openRingWriter(arena, ring(actor, 'inbox')), () => wake(thread));
  const openOutgoing = <M>(actor: number, thread = actor) =>
    createReceiver<M>(openRingReader(arena, ring(actor, 'reports'), () => wake(thread)));
  const schedulerThread = findSchedulerThread(plan);
  const router = new ScheduleRouter({
    cluster,
    outbox,
    memory: arena.u8,
    spaces: createSpaces(arena, plan),
    withLock: (kind, copy) => (plan.pipeline === 0 ? copy() : actor.lock[kind](copy)),
    tables: plan.tables,
    workers: Array.from({ length: plan.workers }, (_, worker) => ({
      inbox: openInbox<Assignment>(worker),
      messages: openOutgoing<WorkerMessage<Uint8Array>>(worker),
    })),
    scheduler: runsSchedule(cluster)
      ? {
          inbox: openInbox<ReportBatch>(plan.scheduler, schedulerThread),
          outgoing: openOutgoing<SchedulerMessage>(plan.scheduler, schedulerThread),
        }
      : undefined,
    summed: openSummedBuffer(actor),
    raiseSignal: (thread) => raiseSignal(actor, thread),
    wakeWorker: wake,
    wakeScheduler: () => wake(schedulerThread),
    expectReport: () => control.expectReports(1),
  });
  return {
    get finished() {
      return router.finished;
    },
    get waitingFor() {
      return router.waitingFor;
    },
    get waitMs() {
      return outbox.waitMs;
    },
    get needsPolling() {
      return router.waitsForRing || bytesPerSecond !== undefined;
    },
    get clocks() {
      return router.clocks;
    },
    tableBytes: router.bytesSent,
    get clockStatus() {
      return router.clockStatus;
    },
    buffered: { batches: 0, heldParts: 0 },
    toString: () => `waits for ${router.waitingFor}`,
    packet: (from, packet) => router.packet(from, packet),
    onDrain: () => router.pump(),
    idle: () => undefined,
    step() {
      outbox.tick();
      router.pump();
    },
  };
}

export function createParticipant(
  actor: ActorContext,
  cluster: ClusterPlan,
  network: Network,
  tuning: Tuning = {},
): Participant {
  const create = actor.plan.scheduled ? createRouterParticipant : createNodeParticipant;
  return create(actor, { cluster, network, tuning });
}

/** The code of the request, if the packet asks rank 0 to end the run early. */
export function parseEndRequest({ header }: Packet): number | undefined {
  const message = header as PeerMessage | RouterMessage;
  return message.kind === 'ending' ? message.reasonCode : undefined;
}

/** The fault, if the packet says that rank `from` has failed. */
export function parsePeerFault(from: number, { header }: Packet): Fault | undefined {
  const message = header as PeerMessage | RouterMessage;
  if (message.kind !== 'fault') return undefined;
  const text = message.fault.message;
  // The message may name its host already.
  const named = formatMessage(text).startsWith(`rank ${from} `) ? text : msg`rank ${from}: ${text}`;
  return { ...message.fault, message: named };
}
