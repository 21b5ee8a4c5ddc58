// Loaded by `node --import` into a process and those that it starts: each says at its end what it has used, in a file of
// the folder PERPETUUM_BENCH_USAGE.
import { writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import perfHooks from 'node:perf_hooks';
import { isMainThread } from 'node:worker_threads';

const folder = process.env['PERPETUUM_BENCH_USAGE'];

/** Peak memory, and processor seconds of all threads: in total, and while a model trained. */
export type Usage = Readonly<Record<'bytes' | 'seconds' | 'trainingSeconds', number>>;

function readCpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** A host monitors its event loop exactly while the model trains (src/jobs/train/train.ts), which marks that phase. */
function watchTraining(onEnd: (cpuSeconds: number) => void): void {
  const { monitorEventLoopDelay } = perfHooks;
  perfHooks.monitorEventLoopDelay = (options) => {
    const [monitor, start] = [monitorEventLoopDelay(options), readCpuSeconds()];
    const disable = monitor.disable.bind(monitor);
    monitor.disable = () => {
      onEnd(readCpuSeconds() - start);
      return disable();
    };
    return monitor;
  };
  syncBuiltinESMExports();
}

if (isMainThread && folder !== undefined) {
  let trainingSeconds = 0;
  watchTraining((seconds) => (trainingSeconds += seconds));
  process.on('exit', () => {
    const bytes = process.resourceUsage().maxRSS * 1024;
    const usage: Usage = { bytes, seconds: readCpuSeconds(), trainingSeconds };
    writeFileSync(join(folder, `${process.pid}.json`), JSON.stringify(usage));
  });
}
