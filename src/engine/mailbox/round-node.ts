// A host's part in the exchange of owned rows on many hosts, in place of the server node's two messages for every peer and clock.
// A round is a reduce-scatter and an all-gather through the levels of ../collectives/levels.ts (round-plan.ts):
//
//   deltas ─▶ level 1 ─▶ level 0 ─▶ the owner applies them ─▶ level 0 ─▶ level 1 ─▶ values
//             summed on the way                               forwarded as they are
//
// A round's clock is the lowest that the hosts had finished when they joined it (round-timing.ts), so a round may cover several.
// Only one round is under way: its values contain all that a host has sent, and only unsent deltas are added on top.
//
// Deltas of a bulk-synchronous run or for a reducer are not summed. They are relayed, and their owner applies them in rank order.
import { upTo } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import type { Steps } from '../../base/steps.ts';
import { mayRead } from '../parameter-server/freshness.ts';
import { RowSet } from '../parameter-server/row-set.ts';
import { readPolicy } from '../parameter-server/table.ts';
import type { TablePlan } from '../parameter-server/types.ts';
import type { ActorContext } from '../runtime/context.ts';
import { findFirstCreatedClock } from '../runtime/created-tables.ts';
import { findOwnedRows, type ClusterPlan } from '../runtime/plan.ts';
import { releasePayload, retainPayload } from '../transport/payloads.ts';
import type { ClockStatus } from './clock-status.ts';
import type { RoundMessage } from './messages.ts';
import type { Outbox } from './outbox.ts';
import { alwaysFreshClock, type NodeStore, type Payloads, type TouchedRows } from './ports.ts';
import { joinParts, RoundInbox, summed, type Part } from './round-packets.ts';
import { isSummed, planRoundSteps, type RoundStep } from './round-plan.ts';
import { RoundTiming } from './round-timing.ts';

/** The round under way. `clock` and `silent` describe the hosts that this one has heard of. */
type Round = { step: number; clock: number; silent: boolean; parts: readonly Part[] };

const selectParts = (parts: readonly Part[], { first, last }: Range) =>
  parts.filter(({ owner }) => first <= owner && owner < last);

function releaseParts(parts: readonly Part[]): void {
  for (const { payload } of parts) releasePayload(payload);
}

export class RoundNode {
  readonly #actor: ActorContext;
  readonly #cluster: ClusterPlan;
  readonly #store: NodeStore;
  readonly #outbox: Pick<Outbox, 'send'>;
  readonly #steps: readonly RoundStep[];
  readonly #tables: Readonly<Record<'summed' | 'relayed', readonly TablePlan[]>>;
  /** By table: the owned rows that have changed since their values were sent. */
  readonly #changed: readonly RowSet[];
  readonly #inbox = new RoundInbox();
  readonly #timing: RoundTiming;
  #round: Round | undefined;
  /** Of the last round that has ended. */
  #clock = 0;
  /** The host that joined last, as far as this one knows: in the current round, and in the one before. */
  #straggler = 0;
  #lastStraggler: number | undefined;

  constructor(
    actor: ActorContext,
    cluster: ClusterPlan,
    ports: { readonly store: NodeStore; readonly outbox: Pick<Outbox, 'send'> },
  ) {
    const { plan } = actor;
    const tables = plan.tables.slice(0, plan.planned);
    this.#actor = actor;
    this.#cluster = cluster;
    this.#store = ports.store;
    this.#outbox = ports.outbox;
    this.#steps = planRoundSteps(cluster.rank, cluster.size);
    this.#timing = new RoundTiming(plan.lockStep ? 'bsp' : plan.policy.consistency);
    this.#tables = {
      summed: tables.filter((table) => isSummed(plan, table)),
      relayed: tables.filter((table) => !isSummed(plan, table)),
    };
    this.#changed = tables.map(({ rows }) => {
      const { first, last } = findOwnedRows(cluster, rows);
      return new RowSet(last - first, first);
    });
    // Workers then wait for the clocks of the tables, and not for those of single rows.
    actor.control.setHasRounds();
    for (const { id, rows, access } of tables) {
      if (access === 'rows')
        this.#store.markFresh(id, Int32Array.from(upTo(rows)), alwaysFreshClock);
    }
  }

  /** The last round has ended, and the tables are equal on all hosts. */
  get finished(): boolean {
    return this.#clock >= this.#totalClocks;
  }

  /** Describes what this host waits for, for a timeout message. */
  get waitingFor(): string {
    return `clock ${this.#clock + 1} of rank ${this.#awaited ?? this.#cluster.rank}`;
  }

  get clockStatus(): ClockStatus {
    const { rank, size } = this.#cluster;
    const clocks = new Array<number>(size).fill(this.#clock).with(rank, this.#readHostClock());
    // After the first step a partner is mostly waiting too, probably for the same host as in the last round.
    const suspect = this.#round?.step === 0 ? undefined : this.#lastStraggler;
    return { clocks, waitsFor: suspect ?? this.#awaited };
  }

  toString(): string {
    return `rounds clock=${this.#clock} step=${this.#round?.step ?? '-'} awaits=${this.#awaited ?? '-'}`;
  }

  /** Reads the payload before its first pause. @throws if the store rejects its rows */
  *packet(from: number, message: RoundMessage, payload: Uint8Array): Steps {
    if (message.lastClock > 0) this.#actor.control.setLastClock(message.lastClock);
    this.#straggler = message.straggler;
    this.#inbox.add(from, message, payload);
    yield* this.advance();
  }

  /** Takes all steps that are due. Call it when the workers may have finished a clock. */
  *advance(): Steps {
    for (;;) {
      // See round-handover.ts. A worker registers a table before it ends that clock, so the clock is read first.
      const clock = Math.min(this.#readHostClock(), findFirstCreatedClock(this.#actor));
      const round = this.#round;
      if (round === undefined) {
        if (!this.#isDue(clock)) return;
        yield* this.#join(clock);
      } else if (this.#awaited === undefined) yield* this.#finishStep(round);
      else return;
    }
  }

  get #totalClocks(): number {
    return this.#actor.control.lastClock() || this.#cluster.clocks;
  }

  get #awaited(): number | undefined {
    return this.#round && this.#inbox.findMissing(this.#steps[this.#round.step]!.sources);
  }

  #readHostClock(): number {
    const { plan, control } = this.#actor;
    return plan.lockStep ? control.minPushed() : control.minClock();
  }

  #isDue(hostClock: number): boolean {
    const [hasPartnerBegun, isAwaited] = [!this.#inbox.isEmpty, this.#isAwaited(hostClock)];
    const state = { hostClock, roundClock: this.#clock, hasPartnerBegun, isAwaited };
    return this.#timing.isDue(state);
  }

  /** False if the workers can go on from `clock` without a round. */
  #isAwaited(clock: number): boolean {
    const { plan, control } = this.#actor;
    // A resumed run begins with a barrier, which no worker announces.
    if (this.#clock === 0 || clock === control.barrierClock()) return true;
    if (clock >= this.#totalClocks || findFirstCreatedClock(this.#actor) < Infinity) return true;
    return !mayRead(readPolicy(plan.tables, plan.policy), clock, this.#clock);
  }

  *#join(clock: number): Steps {
    const { relayed: tables } = this.#tables;
    const last = clock >= this.#totalClocks;
    const { parts, own, silent } = this.#actor.plan.lockStep
      ? { ...(yield* this.#store.flushOrdered()), own: [] }
      : { ...(yield* this.#store.flush({ early: false, last, tables })), silent: false };
    this.#markChanged(own);
    const relayed = parts.flatMap((payloads, owner) => this.#toParts(owner, payloads));
    this.#straggler = this.#cluster.rank;
    this.#round = { step: 0, clock, silent, parts: relayed };
    yield* this.#sendStep(this.#round);
  }

  *#sendStep(round: Round): Steps {
    const { sends, kept } = this.#steps[round.step]!;
    const { summed: tables } = this.#tables;
    const hasSums = tables.length > 0 && round.step < this.#steps.length / 2;
    // Only a host's own deltas are rounded: it keeps the error, and so still reads its own writes.
    const isExact = round.step > 0 || round.clock >= this.#totalClocks;
    for (const { hosts, shards: owners } of sends) {
      const payloads = hasSums ? yield* this.#store.takeSums({ tables, owners, isExact }) : [];
      const sums = this.#toParts(summed, payloads);
      yield* this.#send(hosts, round, [...sums, ...selectParts(round.parts, owners)]);
      releaseParts(sums);
    }
    const staying = new Set(selectParts(round.parts, kept));
    releaseParts(round.parts.filter((part) => !staying.has(part)));
    round.parts = [...staying];
  }

  *#send(hosts: readonly number[], { clock, silent }: Round, parts: readonly Part[]): Steps {
    const { run } = this.#cluster;
    const [straggler, lastClock] = [this.#straggler, this.#actor.control.lastClock()];
    const common = { kind: 'round', clock, silent, straggler, lastClock, run } as const;
    for (const { payload, ...listed } of joinParts(parts)) {
      const header: RoundMessage = { ...common, ...listed };
      for (const host of hosts) {
        this.#store.countSent([payload]);
        this.#outbox.send(host, { header, payload: retainPayload(payload) });
      }
      releasePayload(payload);
      if (!listed.last) yield;
    }
  }

  *#finishStep(round: Round): Steps {
    for (const source of this.#steps[round.step]!.sources) {
      const { message, parts } = this.#inbox.take(source);
      round.clock = Math.min(round.clock, message.clock);
      round.silent &&= message.silent;
      round.parts = [...round.parts, ...parts.filter(({ owner }) => owner !== summed)];
      const sums = parts.filter(({ owner }) => owner === summed);
      yield* this.#consume(sums, ({ payload }) => this.#store.addSums(payload));
    }
    if (round.step === this.#steps.length - 1) return yield* this.#install(round);
    if (round.step + 1 === this.#steps.length / 2) round.parts = yield* this.#applyDeltas(round);
    round.step += 1;
    yield* this.#sendStep(round);
  }

  /** Applies the deltas of all hosts to the owned rows, and returns the values that have changed. */
  *#applyDeltas({ parts, silent }: Round): Steps<readonly Part[]> {
    const { rank } = this.#cluster;
    const { lockStep } = this.#actor.plan;
    const apply = ({ payload }: Part) => this.#markChanged(this.#store.apply(payload));
    const byRank = parts.toSorted((a, b) => a.from - b.from);
    if (lockStep && !silent) this.#markChanged(this.#store.clearReplaced());
    yield* this.#consume(
      byRank.filter(({ from }) => from < rank),
      apply,
    );
    if (lockStep) this.#markChanged(yield* this.#store.foldLocal());
    yield* this.#consume(
      byRank.filter(({ from }) => from > rank),
      apply,
    );
    if (!lockStep) {
      const own = { tables: this.#tables.summed, owners: { first: rank, last: rank + 1 } };
      const sums = yield* this.#store.takeSums({ ...own, isExact: true });
      yield* this.#consume(this.#toParts(summed, sums), apply);
    }
    const changed = this.#changed.map((rows, table) => ({ table, rows: rows.take('all') }));
    return this.#toParts(rank, yield* this.#store.values(changed, true));
  }

  *#install({ parts, clock }: Round): Steps {
    const { control } = this.#actor;
    const { rank } = this.#cluster;
    yield* this.#consume(parts, ({ owner, payload }) => {
      if (owner !== rank) this.#store.install(payload, owner, []);
    });
    this.#round = undefined;
    this.#clock = clock;
    this.#timing.onEnd({ hostClock: this.#readHostClock(), roundClock: clock });
    this.#lastStraggler = this.#straggler === rank ? undefined : this.#straggler;
    for (const table of this.#changed.keys()) control.setTableClock(table, clock);
    control.setShardClock(clock);
    control.wakeWorkers();
  }

  *#consume(parts: readonly Part[], use: (part: Part) => void): Steps {
    for (const part of parts) {
      use(part);
      releasePayload(part.payload);
      yield;
    }
  }

  #toParts(owner: number, payloads: Payloads): readonly Part[] {
    return payloads.map((payload) => ({ owner, from: this.#cluster.rank, payload }));
  }

  #markChanged(touched: readonly TouchedRows[]): void {
    for (const { table, rows } of touched) this.#changed[table]!.addList(rows);
  }
}
