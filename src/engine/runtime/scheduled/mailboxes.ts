// Messages between the scheduler and the workers: on one host through their rings, on several through the mailbox of
// this host. Neither direction blocks: messages that do not fit into a full ring wait here, so a scheduler that hands
// out work never keeps a worker from reporting.
import { assert } from '../../../base/assert.ts';
import {
  createLongSender,
  createReceiver,
  type Assignment,
  type SchedulerMessage,
  type Report,
  type WorkerReport,
  type Sender,
  type PieceTransfer,
  type SharedBytes,
} from '../messages.ts';
import { openRingReader, openRingWriter } from '../../memory/ring.ts';
import { ringAddress } from '../../memory/layout.ts';
import type { ProgramActorContext } from '../context.ts';

export type PushResult = Pick<Report, 'partial' | 'pushMs'>;

export type WorkerChannels = {
  /** Sends `works[w]` to worker w, once all hosts have the shared bytes. */
  send(
    works: readonly unknown[],
    clock: number,
    shared: readonly (SharedBytes | PieceTransfer)[],
  ): void;
  /** The reports of the first `count` workers, in worker order; undefined until all are there. */
  collect(count: number, clock: number): readonly PushResult[] | undefined;
  end(clocks: number, shared: readonly (SharedBytes | PieceTransfer)[]): void;
  /** True once all messages have been written to the rings. */
  isFlushed(): boolean;
};

/** Queues messages that do not fit into the ring yet. */
function createBacklog<M>(ring: Sender<M>) {
  const waiting: M[] = [];
  return {
    push: (message: M) => void waiting.push(message),
    get isEmpty() {
      return waiting.length === 0;
    },
    /** Returns true if any message was written to the ring. */
    flush(): boolean {
      const before = waiting.length;
      while (waiting.length > 0 && ring.offer(waiting[0]!)) waiting.shift();
      return waiting.length < before;
    },
  };
}

/** Groups reports by clock: with several clocks in flight, they arrive in any order. */
function createReports() {
  const byClock = new Map<number, Map<number, PushResult>>();
  return {
    expect: (clock: number) => void byClock.set(clock, new Map()),
    add({ worker, clock, ...result }: WorkerReport): void {
      const reports = byClock.get(clock);
      assert(reports !== undefined, 'a report answers a clock that was assigned');
      reports.set(worker, result);
    },
    take(count: number, clock: number): readonly PushResult[] | undefined {
      const reports = byClock.get(clock);
      if (reports?.size !== count) return undefined;
      byClock.delete(clock);
      return Array.from({ length: count }, (_, worker) => reports.get(worker)!);
    },
  };
}

/** The fields that all assignments of a clock share. */
const describeClock = (clock: number, active: number, workers: number) =>
  ({ kind: 'work', clock, ...(active < workers && { active }) }) as const;

export function createLocalWorkerChannels(actor: ProgramActorContext): WorkerChannels {
  const { arena, control, plan, localChannels } = actor;
  const reports = createReports();
  const workers = Array.from({ length: plan.workers }, (_, worker) => {
    const at = (ring: 'inbox' | 'reports') => ringAddress(arena.layout, worker, ring);
    const { inbox, reports: incoming } = localChannels?.[worker] ?? {
      inbox: createLongSender<Assignment>(openRingWriter(arena, at('inbox')), control.wake),
      reports: createReceiver<Report>(openRingReader(arena, at('reports')), control.wake),
    };
    return { inbox: createBacklog(inbox), incoming };
  });
  const flush = () => {
    // `filter`, not `some`: every ring must be offered its messages.
    if (workers.filter(({ inbox }) => inbox.flush()).length > 0) control.wake();
  };
  return {
    send(works, clock) {
      reports.expect(clock);
      const common = describeClock(clock, works.length, plan.workers);
      works.forEach((work, worker) => workers[worker]?.inbox.push({ ...common, work }));
      flush();
    },
    collect(count, clock) {
      flush();
      workers.forEach(({ incoming }, worker) => {
        for (let report = incoming.take(); report !== undefined; report = incoming.take()) {
          reports.add({ worker, ...report });
        }
      });
      return reports.take(count, clock);
    },
    end() {
      for (const { inbox } of workers) inbox.push({ kind: 'end' });
      flush();
    },
    isFlushed() {
      flush();
      return workers.every(({ inbox }) => inbox.isEmpty);
    },
  };
}

export function createClusterWorkerChannels(actor: ProgramActorContext): WorkerChannels {
  const { arena, control, plan, thread } = actor;
  const at = (ring: 'inbox' | 'reports') => ringAddress(arena.layout, thread, ring);
  const orders = createBacklog(
    createLongSender<SchedulerMessage>(openRingWriter(arena, at('reports')), control.wake),
  );
  const incoming = createReceiver<WorkerReport>(openRingReader(arena, at('inbox')), control.wake);
  const reports = createReports();
  const flush = () => {
    if (orders.flush()) control.wake();
  };
  return {
    send(works, clock, shared) {
      reports.expect(clock);
      shared.forEach(orders.push);
      const common = describeClock(clock, works.length, plan.cluster!.workers);
      works.forEach((work, worker) => orders.push({ ...common, worker, work }));
      flush();
    },
    collect(count, clock) {
      flush();
      for (let report = incoming.take(); report !== undefined; report = incoming.take()) {
        reports.add(report);
      }
      return reports.take(count, clock);
    },
    end(totalClocks, shared) {
      shared.forEach(orders.push);
      orders.push({ kind: 'end', totalClocks });
      flush();
    },
    isFlushed() {
      flush();
      return orders.isEmpty;
    },
  };
}
