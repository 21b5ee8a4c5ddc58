// Creates a server node over the tables, control words and rings of its host. In a recorded run, its inputs are written
// to a replay log.
import { limits } from '../../base/limits.ts';
import type { Steps } from '../../base/steps.ts';
import { ringAddress } from '../memory/layout.ts';
import { createReceiver, type RowRequestMessage } from '../runtime/messages.ts';
import type { Network, Packet } from '../transport/network.ts';
import { openRingReader } from '../memory/ring.ts';
import type { ActorContext } from '../runtime/context.ts';
import { isEager } from '../runtime/remote-rows.ts';
import type { ClusterPlan } from '../runtime/plan.ts';
import type { MailboxReplayLog } from '../runtime/record/mailbox-log.ts';
import type { StateMachines } from './machines.ts';
import { ServerNode, type NodeOutbox, type RowRequest } from './server-node.ts';
import { Outbox } from './outbox.ts';
import { areShardsDue } from './pacer.ts';
import { addRounds, isHandedOver } from './round-handover.ts';
import { RoundNode } from './round-node.ts';
import { usesRounds } from './round-plan.ts';
import { createNodeStore, toShardTable, type StoreTuning } from './store.ts';

/** Extra batches that may be in flight beyond one per clock of staleness, for early sending. */
const epochsSpare = 8;
/** Overrides for simulations: small limits that a short run can reach, and replacement state machines. */
export type NodeTuning = StoreTuning & {
  readonly epochsSpare?: number;
  readonly burstBytes?: number;
  /** See createClockPacer. */
  readonly strideMs?: number;
  /** Time that an input may run before it yields to the thread's other work. */
  readonly sliceMs?: number;
  readonly machines?: StateMachines;
};

type NodePorts = {
  readonly network: Pick<Network, 'rank' | 'size' | 'send'>;
  readonly outbox: NodeOutbox;
  /** True if the run begins with rounds, which give every host all rows of the planned tables. */
  readonly hasRounds?: boolean;
  /** Hook to record or replay the number of clocks that all workers of the host have finished. */
  readonly hostClock?: (finished: number) => number;
  /** Hook to record or replay the sum of the clocks that the workers have finished. */
  readonly foldedClocks?: (folded: number) => number;
};

const identity = (value: number): number => value;

export function createNodeWithPorts(
  actor: ActorContext,
  cluster: ClusterPlan,
  { network, outbox, hasRounds, hostClock = identity, foldedClocks = identity }: NodePorts,
  tuning: NodeTuning = {},
) {
  const { plan, control } = actor;
  const { consistency, staleness } = plan.policy;
  const store = createNodeStore(actor, cluster, tuning);
  const requestRings = Array.from({ length: plan.workers }, (_, worker) =>
    createReceiver<RowRequestMessage>(
      openRingReader(actor.arena, ringAddress(actor.arena.layout, worker, 'reports')),
    ),
  );
  /** The counter of each prefetch in flight, by request id. */
  const prefetches = new Map<number, number>();
  const node = new ServerNode(
    {
      run: cluster.run,
      tables: plan.tables.map((table) => ({
        ...toShardTable(plan, table),
        ...(hasRounds && { isFullyCached: true, onDemand: false }),
      })),
      // Rounds leave all rows marked as fresh for good, so a node that takes over must push their changes.
      eager: hasRounds === true || isEager(plan),
      asynchronous: consistency === 'async',
      ordered: plan.lockStep,
      clocks: cluster.clocks,
      epochsMax: staleness + (tuning.epochsSpare ?? epochsSpare),
    },
    {
      network,
      store,
      outbox,
      machines: tuning.machines,
      control: {
        hostClock: () => hostClock(plan.lockStep ? control.minPushed() : control.minClock()),
        foldedClocks: () => foldedClocks(control.foldedClocks()),
        wake: () => control.wakeWorkers(),
        lastClock: () => control.lastClock(),
        setLastClock: (clock) => control.setLastClock(clock),
        // A node that takes over from rounds (round-handover.ts) begins to count at 0.
        setShardClock: (clock) => control.setShardClock(Math.max(clock, control.shardClock())),
        setTableClock: (table, clock) => control.setTableClock(table, clock),
        // A request id encodes its worker: see takeRequests.
        grant(id) {
          const worker = id % limits.workersMax;
          const pending = prefetches.get(id)!;
          if (prefetches.delete(id)) Atomics.sub(actor.arena.i32, pending, 1);
          else control.grant(worker);
        },
      },
    },
  );
  /** Reads the workers' row requests from their rings, and passes each to `onRequest`. */
  const takeRequests = (onRequest: (request: RowRequest, worker: number) => void) => {
    requestRings.forEach((ring, worker) => {
      for (let message = ring.take(); message !== undefined; message = ring.take()) {
        const { id: sequence, at, count, pending, ...request } = message;
        const id = sequence * limits.workersMax + worker;
        if (pending !== undefined) prefetches.set(id, pending);
        const rows = count < 0 ? undefined : actor.arena.i32.slice(at / 4, at / 4 + count);
        onRequest({ ...request, id, rows }, worker);
      }
    });
  };
  return { node, takeRequests, store };
}

/** Wraps the node's inputs so that `replayLog` records them. */
function createRecordedInputs(node: ServerNode, replayLog: MailboxReplayLog | undefined) {
  return {
    *packet(from: number, packet: Packet): Steps {
      replayLog?.write('packet', from);
      yield* node.packet(from, packet);
    },
    *room(to: number): Steps {
      replayLog?.write('room', to);
      yield* node.onDrain(to);
    },
    *request(request: RowRequest, worker: number): Steps {
      replayLog?.write('want', worker);
      yield* node.request(request);
    },
    *idle(): Steps {
      replayLog?.write('idle', 0);
      yield* node.idle();
    },
    *onWorkerProgress(): Steps {
      const { clock } = node;
      const rollBack = replayLog?.mark();
      yield* node.onWorkerProgress();
      if (node.clock === clock) rollBack?.();
    },
  };
}

/** Creates the server node of a host's run, with its outbox. `replayLog` records its inputs. */
export function createServerNode(
  actor: ActorContext,
  cluster: ClusterPlan,
  network: Network,
  tuning: NodeTuning = {},
  replayLog?: MailboxReplayLog,
) {
  const outbox = new Outbox(network, {
    bytesPerSecond: cluster.sending.bytesPerSecond,
    burstBytes: tuning.burstBytes,
    nowMs: actor.nowMs,
  });
  const recordingOutbox = replayLog && {
    send: outbox.send.bind(outbox),
    canSend(to: number) {
      const result = outbox.canSend(to);
      replayLog.write(result ? 'yes' : 'no', 0);
      return result;
    },
    get isEmpty() {
      return outbox.isEmpty;
    },
  };
  const hasRounds = usesRounds(actor.plan);
  const hostClock = (finished: number): number => {
    const isDue = hasRounds
      ? isHandedOver(actor, finished)
      : areShardsDue(actor, node.clock, finished);
    if (!isDue) return node.clock;
    if (finished > node.clock) replayLog?.write('clock', finished);
    return finished;
  };
  const foldedClocks = (folded: number) => {
    replayLog?.write('folded', folded);
    return folded;
  };
  const ports = { network, outbox: recordingOutbox ?? outbox, hasRounds, hostClock, foldedClocks };
  const { node, takeRequests, store } = createNodeWithPorts(actor, cluster, ports, tuning);
  const server = { node, inputs: createRecordedInputs(node, replayLog) };
  const rounds = hasRounds ? new RoundNode(actor, cluster, { store, outbox }) : undefined;
  const front = rounds ? addRounds(actor, rounds, server) : server;
  return { ...front, outbox, store, takeRequests };
}
