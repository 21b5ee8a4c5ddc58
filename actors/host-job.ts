// Code that a host process loads while its first worker starts: the jobs, and the host's end of the monitor protocol.
import type { Worker as Thread } from 'node:worker_threads';
import { serveMonitor, type HostEnvironment } from '../src/jobs/launcher/host-process.ts';
import { runJob } from '../src/jobs/run-job.ts';
import { storeSpareThread } from '../src/engine/supervisor/thread.ts';

const checkHost: NonNullable<HostEnvironment['checkHost']> = async (job, hooks) =>
  (await import('../src/jobs/restart/attempt-job.ts')).checkHost(job, hooks);

export function serve(worker: Thread): void {
  storeSpareThread(worker);
  const [, , folder] = process.argv;
  serveMonitor({ channel: process, exit: (code) => process.exit(code), runJob, checkHost, folder });
}
