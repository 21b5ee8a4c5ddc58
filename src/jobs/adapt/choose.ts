// `train auto`: picks the model that suits the data best, and continues the job as if it had been requested.
import type { Choice, Chooser } from '../../models/auto/model.ts';
import type { Model, TrainRequest } from '../../models/core/model.ts';
import { listDefaults, type ModelOptions } from '../../models/core/options/options.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { createSession } from '../host/job-host.ts';
import type { TrainJob } from '../job.ts';
import { readTrainingData, type TrainingData } from '../read/training-data.ts';
import type { LoadedTraining } from '../save/train-result.ts';

/** The job as if `model` had been asked for. */
const retargetJob = (job: TrainJob, { name, options }: Model<Samples>, overrides: ModelOptions) =>
  ({ ...job, model: name, options: { ...listDefaults(options), ...overrides } }) as TrainJob;

/** `request`: the part of the training request that is the same for all models. */
export async function selectBestModel(
  { choose }: Chooser,
  loaded: Omit<LoadedTraining, 'model'>,
  request: TrainRequest<Samples>,
): Promise<LoadedTraining> {
  const { job, host, world, hooks, allHooks } = loaded;
  allHooks.onCanEndEarly?.((by) => host.endEarly?.(by));
  const { task = 'auto', 'sample-weight': weights } = job.options;
  let coded: Promise<TrainingData> | undefined;
  /**
   * Reads the table again for tree models, which take categories and missing cells as they are. All other models
   * share `loaded`.
   */
  const readForModel = (model: Model<Samples>): Promise<TrainingData> | TrainingData => {
    if (model.coded !== true || request.data.schema === undefined) return loaded;
    const quiet = { ...hooks, onEvent: () => undefined };
    const context = {
      job: retargetJob(job, model, {
        task,
        ...(weights !== undefined && { 'sample-weight': weights }),
      }),
      hooks: quiet,
      world,
    };
    return (coded ??= readTrainingData(host, model, context));
  };
  const chosen: Choice = await choose(createSession(host, hooks, world), {
    ...request,
    rowsFor: async (model) => (await readForModel(model)).data as Samples,
  });
  const { model, options, data } = chosen;
  return {
    ...loaded,
    ...(await readForModel(model)),
    data,
    job: retargetJob(job, model, options),
    model,
    chosen,
  };
}
