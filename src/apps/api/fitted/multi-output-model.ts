// The model of a two-dimensional `y`. It is a model of the targets y0, y1, …, whose predictions are lists.
// oxlint-disable typescript/no-unsafe-declaration-merging -- addFittedMembers adds the merged members
import { configError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { awaitAllSettled } from '../../../base/lists.ts';
import type { Metrics } from '../../../models/core/options/options.ts';
import { listTargetNames, splitTargets } from '../../../models/core/save/targets.ts';
import { averageMetrics } from '../../../models/metrics/compare.ts';
import { isLabelMatrix, isLabelRow, type LabelList, type LabelMatrix } from '../inputs/labels.ts';
import type { Numbers } from '../inputs/matrix.ts';
import type { WeightOptions } from '../inputs/row-values.ts';
import { callMethod } from '../selection/scoring.ts';
import { throwMissingMember } from './attributes.ts';
import { addFittedMembers, type FittedModel } from './fitted-model.ts';
import { findFitted, type Fitted } from './fitted.ts';
import { RegressionModel } from './regression-model.ts';
import type { TargetModel } from './targets-model.ts';
import { type AbortOptions } from '../options/abort-options.ts';
import { startSlice } from '../../../base/run-cooperatively.ts';
import type { FitOptions } from '../estimators/estimator.ts';
import { captureData } from '../inputs/capture-input.ts';
import type { Predictor } from './predictor.ts';
import { createTargetsPredictor } from './targets-predictor.ts';
import { declareNoOptions } from '../options/resolve-options.ts';
import { isInFamily } from '../../../models/traits/families.ts';
import { throwWithoutRemedy } from '../options/handle-invalid.ts';
import { declareCalls } from '../calls/declare-calls.ts';

/** The columns of `y`, by the names of their targets. @throws ERR_CONFIG unless all rows have the same length */
export function splitOutputs(y: LabelMatrix, width = y[0]?.length || 1): Record<string, LabelList> {
  if (width > limits.outputsMax)
    throw configError(`a row of y must have at most ${limits.outputsMax} targets`, y[0]);
  startSlice();
  const columns = Array.from({ length: width }, () => Array<unknown>(y.length));
  for (let i = 0; i < y.length; i++) {
    const row = y[i];
    if (!isLabelRow(row) || row.length !== width)
      throw configError(`y[${i}] must be a list of ${width} targets`, row);
    for (let j = 0; j < width; j++) columns[j]![i] = row[j];
  }
  return Object.fromEntries(columns.map((column, j) => [`y${j}`, column as LabelList]));
}

/**
 * A fitted model with several outputs for each row, as `fit` returns it for a two-dimensional `y`.
 *
 * Manual: The TypeScript guide, in `perpetuum/docs/guide/typescript-api.md`.
 */
export class MultiOutputModel<Output = number> {
  /** The model of each output, with its coefficients and explanations. `instanceof` gives its class. */
  readonly estimators: readonly TargetModel[];

  readonly #predictor: Predictor<unknown[]>;

  constructor(fitted: Fitted, open: (fitted: Fitted) => TargetModel, options: FitOptions = {}) {
    const targets = listTargetNames(fitted.facts) ? splitTargets(fitted) : [{ trained: fitted }];
    this.estimators = targets.map(({ trained }) => open({ ...fitted, ...trained }));
    this.#predictor = createTargetsPredictor(this, fitted, options, this.estimators);
  }

  /** Outputs × columns: the coefficients of a linear regressor. @throws ERR_CONFIG for another model */
  get coef(): number[][] {
    return this.#listRegressors('coef').map(({ coef }) => coef);
  }

  /** The intercept of each output of a linear regressor. @throws ERR_CONFIG for a classifier */
  get intercept(): number[] {
    return this.#listRegressors('intercept').map(({ intercept }) => intercept);
  }

  #listRegressors(member: string): readonly RegressionModel[] {
    const { estimators } = this;
    if (estimators.every((model) => model instanceof RegressionModel)) return estimators;
    throw configError(`${member} needs a regressor: use estimators[i].${member}`, 'a classifier');
  }

  /** Rows × outputs. */
  predict(X: Numbers, options: AbortOptions = {}): Promise<Output[][]> {
    return this.#predictor.predict(X, options).catch(throwWithoutRemedy) as Promise<Output[][]>;
  }

  /** The outputs of one row, computed synchronously in the caller's thread. */
  predictOne(row: ArrayLike<number>): Output[] {
    return this.estimators.map((model) => model.predictOne(row as never) as Output);
  }

  /** Outputs × rows × classes. @throws ERR_CONFIG for a regressor */
  predictProba(X: Numbers, options: AbortOptions = {}): Promise<number[][][]> {
    return this.#callAll('predictProba', X, options) as Promise<number[][][]>;
  }

  /** The logarithms of `predictProba`. */
  predictLogProba(X: Numbers, options: AbortOptions = {}): Promise<number[][][]> {
    return this.#callAll('predictLogProba', X, options) as Promise<number[][][]>;
  }

  /**
   * For every row, the index of its leaf in each tree, which all outputs share. A decision tree gives one number per row.
   * @throws ERR_CONFIG unless this is a forest or a decision tree
   */
  async apply<Leaves extends number | number[] = number[]>(
    X: Numbers,
    options: AbortOptions = {},
  ): Promise<Leaves[]> {
    const [first] = this.estimators;
    const fitted = findFitted(first!)!;
    if (isInFamily(fitted, 'boosting'))
      throwMissingMember(fitted, 'trees that all outputs share', 'use estimators[i].apply');
    return (first as RegressionModel).apply<Leaves>(X, options).catch(throwWithoutRemedy);
  }

  #callAll(method: string, given: Numbers, { signal }: AbortOptions) {
    const X = captureData(given, this.#predictor.options);
    return awaitAllSettled(
      this.estimators.map((model) => callMethod(model, method, { X, signal })),
    );
  }

  /** The mean of each metric over the outputs. */
  async score(X: Numbers, y: LabelMatrix, options?: WeightOptions): Promise<Metrics> {
    if (!isLabelMatrix(y)) throw configError('y must have a list of targets for each row', y);
    const columns = Object.values(splitOutputs(y, this.estimators.length));
    const rows = captureData(X, this.#predictor.options);
    const score = (model: { score(...args: unknown[]): Promise<Metrics> }, j: number) =>
      model.score(rows, columns[j], options);
    return averageMetrics(await awaitAllSettled(this.estimators.map(score)));
  }
}

declareNoOptions(MultiOutputModel, ['predictOne']);

// oxlint-disable-next-line no-unused-vars -- merged declarations must have the same parameters
export interface MultiOutputModel<Output = number> extends FittedModel {}
addFittedMembers(MultiOutputModel);
declareCalls(MultiOutputModel, {
  predict: {},
  predictProba: {},
  predictLogProba: {},
  apply: {},
  score: true,
});
