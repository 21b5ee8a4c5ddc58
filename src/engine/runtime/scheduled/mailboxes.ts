// Messages between the scheduler and the workers: on one host through their rings, on several through the mailbox of
// this host. Neither direction blocks: messages that do not fit into a full ring wait here, so a scheduler that hands
// out work never keeps a worker from reporting.
import { assert } from '../../../base/assert.ts';
import {
  longSender,
  receiver,
  type Assignment,
  type Order,
  type Report,
  type Reported,
  type Sender,
  type Passed,
  type Shared,
} from '../messages.ts';
import { openRingReader, openRingWriter } from '../../memory/ring.ts';
import { ringAt } from '../../memory/layout.ts';
import type { Stage } from '../context.ts';

export type Heard = Pick<Report, 'partial' | 'pushMs'>;

export type Workers = {
  /** Sends `works[w]` to worker w, once all hosts have the shared bytes. */
  send(works: readonly unknown[], clock: number, shared: readonly (Shared | Passed)[]): void;
  /** The reports of the first `count` workers, in worker order; undefined until all are there. */
  heard(count: number, clock: number): readonly Heard[] | undefined;
  end(clocks: number, shared: readonly (Shared | Passed)[]): void;
  /** True once all messages have been written to the rings. */
  isSaid(): boolean;
};

/** Queues messages that do not fit into the ring yet. */
function backlog<M>(ring: Sender<M>) {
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
  const byClock = new Map<number, Map<number, Heard>>();
  return {
    expect: (clock: number) => void byClock.set(clock, new Map()),
    add({ worker, clock, ...heard }: Reported): void {
      const reports = byClock.get(clock);
      assert(reports !== undefined, 'a report answers a clock that was assigned');
      reports.set(worker, heard);
    },
    take(count: number, clock: number): readonly Heard[] | undefined {
      const reports = byClock.get(clock);
      if (reports?.size !== count) return undefined;
      byClock.delete(clock);
      return Array.from({ length: count }, (_, worker) => reports.get(worker)!);
    },
  };
}

export function openLocalWorkers(stage: Stage): Workers {
  const { arena, control, plan, desks } = stage;
  const reports = createReports();
  const workers = Array.from({ length: plan.workers }, (_, worker) => {
    const at = (ring: 'inbox' | 'reports') => ringAt(arena.layout, worker, ring);
    const { inbox, reports: said } = desks?.[worker] ?? {
      inbox: longSender<Assignment>(openRingWriter(arena, at('inbox')), control.wake),
      reports: receiver<Report>(openRingReader(arena, at('reports')), control.wake),
    };
    return { inbox: backlog(inbox), said };
  });
  const flush = () => {
    // `filter`, not `some`: every ring must be offered its messages.
    if (workers.filter(({ inbox }) => inbox.flush()).length > 0) control.wake();
  };
  return {
    send(works, clock) {
      reports.expect(clock);
      works.forEach((work, worker) => workers[worker]?.inbox.push({ kind: 'work', clock, work }));
      flush();
    },
    heard(count, clock) {
      flush();
      workers.forEach(({ said }, worker) => {
        for (let report = said.take(); report !== undefined; report = said.take()) {
          reports.add({ worker, ...report });
        }
      });
      return reports.take(count, clock);
    },
    end() {
      for (const { inbox } of workers) inbox.push({ kind: 'end' });
      flush();
    },
    isSaid() {
      flush();
      return workers.every(({ inbox }) => inbox.isEmpty);
    },
  };
}

export function openAllWorkers(stage: Stage): Workers {
  const { arena, control, thread } = stage;
  const at = (ring: 'inbox' | 'reports') => ringAt(arena.layout, thread, ring);
  const orders = backlog(longSender<Order>(openRingWriter(arena, at('reports')), control.wake));
  const said = receiver<Reported>(openRingReader(arena, at('inbox')), control.wake);
  const reports = createReports();
  const flush = () => {
    if (orders.flush()) control.wake();
  };
  return {
    send(works, clock, shared) {
      reports.expect(clock);
      shared.forEach(orders.push);
      works.forEach((work, worker) => orders.push({ kind: 'work', worker, clock, work }));
      flush();
    },
    heard(count, clock) {
      flush();
      for (let report = said.take(); report !== undefined; report = said.take()) {
        reports.add(report);
      }
      return reports.take(count, clock);
    },
    end(clocks, shared) {
      shared.forEach(orders.push);
      orders.push({ kind: 'end', clocks });
      flush();
    },
    isSaid() {
      flush();
      return orders.isEmpty;
    },
  };
}
