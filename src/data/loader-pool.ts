// The pool of loader threads. It uses piscina, since its tasks are one-shot (parse a chunk, renumber blocks). Threads
// share the host's memory; a task and its result are small plain data. If a host's own workers are enough,
// worker-loader-pool.ts replaces this pool, and no further thread has to start. Another pool formats output.
import { Piscina } from 'piscina';
import { requirePackageFile } from '../base/package-files.ts';
import { assert } from '../base/assert.ts';
import type { FormatTask } from '../base/files/format-rows.ts';
import { limits } from '../base/limits.ts';
import type { Arena } from '../engine/memory/arena.ts';
import type { LoaderData } from './parse/thread.ts';
import type { TaskFailure, LoaderTask, TaskResult } from './tasks.ts';
import type { KernelModule } from '../engine/memory/kernels.ts';

export type LoaderPoolOptions = {
  /** The arena that the loader threads read into. They use its end as scratch memory until the pool closes. */
  readonly arena: Arena;
  readonly module: KernelModule;
  /** 1 to limits.loadersMax. */
  readonly threads: number;
  /** Bytes of text per task, which sets the size of the blocks. Tests use tiny values. */
  readonly chunkBytes?: number;
  /** In a profiled run: the settings of the threads' meters. `end` collects the meters before the pool closes. */
  readonly meters?: { readonly metering: object; end(): Promise<void> } | undefined;
};

export type LoaderPool = {
  readonly threads: number;
  readonly chunkBytes: number;
  /** Queues a task; an error is part of the result. */
  run<T extends LoaderTask>(task: T): Promise<TaskResult<T> | TaskFailure>;
  /** Ends the threads; loads in progress fail. */
  close(): Promise<void>;
};

const locateActor = () => requirePackageFile('./loader-actor.cjs').href;

/**
 * Starts the loader threads; they live until `close`.
 *
 *     const pool = createLoaderPool({ arena, module, threads: 2 });
 */
export function createLoaderPool(options: LoaderPoolOptions): LoaderPool {
  const { arena, module, threads, chunkBytes = limits.chunkBytes, meters } = options;
  const { memory, layout } = arena;
  assert(threads >= 1 && threads <= limits.loadersMax, 'a pool has 1 to loadersMax threads');
  assert(chunkBytes >= 1 && chunkBytes <= limits.chunkBytes, 'scratch holds a chunk');
  arena.reserveScratch(threads);
  const claimedSlots = new SharedArrayBuffer(4);
  const loaderData: LoaderData = { memory, module, layout, threads, claimedSlots };
  const piscina = new Piscina<LoaderTask, never>({
    filename: locateActor(),
    name: 'runTask',
    minThreads: threads,
    maxThreads: threads,
    workerData: { ...loaderData, ...(meters && { metering: meters.metering }) },
    // A thread that blocks between its tasks cannot answer requests for its meter.
    ...(meters && { atomics: 'disabled' }),
  });
  return {
    threads,
    chunkBytes,
    run: (task) => piscina.run(task),
    async close() {
      await meters?.end();
      await piscina.destroy();
      arena.reserveScratch(0);
    },
  };
}

export type FormatPool = {
  run(task: FormatTask): Promise<Uint8Array>;
  close(): Promise<void>;
};

/** Starts threads that format output. They share no memory with the host. */
export function createFormatPool(threads: number): FormatPool {
  const piscina = new Piscina<FormatTask, Uint8Array>({
    filename: locateActor(),
    name: 'formatRows',
    minThreads: threads,
    maxThreads: threads,
    concurrentTasksPerWorker: 2,
    resourceLimits: { maxYoungGenerationSizeMb: 4 },
  });
  return { run: (task) => piscina.run(task), close: () => piscina.destroy() };
}
