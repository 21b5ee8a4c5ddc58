// Runs one-off tasks on the workers between runs, so that no extra threads have to start. Matches a queue of tasks with
// a queue of idle workers.
import { toFault } from '../../base/errors.ts';
import type { Arena } from '../memory/arena.ts';
import type { TaskRunner, Outcome } from '../runtime/actor.ts';
import type { KernelModule } from '../memory/kernels.ts';

export type TaskPool = {
  readonly threads: number;
  /** Queues a task. Never rejects: if its thread ends, the outcome is a fault. */
  run(task: unknown): Promise<Outcome<unknown>>;
  /** Keeps one worker for the tasks of `body`, which may share state. They must not overlap. */
  withWorker?<T>(body: (run: TaskPool['run']) => Promise<T>): Promise<T>;
  /** Number of tasks without an answer yet, whether or not anyone waits for it. */
  pending(): number;
};

/** Creates the task runner of a host without threads. The engine does not know what the tasks are. */
export type CreateTaskRunner = (arena: Arena, module: KernelModule) => TaskPool;

/** The part of a worker's handle that the pool uses. */
export type TaskRunnerHandle = Pick<TaskRunner, 'runTask'> & {
  call<T>(method: (actor: TaskRunner) => Promise<Outcome<T>>): Promise<Outcome<T>>;
};

/** `getWorkers` returns the first `count` workers, and starts those that are missing. The pool asks for one per pending task. */
export function createTaskPool(
  threads: number,
  getWorkers: (count: number) => readonly TaskRunnerHandle[],
): TaskPool {
  const idle: TaskRunnerHandle[] = [];
  const waiting: ((worker: TaskRunnerHandle) => void)[] = [];
  const release = (worker: TaskRunnerHandle) => {
    const next = waiting.shift();
    if (next) next(worker);
    else idle.push(worker);
  };
  let [pending, joined] = [0, 0];
  // Workers take tasks as soon as they are ready. One that fails to start reports the fault to its first task.
  const grow = (count: number) => {
    for (const worker of getWorkers(count).slice(joined))
      void worker.call((actor) => actor.ready()).then(() => release(worker));
    joined = Math.max(joined, count);
  };
  async function withWorker<T>(body: (run: TaskPool['run']) => Promise<T>): Promise<T> {
    try {
      grow(Math.min(pending + 1, threads));
    } catch (thrown) {
      return body(() => Promise.resolve({ ok: false, fault: toFault(thrown) }));
    }
    pending += 1;
    const worker =
      idle.shift() ?? (await new Promise<TaskRunnerHandle>((resolve) => waiting.push(resolve)));
    try {
      return await body((task) => worker.runTask(task));
    } finally {
      release(worker);
      pending -= 1;
    }
  }
  return {
    threads,
    pending: () => pending,
    withWorker,
    run: (task) => withWorker((run) => run(task)),
  };
}
