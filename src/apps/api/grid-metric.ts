// Chooses the one metric by which a grid search compares all its candidates. A metric whose formula or unit an option
// sets, such as Huber's loss with its δ, cannot compare candidates that differ in this option.
import { configError, SystemError } from '../../base/errors.ts';
import { choosePrimaryMetric } from '../../models/metrics/compare.ts';
import type { Metrics } from '../../models/core/options.ts';

/** The options that each metric depends on. Other metrics are computed from predictions and labels alone. */
const definingOptions: Readonly<Record<string, readonly string[]>> = {
  deviance: ['loss', 'power'],
  huberLoss: ['loss', 'delta'],
  quantileLoss: ['loss', 'quantile'],
  ndcg: ['top'],
  inertia: ['standardize'],
  meanDistance: ['standardize'],
  distance: ['standardize'],
  loss: ['loss', 'standardize'],
  objective: ['lambda', 'margin'],
  meanObjective: ['lambda', 'margin'],
};

type Grid = Readonly<Record<string, readonly unknown[]>>;

/** The option of the grid that changes the meaning of a metric, if there is one. */
const findVariedOption = (grid: Grid, metric: string): string | undefined =>
  definingOptions[metric]?.find((option) => new Set(grid[option]).size > 1);

/**
 * The metric `by`, or by default the main one of those that mean the same for all candidates.
 * @throws ERR_CONFIG if a candidate lacks the metric, or if the grid varies its definition
 */
export function chooseGridMetric(
  grid: Grid,
  [first = {}, ...others]: readonly Metrics[],
  by: string | undefined,
): string {
  const common = Object.entries(first).filter(
    ([name]) => others.every((metrics) => name in metrics) && !findVariedOption(grid, name),
  );
  const names = common.map(([name]) => name);
  const metric =
    by ?? (choosePrimaryMetric(Object.fromEntries(common)) || choosePrimaryMetric(first));
  if (names.includes(metric)) return metric;
  const option = findVariedOption(grid, metric);
  if (option === undefined) throw configError(`by must be one of ${names.join(', ')}`, metric);
  const rule = `gridSearch needs one metric for all candidates, and ${metric} changes with ${option}`;
  const other = names.length > 0 ? `set by to one of ${names.join(', ')}, or ` : '';
  throw new SystemError('ERR_CONFIG', `${rule}\n${other}remove ${option} from the grid`);
}
