// A host of a simulated run. It uses the real tables, workers, scheduler, program, and server node or router, over a
// small memory of its own. Virtual time drives them all on one thread.
//
//   packets, finished pushes ──▶ pump: steps the server node or router, then every ready actor, until all wait
import { fromFault, SystemError, toFault, type Fault } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { runToCompletion } from '../../base/steps.ts';
import { PacketDispatcher } from '../mailbox/dispatcher.ts';
import type { NodeTuning } from '../mailbox/create-node.ts';
import { parsePeerFault, createParticipant, type Participant } from '../mailbox/participant.ts';
import { openArena, type Arena } from '../memory/arena.ts';
import { planLayout } from '../memory/layout.ts';
import type { Network, NetworkListener } from '../transport/network.ts';
import type { ProgramActorContext } from '../runtime/context.ts';
import type { WorkerSummary } from '../runtime/data-parallel.ts';
import type { Loop } from '../runtime/loop.ts';
import { planRun } from '../runtime/planner.ts';
import {
  runsSchedule,
  type ClusterInfo,
  type ClusterPlan,
  type RunPlan,
  type RunRequest,
} from '../runtime/plan.ts';
import { runActorStep } from '../runtime/program-fault.ts';
import { createSchedulerLoop, type SchedulerSummary } from '../runtime/scheduler-loop.ts';
import { createWorkerLoop } from '../runtime/worker-loop.ts';
import { instantiateKernels } from '../memory/kernels.ts';
import { resetRings } from '../memory/ring.ts';
import { createInlineContext, type ActorEnvironment } from '../supervisor/inline.ts';
import { openControl } from '../parameter-server/control.ts';
import type { Slowdown } from './faults.ts';
import { Processor } from './processor.ts';
import type { VirtualEvent, VirtualTime } from './virtual-time.ts';

export type SimulatedHostOptions = ActorEnvironment & {
  readonly request: RunRequest;
  readonly place: ClusterInfo;
  readonly memory: WebAssembly.Memory;
  /** The arena that holds the host's data. Default: a new one over `memory`. */
  readonly arena?: Arena;
  readonly time: VirtualTime;
  readonly slowdowns: readonly Slowdown[];
  /** Virtual duration of a partition's push on a host that is not slow, in ms. */
  pushMs(worker: number, clock: number, partition: number): number;
  /** With this clock, a push takes the real time that its worker has computed since the last one, not `pushMs`. */
  readonly realNowMs?: (() => number) | undefined;
  readonly tuning?: NodeTuning;
  /** Called after events that may end the run. */
  changed?(): void;
};

type Actor<Summary = WorkerSummary | SchedulerSummary> = Loop<Summary> & {
  readonly processor: Processor;
  /** Condition that the actor waits for; undefined while it computes, and when it has finished. */
  isReady: (() => boolean) | undefined;
  /** Time when the actor began to wait. */
  sinceMs: number;
  waitedMs: number;
  /** Real time of the steps since the last push. */
  computedMs: number;
  done: boolean;
};

/** Pause after which links count as idle. */
const idleMs = 2;

export function createHostArena(memory: WebAssembly.Memory, threads: number): Arena {
  return openArena(memory, planLayout(threads + 2, memory.buffer.byteLength), true);
}

export class SimulatedHost implements NetworkListener {
  readonly arena: Arena;
  readonly plan: RunPlan;
  readonly #options: SimulatedHostOptions;
  readonly #control: ReturnType<typeof openControl>;
  readonly #workers: readonly Actor<WorkerSummary>[];
  readonly #scheduler: Actor<SchedulerSummary> | undefined;
  readonly #actors: readonly Actor[];
  readonly #mailboxContext: ProgramActorContext;
  #participant: Participant | undefined;
  #dispatcher: PacketDispatcher | undefined;
  #fault: Fault | undefined;
  #pumping = false;
  #again = false;
  #pumps = 0;
  #ended = false;
  #timer: VirtualEvent | undefined;

  constructor(options: SimulatedHostOptions) {
    const { program, request, place: topology, memory, time, slowdowns } = options;
    const threads = topology.threads[topology.rank] ?? 1;
    this.#options = options;
    this.arena = options.arena ?? createHostArena(memory, threads);
    const { arena } = this;
    resetRings(arena);
    this.#control = openControl(arena, threads);
    this.#control.reset();
    // A single host has no cluster.
    const cluster = topology.size > 1 ? topology : undefined;
    instantiateKernels(options.module, arena.memory);
    this.plan = runToCompletion(planRun(arena, program, request, threads, cluster));
    const clock = time.hostClock(topology.rank);
    const host = { arena, control: this.#control, nowMs: () => clock.nowMs() };
    // Each actor gets its own copy of the plan, as on real threads: it adds newly created tables at its own clock.
    const createContext = (
      thread: number,
      plan = structuredClone(this.plan),
    ): ProgramActorContext => createInlineContext(options, { ...host, plan }, thread);
    this.#mailboxContext = createContext(threads + 1, this.plan);
    const actor = <Summary>(loop: Loop<Summary>): Actor<Summary> => ({
      ...loop,
      processor: new Processor(time, slowdowns),
      isReady: () => true,
      sinceMs: time.nowMs,
      waitedMs: 0,
      computedMs: 0,
      done: false,
    });
    const createWorker = (thread: number) =>
      runActorStep(
        request.program,
        () => this.#describeActor(thread),
        () => createWorkerLoop(createContext(thread)),
      );
    const workers = Array.from({ length: threads }, (_, thread) => createWorker(thread));
    this.#workers = workers.map(actor);
    const schedules = this.plan.scheduled && runsSchedule(this.plan.cluster);
    this.#scheduler = schedules ? actor(createSchedulerLoop(createContext(threads))) : undefined;
    this.#actors = [...this.#workers, ...(this.#scheduler ? [this.#scheduler] : [])];
  }

  /** Starts the run on this host's endpoint of the network. */
  start(network: Network): void {
    const { cluster } = this.plan;
    if (cluster !== undefined) this.#join(network, cluster);
    this.#pump();
  }

  #join(network: Network, cluster: ClusterPlan): void {
    const dispatcher = new PacketDispatcher(network, () =>
      Promise.reject(new Error('simulated hosts have no files')),
    );
    this.#dispatcher = dispatcher;
    this.#guarded(() => {
      // An exchange between hosts costs no thread time in a simulation, so each clock is reported without delay.
      const tuning = { strideMs: 0, ...this.#options.tuning };
      const participant = createParticipant(this.#mailboxContext, cluster, network, tuning);
      this.#participant = participant;
      dispatcher.begin(cluster.run, {
        packet: (from, packet) =>
          this.#guarded(() => {
            const fault = parsePeerFault(from, packet);
            if (fault === undefined) participant.packet(from, packet);
            else if (!participant.finished) throw fromFault(fault);
          }),
        onDrain: (to) => this.#guarded(() => participant.onDrain(to)),
        lost: (rank, lost) => {
          if (participant.finished) return;
          const message = msg`rank ${rank} is lost: ${lost.message}; waited for ${participant.waitingFor}`;
          this.#guarded(() => {
            throw new SystemError(lost.code, message);
          });
        },
      });
    });
  }

  /** The host has crashed: unfinished work is dropped. */
  end(): void {
    this.#ended = true;
    for (const { processor } of this.#actors) processor.end();
  }

  /** All hosts have finished all clocks, and the tables have their final values. */
  get finished(): boolean {
    const isSingleHost = this.plan.cluster === undefined;
    const isOver = isSingleHost || this.#participant?.finished === true;
    return isOver && this.#actors.every(({ done }) => done);
  }

  get fault(): Fault | undefined {
    return this.#fault;
  }

  /** Clocks that all workers of this host have finished; in a scheduled run, clocks that the host has seen. */
  get clock(): number {
    if (this.#options.program.schedule === undefined) return this.#control.minClock();
    return this.#scheduler?.summary(false).clocks ?? this.#participant?.clocks ?? 0;
  }

  /** Mean number of finished clocks of its workers. */
  get clockMean(): number {
    const { program } = this.#options;
    if (program.schedule !== undefined) return this.clock;
    const clocks = this.#workers.map((_, worker) => this.#control.clock(worker));
    return clocks.reduce((sum, clock) => sum + clock, 0) / clocks.length;
  }

  get summaries(): readonly WorkerSummary[] {
    return this.#workers.map(({ summary }) => summary(false));
  }

  /** Total virtual time that the workers have waited. */
  get waitedMs(): number {
    return this.#workers.reduce((sum, { waitedMs }) => sum + waitedMs, 0);
  }

  /** Real time that the scheduler has computed. It takes no virtual time. */
  get schedulerMs(): number {
    return this.#scheduler?.computedMs ?? 0;
  }

  /** Bytes of rows sent, by table. */
  get tableBytes(): readonly number[] {
    return this.#participant?.tableBytes ?? [];
  }

  /** Number of unconfirmed batches, and of parts that wait for other hosts' parts. */
  get buffered(): { readonly batches: number; readonly heldParts: number } {
    return this.#participant?.buffered ?? { batches: 0, heldParts: 0 };
  }

  describe(): string {
    const waiting = this.#actors.map(({ done, isReady }) =>
      done ? 'done' : isReady ? 'wait' : 'run',
    );
    return `clock ${this.clock} actors ${waiting.join(' ')} ${this.#participant?.toString()}`;
  }

  packet(...packet: Parameters<NetworkListener['packet']>): void {
    this.#guarded(() => this.#dispatcher?.packet(...packet));
    this.#pump();
  }

  onDrain(to: number): void {
    this.#dispatcher?.onDrain(to);
    this.#pump();
  }

  lost(rank: number, fault: Fault): void {
    this.#dispatcher?.lost(rank, fault);
    this.#pump();
  }

  #guarded(action: () => void): void {
    if (this.#fault !== undefined || this.#ended) return;
    try {
      action();
    } catch (thrown) {
      this.#fault = toFault(thrown);
      const { cluster } = this.plan;
      if (cluster !== undefined) this.#dispatcher?.fail(this.#fault, cluster.run);
    }
  }

  /** Runs all actors until each waits for virtual time or for other hosts. */
  #pump(): void {
    this.#again = true;
    if (this.#pumping || this.#ended) return;
    this.#pumping = true;
    this.#pumps += 1;
    while (this.#again && this.#fault === undefined) {
      this.#again = false;
      const before = this.#control.tick.now();
      this.#guarded(() => this.#participant?.step());
      for (const [index, actor] of this.#actors.entries()) {
        this.#guarded(() => {
          if (actor.isReady?.() === true) this.#advance(actor, index);
        });
      }
      if (this.#control.tick.now() !== before) this.#again = true;
    }
    this.#pumping = false;
    this.#setTimers();
    this.#options.changed?.();
  }

  /** Name of an actor in messages. */
  #describeActor(index: number): string {
    const { rank } = this.#options.place;
    const actor = index === this.#control.workers ? 'the scheduler' : `worker ${index}`;
    return `${actor} of host ${rank} at clock ${this.#control.clock(index)}`;
  }

  #advance(actor: Actor, index: number): void {
    actor.isReady = undefined;
    const { time } = this.#options;
    actor.waitedMs += time.nowMs - actor.sinceMs;
    const { program } = this.#options.request;
    const { realNowMs } = this.#options;
    const startMs = realNowMs?.() ?? 0;
    const { value, done } = runActorStep(
      program,
      () => this.#describeActor(index),
      () => actor.steps.next(),
    );
    actor.computedMs += (realNowMs?.() ?? 0) - startMs;
    if (done === true || value === undefined) {
      actor.done = true;
    } else if (value.kind === 'wait') {
      actor.isReady = value.isReady;
      actor.sinceMs = time.nowMs;
      this.#again = true; // the condition may be true by now
    } else if (value.kind === 'pushed') {
      const cost = realNowMs
        ? actor.computedMs
        : this.#options.pushMs(index, value.clock, value.partition);
      actor.computedMs = 0;
      actor.processor.run(cost, `push ${this.#options.place.rank}.${index}`, () => {
        actor.sinceMs = time.nowMs;
        this.#guarded(() => this.#advance(actor, index));
        this.#pump();
      });
    }
  }

  #setTimers(): void {
    if (this.finished || this.#fault !== undefined) return;
    const { time, place: topology } = this.#options;
    const waitMs = this.#participant?.waitMs;
    this.#timer?.cancel();
    this.#timer = undefined;
    if (waitMs !== undefined) {
      this.#timer = time.scheduleAfter(Math.max(waitMs, 0.1), 'budget', () => this.#pump());
    }
    if (!topology.sending.early) return;
    const pumps = this.#pumps;
    time.scheduleBackgroundAt(time.nowMs + idleMs, 'idle', () => {
      if (this.#pumps !== pumps) return;
      this.#guarded(() => this.#participant?.idle());
      this.#pump();
    });
  }
}
