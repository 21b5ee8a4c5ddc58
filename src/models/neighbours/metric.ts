// The distances between rows. assembly/models/near-metric.ts says what a search ranks by.
import { COSINE, EUCLIDEAN, MANHATTAN } from '../../engine/memory/bindings/models/near-metric.ts';
import {
  choice,
  dataDependent,
  withAliases,
  withShorthands,
  withWords,
} from '../core/options/options.ts';

export const metricCodes = { euclidean: EUCLIDEAN, manhattan: MANHATTAN, cosine: COSINE };
export type Metric = keyof typeof metricCodes;

const metric = dataDependent(
  choice('distance between rows', ['euclidean', 'manhattan', 'cosine']),
  'euclidean',
);

export const metricOption = {
  metric: withAliases(
    withShorthands(
      withWords(metric, { l2: 'euclidean', l1: 'manhattan', cityblock: 'manhattan' }),
      { minkowski: {} },
    ),
    // The exponent of Minkowski's metric. Its default, 2, says nothing beside another metric.
    { p: { values: { 1: { sets: { metric: 'manhattan' } }, 2: {} } } },
  ),
};

export const explainMetricOrigin = (options: Readonly<Record<string, unknown>>) =>
  options['metric'] === 'cosine' ? 'the cosine distance is not shift-invariant' : undefined;
