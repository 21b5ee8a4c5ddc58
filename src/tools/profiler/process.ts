// Runs the profiling process: kernels are timed in a separate process where nothing else runs, with relaxed SIMD,
// and with WebAssembly optimized from the start. If a kernel hangs, the process is killed.
import { fork } from 'node:child_process';
import { fromFault, SystemError, type Fault } from '../../base/errors.ts';
import { listRevectorizerFlags } from '../../base/revectorizer.ts';
import { createHostEnvironment, hostFlags } from '../../jobs/launcher/fork-host.ts';
import type { KernelName } from '../../engine/memory/signatures.ts';
import type { KernelTimes } from './measure-kernels.ts';
import type { CustomKernelProfile, CustomKernelTask } from './custom/measure.ts';
import type { PairRun, PairTask } from './custom/pair.ts';
import type { MachineLimits } from './rates.ts';

export type LimitsTask = {
  readonly kind: 'limits';
  readonly threads: number;
};

/** Times kernels at all sizes, each for about `budgetMs`. */
export type KernelsTask = {
  readonly kind: 'kernels';
  readonly names: readonly KernelName[];
  readonly budgetMs: number;
};

export type ProfilerTask = LimitsTask | KernelsTask | CustomKernelTask | PairTask;

/** Results by kind of task; each result is sent when it is ready. */
type Results = {
  readonly limits: MachineLimits;
  readonly kernels: KernelTimes;
  readonly own: CustomKernelProfile;
  readonly pair: PairRun;
};
export type TaskResult<T extends ProfilerTask> = Results[T['kind']];

export type ProfilerMessage =
  | { readonly kind: 'result'; readonly result: TaskResult<ProfilerTask> }
  | { readonly kind: 'end' }
  | { readonly kind: 'fault'; readonly fault: Fault };

const entry = new URL('./profiler-actor.cjs', import.meta.url);

/**
 * Carries out `task` in a new process, and returns its results. `timeoutMs`: maximum time between two results.
 * @throws the task's fault; ERR_TIMEOUT when no result comes for too long
 */
export function runInProfiler<T extends ProfilerTask>(
  task: T,
  timeoutMs: number,
  onResult?: (result: TaskResult<T>) => void,
): Promise<readonly TaskResult<T>[]> {
  const results: TaskResult<T>[] = [];
  // The loops that measure limits are as wide as the tiles. Users' kernels are widened only on request, as in training.
  const widensAll = task.kind === 'kernels' || task.kind === 'limits' || undefined;
  const child = fork(entry, [], {
    execArgv: [...hostFlags, ...listRevectorizerFlags(widensAll), '--no-liftoff'],
    env: createHostEnvironment(),
    serialization: 'advanced',
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  return new Promise<readonly TaskResult<T>[]>((resolve, reject) => {
    const watchdog = setTimeout(() => {
      reject(new SystemError('ERR_TIMEOUT', `no result of a measurement in ${timeoutMs / 1000} s`));
    }, timeoutMs);
    child.on('message', (message: ProfilerMessage) => {
      watchdog.refresh();
      if (message.kind === 'result') {
        results.push(message.result as TaskResult<T>);
        return onResult?.(message.result as TaskResult<T>);
      }
      clearTimeout(watchdog);
      return message.kind === 'end' ? resolve(results) : reject(fromFault(message.fault));
    });
    child.on('error', reject).on('exit', (code, signal) => {
      clearTimeout(watchdog);
      reject(new SystemError('ERR_INTERNAL', `the profiling process ended with ${signal ?? code}`));
    });
    child.send(task);
  }).finally(() => child.kill('SIGKILL'));
}
