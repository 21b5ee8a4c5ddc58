// A host of a replayed run. It runs the real tables, workers and member (src/engine/mailbox/member.ts) on one thread, and
// carries out their steps in the recorded order.
//
//   tickets     the order in which workers and member held the table lock; each worker step takes the lock once
//   inputs      the inputs of the member, in order. Before the member takes the lock, the workers take all steps whose
//               tickets come first
//   packets     are sent by the other replayed hosts; an input waits for its packet
import { assert } from '../../base/assert.ts';
import { takeAll } from '../../base/steps.ts';
import { openMemberOver } from '../mailbox/open-member.ts';
import type { Want } from '../mailbox/member.ts';
import type { Arena } from '../memory/arena.ts';
import type { Packet } from '../transport/network.ts';
import type { Stage } from '../runtime/context.ts';
import { dataParallelWorker, type WorkerSummary } from '../runtime/data-parallel.ts';
import { planRun } from '../runtime/plan.ts';
import type { ClusterPlace, ClusterPlan, RunPlan, RunRequest } from '../runtime/plan.ts';
import { diverged } from '../runtime/record/bytes.ts';
import { playMailbox, type MailboxPlayer } from '../runtime/record/mailbox-tape.ts';
import type { RunRecord } from '../runtime/record/run-record.ts';
import { playWorker } from '../runtime/record/worker-tape.ts';
import { openControl } from '../parameter-server/control.ts';
import type { TableLock } from '../parameter-server/lock.ts';
import { resetRings } from '../memory/ring.ts';
import { openStage, type Acting } from '../supervisor/alone.ts';

export type ReplayedHostOptions = Omit<Acting, 'keep'> & {
  readonly request: RunRequest;
  readonly arena: Arena;
  readonly rank: number;
  readonly threads: number;
  /** Undefined for a run of one host. */
  readonly place: ClusterPlace | undefined;
  readonly record: Extract<RunRecord, { kind: 'timed' }>;
  send(to: number, packet: Packet): void;
};

type Worker = ReturnType<typeof dataParallelWorker> & { done: boolean };
type Member = ReturnType<typeof openMemberOver>;

/** Number of inputs and tickets that are replayed before yielding to the event loop. */
const sliceSteps = 500;

export class ReplayedHost {
  readonly plan: RunPlan;
  readonly #options: ReplayedHostOptions;
  readonly #name: string;
  readonly #workers: readonly Worker[];
  readonly #opened: Member | undefined;
  readonly #inputs: MailboxPlayer;
  readonly #packets = new Map<number, Packet[]>();
  readonly #wants: Want[][];
  #ticket = 0;

  constructor(options: ReplayedHostOptions) {
    const { arena, program, request, threads, place, rank, record } = options;
    this.#options = options;
    this.#name = `rank ${rank}`;
    this.#wants = Array.from({ length: threads }, () => []);
    const control = openControl(arena, threads);
    control.reset();
    resetRings(arena);
    this.plan = takeAll(planRun(arena, program, request, threads, place));
    const host = { arena, control, nowMs: () => 0 };
    const stage = (thread: number): Stage => ({
      ...openStage(options, { ...host, plan: structuredClone(this.plan) }, thread),
      lock: this.#lock(thread),
    });
    this.#inputs = playMailbox(record.inputs ?? new Uint8Array(0), this.#name);
    const { cluster } = this.plan;
    this.#opened = cluster && this.#openMember(stage(threads + 1), cluster);
    this.#workers = Array.from({ length: threads }, (_, thread) => {
      const name = `${this.#name}, worker ${thread}`;
      const tape = playWorker(record.workers[thread] ?? new Uint8Array(0), name);
      return { ...dataParallelWorker({ ...stage(thread), tape }), done: false };
    });
    for (const worker of this.#workers) this.#toNextSection(worker);
  }

  get done(): boolean {
    const all = this.#workers.every(({ done }) => done);
    return all && this.#inputs.peek() === undefined;
  }

  get summaries(): readonly WorkerSummary[] {
    return this.#workers.map(({ summary }) => summary(false));
  }

  /** Describes what the host is waiting for, for error messages. */
  describe(): string {
    const entry = this.#inputs.peek();
    const next = entry === undefined ? 'nothing' : `${entry.kind} ${entry.operand}`;
    return `${this.#inputs.where()}, where ${next} is next`;
  }

  /** Receives a packet of another replayed host. */
  packet(from: number, packet: Packet): void {
    const waiting = this.#packets.get(from) ?? [];
    this.#packets.set(from, waiting);
    waiting.push(packet);
  }

  /** Replays up to `sliceSteps` steps. Returns false if it could not take any, as when it waits for a packet. */
  advance(): boolean {
    for (let step = 0; step < sliceSteps; step++) {
      const moved = this.#inputs.peek() === undefined ? this.#runTicket() : this.#nextInput();
      if (!moved) return step > 0;
    }
    return true;
  }

  /** Ends the host after its last recorded event. @throws ERR_PROGRAM if some are left */
  end(): void {
    const { tickets } = this.#options.record;
    if (this.#ticket !== tickets.length || this.#workers.some(({ done }) => !done)) {
      const what = `it ended after ${this.#ticket} of ${tickets.length} sections of the lock`;
      throw diverged(this.#name, what);
    }
    if (this.#opened?.member.finished === false) {
      throw diverged(this.#name, `its mailbox still waits for ${this.#opened.member.waitingFor}`);
    }
  }

  #openMember(stage: Stage, cluster: ClusterPlan): Member {
    const { send } = this.#options;
    return openMemberOver(stage, cluster, {
      network: { rank: cluster.rank, size: cluster.size, send },
      outbox: {
        isEmpty: true,
        send,
        hasRoom: () => {
          const has = this.#inputs.peek()?.kind === 'yes';
          this.#inputs.take(has ? 'yes' : 'no');
          return has;
        },
      },
      hostClock: () => {
        if (this.#inputs.peek()?.kind === 'clock') return this.#inputs.take('clock').operand;
        return this.#opened?.member.clock ?? 0;
      },
      foldedClocks: () => this.#inputs.take('folded').operand,
    });
  }

  #lock(thread: number): TableLock {
    const enter = <T>(section: () => T): T => {
      const { tickets } = this.#options.record;
      const isMailbox = thread >= this.#workers.length;
      while (isMailbox && (tickets[this.#ticket] ?? thread) < this.#workers.length) {
        this.#runTicket();
      }
      const next = tickets[this.#ticket];
      if (next !== thread) {
        const what = `actor ${thread} takes the table lock, ${next ?? 'nobody'} was recorded`;
        throw diverged(`${this.#name}, section ${this.#ticket}`, what);
      }
      this.#ticket += 1;
      return section();
    };
    return { read: enter, write: enter, inSteps: (_, section) => enter(section) };
  }

  /** Runs the next critical section of the worker whose turn it is; returns false if it is no worker's turn. */
  #runTicket(): boolean {
    const before = this.#ticket;
    const worker = this.#workers[this.#options.record.tickets[before] ?? -1];
    if (worker === undefined) return false;
    if (!worker.done) this.#toNextSection(worker);
    if (this.#ticket === before + 1) return true;
    const what = `a worker took the table lock ${this.#ticket - before} times instead of once`;
    throw diverged(`${this.#name}, section ${before}`, what);
  }

  #toNextSection(worker: Worker): void {
    for (;;) {
      const { value, done } = worker.steps.next();
      worker.done = done === true;
      if (worker.done || value?.kind === 'ready') break;
    }
    // Collect the row requests immediately: the worker may overwrite them before the member handles them.
    this.#opened?.takeWants((want, from) => this.#wants[from]?.push(want));
  }

  #nextInput(): boolean {
    const entry = this.#inputs.peek();
    const member = this.#opened?.member;
    assert(entry !== undefined && member !== undefined, 'there is an input to a member');
    const { kind, operand } = entry;
    const before = this.#inputs.where();
    switch (kind) {
      case 'clock':
        takeAll(member.workersMoved());
        break;
      case 'packet': {
        const packet = this.#packets.get(operand)?.shift();
        if (packet === undefined) return false;
        this.#inputs.take(kind);
        takeAll(member.packet(operand, packet));
        break;
      }
      case 'want':
        this.#inputs.take(kind);
        takeAll(member.want(this.#nextWant(operand)));
        break;
      case 'room':
        this.#inputs.take(kind);
        takeAll(member.room(operand));
        break;
      case 'idle':
        this.#inputs.take(kind);
        takeAll(member.idle());
        break;
      case 'yes':
      case 'no':
      case 'folded':
        break;
    }
    if (this.#inputs.where() !== before) return true;
    throw diverged(before, `${kind} was recorded, but the mailbox does not expect it here`);
  }

  #nextWant(worker: number): Want {
    for (;;) {
      const want = this.#wants[worker]?.shift();
      if (want !== undefined) return want;
      if (this.#runTicket()) continue;
      const why = 'it does not make the request for rows that was recorded';
      throw diverged(`${this.#name}, worker ${worker}`, why);
    }
  }
}
