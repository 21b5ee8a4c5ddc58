// The arguments of a fit to several targets. Targets are column names if rows are objects, or lists if rows are numbers.
import { configError } from '../../../base/errors.ts';
import type { InputData } from '../inputs/input-data.ts';
import type { LabelList, LabelMatrix } from '../inputs/labels.ts';
import type { Numbers } from '../inputs/matrix.ts';
import { isMatrix, type AnyRow, type ColumnOf, type Table } from '../inputs/rows.ts';
import type { TargetsModel, TargetModel } from '../fitted/targets-model.ts';
import { splitOutputs } from '../fitted/multi-output-model.ts';
import type { FitCallOptions } from './validation-rows.ts';
import type { WeightOptions } from '../inputs/row-values.ts';
import type { FittedOn } from '../fitted/row-types.ts';

/** The values of each target, by its name, for rows of numbers. */
export type TargetLists = Readonly<Record<string, LabelList>>;

/** The `fitTargets` method of estimators that support multi-output learning. */
export type FitTargets<Model extends TargetModel> = {
  /**
   * Fits a multi-output model to several target columns. Rows that lack one of them are skipped.
   * @example const model = await new GradientBoostingRegressor().fitTargets(flats, ['price', 'rent']);
   * @throws ERR_CONFIG for a column that does not exist, or a model that does not support several targets
   */
  fitTargets<R extends AnyRow, const T extends string>(
    X: Table<R>,
    targets: readonly ColumnOf<R, T>[],
    options?: WeightOptions,
  ): Promise<TargetsModel<T, Model> & FittedOn<Omit<R, T>>>;
  /** Fits a multi-output model to rows of numbers. Each target is a list with one value per row. */
  fitTargets<const Y extends TargetLists>(
    X: Numbers,
    targets: Y,
    options?: WeightOptions,
  ): Promise<TargetsModel<keyof Y & string, Model>>;
};

/** @throws ERR_CONFIG if `targets` has the wrong form for `X` */
export function checkTargets(X: InputData['X'], targets: readonly string[] | TargetLists): void {
  const isNamed = Array.isArray(targets);
  const names = isNamed ? (targets as readonly string[]) : Object.keys(targets);
  if (names.length < 2) {
    throw configError('fitTargets needs at least two targets: use fit for one', names.join());
  }
  if (isNamed === isMatrix(X)) {
    const rule = isNamed
      ? 'for a numeric matrix, targets must be arrays by name: { price: […], rent: […] }'
      : "for rows as objects, targets must be column names: ['price', 'rent']";
    throw configError(rule, isNamed ? 'names' : 'lists');
  }
}

/** The input of a fit that has a list of labels or numbers for each row. @throws ERR_CONFIG */
export function describeOutputs(X: InputData['X'], y: LabelMatrix, roles: FitCallOptions) {
  if (roles.validation !== undefined)
    throw configError('a validation set needs one target: fit each target alone', 'several');
  const targets = splitOutputs(y);
  const [first, second] = Object.values(targets);
  if (second && !isMatrix(X))
    throw configError(
      "a two-dimensional y needs a matrix X: use fitTargets(rows, ['price', 'rent'])",
      'a table',
    );
  return second ? { X, targets, roles } : { X, y: first, roles };
}
