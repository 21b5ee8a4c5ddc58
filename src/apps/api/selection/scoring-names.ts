// The names that `scoring` takes, for the compiler: each key that `toMetricKey` can return, in its usual spellings.
import type { OtherMetricName } from '../../../models/core/options/metrics.ts';
import type { ReportedMetric } from '../../../models/metrics/directions.ts';
import type { NamedScorerKey } from './named-scorers.ts';

/** `logLoss` with a separator in place of its capitals. */
type Separated<Key, Separator extends string> = Key extends `${infer First}${infer Rest}`
  ? `${First extends Lowercase<First> ? First : `${Separator}${Lowercase<First>}`}${Separated<Rest, Separator>}`
  : Key;

type MetricKey = ReportedMetric | OtherMetricName | NamedScorerKey;
type SignedKey = MetricKey | `neg${Capitalize<MetricKey>}`;

/** The name of a metric of the library's models, such as `'roc_auc'`, `'rocAuc'` or `'neg_log_loss'`. */
export type ScoringName = SignedKey | Separated<SignedKey, '_'> | Separated<SignedKey, '-'>;

/**
 * `Name`, unless it is a literal that names no metric. A custom model, which has no `save`, may report any.
 * So may one of several targets, as in `price.rmse`.
 */
export type CheckedScoring<Name extends string, Fitted> = string extends Name
  ? Name
  : [Fitted] extends [{ save: unknown }]
    ? Name extends ScoringName | `${string}.${string}`
      ? Name
      : ScoringName
    : Name;
