// The threads that a program's fits and predictions share. Jobs queue for cores, and each running job has a host
// to itself. An idle host is kept for a while, so that the next job can reuse it. Its memory cannot shrink, so only jobs
// that need most of it prolong its life: otherwise small predictions would keep the memory of a large fit for ever.
import { reportGarbage } from '../../../base/free.ts';
import { limits } from '../../../base/limits.ts';
import { findPackageFiles } from '../../../base/package-files.ts';
import { usableCores } from '../../../base/cores.ts';
import { checkThreads } from '../../../base/threads.ts';
import { copyArenaRange, viewArenaRange } from '../../../engine/memory/arena.ts';
import { chooseVariant } from '../../../engine/memory/kernels.ts';
import { Host, type JobHost } from '../../../engine/supervisor/host.ts';
import type { ExitStack } from '../../../base/exit-stack.ts';
import { borrowHost } from './borrow-host.ts';
import { createCoreQueue, whenReady } from './core-queue.ts';
import { createInlinePool } from './inline-pool.ts';
import type { ThreadShare } from './thread-budget.ts';
import { waitForCalls } from '../calls/life-cycle.ts';

type HostRequest = {
  /** Selects the queue. Predictions have their own, so that they do not wait for fits, which may take hours. */
  readonly job: 'fit' | 'predict';
  readonly threads: number;
  /** Present if the job is a part of a call that runs several. */
  readonly share?: ThreadShare | undefined;
  /** Gives bit-identical results on every machine. */
  readonly reproducible: boolean;
  /** Runs a user's program, whose modules must not stay loaded for the next job. */
  readonly isCustomProgram?: boolean;
  /** Runs on the caller's thread. */
  readonly isInline?: boolean;
};

export type HostPool = {
  /** Maximum number of rows for a fit. Absent if there is no limit. */
  readonly rowsMax?: number;
  /**
   * A host for a job, when its turn comes. It is emptied on exit. If no other job is ahead, the result is no promise: the job
   * can then copy the caller's arrays straight into the host.
   * @throws ERR_ABORTED when `signal` fires before that; ERR_CONFIG for an invalid number of threads
   */
  take(exits: ExitStack, request: HostRequest, signal: AbortSignal): JobHost | Promise<JobHost>;
  /** Ends all threads when all pending jobs have finished. Later jobs start new ones. */
  close(): Promise<void>;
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
type PoolOptions = {
  readonly cores: number;
  readonly idleMs: number;
  readonly unusedBytes?: number;
};

function createHostCache({ cores, idleMs, unusedBytes = 0 }: PoolOptions) {
  const idle = new Map<Host, NodeJS.Timeout>();
  const leases = new WeakMap<Host, Lease>();
  let lent = 0;

  const end = async (host: Host): Promise<void> => {
    clearTimeout(idle.get(host));
    idle.delete(host);
    await host.close();
    reportGarbage(leases.get(host)!.bytes);
  };

  const acquire = (request: HostRequest, capacity: number): Host => {
    const { threads, reproducible, isCustomProgram = false } = request;
    const variant = chooseVariant({ reproducible });
    const fits = (host: Host) => host.capacity === capacity && host.variant === variant;
    const reusable = isCustomProgram ? undefined : [...idle.keys()].find(fits);
    const options = { threads, capacity, variant, builtInOnly: !isCustomProgram, unusedBytes };
    if (reusable === undefined) return new Host({ ...options, loaders: 1 });
    clearTimeout(idle.get(reusable));
    idle.delete(reusable);
    reusable.resume(threads);
    return reusable;
  };

  const release = async (host: Host, { isCustomProgram = false }: HostRequest): Promise<void> => {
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
      return release(host, request);
    };
    return { host: { ...borrowed, fork, countOpenJobs: () => lent }, giveBack };
  };

  return { lend, endIdle: () => Promise.all([...idle.keys()].map(end)) };
}

export function createHostPool(options: PoolOptions): HostPool {
  const { cores, idleMs } = options;
  const { lend, endIdle } = createHostCache(options);
  const inline = createInlinePool(idleMs);
  const queues = { fit: createCoreQueue(cores), predict: createCoreQueue(cores) };
  return {
    take(exits, request, signal) {
      const threads = Math.min(checkThreads(request.threads), request.share?.reserved ?? Infinity);
      if (request.isInline) return inline.take(exits, chooseVariant(request), signal);
      const queue = queues[request.job];
      const ready = whenReady(queue.take(threads, signal), () => {
        exits.defer(() => queue.end(threads));
        return findPackageFiles();
      });
      return whenReady(ready, () => {
        const { host, giveBack } = lend(request);
        exits.defer(giveBack);
        return host;
      });
    },
    async close() {
      await Promise.all([queues.fit.drained(), queues.predict.drained(), inline.close()]);
      await endIdle();
    },
  };
}

/** All fits and predictions of this process. */
export const sharedHostPool = createHostPool({
  cores: usableCores(),
  idleMs: limits.idleThreadsMs,
});

/**
 * Waits until all calls that were made before it have settled. Then it ends the threads that they share, and frees their
 * memory. Threads also end by themselves: after some time without work, and with the process.
 */
export async function close(): Promise<void> {
  await waitForCalls();
  await sharedHostPool.close();
}
