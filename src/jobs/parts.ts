// Handles a data folder that is already split: trains on its training part, and tests on its validation or test part.
import { join } from 'node:path';
import type { Talk } from '../base/together.ts';
import type { World } from '../base/world.ts';
import { isFolder } from '../data/open/paths.ts';
import { partsOf, refuseParts, type Parts } from '../data/open/parts.ts';
import type { JobHooks, TrainJob } from './job.ts';
import { termsOf } from './reading.ts';
import type { LooseModel } from '../models/core/model.ts';

type Chosen = Pick<TrainJob, 'data' | 'test'> & { readonly note: string };

/** @throws ERR_DATA if it is unclear which folder has the training data */
function choose({ test, heldBack }: TrainJob, found: Parts): Chosen {
  const { folder, parts, others } = found;
  const path = (at: string) => join(folder, at);
  const training = parts.filter(({ role, hasClasses }) => role === 'train' && hasClasses);
  const [learnt] = training;
  if (learnt === undefined || training.length > 1 || others.length > 0) throw refuseParts(found);
  const isTried = test.length > 0 || heldBack?.asked === true;
  const [tried] = isTried
    ? []
    : ['val', 'test'].flatMap((role) =>
        parts.filter((part) => part.role === role && part.hasClasses),
      );
  const left = parts.filter((part) => part !== learnt && part !== tried).map(({ at }) => path(at));
  const trial = tried === undefined ? '' : `, tries the model on ${path(tried.at)}`;
  const rest = left.length === 0 ? '' : `, leaves out ${left.join(' and ')}`;
  return {
    data: [path(learnt.at)],
    test: tried === undefined ? test : [path(tried.at)],
    note: `${folder}: learns from ${path(learnt.at)}${trial}${rest}`,
  };
}

/** Chooses among the parts of the data folder, as this host sees it. @throws ERR_DATA */
async function chosenIn(job: TrainJob): Promise<Chosen | undefined> {
  const [path, ...more] = job.data;
  if (path === undefined || more.length > 0 || !(await isFolder(path))) return undefined;
  const found = await partsOf(path);
  return found && choose(job, found);
}

type Run = {
  readonly model: LooseModel;
  readonly world: World;
  readonly talk: Talk;
  readonly hooks: JobHooks;
};

/** Points the job at its folder's training and test parts, if any, when the model needs labels. Rank 0 decides. */
export async function withParts(
  job: TrainJob,
  { model, world, talk, hooks }: Run,
): Promise<TrainJob> {
  const { labels } = termsOf(model, job.options);
  const isLabelled = model.input === 'samples' ? labels !== 'none' : labels === 'class';
  if (model.readsFiles === true || !isLabelled) return job;
  const own = world.rank === 0 ? await chosenIn(job) : undefined;
  const [found] = await talk.exchange(own ?? null);
  if (!found) return job;
  const { note, ...chosen } = found;
  if (world.rank === 0) hooks.onEvent({ kind: 'facts', text: note });
  const { heldBack, ...rest } = job;
  const keepsBack = heldBack?.asked === true || chosen.test.length === 0;
  return { ...rest, ...chosen, ...(keepsBack && heldBack && { heldBack }) };
}
