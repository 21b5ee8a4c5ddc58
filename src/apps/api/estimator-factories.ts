// Factories of the estimator classes that fit rows: classifiers, regressors and unsupervised models.
import type { Chooser } from '../../models/auto/model.ts';
import { ClassificationModel } from './classification-model.ts';
import { createEstimatorClass, type BaseEstimator } from './estimator-class.ts';
import type { Classifier, Regressor, UnsupervisedEstimator } from './estimator-types.ts';
import type { FitOptions } from './estimator.ts';
import { fitRows, type Learner } from './fit-rows.ts';
import { fitTargets, type TargetLists } from './fit-targets.ts';
import type { Fitted } from './fitted.ts';
import type { InputData } from './input-data.ts';
import { RegressionModel } from './regression-model.ts';
import { checkTarget, type AnyData } from './rows.ts';
import type { TargetModel } from './targets-model.ts';
import { thresholdOptionKeys } from './threshold.ts';
import { readValidationRows, type FitCallOptions, resolveFitOptions } from './validation-rows.ts';
import { resolveWeightOptions } from './fit-roles.ts';
import type { WeightOptions } from './row-values.ts';

/** The class of fitted models. */
type ModelConstructor<Model> = new (fitted: Fitted, options: FitOptions) => Model;

/** Options that the class itself selects. */
type FixedOptions = { readonly task?: string };

/** Makes the class of a supervised model, with `fit` for one target and `fitTargets` for several. */
function defineSupervised<Instance extends BaseEstimator<FitOptions> & { readonly fit: unknown }>(
  model: Learner | Chooser,
  labels: 'class' | 'number',
  {
    Model,
    fixed,
  }: { readonly Model: ModelConstructor<TargetModel>; readonly fixed?: FixedOptions },
) {
  const createMembers = (params: FitOptions) => {
    const options = { ...params, ...fixed };
    const open = (fitted: Fitted) => new Model(fitted, options);
    return {
      async fit(X: InputData['X'], y: InputData['y'], given?: FitCallOptions) {
        checkTarget(y);
        const call = resolveFitOptions(given);
        const validation = readValidationRows(call, y);
        return open(await fitRows(model, options, { X, y, validation, roles: call }, labels));
      },
      fitTargets: (
        X: InputData['X'],
        targets: readonly string[] | TargetLists,
        call?: WeightOptions,
      ) =>
        fitTargets(
          model,
          { X, targets, roles: resolveWeightOptions('fitTargets', call) },
          { options, labels, open },
        ),
    };
  };
  const open = (fitted: Fitted) => new Model(fitted, {});
  const loading = { task: fixed?.task, predicts: true, open };
  const more = labels === 'class' ? thresholdOptionKeys : {};
  return createEstimatorClass<Instance>({ ...model, more }, createMembers, loading);
}

/** Makes the class of a classifier. */
export const defineClassifier = <Params extends FitOptions>(
  model: Learner | Chooser,
): new (options?: Params) => Classifier<Params> =>
  defineSupervised<Classifier<Params>>(model, 'class', { Model: ClassificationModel });

/** Makes the class of a regressor; `fixed`: options that select this task. */
export const defineRegressor = <Params extends FitOptions>(
  model: Learner | Chooser,
  fixed: FixedOptions = { task: 'regression' },
): new (options?: Params) => Regressor<Params> =>
  defineSupervised<Regressor<Params>>(model, 'number', { Model: RegressionModel, fixed });

/** Makes the class of a model that learns without labels. */
export const defineUnsupervised = <Params extends FitOptions, Model extends object>(
  model: Learner,
  Model: ModelConstructor<Model>,
  fixed?: FixedOptions,
): new (options?: Params) => UnsupervisedEstimator<Params, Model> =>
  createEstimatorClass<UnsupervisedEstimator<Params, Model>>(
    model,
    (params) => ({
      async fit(X: AnyData, y?: unknown, call?: WeightOptions): Promise<Model> {
        // Labels are ignored, so the options may take their place.
        const roles = resolveWeightOptions('fit', call ?? (y as WeightOptions | undefined));
        return new Model(
          await fitRows(model, { ...params, ...fixed }, { X, roles }, 'none'),
          params,
        );
      },
    }),
    { task: fixed?.task, open: (fitted) => new Model(fitted, {}) },
  );
