// Exchanges the reports of a replicated schedule (runtime/scheduled/replicated.ts): each host sends those of its workers to all others.
//
//   rank i ══ shared … reports ══▶ rank j ──▶ its scheduler
//
// A link keeps the order, so shared bytes need no confirmation. Another host may be a clock ahead. Its packets are then held,
// because this host's scheduler may still be reading the bytes that they replace.
import { upTo } from '../../base/lists.ts';
import type { Report } from '../runtime/messages.ts';
import type { ClusterPlan } from '../runtime/plan.ts';
import {
  joinReports,
  toReportBatch,
  type OrderBatch,
  type ReportBatch,
} from '../runtime/scheduled/batches.ts';
import type { Packet } from '../transport/network.ts';
import type { Awaited } from './report-collector.ts';
import { absorbSums, attachSums, type SummedBuffer } from './report-sums.ts';

type ExchangePorts = {
  readonly cluster: Pick<ClusterPlan, 'rank' | 'size' | 'hosts' | 'firstWorker'>;
  readonly summed: SummedBuffer;
  send(to: number, batch: ReportBatch): void;
  /** Passes reports to this host's scheduler. */
  deliver(batches: readonly ReportBatch[]): void;
  /** Handles a packet that was held. */
  replay(from: number, packet: Packet): void;
};

export class ReportExchange {
  readonly #ports: ExchangePorts;
  #order: OrderBatch | undefined;
  /** By rank: the number of reports that the clock lacks, and the packets of a later clock. */
  #missing: number[];
  readonly #held: readonly Packet[][];
  /** The reports of this host, and the number of its workers that have not finished the clock. */
  #own: ReportBatch[] = [];
  #unfinished = 0;
  /** Reports of other hosts. Their sums may be added only when this host has sent its own. */
  readonly #remote: ReportBatch[] = [];
  /** What the scheduler has left in the summed buffer. All hosts have it, so it is set aside during a clock. */
  #earlierSums: Uint8Array = new Uint8Array(0);

  constructor(ports: ExchangePorts) {
    this.#ports = ports;
    this.#missing = upTo(ports.cluster.size).fill(0);
    this.#held = this.#missing.map(() => []);
  }

  /** An order of this host's scheduler. With `active`, each host does that work for itself. A long order comes in several batches. */
  expect(order: OrderBatch): void {
    if (order.clock === this.#order?.clock && order.first > 0) return;
    const [{ rank, hosts }, { active }] = [this.#ports.cluster, order];
    this.#order = order;
    this.#earlierSums = this.#ports.summed.take();
    this.#missing = hosts.map(({ first, last }, host) =>
      active === undefined ? last - first : host === rank ? active : 0,
    );
    [this.#own, this.#unfinished] = [[], this.#missing[rank]!];
    this.#held.forEach((packets, from) => {
      for (const packet of packets.splice(0)) this.#ports.replay(from, packet);
    });
  }

  /** Keeps a copy of a packet, and returns true, if it belongs to a later clock. */
  hold(from: number, { header, payload }: Packet): boolean {
    if (this.#missing[from]! > 0) return false;
    this.#held[from]!.push({ header, payload: new Uint8Array(payload) });
    return true;
  }

  addLocal(worker: number, report: Report<Uint8Array>): void {
    const [{ rank, size, firstWorker }, { active, digest, requests }] = [
      this.#ports.cluster,
      this.#order!,
    ];
    this.#own.push(toReportBatch(active === undefined ? worker : worker - firstWorker, report, []));
    if (--this.#missing[rank]! > 0) return;
    this.#own = [...joinReports(this.#own.sort((a, b) => a.first - b.first))];
    const { summed } = this.#ports;
    const sums = summed.take();
    for (const terms of [this.#earlierSums, sums]) summed.add(terms);
    if (active !== undefined) return;
    this.#own = this.#own.map((batch) => ({ ...batch, digest, requests }));
    const sent = attachSums(this.#own, sums);
    for (let to = 0; to < size; to++)
      if (to !== rank) for (const batch of sent) this.#ports.send(to, batch);
    this.#deliverRemote();
  }

  /** A worker has the results of its last collectives, which the scheduler may read. */
  finishLocal(): void {
    if (--this.#unfinished === 0) this.#ports.deliver(this.#own);
  }

  addRemote(from: number, batch: ReportBatch): void {
    this.#missing[from]! -= batch.sizes.length;
    this.#remote.push(batch);
    if (this.#missing[this.#ports.cluster.rank] === 0) this.#deliverRemote();
  }

  #deliverRemote(): void {
    const { summed } = this.#ports;
    this.#ports.deliver(this.#remote.splice(0).map((batch) => absorbSums(summed, batch)));
  }

  *listAwaited(): Generator<Awaited, void> {
    for (const [first, missing] of this.#missing.entries()) {
      const ranks = { first, last: first + 1 };
      if (missing > 0)
        yield { clock: this.#order!.clock, ranks, what: `the reports of rank ${first}` };
    }
  }
}
