// Loads saved models, whether a program or the command line saved them.
//
//     const model = await load('churn');                // a classifier or a regressor
//     const ratings = await load('factors', MatrixFactorization);        // the class says what it is
//     const ridge = await load('ridge', './ridge.mjs'); // or the program
import { isArrayBuffer, isUint8Array, isUrl } from '../../../base/built-ins.ts';
import type { PredictionInterval } from '../../../models/anywhere/row-model.ts';
import { configError, SystemError } from '../../../base/errors.ts';
import { findPackageFiles } from '../../../base/package-files.ts';
import { recommendsByRows, servesByRows } from '../../../jobs/apply/saved-model.ts';
import { listTargetNames, splitTargets } from '../../../models/core/save/targets.ts';
import { loadLatest } from '../../../models/store/reload.ts';
import { isEnsemble } from '../../../models/ensemble/stored.ts';
import { loadEnsemble } from '../ensembles/load-ensemble.ts';
import type { ClassificationModel } from './classification-model.ts';
import { findLoadSpec } from '../estimators/estimator-class.ts';
import * as estimators from '../estimators.ts';
import { openFolder, type ModelSource } from './model-source.ts';
import type { Fitted } from './fitted.ts';
import type { AnyLabel } from '../inputs/labels.ts';
import type { RegressionModel, WithInterval, WithQuantiles } from './regression-model.ts';
import type { Answer, OneRow } from './single-image.ts';
import type { AnyRow, Data } from '../inputs/rows.ts';
import { loadProgramModel, type ProgramModel, type ProgramOrModule } from '../run.ts';
import { Pipeline } from '../pipelines/pipeline.ts';
import { createPipeline } from '../pipelines/pipeline-parts.ts';
import { PipelineModel } from '../pipelines/pipeline-model.ts';
import { getEstimator, registerEstimator } from './fitted-params.ts';
import { restoreEstimator } from './loaded-estimator.ts';
import { restoreSteps, identityStep } from '../pipelines/pipeline-steps.ts';
import { keepAcceptedParams, type GivenParams } from '../options/saved-params.ts';
import { DummyClassifier, DummyClassifierModel } from '../estimators/dummy-classifier.ts';
import { PolynomialFeatures, PolynomialFeaturesModel } from '../pipelines/polynomial-features.ts';
import { ScalerModel, type ScalerState } from '../pipelines/scaler-model.ts';
import { MinMaxScaler, RobustScaler, StandardScaler } from '../pipelines/scalers.ts';
import { openBytes } from './model-bytes.ts';
import { MultiOutputModel } from './multi-output-model.ts';
import { isPlainModel, isVectorIndex } from '../../../models/store/library-models.ts';
import type { RowChecks } from './strict.ts';
import { TargetsModel, type TargetModel } from './targets-model.ts';
import type { WithNulls, PredictOptions } from '../options/predict-options.ts';
import { readAbortOptions, type AbortOptions } from '../options/abort-options.ts';
import { throwIfAborted } from '../../../base/abort.ts';
import type { FittedOn } from './row-types.ts';
import { toPath } from '../options/paths.ts';
import { openVectorIndex, VectorIndex } from '../vector-index/vector-index.ts';
import type { Id } from '../../../models/factors/mf/ids.ts';
import { findOffsetColumns } from './library-model.ts';
import { runMethod } from '../calls/life-cycle.ts';

const isProgram = (type: unknown): type is ProgramOrModule =>
  typeof type === 'string' ||
  isUrl(type) ||
  (typeof type === 'object' && type !== null && 'push' in type);

/**
 * A classifier or a regressor, whichever the folder holds. The type has the members of both, so a caller who knows
 * the model needs no cast. `instanceof ClassificationModel` tells them apart at run time.
 */
type SupervisedModel = (ClassificationModel<AnyLabel> | RegressionModel) &
  Pick<
    ClassificationModel<AnyLabel>,
    'classes' | 'predictProba' | 'predictLogProba' | 'predictProbaOne' | 'decisionFunction'
  > & {
    predict<R extends AnyRow>(X: Data<R>, checks?: PredictOptions): Promise<AnyLabel[]>;
    predict<R extends AnyRow>(X: Data<R>, checks: WithNulls): Promise<(AnyLabel | null)[]>;
    predict<R extends AnyRow>(X: Data<R>, checks: WithInterval): Promise<PredictionInterval[]>;
    predict<R extends AnyRow>(X: Data<R>, checks: WithQuantiles): Promise<number[][]>;
    predictOne<R extends OneRow>(row: R, checks?: RowChecks): Answer<R, AnyLabel>;
    predictOne<R extends OneRow>(row: R, checks: WithInterval): PredictionInterval;
    predictOne<R extends OneRow>(row: R, checks: WithQuantiles): number[];
  };

/** KMeans comes before MiniBatchKMeans, and ElasticNet before its special cases. */
const classes = Object.entries(estimators)
  .sort(([a], [b]) => (a < b ? -1 : 1))
  .flatMap(([, type]) => findLoadSpec(type) ?? []);

/** The classes that train a saved model. */
function listClasses(fitted: Fitted) {
  const { model, facts } = fitted;
  const select = (name: string) =>
    classes
      .filter(({ of, spec }) => of === name || spec.otherModels?.includes(name))
      .filter(({ spec }) => spec.variant?.(fitted) ?? true);
  const forTask = select(`${model} ${String(facts.task)}`);
  return forTask.length > 0 ? forTask : select(model);
}

/** The class of a model that is loaded without one: the one that fitted it, or else the most general. */
function findEstimator(fitted: Fitted) {
  const { training } = fitted;
  const name = (training['given'] as GivenParams | undefined)?.estimator ?? training['estimator'];
  const candidates = listClasses(fitted);
  return candidates.find(({ spec }) => spec.name === name) ?? candidates[0];
}

/** Opens a model of several targets. @throws ERR_CONFIG unless `type` is `TargetsModel` or `MultiOutputModel` */
function openTargets(name: string, fitted: Fitted, type: unknown): object {
  const [first] = listTargetNames(fitted.facts) ? splitTargets(fitted) : [];
  if (type !== TargetsModel && type !== MultiOutputModel) {
    const rule = `${name} contains a multi-target ${fitted.model} model`;
    const Type = first!.name === 'y0' ? MultiOutputModel : TargetsModel;
    throw new SystemError('ERR_CONFIG', `${rule}: use load(…, ${Type.name})`);
  }
  const open = (target: Fitted) => findEstimator(target)!.open(target) as TargetModel;
  const model =
    type === TargetsModel ? new TargetsModel(fitted, open) : new MultiOutputModel(fitted, open);
  const trained = { ...fitted, ...first?.trained };
  return restoreEstimator(model, trained, findEstimator(trained)!);
}

/** Opens a model that runs on the calling thread; undefined for other models. @throws ERR_CONFIG if `type` is another class */
function openPlainModel(fitted: Fitted, type?: unknown): object | undefined {
  const state = (
    isPlainModel(fitted) ? fitted.facts['state'] : fitted.training['scaler']
  ) as ScalerState;
  if (state === undefined) return undefined;
  const [Type, Model] = {
    'dummy-classifier': [DummyClassifier, DummyClassifierModel] as const,
    'polynomial-features': [PolynomialFeatures, PolynomialFeaturesModel] as const,
  }[fitted.model] ?? [{ StandardScaler, MinMaxScaler, RobustScaler }[state.name], ScalerModel];
  if ((type ?? Type) !== Type)
    throw configError(`this model needs load(…, ${Type.name})`, 'another class');
  const create = (params: object) => new Type(params);
  const estimator = create(keepAcceptedParams({ ...state.params }, create));
  return registerEstimator(new Model(state as never), estimator);
}

/** Opens a part of a pipeline, whichever class it has. */
async function loadPart(source: ModelSource): Promise<object> {
  const pipeline = await loadPipeline(source);
  if (pipeline !== undefined) return pipeline;
  const fitted = await source.readFitted();
  const plain = openPlainModel(fitted);
  if (plain !== undefined) return plain;
  if (isEnsemble(fitted)) return loadEnsemble(fitted, { name: source.name, loadMember: loadPart });
  if (listTargetNames(fitted.facts) !== undefined)
    return openTargets(source.name, fitted, MultiOutputModel);
  const estimator = findEstimator(fitted);
  if (estimator !== undefined)
    return restoreEstimator(await estimator.open(fitted), fitted, estimator);
  throw new SystemError(
    'ERR_CHECKPOINT',
    `${source.name} holds ${fitted.model}, which no pipeline can use`,
  );
}

async function readPipeline(source: ModelSource): Promise<PipelineModel | undefined> {
  const card = source.readPipelineCard();
  if (card === undefined) return undefined;
  const hasStep = card.names?.length !== 1;
  const step = (
    hasStep ? await loadPart(source.selectPart('step')) : identityStep
  ) as PipelineModel['step'];
  const model = (await loadPart(source.selectPart('model'))) as PipelineModel['model'];
  // The steps of the library pass no column on.
  const columns = {
    ...(hasStep && findOffsetColumns(model)),
    ...card.offsets,
    target: card.target,
  };
  const pipeline = new PipelineModel(step, model, columns as PipelineModel['columns']);
  if (card.names !== undefined) return restoreSteps(pipeline, card.names);
  const estimator = createPipeline({ step: getEstimator(step), model: getEstimator(model) });
  return registerEstimator(pipeline, estimator);
}

/** Undefined if the source holds no pipeline. Starts over if a save replaces it meanwhile, so that its parts belong together. */
function loadPipeline(source: ModelSource): Promise<PipelineModel | undefined> {
  const readVersion = () => Promise.resolve(source.readPipelineVersion?.() ?? '');
  const load = async () => {
    const version = await readVersion();
    const pipeline = await readPipeline(source);
    if (version === (await readVersion())) return pipeline;
    const rule = `${source.name} was replaced each time that it was read`;
    throw new SystemError('ERR_CHECKPOINT', `${rule}\nsave it less often`);
  };
  return loadLatest({ load, readVersion, isFinal: () => false, blindRetries: 0 });
}

/** The path or URL of a folder, or the result of `toBytes`. */
type Saved = string | URL | Uint8Array | ArrayBuffer;

/** An estimator class whose `fit` returns a `Model`. */
type EstimatorClass<Model> = new (...args: never) => { fit(...data: never): Promise<Model> };

/** The members of `Expected` that are models with no other members than those of `Model`. */
type SameClass<Model, Expected> = Model extends unknown
  ? Expected extends { save(directory: string): unknown }
    ? keyof Expected extends keyof Model | keyof FittedOn<unknown>
      ? Expected
      : never
    : never
  : never;

/**
 * A saved model does not tell the compiler the types of its labels, targets or steps. If the place of the call expects
 * the same class with narrower ones, such as `ClassificationModel<boolean>`, the model has those.
 */
type Loaded<Model, Expected> = unknown extends Expected
  ? Model
  : [Model] extends [Expected]
    ? Model
    : [SameClass<Model, Expected>] extends [never]
      ? Model
      : SameClass<Model, Expected>;

/**
 * Reads a classifier or a regressor that `save` or `perpetuum train` wrote, or that `toBytes` returned.
 * @example const model = await load('churn-model');
 * @throws ERR_CHECKPOINT if the directory holds no model, ERR_CONFIG if the model belongs to another class
 */
export function load<Expected = unknown>(
  directory: Saved,
  options?: AbortOptions,
): Promise<Loaded<SupervisedModel, Expected>>;
/** Reads a saved model of the estimator class `type`, such as `KMeans`, with the type that its `fit` returns. */
export function load<Model extends object, Expected = unknown>(
  directory: Saved,
  type: EstimatorClass<Model>,
  options?: AbortOptions,
): Promise<Loaded<NoInfer<Model>, Expected>>;
/** Reads a model of several targets. */
export function load<Expected = unknown>(
  directory: Saved,
  type: typeof TargetsModel,
  options?: AbortOptions,
): Promise<Loaded<TargetsModel, Expected>>;
/** Reads the model of a two-dimensional `y`. */
export function load<Output = number>(
  directory: Saved,
  type: typeof MultiOutputModel,
  options?: AbortOptions,
): Promise<MultiOutputModel<Output>>;
/** Reads a saved pipeline. */
export function load<Expected = unknown>(
  directory: Saved,
  type: typeof PipelineModel | typeof Pipeline,
  options?: AbortOptions,
): Promise<Loaded<PipelineModel, Expected>>;
/** Reads a saved `VectorIndex`. For ids that are numbers, write `load<number>(directory, VectorIndex)`. */
export function load<Key extends Id = string>(
  directory: string | URL,
  type: typeof VectorIndex<NoInfer<Key>>,
  options?: AbortOptions,
): Promise<VectorIndex<Key>>;
/** Reads a model trained by a custom algorithm. Pass the program, or its module. */
export function load(
  directory: string | URL,
  program: ProgramOrModule,
  options?: AbortOptions,
): Promise<ProgramModel>;
export function load(given: Saved, ...rest: unknown[]): Promise<object> {
  const hasType = typeof rest[0] !== 'object' || isProgram(rest[0]);
  const type = hasType ? rest.shift() : undefined;
  return runMethod([given, ...rest], ([, ...extra]) =>
    loadSaved(given, type, readAbortOptions('load', extra)),
  );
}

async function loadSaved(given: Saved, type: unknown, { signal }: AbortOptions): Promise<object> {
  throwIfAborted(signal);
  const saved =
    isUint8Array(given) || isArrayBuffer(given)
      ? given
      : toPath(given, 'load takes the path or URL of a folder, or the bytes of toBytes');
  const isPath = typeof saved === 'string';
  if (isProgram(type) && isPath) return loadProgramModel(saved, type, signal);
  const source = isPath ? openFolder(saved, signal) : await openBytes(saved, signal);
  const { name: directory } = source;
  // Checked first, so that missing package files are not reported as an error in the options.
  await findPackageFiles();
  const pipeline = await loadPipeline(source);
  if (pipeline !== undefined) {
    if (type === undefined || type === PipelineModel || type === Pipeline) return pipeline;
    throw new SystemError(
      'ERR_CONFIG',
      `${directory} holds a pipeline: use load(…, PipelineModel)`,
    );
  }
  const fitted = await source.readFitted(
    findLoadSpec(type)?.of === 'mf' ? recommendsByRows : servesByRows,
  );
  if (fitted.facts.program !== undefined) {
    const rule = `${directory} contains ${fitted.model}, a custom algorithm`;
    throw new SystemError('ERR_CONFIG', `${rule}: use load(…, program), or pass its module`);
  }
  if (isVectorIndex(fitted)) {
    if (type === undefined || type === VectorIndex) return openVectorIndex(fitted, signal);
    throw new SystemError('ERR_CONFIG', `${directory} holds an index: use load(…, VectorIndex)`);
  }
  const plain = openPlainModel(fitted, type);
  if (plain !== undefined) return plain;
  if (isEnsemble(fitted))
    return loadEnsemble(fitted, { name: directory, type, loadMember: loadPart });
  if (
    listTargetNames(fitted.facts) ||
    (type === MultiOutputModel && findEstimator(fitted)?.predicts)
  )
    return openTargets(directory, fitted, type);
  const estimator = findEstimator(fitted);
  if (estimator === undefined) {
    const remedy = 'use the command line: perpetuum predict';
    throw new SystemError('ERR_CONFIG', `${directory} contains ${fitted.model}: ${remedy}`);
  }
  const candidates = listClasses(fitted);
  const chosen = type === undefined && estimator.predicts ? estimator : findLoadSpec(type);
  if (chosen && candidates.includes(chosen))
    return restoreEstimator(await chosen.open(fitted), fitted, chosen);
  const rule = `${directory} contains ${fitted.model}: use load(…, ${estimator.spec.name})`;
  throw new SystemError('ERR_CONFIG', rule);
}
