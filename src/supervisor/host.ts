// The supervisor of a host process: owns the shared memory, spawns the actors, starts and stops runs, and turns every
// way an actor can end into one result or one error. It runs on the main thread, and never computes or blocks: its only
// loop is a timer that polls shared memory.
//
//   host ── run(plan) ──▶ every actor (comlink)         one answer each, or the thread's end
//   host ◀── events ring ── actor                       progress and log lines, every tickMs
//   host ── stop word ──▶ every actor                 seen within limits.gateWaitMs, else terminate
import { proxy } from 'comlink';
import { assert } from '../base/assert.ts';
import { bareThread } from '../base/bare-threads.ts';
import { fromFault, toFault, type Fault } from '../base/errors.ts';
import { limits } from '../base/limits.ts';
import type { EarlyEnd } from '../base/signals.ts';
import { soloWorld, type World } from '../base/world.ts';
import type { JoinOptions, JoinWatch, MailboxActor } from '../mailbox/actor.ts';
import type { MailboxSummary } from '../mailbox/run.ts';
import { createMemory, openArena, type Arena } from '../memory/arena.ts';
import { compileKernels, instantiate, type KernelVariant } from '../memory/kernels.ts';
import { planLayout, ringAt } from '../memory/layout.ts';
import type { Kernels } from '../memory/signatures.ts';
import { receiver, type Event } from '../runtime/messages.ts';
import type { LinkStatistics } from '../transport/network.ts';
import { openRingReader, resetRing, ringRefusals } from '../memory/ring.ts';
import type { Actor, Outcome, WorkerActor } from '../runtime/actor.ts';
import { loadUserKernels } from './user-kernels.ts';
import { adoptTables } from '../runtime/created-tables.ts';
import {
  planRun,
  schedulesItself,
  type ClusterPlace,
  type RunPlan,
  type RunRequest,
  type Sending,
  type ProgramSource,
} from '../runtime/plan.ts';
import { placeIn } from '../runtime/program-fault.ts';
import type { HostStatus } from '../program/events.ts';
import type { Filing, Kept } from '../program/passes.ts';
import type { AnyProgram } from '../program/program.ts';
import type { SchedulerSummary } from '../runtime/scheduler-loop.ts';
import type { WorkerSummary } from '../runtime/data-parallel.ts';
import { checkRecorded, withTickets, type RunRecord } from '../runtime/record/run-record.ts';
import { ticketsOf } from '../runtime/record/tickets.ts';
import { openControl, type Control } from '../tables/control.ts';
import { ActorHandle } from './actor-handle.ts';
import { Ending } from './ending.ts';
import { Reporter } from './reporter.ts';
import { openErrands, type Errands } from './errands.ts';
import { resultOf, type RunResult, type Summary } from './run-result.ts';
import type { Meters } from './meters.ts';
import { takeThread, type Role } from './thread.ts';
import { startable } from './thread-fault.ts';
import { unhurried } from './unhurried.ts';
import { Watchdog } from './watchdog.ts';

export type { RunResult } from './run-result.ts';

export type HostOptions = {
  readonly threads: number;
  readonly loaders: number;
  readonly variant: KernelVariant;
  readonly pushTimeoutMs?: number;
  /** Records the events that decide the results of runs: see `records`. */
  readonly recording?: boolean;
  /** Checks that kernels of its runs stay within their memory. */
  readonly check?: boolean;
  /** True if all programs of the host are built in: its threads then start without the module loaders of this process. */
  readonly builtInOnly?: boolean;
  /** Present if the job is profiled. */
  readonly meters?: Meters;
  /** Bytes of its memory that stay unused: see planLayout. */
  readonly unusedBytes?: number;
};

/** Called on the main thread with reports of actors. `thread` is the worker's number. */
export type RunHooks = {
  onEvent?(event: Event, thread: number): void;
  readonly signal?: AbortSignal;
  /** Receives snapshots of the run's state, as often as the request asks for them. */
  onKept?(kept: Kept): void;
  /** Writes or reads parts of a state; the run waits for it. */
  onFiling?(filing: Filing): Promise<void>;
  /**
   * Computes the program's objective from the table values at the addresses in `tables`; dense tables are in the order
   * of the plan. All hosts compute it together; simulations call it after the run.
   */
  objective?(tables: RunPlan['tables']): Promise<number>;
};

/**
 * A host as jobs and models use it: memory, kernels, and runs of programs. `Host` has threads; the hosts of a
 * simulation or a replay (src/sim) have none.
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
  /** Undefined if the host has no workers for errands. */
  errands(): Errands | undefined;
} & Partial<Pick<Host, 'endEarly' | 'arrived' | 'keepState' | 'endedBy' | 'report' | 'files'>>;

const tickMs = 25;

type MailboxHandle = ActorHandle<MailboxSummary, MailboxActor>;
type WorkerHandle = ActorHandle<WorkerSummary, WorkerActor>;
/** Identifies an actor for the watchdog and in messages. */
type Seat = { readonly index: number; readonly name: string; readonly threadId: number };
type Watching = {
  fail(fault: Fault): void;
  /** Ends actors that ignore a stop. */
  terminate(): void;
  /** The line of the program that a thread is at, for messages. */
  placeOf(threadId: number): Promise<string>;
};
type AnyHandle = WorkerHandle | ActorHandle<SchedulerSummary> | MailboxHandle;

/** The source location at which a thread is stuck. Empty for built-in programs, whose lines users cannot look up. */
async function placeOf(threadId: number, source: ProgramSource): Promise<string> {
  if ('builtIn' in source) return '';
  const { stackOf } = await import('./thread-stack.ts');
  return placeIn(await stackOf(threadId), source);
}

export class Host {
  readonly arena: Arena;
  readonly kernels: Kernels;
  readonly module: WebAssembly.Module;
  readonly variant: KernelVariant;
  /** This host can write and read state files while a run waits. */
  readonly files = true;
  readonly threads: number;
  /** Number of threads that may read files into its memory at once. */
  readonly loaders: number;
  readonly meters: Meters | undefined;
  readonly #control: Control;
  readonly #pushTimeoutMs: number;
  readonly #recording: boolean;
  readonly #check: boolean;
  readonly #builtInOnly: boolean;
  readonly #records: RunRecord[] = [];
  #workers: WorkerHandle[] = [];
  #errands: Errands | undefined;
  #scheduler: ActorHandle<SchedulerSummary> | undefined;
  #mailbox: MailboxHandle | undefined;
  #world: World;
  #sending: Sending | undefined;
  #runs = 0;
  #running = false;
  #broken = false;
  /** Why this host's run failed. It is reported to the other hosts. */
  #fault: Fault | undefined;
  readonly #ending: Ending;
  /** Present if the host is watched. */
  #reporter: Reporter | undefined;
  /** Kernels of the last program. */
  #userModule: WebAssembly.Module | undefined;

  constructor(options: HostOptions) {
    const { threads, loaders, variant } = options;
    assert(threads >= 1 && threads <= limits.workersMax, 'the number of threads was checked');
    const layout = planLayout(threads + 2, limits.memoryBytes, options.unusedBytes);
    const memory = createMemory(layout.bytes);
    this.arena = openArena(memory, layout, true);
    this.variant = variant;
    this.threads = threads;
    this.loaders = loaders;
    this.#world = soloWorld(threads);
    this.module = compileKernels(variant);
    this.meters = options.meters;
    this.kernels = instantiate(this.module, memory, this.meters?.own.kernels);
    this.#control = openControl(this.arena, threads);
    this.#ending = new Ending(this.#control);
    this.#recording = options.recording === true;
    this.#check = options.check === true;
    this.#builtInOnly = options.builtInOnly === true;
    this.#pushTimeoutMs = options.pushTimeoutMs ?? limits.pushTimeoutMs;
  }

  /** Spawns the workers early, so that their start overlaps with slow work such as reading. */
  wake(): void {
    this.errands();
  }

  /** Tasks that the workers carry out while there is no run, such as reading. */
  errands(): Errands {
    const { threads: length } = this;
    if (this.#workers.length === 0) {
      this.#workers = Array.from({ length }, (_, index) => this.#spawn('worker', index));
    }
    this.#errands ??= openErrands(this.#workers.slice(0, limits.loadersMax));
    return this.#errands;
  }

  /** The hosts of the job; this one alone until it joins others. */
  get world(): World {
    return this.#world;
  }

  /**
   * Joins the other hosts of a job: from then on, they take part in every run together.
   * @throws ERR_PEER_LOST naming the ranks that did not join; ERR_CONFIG when this host is refused
   */
  async join(mesh: JoinOptions, sending: Sending, watch: JoinWatch): Promise<World> {
    const mailbox: MailboxHandle = this.#spawn('mailbox', this.threads + 1);
    this.#mailbox = mailbox;
    const unwrap = <T>(outcome: Outcome<T>): T => {
      if (outcome.ok) return outcome.value;
      throw fromFault(outcome.fault);
    };
    const joined = unwrap(await mailbox.call((actor) => actor.join(mesh, proxy(watch))));
    this.meters?.met();
    this.#sending = sending;
    this.#world = {
      rank: mesh.rank,
      size: mesh.size,
      threads: joined.threads,
      async allGather(name, bytes, receivers) {
        return unwrap(await mailbox.call((actor) => actor.gather(name, bytes, receivers)));
      },
      async readRemote(path, from, bytes) {
        return unwrap(await mailbox.call((actor) => actor.read(path, from, bytes)));
      },
    };
    return this.#world;
  }

  /**
   * Calls `tell` with the host's status periodically, until the returned function is called. That function sends a
   * final status if the job succeeded. `beganMs`: start time of the job.
   */
  report(beganMs: number, tell: (status: HostStatus) => void): (isWell: boolean) => Promise<void> {
    const reporter = new Reporter({
      arena: this.arena,
      control: this.#control,
      threads: this.threads,
      beganMs,
      tell,
      rank: () => this.#world.rank,
      kernelTimes: () => this.meters?.kernelTimes(this.#userModule),
      askMailbox: async () => {
        const answer = await this.#mailbox?.call((actor) => actor.report());
        return answer?.ok === true ? answer.value : undefined;
      },
    });
    this.#reporter = reporter;
    return async (isWell) => {
      this.#reporter = undefined;
      if (isWell) await reporter.finish();
    };
  }

  /** Records of its runs so far, if it records them. */
  get records(): readonly RunRecord[] {
    return this.#records;
  }

  /** Traffic of the links so far. */
  async linkStatistics(): Promise<readonly LinkStatistics[]> {
    const mailbox = this.#mailbox;
    if (mailbox === undefined) return [];
    const answer = await mailbox.call(async (actor) => ({
      ok: true,
      value: await actor.statistics(),
    }));
    return answer.ok ? answer.value : [];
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
    const worker = startable(name, () => takeThread(role, this.#builtInOnly ? bareThread() : {}));
    return new ActorHandle<S, A>(worker, boot, () => this.#control.clock(thread));
  }

  /**
   * Runs `program` over data that lies in this host's memory, to its end.
   * @throws the error of the first actor that failed; ERR_ABORTED when `signal` fired;
   *   ERR_TIMEOUT when a push did not return within the push timeout.
   */
  async run(program: AnyProgram, request: RunRequest, hooks: RunHooks = {}): Promise<RunResult> {
    assert(!this.#broken, 'a host whose run failed is closed, not used again');
    const { rank, size, threads } = this.#world;
    const mailbox = request.local === true ? undefined : this.#mailbox;
    if (mailbox !== undefined) this.#runs += 1;
    const place = mailbox &&
      this.#sending && { rank, size, threads, run: this.#runs, sending: this.#sending };
    this.#running = true;
    const planned = await this.#plan(program, request, { place, signal: hooks.signal });
    this.#control.reset();
    const plan = this.#reporter?.begin(planned, program.name, request.local === true) ?? planned;
    const { layout } = this.arena;
    for (let thread = 0; thread < layout.threadCount; thread++) {
      for (const ring of ['inbox', 'reports', 'events'] as const) {
        resetRing(this.arena, ringAt(layout, thread, ring));
      }
    }
    this.errands();
    const handles: AnyHandle[] = this.#workers.slice(0, plan.workers);
    // With several hosts, rank 0 schedules.
    const schedules = plan.scheduled && (mailbox === undefined || rank === 0);
    if (schedules && !schedulesItself(plan)) {
      this.#scheduler ??= this.#spawn('scheduler', this.threads);
      handles.push(this.#scheduler);
    }
    if (mailbox !== undefined) handles.push(mailbox);
    this.#ending.begin(program, request);
    const outcomes = await this.#supervise(handles, plan, hooks).finally(() => {
      this.#running = false;
      this.#ending.end(!this.#broken);
    });
    adoptTables({ arena: this.arena, plan }, Infinity);
    if (this.#recording) this.#record(program, plan, outcomes);
    const result = resultOf(plan, outcomes);
    this.#reporter?.end(result.tableBytes);
    return result;
  }

  /**
   * Asks the run to end with a result after its current pass. On several hosts, call it on rank 0.
   * @returns the reason why there will be no result; undefined if there will be one
   */
  endEarly(by: EarlyEnd): string | undefined {
    return this.#ending.ask(by);
  }

  /** Notes that the job has its model: a request to end early does not apply to later runs. */
  arrived(): void {
    this.#ending.arrived();
  }

  /** Asks for a snapshot after the current pass, if the run saves its state. */
  keepState(): void {
    this.#control.askState();
  }

  /** The source of the request that ended a run early, if there was one. */
  get endedBy(): EarlyEnd | undefined {
    return this.#ending.by;
  }

  #record(program: AnyProgram, plan: RunPlan, outcomes: readonly Summary[]): void {
    const { tickets: room } = plan;
    checkRecorded(plan);
    if (room === undefined) {
      this.#records.push({ kind: 'plain', scheduled: program.schedule !== undefined });
      return;
    }
    const workers: Uint8Array[] = [];
    let inputs: Uint8Array | undefined;
    for (const outcome of outcomes) {
      if ('tape' in outcome && outcome.tape) workers[outcome.tape.worker] = outcome.tape.bytes;
      if ('inputs' in outcome) ({ inputs } = outcome);
    }
    const tickets = ticketsOf(this.arena, room);
    this.#records.push({ kind: 'timed', tickets, workers, inputs });
  }

  async #plan(
    program: AnyProgram,
    request: RunRequest,
    {
      place,
      signal,
    }: { readonly place: ClusterPlace | undefined; readonly signal: AbortSignal | undefined },
  ): Promise<RunPlan> {
    try {
      const wanted = this.#check ? { ...request, check: true } : request;
      const steps = planRun(this.arena, program, wanted, this.threads, place);
      const plan = await unhurried(steps, signal);
      return this.#recording ? withTickets(this.arena, program, plan) : plan;
    } catch (error) {
      this.#running = false;
      if (place !== undefined) this.#tell(toFault(error), place.run);
      throw error;
    }
  }

  /** Tells the other hosts the reason why run `run` fails here, so that none waits for this one. */
  #tell(fault: Fault, run: number): void {
    this.#fault ??= fault;
    void this.#mailbox?.call((actor) => actor.fail(fault, run));
  }

  /** Starts the plan on all actors and watches until every one has answered or was terminated. */
  async #supervise(
    handles: readonly AnyHandle[],
    plan: RunPlan,
    hooks: RunHooks,
  ): Promise<Summary[]> {
    const userModule = await loadUserKernels(plan.userKernels, {
      debug: plan.check,
      keepsCode: this.meters !== undefined,
    });
    this.#userModule = userModule;
    let fault: Fault | undefined;
    const stop = (found: Fault) => {
      fault ??= found;
      this.#control.stop('failed');
    };
    const fail = (found: Fault) => {
      if (fault === undefined && plan.cluster !== undefined) this.#tell(found, plan.cluster.run);
      stop(found);
    };
    const pending = new Set<AnyHandle>(handles);
    const summaries: Summary[] = [];
    const settle = (handle: AnyHandle, outcome: Outcome<Summary>) => {
      pending.delete(handle);
      if (outcome.ok) summaries.push(outcome.value);
      // Faults of the mailbox are known to the other hosts already.
      else if (handle === this.#mailbox) stop(outcome.fault);
      else fail(outcome.fault);
    };
    const answers = handles.map((handle) => {
      handle.onKept = hooks.onKept?.bind(hooks);
      handle.onFiling = (filing) => {
        assert(hooks.onFiling !== undefined, 'only runs that are saved have files');
        const done = () => this.#control.setFiled(filing.number);
        hooks.onFiling(filing).then(done, (thrown: unknown) => fail(toFault(thrown)));
      };
      return handle.run(plan, userModule).then((outcome) => settle(handle, outcome));
    });
    const aborted = () =>
      fail({ code: 'ERR_ABORTED', message: 'the run was stopped before its end' });
    if (hooks.signal?.aborted) aborted();
    hooks.signal?.addEventListener('abort', aborted, { once: true });
    const { threadId = 0 } = handles[0] ?? {};
    const scheduler = { index: plan.scheduler, name: 'the scheduler', threadId };
    const seats = schedulesItself(plan) ? [...handles, scheduler] : handles;
    const watch = this.#watch(seats, hooks, {
      fail,
      terminate: () => void this.#terminate(pending),
      placeOf: (threadId) => placeOf(threadId, plan.program),
    });
    await Promise.all(answers);
    watch.end();
    hooks.signal?.removeEventListener('abort', aborted);
    if (fault) {
      this.#broken = true;
      this.#fault ??= fault;
      throw fromFault(fault);
    }
    return summaries;
  }

  async #terminate(pending: ReadonlySet<AnyHandle>): Promise<void> {
    await Promise.all([...pending].map((handle) => handle.terminate()));
  }

  /** The timer: drains event rings, feeds the watchdog, and terminates actors that ignore a stop. */
  #watch(
    seats: readonly Seat[],
    hooks: RunHooks,
    { fail, terminate, placeOf }: Watching,
  ): { end(): void } {
    const { arena } = this;
    const events = seats.map((seat) =>
      receiver<Event>(openRingReader(arena, ringAt(arena.layout, seat.index, 'events'))),
    );
    const watchdog = new Watchdog(this.#pushTimeoutMs);
    let stoppedAtMs: number | undefined;
    let isStuck = false;
    /** The incomplete log line of each actor: a long line arrives in several messages. */
    const begun = seats.map(() => '');
    const drain = () => {
      events.forEach((ring, i) => {
        for (let n = 0; n < 256; n++) {
          let event = ring.take();
          if (event === undefined) break;
          if (event.kind === 'log') {
            const line = begun[i] + event.line;
            begun[i] = event.more === true ? line : '';
            if (event.more === true) continue;
            event = { kind: 'log', line };
          }
          hooks.onEvent?.(event, seats[i]?.index ?? i);
        }
      });
    };
    const tick = () => {
      const nowMs = performance.now();
      drain();
      this.#reporter?.tick(nowMs);
      const stuck = watchdog.step(
        seats.map((seat) => this.#control.activityOf(seat.index)),
        nowMs,
      );
      if (stuck && !isStuck) {
        isStuck = true;
        const who = seats[stuck.thread]?.name ?? 'an actor';
        const clock = this.#control.clock(stuck.thread);
        const what = `${who} is ${stuck.now} at clock ${clock} since ${Math.round(stuck.forMs)} ms`;
        const remedy = 'a push must return within the push timeout: cut its work into more clocks';
        void placeOf(seats[stuck.thread]?.threadId ?? 0).then((place) =>
          fail({ code: 'ERR_TIMEOUT', message: `${what}; ${remedy}${place}` }),
        );
      }
      if (this.#control.stopped()) stoppedAtMs ??= nowMs;
      if (stoppedAtMs !== undefined && nowMs - stoppedAtMs > limits.stopGraceMs) terminate();
    };
    const timer = setInterval(tick, tickMs);
    return {
      end() {
        clearInterval(timer);
        drain();
        for (const { index, name } of seats) {
          const dropped = ringRefusals(arena, ringAt(arena.layout, index, 'events'));
          const line = `${dropped} lines were dropped: ${name} wrote faster than can be shown`;
          if (dropped > 0) hooks.onEvent?.({ kind: 'log', line }, index);
        }
      },
    };
  }

  get #handles(): readonly AnyHandle[] {
    const others = [this.#scheduler, this.#mailbox].filter((handle) => handle !== undefined);
    return [...this.#workers, ...others];
  }

  /** Frees all memory for the next job. Threads are kept but unref'd. Returns false if the host cannot be reused. */
  rest(): boolean {
    if (this.#broken || this.#running || this.#mailbox !== undefined) return false;
    // A failed load leaves parsers behind that are still writing.
    if ((this.#errands?.pending() ?? 0) > 0) return false;
    this.arena.release(this.arena.layout.arenaAt);
    for (const handle of this.#handles) handle.hold(false);
    return true;
  }

  /** Undoes `rest`: the threads keep the process alive again. */
  resume(): void {
    for (const handle of this.#handles) handle.hold(true);
  }

  /** Ends all threads, exactly once. With `fault`, the other hosts report this host as lost and give that reason. */
  async close(fault?: Fault): Promise<void> {
    if (this.#running) {
      const message = 'the host was closed in the middle of a run';
      this.#tell(fault ?? { code: 'ERR_ABORTED', message }, this.#runs);
    }
    await this.#leave(fault ?? this.#fault);
    this.#broken = true;
    this.#control.stop('asked');
    await Promise.all(this.#handles.map((handle) => handle.terminate()));
  }

  /** Leaves the other hosts: they receive all packets sent so far, and do not report this host lost. */
  async #leave(fault: Fault | undefined): Promise<void> {
    const mailbox = this.#mailbox;
    if (mailbox === undefined) return;
    // A failed host must not wait for others that may be gone.
    const mostMs = fault === undefined ? limits.leaveMs : limits.leaveFailedMs;
    const late = setTimeout(() => void mailbox.terminate(), mostMs);
    await mailbox.call((actor) => actor.leave(fault));
    clearTimeout(late);
  }
}
