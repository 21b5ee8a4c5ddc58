// Chooses the one metric by which a search compares all its candidates. A metric whose formula or unit an option
// sets, such as Huber's loss with its δ, cannot compare candidates that differ in this option.
import { configError, SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import type { Metrics } from '../core/options/options.ts';
import { choosePrimaryMetric } from '../metrics/compare.ts';
import { isRange, type Space } from './space.ts';

/** The options that each metric depends on. Other metrics are computed from predictions and labels alone. */
const definingOptions: Readonly<Record<string, readonly string[]>> = {
  deviance: ['loss', 'power'],
  huberLoss: ['loss', 'delta'],
  quantileLoss: ['loss', 'quantile'],
  ndcg: ['top'],
  inertia: ['standardize'],
  meanDistance: ['standardize'],
  neighbourRecall: ['nNeighbors', 'metric', 'standardize'],
  distance: ['standardize'],
  loss: ['loss', 'standardize'],
  objective: ['alpha', 'lambda', 'margin'],
  meanObjective: ['alpha', 'lambda', 'margin'],
};

/** Default metrics of rankers and topic models, which have none of the primary ones. */
const fallbackMetrics = ['ndcg', 'perplexity'];

/** Metrics that a fold lacks if all its rows have the same label. */
export const foldDependentMetrics: readonly string[] = ['auc', 'averagePrecision', 'r2'];

/** The option of the space that changes the meaning of a metric, if there is one. */
function findVariedOption(space: Space, metric: string): string | undefined {
  const found = Object.entries(space).find(([name, values]) => {
    // In a pipeline, the metric is that of the final model.
    const defines =
      definingOptions[metric]?.includes(name.replace(/^(model\.)+|^.*__/, '')) === true;
    return defines && (isRange(values) || new Set(values).size > 1);
  });
  return found?.[0];
}

const chooseDefaultMetric = (metrics: Metrics): string | undefined =>
  choosePrimaryMetric(metrics) || fallbackMetrics.find((name) => name in metrics);

/**
 * The metric `by`, or by default the main one of those that mean the same for all candidates. `byOption`: the name of
 * `by` in messages.
 * @throws ERR_CONFIG if a candidate lacks the metric, or if the space varies its definition
 */
export function chooseSearchMetric(
  [first = {}, ...others]: readonly Metrics[],
  { space, by, byOption }: { space: Space; by?: string | undefined; byOption: Message },
): string {
  const common = Object.entries(first).filter(
    ([name]) => others.every((metrics) => name in metrics) && !findVariedOption(space, name),
  );
  const names = common.map(([name]) => name);
  const metric =
    by ?? chooseDefaultMetric(Object.fromEntries(common)) ?? chooseDefaultMetric(first) ?? 'none';
  if (names.includes(metric)) return metric;
  const option = findVariedOption(space, metric);
  if (option === undefined) {
    throw configError(msg`${byOption} must be one of ${names.join(', ')}`, metric);
  }
  const rule = `a search needs one metric for all candidates, and ${metric} changes with ${option}`;
  const other = names.length > 0 ? msg`set ${byOption} to one of ${names.join(', ')}, or ` : '';
  throw new SystemError('ERR_CONFIG', msg`${rule}\n${other}remove ${option} from the search`);
}
