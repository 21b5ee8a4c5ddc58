// Runs one job in this process; the host process calls it for the monitor. The code of all jobs except train is
// imported lazily, which makes small jobs faster.
import { withExitStack } from '../base/exit-stack.ts';
import { openJobFiles } from './read/job-files.ts';
import type { DistributedJob, Job, JobDone, JobHooks } from './job.ts';
import { guardJob } from './guard/output-guard.ts';
import { trainJob } from './train/train.ts';

async function dispatchJob(job: Job, hooks: JobHooks): Promise<JobDone> {
  await guardJob(job, hooks.remote);
  switch (job.command) {
    case 'train':
      return { command: 'train', result: await trainJob(job, hooks) };
    case 'predict':
      return (await import('./predict/predict.ts')).predictJob(job, hooks);
    case 'evaluate':
      return (await import('./predict/predict.ts')).evaluateJob(job, hooks);
    case 'inspect':
      return (await import('./read/inspect.ts')).inspectJob(job, hooks);
    case 'topics':
      return (await import('./apply/topics.ts')).topicsJob(job, hooks);
    case 'map':
      return (await import('./map/job.ts')).mapJob(job, hooks);
    case 'explain':
      return (await import('./apply/explain.ts')).explainJob(job, hooks);
    case 'convert':
      return (await import('./apply/convert.ts')).convertJob(job, hooks);
    case 'recommend':
      return (await import('./recommend/job.ts')).recommendJob(job, hooks);
    case 'simulate': {
      const simulate = job.checks
        ? (await import('./simulation/check/job.ts')).checkProgram
        : (await import('./simulation/simulate.ts')).simulateJob;
      return { command: 'simulate', result: await simulate(job, hooks) };
    }
    case 'replay': {
      const { replayJob } = await import('./simulation/replay.ts');
      return { command: 'replay', result: await replayJob(job, hooks) };
    }
  }
}

/** @throws the job's errors (ERR_DATA, ERR_CONFIG, ERR_NOT_FINITE, …); ERR_ABORTED when `hooks.signal` fires */
export const runJob = (job: Job, hooks: JobHooks): Promise<JobDone> =>
  withExitStack(async (exits) => {
    if (!('launch' in job) || job.launch === undefined)
      return dispatchJob(...(await openJobFiles(exits, job, hooks)));
    const { findSavedResult, openAttempt } = await import('#node-lazy/jobs/restart/attempt-job');
    const launched = job as DistributedJob;
    return (
      (await findSavedResult(launched, hooks)) ??
      dispatchJob(...(await openAttempt(exits, launched, hooks)))
    );
  });
