// Factories of the estimator classes that fit rows: classifiers, regressors and unsupervised models.
import type { Chooser } from '../../../models/auto/model.ts';
import { ClassificationModel } from '../fitted/classification-model.ts';
import { createEstimatorClass, type BaseEstimator, type CallCheck } from './estimator-class.ts';
import type {
  Classifier,
  PartialFitOptions,
  Regressor,
  UnsupervisedEstimator,
} from './estimator-types.ts';
import type { FitOptions } from './estimator.ts';
import { captureInput } from '../inputs/capture-input.ts';
import { addMembers } from '../fitted/fitted-model.ts';
import { addBatch, type Batches } from './partial-fit.ts';
import { fitRows, type ClassFitOptions, type Learner } from './fit-rows.ts';
import { checkTargets, describeOutputs, type TargetLists } from './fit-targets.ts';
import type { Fitted } from '../fitted/fitted.ts';
import type { InputData } from '../inputs/input-data.ts';
import { RegressionModel } from '../fitted/regression-model.ts';
import { checkTarget, type AnyData } from '../inputs/rows.ts';
import { MultiOutputModel } from '../fitted/multi-output-model.ts';
import { TargetsModel, type TargetModel } from '../fitted/targets-model.ts';
import { thresholdOptionKeys } from '../options/threshold.ts';
import {
  describeEvalSets,
  fitCallKeys,
  readValidationRows,
  type FitCallOptions,
  resolveFitOptions,
} from './validation-rows.ts';
import { resolveMetadata } from './fit-roles.ts';
import type { WeightOptions, MetadataOptions } from '../inputs/row-values.ts';
import { metadataKeys } from '../inputs/roles.ts';
import type { ClassSpec } from '../options/estimator-params.ts';
import { fitAndApply } from './fit-and-apply.ts';
import { isLabelMatrix } from '../inputs/labels.ts';
import { dropLabels } from '../options/resolve-options.ts';
import type { EstimatorConstructor } from '../fitted/row-types.ts';

/** The class of fitted models. */
type ModelConstructor<Model> = new (fitted: Fitted, options: FitOptions) => Model;

/** Makes the class of a supervised model, with `fit` for one target and `fitTargets` for several. */
function defineSupervised<Instance extends BaseEstimator<FitOptions> & { readonly fit: unknown }>(
  model: Learner | Chooser,
  labels: 'class' | 'number',
  spec: ClassSpec,
  create: (fitted: Fitted, options: FitOptions) => TargetModel,
) {
  const createMembers = (options: FitOptions, check: CallCheck, batches: Batches) => {
    const open = (fitted: Fitted) => create(fitted, options);
    const { batchOptions } = spec;
    function partialFit(X: InputData['X'], y: InputData['y'], call?: PartialFitOptions) {
      checkTarget(y);
      check(call, { sampleWeight: true, ...(labels === 'class' && { classes: true }) });
      const { classes, ...weights } = { ...call };
      const roles = resolveMetadata(weights);
      const input = { ...captureInput({ X, y }, options), roles };
      const series = { classes, isIncremental: true };
      return addBatch(batches, options, async (warmStart = options.warmStart, batch) => {
        const own = { ...batchOptions!(options as never, batch), ...series, warmStart };
        return open(await fitRows(model, own as ClassFitOptions, input, labels));
      });
    }
    return {
      ...(batchOptions && { partialFit }),
      async fit(X: InputData['X'], y: InputData['y'], given?: FitCallOptions) {
        checkTarget(y);
        check(given, fitCallKeys);
        const call = resolveFitOptions(given);
        if (isLabelMatrix(y))
          return new MultiOutputModel(
            await fitRows(model, options, describeOutputs(X, y, call), labels),
            open,
            options,
          );
        const validation = readValidationRows(call, y);
        const evalSets = describeEvalSets(given?.evalSet, { X, y });
        const fitted = await fitRows(model, options, { X, y, validation, roles: call }, labels);
        return open(evalSets ? { ...fitted, evalSets } : fitted);
      },
      async fitTargets(
        X: InputData['X'],
        targets: readonly string[] | TargetLists,
        call?: WeightOptions,
      ) {
        check(call, { sampleWeight: true });
        const roles = resolveMetadata(call);
        checkTargets(X, targets);
        const own = Array.isArray(targets) ? [...(targets as readonly string[])] : targets;
        const fitted = await fitRows(model, options, { X, targets: own, roles }, labels);
        return new TargetsModel(fitted, open, options);
      },
    };
  };
  const open = (fitted: Fitted) => create(fitted, {});
  const classifies = labels === 'class';
  const more = classifies ? thresholdOptionKeys : {};
  return createEstimatorClass<Instance>({ ...model, classifies, more }, spec, {
    createMembers,
    predicts: true,
    classifies,
    open,
  });
}

/** Makes the class of a classifier. */
export const defineClassifier = <
  Params extends FitOptions,
  Instance extends Classifier<Params> = Classifier<Params>,
>(
  model: Learner | Chooser,
  spec: ClassSpec<Params>,
  /** What its models have beyond `ClassificationModel`. */
  members: object = {},
): EstimatorConstructor<Instance> =>
  defineSupervised<Instance>(model, 'class', spec, (fitted, options) =>
    addMembers(new ClassificationModel(fitted, options), members),
  );

/** Makes the class of a regressor. */
export const defineRegressor = <
  Params extends FitOptions,
  Instance extends Regressor<Params> = Regressor<Params>,
>(
  model: Learner | Chooser,
  spec: ClassSpec<Params>,
  /** What its models have beyond `RegressionModel`. */
  members: object = {},
): EstimatorConstructor<Instance> =>
  defineSupervised<Instance>(
    model,
    'number',
    { task: 'task' in model.table ? 'regression' : undefined, ...spec },
    (fitted, options) => addMembers(new RegressionModel(fitted, options), members),
  );

/** Makes the class of a model that learns without labels. */
export const defineUnsupervised = <Instance extends UnsupervisedEstimator<FitOptions, object>>(
  model: Learner,
  Model: ModelConstructor<object>,
  spec: ClassSpec<Instance['params']>,
): EstimatorConstructor<Instance> =>
  createEstimatorClass<Instance>(model, spec, {
    createMembers(options: FitOptions, check, batches) {
      async function fit(X: AnyData, y?: unknown, call?: MetadataOptions) {
        // Labels are ignored, so the options may take their place.
        const given = call ?? dropLabels(y);
        check(given, metadataKeys);
        const roles = resolveMetadata(given);
        return new Model(await fitRows(model, options, { X, roles }, 'none'), options);
      }
      function partialFit(X: AnyData) {
        const input = captureInput({ X }, options);
        return addBatch(batches, options, async (warmStart = options.warmStart, batch) => {
          const own = { ...spec.batchOptions!(options, batch), isIncremental: true, warmStart };
          return new Model(await fitRows(model, own as ClassFitOptions, input, 'none'), options);
        });
      }
      return {
        fit,
        ...(spec.batchOptions && { partialFit }),
        ...('transform' in Model.prototype && {
          fitTransform: fitAndApply(fit, 'transform', options),
        }),
        ...('predict' in Model.prototype && { fitPredict: fitAndApply(fit, 'predict', options) }),
      };
    },
    open: (fitted) => new Model(fitted, {}),
  });
