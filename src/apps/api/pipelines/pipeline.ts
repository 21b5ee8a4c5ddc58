// Chains a transformer and an estimator: the estimator learns from the transformer's output.
//
//     const model = await pipeline(new LatentDirichletAllocation({ nComponents: 20 }), new LogisticRegression()).fit(texts, labels);
//     await model.predict(['another text']);
import { configError, throwConfigError } from '../../../base/errors.ts';
import type { AnyLabel } from '../inputs/labels.ts';
import type { FinalModel, PipelineModel } from './pipeline-model.ts';
import { createPipeline, type Part } from './pipeline-parts.ts';
import { nameSteps, StepPipeline } from './pipeline-steps.ts';
import type {
  AnyStep,
  ByName,
  FittedSteps,
  NamedSteps,
  FinalPrediction,
  WithNames,
} from './step-types.ts';
import { checkExtraArguments } from '../options/resolve-options.ts';
import type { FitCallOptions } from '../estimators/validation-rows.ts';

/** A transformer: an estimator whose fitted model has `transform`, such as `PCA` or `LatentDirichletAllocation`. */
export type Step<Input, Output> = {
  /** Fits the transformer. It also gets the labels if it declares a second parameter without a default value. */
  fit(X: Input, ...labels: never[]): Promise<{ transform(X: Input): Promise<Output> }>;
};

type Prefixed<Prefix extends string, Params> = {
  readonly [Name in keyof Params as `${Prefix}.${Name & string}`]?: Params[Name];
};

/** The options of a pipeline's parts, as `'step.nComponents'` and `'model.alpha'`. */
export type PipelineParams<StepParams, ModelParams> = Prefixed<'step', StepParams> &
  Prefixed<'model', ModelParams>;

// What `pipeline` returns. The class below has the comment: an editor would join two.
export interface Pipeline<Input, Y, P, Params = object, Parts = unknown> {
  /** The options of both parts, with the prefixes `step.` and `model.`. */
  readonly params: Params;
  /** Returns a new pipeline with the same options, except for `changes`. */
  clone(changes?: Params): this;
  /** Fits the transformer, and then the estimator to the transformed rows. */
  fit(X: Input, y: Y, options?: FitCallOptions): Promise<PipelineModel<Input, Y, P> & Parts>;
}

/** @throws ERR_CONFIG unless every part has `fit` */
function checkParts(parts: readonly (Part | undefined)[]): void {
  const invalid = parts.findIndex((part) => !part?.fit);
  if (invalid < 0) return;
  const rule =
    'a pipeline takes estimators, as in makePipeline(new PCA(), new LogisticRegression())';
  throw configError(rule, `none as argument ${invalid + 1}`);
}

type FinalEstimator<Input, Y, P, Params> = {
  readonly params?: Params;
  fit(X: Input, y: Y): Promise<FinalModel<Input, Y, P>>;
};

type Fits<Model> = { fit(...data: never): Promise<Model> };

/**
 * Chains a transformer and an estimator. `makePipeline` takes more steps.
 * @example const model = await pipeline(new PCA({ nComponents: 10 }), new LogisticRegression()).fit(X, y);
 */
export function pipeline<
  Input,
  Output,
  Y,
  P,
  StepParams = object,
  ModelParams = object,
  FittedStep = unknown,
  FittedModel = unknown,
>(
  step: Step<Input, Output> & Fits<FittedStep> & { readonly params?: StepParams },
  model: FinalEstimator<Output, Y, P, ModelParams> & Fits<FittedModel>,
): Pipeline<
  Input,
  Y,
  P,
  PipelineParams<StepParams, ModelParams>,
  { readonly step: FittedStep; readonly model: FittedModel }
>;
export function pipeline(step: Part, model: Part, ...extra: (Part | undefined)[]): object {
  checkParts([step, model]);
  if (extra[0]?.fit) throwConfigError('pipeline takes two parts: use makePipeline(a, b, model)');
  checkExtraArguments('pipeline', extra);
  return createPipeline({ step, model });
}

type StepOptions = Readonly<Record<string, unknown>>;

/** A pipeline of named steps. In `clone` and in grids, `pca__nComponents` sets an option of the step `pca`, and `pca` replaces the step. */
export interface NamedPipeline<
  Input = unknown,
  Y = unknown,
  P = AnyLabel,
  StepList extends NamedSteps = NamedSteps,
> extends Pipeline<Input, Y, P, StepOptions> {
  /** The names and the unfitted steps, in order. */
  readonly steps: StepList;
  /** The unfitted steps by name. The model that `fit` returns has the fitted ones. */
  readonly namedSteps: Readonly<Record<string, AnyStep | 'passthrough'>> & ByName<StepList>;
  /** The options of all steps, as `name__option`. */
  getParams(): StepOptions;
  /** Changes options or steps of this pipeline, and returns it. */
  setParams(changes: StepOptions): this;
  /** Fits each step to the output of the one before. */
  fit(
    X: Input,
    y?: Y,
    options?: FitCallOptions,
  ): Promise<PipelineModel<Input, Y, P> & FittedSteps<StepList>>;
  /** Fits the pipeline, and returns the rows as its last step transforms them. */
  fitTransform(X: Input, y?: Y, options?: FitCallOptions): Promise<ArrayLike<number>[]>;
  /** Fits the pipeline, and returns its predictions for the same rows. */
  fitPredict(X: Input, y?: Y, options?: FitCallOptions): Promise<P[]>;
}

/**
 * Named transformers and a final estimator that are fitted, tuned and saved as one. Use it so that cross-validation fits
 * each transformer on the training rows only, and predictions apply the same steps.
 *
 * Manual: Pipelines, in `perpetuum/docs/guide/pipelines.md`.
 * @example const model = await new Pipeline([['scale', new StandardScaler()], ['clf', new LogisticRegression()]]).fit(X, y);
 */
export const Pipeline = StepPipeline as unknown as {
  new <const StepList extends NamedSteps, P = FinalPrediction<StepList>>(
    steps: StepList | { readonly steps: StepList },
  ): NamedPipeline<unknown, unknown, P, StepList>;
  new <P = AnyLabel>(
    steps: NamedSteps | { readonly steps: NamedSteps },
  ): NamedPipeline<unknown, unknown, P>;
};

/**
 * Like `new Pipeline`, and names each step after its class in lower case, such as `logisticregression`.
 * @example const model = await makePipeline(new PCA({ nComponents: 10 }), new LogisticRegression()).fit(X, y);
 */
export function makePipeline<
  const Parts extends readonly AnyStep[],
  P = FinalPrediction<WithNames<Parts>>,
>(
  ...steps: Parts
): NamedPipeline<
  Parts[0] extends Step<infer Input, unknown> ? Input : unknown,
  unknown,
  P,
  WithNames<Parts>
>;
export function makePipeline<Input, Y, P>(
  step: Step<Input, unknown>,
  ...others: [...Step<never, unknown>[], FinalEstimator<never, Y, P, object>]
): NamedPipeline<Input, Y, P>;
export function makePipeline(...parts: Part[]): object {
  checkParts(parts);
  return new StepPipeline(nameSteps(parts));
}
