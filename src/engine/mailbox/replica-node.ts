// A host's part in the exchange of replicated tables. It carries out the decisions of ../parameter-server/replicas/exchange.ts on the
// host's tables and links, and tells the workers which clocks have arrived: they wait for that (../runtime/freshness-gate.ts).
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import type { Range } from '../../base/ranges.ts';
import { forEachRange, type Steps } from '../../base/steps.ts';
import { createTaskRunner } from '../parameter-server/replicas/chunk-tasks.ts';
import {
  ChunkStore,
  type Contribution,
  type OpenChunk,
  type Staged,
} from '../parameter-server/replicas/chunks.ts';
import {
  ReplicaExchange,
  type ChunkId,
  type ChunkOutput,
  type ExchangeInput,
} from '../parameter-server/replicas/exchange.ts';
import type { ReplicationPlan } from '../parameter-server/replicas/plan.ts';
import { planRound, type Chunk } from '../parameter-server/replicas/rounds.ts';
import {
  openTaskBoard,
  type TaskBoard,
  type TaskKind,
} from '../parameter-server/replicas/task-board.ts';
import type { ActorContext } from '../runtime/context.ts';
import { readsOnlyReplicas, type ClusterPlan } from '../runtime/plan.ts';
import { acquirePayloadCopy, releasePayload, retainPayload } from '../transport/payloads.ts';
import type { ClockStatus } from './clock-status.ts';
import type { ReplicaMessage } from './messages.ts';
import type { Outbox } from './outbox.ts';

/** A chunk under way. `clock`, `period` and `straggler` describe the differences that have arrived, as in a message. */
type Pending = ChunkId & {
  readonly children: Map<number, Contribution>;
  clock: number;
  period: number;
  straggler: number;
  open: OpenChunk | undefined;
  own: Staged | undefined;
  merged: Staged | undefined;
};

export class ReplicaNode {
  /** Bytes sent, by table. */
  readonly bytesSent: number[] = [];
  readonly #actor: ActorContext;
  readonly #cluster: ClusterPlan;
  readonly #plan: ReplicationPlan;
  readonly #outbox: Pick<Outbox, 'send'>;
  readonly #store: ChunkStore;
  readonly #exchange: ReplicaExchange;
  readonly #hash: number;
  readonly #board: TaskBoard;
  readonly #pending = new Map<number, Pending>();
  /** The chunks that have a task on the board, by slot. */
  readonly #posted = new Map<number, Pending>();
  /** Slots whose tasks no worker was woken for. */
  readonly #ownTasks: number[] = [];
  /** The chunks of the current round, and the tasks that remain to be posted. */
  #round:
    | {
        readonly first: number;
        readonly chunks: readonly Chunk[];
        readonly unposted: Record<TaskKind, number>;
      }
    | undefined;
  #lastMerged: Pending | undefined;
  #hostClock = 0;
  #isSettled = false;

  constructor(actor: ActorContext, cluster: ClusterPlan, outbox: Pick<Outbox, 'send'>) {
    const { rank, size } = cluster;
    this.#actor = actor;
    this.#cluster = cluster;
    this.#plan = cluster.replication!;
    this.#outbox = outbox;
    const { tables, pace, firstClock, board } = this.#plan;
    this.#hash = tables.reduce((sum, { hash }) => Math.imul(sum, 31) ^ hash, pace.lag) >>> 0;
    this.#store = new ChunkStore(actor, actor.plan.tables, this.#plan);
    const runner = createTaskRunner(actor, actor.plan.tables, tables);
    this.#board = openTaskBoard(actor.arena, board, runner);
    this.#exchange = new ReplicaExchange({
      rank,
      size,
      isFlat: this.#plan.isFlat,
      firstClock,
      window: board.slots,
      pace,
      countChunks: (span) => this.#listChunks(span).length,
    });
  }

  /** The last round has been applied, and the tables are equal on all hosts. */
  get finished(): boolean {
    return this.#isSettled;
  }

  /** Describes the neighbour that the current round waits for, if any. */
  get waitingFor(): string | undefined {
    const { child, parent } = this.#exchange.awaited;
    const rank = child ?? parent;
    return rank === undefined ? undefined : `clock ${this.#exchange.clock + 1} of rank ${rank}`;
  }

  /** Adds what the rounds tell to the status of the shards, if those get only the clocks of barriers. */
  completeStatus(shards: ClockStatus): ClockStatus {
    if (!readsOnlyReplicas(this.#actor.plan)) return shards;
    const { child, parent } = this.#exchange.awaited;
    const { clock = 0, straggler } = this.#lastMerged ?? {};
    // A parent is mostly waiting too, probably for the same host as in the last round.
    const suspect = straggler === this.#cluster.rank ? undefined : straggler;
    return {
      clocks: shards.clocks.map((reported) => Math.max(reported, clock)),
      waitsFor: child ?? suspect ?? parent ?? shards.waitsFor,
    };
  }

  toString(): string {
    return this.#exchange.toString();
  }

  /** All workers of this host have finished `clock` clocks. Call it also when one may have finished a task. */
  *onClock(clock: number): Steps {
    this.#hostClock = clock;
    // Workers announce a barrier before they finish the clock in front of it.
    const barrier = this.#actor.control.barrierClock();
    const stop = barrier > this.#exchange.clock ? barrier : this.#cluster.clocks;
    this.#step({ kind: 'clock', clock, stop });
    yield* this.#runTasks();
  }

  /** Reads the payload before its first pause. @throws ERR_PROGRAM if the sender has ordered the rows differently */
  *packet(from: number, message: ReplicaMessage, payload: Uint8Array): Steps {
    if (message.hash !== this.#hash) {
      const rule = 'replicated tables must have the same rows, uses and staleness on all hosts';
      const found = `they differ on ranks ${from} and ${this.#cluster.rank}`;
      throw new SystemError('ERR_PROGRAM', `${rule}, but ${found}\ncount uses over all the data`);
    }
    if (message.lastClock > 0) this.#actor.control.setLastClock(message.lastClock);
    const { kind, round, chunk } = message;
    const pending = this.#getPending(message);
    pending.clock = Math.min(pending.clock, message.clock);
    pending.period = Math.min(pending.period, message.period);
    pending.straggler = message.straggler;
    if (kind === 'merged') {
      assert(pending.open !== undefined, 'a merged chunk was packed here');
      pending.merged = this.#store.stageMerged(pending.open, payload);
      this.#step({ kind, round, chunk });
    } else {
      pending.children.set(from, { payload: acquirePayloadCopy(payload), isSum: kind === 'sums' });
      this.#step({ kind: 'deltas', round, chunk, from });
    }
    yield* this.#runTasks();
  }

  #step(input: ExchangeInput): void {
    const { arena, control } = this.#actor;
    for (const output of this.#exchange.step(input)) {
      if (output.kind === 'advance') {
        Atomics.store(arena.i32, this.#plan.roundEnd / 4, this.#exchange.span.last);
        control.setReplicaClock(output.clock);
        control.wakeWorkers();
      } else if (output.kind === 'pack') this.#pack(output);
      else if (output.kind === 'reduce') this.#reduce(output);
      else this.#apply(output);
    }
  }

  /** Runs the tasks that no worker takes, and continues the chunks whose tasks are done. */
  *#runTasks(): Steps {
    for (;;) {
      for (const slot of this.#posted.keys()) if (this.#board.collect(slot)) this.#finishTask(slot);
      const slot = this.#ownTasks.shift();
      if (slot === undefined) break;
      if (this.#board.run(slot)) yield;
    }
    const isOver =
      this.#exchange.clock >= (this.#actor.control.lastClock() || this.#cluster.clocks);
    if (isOver && !this.#isSettled && this.#hostClock > this.#plan.firstClock)
      yield* this.#settle();
    this.#isSettled = isOver;
  }

  #postTask(kind: TaskKind, pending: Pending): void {
    const slot = this.#findSlot(pending);
    this.#posted.set(slot, pending);
    this.#board.post(slot, kind, pending.open!.operands);
    // After a round's last task this thread would only wait, so handing it over would gain nothing.
    const isLast = --this.#round!.unposted[kind] === 0;
    const worker = isLast ? undefined : this.#board.reserveWorker();
    if (worker === undefined) this.#ownTasks.push(slot);
    else this.#actor.control.wakeThread(worker);
  }

  #finishTask(slot: number): void {
    const pending = this.#posted.get(slot)!;
    const { round, chunk } = pending;
    this.#posted.delete(slot);
    if (pending.merged) {
      this.#pending.delete(toKey(pending));
      return this.#step({ kind: 'applied', round, chunk, period: pending.period });
    }
    pending.own = this.#store.readPacked(pending.open!, this.#exchange.span.last - 1);
    pending.straggler = this.#cluster.rank;
    this.#step({ kind: 'deltas', round, chunk, from: this.#cluster.rank });
  }

  #pack(id: ChunkId): void {
    const pending = this.#getPending(id);
    const chunks = this.#listChunks(this.#exchange.span);
    pending.open = this.#store.open(this.#findSlot(id), chunks[id.chunk]!);
    pending.clock = Math.min(pending.clock, this.#hostClock);
    pending.period = Math.min(pending.period, this.#exchange.wantedPeriod);
    this.#postTask('pack', pending);
  }

  #reduce(output: ChunkOutput): void {
    const pending = this.#getPending(output);
    const { parent, children } = output.node;
    const parts = {
      own: pending.own!,
      children: children.map((rank) => pending.children.get(rank)!),
    };
    if (parent === undefined)
      pending.merged = this.#store.reduce(pending.open!, parts, this.#cluster.size);
    else if (children.length === 0)
      this.#send(pending, parts.own, { kind: 'deltas', to: [parent] });
    else
      this.#send(pending, this.#store.reduce(pending.open!, parts), { kind: 'sums', to: [parent] });
    for (const { payload } of parts.children) releasePayload(payload);
  }

  #apply(output: ChunkOutput): void {
    const pending = (this.#lastMerged = this.#getPending(output));
    const to = output.node.children;
    if (to.length > 0) this.#send(pending, pending.merged!, { kind: 'merged', to });
    this.#store.prepareApply(pending.open!, pending.merged!, pending.clock);
    this.#postTask('apply', pending);
  }

  /** Drops the rounding errors of the last round, in which the replicas differ. */
  *#settle(): Steps {
    const { arena, plan } = this.#actor;
    for (const { id, base } of this.#plan.tables) {
      const { at, rows, rowBytes } = plan.tables[id]!;
      yield* forEachRange(rows, rowBytes / 32, (first, last) =>
        arena.copy(at + first * rowBytes, base + first * rowBytes, (last - first) * rowBytes),
      );
    }
  }

  #send(
    { round, chunk, clock, period, straggler, open }: Pending,
    staged: Staged,
    { kind, to }: Pick<ReplicaMessage, 'kind'> & { readonly to: readonly number[] },
  ): void {
    open!.chunk.forEach(({ table }, i) => {
      this.bytesSent[table] = (this.bytesSent[table] ?? 0) + to.length * staged.sizes[i]!;
    });
    const { run } = this.#cluster;
    const lastClock = this.#actor.control.lastClock();
    const hash = this.#hash;
    const progress = { clock, period, straggler, lastClock };
    const header: ReplicaMessage = { kind, round, chunk, ...progress, hash, run };
    const payload = this.#store.toPayload(staged);
    for (const rank of to) this.#outbox.send(rank, { header, payload: retainPayload(payload) });
    releasePayload(payload);
  }

  /** Called only after the workers have finished the round's clocks: by then they have announced a barrier that follows them. */
  #listChunks(span: Range): readonly Chunk[] {
    if (this.#round?.first === span.first) return this.#round.chunks;
    const [{ tables, isFlat }, { passClocks }] = [this.#plan, this.#plan.pace];
    const { clocks, size: hosts } = this.#cluster;
    const barrier = this.#actor.control.barrierClock();
    const chunks = planRound({ tables, passClocks, clocks, hosts, isFlat, barrier }, span);
    const unposted = { pack: chunks.length, apply: chunks.length };
    this.#round = { first: span.first, chunks, unposted };
    return chunks;
  }

  #findSlot({ chunk }: ChunkId): number {
    return chunk % this.#plan.board.slots;
  }

  #getPending({ round, chunk }: ChunkId): Pending {
    const key = toKey({ round, chunk });
    const pending = this.#pending.get(key) ?? {
      round,
      chunk,
      children: new Map(),
      clock: Infinity,
      period: Infinity,
      straggler: this.#cluster.rank,
      open: undefined,
      own: undefined,
      merged: undefined,
    };
    this.#pending.set(key, pending);
    return pending;
  }
}

/** Only two rounds are under way at a time. */
const toKey = ({ round, chunk }: ChunkId) => 2 * chunk + (round % 2);
