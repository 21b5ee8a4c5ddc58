// Lends hosts to jobs. An idle host is kept for a while, so that the next job can reuse it. Its memory cannot shrink, so only jobs
// that need most of it prolong its life: otherwise small predictions would keep the memory of a large fit for ever.
import { isLimitError } from '../../../base/limit-error.ts';
import { reportGarbage } from '../../../base/free.ts';
import { limits } from '../../../base/limits.ts';
import { copyArenaRange, viewArenaRange } from '../../../engine/memory/arena.ts';
import { chooseVariant } from '../../../engine/memory/kernels.ts';
import { Host, type JobHost } from '../../../engine/supervisor/host.ts';
import { borrowHost } from './borrow-host.ts';
import type { ThreadShare } from './thread-budget.ts';

export type HostRequest = {
  /** Selects the queue. Predictions have their own, so that they do not wait for fits, which may take hours. */
  readonly job: 'fit' | 'predict';
  readonly threads: number;
  /** The size of its data, if that is known before it is read. */
  readonly dataBytes?: number | undefined;
  /** Present if the job is a part of a call that runs several. */
  readonly share?: ThreadShare | undefined;
  /** Gives bit-identical results on every machine. */
  readonly reproducible: boolean;
  /** Runs a user's program, whose modules must not stay loaded for the next job. */
  readonly isCustomProgram?: boolean;
  /** Runs on the caller's thread. */
  readonly isInline?: boolean;
};

/** `bytes`: the most memory that a job has used on a host. `untilMs`: when the host ends, unless a job needs that memory. */
type Lease = { readonly bytes: number; readonly untilMs: number };

/** The lease after a job that has used `bytes`. `untilMs`: the end of a new lease. */
function renewLease(lease: Lease | undefined, { bytes, untilMs }: Lease): Lease {
  const isNeeded = lease === undefined || lease.bytes <= 2 * (bytes + limits.threadBytes);
  return isNeeded ? { bytes: Math.max(bytes, lease?.bytes ?? 0), untilMs } : lease;
}

/**
 * `cores`: thread budget of all fits together; predictions have a second one of equal size. `idleMs`: how long an
 * idle host is kept; it does not keep the process alive. `unusedBytes`: see planLayout.
 */
export type PoolOptions = {
  readonly cores: number;
  readonly idleMs: number;
  readonly unusedBytes?: number;
};

/** The hosts that no job has. */
function createIdleHosts({ cores, idleMs }: PoolOptions) {
  const idle = new Map<Host, NodeJS.Timeout>();
  const leases = new WeakMap<Host, Lease>();
  const ending = new Set<Promise<void>>();

  const remove = (host: Host): void => {
    clearTimeout(idle.get(host));
    idle.delete(host);
  };

  const end = async (host: Host): Promise<void> => {
    remove(host);
    const closing = host.close();
    ending.add(closing);
    await closing.finally(() => ending.delete(closing));
    reportGarbage(leases.get(host)!.bytes);
  };

  const add = async (host: Host, { isCustomProgram = false }: HostRequest): Promise<void> => {
    const isReusable = !isCustomProgram && host.suspend();
    const nowMs = performance.now();
    const lease = renewLease(leases.get(host), {
      bytes: host.takeUsedBytes(),
      untilMs: nowMs + idleMs,
    });
    leases.set(host, lease);
    if (!isReusable) return end(host);
    if (lease.untilMs <= nowMs) return void end(host);
    idle.set(host, setTimeout(() => void end(host), lease.untilMs - nowMs).unref());
    // Keep several idle hosts, since jobs with different settings may alternate. Close the oldest ones when all
    // together have more than 2 × cores threads.
    let totalThreads = 0;
    for (const idleHost of [...idle.keys()].reverse()) {
      totalThreads += Math.max(1, idleHost.startedWorkers);
      if (idleHost !== host && totalThreads > 2 * cores) void end(idleHost);
    }
  };

  return {
    add,
    count: () => idle.size + ending.size,
    take(fits: (host: Host) => boolean): Host | undefined {
      const host = idle.keys().find(fits);
      if (host !== undefined) remove(host);
      return host;
    },
    /** Resolves to false if there was none. */
    endAll: async () => (await Promise.all([...ending, ...[...idle.keys()].map(end)])).length > 0,
  };
}

export function createHostCache(options: PoolOptions) {
  const { unusedBytes = 0 } = options;
  const idle = createIdleHosts(options);
  let lent = 0;
  let nextRelease: PromiseWithResolvers<void> | undefined;
  /** The system has refused a host beside so many. Each refusal takes several garbage collections. */
  let refusal: { readonly hosts: number; readonly thrown: unknown } | undefined;

  const acquire = (request: HostRequest, capacity: number): Host => {
    const { threads, reproducible, isCustomProgram = false } = request;
    const variant = chooseVariant({ reproducible });
    const fits = (host: Host) => host.capacity === capacity && host.variant === variant;
    const reusable = isCustomProgram ? undefined : idle.take(fits);
    reusable?.resume(threads);
    if (reusable !== undefined) return reusable;
    const hosts = lent + idle.count();
    if (hosts === 0) refusal = undefined;
    if (refusal !== undefined && hosts >= refusal.hosts) throw refusal.thrown;
    const builtInOnly = !isCustomProgram;
    try {
      return new Host({ threads, capacity, variant, builtInOnly, unusedBytes, loaders: 1 });
    } catch (thrown) {
      if (isLimitError(thrown) && hosts > 0) refusal = { hosts, thrown };
      throw thrown;
    }
  };

  /** All jobs of a call get hosts of one capacity, so that each can reuse the threads of any other. */
  const lend = (request: HostRequest, capacity = request.share?.total ?? request.threads) => {
    const host = acquire(request, capacity);
    lent += 1;
    const { borrowed, revoke } = borrowHost(host, request.share?.cores);
    const fork = (threads: number): JobHost => {
      const other = lend({ ...request, threads }, capacity);
      copyArenaRange(viewArenaRange(host.arena, host.arena.layout.arenaAt), other.host.arena);
      return { ...other.host, close: other.giveBack };
    };
    const giveBack = () => {
      lent -= 1;
      revoke();
      const adding = idle.add(host, request);
      nextRelease?.resolve();
      nextRelease = undefined;
      return adding;
    };
    return { host: { ...borrowed, fork, countOpenJobs: () => lent }, giveBack };
  };

  return {
    lend,
    watchLent: () => (lent > 0 ? (nextRelease ??= Promise.withResolvers()).promise : undefined),
    endIdle: idle.endAll,
    forgetRefusal: () => void (refusal = undefined),
  };
}
