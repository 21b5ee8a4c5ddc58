// A host of a simulated run. It uses the real tables, workers, scheduler, program, and member or relay, over a small
// memory of its own. Virtual time drives them all on one thread.
//
//   packets, finished pushes ──▶ pump: steps the member or relay, then every ready actor, until all wait
import { fromFault, SystemError, toFault, type Fault } from '../../base/errors.ts';
import { takeAll } from '../../base/steps.ts';
import { Link } from '../mailbox/link.ts';
import type { MemberTuning } from '../mailbox/open-member.ts';
import { faultIn, openPart, type Part } from '../mailbox/part.ts';
import { openArena, type Arena } from '../memory/arena.ts';
import { planLayout } from '../memory/layout.ts';
import type { NetworkListener } from '../transport/network.ts';
import type { Stage } from '../runtime/context.ts';
import type { WorkerSummary } from '../runtime/data-parallel.ts';
import type { Loop } from '../runtime/loop.ts';
import { planRun } from '../runtime/plan.ts';
import type { ClusterPlace, ClusterPlan, RunPlan, RunRequest } from '../runtime/plan.ts';
import type { AnyProgram } from '../program/program.ts';
import { stepOf } from '../runtime/program-fault.ts';
import { schedulerLoop, type SchedulerSummary } from '../runtime/scheduler-loop.ts';
import { openWorker } from '../runtime/worker-loop.ts';
import { resetRings } from '../memory/ring.ts';
import { openStage, type Acting } from '../supervisor/alone.ts';
import { openControl } from '../parameter-server/control.ts';
import type { Slowdown } from './faults.ts';
import { Processor } from './processor.ts';
import type { VirtualHost } from './virtual-host.ts';
import type { VirtualEvent, VirtualTime } from './virtual-time.ts';

export type SimulatedHostOptions = Acting & {
  readonly request: RunRequest;
  readonly place: ClusterPlace;
  readonly memory: WebAssembly.Memory;
  /** The arena that holds the host's data. Default: a new one over `memory`. */
  readonly arena?: Arena;
  readonly time: VirtualTime;
  readonly slowdowns: readonly Slowdown[];
  /** Virtual duration of a partition's push on a host that is not slow, in ms. */
  pushMs(worker: number, clock: number, partition: number): number;
  readonly tuning?: MemberTuning;
  /** Called after events that may end the run. */
  changed?(): void;
};

type Actor<Summary = WorkerSummary | SchedulerSummary> = Loop<Summary> & {
  readonly processor: Processor;
  /** Condition that the actor waits for; undefined while it computes, and when it has finished. */
  until: (() => boolean) | undefined;
  /** Time when the actor began to wait. */
  sinceMs: number;
  waitedMs: number;
  done: boolean;
};

/** Pause after which links count as idle. */
const idleMs = 2;

export function openHostArena(memory: WebAssembly.Memory, threads: number): Arena {
  return openArena(memory, planLayout(threads + 2, memory.buffer.byteLength), true);
}

/** In a run of several hosts, rank 0 schedules. */
function schedulesHere({ schedule }: AnyProgram, rank: number): boolean {
  return schedule !== undefined && rank === 0;
}

export class SimulatedHost implements NetworkListener {
  readonly arena: Arena;
  readonly plan: RunPlan;
  readonly #options: SimulatedHostOptions;
  readonly #control: ReturnType<typeof openControl>;
  readonly #workers: readonly Actor<WorkerSummary>[];
  readonly #scheduler: Actor<SchedulerSummary> | undefined;
  readonly #actors: readonly Actor[];
  readonly #stage: Stage;
  #part: Part | undefined;
  #link: Link | undefined;
  #fault: Fault | undefined;
  #pumping = false;
  #again = false;
  #pumps = 0;
  #ended = false;
  #budget: VirtualEvent | undefined;

  constructor(options: SimulatedHostOptions) {
    const { program, request, place, memory, time, slowdowns } = options;
    const threads = place.threads[place.rank] ?? 1;
    this.#options = options;
    this.arena = options.arena ?? openHostArena(memory, threads);
    const { arena } = this;
    resetRings(arena);
    this.#control = openControl(arena, threads);
    this.#control.reset();
    // A single host has no cluster.
    const among = place.size > 1 ? place : undefined;
    this.plan = takeAll(planRun(arena, program, request, threads, among));
    const clock = time.clockOf(place.rank);
    const host = { arena, control: this.#control, nowMs: () => clock.nowMs() };
    // Each actor gets its own copy of the plan, as on real threads: it adds newly created tables at its own clock.
    const stage = (thread: number, plan = structuredClone(this.plan)): Stage =>
      openStage(options, { ...host, plan }, thread);
    this.#stage = stage(threads + 1, this.plan);
    const actor = <Summary>(loop: Loop<Summary>): Actor<Summary> => ({
      ...loop,
      processor: new Processor(time, slowdowns),
      until: () => true,
      sinceMs: time.nowMs,
      waitedMs: 0,
      done: false,
    });
    const open = (thread: number) =>
      stepOf(
        request.program,
        () => this.#nameOf(thread),
        () => openWorker(stage(thread)),
      );
    const workers = Array.from({ length: threads }, (_, thread) => open(thread));
    this.#workers = workers.map(actor);
    const schedules = schedulesHere(program, place.rank);
    this.#scheduler = schedules ? actor(schedulerLoop(stage(threads))) : undefined;
    this.#actors = [...this.#workers, ...(this.#scheduler ? [this.#scheduler] : [])];
  }

  /** Starts the run on this host's endpoint of the network. */
  start(network: VirtualHost): void {
    const { cluster } = this.plan;
    if (cluster !== undefined) this.#join(network, cluster);
    this.#pump();
  }

  #join(network: VirtualHost, cluster: ClusterPlan): void {
    const link = new Link(network, () =>
      Promise.reject(new Error('simulated hosts have no files')),
    );
    this.#link = link;
    this.#guarded(() => {
      // An exchange between hosts costs no thread time in a simulation, so each clock is reported without delay.
      const tuning = { strideMs: 0, ...this.#options.tuning };
      const part = openPart(this.#stage, cluster, network, tuning);
      this.#part = part;
      link.begin(cluster.run, {
        packet: (from, packet) =>
          this.#guarded(() => {
            const fault = faultIn(from, packet);
            if (fault === undefined) part.packet(from, packet);
            else if (!part.finished) throw fromFault(fault);
          }),
        room: (to) => this.#guarded(() => part.room(to)),
        lost: (rank, lost) => {
          if (part.finished) return;
          const message = `rank ${rank} is lost: ${lost.message}; waited for ${part.waitingFor}`;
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
    const alone = this.plan.cluster === undefined;
    const isOver = alone || this.#part?.finished === true;
    return isOver && this.#actors.every(({ done }) => done);
  }

  get fault(): Fault | undefined {
    return this.#fault;
  }

  /** Clocks that all workers of this host have finished; in a scheduled run, clocks that the host has seen. */
  get clock(): number {
    if (this.#options.program.schedule === undefined) return this.#control.minClock();
    return this.#scheduler?.summary(false).clocks ?? this.#part?.clocks ?? 0;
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

  /** Bytes of rows sent, by table. */
  get tableBytes(): readonly number[] {
    return this.#part?.tableBytes ?? [];
  }

  /** Number of unconfirmed batches, and of parts that wait for other hosts' parts. */
  get kept(): { readonly batches: number; readonly heldParts: number } {
    return this.#part?.kept ?? { batches: 0, heldParts: 0 };
  }

  describe(): string {
    const waiting = this.#actors.map(({ done, until }) => (done ? 'done' : until ? 'wait' : 'run'));
    return `clock ${this.clock} actors ${waiting.join(' ')} ${this.#part?.toString()}`;
  }

  packet(...packet: Parameters<NetworkListener['packet']>): void {
    this.#guarded(() => this.#link?.packet(...packet));
    this.#pump();
  }

  room(to: number): void {
    this.#link?.room(to);
    this.#pump();
  }

  lost(rank: number, fault: Fault): void {
    this.#link?.lost(rank, fault);
    this.#pump();
  }

  #guarded(act: () => void): void {
    if (this.#fault !== undefined || this.#ended) return;
    try {
      act();
    } catch (thrown) {
      this.#fault = toFault(thrown);
      const { cluster } = this.plan;
      if (cluster !== undefined) this.#link?.fail(this.#fault, cluster.run);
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
      this.#guarded(() => this.#part?.step());
      for (const [index, actor] of this.#actors.entries()) {
        this.#guarded(() => {
          if (actor.until?.() === true) this.#advance(actor, index);
        });
      }
      if (this.#control.tick.now() !== before) this.#again = true;
    }
    this.#pumping = false;
    this.#setTimers();
    this.#options.changed?.();
  }

  /** Name of an actor in messages. */
  #nameOf(index: number): string {
    const { rank } = this.#options.place;
    const actor = index === this.#control.workers ? 'the scheduler' : `worker ${index}`;
    return `${actor} of host ${rank} at clock ${this.#control.clock(index)}`;
  }

  #advance(actor: Actor, index: number): void {
    actor.until = undefined;
    const { time } = this.#options;
    actor.waitedMs += time.nowMs - actor.sinceMs;
    const { program } = this.#options.request;
    const { value, done } = stepOf(
      program,
      () => this.#nameOf(index),
      () => actor.steps.next(),
    );
    if (done === true || value === undefined) {
      actor.done = true;
    } else if (value.kind === 'wait') {
      actor.until = value.until;
      actor.sinceMs = time.nowMs;
      this.#again = true; // the condition may be true by now
    } else if (value.kind === 'pushed') {
      const cost = this.#options.pushMs(index, value.clock, value.partition);
      actor.processor.run(cost, `push ${this.#options.place.rank}.${index}`, () => {
        actor.sinceMs = time.nowMs;
        this.#guarded(() => this.#advance(actor, index));
        this.#pump();
      });
    }
  }

  #setTimers(): void {
    if (this.finished || this.#fault !== undefined) return;
    const { time, place } = this.#options;
    const waitMs = this.#part?.waitMs;
    this.#budget?.cancel();
    this.#budget = undefined;
    if (waitMs !== undefined) {
      this.#budget = time.after(Math.max(waitMs, 0.1), 'budget', () => this.#pump());
    }
    if (!place.sending.early) return;
    const pumps = this.#pumps;
    time.backgroundAt(time.nowMs + idleMs, 'idle', () => {
      if (this.#pumps !== pumps) return;
      this.#guarded(() => this.#part?.idle());
      this.#pump();
    });
  }
}
