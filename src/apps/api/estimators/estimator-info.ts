// What a search knows about the library's own estimators and pipelines. A user's estimator has no such record.
import type { OptionSpec } from '../../../models/core/options/options.ts';
import type { MetadataOptions } from '../inputs/row-values.ts';
import type { Role } from '../inputs/roles.ts';

export type EstimatorInfo = {
  /** The prefix of the options of each part: '' for a single estimator, `step.` and `model.` in a pipeline. */
  readonly prefixes: readonly string[];
  /** The metadata that its options give the rows, or those of its final model. */
  readonly metadata: MetadataOptions;
  /** The roles that its `fit` refuses, and that a wrapper therefore keeps from it. */
  readonly lacks?: readonly Role[];
  /** For a classifier: the name of its option for the positive class. */
  readonly positiveOption: string | undefined;
  /** For a wrapper: the positive class that its parts name. */
  readonly positive?: unknown;
  findOption(name: string): Pick<OptionSpec, 'type'> | undefined;
  snapshot(): object;
};

export const estimatorInfos = new WeakMap<object, EstimatorInfo>();

/** The positive class that the options of an estimator or of its parts name. */
export function findNamedPositive(estimator: { readonly params?: unknown }): unknown {
  const { positiveOption = '', positive } = estimatorInfos.get(estimator) ?? {};
  return Reflect.get(estimator.params ?? {}, positiveOption) ?? positive;
}

/** A copy that later calls of `setParams` do not change. A user's estimator is returned as it is. */
export const snapshotEstimator = <T>(estimator: T): T =>
  (estimatorInfos.get(estimator as object)?.snapshot() ?? estimator) as T;

/** Options that set `values` in every part of an estimator; none for a user's estimator. */
export function setInAllParts(estimator: object, values: object): Record<string, unknown> {
  const { prefixes = [] } = estimatorInfos.get(estimator) ?? {};
  return Object.fromEntries(
    Object.entries(values).flatMap(([name, value]: [string, unknown]) =>
      value === undefined ? [] : prefixes.map((prefix) => [prefix + name, value] as const),
    ),
  );
}
