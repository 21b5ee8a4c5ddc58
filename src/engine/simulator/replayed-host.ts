// A host of a replayed run. It runs the real tables, workers and server node (src/engine/mailbox/server-node.ts) on one
// thread, and carries out their steps in the recorded order.
//
//   tickets     the order in which workers and node held the table lock; each worker step takes the lock once
//   inputs      the inputs of the node, in order. Before the node takes the lock, the workers take all steps whose
//               tickets come first
//   packets     are sent by the other replayed hosts; an input waits for its packet
import { assert } from '../../base/assert.ts';
import { runToCompletion } from '../../base/steps.ts';
import { createNodeWithPorts } from '../mailbox/create-node.ts';
import type { RowRequest } from '../mailbox/server-node.ts';
import type { Arena } from '../memory/arena.ts';
import type { Packet } from '../transport/network.ts';
import type { ProgramActorContext } from '../runtime/context.ts';
import { createDataParallelLoop, type WorkerSummary } from '../runtime/data-parallel.ts';
import { planRun } from '../runtime/planner.ts';
import type { ClusterInfo, ClusterPlan, RunPlan, RunRequest } from '../runtime/plan.ts';
import { divergedError } from '../runtime/record/bytes.ts';
import { playMailbox, type MailboxPlayer } from '../runtime/record/mailbox-log.ts';
import type { RunRecording } from '../runtime/record/run-recording.ts';
import { playWorker } from '../runtime/record/worker-log.ts';
import { openControl } from '../parameter-server/control.ts';
import type { TableLock } from '../parameter-server/lock.ts';
import { instantiateKernels } from '../memory/kernels.ts';
import { resetRings } from '../memory/ring.ts';
import { createInlineContext, type ActorEnvironment } from '../supervisor/inline.ts';

export type ReplayedHostOptions = Omit<ActorEnvironment, 'keep'> & {
  readonly request: RunRequest;
  readonly arena: Arena;
  readonly rank: number;
  readonly threads: number;
  /** Undefined for a run of one host. */
  readonly place: ClusterInfo | undefined;
  readonly record: Extract<RunRecording, { kind: 'timed' }>;
  send(to: number, packet: Packet): void;
};

type Worker = ReturnType<typeof createDataParallelLoop> & { done: boolean };
type NodeHandle = ReturnType<typeof createNodeWithPorts>;

/** Number of inputs and lock sections that are replayed before yielding to the event loop. */
const sliceSteps = 500;

export class ReplayedHost {
  readonly plan: RunPlan;
  readonly #options: ReplayedHostOptions;
  readonly #name: string;
  readonly #workers: readonly Worker[];
  readonly #handle: NodeHandle | undefined;
  readonly #inputs: MailboxPlayer;
  readonly #packets = new Map<number, Packet[]>();
  readonly #requests: RowRequest[][];
  #lockPosition = 0;

  constructor(options: ReplayedHostOptions) {
    const { arena, program, request, threads, place: topology, rank, record: recording } = options;
    this.#options = options;
    this.#name = `rank ${rank}`;
    this.#requests = Array.from({ length: threads }, () => []);
    const control = openControl(arena, threads);
    control.reset();
    resetRings(arena);
    instantiateKernels(options.module, arena.memory);
    this.plan = runToCompletion(planRun(arena, program, request, threads, topology));
    const host = { arena, control, nowMs: () => 0 };
    const createContext = (thread: number): ProgramActorContext => ({
      ...createInlineContext(options, { ...host, plan: structuredClone(this.plan) }, thread),
      lock: this.#lock(thread),
    });
    this.#inputs = playMailbox(recording.inputs ?? new Uint8Array(0), this.#name);
    const { cluster } = this.plan;
    this.#handle = cluster && this.#createNode(createContext(threads + 1), cluster);
    this.#workers = Array.from({ length: threads }, (_, thread) => {
      const name = `${this.#name}, worker ${thread}`;
      const replayLog = playWorker(recording.workers[thread] ?? new Uint8Array(0), name);
      return { ...createDataParallelLoop({ ...createContext(thread), replayLog }), done: false };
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
    return `${this.#inputs.describePosition()}, where ${next} is next`;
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
      const moved = this.#inputs.peek() === undefined ? this.#runNextSection() : this.#nextInput();
      if (!moved) return step > 0;
    }
    return true;
  }

  /** Ends the host after its last recorded event. @throws ERR_PROGRAM if some are left */
  end(): void {
    const { tickets } = this.#options.record;
    if (this.#lockPosition !== tickets.length || this.#workers.some(({ done }) => !done)) {
      const what = `it ended after ${this.#lockPosition} of ${tickets.length} sections of the lock`;
      throw divergedError(this.#name, what);
    }
    if (this.#handle?.node.finished === false) {
      throw divergedError(
        this.#name,
        `its mailbox still waits for ${this.#handle.node.waitingFor}`,
      );
    }
  }

  #createNode(actor: ProgramActorContext, cluster: ClusterPlan): NodeHandle {
    const { send } = this.#options;
    return createNodeWithPorts(actor, cluster, {
      network: { rank: cluster.rank, size: cluster.size, send },
      outbox: {
        isEmpty: true,
        send,
        canSend: () => {
          const result = this.#inputs.peek()?.kind === 'yes';
          this.#inputs.take(result ? 'yes' : 'no');
          return result;
        },
      },
      hostClock: () => {
        if (this.#inputs.peek()?.kind === 'clock') return this.#inputs.take('clock').operand;
        return this.#handle?.node.clock ?? 0;
      },
      foldedClocks: () => this.#inputs.take('folded').operand,
    });
  }

  #lock(thread: number): TableLock {
    const enter = <T>(section: () => T): T => {
      const { tickets } = this.#options.record;
      const isMailbox = thread >= this.#workers.length;
      while (isMailbox && (tickets[this.#lockPosition] ?? thread) < this.#workers.length) {
        this.#runNextSection();
      }
      const next = tickets[this.#lockPosition];
      if (next !== thread) {
        const what = `actor ${thread} takes the table lock, ${next ?? 'nobody'} was recorded`;
        throw divergedError(`${this.#name}, section ${this.#lockPosition}`, what);
      }
      this.#lockPosition += 1;
      return section();
    };
    return {
      read: enter,
      write: enter,
      inSteps: (_, section) => enter(section),
      sweep: (_, section) => enter(() => section(() => undefined)),
    };
  }

  /** Runs the next critical section of the worker whose turn it is; returns false if it is no worker's turn. */
  #runNextSection(): boolean {
    const before = this.#lockPosition;
    const worker = this.#workers[this.#options.record.tickets[before] ?? -1];
    if (worker === undefined) return false;
    if (!worker.done) this.#toNextSection(worker);
    if (this.#lockPosition === before + 1) return true;
    const what = `a worker took the table lock ${this.#lockPosition - before} times instead of once`;
    throw divergedError(`${this.#name}, section ${before}`, what);
  }

  #toNextSection(worker: Worker): void {
    for (;;) {
      const { value, done } = worker.steps.next();
      worker.done = done === true;
      if (worker.done || value?.kind === 'ready') break;
    }
    // Collect the row requests immediately: the worker may overwrite them before the node handles them.
    this.#handle?.takeRequests((request, from) => this.#requests[from]?.push(request));
  }

  #nextInput(): boolean {
    const entry = this.#inputs.peek();
    const node = this.#handle?.node;
    assert(entry !== undefined && node !== undefined, 'there is an input to a member');
    const { kind, operand } = entry;
    const before = this.#inputs.describePosition();
    switch (kind) {
      case 'clock':
        runToCompletion(node.onWorkerProgress());
        break;
      case 'packet': {
        const packet = this.#packets.get(operand)?.shift();
        if (packet === undefined) return false;
        this.#inputs.take(kind);
        runToCompletion(node.packet(operand, packet));
        break;
      }
      case 'want':
        this.#inputs.take(kind);
        runToCompletion(node.request(this.#nextRequest(operand)));
        break;
      case 'room':
        this.#inputs.take(kind);
        runToCompletion(node.onDrain(operand));
        break;
      case 'idle':
        this.#inputs.take(kind);
        runToCompletion(node.idle());
        break;
      case 'yes':
      case 'no':
      case 'folded':
        break;
    }
    if (this.#inputs.describePosition() !== before) return true;
    throw divergedError(before, `${kind} was recorded, but the mailbox does not expect it here`);
  }

  #nextRequest(worker: number): RowRequest {
    for (;;) {
      const request = this.#requests[worker]?.shift();
      if (request !== undefined) return request;
      if (this.#runNextSection()) continue;
      const reason = 'it does not make the request for rows that was recorded';
      throw divergedError(`${this.#name}, worker ${worker}`, reason);
    }
  }
}
