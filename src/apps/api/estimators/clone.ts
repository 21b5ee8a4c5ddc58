// scikit-learn's function form of the `clone` method.
import { configError } from '../../../base/errors.ts';
import { dropMapArguments, rejectUnknownKeys } from '../options/resolve-options.ts';

/**
 * Returns an unfitted estimator with the options of an estimator, a pipeline or a fitted model.
 * @example const other = clone(new Ridge()).setParams({ alpha: 10 });
 */
export function clone<Copy>(estimator: { clone(): Copy }): Copy;
export function clone<Copy>(estimator: { clone(): Copy }, ...extra: unknown[]): Copy {
  for (const options of dropMapArguments(extra))
    rejectUnknownKeys('clone', options, {}, () => 'use estimator.clone(changes)');
  if (typeof estimator?.clone === 'function') return estimator.clone();
  throw configError(
    'clone takes an estimator, a pipeline or a model with a clone method',
    estimator,
  );
}
