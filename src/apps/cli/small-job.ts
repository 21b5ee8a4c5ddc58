// Small jobs run in this process, since they finish faster than a new process starts. They use no threads either,
// unless several are requested.
import { importsUserCode } from '../../base/program-path.ts';
import { limits } from '../../base/limits.ts';
import { isInputSmall, estimateInputBytes } from '../../base/small-files.ts';
import type { Job, TrainJob } from '../../jobs/job.ts';
import { listJobPaths } from '../../jobs/read/job-files.ts';
import { computeInlineBytesLimit } from '../../jobs/host/small.ts';
import type { HostProcess } from '../../jobs/launcher/in-process-host.ts';
import { startInProcessHost } from '../../jobs/launcher/in-process-host.ts';
import type { JobRequest } from './arguments/request.ts';

/** True for a training that needs a process of its own. */
const needsOwnProcess = (job: TrainJob) =>
  importsUserCode(job) ||
  (['record', 'spill', 'memory', 'cluster', 'warmStart', 'checkpoint', 'search'] as const).some(
    (name) => job[name] !== undefined,
  ) ||
  [job.check, job.watched, Boolean(job.profiled)].includes(true);

/** The files that a job reads, if it may run in this process. */
function listInputFiles(job: Job): readonly string[] | undefined {
  if (job.command === 'simulate' || job.command === 'replay') return undefined;
  if (job.command === 'convert') return [job.from];
  if (job.command === 'train' && needsOwnProcess(job)) return undefined;
  return [...('modelDirectory' in job ? [job.modelDirectory] : []), ...listJobPaths(job)];
}

/** Number of threads that a job gets even if it is small. */
export const countMinThreads = ({ job, threads = 1 }: JobRequest): number =>
  job.command === 'train' && job.byWork === true ? 1 : threads;

export function isSmallJob(request: JobRequest): boolean {
  const { job, watch } = request;
  const files = watch === undefined ? listInputFiles(job) : undefined;
  const bytesMax =
    countMinThreads(request) > 1 ? limits.slowJobBytes : computeInlineBytesLimit(job);
  const isSmall = files !== undefined && isInputSmall(files, bytesMax);
  // A user's program may alter the process it runs in.
  return isSmall && !('program' in job);
}

/** True if a small job uses real threads: several were requested, and its data is larger than `singleThreadBytes`. */
function hasThreads(request: JobRequest): boolean {
  return (
    countMinThreads(request) > 1 &&
    estimateInputBytes(listInputFiles(request.job) ?? []) > limits.singleThreadBytes
  );
}

export function startSmallHost(request: JobRequest): HostProcess {
  return startInProcessHost(async (endpoints) => {
    const { serveMonitor } = await import('../../jobs/launcher/host-process.ts');
    const { runJob } = await import('../../jobs/run-job.ts');
    const hosted = { ...endpoints, folder: undefined };
    if (hasThreads(request)) return serveMonitor({ ...hosted, runJob });
    const { createInlineHost: makeHost } = await import('../../jobs/host/inline-host.ts');
    serveMonitor({ ...hosted, runJob: (job, hooks) => runJob(job, { ...hooks, makeHost }) });
  });
}
