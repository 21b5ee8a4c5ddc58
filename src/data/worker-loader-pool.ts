// A loader pool without threads of its own: the workers of a host do its tasks between their runs.
// One more thread would cost 25 ms of processor time, more than parsing a small file.
import { limits } from '../base/limits.ts';
import type { Fault } from '../base/errors.ts';
import type { Arena } from '../engine/memory/arena.ts';
import type { LoaderPool } from './loader-pool.ts';
import type { TaskFailure, LoaderTask, TaskResult } from './tasks.ts';

/** Threads that carry out tasks for others. */
export type TaskWorkers = {
  readonly threads: number;
  run(task: unknown): Promise<{ ok: true; value: unknown } | { ok: false; fault: Fault }>;
};

/** Borrows running threads. `close` releases their scratch at the end of `arena`, but leaves the threads running. */
export function createWorkerLoaderPool(
  workers: TaskWorkers,
  arena: Pick<Arena, 'reserveScratch'>,
): LoaderPool {
  arena.reserveScratch(workers.threads);
  return {
    threads: workers.threads,
    chunkBytes: limits.chunkBytes,
    async run<T extends LoaderTask>(task: T): Promise<TaskResult<T> | TaskFailure> {
      const outcome = await workers.run(task);
      if (!outcome.ok) return { kind: 'failure', ...outcome.fault };
      return outcome.value as TaskResult<T> | TaskFailure;
    },
    close() {
      arena.reserveScratch(0);
      return Promise.resolve();
    },
  };
}
