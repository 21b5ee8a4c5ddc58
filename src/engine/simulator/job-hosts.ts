// Runs all hosts of a job inside one process. Each runs the job's real code (load, train, evaluate) over its own
// memory, and they exchange data directly. A single-host run executes at once. A run of all hosts waits until all have
// requested it, and then executes on virtual time (simulated-runs.ts) or from a recording (replayed-runs.ts).
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import type { Link } from '../../base/link.ts';
import { hasMessage, selectMessage, type World } from '../../base/world.ts';
import type { Arena } from '../memory/arena.ts';
import { instantiateKernels, type KernelModule } from '../memory/kernels.ts';
import type { RunRequest } from '../runtime/plan.ts';
import type { AnyProgram } from '../program/program.ts';
import { stepInline } from '../supervisor/inline.ts';
import { createHostArena } from './simulated-host.ts';
import type { CreateTaskRunner, JobHost, RunHooks, RunResult } from '../supervisor/host.ts';
import { loadUserKernels } from '../supervisor/user-kernels.ts';
import { runToCompletion, type Steps } from '../../base/steps.ts';

/** A run that one host has asked for. */
export type HostRun = {
  readonly rank: number;
  readonly arena: Arena;
  readonly program: AnyProgram;
  readonly request: RunRequest;
  /** The program's own kernels. */
  readonly userModule?: WebAssembly.Module;
  readonly hooks: RunHooks;
};

export type HostsOptions = Link & {
  readonly createTaskRunner: CreateTaskRunner;
  /** Worker threads by rank. */
  readonly threads: readonly number[];
  readonly module: KernelModule;
  /** Memories by rank. Jobs may use them one after the other, like the memory of a real host. */
  readonly memories: readonly WebAssembly.Memory[];
  /** Checks that kernels of users' programs stay within their memory. */
  readonly check?: boolean;
  /** Carries out a run that all hosts have asked for; returns the results by rank. */
  readonly runAll: (runs: readonly HostRun[]) => Promise<readonly RunResult[]>;
  /** Carries out a run of one host, if it needs special treatment. */
  readonly runOne?: (run: HostRun) => Promise<RunResult>;
  /** Receives the size of each message that is sent between runs. */
  readonly onMessage?: (from: number, to: number, bytes: number) => void;
};

/** A host's part in a gather: returns its message for a rank. */
type Sender = (to: number) => Uint8Array;

/** A barrier: the last host to arrive completes it for all. */
type BarrierState<T, R> = {
  readonly values: (T | undefined)[];
  readonly waiting: { resolve(all: readonly R[]): void; reject(error: Error): void }[];
};

class Barriers<T, R> {
  readonly #size: number;
  readonly #settle: (all: readonly T[]) => Promise<readonly R[]>;
  readonly #open = new Map<string, BarrierState<T, R>>();
  readonly #left = new Set<number>();

  constructor(size: number, settle: (all: readonly T[]) => Promise<readonly R[]>) {
    this.#size = size;
    this.#settle = settle;
  }

  arrive(name: string, rank: number, value: T): Promise<readonly R[]> {
    const fresh = { values: new Array<T | undefined>(this.#size).fill(undefined), waiting: [] };
    const barrier = this.#open.get(name) ?? fresh;
    this.#open.set(name, barrier);
    assert(barrier.values[rank] === undefined, 'a host comes to a meeting once');
    barrier.values[rank] = value;
    return new Promise((resolve, reject) => {
      barrier.waiting.push({ resolve, reject });
      if (this.#left.size > 0) return this.#rejectIfMissing(name, barrier);
      const all = barrier.values.filter((each) => each !== undefined);
      if (all.length < this.#size) return;
      this.#open.delete(name);
      this.#settle(all).then(
        (results) => barrier.waiting.forEach((each) => each.resolve(results)),
        (error: Error) => barrier.waiting.forEach((each) => each.reject(error)),
      );
    });
  }

  /** A host has ended: others that wait for it get an error. */
  leave(rank: number): void {
    this.#left.add(rank);
    for (const [name, barrier] of this.#open) this.#rejectIfMissing(name, barrier);
  }

  #rejectIfMissing(name: string, { values, waiting }: BarrierState<T, R>): void {
    const missing = [...this.#left].find((rank) => values[rank] === undefined);
    if (missing === undefined) return;
    this.#open.delete(name);
    const error = new SystemError('ERR_PEER_LOST', `rank ${missing} ended before ${name}`);
    for (const each of waiting) each.reject(error);
  }
}

/** Sums the workers' histograms of reads by lag, and drops trailing zeros. */
export function sumLags(all: readonly (readonly number[])[]): number[] {
  const lags: number[] = [];
  for (const histogram of all) histogram.forEach((n, lag) => (lags[lag] = (lags[lag] ?? 0) + n));
  while (lags.at(-1) === 0) lags.pop();
  return lags;
}

/** Carries out a run of one host at once. */
export const runSingleHost = (...run: Parameters<typeof stepSingleHost>): RunResult =>
  runToCompletion(stepSingleHost(...run));

export function stepSingleHost(
  { hooks, ...run }: HostRun,
  module: KernelModule,
  threads: number,
): Steps<RunResult> {
  const onEvent: RunHooks['onEvent'] = (event, thread) => hooks.onEvent?.(event, thread);
  return stepInline({ ...run, module, threads, onEvent, onCall: hooks.onCall });
}

export function createJobHosts(options: HostsOptions): readonly JobHost[] {
  const { threads, module, memories } = options;
  const size = threads.length;
  const gathers = new Barriers<Sender, Sender>(size, (all) => Promise.resolve(all));
  const runs = new Barriers<HostRun, RunResult>(size, (all) => options.runAll(all));
  return threads.map((workers, rank): JobHost => {
    const memory = memories[rank];
    assert(memory !== undefined, 'a host has a memory');
    const arena = createHostArena(memory, workers);
    const world: World = {
      rank,
      size,
      threads,
      roundTripMs: options.roundTripMs,
      allGather: async (name, bytes, gatherOptions) => {
        const copy = bytes.slice();
        const senders = await gathers.arrive(name, rank, (to) =>
          selectMessage(copy, to, gatherOptions),
        );
        return senders.map((send, from) => {
          const message = send(rank).slice();
          if (hasMessage(from, rank, gatherOptions))
            options.onMessage?.(from, rank, message.length);
          return message;
        });
      },
      readRemote: () =>
        Promise.reject(new SystemError('ERR_INTERNAL', 'hosts of one process have the same files')),
    };
    // Starting separate threads would take longer than reading most data.
    const taskPool = options.createTaskRunner(arena, module);
    let runCount = 0;
    return {
      arena,
      module,
      world,
      threads: workers,
      loaders: 1,
      kernels: instantiateKernels(module, memory),
      wake: () => undefined,
      getTaskPool: () => taskPool,
      async run(program, requested, hooks = {}) {
        const isCustom = 'url' in requested.program;
        const request =
          options.check === true && isCustom ? { ...requested, check: true } : requested;
        const userModule = await loadUserKernels(request.userKernels, {
          debug: request.check,
        });
        const baseRun = { rank, arena, program, request, hooks };
        const run = userModule === undefined ? baseRun : { ...baseRun, userModule };
        if (request.local === true || size === 1) {
          return options.runOne?.(run) ?? runSingleHost(run, module, workers);
        }
        runCount += 1;
        const results = await runs.arrive(`run ${runCount}`, rank, run);
        const result = results[rank];
        assert(result !== undefined, 'a run has a result for every host');
        return result;
      },
      linkStatistics: () => Promise.resolve([]),
      close() {
        gathers.leave(rank);
        runs.leave(rank);
        return Promise.resolve();
      },
    };
  });
}

/** The results of all hosts. On failure, throws the root cause rather than another host's ERR_PEER_LOST. */
export async function awaitAllHosts<T>(jobs: readonly Promise<T>[]): Promise<T[]> {
  const settled = await Promise.allSettled(jobs);
  const errors = settled.flatMap((each) =>
    each.status === 'rejected' ? [each.reason as unknown] : [],
  );
  const isSecondary = (error: unknown) =>
    error instanceof SystemError && error.code === 'ERR_PEER_LOST';
  if (errors.length > 0) throw errors.find((error) => !isSecondary(error)) ?? errors[0];
  return settled.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
}
