// The profiling process: carries out one task. Its worker threads run the same entry file.
import { parentPort, Worker as Thread } from 'node:worker_threads';
import { toFault } from '../../base/errors.ts';
import { createKernelTimer } from './measure-kernels.ts';
import {
  measureSpans,
  createProbeMemory,
  summarizeRates,
  type ProbeMemory,
  type Spans,
} from './measure-limits.ts';
import { profileCustomKernel, type CustomKernelTask } from './custom/measure.ts';
import { timePair, type PairTask } from './custom/pair.ts';
import { runSampler } from './custom/sampler.ts';
import type {
  ProfilerMessage,
  KernelsTask,
  LimitsTask,
  TaskResult,
  ProfilerTask,
} from './process.ts';

type LimitsShare = LimitsTask & {
  readonly thread: number;
  readonly region: ProbeMemory;
};
type SamplerTask = {
  readonly kind: 'sampler';
  readonly memory: WebAssembly.Memory;
  readonly at: number;
};
export type ThreadTask = LimitsShare | KernelsTask | CustomKernelTask | PairTask | SamplerTask;

type Start = (task: ThreadTask) => Thread;
type SendResult = (result: TaskResult<ProfilerTask>) => void;

function nextMessage<T>(thread: Thread): Promise<T> {
  return new Promise((resolve, reject) => {
    thread.once('message', resolve).once('error', reject);
  });
}

/** This thread takes part in the measurement, so it starts only `threads` − 1 others. */
async function measureAll(
  { threads }: LimitsTask,
  start: Start,
  sendResult: SendResult,
): Promise<void> {
  const region = createProbeMemory(threads);
  const others = Array.from({ length: threads - 1 }, (_, i) =>
    nextMessage<Spans>(start({ kind: 'limits', threads, thread: i + 1, region })),
  );
  const spans = measureSpans(region, 0, threads);
  sendResult({ threads, ...summarizeRates([spans, ...(await Promise.all(others))]) });
}

/** Kernels are timed by another thread, so that this one notices when its parent process has ended. */
function timeKernels(
  task: KernelsTask | CustomKernelTask | PairTask,
  start: Start,
  sendResult: SendResult,
): Promise<void> {
  const thread = start(task).on('message', sendResult);
  return new Promise((resolve, reject) => {
    thread.once('error', reject).once('exit', () => resolve());
  });
}

/** Carries out one task. `entry` is the file that process and threads run. */
export function serveProfiler(entry: string): void {
  const start: Start = (workerData) => new Thread(entry, { workerData });
  const send = (message: ProfilerMessage) => process.send?.(message);
  const sendResult: SendResult = (result) => send({ kind: 'result', result });
  process.once('disconnect', () => process.kill(process.pid, 'SIGKILL'));
  process.once('message', (task: ProfilerTask) => {
    const done =
      task.kind === 'limits'
        ? measureAll(task, start, sendResult)
        : timeKernels(task, start, sendResult);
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
      return port.postMessage(measureSpans(task.region, task.thread, task.threads));
    case 'sampler':
      return runSampler(task.memory, task.at);
    case 'own': {
      const startSampler = (memory: WebAssembly.Memory, at: number) =>
        void new Thread(entry, {
          workerData: { kind: 'sampler', memory, at } satisfies ThreadTask,
        });
      return port.postMessage(profileCustomKernel(task, startSampler));
    }
    case 'pair':
      return port.postMessage(timePair(task));
    case 'kernels': {
      const time = createKernelTimer(task.budgetMs);
      for (const name of task.names) port.postMessage(time(name));
    }
  }
}
