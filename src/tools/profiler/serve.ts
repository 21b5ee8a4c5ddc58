// The profiling process: carries out one task. Its worker threads run the same entry file.
import { parentPort, Worker as Thread } from 'node:worker_threads';
import { toFault } from '../../base/errors.ts';
import { openKernelTimer } from './measure-kernels.ts';
import { measureSpans, openField, ratesOf, type Field, type Spans } from './measure-limits.ts';
import { profileOwn, type OwnTask } from './own/measure.ts';
import { timePair, type PairTask } from './own/pair.ts';
import { runSampler } from './own/sampler.ts';
import type { Answer, KernelsTask, LimitsTask, ResultOf, Task } from './process.ts';

type LimitsShare = LimitsTask & { readonly thread: number; readonly field: Field };
type SamplerTask = {
  readonly kind: 'sampler';
  readonly memory: WebAssembly.Memory;
  readonly at: number;
};
export type ThreadTask = LimitsShare | KernelsTask | OwnTask | PairTask | SamplerTask;

type Start = (task: ThreadTask) => Thread;
type Tell = (result: ResultOf<Task>) => void;

function messageOf<T>(thread: Thread): Promise<T> {
  return new Promise((resolve, reject) => {
    thread.once('message', resolve).once('error', reject);
  });
}

/** This thread takes part in the measurement, so it starts only `threads` − 1 others. */
async function measureAll({ threads }: LimitsTask, start: Start, tell: Tell): Promise<void> {
  const field = openField(threads);
  const others = Array.from({ length: threads - 1 }, (_, i) =>
    messageOf<Spans>(start({ kind: 'limits', threads, thread: i + 1, field })),
  );
  const own = measureSpans(field, 0, threads);
  tell({ threads, ...ratesOf([own, ...(await Promise.all(others))]) });
}

/** Kernels are timed by another thread, so that this one notices when its parent process has ended. */
function timeKernels(
  task: KernelsTask | OwnTask | PairTask,
  start: Start,
  tell: Tell,
): Promise<void> {
  const thread = start(task).on('message', tell);
  return new Promise((resolve, reject) => {
    thread.once('error', reject).once('exit', () => resolve());
  });
}

/** Carries out one task. `entry` is the file that process and threads run. */
export function serveProfiler(entry: string): void {
  const start: Start = (workerData) => new Thread(entry, { workerData });
  const send = (answer: Answer) => process.send?.(answer);
  const tell: Tell = (result) => send({ kind: 'result', result });
  process.once('disconnect', () => process.kill(process.pid, 'SIGKILL'));
  process.once('message', (task: Task) => {
    const done =
      task.kind === 'limits' ? measureAll(task, start, tell) : timeKernels(task, start, tell);
    done.then(
      () => send({ kind: 'end' }),
      (thrown: unknown) => send({ kind: 'fault', fault: toFault(thrown) }),
    );
  });
}

/** Runs a thread of the process. */
export function runThread(task: ThreadTask, entry: string): void {
  const port = parentPort!;
  switch (task.kind) {
    case 'limits':
      return port.postMessage(measureSpans(task.field, task.thread, task.threads));
    case 'sampler':
      return runSampler(task.memory, task.at);
    case 'own': {
      const startSampler = (memory: WebAssembly.Memory, at: number) =>
        void new Thread(entry, {
          workerData: { kind: 'sampler', memory, at } satisfies ThreadTask,
        });
      return port.postMessage(profileOwn(task, startSampler));
    }
    case 'pair':
      return port.postMessage(timePair(task));
    case 'kernels': {
      const time = openKernelTimer(task.budgetMs);
      for (const name of task.names) port.postMessage(time(name));
    }
  }
}
