// The threads that a program's fits and predictions share. Jobs queue for cores, and each running job has a host to itself.
import { limits } from '../../../base/limits.ts';
import { findPackageFiles } from '../../../base/package-files.ts';
import { usableCores } from '../../../base/cores.ts';
import { checkThreads } from '../../../base/threads.ts';
import { chooseVariant } from '../../../engine/memory/kernels.ts';
import type { JobHost } from '../../../engine/supervisor/host.ts';
import type { ExitStack } from '../../../base/exit-stack.ts';
import { waitForCalls } from '../calls/life-cycle.ts';
import { createReserver, type Reserve } from './address-space.ts';
import { whenReady } from './core-queue.ts';
import { createHostCache, type HostRequest, type PoolOptions } from './host-cache.ts';
import { createInlinePool } from './inline-pool.ts';
import { createJobQueue } from './job-queue.ts';
import { measureOffHeapBytes, returnMemory } from './return-memory.ts';

export type HostPool = {
  /** Maximum number of rows for a fit. Absent if there is no limit. */
  readonly rowsMax?: number;
  /**
   * A host for a job, when its turn comes. It is emptied on exit. If no other job is ahead, the result is no promise: the job
   * can then copy the caller's arrays straight into the host.
   * @throws ERR_ABORTED when `signal` fires before that; ERR_CONFIG for an invalid number of threads
   */
  take(exits: ExitStack, request: HostRequest, signal: AbortSignal): JobHost | Promise<JobHost>;
  /** For a memory outside the hosts, which compete with it for address space. */
  readonly reserve: Reserve;
  /** Ends the idle hosts, and frees their memory. Later jobs start new ones. */
  close(): Promise<void>;
};

/** Predictions read their data part by part, so only a known size counts against them. */
const isSmallJob = ({ job, dataBytes = job === 'fit' ? Infinity : 0 }: HostRequest): boolean =>
  dataBytes <= limits.overtakerBytesMax;

export function createHostPool(options: PoolOptions): HostPool {
  const { cores, idleMs } = options;
  const hosts = createHostCache(options);
  const inline = createInlinePool(idleMs);
  const queues = { fit: createJobQueue(cores), predict: createJobQueue(cores) };
  const reserve = createReserver({
    async endIdle() {
      if (!(await inline.giveWay())) return hosts.endIdle();
      hosts.forgetRefusal();
      return true;
    },
    watchLent: hosts.watchLent,
  });
  /** As it was before the first job since `close`. */
  let offHeapBytes: number | undefined;

  const takeThreads: HostPool['take'] = (exits, request, signal) => {
    const threads = Math.min(request.threads, request.share?.reserved ?? Infinity);
    const turn = queues[request.job]({ threads, isSmall: isSmallJob(request) }, signal);
    const ready = whenReady(turn, (endJob) => {
      exits.defer(endJob);
      return findPackageFiles();
    });
    const lend = () => {
      const { host, giveBack } = hosts.lend(request);
      exits.defer(giveBack);
      return host;
    };
    return whenReady(ready, () => reserve(lend, signal));
  };
  return {
    reserve,
    take(exits, request, signal) {
      checkThreads(request.threads);
      offHeapBytes ??= measureOffHeapBytes();
      if (!request.isInline) return takeThreads(exits, request, signal);
      const taking = inline.take(exits, chooseVariant(request), signal);
      return taking.then((host) => host ?? takeThreads(exits, request, signal));
    },
    async close() {
      const before = offHeapBytes;
      offHeapBytes = undefined;
      inline.close();
      hosts.forgetRefusal();
      await hosts.endIdle();
      if (before !== undefined) await returnMemory(before);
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
