// Messages between the scheduler and the workers: on one host through their rings, on several through the mailbox of
// this host. Neither direction blocks: messages that do not fit into a full ring wait here, so a scheduler that hands
// out work never keeps a worker from reporting.
import { assert } from '../../../base/assert.ts';
import {
  createLongSender,
  createReceiver,
  encodeForwarded,
  type Assignment,
  type SchedulerMessage,
  type Report,
  type Sender,
  type PieceTransfer,
  type SharedBytes,
} from '../messages.ts';
import { openRingReader, openRingWriter } from '../../memory/ring.ts';
import { ringAddress } from '../../memory/layout.ts';
import type { ProgramActorContext } from '../context.ts';
import { createSpaces } from '../spaces.ts';
import { openReport } from '#node/engine/runtime/scheduled/attachments';
import { packOrders, unpackReports } from '#node/engine/runtime/scheduled/batches';
import type { ReportBatch } from './batches.ts';
import type { ScheduleReplica } from './replicated.ts';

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

/** Queues messages that do not fit into the ring yet. `wake` wakes its reader. */
function createBacklog<M>(ring: Sender<M>, wake: () => void) {
  const waiting: M[] = [];
  return {
    push: (message: M) => void waiting.push(message),
    /** Returns true if no message is left. Without `wakes`, the caller wakes the reader. */
    flush(wakes = true): boolean {
      const before = waiting.length;
      while (waiting.length > 0 && ring.offer(waiting[0]!)) waiting.shift();
      if (wakes && waiting.length < before) wake();
      return waiting.length === 0;
    },
  };
}

/** Groups reports by clock: with several clocks in flight, they arrive in any order. */
function createReports() {
  const byClock = new Map<number, { readonly results: PushResult[]; count: number }>();
  return {
    expect: (clock: number) => void byClock.set(clock, { results: [], count: 0 }),
    add(worker: number, report: Omit<Report, 'kind'>): void {
      const reports = byClock.get(report.clock);
      assert(reports !== undefined, 'a report answers a clock that was assigned');
      reports.results[worker] = report;
      reports.count += 1;
    },
    take(count: number, clock: number): readonly PushResult[] | undefined {
      const reports = byClock.get(clock);
      if (reports?.count !== count) return undefined;
      byClock.delete(clock);
      return reports.results;
    },
  };
}

export function createLocalWorkerChannels(actor: ProgramActorContext): WorkerChannels {
  const { arena, control, plan, localChannels } = actor;
  const reports = createReports();
  const workers = Array.from({ length: plan.workers }, (_, worker) => {
    const at = (ring: 'inbox' | 'reports') => ringAddress(arena.layout, worker, ring);
    const wake = () => control.wakeThread(worker);
    const { inbox, reports: incoming } = localChannels?.[worker] ?? {
      inbox: createLongSender<Assignment>(openRingWriter(arena, at('inbox')), wake),
      reports: createReceiver<Report>(openRingReader(arena, at('reports'), wake)),
    };
    return { inbox: createBacklog(inbox, wake), incoming };
  });
  let backlogged: typeof workers = [];
  const flush = () => (backlogged = backlogged.filter(({ inbox }) => !inbox.flush())).length === 0;
  /** Wakes the first `count` workers together, which takes this thread a few system calls instead of one for each. */
  const flushAll = (count: number) => {
    backlogged = workers.filter(({ inbox }, worker) => !inbox.flush(worker >= count));
    control.wakeWorkers(count);
  };
  return {
    send(works, clock) {
      reports.expect(clock);
      control.expectReports(works.length);
      const active = works.length < plan.workers ? works.length : undefined;
      works.forEach((work, worker) =>
        workers[worker]?.inbox.push({ kind: 'work', clock, active, work }),
      );
      flushAll(works.length);
    },
    collect(count, clock) {
      flush();
      workers.forEach(({ incoming }, worker) => {
        for (let report = incoming.take(); report !== undefined; report = incoming.take()) {
          reports.add(worker, report);
        }
      });
      return reports.take(count, clock);
    },
    end() {
      for (const { inbox } of workers) inbox.push({ kind: 'end' });
      flushAll(workers.length);
    },
    isFlushed: flush,
  };
}

export function createClusterWorkerChannels(
  actor: ProgramActorContext,
  replica?: ScheduleReplica,
): WorkerChannels {
  const { arena, control, plan, thread } = actor;
  const at = (ring: 'inbox' | 'reports') => ringAddress(arena.layout, thread, ring);
  const wake = control.wakeMailbox;
  const orders = createBacklog(
    createLongSender<SchedulerMessage>(openRingWriter(arena, at('reports')), wake),
    wake,
  );
  const incoming = createReceiver<ReportBatch>(openRingReader(arena, at('inbox'), wake));
  const [reports, spaces] = [createReports(), createSpaces(arena, plan)];
  return {
    send(works, clock, shared) {
      reports.expect(clock);
      if (!replica) shared.forEach(orders.push);
      const active = works.length < plan.cluster!.workers ? works.length : undefined;
      const batches = packOrders(works.map(encodeForwarded), { clock, active });
      (replica?.stamp(batches) ?? batches).forEach(orders.push);
      orders.flush();
    },
    collect(count, clock) {
      orders.flush();
      for (let batch = incoming.take(); batch !== undefined; batch = incoming.take()) {
        replica?.check(batch);
        let worker = batch.first;
        for (const { clock: reported, pushMs, partial } of unpackReports(batch))
          reports.add(worker++, {
            clock: reported,
            pushMs,
            partial: openReport(arena.u8, spaces, partial),
          });
      }
      return reports.take(count, clock);
    },
    end(totalClocks, shared) {
      if (!replica) shared.forEach(orders.push);
      orders.push({ kind: 'end', totalClocks });
      orders.flush();
    },
    isFlushed: () => orders.flush(),
  };
}
