// Sends the tasks of small files to the loader threads in batches. A message to a thread and its answer take as long as
// parsing some hundred rows.
import { limits } from '../../base/limits.ts';
import type { LoaderPool } from '../loader-pool.ts';
import type { LoaderResult, LoaderTask } from '../tasks.ts';

type Waiting = {
  readonly task: LoaderTask;
  readonly resolve: (result: Promise<LoaderResult>) => void;
};

export function isSmallTask(task: LoaderTask): boolean {
  if (task.kind === 'typed') return task.sibling !== undefined;
  return (
    task.kind === 'parse' &&
    task.chunk === 0 &&
    task.source.endsAt * limits.loaderBatchTasks <= limits.chunkBytes
  );
}

/** Like `pool.run`. Small tasks wait only while all threads have work, and are then sent together. */
export function batchSmallTasks(pool: LoaderPool): LoaderPool['run'] {
  const queue: Waiting[] = [];
  let running = 0;
  const runBatch = async (tasks: readonly LoaderTask[]): Promise<readonly LoaderResult[]> => {
    if (tasks.length === 1) return [await pool.run(tasks[0]!)];
    const result = await pool.run({ kind: 'batch', tasks });
    return result.kind === 'batch' ? result.results : tasks.map(() => result);
  };
  const dispatch = () => {
    while (running <= pool.threads && queue.length > 0) {
      const batch = queue.splice(0, limits.loaderBatchTasks);
      running++;
      const results = runBatch(batch.map(({ task }) => task)).finally(() => {
        running--;
        dispatch();
      });
      batch.forEach(({ resolve }, i) => resolve(results.then((all) => all[i]!)));
    }
  };
  const enqueue = (task: LoaderTask) =>
    new Promise<LoaderResult>((resolve) => {
      queue.push({ task, resolve });
      dispatch();
    });
  return ((task) => (isSmallTask(task) ? enqueue(task) : pool.run(task))) as LoaderPool['run'];
}
