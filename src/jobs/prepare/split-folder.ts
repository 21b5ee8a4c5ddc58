// Handles a data folder that is already split: trains on its training part, and tests on its validation or test part.
import { join } from 'node:path';
import type { Communicator } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import { listPartFiles } from '../../data/convert/part-files.ts';
import { isFolder } from '../../data/convert/paths.ts';
import { findSplits, splitsError, type SplitFolders } from '../../data/convert/splits.ts';
import type { JobHooks, TrainJob } from '../job.ts';
import { selectTableOptions } from '../read/training-data.ts';
import type { LooseModel } from '../../models/core/model.ts';

type SplitChoice = Pick<TrainJob, 'data' | 'test'> & { readonly note: string };

/** @throws ERR_DATA if it is unclear which folder has the training data */
function choose({ test, holdout }: TrainJob, layout: SplitFolders): SplitChoice {
  const { folder, parts, others } = layout;
  const path = (at: string) => join(folder, at);
  const training = parts.filter(({ role, hasClasses }) => role === 'train' && hasClasses);
  const [trainPart] = training;
  if (trainPart === undefined || training.length > 1 || others.length > 0)
    throw splitsError(layout);
  const hasTestData = test.length > 0 || holdout?.asked === true;
  const [testPart] = hasTestData
    ? []
    : ['val', 'test'].flatMap((role) =>
        parts.filter((part) => part.role === role && part.hasClasses),
      );
  const unused = parts
    .filter((part) => part !== trainPart && part !== testPart)
    .map(({ subpath }) => path(subpath));
  const trial = testPart === undefined ? '' : `, testing on ${path(testPart.subpath)}`;
  const rest = unused.length === 0 ? '' : `, ignoring ${unused.join(' and ')}`;
  return {
    data: [path(trainPart.subpath)],
    test: testPart === undefined ? test : [path(testPart.subpath)],
    note: `${folder}: training on ${path(trainPart.subpath)}${trial}${rest}`,
  };
}

/** Chooses among the parts of the data folder, as this host sees it. @throws ERR_DATA */
async function findSplitChoice(job: TrainJob): Promise<SplitChoice | undefined> {
  const [path, ...more] = job.data;
  if (path === undefined || more.length > 0 || !(await isFolder(path))) return undefined;
  const layout = await findSplits(path);
  // In a partitioned table, split=train is the value of a column.
  return layout && (await listPartFiles(path)) === undefined ? choose(job, layout) : undefined;
}

type SplitContext = {
  readonly model: LooseModel;
  readonly world: World;
  readonly comm: Communicator;
  readonly hooks: JobHooks;
};

/** Points the job at its folder's training and test parts, if any, when the model needs labels. Rank 0 decides. */
export async function resolveSplitFolder(
  job: TrainJob,
  { model, world, comm, hooks }: SplitContext,
): Promise<TrainJob> {
  const { labels } = selectTableOptions(model, job.options);
  const isLabelled = model.input === 'samples' ? labels !== 'none' : labels === 'class';
  if (model.readsFiles === true || !isLabelled) return job;
  const root = world.rank === 0 ? { value: (await findSplitChoice(job)) ?? null } : undefined;
  const choice = await comm.broadcast(root, { isDeferred: true });
  if (!choice) return job;
  const { note, ...chosen } = choice;
  if (world.rank === 0) hooks.onEvent({ kind: 'facts', text: note });
  const { holdout, ...rest } = job;
  const keepsHoldout = holdout?.asked === true || chosen.test.length === 0;
  return { ...rest, ...chosen, ...(keepsHoldout && holdout && { holdout }) };
}
