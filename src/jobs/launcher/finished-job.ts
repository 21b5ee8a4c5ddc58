// Lets a pod end at once if its Kubernetes Job has already saved the model. A pod that is lost at the very end is
// replaced, but the pods that have succeeded are not, so the replacement would wait for them in vain.
import { reserveFolder } from '../../models/store/model-folder.ts';
import { readCardAt } from '../../models/store/saved.ts';
import { discardStates } from '../checkpoint/storage.ts';
import type { TrainJob } from '../job.ts';
import { removeUnfinishedModel } from '../save/unfinished-model.ts';

/** The folder with the finished model of this job's launch; undefined if there is none. */
export async function findFinishedModel({ out, fallbackOut, launch }: TrainJob) {
  for (const path of [out, fallbackOut]) {
    const found = path === undefined ? undefined : await readCardAt(path).catch(() => undefined);
    if (launch && found?.card.training['kubernetesJob'] === launch.id) return path;
  }
  return undefined;
}

/** Removes the locks, states and unfinished model that a lost rank 0 has left. A failure is ignored, since the model is saved. */
export async function cleanUpFinishedJob(job: TrainJob, out: string): Promise<void> {
  const { checkpoint } = job;
  await removeUnfinishedModel(job, out);
  await Promise.allSettled([
    reserveFolder(out).then((folder) => folder.release()),
    checkpoint && discardStates(checkpoint.directory),
  ]);
}
