// Continues a job as if it had asked for the model that stands in for its own, as mlr does for logistic.
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { LooseModel } from '../../models/core/model.ts';
import { listDefaults } from '../../models/core/options/options.ts';
import { toVariantOptions } from '../../models/core/options/variant-options.ts';
import type { TrainJob } from '../job.ts';
import { isSetByUser } from '../../models/core/settings/sources.ts';

/** `source`: the data, or the kind of the saved model that the job continues or replays. @throws ERR_CONFIG */
export function switchToVariant<Model extends LooseModel>(
  { job, model }: { readonly job: TrainJob; readonly model: Model },
  source: Dataset | string | undefined,
): { readonly job: TrainJob; readonly model: Model } {
  // The replay of a binary model leaves the variant to the classes.
  const isOpen = source === model.name && job.warmStart === undefined;
  if (model.selectVariant === undefined || source === undefined || isOpen) return { job, model };
  const { options, sources = {} } = job;
  const defaults = listDefaults(model.options);
  const given = model.options
    .map(({ name }) => name)
    .filter(
      (name) => isSetByUser(sources, name) || (options[name] ?? defaults[name]) !== defaults[name],
    );
  // TypeScript cannot know that the data has the kind that the model reads.
  const variant = model.selectVariant(source as Samples | string, given);
  const changed = variant.name !== model.name && {
    model: variant.name,
    options: toVariantOptions(options, { model, variant, given }),
  };
  return { job: { ...job, ...changed }, model: variant as unknown as Model };
}
