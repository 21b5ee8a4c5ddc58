// The topics job: lists the topics of a saved model.
import type { Corpus } from '../../engine/dataset/dataset.ts';
import {
  unsupportedModelError,
  readFilesForModel,
  withModel,
  type AppliedModel,
} from './applied-model.ts';
import { withExcerpts } from '../read/input.ts';
import type { JobDone, JobHooks, TopicsJob } from '../job.ts';
import { predictsByRows } from './saved-model.ts';
import { pickRowCounts } from '../../base/row-counts.ts';

/** @throws ERR_CONFIG for a model without topics, and the errors of the model's `topics` */
export function topicsJob(job: TopicsJob, hooks: JobHooks): Promise<JobDone> {
  const { modelDirectory, data: paths, ask, page, input } = job;
  const list = async (applied: AppliedModel): Promise<JobDone> => {
    const { host, session, trained, model } = applied;
    const { topics } = model;
    if (topics === undefined) {
      const advice = model.input === 'samples' ? `: use perpetuum explain ${modelDirectory}` : '';
      throw await unsupportedModelError(
        modelDirectory,
        trained,
        (candidate) => candidate.topics !== undefined,
        advice,
      );
    }
    const listWith = (activeSession: typeof session, data?: Corpus) =>
      topics(activeSession, trained, { ask, page, data });
    if (paths.length === 0) {
      return { command: 'topics', model: trained.model, listing: await listWith(session) };
    }
    // Only names and dates are needed, so warnings about skipped words are dropped.
    const quiet: JobHooks = {
      ...hooks,
      onEvent: (event) => event.kind !== 'warning' && hooks.onEvent(event),
    };
    const data = (await readFilesForModel({ host, hooks: quiet, input }, paths, applied)) as Corpus;
    const reading = { data: paths, input, remote: hooks.remote };
    const listing = await listWith(withExcerpts(session, reading, data), data);
    return { command: 'topics', model: trained.model, listing, ...pickRowCounts(data) };
  };
  return withModel(job, hooks, list, predictsByRows);
}
