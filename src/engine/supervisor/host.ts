// The supervisor of a host process: owns the shared memory and the threads of the actors, and plans and starts runs. It
// runs on the main thread, and never computes or blocks. supervise.ts watches a run; membership.ts talks to other hosts.
import { assert } from '../../base/assert.ts';
import { bareThreadOptions } from '../../base/bare-threads.ts';
import { fromFault, SystemError, toFault, type Fault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { EarlyEnd } from '../../base/signals.ts';
import { countWorthwhileWorkers } from '../../base/threads.ts';
import { singleHostWorld, type World } from '../../base/world.ts';
import type { JoinOptions, JoinCallbacks } from '../mailbox/actor.ts';
import {
  copyArenaRange,
  createMemory,
  openArena,
  takePeakBytes,
  viewArenaRange,
  type Arena,
} from '../memory/arena.ts';
import {
  compileKernels,
  instantiateKernels,
  type KernelVariant,
  type KernelModule,
} from '../memory/kernels.ts';
import { planLayout } from '../memory/layout.ts';
import { resetRings } from '../memory/ring.ts';
import type { Kernels } from '../memory/signatures.ts';
import type { HostStatus } from '../program/events.ts';
import type { AnyProgram } from '../program/program.ts';
import type { Actor, WorkerActor } from '../runtime/actor.ts';
import { adoptTables } from '../runtime/created-tables.ts';
import type { WorkerSummary } from '../runtime/data-parallel.ts';
import {
  hasInlineScheduler,
  type RunPlan,
  type RunRequest,
  type SendOptions,
} from '../runtime/plan.ts';
import { planRun } from '../runtime/planner.ts';
import type { IdleTime } from '../runtime/idle-time.ts';
import { planLockOrder, type RunRecording } from '../runtime/record/run-recording.ts';
import type { SchedulerSummary } from '../runtime/scheduler-loop.ts';
import { openControl, type Control } from '../parameter-server/control.ts';
import type { LinkStatistics } from '../transport/network.ts';
import { ActorHandle } from './actor-handle.ts';
import { EarlyEndTracker } from './early-end.ts';
import { createTaskPool, type TaskPool } from './task-pool.ts';
import { Membership } from './membership.ts';
import type { Meters } from './meters.ts';
import { Reporter } from './reporter.ts';
import {
  findIdleTime,
  toRunRecording,
  toRunResult,
  type RunResult,
  type Summary,
} from './run-result.ts';
import { supervise, type Handle, type RunHooks } from './supervise.ts';
import { takeThread, type Role } from './thread.ts';
import { startOrThrow } from './thread-fault.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { loadUserKernels } from './user-kernels.ts';

export { copyLocalState } from '../runtime/checkpoint/between-passes.ts';
export { openPausing } from '../runtime/pausing.ts';
export type { Event } from '../runtime/messages.ts';
export type { Policy } from '../parameter-server/freshness.ts';
export type { CreateTaskRunner } from './task-pool.ts';
export type { RunResult } from './run-result.ts';
export type { RunHooks } from './supervise.ts';

export type HostOptions = {
  readonly threads: number;
  /** The most threads that `resume` may give it later. It decides the addresses of the data. Default: `threads`. */
  readonly capacity?: number;
  readonly loaders: number;
  readonly variant: KernelVariant;
  readonly pushTimeoutMs?: number;
  /** Records the events that decide the results of runs: see `recordings`. */
  readonly recording?: boolean;
  /** If true, checks that kernels stay within their memory bounds. */
  readonly check?: boolean;
  /** True if all programs of the host are built in: its threads then start without the module loaders of this process. */
  readonly builtInOnly?: boolean;
  /** Present if the job is profiled. */
  readonly meters?: Meters;
  /** Bytes of the host's memory that stay unused: see planLayout. */
  readonly unusedBytes?: number;
};

/**
 * A host as jobs and models use it: memory, kernels, and runs of programs. `Host` has threads; the hosts of a
 * simulation or a replay (src/engine/simulator) have none.
 */
export type JobHost = Pick<
  Host,
  | 'arena'
  | 'kernels'
  | 'module'
  | 'threads'
  | 'loaders'
  | 'world'
  | 'wake'
  | 'run'
  | 'linkStatistics'
  | 'close'
> & {
  readonly meters?: Meters | undefined;
  /** Undefined if the host has no workers for tasks. */
  getTaskPool(): TaskPool | undefined;
  /** The jobs that share the main thread at this time, with this one. */
  readonly countOpenJobs?: () => number;
  /** Opens another host with a copy of the memory, at the same addresses. The caller leaves it `threads` of its own, and closes it. */
  readonly fork?: ((threads: number) => JobHost) | undefined;
} & Partial<
    Pick<
      Host,
      | 'variant'
      | 'endEarly'
      | 'arrived'
      | 'keepState'
      | 'holdAtState'
      | 'beginHold'
      | 'endedBy'
      | 'report'
      | 'files'
      | 'workAlone'
      | 'workAmong'
      | 'takeIdleTime'
      | 'announceWork'
      | 'countReadyWorkers'
    >
  >;

export class Host {
  readonly arena: Arena;
  readonly kernels: Kernels;
  readonly module: KernelModule;
  readonly variant: KernelVariant;
  /** This host can write and read state files while a run waits. */
  readonly files = true;
  readonly capacity: number;
  /** Number of threads that may read files into the host's memory at once. */
  readonly loaders: number;
  readonly meters: Meters | undefined;
  #threads: number;
  #control: Control;
  readonly #options: HostOptions;
  readonly #recordings: RunRecording[] = [];
  #workers: ActorHandle<WorkerSummary, WorkerActor>[] = [];
  readonly #starting = new WeakSet<object>();
  /** The most workers that were used at once since `takeUsedBytes`. */
  #usedWorkers = 0;
  /** Estimated time on one thread of all runs so far. */
  #workNs = 0;
  #taskPool: TaskPool | undefined;
  #scheduler: ActorHandle<SchedulerSummary> | undefined;
  /** Present once the host has begun to join others. */
  #membership: Membership | undefined;
  /** True during `workAlone`, when runs use only this host. */
  #isSingleHost = false;
  /** Set during `workAmong`. */
  #members: World | undefined;
  #world: World;
  #running = false;
  #broken = false;
  #isClosed = false;
  /** Why this host's run failed. It is reported to the other hosts. */
  #fault: Fault | undefined;
  #earlyEnd: EarlyEndTracker;
  /** The open forks. They share this host's requests to end early. */
  readonly #forks = new Set<Host>();
  #onClose: (() => void) | undefined;
  /** Present if the host is watched. */
  #reporter: Reporter | undefined;
  /** Kernels of the last program. */
  #userModule: WebAssembly.Module | undefined;

  constructor(options: HostOptions) {
    const { threads, capacity = threads, loaders, variant } = options;
    assert(threads >= 1 && capacity <= limits.workersMax, 'the number of threads was checked');
    const layout = planLayout(capacity + 2, limits.memoryBytes, options.unusedBytes);
    const memory = createMemory(layout.bytes);
    this.arena = openArena(memory, layout, true);
    this.variant = variant;
    this.#threads = threads;
    this.capacity = capacity;
    this.loaders = loaders;
    this.#world = singleHostWorld(threads);
    this.module = compileKernels(variant);
    this.meters = options.meters;
    this.kernels = instantiateKernels(this.module, memory, this.meters?.own.kernels);
    this.#control = openControl(this.arena, threads);
    this.#earlyEnd = new EarlyEndTracker(this.#control);
    this.#options = options;
  }

  get threads(): number {
    return this.#threads;
  }

  /** The workers that have a thread. They may be more than `threads`, after a `resume` with fewer. */
  get startedWorkers(): number {
    return this.#workers.length;
  }

  /** See `JobHost`. The runs of a fork would be missing from a profile or a recording. */
  get fork(): ((threads: number) => Host) | undefined {
    if (this.meters !== undefined || this.#options.recording === true) return undefined;
    return (threads) => {
      const fork = new Host({ ...this.#options, threads, capacity: this.capacity });
      copyArenaRange(viewArenaRange(this.arena, this.arena.layout.arenaAt), fork.arena);
      const { requested } = this.#earlyEnd;
      if (requested !== undefined) fork.endEarly(requested);
      this.#forks.add(fork);
      fork.#onClose = () => {
        this.#forks.delete(fork);
        this.#earlyEnd.adopt(fork.#earlyEnd);
      };
      return fork;
    };
  }

  /** Spawns the first workers early, so that their start overlaps with slow work such as reading. */
  wake(count: number = limits.earlyWorkers): void {
    this.#getWorkers(count);
  }

  /** The first `count` workers, or all. A thread takes time and memory, so it is spawned only when it has work. */
  #getWorkers(count: number): ActorHandle<WorkerSummary, WorkerActor>[] {
    if (this.#isClosed) throw new SystemError('ERR_ABORTED', 'the host was closed');
    const length = Math.min(count, this.threads);
    this.#usedWorkers = Math.max(this.#usedWorkers, length);
    while (this.#workers.length < length) {
      const worker = this.#spawn<WorkerSummary, WorkerActor>('worker', this.#workers.length);
      this.#workers.push(worker);
      this.#starting.add(worker);
      void worker.call((actor) => actor.ready()).then(() => this.#starting.delete(worker));
    }
    return this.#workers.slice(0, length);
  }

  /** The workers that a run can have without waiting for a thread to start. The early ones always count. */
  countReadyWorkers(): number {
    const first = this.#workers.findIndex((worker) => this.#starting.has(worker));
    return Math.max(limits.earlyWorkers, first < 0 ? this.#workers.length : first);
  }

  /**
   * Adds the estimated time of a run to the host's work, and returns how many workers that work justifies. So many
   * short runs get threads that none of them would start alone.
   */
  announceWork(runNs: number): number {
    this.#workNs += runNs;
    return Math.max(this.#workers.length, countWorthwhileWorkers(this.#workNs));
  }

  /** The memory that data and workers have needed since the last call. */
  takeUsedBytes(): number {
    const threadBytes = this.#usedWorkers * limits.threadBytes;
    this.#usedWorkers = 0;
    return takePeakBytes(this.arena) + threadBytes;
  }

  /** Tasks that the workers carry out while there is no run, such as reading. */
  getTaskPool(): TaskPool {
    const threads = Math.min(this.threads, limits.loadersMax);
    this.#taskPool ??= createTaskPool(threads, (count) => this.#getWorkers(count));
    return this.#taskPool;
  }

  /** The hosts of the job; this one alone until it joins others. */
  get world(): World {
    return this.#world;
  }

  /**
   * Joins the other hosts of a job: from then on, they take part in every run together.
   * @throws ERR_PEER_LOST naming the ranks that did not join; ERR_CONFIG when this host is refused
   */
  async join(mesh: JoinOptions, sending: SendOptions, callbacks: JoinCallbacks): Promise<World> {
    this.#membership = new Membership(this.#spawn('mailbox', this.threads + 1), sending);
    this.#world = await this.#membership.join(mesh, callbacks, this.variant);
    this.meters?.met();
    return this.#world;
  }

  /** Calls `body`. Runs that it starts use only this host. */
  workAlone<T>(body: () => Promise<T>): Promise<T> {
    this.#isSingleHost = true;
    return body().finally(() => (this.#isSingleHost = false));
  }

  /** Calls `body`. Runs that it starts use only `members`. The other hosts cannot take part in any later run. */
  workAmong<T>(members: World, body: () => Promise<T>): Promise<T> {
    this.#members = members;
    return body().finally(() => (this.#members = undefined));
  }

  /**
   * Calls `onStatus` with the host's status periodically, until the returned function is called. That function sends a
   * final status if the job succeeded. `beganMs`: start time of the job.
   */
  report(
    beganMs: number,
    onStatus: (status: HostStatus) => void,
    intervalMs: number,
  ): (succeeded: boolean) => Promise<void> {
    const reporter = new Reporter({
      arena: this.arena,
      control: this.#control,
      threads: this.threads,
      beganMs,
      intervalMs,
      onStatus,
      rank: () => this.#world.rank,
      kernelTimes: () => this.meters?.kernelTimes(this.#userModule),
      queryMailbox: async () => this.#membership?.report(),
    });
    this.#reporter = reporter;
    return async (succeeded) => {
      this.#reporter = undefined;
      if (succeeded) await reporter.finish();
    };
  }

  /** Recordings of this host's runs so far, if `recording` is set. */
  get records(): readonly RunRecording[] {
    return this.#recordings;
  }

  /** Time without computing since the last call; undefined if the host has not joined others. */
  takeIdleTime(): IdleTime | undefined {
    return this.#membership?.takeIdleTime();
  }

  /** Traffic of the links so far. */
  async linkStatistics(): Promise<readonly LinkStatistics[]> {
    return (await this.#membership?.linkStatistics()) ?? [];
  }

  #spawn<S, A extends Actor<S> = Actor<S>>(role: Role, thread: number): ActorHandle<S, A> {
    const { arena, module, meters } = this;
    const name = role === 'worker' ? `worker ${thread}` : `the ${role}`;
    const number = role === 'worker' ? thread : 0;
    const boot = {
      name,
      memory: arena.memory,
      layout: arena.layout,
      module,
      thread,
      ...(meters && { metering: meters.metering({ role, number }) }),
    };
    const options = this.#options.builtInOnly === true ? bareThreadOptions() : {};
    const worker = startOrThrow(name, () => takeThread(role, options));
    return new ActorHandle<S, A>(worker, boot, () => this.#control.clock(thread));
  }

  /**
   * Runs `program` over data that lies in this host's memory, to its end.
   * @throws the error of the first actor that failed; ERR_ABORTED when `signal` fired;
   *   ERR_TIMEOUT when a push did not return within the push timeout.
   */
  async run(program: AnyProgram, request: RunRequest, hooks: RunHooks = {}): Promise<RunResult> {
    assert(!this.#broken, 'a host whose run failed is closed, not used again');
    const membership = request.local === true || this.#isSingleHost ? undefined : this.#membership;
    this.#running = true;
    const planned = await this.#plan(program, request, {
      membership,
      signal: hooks.signal,
    });
    this.#control.reset();
    const plan = this.#reporter?.begin(planned, program.name, request.local === true) ?? planned;
    resetRings(this.arena);
    const handles = this.#selectActors(plan, membership);
    this.#earlyEnd.begin(program, request);
    let summaries: readonly Summary[] | undefined;
    try {
      summaries = await this.#supervise(plan, { handles, others: membership, hooks });
    } finally {
      this.#running = false;
      this.#earlyEnd.end(summaries !== undefined);
    }
    adoptTables({ arena: this.arena, plan }, Infinity);
    if (this.#options.recording === true) {
      this.#recordings.push(toRunRecording(this.arena, plan, summaries));
    }
    membership?.addIdleTime(findIdleTime(plan, summaries));
    const result = toRunResult(plan, summaries);
    this.#reporter?.end(result.tableBytes);
    return result;
  }

  /** `membership`: present for a run of all hosts. */
  async #plan(
    program: AnyProgram,
    request: RunRequest,
    { membership, signal }: { membership: Membership | undefined; signal: AbortSignal | undefined },
  ): Promise<RunPlan> {
    const { check, recording } = this.#options;
    const topology = membership?.nextRun(this.#members ?? this.#world);
    try {
      const hostRequest = { ...request, hasThreads: true, ...(check === true && { check }) };
      const steps = planRun(this.arena, program, hostRequest, this.threads, topology);
      const plan = await runCooperatively(steps, signal);
      return recording === true ? planLockOrder(this.arena, program, plan) : plan;
    } catch (error) {
      this.#running = false;
      this.#broadcastFault(membership, toFault(error));
      throw error;
    }
  }

  /** The actors that carry out a plan; spawns them if needed. */
  #selectActors(plan: RunPlan, membership: Membership | undefined): readonly Handle[] {
    const handles: Handle[] = this.#getWorkers(plan.workers);
    // With several hosts, rank 0 schedules.
    const schedules = plan.scheduled && (membership === undefined || this.#world.rank === 0);
    if (schedules && !hasInlineScheduler(plan)) {
      this.#scheduler ??= this.#spawn('scheduler', this.threads);
      handles.push(this.#scheduler);
    }
    return membership === undefined ? handles : [...handles, membership.mailbox];
  }

  /** @throws the first fault of the run; the host is then broken, unless a local run has only filled its memory */
  async #supervise(
    plan: RunPlan,
    run: { handles: readonly Handle[]; others: Membership | undefined; hooks: RunHooks },
  ): Promise<readonly Summary[]> {
    const { handles, others: membership, hooks } = run;
    const keepsCode = this.meters !== undefined;
    this.#userModule = await loadUserKernels(plan.userKernels, { debug: plan.check, keepsCode });
    const { summaries, fault } = await supervise({
      arena: this.arena,
      control: this.#control,
      plan,
      userModule: this.#userModule,
      handles,
      mailbox: membership?.mailbox,
      pushTimeoutMs: this.#options.pushTimeoutMs ?? limits.pushTimeoutMs,
      hooks,
      broadcastFault: (failure) => this.#broadcastFault(membership, failure),
      onTick: (nowMs) => this.#reporter?.tick(nowMs),
    });
    if (fault === undefined) return summaries;
    if (fault.wantedBytes !== undefined && membership === undefined) {
      // The next run starts new threads: some of these may have been terminated.
      const stopped = [...this.#workers, this.#scheduler];
      [this.#workers, this.#scheduler, this.#taskPool] = [[], undefined, undefined];
      await Promise.all(stopped.map(async (handle) => handle?.terminate()));
    } else {
      this.#broken = true;
      this.#fault ??= fault;
    }
    throw fromFault(fault);
  }

  /** Reports this host's fault to the other hosts of the run, if there are any. */
  #broadcastFault(membership: Membership | undefined, fault: Fault): void {
    if (membership === undefined) return;
    this.#fault ??= fault;
    membership.broadcastFault(fault);
  }

  /**
   * Asks the run to end with a result after its current pass. On several hosts, call it on rank 0.
   * @returns the reason why there will be no result; undefined if there will be one
   */
  endEarly(by: EarlyEnd): string | undefined {
    this.#control.askHold(false);
    for (const fork of this.#forks) fork.endEarly(by);
    return this.#earlyEnd.request(by);
  }

  /** Notes that the job has its model: a request to end early does not apply to later runs. */
  arrived(): void {
    this.#earlyEnd.markTrained();
  }

  /** Asks for a snapshot after the current pass, if the run saves its state. */
  keepState(): void {
    this.#control.askState();
  }

  /** Makes the run wait after its next snapshot. If it is waiting already, it continues until the snapshot after that. */
  holdAtState(): void {
    if (!this.isEnding) this.#control.askHold(true);
  }

  /** For a snapshot that is taken between two runs. Returns true if the next run will wait. */
  beginHold(): boolean {
    return this.#control.beginHold();
  }

  /** The source of the request that ended a run early, if there was one. */
  get endedBy(): EarlyEnd | undefined {
    return this.#earlyEnd.reason ?? [...this.#forks].find((fork) => fork.endedBy)?.endedBy;
  }

  /** True once an early end was requested here, or has happened. */
  get isEnding(): boolean {
    return (this.#earlyEnd.requested ?? this.endedBy) !== undefined;
  }

  get #handles(): readonly Handle[] {
    const others = [this.#scheduler, this.#membership?.mailbox];
    return [...this.#workers, ...others.filter((handle) => handle !== undefined)];
  }

  /** Frees all memory for the next job. Threads are kept but unref'd. Returns false if the host cannot be reused. */
  suspend(): boolean {
    if (this.#broken || this.#running || this.#membership !== undefined) return false;
    // A failed load leaves parsers behind that are still writing.
    if ((this.#taskPool?.pending() ?? 0) > 0) return false;
    this.arena.release(this.arena.layout.arenaAt);
    for (const handle of this.#handles) handle.keepAlive(false);
    return true;
  }

  /** Undoes `suspend`: the threads keep the process alive again. With other `threads`, the workers keep their compiled code. */
  resume(threads = this.threads): void {
    if (threads !== this.threads) {
      assert(threads <= this.capacity, 'the memory has rings for each thread');
      // The scheduler's number follows those of the workers.
      void this.#scheduler?.terminate();
      [this.#threads, this.#scheduler, this.#taskPool] = [threads, undefined, undefined];
      this.#world = singleHostWorld(threads);
      this.#control = openControl(this.arena, threads);
      this.#earlyEnd = new EarlyEndTracker(this.#control);
    }
    for (const handle of this.#handles) handle.keepAlive(true);
  }

  /** Ends all threads, exactly once. With `fault`, the other hosts report this host as lost and give that reason. */
  async close(fault?: Fault): Promise<void> {
    if (this.#running) {
      const message = 'the host was closed in the middle of a run';
      this.#broadcastFault(this.#membership, fault ?? { code: 'ERR_ABORTED', message });
    }
    await this.#membership?.leave(fault ?? this.#fault);
    [this.#broken, this.#isClosed] = [true, true];
    this.#control.stop('asked');
    this.#onClose?.();
    const forks = Array.from(this.#forks, (fork) => fork.close());
    await Promise.all([...forks, ...this.#handles.map((handle) => handle.terminate())]);
  }
}
