// Bundle entry shared by the command-line process and its host process: see src/base/code-cache.ts.
import type { Worker as Thread } from 'node:worker_threads';
export { runProcess } from '../src/apps/cli/run-process.ts';

export const serveHost = async (worker: Thread) => (await import('./host-job.ts')).serve(worker);

export const serveLane = async () =>
  (await import('../src/apps/cli/commands/report-runner.ts')).serveRunner();

export const profiling = () => import('../src/tools/profiler/serve.ts');
