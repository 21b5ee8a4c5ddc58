// The defaults that depend on the training data. The command line, `train()` and the estimator classes all resolve them
// here, so that a table gives one model from any source.
import type { Dataset } from '../../engine/dataset/dataset.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';

export async function resolveDataDefaults<Read extends { readonly data: Dataset }>(
  context: DefaultsContext<Read>,
  initial: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  const { columnJudge, scalePenalty, weighsWords } = context.model;
  if ((columnJudge ?? scalePenalty ?? weighsWords) !== undefined)
    return (await import('./run-trials.ts')).runTrials(context, initial);
  if (initial.options['standardize'] !== false) return initial;
  return (await import('./standardize.ts')).withScaling(context, initial);
}
