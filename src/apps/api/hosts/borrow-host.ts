// A shared host as one job sees it.
import { throwIfAborted } from '../../../base/abort.ts';
import { toFault } from '../../../base/errors.ts';
import type { Host, JobHost } from '../../../engine/supervisor/host.ts';
import { createCoreQueue, type CoreQueue } from './core-queue.ts';

/** The host's runs and tasks, each of which first waits until `cores` has room for its workers. */
function takeTurns(host: Host, cores: CoreQueue, revoked: AbortSignal): Partial<JobHost> {
  const withCores = async <T>(
    count: number,
    signal: AbortSignal,
    body: () => Promise<T>,
    queue = cores,
  ) => {
    await queue.take(count, signal);
    try {
      throwIfAborted(revoked);
      return await body();
    } finally {
      queue.end(count);
    }
  };
  return {
    // The other jobs of the call start threads too.
    wake: (count = 0) => host.wake(Math.max(1, count >> 1)),
    run: (program, request, hooks) =>
      withCores(request.workers ?? host.threads, hooks?.signal ?? revoked, () =>
        host.run(program, request, hooks),
      ),
    getTaskPool() {
      const pool = host.getTaskPool();
      // Tasks are too short to start further threads for, while other jobs have work for the cores.
      const started = createCoreQueue(Math.max(1, host.startedWorkers));
      const take = (task: unknown) => withCores(1, revoked, () => pool.run(task));
      const run = (task: unknown) =>
        withCores(1, revoked, () => take(task), started).catch(
          (thrown: unknown) => ({ ok: false, fault: toFault(thrown) }) as const,
        );
      return { ...pool, run };
    },
  };
}

/**
 * `close` does nothing, so that later jobs can reuse the host. `cores`: those that the job shares with others. `revoke`
 * drops the tasks that still wait for them, which a failed job may leave behind.
 */
export function borrowHost(host: Host, cores: CoreQueue | undefined) {
  const { arena, kernels, module, threads, loaders, world, variant } = host;
  const loan = cores && new AbortController();
  const borrowed: JobHost = {
    arena,
    kernels,
    module,
    threads,
    loaders,
    world,
    variant,
    wake: (count) => host.wake(count),
    run: (program, request, hooks) => host.run(program, request, hooks),
    announceWork: (runNs) => host.announceWork(runNs),
    countReadyWorkers: () => host.countReadyWorkers(),
    getTaskPool: () => host.getTaskPool(),
    linkStatistics: () => host.linkStatistics(),
    report: (...args) => host.report(...args),
    close: () => Promise.resolve(),
    ...(loan && takeTurns(host, cores, loan.signal)),
  };
  return { borrowed, revoke: () => loan?.abort() };
}
