// A host's part in a run: the member of a data-parallel run, or the relay of a scheduled one, behind one interface
// for threads and sockets (run.ts) or virtual time (src/engine/simulator).
import type { Fault } from '../../base/errors.ts';
import { ringAt, type Ring } from '../memory/layout.ts';
import {
  longSender,
  receiver,
  type Assignment,
  type Order,
  type Reported,
  type Said,
} from '../runtime/messages.ts';
import type { Network, Packet } from '../transport/network.ts';
import { borrowCopy, giveBack } from '../transport/payloads.ts';
import { openRingReader, openRingWriter } from '../memory/ring.ts';
import type { Ground } from '../runtime/context.ts';
import type { ClusterPlan } from '../runtime/plan.ts';
import { openSpaces } from '../runtime/spaces.ts';
import { recordMailbox } from '../runtime/record/mailbox-tape.ts';
import type { PeerMessage, RelayMessage } from './messages.ts';
import { openInputs } from './inputs.ts';
import { openMember, type MemberTuning } from './open-member.ts';
import { Outbox } from './outbox.ts';
import { openPace } from './pace.ts';
import { Relay } from './relay.ts';
import type { Standing } from './standing.ts';

/** The interface through which the event loop drives a part. */
export type Part = {
  readonly finished: boolean;
  readonly waitingFor: string;
  packet(from: number, packet: Packet): void;
  /** Called when threads may have made progress, or links may have room. */
  step(): void;
  /** Called when the links are idle. */
  idle(): void;
  room(to: number): void;
  /** Time after which to call `step` again; 0: the part is in the middle of long work. */
  readonly waitMs: number | undefined;
  readonly clocks: number;
  readonly tableBytes: readonly number[];
  readonly standing: Standing;
  /** Counts of buffered data: sent batches not yet confirmed, and received batch parts not yet applied. */
  readonly kept: { readonly batches: number; readonly heldParts: number };
  /** Recorded inputs, in a recorded run. */
  inputs?(): Uint8Array;
  toString(): string;
};

type Membership = {
  readonly cluster: ClusterPlan;
  readonly network: Network;
  readonly tuning: MemberTuning;
};

/** The smaller of two optional times. */
const leastOf = (a: number | undefined, b: number | undefined) =>
  a === undefined || b === undefined ? (a ?? b) : Math.min(a, b);

function memberPart(stage: Ground, { cluster, network, tuning }: Membership): Part {
  const tape = stage.plan.tickets && recordMailbox();
  const opened = openMember(stage, cluster, network, tuning, tape);
  const { member, inputs, outbox, takeWants, store } = opened;
  const pace = openPace(stage, tuning.strideMs);
  const { add, goOn, isBusy } = openInputs(stage.nowMs, tuning.turnMs);
  return {
    get finished() {
      return member.finished && !isBusy();
    },
    get waitingFor() {
      return member.waitingFor;
    },
    get waitMs() {
      return isBusy() ? 0 : leastOf(outbox.waitMs, pace.waitMs);
    },
    get clocks() {
      return stage.control.minClock();
    },
    get tableBytes() {
      return store.bytesSent;
    },
    get standing() {
      return member.standing;
    },
    get kept() {
      return member.kept;
    },
    toString: () => member.toString(),
    packet(from, { header, payload }) {
      if (!isBusy()) return add(() => inputs.packet(from, { header, payload }));
      // The payload can be read only during this call, so an input that has to wait gets a copy.
      const copy = borrowCopy(payload);
      add(function* () {
        yield* inputs.packet(from, { header, payload: copy });
        giveBack(copy);
      });
    },
    room: (to) => add(() => inputs.room(to)),
    idle: () => isBusy() || add(() => inputs.idle()),
    step() {
      goOn();
      takeWants((want, worker) => add(() => inputs.want(want, worker)));
      if (!isBusy() && pace.isDue()) add(() => inputs.workersMoved());
      for (const to of outbox.tick()) add(() => inputs.room(to));
    },
    ...(tape && { inputs: () => tape.bytes() }),
  };
}

function relayPart(stage: Ground, { cluster, network, tuning }: Membership): Part {
  const { arena, plan, control } = stage;
  const { bytesPerSecond } = cluster.sending;
  const { burstBytes } = tuning;
  const outbox = new Outbox(network, { bytesPerSecond, burstBytes, nowMs: stage.nowMs });
  const ring = (thread: number, name: Ring) => ringAt(arena.layout, thread, name);
  const writer = (at: number) => openRingWriter(arena, at);
  const reader = (at: number) => openRingReader(arena, at);
  const { scheduler } = plan;
  const { wakeWorkers: wake } = control;
  const relay = new Relay({
    cluster,
    outbox,
    memory: arena.u8,
    spaces: openSpaces(arena, plan),
    exclusively: (write) => (plan.pipeline === 0 ? write() : stage.lock.write(write)),
    tables: plan.tables.length,
    workers: Array.from({ length: plan.workers }, (_, worker) => ({
      inbox: longSender<Assignment>(writer(ring(worker, 'inbox')), wake),
      said: receiver<Said>(reader(ring(worker, 'reports')), wake),
    })),
    scheduler:
      cluster.rank === 0
        ? {
            inbox: longSender<Reported>(writer(ring(scheduler, 'inbox')), wake),
            orders: receiver<Order>(reader(ring(scheduler, 'reports')), wake),
          }
        : undefined,
    wake,
  });
  return {
    get finished() {
      return relay.finished;
    },
    get waitingFor() {
      return relay.waitingFor;
    },
    get waitMs() {
      return outbox.waitMs;
    },
    get clocks() {
      return relay.clocks;
    },
    tableBytes: relay.bytesSent,
    get standing() {
      return relay.standing;
    },
    kept: { batches: 0, heldParts: 0 },
    toString: () => `waits for ${relay.waitingFor}`,
    packet: (from, packet) => relay.packet(from, packet),
    room: () => relay.pump(),
    idle: () => undefined,
    step() {
      outbox.tick();
      relay.pump();
    },
  };
}

/** The part of a host in the run of `stage`. */
export function openPart(
  stage: Ground,
  cluster: ClusterPlan,
  network: Network,
  tuning: MemberTuning = {},
): Part {
  const open = stage.plan.scheduled ? relayPart : memberPart;
  return open(stage, { cluster, network, tuning });
}

/** The code of the request, if the packet asks rank 0 to end the run early. */
export function endingIn({ header }: Packet): number | undefined {
  const message = header as PeerMessage | RelayMessage;
  return message.kind === 'ending' ? message.code : undefined;
}

/** The fault, if the packet says that rank `from` has failed. */
export function faultIn(from: number, { header }: Packet): Fault | undefined {
  const message = header as PeerMessage | RelayMessage;
  if (message.kind !== 'fault') return undefined;
  const said = message.fault.message;
  // The message may name its host already.
  const named = said.startsWith(`rank ${from} `) ? said : `rank ${from}: ${said}`;
  return { ...message.fault, message: named };
}
