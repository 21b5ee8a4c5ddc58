// A loader pool without threads of its own: the workers of a host do its tasks between their runs.
// One more thread would cost 25 ms of processor time, more than parsing a small file.
import { limits } from '../base/limits.ts';
import type { Fault } from '../base/errors.ts';
import type { Arena } from '../engine/memory/arena.ts';
import type { LoaderPool } from './loader-pool.ts';
import type { Failure, LoaderTask, ResultOf } from './tasks.ts';

/** Threads that carry out tasks for others. */
export type Helpers = {
  readonly threads: number;
  run(task: unknown): Promise<{ ok: true; value: unknown } | { ok: false; fault: Fault }>;
};

/** Borrows running threads. `close` releases their scratch at the end of `arena`, but leaves the threads running. */
export function helperPool(helpers: Helpers, arena: Pick<Arena, 'reserveScratch'>): LoaderPool {
  arena.reserveScratch(helpers.threads);
  return {
    threads: helpers.threads,
    chunkBytes: limits.chunkBytes,
    async run<T extends LoaderTask>(task: T): Promise<ResultOf<T> | Failure> {
      const outcome = await helpers.run(task);
      if (!outcome.ok) return { kind: 'failure', ...outcome.fault };
      return outcome.value as ResultOf<T> | Failure;
    },
    close() {
      arena.reserveScratch(0);
      return Promise.resolve();
    },
  };
}
