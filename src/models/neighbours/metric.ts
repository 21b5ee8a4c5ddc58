// The distances between rows. assembly/models/near-metric.ts says what a search ranks by.
import {
  COSINE,
  EUCLIDEAN,
  INNER_PRODUCT,
  MANHATTAN,
} from '../../engine/memory/bindings/models/near-metric.ts';
import {
  choice,
  dataDependent,
  withAliases,
  withShorthands,
  withWords,
} from '../core/options/options.ts';

export const metricCodes = {
  euclidean: EUCLIDEAN,
  manhattan: MANHATTAN,
  cosine: COSINE,
  'inner-product': INNER_PRODUCT,
};
/** 1 − x·y can be negative, and a row need not be its own nearest, so only the search itself takes the inner product. */
export type SearchMetric = keyof typeof metricCodes;
export type Metric = Exclude<SearchMetric, 'inner-product'>;

const declareMetric = <const Name extends SearchMetric, const Words extends Record<string, Name>>(
  names: readonly Name[],
  words: Words,
) => ({
  metric: withAliases(
    withShorthands(
      withWords(dataDependent(choice('distance between rows', names), 'euclidean'), words),
      { minkowski: {} },
    ),
    // The exponent of Minkowski's metric. Its default, 2, says nothing beside another metric.
    { p: { values: { 1: { sets: { metric: 'manhattan' } }, 2: {} } } },
  ),
});

const metrics = ['euclidean', 'manhattan', 'cosine'] as const;
const words = { l2: 'euclidean', l1: 'manhattan', cityblock: 'manhattan' } as const;

export const metricOption = declareMetric(metrics, words);
export const searchMetricOption = declareMetric([...metrics, 'inner-product'], {
  ...words,
  ip: 'inner-product',
  dot: 'inner-product',
});

export const explainMetricOrigin = ({ metric }: Readonly<Record<string, unknown>>) =>
  metric === 'cosine' || metric === 'inner-product'
    ? `the ${metric} distance is not shift-invariant`
    : undefined;
