// Sets up the measurement of a user's kernel, on its captured calls or on generated data.
import { KernelLab } from '../kernel-lab.ts';
import { createBench, type Bench, type BenchTask, type Workload } from './bench.ts';
import { createGeneratedWorkload } from './generated.ts';
import { createReplayLab, createReplayWorkload } from './replay.ts';

/** @throws ERR_CONFIG when the module does not export the kernel */
export function openWorkload(task: BenchTask): Workload & { readonly bench: Bench } {
  const { replay } = task.kernel;
  const bench = createBench(replay ? createReplayLab(replay) : new KernelLab(), task);
  const workload = replay ? createReplayWorkload(bench, replay) : createGeneratedWorkload(bench);
  return { ...workload, bench };
}
