// The defaults that depend on the training data. The command line, `train()` and the estimator classes all resolve them
// here, so that a table gives one model from any source.
import type { Dataset } from '../../engine/dataset/dataset.ts';
import type { OptionSpec } from '../../models/core/options/options.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';

/** True if `standardize` should default to on. Not with a given penalty or radius, whose value is meant for unscaled columns. */
export function shouldStandardize(
  { options }: { readonly options: readonly OptionSpec[] },
  given: Readonly<Record<string, unknown>>,
): boolean {
  const isSupported = options.some(({ name, default: defaultValue }) => {
    return name === 'standardize' && defaultValue === false;
  });
  // With an RBF kernel, weights belong to rows, so the penalty does not depend on the columns' units.
  const hasUnscaledPenalty =
    (given['C'] ?? given['lambda'] ?? given['alpha']) !== undefined && given['kernel'] !== 'rbf';
  // Centring would change the directions that the cosine compares.
  const hasUnscaledDistance = given['eps'] !== undefined || given['metric'] === 'cosine';
  const isOpen = given['standardize'] === undefined && !hasUnscaledPenalty && !hasUnscaledDistance;
  return isSupported && isOpen;
}

export async function resolveDataDefaults<Read extends { readonly data: Dataset }>(
  context: DefaultsContext<Read>,
  initial: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  const { triesColumns, scalePenalty, weighsWords } = context.model;
  if ((triesColumns ?? scalePenalty ?? weighsWords) !== undefined)
    return (await import('./run-trials.ts')).runTrials(context, initial);
  if (initial.options['standardize'] !== false) return initial;
  return (await import('./standardize.ts')).withScaling(context, initial);
}
