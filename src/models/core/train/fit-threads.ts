// Runs a training or a prediction on as many threads as fit into the host's memory. Workers allocate private buffers as
// they need them, so an estimate gives only the first attempt:
//
//   threads whose estimate fits ─▶ attempt ── memory is full ──▶ free what it allocated, halve the threads ─▶ attempt …
//
// A failed attempt must leave its input unchanged. Several hosts cannot start over on their own: their error carries the
// next thread count, with which the launcher restarts them.
import { maxBy } from '../../../base/lists.ts';
import { attempt } from '../../../base/attempt.ts';
import { getMessage, SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { limits } from '../../../base/limits.ts';
import { countFittingThreads } from '../../../base/threads.ts';
import type { JobHost } from '../../../engine/supervisor/host.ts';
import type { Session } from '../model.ts';
import type { Definition } from '../model/definition.ts';

type MemoryUse<Args extends unknown[]> = {
  /** Estimated bytes that the call allocates. */
  readonly estimate?: ((threads: number, ...args: Args) => number) | undefined;
  /** True if the call overwrites its input, so that it cannot be repeated. */
  readonly consumesInput?: boolean | undefined;
};

/** The session of a single host, as if the host had only `threads` threads. */
function limitThreads(session: Session, threads: number): Session {
  if (threads === session.host.threads) return session;
  const run: JobHost['run'] = (program, request, hooks) => {
    const workers = Math.min(threads, request.workers ?? threads);
    return session.host.run(program, { ...request, workers }, hooks);
  };
  const world = { ...session.world, threads: [threads] };
  const overrides = { threads, world, run };
  const host = new Proxy(session.host, {
    get(target, key): unknown {
      const value: unknown = Reflect.get(Object.hasOwn(overrides, key) ? overrides : target, key);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
  return { ...session, host, world };
}

/** All threads if the estimate is missing, or too large even for one: it may be too high. */
function chooseFirstThreads(
  { host, world, countFreeBytes }: Session,
  estimate: (threads: number) => number,
): number {
  const { threads, arena } = host;
  if (threads === 1 || world.size > 1) return threads;
  const freeBytes = countFreeBytes?.() ?? arena.layout.bytes - arena.mark();
  // Invalid options fail the estimate, but the model explains them better.
  return (
    attempt(() => countFittingThreads(threads, (count) => estimate(count) <= freeBytes)) || threads
  );
}

/** Wraps a method of a model, so that it uses fewer threads if their memory does not fit. */
export function withFittingThreads<Args extends unknown[], T>(
  method: (session: Session, ...args: Args) => Promise<T>,
  { estimate, consumesInput = false }: MemoryUse<Args> = {},
): typeof method {
  // Later batches and folds of a job do not repeat the attempts that have failed.
  const threadsMax = new WeakMap<JobHost, number>();
  return async (session, ...args) => {
    const { host, world } = session;
    const [mark, rewind, startMs] = [
      host.arena.mark(),
      session.checkpointer?.mark?.(),
      performance.now(),
    ];
    let threads = chooseFirstThreads(session, (count) => estimate?.(count, ...args) ?? 0);
    if (world.size === 1) threads = Math.min(threads, threadsMax.get(host) ?? threads);
    for (;;) {
      if (threads < (threadsMax.get(host) ?? host.threads)) {
        session.say?.(`using ${threads} of ${host.threads} threads: more do not fit into memory`);
      }
      try {
        const result = await method(limitThreads(session, threads), ...args);
        if (threads < host.threads) threadsMax.set(host, threads);
        return result;
      } catch (cause) {
        threads = Math.floor((world.size === 1 ? threads : maxBy(world.threads)) / 2);
        if (!(cause instanceof SystemError) || cause.wantedBytes === undefined || threads === 0)
          throw cause;
        const isEarly = performance.now() - startMs < limits.fewerThreadsMs;
        if (!isEarly || consumesInput || world.size > 1) {
          const remedy = msg`each thread takes memory of its own: --threads ${threads} may fit`;
          const details = { cause, wantedBytes: cause.wantedBytes, ...(isEarly && { threads }) };
          throw new SystemError(cause.code, msg`${getMessage(cause)}\n${remedy}`, details);
        }
        host.arena.release(mark);
        rewind?.();
      }
    }
  };
}

const scoringMethods = [
  'predict',
  'evaluate',
  'recommend',
  'ranking',
  'itemsAlike',
  'clusters',
] as const;

/** Applies `withFittingThreads` to the methods that use a trained model. */
export function withFittingScorers<M extends object>(model: M): M {
  const methods = model as Partial<Record<string, (session: Session) => Promise<unknown>>>;
  const wrapped = scoringMethods.flatMap((name) =>
    methods[name] ? [[name, withFittingThreads(methods[name])] as const] : [],
  );
  return { ...model, ...Object.fromEntries(wrapped) };
}

/** Applies `withFittingThreads` to all methods of a definition that run on threads. */
export function withFittingMethods(model: Definition): Definition {
  const { needs, test, consumesData } = model;
  const train = withFittingThreads(model.train, {
    estimate: needs && ((threads, { data, options }) => needs({ data, threads }, options)),
    consumesInput: consumesData,
  });
  return { ...withFittingScorers(model), train, ...(test && { test: withFittingThreads(test) }) };
}
