// Opens a member over the tables, control words and mailboxes of its host. In a recorded run, its inputs are
// written to a tape (src/engine/runtime/record).
import { limits } from '../../base/limits.ts';
import type { Steps } from '../../base/steps.ts';
import { ringAt } from '../memory/layout.ts';
import { receiver, type Wanted } from '../runtime/messages.ts';
import type { Network, Packet } from '../transport/network.ts';
import { openRingReader } from '../memory/ring.ts';
import type { Ground } from '../runtime/context.ts';
import { isEager } from '../runtime/freshness-gate.ts';
import type { ClusterPlan } from '../runtime/plan.ts';
import type { MailboxTape } from '../runtime/record/mailbox-tape.ts';
import type { Machines } from './machines.ts';
import { Member, type MemberOutbox, type Want } from './member.ts';
import { Outbox } from './outbox.ts';
import { openStore, shardTableOf } from './store.ts';

/** Extra batches that may be in flight beyond one per clock of staleness, for early sending. */
const epochsSpare = 8;
/** Overrides for simulations: small limits that a short run can reach, and replacement state machines. */
export type MemberTuning = {
  readonly epochsSpare?: number;
  readonly earlyBytes?: number;
  readonly burstBytes?: number;
  /** See openPace. */
  readonly strideMs?: number;
  /** Time that an input may run before it yields to the thread's other work. */
  readonly turnMs?: number;
  readonly machines?: Machines;
};

/** A member's connections to the outside. */
type MemberPorts = {
  readonly network: Pick<Network, 'rank' | 'size' | 'send'>;
  readonly outbox: MemberOutbox;
  /** Hook to record or replay the number of clocks that all workers of the host have finished. */
  readonly hostClock?: (finished: number) => number;
  /** Hook to record or replay the sum of the clocks that the workers have finished. */
  readonly foldedClocks?: (folded: number) => number;
};

const same = (value: number): number => value;

/** A member over the tables and control words of its host. */
export function openMemberOver(
  stage: Ground,
  cluster: ClusterPlan,
  { network, outbox, hostClock = same, foldedClocks = same }: MemberPorts,
  tuning: MemberTuning = {},
) {
  const { plan, control } = stage;
  const { consistency, staleness } = plan.policy;
  const store = openStore(stage, cluster, tuning.earlyBytes);
  const wants = Array.from({ length: plan.workers }, (_, worker) =>
    receiver<Wanted>(openRingReader(stage.arena, ringAt(stage.arena.layout, worker, 'reports'))),
  );
  /** Prefetches under way: maps the id of a want to the worker's prefetch slot. */
  const prefetches = new Map<number, number>();
  const member = new Member(
    {
      run: cluster.run,
      tables: plan.tables.map(shardTableOf),
      eager: isEager(plan),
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
        setShardClock: (clock) => control.setShardClock(clock),
        setTableClock: (table, clock) => control.setTableClock(table, clock),
        // The id of a want encodes its worker: see takeWants.
        grant(id) {
          const worker = id % limits.workersMax;
          const slot = prefetches.get(id);
          prefetches.delete(id);
          if (slot === undefined) control.grant(worker);
          else control.endPrefetch(worker, slot);
        },
      },
    },
  );
  /** Reads the workers' requests for rows from their rings, and passes each to `give`. */
  const takeWants = (give: (want: Want, worker: number) => void) => {
    wants.forEach((ring, worker) => {
      for (let wanted = ring.take(); wanted !== undefined; wanted = ring.take()) {
        const { id: number, at, count, prefetch, ...want } = wanted;
        const id = number * limits.workersMax + worker;
        if (prefetch !== undefined) prefetches.set(id, prefetch);
        const rows = count < 0 ? undefined : stage.arena.i32.slice(at / 4, at / 4 + count);
        give({ ...want, id, rows }, worker);
      }
    });
  };
  return { member, takeWants, store };
}

/** Inputs of a member; a tape records them. */
function inputsOf(member: Member, tape: MailboxTape | undefined) {
  return {
    *packet(from: number, packet: Packet): Steps {
      tape?.write('packet', from);
      yield* member.packet(from, packet);
    },
    *room(to: number): Steps {
      tape?.write('room', to);
      yield* member.room(to);
    },
    *want(want: Want, worker: number): Steps {
      tape?.write('want', worker);
      yield* member.want(want);
    },
    *idle(): Steps {
      tape?.write('idle', 0);
      yield* member.idle();
    },
    *workersMoved(): Steps {
      const { clock } = member;
      const forget = tape?.mark();
      yield* member.workersMoved();
      if (member.clock === clock) forget?.();
    },
  };
}

/** Opens the member of a host's run, with its outbox. `tape` records its inputs. */
export function openMember(
  stage: Ground,
  cluster: ClusterPlan,
  network: Network,
  tuning: MemberTuning = {},
  tape?: MailboxTape,
) {
  const outbox = new Outbox(network, {
    bytesPerSecond: cluster.sending.bytesPerSecond,
    burstBytes: tuning.burstBytes,
    nowMs: stage.nowMs,
  });
  const recorded = tape && {
    send: outbox.send.bind(outbox),
    hasRoom(to: number) {
      const has = outbox.hasRoom(to);
      tape.write(has ? 'yes' : 'no', 0);
      return has;
    },
    get isEmpty() {
      return outbox.isEmpty;
    },
  };
  const hostClock = (finished: number) => {
    if (finished > member.clock) tape?.write('clock', finished);
    return finished;
  };
  const foldedClocks = (folded: number) => {
    tape?.write('folded', folded);
    return folded;
  };
  const ports = { network, outbox: recorded ?? outbox, hostClock, foldedClocks };
  const { member, takeWants, store } = openMemberOver(stage, cluster, ports, tuning);
  const inputs = inputsOf(member, tape);
  return { member, inputs, outbox, store, takeWants };
}
