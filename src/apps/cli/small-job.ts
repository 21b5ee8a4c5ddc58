// Small jobs run in this process, since they finish faster than a new process starts. They use no threads either,
// unless several are requested.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isProgramPath } from '../../base/program-path.ts';
import { limits } from '../../base/limits.ts';
import { areSmall, bytesToRead } from '../../base/small-files.ts';
import type { Job, TrainJob } from '../../jobs/job.ts';
import { pathsOf } from '../../jobs/job-files.ts';
import { threadlessBytes } from '../../jobs/small.ts';
import type { HostProcess } from '../../jobs/launcher/inner-host.ts';
import { startInnerHost } from '../../jobs/launcher/inner-host.ts';
import type { JobRequest } from './arguments/request.ts';

/** True if the folder has no model, or a model of a user's program. Such a program may alter the process it runs in. */
function hasOwnProgram(modelDirectory: string): boolean {
  const card = join(modelDirectory, 'model.json');
  return !existsSync(card) || readFileSync(card, 'utf8').includes('"program"');
}

/** True for a training that needs a process of its own. */
const isApart = (job: TrainJob) =>
  isProgramPath(job.model) ||
  (['record', 'spill', 'memory', 'cluster', 'warmStart', 'checkpoint'] as const).some(
    (name) => job[name] !== undefined,
  ) ||
  [job.check, job.watched, job.profiled].includes(true);

/** The files that a job reads, if it may run in this process. */
function filesOf(job: Job): readonly string[] | undefined {
  if (job.command === 'simulate' || job.command === 'replay') return undefined;
  if (job.command === 'convert') return [job.from];
  if (job.command === 'train' && isApart(job)) return undefined;
  return [...('modelDirectory' in job ? [job.modelDirectory] : []), ...pathsOf(job)];
}

/** Number of threads that a job gets even if it is small. */
export const leastThreads = ({ job, threads = 1 }: JobRequest): number =>
  job.command === 'train' && job.byWork === true ? 1 : threads;

export function isSmallJob(request: JobRequest): boolean {
  const { job, watch } = request;
  const files = watch === undefined ? filesOf(job) : undefined;
  const most = leastThreads(request) > 1 ? limits.slowJobBytes : threadlessBytes(job);
  const isSmall = files !== undefined && areSmall(files, most);
  return isSmall && !('modelDirectory' in job && hasOwnProgram(job.modelDirectory));
}

/** True if a small job uses real threads: several were requested, and its data is larger than `turnsBytes`. */
function hasThreads(request: JobRequest): boolean {
  return leastThreads(request) > 1 && bytesToRead(filesOf(request.job) ?? []) > limits.turnsBytes;
}

export function startSmallHost(request: JobRequest): HostProcess {
  return startInnerHost(async (own) => {
    const { serveGuardian } = await import('../../jobs/launcher/host-process.ts');
    const { runJob } = await import('../../jobs/run-job.ts');
    const hosted = { ...own, folder: undefined };
    if (hasThreads(request)) return serveGuardian({ ...hosted, runJob });
    const { createInlineHost: makeHost } = await import('../../jobs/inline-host.ts');
    serveGuardian({ ...hosted, runJob: (job, hooks) => runJob(job, { ...hooks, makeHost }) });
  });
}
