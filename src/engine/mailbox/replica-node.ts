// A host's part in the exchange of replicated tables. It carries out the decisions of ../parameter-server/replicas/exchange.ts on the
// host's tables and links, and tells the workers which clocks have arrived: they wait for that (../runtime/freshness-gate.ts).
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { upTo } from '../../base/lists.ts';
import { forEachRange, type Steps } from '../../base/steps.ts';
import { createChunkStore, type ChunkStore } from '../parameter-server/replicas/chunks.ts';
import {
  ReplicaExchange,
  type ChunkId,
  type ExchangeInput,
} from '../parameter-server/replicas/exchange.ts';
import type { ReplicationPlan } from '../parameter-server/replicas/plan.ts';
import { planRound, type Chunk } from '../parameter-server/replicas/rounds.ts';
import type { ActorContext } from '../runtime/context.ts';
import type { ClusterPlan } from '../runtime/plan.ts';
import { acquirePayloadCopy, releasePayload, retainPayload } from '../transport/payloads.ts';
import type { ReplicaMessage } from './messages.ts';
import type { Outbox } from './outbox.ts';

/** `clock`: the clocks that its senders had finished. */
type Part = { readonly payload: Uint8Array; readonly clock: number };
/** A chunk under way: the deltas by rank, of which a host that does not merge it has only its own. */
type Pending = { readonly deltas: Part[]; merged?: Part };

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
  readonly #pending = new Map<string, Pending>();
  readonly #rounds = new Map<number, readonly Chunk[]>();
  #hostClock = 0;
  #isSettled = false;

  constructor(actor: ActorContext, cluster: ClusterPlan, outbox: Pick<Outbox, 'send'>) {
    const { rank, size } = cluster;
    this.#actor = actor;
    this.#cluster = cluster;
    this.#plan = cluster.replication!;
    this.#outbox = outbox;
    const { tables, firstClock } = this.#plan;
    this.#hash = tables.reduce((sum, { hash }) => Math.imul(sum, 31) ^ hash, this.#plan.lag);
    this.#store = createChunkStore(actor, actor.plan.tables, tables);
    this.#exchange = new ReplicaExchange({
      rank,
      size,
      firstClock,
      window: limits.replicaChunksPerLink * size,
      countChunks: (round) => this.#listChunks(round).length,
    });
  }

  /** The last round has been applied, and the tables are equal on all hosts. */
  get finished(): boolean {
    return this.#isSettled;
  }

  toString(): string {
    return this.#exchange.toString();
  }

  /** All workers of this host have finished `clock` clocks. */
  *onClock(clock: number): Steps {
    this.#hostClock = clock;
    yield* this.#step({ kind: 'clock', clock });
  }

  /** Reads the payload before its first pause. @throws ERR_PROGRAM if the sender has ordered the rows differently */
  *packet(from: number, message: ReplicaMessage, payload: Uint8Array): Steps {
    if (message.hash !== this.#hash) {
      const rule = 'replicated tables must have the same rows, uses and staleness on all hosts';
      const found = `they differ on ranks ${from} and ${this.#cluster.rank}`;
      throw new SystemError('ERR_PROGRAM', `${rule}, but ${found}\ncount uses over all the data`);
    }
    if (message.lastClock > 0) this.#actor.control.setLastClock(message.lastClock);
    const part = { payload: acquirePayloadCopy(payload), clock: message.clock };
    if (message.kind === 'deltas') this.#getPending(message).deltas[from] = part;
    else this.#getPending(message).merged = part;
    yield* this.#step(message);
  }

  *#step(input: ExchangeInput): Steps {
    const { control } = this.#actor;
    for (const output of this.#exchange.step(input)) {
      if (output.kind === 'advance') {
        this.#rounds.delete(output.clock - 1);
        control.setReplicaClock(output.clock);
        control.wakeWorkers();
        continue;
      }
      if (output.kind === 'pack') this.#pack(output, output.owner);
      else if (output.kind === 'merge') this.#merge(output);
      else this.#apply(output);
      yield;
    }
    const isOver = this.#exchange.clock >= (control.lastClock() || this.#cluster.clocks);
    if (isOver && !this.#isSettled && this.#hostClock > this.#plan.firstClock)
      yield* this.#settle();
    this.#isSettled = isOver;
  }

  #pack(id: ChunkId, owner: number): void {
    const { rank } = this.#cluster;
    const { payload, sizes } = this.#store.pack(this.#getChunk(id), id.round);
    const part = { payload, clock: this.#hostClock };
    this.#getPending(id).deltas[rank] = part;
    if (owner !== rank) this.#send(owner, { ...id, kind: 'deltas' }, part, sizes);
  }

  #merge(id: ChunkId): void {
    const { rank, size } = this.#cluster;
    const pending = this.#getPending(id);
    const payloads = pending.deltas.map(({ payload }) => payload);
    const { payload, sizes } = this.#store.merge(this.#getChunk(id), payloads);
    pending.merged = { payload, clock: Math.min(...pending.deltas.map(({ clock }) => clock)) };
    for (const to of upTo(size))
      if (to !== rank) this.#send(to, { ...id, kind: 'merged' }, pending.merged, sizes);
  }

  #apply(id: ChunkId): void {
    const { deltas, merged } = this.#getPending(id);
    const sent = deltas[this.#cluster.rank]!.payload;
    this.#store.apply(this.#getChunk(id), sent, merged!.payload, merged!.clock);
    [...deltas.filter(Boolean), merged!].forEach(({ payload }) => releasePayload(payload));
    this.#pending.delete(formatChunkId(id));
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
    to: number,
    { kind, round, chunk }: ChunkId & Pick<ReplicaMessage, 'kind'>,
    { payload, clock }: Part,
    sizes: readonly number[],
  ): void {
    this.#getChunk({ round, chunk }).forEach(({ table }, i) => {
      this.bytesSent[table] = (this.bytesSent[table] ?? 0) + sizes[i]!;
    });
    const { run } = this.#cluster;
    const lastClock = this.#actor.control.lastClock();
    const header: ReplicaMessage = { kind, round, chunk, clock, lastClock, hash: this.#hash, run };
    this.#outbox.send(to, { header, payload: retainPayload(payload) });
  }

  /** Called only after the workers have finished the round's clock: by then they have announced a barrier that follows it. */
  #listChunks(round: number): readonly Chunk[] {
    const { clocks, size: hosts } = this.#cluster;
    const barrier = this.#actor.control.barrierClock();
    const chunks =
      this.#rounds.get(round) ?? planRound({ ...this.#plan, clocks, hosts, barrier }, round);
    this.#rounds.set(round, chunks);
    return chunks;
  }

  #getChunk({ round, chunk }: ChunkId): Chunk {
    return this.#listChunks(round)[chunk]!;
  }

  #getPending(id: ChunkId): Pending {
    const pending = this.#pending.get(formatChunkId(id)) ?? { deltas: [] };
    this.#pending.set(formatChunkId(id), pending);
    return pending;
  }
}

const formatChunkId = ({ round, chunk }: ChunkId) => `${round} ${chunk}`;
