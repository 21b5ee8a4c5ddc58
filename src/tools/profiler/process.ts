// Runs the profiling process: kernels are timed in a separate process where nothing else runs, with relaxed SIMD,
// and with WebAssembly optimized from the start. If a kernel hangs, the process is killed.
import { fork } from 'node:child_process';
import { fromFault, SystemError, type Fault } from '../../base/errors.ts';
import { hostFlags } from '../../jobs/launcher/fork-host.ts';
import type { KernelName } from '../../engine/memory/signatures.ts';
import type { KernelTimes } from './measure-kernels.ts';
import type { OwnProfile, OwnTask } from './own/measure.ts';
import type { PairRun, PairTask } from './own/pair.ts';
import type { MachineLimits } from './rates.ts';

export type LimitsTask = { readonly kind: 'limits'; readonly threads: number };

/** Times kernels at all sizes, each for about `budgetMs`. */
export type KernelsTask = {
  readonly kind: 'kernels';
  readonly names: readonly KernelName[];
  readonly budgetMs: number;
};

export type Task = LimitsTask | KernelsTask | OwnTask | PairTask;

/** Results by kind of task; each result is sent when it is ready. */
type Results = {
  readonly limits: MachineLimits;
  readonly kernels: KernelTimes;
  readonly own: OwnProfile;
  readonly pair: PairRun;
};
export type ResultOf<T extends Task> = Results[T['kind']];

export type Answer =
  | { readonly kind: 'result'; readonly result: ResultOf<Task> }
  | { readonly kind: 'end' }
  | { readonly kind: 'fault'; readonly fault: Fault };

const entry = new URL('./profiler-actor.cjs', import.meta.url);

/**
 * Carries out `task` in a new process, and returns its results. `timeoutMs`: maximum time between two results.
 * @throws the task's fault; ERR_TIMEOUT when no result comes for too long
 */
export function inProfiler<T extends Task>(
  task: T,
  timeoutMs: number,
  onResult?: (result: ResultOf<T>) => void,
): Promise<readonly ResultOf<T>[]> {
  const results: ResultOf<T>[] = [];
  const child = fork(entry, [], {
    execArgv: [...hostFlags, '--no-liftoff'],
    serialization: 'advanced',
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  return new Promise<readonly ResultOf<T>[]>((resolve, reject) => {
    const late = setTimeout(() => {
      reject(new SystemError('ERR_TIMEOUT', `no result of a measurement in ${timeoutMs / 1000} s`));
    }, timeoutMs);
    child.on('message', (answer: Answer) => {
      late.refresh();
      if (answer.kind === 'result') {
        results.push(answer.result as ResultOf<T>);
        return onResult?.(answer.result as ResultOf<T>);
      }
      clearTimeout(late);
      return answer.kind === 'end' ? resolve(results) : reject(fromFault(answer.fault));
    });
    child.on('error', reject).on('exit', (code, signal) => {
      clearTimeout(late);
      reject(new SystemError('ERR_INTERNAL', `the profiling process ended with ${signal ?? code}`));
    });
    child.send(task);
  }).finally(() => child.kill('SIGKILL'));
}
