// A fitted classifier: predicts many rows on threads, and one in the caller's thread.
// oxlint-disable typescript/no-unsafe-declaration-merging -- addSupervisedMembers adds the merged members
import { addSupervisedMembers, type SupervisedModel } from './supervised-model.ts';
import { assert } from '../../../base/assert.ts';
import { configError, SystemError } from '../../../base/errors.ts';
import { copyFloats, formatTruncatedList } from '../../../base/lists.ts';
import { readClassLabels } from '../../../models/anywhere/labels.ts';
import type { ClassPredictions, Predictions } from '../../../models/core/predict/predictions.ts';
import { predictEnsemble } from '../../../models/ensemble/predict.ts';
import { explainNoProbabilities, hasOutput, isEnsemble } from '../../../models/ensemble/stored.ts';
import { findModel } from '../../../models/registry.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import type { ShapValues } from '../../../models/explain/shap-values.ts';
import { explainUncalibrated } from '../../../models/linear/svm/calibrated.ts';
import type { FitOptions } from '../estimators/estimator.ts';
import type { ExplainOptions, ShapOptions } from './explain-request.ts';
import { addRowReaders, type Fitted, type FitSummary } from './fitted.ts';
import type { ClassLabel, Label, LabelList } from '../inputs/labels.ts';
import type { Answer, OneRow } from './single-image.ts';
import { briefScorers } from './brief-score.ts';
import { findDecision } from './decision.ts';
import { Predictor } from './predictor.ts';
import type { AnyData, AnyRow, Data } from '../inputs/rows.ts';
import { formatForLibrary } from '../options/option-names.ts';
import { declareNoOptions } from '../options/resolve-options.ts';
import type { ClassificationScores } from '../metrics/scores.ts';
import type { MarginOptions, WeightOptions } from '../inputs/row-values.ts';
import type {
  Predicted,
  PredictOptionsWith,
  AnyPredictOptions,
  WithNulls,
  PredictOneOptions,
  PredictOptions,
} from '../options/predict-options.ts';
import {
  createLeafFinder,
  isLinear,
  cachePerModel,
  readCoefficients,
  readSetting,
  throwMissingMember,
} from './attributes.ts';
import {
  computeNetMargins,
  createMarginScorer,
  toLogProbabilities,
} from '../../../models/explain/raw-scores.ts';
import type { Explanation } from '../../../models/explain/explanation.ts';
import type { ClassificationReport } from '../../../models/metrics/report.ts';
import { listForestTrees, predictStages } from './ensemble-members.ts';
import type { TreeMembers } from './tree-members.ts';
import { mapInSteps, cellCost, type Steps } from '../../../base/steps.ts';
import type { CheckedData, CheckedRow, FittedOn, Noted } from './row-types.ts';
import type { HandleInvalid } from '../options/handle-invalid.ts';
import { truncateModel } from './truncate.ts';
import { isInFamily } from '../../../models/traits/families.ts';
import { declareCalls } from '../calls/declare-calls.ts';

/** Copies the predictions of all rows out of the host's memory. */
function copyRows<T>(
  predictions: Predictions,
  read: (predictions: ClassPredictions, row: number) => T,
): Steps<T[]> {
  assert(predictions.kind === 'classes', 'the model predicts classes');
  const { best, classes } = predictions;
  return mapInSteps(best.length, cellCost + classes.length, (row) => read(predictions, row));
}

const getMarginScorer = cachePerModel((fitted) =>
  createMarginScorer(addRowReaders(fitted) as typeof fitted),
);

/** @throws ERR_CONFIG for a support vector machine that was not calibrated, and for an ensemble without probabilities */
function checkCalibrated(fitted: Fitted): void {
  const { model, facts } = fitted;
  const reason = isEnsemble(fitted) ? explainNoProbabilities(facts) : explainUncalibrated(fitted);
  if (reason === undefined) return;
  throw new SystemError('ERR_CONFIG', `${model} predicts labels: ${formatForLibrary(reason)}`);
}

/**
 * A fitted classifier, as `fit` of any classifier and `load` return it. `predict` and `predictProba` take many rows,
 * `predictOne` takes one synchronously, and `score` evaluates. It holds no threads or files, and need not be closed.
 *
 * All kinds of classifier share this class. A member that belongs to one kind, such as `coef` for linear models or
 * `featureImportances` for trees, says so, and throws for the others.
 *
 * Manual: The TypeScript guide, in `perpetuum/docs/guide/typescript-api.md`.
 */
export class ClassificationModel<L extends ClassLabel = Label> {
  /** Results of the training: objective, metrics, convergence and notes. */
  readonly summary: FitSummary;
  /** The class labels, in the order of the predicted probabilities. */
  readonly classes: readonly L[];
  readonly #predictor: Predictor<L>;

  constructor(fitted: Fitted, options: FitOptions) {
    this.summary = fitted.summary;
    const { facts } = fitted;
    const classes = readClassLabels(facts) as readonly L[];
    this.classes = classes;
    this.#predictor = new Predictor<L>(this, fitted, options, {
      labels: 'class',
      read: (predictions) => copyRows(predictions, ({ best }, row) => classes[best[row]!]!),
    });
    briefScorers.set(this, (input, given) => this.#predictor.evaluateInput(input, given, true));
  }

  /**
   * The coefficients of a linear model: a row for each class, with a number for each of `columns`. A binary model has
   * one row, for its second class. @throws ERR_CONFIG for a model that is not linear
   */
  get coef(): number[][] {
    return readCoefficients(this.#predictor.fitted);
  }

  /** The intercepts of a linear model, one for each row of `coef`. With `fitIntercept: false`, zeros if it has `C`, else empty. */
  get intercept(): Float32Array {
    return Float32Array.from(this.interceptFloat64);
  }

  /** `intercept` without rounding. A column that is far from zero makes it large, and a score then needs all its digits. */
  get interceptFloat64(): Float64Array {
    const { fitted } = this.#predictor;
    if (fitted.facts.intercept === false && 'C' in fitted.options && isLinear(fitted))
      return new Float64Array(this.coef.length);
    const stored = this.#predictor.findFloatTensor('intercept');
    return Float64Array.from(stored, (value, k) =>
      this.#predictor.restoreIntercept(value, k, stored.length),
    );
  }

  /** Names of the features that the weights belong to, such as `age` or `city=Paris`. Empty if fitted to a matrix. */
  get columns(): readonly string[] {
    return this.#predictor.columns;
  }

  /**
   * The weight of a column, such as `age` or `city=Paris`, for models trained on rows as objects. `label` selects the
   * class; the default is the last one.
   * @throws ERR_CONFIG for an unknown column or class, and for a model that is not linear
   */
  weightOf(column: string, label: L | undefined = this.classes.at(-1)): number {
    const { weights } = this.#predictor;
    if (weights.length === 0) {
      throw configError('weightOf needs a linear model', this.#predictor.fitted.model);
    }
    const row = this.#predictor.findColumn(column);
    const width = weights.length / this.columns.length;
    const classIndex = label === undefined ? -1 : this.classes.indexOf(label);
    if (classIndex < 0)
      throw configError(
        `label must be one of ${formatTruncatedList(this.classes.map(String), 20)}`,
        label,
      );
    if (width > 1) return weights[row * width + classIndex]!;
    // Logistic regression stores the weights of its second class. Negate them for the first class.
    return classIndex === 1 ? weights[row]! : -weights[row]!;
  }

  // One signature, with the type parameters of a regression's: otherwise a union of both models has no callable `predict`.
  /** The most likely label of every row. @throws ERR_CONFIG when X lacks columns. */
  predict<R extends AnyRow, Columns = unknown, Invalid extends HandleInvalid = 'error'>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks?: PredictOptionsWith<Invalid>,
  ): Promise<Predicted<L, NoInfer<Invalid>>>;
  predict<R extends AnyRow>(X: Data<R>, checks: AnyPredictOptions = {}): Promise<(L | null)[]> {
    return this.#predictor.predict(X, checks);
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  predictProba<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks: WithNulls,
  ): Promise<(number[] | null)[]>;
  /** Class probabilities of every row, in the order of `classes`. */
  predictProba<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks?: PredictOptions,
  ): Promise<number[][]>;
  async predictProba<R extends AnyRow>(
    X: Data<R>,
    checks: AnyPredictOptions = {},
  ): Promise<(number[] | null)[]> {
    checkCalibrated(this.#predictor.fitted);
    return this.#mapProbabilities(X, checks, (probability) => probability);
  }

  #mapProbabilities(
    X: AnyData,
    checks: AnyPredictOptions,
    convert: (probability: number) => number,
  ) {
    const { length } = this.classes;
    return this.#predictor.predictWith(X, { probabilities: true, checks }, (predictions) =>
      copyRows(predictions, ({ probabilities }, row) => {
        const copy = new Array<number>(length);
        for (let k = 0; k < length; k++) copy[k] = convert(probabilities![row * length + k]!);
        return copy;
      }),
    );
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  predictLogProba<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks: WithNulls,
  ): Promise<(number[] | null)[]>;
  /** The logarithms of `predictProba`. Where the model has a `decisionFunction` they come from it, and stay finite for confident rows. */
  predictLogProba<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks?: PredictOptions,
  ): Promise<number[][]>;
  async predictLogProba<R extends AnyRow>(
    X: Data<R>,
    checks: AnyPredictOptions = {},
  ): Promise<(number[] | null)[]> {
    checkCalibrated(this.#predictor.fitted);
    const calibration = this.#predictor.findFloatTensor('calibration');
    return (
      this.#mapScores(X, checks, (scores) => toLogProbabilities(scores, calibration)) ??
      this.#mapProbabilities(X, checks, Math.log)
    );
  }

  /** Applies `convert` to the scores of every row, one for each class. Undefined for a model that votes. */
  #mapScores<T>(X: AnyData, checks: AnyPredictOptions, convert: (scores: number[]) => T) {
    const { fitted } = this.#predictor;
    const read = (scores: number[]) => convert(scores.length === 1 ? [0, scores[0]!] : scores);
    if (isInFamily(fitted, 'network'))
      return this.#predictor.mapParts(X, checks, async (...part) =>
        (await computeNetMargins(...part)).map(read),
      );
    const score = getMarginScorer(fitted);
    return (
      score &&
      this.#predictor.mapRowsWithMargins(X, checks, (row, margins) => read(score(row, margins)))
    );
  }

  /**
   * The most likely label of one row, computed synchronously in the caller's thread. An image model also takes the
   * bytes, path or URL of a file, and then returns a promise.
   */
  predictOne<R extends OneRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns>,
    checks?: PredictOneOptions,
  ): Answer<R, L>;
  predictOne<R extends OneRow>(row: R, checks: PredictOneOptions = {}): Answer<R, L> {
    return this.#predictor.predictOne(row, checks);
  }

  /** Class probabilities of one row, computed synchronously in the caller's thread. */
  predictProbaOne<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns> | ArrayLike<number>,
    checks?: PredictOneOptions,
  ): number[];
  predictProbaOne<R extends AnyRow>(
    row: R | ArrayLike<number>,
    checks: PredictOneOptions = {},
  ): number[] {
    checkCalibrated(this.#predictor.fitted);
    return this.#predictor.prepareRowModel(row, checks).predictProba(row, checks);
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  decisionFunction<Score extends number | number[] = number>(
    X: AnyData,
    checks: WithNulls,
  ): Promise<(Score | null)[]>;
  /**
   * The raw scores of every row: log odds, or the margins of an SVM. With two classes, a row has one number, which is
   * positive for the second class. With more, it has one per class: call `decisionFunction<number[]>` for that type.
   * @throws ERR_CONFIG for a forest, a decision tree or nearest neighbours, which vote
   */
  decisionFunction<Score extends number | number[] = number>(
    X: AnyData,
    checks?: PredictOptions,
  ): Promise<Score[]>;
  async decisionFunction<Score extends number | number[] = number>(
    X: AnyData,
    checks: AnyPredictOptions = {},
  ): Promise<(Score | null)[]> {
    const toMargin = (scores: number[]) =>
      (scores.length > 2 ? scores : scores[1]! - scores[0]!) as Score;
    const { fitted } = this.#predictor;
    if (isEnsemble(fitted) && hasOutput(fitted, 'scores')) {
      return this.#predictor.mapParts(X, checks, async (session, trained, part) => {
        const predictions = await predictEnsemble({ session, findModel }, trained, part, true);
        const rows = copyRows(predictions, ({ scores, classes: { length } }, row) =>
          toMargin(copyFloats(scores!, row * length, length)),
        );
        return runCooperatively(rows, session.signal);
      });
    }
    return (
      this.#mapScores(X, checks, toMargin) ??
      throwMissingMember(fitted, 'decisionFunction', 'use predictProba')
    );
  }

  /**
   * Computes accuracy, AUC, log loss and other metrics on labelled rows. Labels come from `y`, or from the column
   * that was named to `fit`. Rows without a label are skipped.
   */
  async score<R extends AnyRow>(
    X: Data<R>,
    y?: LabelList | (WeightOptions & MarginOptions),
    options?: WeightOptions & MarginOptions,
  ): Promise<ClassificationScores> {
    return (await this.#predictor.evaluate(X, y as LabelList, options))
      .metrics as ClassificationScores;
  }

  /** Reports metrics per class and the confusion matrix, beside a baseline that predicts the most frequent label. */
  async report<R extends AnyRow>(
    X: Data<R>,
    y?: LabelList | (WeightOptions & MarginOptions),
    options?: WeightOptions & MarginOptions,
  ): Promise<ClassificationReport> {
    const { report } = await this.#predictor.evaluate(X, y as LabelList, options);
    if (report?.kind === 'classes') return report;
    throw configError('at least one row must have a label', 'none');
  }

  /**
   * Computes feature importances and each column's effect on the score. With labelled rows, it also reports the
   * permutation importance. @throws ERR_CONFIG if `X` is missing for a neural network or nearest neighbours
   */
  explain<R extends AnyRow>(
    X?: Data<R>,
    options: ExplainOptions & MarginOptions & { readonly y?: LabelList } = {},
  ): Promise<Explanation> {
    return this.#predictor.explain(X, options);
  }

  /** Computes the SHAP values of every row. @throws ERR_CONFIG unless this is a tree or linear model */
  shapValues<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    options?: ShapOptions,
  ): Promise<ShapValues>;
  async shapValues<R extends AnyRow>(X: Data<R>, options: ShapOptions = {}): Promise<ShapValues> {
    const values = await this.#predictor.shapValues(X, options);
    const index = this.#predictor.fitted.facts.classes.indexOf(values.label as string);
    return { ...values, label: this.classes[index]! };
  }

  /** The inverse regularization strength that the model was fitted with. @throws ERR_CONFIG if it has none */
  get C(): number {
    return readSetting(this.#predictor.fitted, 'C');
  }

  /** The share of L1 in the penalty of a linear model. @throws ERR_CONFIG for other models */
  get l1Ratio(): number {
    return readSetting(this.#predictor.fitted, 'l1Ratio');
  }

  /** The positive class of two: that of the option `positive`, or else the one that training chose. Metrics, `threshold` and SHAP values refer to it. */
  get positive(): L | undefined {
    return findDecision(this).positive as L | undefined;
  }

  /** The minimum probability at which the positive class is predicted. Undefined unless `threshold` or `costs` set it. */
  get threshold(): number | undefined {
    return this.#predictor.fitted.facts.operatingPoint?.threshold;
  }

  /** The trees of a forest, each as a decision tree. The forest predicts their mean. @throws ERR_CONFIG for other models */
  get estimators(): readonly (ClassificationModel<L> & TreeMembers)[] {
    const { fitted, options } = this.#predictor;
    return listForestTrees(fitted, (tree) => new ClassificationModel<L>(tree, options));
  }

  /**
   * The predictions of all rows after each round of boosting; the last are those of `predict`.
   * @throws ERR_CONFIG for other models
   */
  stagedPredict(X: AnyData, checks: PredictOptions = {}): Promise<IterableIterator<L[]>> {
    return predictStages(this.#predictor, 'predict', { X, checks });
  }

  /** Like `stagedPredict`, for `predictProba`. */
  stagedPredictProba(
    X: AnyData,
    checks: PredictOptions = {},
  ): Promise<IterableIterator<number[][]>> {
    return predictStages(this.#predictor, 'predictProba', { X, checks });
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
    return truncateModel(
      this,
      rounds,
      (fitted) => new ClassificationModel(fitted, options) as this,
    );
  }
}

// oxlint-disable-next-line no-unused-vars -- merged declarations must have the same type parameters
export interface ClassificationModel<L extends ClassLabel = Label> extends SupervisedModel {}
addSupervisedMembers(ClassificationModel);
declareNoOptions(ClassificationModel, ['truncate']);
declareCalls(ClassificationModel, {
  predict: true,
  predictProba: true,
  predictLogProba: true,
  decisionFunction: true,
  score: true,
  report: true,
  explain: true,
  shapValues: true,
  stagedPredict: true,
  stagedPredictProba: true,
  apply: true,
});
