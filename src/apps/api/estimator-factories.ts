// Factories of the estimator classes that fit rows: classifiers, regressors and unsupervised models.
import type { Chooser } from '../../models/auto/model.ts';
import { ClassModel } from './class-model.ts';
import { createEstimatorClass } from './estimator-class.ts';
import type { FitOptions } from './estimator.ts';
import { fitRows, type Learner } from './fit-rows.ts';
import { fitTargets, type FitTargets, type TargetLists } from './fit-targets.ts';
import type { Fitted } from './fitted.ts';
import type { InputData } from './input-data.ts';
import type { AnyLabel, Label, LabelList, NumberList } from './labels.ts';
import type { Numbers } from './matrix.ts';
import { NumberModel } from './number-model.ts';
import { checkTarget, type AnyData, type AnyRow, type ColumnOf } from './rows.ts';
import type { TargetModel } from './targets-model.ts';

/** The class of fitted models. */
type ModelConstructor<Model> = new (fitted: Fitted, options: FitOptions) => Model;

/**
 * `fit` of a supervised model. The labels are a list, or the name of a column. TypeScript can call `fit` on a union
 * such as `Logistic | Lasso` only if every member has a single signature with these same type parameters.
 */
export type FitLabelled<Labels, Model> = <
  R extends AnyRow,
  const T extends string,
  Y extends LabelList,
>(
  X: Numbers | readonly R[],
  y: ColumnOf<R, T> | (Y & Labels),
) => Promise<Model>;

/** The label type of column T in rows of type R. */
type ColumnLabel<R, T> = R extends unknown ? Extract<R[T & keyof R], AnyLabel> : never;

/** Type of predicted labels: the label column's type if it is known; `Label` for a list of numbers or strings. */
type Predicted<R, T extends string, Y> = AnyRow extends R
  ? Y extends ArrayLike<Label>
    ? Label
    : AnyLabel
  : [ColumnLabel<R, T>] extends [never]
    ? AnyLabel
    : ColumnLabel<R, T>;

/**
 * Fits a model to n rows and their n labels, or the name of the column to predict. Rows without a label are left
 * out. The type parameters match `FitLabelled`, so that `fit` can be called on unions of models.
 * @throws ERR_CONFIG for invalid shapes or values, ERR_DATA for labels that the model cannot learn, ERR_ABORTED when
 * the signal fires
 */
type FitClasses = <R extends AnyRow, const T extends string, Y extends LabelList>(
  X: Numbers | readonly R[],
  y: ColumnOf<R, T> | Y,
) => Promise<ClassModel<Predicted<R, T, Y>>>;

/** Options that the class itself selects. */
type FixedOptions = { readonly task?: string };

/** Makes the class of a supervised model, with `fit` for one target and `fitTargets` for several. */
const defineSupervised = <Params extends FitOptions, Fit, Model extends TargetModel>(
  model: Learner | Chooser,
  labels: 'class' | 'number',
  { Model, fixed }: { readonly Model: ModelConstructor<Model>; readonly fixed?: FixedOptions },
) => {
  const createMembers = (params: Params): { readonly fit: Fit } & FitTargets<Model> => {
    const options = { ...params, ...fixed };
    const open = (fitted: Fitted) => new Model(fitted, options);
    const fit = async (X: InputData['X'], y: InputData['y']) => {
      checkTarget(y);
      return open(await fitRows(model, options, { X, y }, labels));
    };
    return {
      fit: fit as Fit,
      fitTargets: (X: InputData['X'], targets: readonly string[] | TargetLists) =>
        fitTargets(model, { X, targets }, { options, labels, open }) as never,
    };
  };
  const open = (fitted: Fitted) => new Model(fitted, {});
  return createEstimatorClass(model, createMembers, { task: fixed?.task, predicts: true, open });
};

/** Makes the class of a classifier. */
export const defineClassifier = <Params extends FitOptions>(model: Learner | Chooser) =>
  defineSupervised<Params, FitClasses, ClassModel<AnyLabel>>(model, 'class', { Model: ClassModel });

/**
 * Makes the class of a model that predicts numbers; `fixed`: options that select this task. Rows without a number
 * to predict are left out. `fit` throws ERR_CONFIG for invalid shapes or values, ERR_ABORTED when the signal fires.
 */
export const defineRegressor = <Params extends FitOptions>(
  model: Learner | Chooser,
  fixed: FixedOptions = { task: 'regression' },
) =>
  defineSupervised<Params, FitLabelled<NumberList, NumberModel>, NumberModel>(model, 'number', {
    Model: NumberModel,
    fixed,
  });

/** Makes the class of a model that learns without labels. */
export const defineUnsupervised = <Params extends FitOptions, Model extends object>(
  model: Learner,
  Model: ModelConstructor<Model>,
  fixed?: FixedOptions,
) =>
  createEstimatorClass(
    model,
    (params: Params) => ({
      fit: async (X: AnyData): Promise<Model> =>
        new Model(await fitRows(model, { ...params, ...fixed }, { X }, 'none'), params),
    }),
    { task: fixed?.task, open: (fitted) => new Model(fitted, {}) },
  );
