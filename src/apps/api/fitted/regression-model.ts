// A fitted regressor. It predicts many rows on threads, or one synchronously. Linear models have coefficients.
// oxlint-disable typescript/no-unsafe-declaration-merging -- addSupervisedMembers adds the merged members
import { addSupervisedMembers, type SupervisedModel } from './supervised-model.ts';
import type { PredictionInterval } from '../../../models/anywhere/row-model.ts';
import { configError } from '../../../base/errors.ts';
import type { NumberPredictions, Predictions } from '../../../models/core/predict/predictions.ts';
import type { ShapValues } from '../../../models/explain/shap-values.ts';
import { copyNumbers, type FitOptions } from '../estimators/estimator.ts';
import type { ExplainOptions } from './explain-request.ts';
import type { Fitted, FitSummary } from './fitted.ts';
import type { LabelList } from '../inputs/labels.ts';
import type { Answer, OneRow } from './single-image.ts';
import { briefScorers } from './brief-score.ts';
import { Predictor, missingIntervalRule } from './predictor.ts';
import type { AnyData, AnyRow, Data } from '../inputs/rows.ts';
import type { RegressionScores } from '../metrics/scores.ts';
import { getLabelOffset } from '../../../models/core/prepare/label-offset.ts';
import type { MarginOptions, MetadataOptions } from '../inputs/row-values.ts';
import { marginKeys } from '../inputs/roles.ts';
import {
  requireOptionsObject,
  declareNoOptions,
  type OptionKeys,
} from '../options/resolve-options.ts';
import {
  type Predicted,
  type PredictOptionsWith,
  type AnyPredictOptions,
  type WithNulls,
  predictOptionKeys,
  type PredictOneOptions,
  type PredictOptions,
} from '../options/predict-options.ts';
import { createLeafFinder, readCoefficients, readDualGap, readSetting } from './attributes.ts';
import { addAlphas, type PathPoint } from '../../../models/core/options/options.ts';
import type { Explanation } from '../../../models/explain/explanation.ts';
import type { RegressionReport } from '../../../models/metrics/report.ts';
import {
  listForestTrees,
  listQuantileLevels,
  predictQuantileStages,
  predictStages,
} from './ensemble-members.ts';
import type { TreeMembers } from './tree-members.ts';
import { type AbortOptions } from '../options/abort-options.ts';
import { mapInSteps, cellCost, type Steps } from '../../../base/steps.ts';
import type { CheckedData, CheckedRow, FittedOn, Noted } from './row-types.ts';
import type { HandleInvalid } from '../options/handle-invalid.ts';
import { truncateModel } from './truncate.ts';
import { declareCalls } from '../calls/declare-calls.ts';

/** Options of a prediction that also returns its interval. */
export type WithInterval = PredictOptions & { readonly interval: true };

/** Options of a prediction that returns each of the model's `quantiles`. */
export type WithQuantiles = PredictOptions & { readonly quantiles: true };

type Views = { readonly interval?: boolean; readonly quantiles?: boolean };

const optionKeys: OptionKeys<PredictOptions & Views> = {
  ...predictOptionKeys,
  interval: true,
  quantiles: true,
};

function copyQuantiles(predictions: Predictions): Steps<number[][]> {
  const { values, quantiles = [] } = predictions as NumberPredictions;
  return mapInSteps(values.length, quantiles.length * cellCost, (row) =>
    quantiles.map((each) => each.values[row]!),
  );
}

function copyIntervals(predictions: Predictions): Steps<PredictionInterval[]> {
  const { ends } = predictions.kind === 'numbers' ? predictions : {};
  if (ends === undefined) throw configError(missingIntervalRule, 'none');
  const values = copyNumbers(predictions);
  return mapInSteps(values.length, 3 * cellCost, (row) => {
    return { value: values[row]!, low: ends.low[row]!, high: ends.high[row]! };
  });
}

/**
 * A fitted regressor, as `fit` of any regressor and `load` return it. `predict` takes many rows, `predictOne` takes one
 * synchronously, and `score` evaluates. It holds no threads or files, and need not be closed.
 *
 * All kinds of regressor share this class. A member that belongs to one kind, such as `coef` for linear models or
 * `featureImportances` for trees, says so, and throws for the others.
 *
 * Manual: The TypeScript guide, in `perpetuum/docs/guide/typescript-api.md`.
 */
export class RegressionModel {
  /** Results of the training: objective, metrics, convergence and notes. */
  readonly summary: FitSummary;
  readonly #predictor: Predictor<number>;

  constructor(fitted: Fitted, options: FitOptions) {
    this.summary = fitted.summary;
    const kind = { labels: 'number', read: copyNumbers, optionKeys } as const;
    this.#predictor = new Predictor(this, fitted, options, kind);
    briefScorers.set(this, (input, given) => this.#predictor.evaluateInput(input, given, true));
  }

  /** The coefficients of a linear model, one for each of `columns`. @throws ERR_CONFIG for a model that is not linear */
  get coef(): number[] {
    return readCoefficients(this.#predictor.fitted)[0]!;
  }

  /**
   * Names of the features that the coefficients belong to, such as `age` or `city=Paris`. Empty if fitted to a
   * matrix.
   */
  get columns(): readonly string[] {
    return this.#predictor.columns;
  }

  /**
   * The coefficient of a column, such as `age` or `city=Paris`. @throws ERR_CONFIG for an unknown column, and for a
   * model that is not linear
   */
  weightOf(column: string): number {
    const coefficients = this.#predictor.weights;
    if (coefficients.length === 0) {
      throw configError('weightOf needs a linear model', this.#predictor.fitted.model);
    }
    return coefficients[this.#predictor.findColumn(column)]!;
  }

  /** Intercept of a linear model. */
  get intercept(): number {
    const { facts } = this.#predictor.fitted;
    const intercept = Number(facts.intercept);
    return typeof intercept === 'number'
      ? this.#predictor.restoreIntercept(intercept) + getLabelOffset(facts)
      : intercept;
  }

  /** The regularization strength λ of a lasso or an elastic net. */
  get lambda(): number {
    return this.#predictor.fitted.facts['lambda'] as number;
  }

  /** The regularization strength of a lasso, an elastic net or a ridge regression, in the unit of its class. @throws ERR_CONFIG for other models */
  get alpha(): number {
    return readSetting(this.#predictor.fitted, 'alpha');
  }

  /** The share of L1 in their penalty. @throws ERR_CONFIG for other models */
  get l1Ratio(): number {
    return readSetting(this.#predictor.fitted, 'l1Ratio');
  }

  /** The duality gap, which bounds how far `summary.objective` is above its minimum. @throws ERR_CONFIG unless this is a linear model with the squared loss */
  get dualGap(): number {
    return readDualGap(this.#predictor.fitted);
  }

  /** The regularization path of a lasso or an elastic net, the largest λ first. */
  get path(): readonly PathPoint[] {
    const path = this.#predictor.fitted.facts['path'] as readonly PathPoint[];
    return path && addAlphas(path);
  }

  /**
   * The predicted numbers. With `interval: true`, each comes with the bounds of its prediction interval.
   * @throws ERR_CONFIG when X lacks columns, or the model has no interval.
   */
  predict<R extends AnyRow, Columns = unknown, Invalid extends HandleInvalid = 'error'>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks: PredictOptionsWith<Invalid, WithInterval>,
  ): Promise<Predicted<PredictionInterval, NoInfer<Invalid>>>;
  /** With `quantiles: true`, a list for each row, in the order of `quantiles`. It never descends. */
  predict<R extends AnyRow, Columns = unknown, Invalid extends HandleInvalid = 'error'>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks: PredictOptionsWith<Invalid, WithQuantiles>,
  ): Promise<Predicted<number[], NoInfer<Invalid>>>;
  /** Without `interval`, returns one point prediction per row. */
  predict<R extends AnyRow, Columns = unknown, Invalid extends HandleInvalid = 'error'>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks?: PredictOptionsWith<Invalid>,
  ): Promise<Predicted<number, NoInfer<Invalid>>>;
  predict<R extends AnyRow>(
    X: Data<R>,
    checks: AnyPredictOptions & Views = {},
  ): Promise<(number | number[] | PredictionInterval | null)[]> {
    if (checks.interval === true)
      return this.#predictor.predictWith(X, { probabilities: false, checks }, copyIntervals);
    if (checks.quantiles === true) return this.#predictQuantiles(X, checks);
    return this.#predictor.predict(X, checks);
  }

  async #predictQuantiles(X: AnyData, checks: AnyPredictOptions): Promise<number[][]> {
    listQuantileLevels(this.#predictor.fitted);
    return this.#predictor.predictWith(X, { probabilities: false, checks }, copyQuantiles);
  }

  /** The levels that `predict` returns with `quantiles: true`. @throws ERR_CONFIG unless boosting was fitted with a list of them */
  get quantiles(): number[] {
    return listQuantileLevels(this.#predictor.fitted);
  }

  /**
   * The predicted number of one row, computed synchronously in the caller's thread. An image model also takes the
   * bytes, path or URL of a file, and then returns a promise.
   */
  predictOne<R extends OneRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns>,
    checks: Omit<WithInterval, keyof MarginOptions> & PredictOneOptions,
  ): PredictionInterval;
  /** With `quantiles: true`, returns the row's quantiles. */
  predictOne<R extends OneRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns>,
    checks: Omit<WithQuantiles, keyof MarginOptions> & PredictOneOptions,
  ): number[];
  /** Without `interval`, returns the point prediction. */
  predictOne<R extends OneRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns>,
    checks?: PredictOneOptions,
  ): Answer<R, number>;
  predictOne<R extends OneRow>(
    row: R,
    checks: PredictOneOptions & Views = {},
  ): Answer<R, number> | number[] | PredictionInterval {
    if (checks.interval === true) return this.#predictor.intervalOf(row as object, checks);
    if (checks.quantiles !== true) return this.#predictor.predictOne(row, checks);
    listQuantileLevels(this.#predictor.fitted);
    return this.#predictor.prepareRowModel(row as object, checks).quantiles!(row, checks);
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  predictIntervals<R extends AnyRow>(
    X: Data<R>,
    checks: WithNulls,
  ): Promise<(PredictionInterval | null)[]>;
  /** The predicted numbers with the bounds of their prediction intervals. @throws ERR_CONFIG for a model without `interval` */
  predictIntervals<R extends AnyRow>(
    X: Data<R>,
    checks?: PredictOptions,
  ): Promise<PredictionInterval[]>;
  predictIntervals<R extends AnyRow>(
    X: Data<R>,
    checks: AnyPredictOptions = {},
  ): Promise<(PredictionInterval | null)[]> {
    requireOptionsObject('predictIntervals', checks, predictOptionKeys);
    return this.#predictor.predictWith(X, { probabilities: false, checks }, copyIntervals);
  }

  /** The predicted number of one row with the bounds of its prediction interval, computed synchronously in the caller's thread. */
  intervalOf<R extends OneRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns>,
    checks?: PredictOneOptions,
  ): PredictionInterval;
  intervalOf<R extends OneRow>(row: R, checks: PredictOneOptions = {}): PredictionInterval {
    return this.predictOne(row, { ...checks, interval: true });
  }

  /**
   * Computes RMSE, R² and other metrics. Targets come from `y`, or from the column that was named to `fit`. Rows
   * without a target are skipped. A ranker is evaluated by NDCG, and needs the group column.
   */
  async score<R extends AnyRow>(
    X: Data<R>,
    y?: LabelList | MetadataOptions,
    options?: MetadataOptions,
  ): Promise<RegressionScores> {
    return (await this.#predictor.evaluate(X, y as LabelList, options)).metrics as RegressionScores;
  }

  /** Reports the errors separately for small and large target values, beside a baseline that predicts the mean. */
  async report<R extends AnyRow>(
    X: Data<R>,
    y?: LabelList | MetadataOptions,
    options?: MetadataOptions,
  ): Promise<RegressionReport> {
    const { report } = await this.#predictor.evaluate(X, y as LabelList, options);
    if (report?.kind === 'numbers') return report;
    throw configError('scoring needs a regression model and at least one labeled row', 'none');
  }

  /**
   * Computes feature importances and each column's effect on the prediction. With labelled rows, it also reports the
   * permutation importance. @throws ERR_CONFIG if `X` is missing for a neural network or nearest neighbours
   */
  explain<R extends AnyRow>(
    X?: Data<R>,
    options: Omit<ExplainOptions, 'label'> & MarginOptions & { readonly y?: LabelList } = {},
  ): Promise<Explanation> {
    return this.#predictor.explain(X, options);
  }

  /** Computes the SHAP values of every row. @throws ERR_CONFIG unless this is a tree or linear model */
  shapValues<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    options?: AbortOptions & MarginOptions,
  ): Promise<ShapValues>;
  shapValues<R extends AnyRow>(
    X: Data<R>,
    options: AbortOptions & MarginOptions = {},
  ): Promise<ShapValues> {
    return this.#predictor.shapValues(X, options);
  }

  /** The trees of a forest, each as a decision tree. The forest predicts their mean. @throws ERR_CONFIG for other models */
  get estimators(): readonly (RegressionModel & TreeMembers)[] {
    const { fitted, options } = this.#predictor;
    return listForestTrees(fitted, (tree) => new RegressionModel(tree, options));
  }

  /**
   * The predictions of all rows after each round of boosting; the last are those of `predict`.
   * @throws ERR_CONFIG for other models
   */
  stagedPredict(X: AnyData, checks: WithQuantiles): Promise<IterableIterator<number[][]>>;
  /** Without `quantiles`, each stage has one number per row. */
  stagedPredict(X: AnyData, checks?: PredictOptions): Promise<IterableIterator<number[]>>;
  stagedPredict(
    X: AnyData,
    checks: PredictOptions & Views = {},
  ): Promise<IterableIterator<number[] | number[][]>> {
    if (checks.quantiles === true) return predictQuantileStages(this.#predictor, X, checks);
    return predictStages<number>(this.#predictor, 'predict', { X, checks });
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  apply<Leaves extends number | number[] = number[]>(
    X: AnyData,
    checks: WithNulls,
  ): Promise<(Leaves | null)[]>;
  /**
   * For every row, the index of its leaf in each tree. A decision tree gives one number per row: call `apply<number>` for that type.
   * @throws ERR_CONFIG unless this is a tree model
   */
  apply<Leaves extends number | number[] = number[]>(
    X: AnyData,
    checks?: PredictOptions,
  ): Promise<Leaves[]>;
  async apply<Leaves extends number | number[] = number[]>(
    X: AnyData,
    checks: AnyPredictOptions = {},
  ): Promise<(Leaves | null)[]> {
    return (await this.#predictor.mapRows(
      X,
      checks,
      createLeafFinder(this.#predictor.fitted),
    )) as Leaves[];
  }

  /**
   * A new model with only the first `rounds` rounds of boosting.
   * @throws ERR_CONFIG for other models, or if there are fewer rounds
   */
  truncate(rounds: number): this {
    const { options } = this.#predictor;
    return truncateModel(this, rounds, (fitted) => new RegressionModel(fitted, options) as this);
  }
}

export interface RegressionModel extends SupervisedModel {}
addSupervisedMembers(RegressionModel);
declareNoOptions(RegressionModel, ['truncate']);
declareCalls(RegressionModel, {
  shapValues: marginKeys,
  predict: true,
  predictIntervals: true,
  score: true,
  report: true,
  explain: true,
  stagedPredict: true,
  apply: true,
});

// `load` has the type of both kinds of model, so the compiler cannot catch these calls.
for (const name of ['predictProba', 'predictLogProba', 'predictProbaOne', 'decisionFunction']) {
  Object.defineProperty(RegressionModel.prototype, name, {
    value() {
      throw configError(
        `${name} needs a classifier: use predict, or fit a classifier`,
        'a regressor',
      );
    },
  });
}
