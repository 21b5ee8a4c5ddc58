// Code that a host process loads while its first worker starts: the jobs, and the host's end of the guardian protocol.
import type { Worker as Thread } from 'node:worker_threads';
import { serveGuardian } from '../src/jobs/launcher/host-process.ts';
import { runJob } from '../src/jobs/run-job.ts';
import { keepThread } from '../src/engine/supervisor/thread.ts';

export function serve(worker: Thread): void {
  keepThread(worker);
  const [, , folder] = process.argv;
  serveGuardian({ channel: process, exit: (code) => process.exit(code), runJob, folder });
}
