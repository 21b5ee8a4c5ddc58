// Recognizes a model that an earlier attempt of the same launch has saved. Another training would repeat the work, and an
// update in place would learn its rows twice. In a Kubernetes Job it would also wait in vain for the pods that have succeeded.
import { setTimeout as sleep } from 'node:timers/promises';
import { toFault } from '../../base/errors.ts';
import { isAddress } from '../../base/files/address.ts';
import { supersedes } from '../../base/files/lock.ts';
import { limits } from '../../base/limits.ts';
import { reserveFolder } from '../../models/store/model-folder.ts';
import { readCardAt } from '../../models/store/saved.ts';
import { discardStates } from '../checkpoint/storage.ts';
import { createOwnFileTest } from '../guard/own-files.ts';
import type { LaunchInfo, TrainDone, TrainJob } from '../job.ts';
import { removeUnfinishedModel } from '../save/unfinished-model.ts';

type Card = Awaited<ReturnType<typeof readCardAt>>['card'];

/** The result of a training, as far as its card tells. */
function toResult(job: TrainJob, { training, modelHash }: Card, out: string): TrainDone {
  const { data: _, test: __, launch: ___, ...summary } = training;
  return {
    ...(summary as TrainDone),
    model: job.model,
    hosts: job.cluster?.size ?? 1,
    seconds: { load: 0, train: 0, total: 0 },
    stalenessHistogram: [],
    memoryBytesMax: 0,
    bytesSent: 0,
    links: [],
    eventLoopLagP99Ms: 0,
    modelHash,
    out,
  };
}

/** @throws ERR_DATA if a store gives no answer: it may have the model */
async function findInFolders(job: TrainJob, folders: readonly string[]) {
  for (const path of folders) {
    const found = await readCardAt(path).catch((thrown: unknown) => {
      if (toFault(thrown).isUnanswered) throw thrown;
    });
    const saver = found?.card.training['launch'] as LaunchInfo | undefined;
    if (found && supersedes(job.launch, saver) && saver?.dataHash === job.launch?.dataHash)
      return toResult(job, found.card, path);
  }
  return undefined;
}

/** Taking over a folder's lock ends an earlier rank 0 that still runs. The training reports any problem with the folder. */
async function fenceFolder(job: TrainJob, path: string): Promise<void> {
  await reserveFolder(path, { isOwn: createOwnFileTest(job, path) }).then(
    (folder) => folder.release(),
    () => undefined,
  );
}

/**
 * The result of the job's launch, if its model is saved. Rank 0 then removes the locks, states and unfinished model that
 * are left. @throws ERR_DATA if a store gives no answer
 */
export async function findFinishedJob(job: TrainJob, rank: number): Promise<TrainDone | undefined> {
  const folders = [job.out, job.fallbackOut].filter((path) => path !== undefined);
  for (const path of folders) if (rank === 0 && !isAddress(path)) await fenceFolder(job, path);
  // A bucket has no lock, so an earlier rank 0 may be saving there until its agent ends it.
  const waitMs = job.launch?.mayBeSaved && folders.some(isAddress) ? limits.hostLeaseMs : 0;
  let result = await findInFolders(job, folders);
  for (let waitedMs = 0; !result && waitedMs < waitMs; waitedMs += limits.aliveMs) {
    await sleep(limits.aliveMs);
    result = await findInFolders(job, folders);
  }
  if (result === undefined || rank > 0) return result;
  await removeUnfinishedModel(job, result.out!);
  if (job.checkpoint) await discardStates(job.checkpoint.directory).catch(() => undefined);
  return result;
}
