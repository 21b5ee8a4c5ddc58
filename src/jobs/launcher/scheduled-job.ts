// Makes the attempts of a job that a scheduler restarts the same job, before its host starts. No launcher remembers anything
// for them: the list of files is kept with the checkpoint, and the model's card names the launch that saved it.
import { createHash } from 'node:crypto';
import { withExitStack } from '../../base/exit-stack.ts';
import { lockForLaunch } from '../../base/files/lock.ts';
import { pinInputs, sampleInputs } from '../../data/data-files.ts';
import { readLaunchRecord } from '../checkpoint/launch-record.ts';
import type { DistributedJob, JobHooks, LaunchInfo, TrainDone, TrainJob } from '../job.ts';
import { openJobFiles } from '../read/job-files.ts';
import { findFinishedJob } from '../restart/finished-job.ts';
import type { SchedulerJob } from './environment.ts';

const hashValue = (value: unknown) =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 32);

/** The job with the files that an earlier attempt has listed, if it got as far as its checkpoint. */
async function restoreFiles(job: TrainJob, launch: LaunchInfo): Promise<TrainJob> {
  const record = job.checkpoint && (await readLaunchRecord(job.checkpoint.directory));
  if (record?.id !== launch.id) return { ...job, launch };
  const { listing, data = job.data } = record;
  return { ...job, data, launch: { ...launch, inventory: { listing, samples: [] } } };
}

/** Undefined for data that can be read only once. */
function hashData(job: TrainJob): Promise<string | undefined> {
  const fileLists = pinInputs(job.launch?.inventory?.listing ?? '');
  const hooks: JobHooks = { fileLists, signal: new AbortController().signal, onEvent() {} };
  return withExitStack(async (exits) => {
    const [{ data }, remoteHooks] = await openJobFiles(exits, job, hooks);
    const samples = await sampleInputs([data], remoteHooks);
    const contents = samples.map(({ bytes, hash, version }) => [bytes, hash ?? version]);
    return samples.length === 0 ? undefined : hashValue(contents);
  });
}

/**
 * `command`: the arguments of this process. `result`: set if an earlier attempt has saved the model.
 * @throws ERR_DATA if a store gives no answer
 */
export async function prepareScheduledJob(
  original: DistributedJob,
  { by, id, attempt }: SchedulerJob,
  { rank, command }: { readonly rank: number; readonly command: readonly string[] },
): Promise<{ readonly job: DistributedJob; readonly result?: TrainDone | undefined }> {
  // A Kubernetes Job is one command, but a batch script may have many.
  const launch = { by, attempt, id: by === 'kubernetes' ? id : hashValue([id, command]) };
  lockForLaunch(launch);
  if (original.command !== 'train') return { job: { ...original, launch } };
  let job = attempt === 0 ? { ...original, launch } : await restoreFiles(original, launch);
  // The script may even repeat a command with new rows. So only an update is skipped, and only for the same data.
  const isHashed =
    by === 'scheduler' && job.warmStart !== undefined && (rank === 0 || attempt !== 0);
  const dataHash = isHashed ? await hashData(job) : undefined;
  job = { ...job, launch: { ...job.launch!, dataHash } };
  const mayBeFinished = attempt !== 0 && (by === 'kubernetes' || dataHash !== undefined);
  return { job, result: mayBeFinished ? await findFinishedJob(job, rank) : undefined };
}
