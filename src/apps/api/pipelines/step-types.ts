// Derives the types of a pipeline's fitted steps from its unfitted ones.
import type { RegressionModel } from '../fitted/regression-model.ts';
import type { AnyLabel } from '../inputs/labels.ts';

export type AnyStep = { readonly fit: (...data: never) => unknown };
export type NamedSteps = readonly (readonly [name: string, step: AnyStep | 'passthrough'])[];

/** The model that a step fits; none for `'passthrough'`. */
type FittedStep<Step> = Step extends { fit(...data: never): Promise<infer Model> } ? Model : never;

/** The steps without those that are skipped, which a fitted pipeline does not list. */
type ActiveSteps<StepList> = StepList extends readonly [infer First, ...infer Rest]
  ? First extends readonly [string, 'passthrough']
    ? ActiveSteps<Rest>
    : readonly [First, ...ActiveSteps<Rest>]
  : StepList;

type FitEach<StepList> = {
  readonly [At in keyof StepList]: StepList[At] extends readonly [infer Name, infer Step]
    ? readonly [name: Name, model: FittedStep<Step>]
    : never;
};

/** Steps by name, as far as their names are known to the compiler. */
export type ByName<StepList> = StepList extends readonly (infer Entry extends readonly [
  string,
  unknown,
])[]
  ? { readonly [Each in Entry as string extends Each[0] ? never : Each[0]]: Each[1] }
  : unknown;

/** What a fitted pipeline has beyond `PipelineModel`, if its steps are a tuple. */
export type FittedSteps<StepList extends NamedSteps> = number extends StepList['length']
  ? unknown
  : {
      readonly steps: FitEach<ActiveSteps<StepList>>;
      readonly namedSteps: ByName<FitEach<ActiveSteps<StepList>>>;
    };

/** The steps of `makePipeline`, whose names the compiler does not know. */
export type WithNames<Parts extends readonly AnyStep[]> = {
  readonly [At in keyof Parts]: readonly [name: string, step: Parts[At]];
};

/** What the last step predicts for a row. */
export type FinalPrediction<StepList> = StepList extends readonly [
  ...unknown[],
  readonly [string, infer Last],
]
  ? FittedStep<Last> extends RegressionModel
    ? number
    : FittedStep<Last> extends { predict(X: never): Promise<readonly (infer Own)[]> }
      ? unknown extends Own
        ? AnyLabel
        : Own
      : AnyLabel
  : AnyLabel;
