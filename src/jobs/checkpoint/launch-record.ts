// The list of files of a job that a scheduler restarts. It lies in the checkpoint folder, where every host reads it before it
// opens its inputs: see ../launcher/scheduled-job.ts.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { addChecksum, verifyChecksum } from '../../base/checksum.ts';
import { isAddress, isS3 } from '../../base/files/address.ts';
import { writeFileAtomic } from '../../base/files/atomic-file.ts';
import { msg } from '../../base/message.ts';
import { listInputs } from '../../data/data-files.ts';
import { ignoreRefusal } from '../../data/remote/failure.ts';
import { fetchText, sendFile, withTempFolder } from '../../data/remote/folder.ts';
import type { JobHooks, TrainJob } from '../job.ts';
import { groupSharedPaths } from '../read/job-files.ts';
import { launchRecordName } from './files.ts';

/** `data`: the matches of the job's wildcards. */
type LaunchRecord = Partial<Pick<TrainJob, 'data'>> & Readonly<Record<'id' | 'listing', string>>;

/** Undefined also for a damaged record: the files are then listed anew, and compared with the states. @throws ERR_DATA if a store gives no answer */
export async function readLaunchRecord(directory: string): Promise<LaunchRecord | undefined> {
  const text = isS3(directory)
    ? await fetchText(directory, launchRecordName).catch(ignoreRefusal)
    : await readFile(join(directory, launchRecordName), 'utf8').catch(() => undefined);
  const record = attempt(() => JSON.parse(text!) as LaunchRecord);
  return verifyChecksum(record, ['id', 'listing', 'data']) === 'damaged' ? undefined : record;
}

/** On rank 0, once the data is read. @throws ERR_CONFIG, ERR_LIMIT */
export async function writeLaunchRecord(job: TrainJob, directory: string, hooks: JobHooks) {
  const warn = (text: string) => hooks.onEvent({ kind: 'warning', text });
  const { id, inventory } = job.launch!;
  const listing =
    inventory?.listing ?? (await listInputs(await groupSharedPaths(job), hooks, warn));
  // Here a URL has lost its secrets.
  const record: LaunchRecord = {
    id,
    listing,
    ...(!job.data.some(isAddress) && { data: job.data }),
  };
  const text = JSON.stringify(addChecksum(record));
  if (!isS3(directory))
    return writeFileAtomic(join(directory, launchRecordName), msg`--checkpoint ${directory}`, [
      text,
    ]);
  return withTempFolder(async (folder) => {
    await writeFile(join(folder, launchRecordName), text);
    await sendFile(directory, launchRecordName, join(folder, launchRecordName));
  });
}
