// Fits a model to several targets at once. Targets are column names if rows are objects, or lists if rows are numbers.
import { configError } from '../../../base/errors.ts';
import type { Chooser } from '../../../models/auto/model.ts';
import type { FitOptions } from './estimator.ts';
import { fitRows, type Learner } from './fit-rows.ts';
import type { Fitted } from '../fitted/fitted.ts';
import type { InputData } from '../inputs/input-data.ts';
import type { LabelList, LabelMatrix } from '../inputs/labels.ts';
import type { Numbers } from '../inputs/matrix.ts';
import { isMatrix, type AnyRow, type ColumnOf, type Table } from '../inputs/rows.ts';
import { TargetsModel, type TargetModel } from '../fitted/targets-model.ts';
import { MultiOutputModel, splitOutputs } from '../fitted/multi-output-model.ts';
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
function checkTargets(X: InputData['X'], targets: readonly string[] | TargetLists): void {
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

/** `open`: makes the fitted model of one target. */
export async function fitTargets<Model extends TargetModel>(
  model: Learner | Chooser,
  {
    X,
    targets,
    roles,
  }: {
    readonly roles: WeightOptions;
    readonly X: InputData['X'];
    readonly targets: readonly string[] | TargetLists;
  },
  {
    options,
    labels,
    open,
  }: {
    readonly options: FitOptions;
    readonly labels: 'class' | 'number';
    readonly open: (fitted: Fitted) => Model;
  },
): Promise<TargetsModel<string, Model>> {
  checkTargets(X, targets);
  const fitted = await fitRows(model, options, { X, targets, roles }, labels);
  return new TargetsModel(fitted, open, options);
}

/** Like `fitTargets`, for a list of labels or numbers for each row. */
export async function fitOutputs(
  model: Learner | Chooser,
  {
    X,
    y,
    roles,
  }: { readonly X: InputData['X']; readonly y: LabelMatrix; readonly roles: FitCallOptions },
  { options, labels, open }: Parameters<typeof fitTargets>[2],
): Promise<MultiOutputModel<unknown>> {
  if (roles.validation !== undefined)
    throw configError('a validation set needs one target: fit each target alone', 'several');
  const targets = splitOutputs(y);
  const [first, second] = Object.values(targets);
  if (second && !isMatrix(X))
    throw configError(
      "a two-dimensional y needs a matrix X: use fitTargets(rows, ['price', 'rent'])",
      'a table',
    );
  const input = second ? { X, targets, roles } : { X, y: first, roles };
  return new MultiOutputModel(await fitRows(model, options, input, labels), open);
}
