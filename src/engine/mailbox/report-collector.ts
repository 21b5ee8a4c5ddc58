// Collects a clock's reports from a host's workers and from its children in the control tree, and passes them on together.
//
// The bytes that workers share take the direct links, and must arrive before the scheduler has the reports. For bytes to
// rank 0, the reports carry a fence: the number of packets that rank 0 must first have received from their host. Any other
// receiver confirms the bytes:
//
//   rank i ══ shared … flush ══▶ rank j ══ flushed ══▶ rank i ══ reports ══▶ its parent
import { assert } from '../../base/assert.ts';
import { incrementCount } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import type { Report } from '../runtime/messages.ts';
import type { ClusterPlan } from '../runtime/plan.ts';
import { toReportBatch, type OrderBatch, type ReportBatch } from '../runtime/scheduled/batches.ts';
import type { Subtree, TreeNode } from './control-tree.ts';

type CollectorPorts = {
  readonly cluster: Pick<ClusterPlan, 'rank' | 'size' | 'hosts' | 'workers'>;
  /** Asks a rank to confirm the bytes that this host has sent it. */
  flush(to: number, clock: number): void;
  /** Gets all reports of a clock, in the order of the workers. */
  complete(batches: readonly ReportBatch[]): void;
};

type OpenClock = {
  /** The workers of this host, and by child the number of workers, whose reports are missing. */
  readonly workers: Set<number>;
  readonly children: number[];
  readonly batches: ReportBatch[];
  /** The ranks that have bytes of this host's workers to confirm. */
  readonly unconfirmed: Set<number>;
};

/** A reason why a clock is still open. */
export type Awaited = { readonly clock: number; readonly ranks: Range; readonly what: string };

export class ReportCollector {
  readonly #ports: CollectorPorts;
  readonly #children: readonly Subtree[];
  /** By clock, oldest first. The pipeline bounds their number. */
  readonly #open = new Map<number, OpenClock>();
  /** Packets of shared bytes that this host has sent to rank 0; and on rank 0, those received, by sender. */
  #sent = 0;
  readonly #received = new Map<number, number>();

  constructor({ children }: TreeNode, ports: CollectorPorts) {
    this.#ports = ports;
    this.#children = children;
  }

  /** An order has passed this host. A long one comes in several batches. */
  expect({ clock, active = this.#ports.cluster.workers }: OrderBatch): void {
    if (this.#open.has(clock)) return;
    const { rank, hosts } = this.#ports.cluster;
    const countActive = ({ first, last }: Range) => Math.max(0, Math.min(last, active) - first);
    const workers = new Set<number>();
    for (let i = 0; i < countActive(hosts[rank]!); i++) workers.add(hosts[rank]!.first + i);
    const children = this.#children.map((child) => countActive(child.workers));
    this.#open.set(clock, { workers, children, batches: [], unconfirmed: new Set() });
  }

  countSent(to: number): void {
    if (to === 0) this.#sent += 1;
  }

  countReceived(from: number): void {
    if (this.#ports.cluster.rank > 0) return;
    incrementCount(this.#received, from);
    for (const clock of this.#open.keys()) this.#completeIfReady(clock);
  }

  /** `receivers`: the ranks with which the worker has shared bytes in this clock. */
  addLocal(worker: number, report: Report<Uint8Array>, receivers: ReadonlySet<number>): void {
    const { rank, size } = this.#ports.cluster;
    const { workers, batches, unconfirmed } = this.#find(report.clock);
    workers.delete(worker);
    batches.push(toReportBatch(worker, report, receivers.has(0) ? [rank, this.#sent] : []));
    // Two hosts have only one link, which keeps the bytes ahead of the next work.
    if (size > 2) for (const to of receivers) if (to > 0) unconfirmed.add(to);
    if (workers.size > 0) return;
    for (const to of unconfirmed) this.#ports.flush(to, report.clock);
    this.#completeIfReady(report.clock);
  }

  addRemote(from: number, batch: ReportBatch): void {
    const { children, batches } = this.#find(batch.clock);
    const child = this.#children.findIndex(({ ranks }) => ranks.first === from);
    assert(batch.sizes.length <= children[child]!, 'a child reports the work that it was assigned');
    children[child]! -= batch.sizes.length;
    batches.push(batch);
    this.#completeIfReady(batch.clock);
  }

  confirm(from: number, clock: number): void {
    this.#find(clock).unconfirmed.delete(from);
    this.#completeIfReady(clock);
  }

  /** Oldest first. */
  *listAwaited(): Generator<Awaited, void> {
    const only = (first: number) => ({ first, last: first + 1 });
    const { rank } = this.#ports.cluster;
    for (const [clock, open] of this.#open) {
      const [worker] = open.workers;
      if (worker !== undefined)
        yield { clock, ranks: only(rank), what: `the report of worker ${worker} on rank ${rank}` };
      else
        for (const to of open.unconfirmed)
          yield { clock, ranks: only(to), what: `rank ${to} to confirm shared data` };
      for (const { ranks } of this.#children.filter((_, child) => open.children[child]! > 0)) {
        const { first, last } = ranks;
        const senders = last - first > 1 ? `ranks ${first} to ${last - 1}` : `rank ${first}`;
        yield { clock, ranks, what: `the reports of ${senders}` };
      }
      const late = this.#findLateSender(open);
      if (late !== undefined)
        yield { clock, ranks: only(late), what: `the shared data of rank ${late}` };
    }
  }

  #find(clock: number): OpenClock {
    const open = this.#open.get(clock);
    assert(open !== undefined, 'a report answers a clock that was assigned');
    return open;
  }

  /** On rank 0: a host whose reports have overtaken its bytes. */
  #findLateSender({ batches }: OpenClock): number | undefined {
    if (this.#ports.cluster.rank > 0) return undefined;
    for (const { fences } of batches) {
      for (let i = 0; i < fences.length; i += 2)
        if ((this.#received.get(fences[i]!) ?? 0) < fences[i + 1]!) return fences[i];
    }
    return undefined;
  }

  #completeIfReady(clock: number): void {
    const open = this.#find(clock);
    const { workers, children, unconfirmed, batches } = open;
    if (workers.size > 0 || unconfirmed.size > 0 || children.some((missing) => missing > 0)) return;
    if (this.#findLateSender(open) !== undefined) return;
    this.#open.delete(clock);
    this.#ports.complete(batches.sort((a, b) => a.first - b.first));
  }
}
