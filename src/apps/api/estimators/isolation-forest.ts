// Anomaly detection, with the signs of scikit-learn: the lower a score, the more abnormal the row.
//
//     const model = await new IsolationForest({ contamination: 0.01 }).fit(rows);
//     const labels = await model.predict(rows); // 1, or −1 for an anomaly
// oxlint-disable typescript/no-unsafe-declaration-merging -- addFittedMembers adds the merged members
import { addFittedMembers, type FittedModel } from '../fitted/fitted-model.ts';
import { assert } from '../../../base/assert.ts';
import type { Predictions } from '../../../models/core/predict/predictions.ts';
import { isolationForest, type IsolationFacts } from '../../../models/isolation/model.ts';
import type { Fitted, FitSummary } from '../fitted/fitted.ts';
import { Predictor } from '../fitted/predictor.ts';
import type { RowChecks } from '../fitted/strict.ts';
import type { AnyData, AnyRow, Data, InferredData } from '../inputs/rows.ts';
import type { NaturalSettings } from '../options/option-values.ts';
import type { AnyPredictOptions, WithNulls, PredictOptions } from '../options/predict-options.ts';
import type { BuiltInEstimator } from './estimator-class.ts';
import { defineUnsupervised } from './estimator-factories.ts';
import type { CommonOptions, FitOptions } from './estimator.ts';
import { type AbortOptions } from '../options/abort-options.ts';
import { mapInSteps } from '../../../base/steps.ts';
import type { LabelList } from '../inputs/labels.ts';
import type { CheckedData, CheckedRow, FittedOn, Noted } from '../fitted/row-types.ts';
import { declareCalls } from '../calls/declare-calls.ts';
import { metadataKeys } from '../inputs/roles.ts';

/** Options of `IsolationForest`. */
export type IsolationForestOptions = CommonOptions & NaturalSettings<typeof isolationForest>;

/** The result of `IsolationForestModel.score`. */
export type AnomalyScores = {
  /** The mean anomaly score, from 0 to 1: the negative of the mean of `scoreSamples`. */
  readonly meanScore: number;
  /** The fraction of the rows that are labelled as anomalies. */
  readonly anomalyRate: number;
};

/** An estimator that finds anomalies. */
export interface OutlierDetector<Params, Model> extends BuiltInEstimator<Params> {
  /**
   * Fits a model to the rows and returns it as a new object. `y` is ignored, as in scikit-learn.
   * @throws ERR_CONFIG for invalid arguments, ERR_ABORTED when the signal fires
   */
  fit<R extends AnyRow, const _T extends string, _Y extends LabelList, _Cell = unknown>(
    X: InferredData<R>,
    y?: unknown,
    options?: AbortOptions,
  ): Promise<Model & FittedOn<R>>;
  /** Fits a model, and returns −1 for each anomaly and 1 for each other row. To keep the model, call `fit`. */
  fitPredict(X: AnyData, y?: unknown, options?: AbortOptions): Promise<number[]>;
}

/** Copies a number for each row out of the host. */
const createReader = (select: (label: number, score: number) => number) => (found: Predictions) => {
  assert(found.kind === 'codes', 'the model predicts a label and a score');
  const { values } = found;
  return mapInSteps(values.length / 2, 4, (row) => select(values[2 * row]!, values[2 * row + 1]!));
};

/**
 * A fitted `IsolationForest`. `scoreSamples` scores rows, and `predict` labels the anomalies.
 *
 * Manual: Isolation forest, in `perpetuum/docs/reference/isolation-forest.md`.
 */
export class IsolationForestModel {
  /** Results of the training: objective, metrics and notes. */
  readonly summary: FitSummary;
  readonly #predictor: Predictor<number>;
  readonly #facts: IsolationFacts;

  constructor(fitted: Fitted, options: FitOptions) {
    this.summary = fitted.summary;
    this.#facts = fitted.facts as IsolationFacts;
    const read = createReader((label) => label);
    this.#predictor = new Predictor(this, fitted, options, { labels: 'none', read });
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  predict<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks: WithNulls,
  ): Promise<(number | null)[]>;
  /** −1 for each anomaly, and 1 for each other row. @throws ERR_CONFIG when X lacks columns */
  predict<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks?: PredictOptions,
  ): Promise<number[]>;
  predict<R extends AnyRow>(
    X: Data<R>,
    checks: AnyPredictOptions = {},
  ): Promise<(number | null)[]> {
    return this.#predictor.predict(X, checks);
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  scoreSamples<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks: WithNulls,
  ): Promise<(number | null)[]>;
  /** The negative anomaly score of every row, from −1 to 0. The lower, the more abnormal. */
  scoreSamples<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks?: PredictOptions,
  ): Promise<number[]>;
  scoreSamples<R extends AnyRow>(
    X: Data<R>,
    checks: AnyPredictOptions = {},
  ): Promise<(number | null)[]> {
    return this.#subtractScores(X, checks, 0);
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  decisionFunction<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks: WithNulls,
  ): Promise<(number | null)[]>;
  /** `scoreSamples` minus `offset`: negative for anomalies. */
  decisionFunction<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks?: PredictOptions,
  ): Promise<number[]>;
  decisionFunction<R extends AnyRow>(
    X: Data<R>,
    checks: AnyPredictOptions = {},
  ): Promise<(number | null)[]> {
    return this.#subtractScores(X, checks, -this.offset);
  }

  #subtractScores(X: AnyData, checks: AnyPredictOptions, from: number): Promise<number[]> {
    const read = createReader((_, score) => from - score);
    return this.#predictor.predictWith(X, { probabilities: false, checks }, read);
  }

  /** `predict` for one row, computed synchronously in the caller's thread. */
  predictOne<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns> | ArrayLike<number>,
    checks?: RowChecks,
  ): number;
  predictOne<R extends AnyRow>(row: R | ArrayLike<number>, checks: RowChecks = {}): number {
    return this.#scoreRow(row, checks)[0];
  }

  /** `scoreSamples` for one row, computed synchronously in the caller's thread. */
  scoreSampleOne<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns> | ArrayLike<number>,
    checks?: RowChecks,
  ): number;
  scoreSampleOne<R extends AnyRow>(row: R | ArrayLike<number>, checks: RowChecks = {}): number {
    return -this.#scoreRow(row, checks)[1];
  }

  #scoreRow(row: object, checks: RowChecks) {
    const model = this.#predictor.prepareRowModel(row, checks);
    return model.predict(row) as readonly [label: number, score: number];
  }

  /** The mean anomaly score of the rows, and the fraction of anomalies among them. */
  async score<R extends AnyRow>(X: Data<R>, options: AbortOptions = {}): Promise<AnomalyScores> {
    return (await this.#predictor.evaluate(X, undefined, options)).metrics as AnomalyScores;
  }

  /** Rows whose `scoreSamples` is below this are anomalies: −0.5, or the `contamination` quantile of the training rows. */
  get offset(): number {
    return -this.#facts.scoreThreshold;
  }

  /** Number of rows that each tree has drawn. */
  get maxSamples(): number {
    return this.#facts.treeRows;
  }
}

export interface IsolationForestModel extends FittedModel {}
addFittedMembers(IsolationForestModel);
declareCalls(IsolationForestModel, {
  score: metadataKeys,
  predict: true,
  scoreSamples: true,
  decisionFunction: true,
});

/**
 * An isolation forest: scores each row by how few random splits separate it from the others. Use it to find anomalies
 * without labels.
 *
 * Main options: `contamination`, `nEstimators`, `maxSamples`.
 *
 * Manual: Isolation forest, in `perpetuum/docs/reference/isolation-forest.md`.
 * @example const model = await new IsolationForest({ contamination: 0.01 }).fit(rows);
 */
export const IsolationForest = defineUnsupervised<
  OutlierDetector<IsolationForestOptions, IsolationForestModel>
>(isolationForest, IsolationForestModel, { name: 'IsolationForest' });
export type IsolationForest = InstanceType<typeof IsolationForest>;
