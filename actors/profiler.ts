// Entry of the profiling process and of its threads: see src/tools/profiler/serve.ts.
import { fileURLToPath } from 'node:url';
import { isMainThread, workerData } from 'node:worker_threads';
import { loadCompiled } from '../src/base/code-cache.ts';
import type { ThreadTask } from '../src/tools/profiler/serve.ts';

const program = new URL('./program.cjs', import.meta.url);
const { exports } = loadCompiled<typeof import('./program.ts')>(program, 'profiler');
const entry = fileURLToPath(import.meta.url);
void exports.profiling().then(({ runThread, serveProfiler }) => {
  if (isMainThread) serveProfiler(entry);
  else runThread(workerData as ThreadTask, entry);
});
