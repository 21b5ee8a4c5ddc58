// `train auto`: picks the model that suits the data best, and continues the job as if it had been requested.
import type { Choice, Chooser } from '../models/auto/model.ts';
import type { Model, TrainRequest } from '../models/core/model.ts';
import { defaultsOf, type ModelOptions } from '../models/core/options.ts';
import type { Samples } from '../engine/dataset/dataset.ts';
import { openSession } from './housing.ts';
import type { TrainJob } from './job.ts';
import { readFor, type Read } from './reading.ts';
import type { Loaded } from './train-result.ts';

/** The job as if `model` had been asked for. */
const jobWith = (job: TrainJob, { name, options }: Model<Samples>, given: ModelOptions) =>
  ({ ...job, model: name, options: { ...defaultsOf(options), ...given } }) as TrainJob;

/** `request`: the part of the training request that is the same for all models. */
export async function withChoice(
  { choose }: Chooser,
  loaded: Omit<Loaded, 'model'>,
  request: TrainRequest<Samples>,
): Promise<Loaded> {
  const { job, host, world, hooks, allHooks } = loaded;
  allHooks.onEndable?.((by) => host.endEarly?.(by));
  const { task = 'auto', weights } = job.options;
  let coded: Promise<Read> | undefined;
  /**
   * Reads the table again for tree models, which take categories and missing cells as they are. All other models
   * share `loaded`.
   */
  const readAs = (model: Model<Samples>): Promise<Read> | Read => {
    if (model.coded !== true || request.data.schema === undefined) return loaded;
    const quiet = { ...hooks, onEvent: () => undefined };
    const own = {
      job: jobWith(job, model, { task, ...(weights !== undefined && { weights }) }),
      hooks: quiet,
      world,
    };
    return (coded ??= readFor(host, model, own));
  };
  const chosen: Choice = await choose(openSession(host, hooks, world), {
    ...request,
    rowsFor: async (model) => (await readAs(model)).data as Samples,
  });
  const { model, options, data } = chosen;
  return {
    ...loaded,
    ...(await readAs(model)),
    data,
    job: jobWith(job, model, options),
    model,
    chosen,
  };
}
