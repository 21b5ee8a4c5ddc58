// The defaults that depend on the training data: tf-idf weights with their penalty, and standardization. The command
// line, `train()` and the estimator classes all resolve them here, so that a table gives one model from any source.
import type { Dataset } from '../../engine/dataset/dataset.ts';
import type { OptionSpec } from '../../models/core/options/options.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';

/** True if `standardize` should default to on. Not with a given penalty, whose value is meant for unscaled columns. */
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
  return isSupported && given['standardize'] === undefined && !hasUnscaledPenalty;
}

/** Resolves the word weighting and the column scaling of a training. */
export async function resolveDataDefaults<Read extends { readonly data: Dataset }>(
  context: DefaultsContext<Read>,
  initial: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  const setup =
    context.model.weighsWords === true
      ? await (await import('./word-weights.ts')).chooseWordWeighting(context, initial)
      : initial;
  if (setup.options['standardize'] !== false || context.keepsScaling === true) return setup;
  // A warm start keeps the scaling of its model.
  const saved = context.request.from?.options?.['standardize'];
  const standardize =
    context.alike && typeof saved === 'boolean'
      ? saved
      : await (await import('./standardize.ts')).resolveStandardize(context, setup.read.data);
  return { ...setup, options: { ...setup.options, standardize } };
}
