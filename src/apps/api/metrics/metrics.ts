// Metric functions for lists of true and predicted values. They equal scikit-learn's, and those of `score` and `report` of
// fitted models.
import { configError } from '../../../base/errors.ts';
import { upTo } from '../../../base/lists.ts';
import { runToCompletion } from '../../../base/steps.ts';
import { computeMedianError, evaluateNumbers } from '../../../models/metrics/numbers.ts';
import type { ClassificationReport, RegressionReport } from '../../../models/metrics/report.ts';
import type { LabelList } from '../inputs/labels.ts';
import {
  encodePredictions,
  encodeScores,
  encodeNumbers,
  requireProbabilities,
  resolveClassOptions,
  resolveMetricOptions,
  type ClassMetricOptions,
  type ClassScores,
  type MetricOptions,
  type NumberRows,
  sortLabelsOption,
} from './inputs.ts';
import {
  averageClasses,
  reportClasses,
  type AverageOptions,
  type PerClassOptions,
} from './averages.ts';
import { averageRows, sumRows } from './error-terms.ts';
import { limits } from '../../../base/limits.ts';
import { averageOutputs, type Outputs, type TrueOutputs } from './outputs.ts';
import { rankClasses, type RankingMetricOptions } from './ranking.ts';

export type {
  AverageOptions,
  PerClassOptions,
  ClassMetricOptions,
  ClassScores,
  MetricOptions,
  Outputs,
};

export type { RankingMetricOptions };

/**
 * The number of rows for each true class (the row of the matrix) and predicted class (its column). `normalize` divides
 * by the sum of the row (`'true'`), of the column (`'pred'`) or of `'all'`.
 * @throws ERR_CONFIG for more than 5,000 classes
 */
export function confusionMatrix(
  actual: LabelList,
  predicted: LabelList,
  options: Omit<ClassMetricOptions, 'positive' | 'posLabel'> & {
    readonly normalize?: 'true' | 'pred' | 'all' | null;
  } = {},
): number[][] {
  const { listed, truth, best, weights } = encodePredictions(
    actual,
    predicted,
    resolveClassOptions('confusionMatrix', options, { normalize: true }),
  );
  if (listed > limits.confusionClasses)
    throw configError(
      `a confusion matrix may have at most ${limits.confusionClasses} classes`,
      listed,
    );
  const matrix = upTo(listed).map(() => Array<number>(listed).fill(0));
  truth.forEach((label, row) => {
    if (label < listed && best[row]! < listed) matrix[label]![best[row]!]! += weights?.[row] ?? 1;
  });
  return options.normalize ? normalizeCounts(matrix, options.normalize) : matrix;
}

function normalizeCounts(matrix: readonly number[][], by: string): number[][] {
  if (!['true', 'pred', 'all'].includes(by))
    throw configError("normalize must be 'true', 'pred' or 'all'", by);
  const findGroup = (i: number, j: number) => (by === 'true' ? i : by === 'pred' ? j : 0);
  const sums = new Float64Array(matrix.length);
  matrix.forEach((row, i) => row.forEach((count, j) => (sums[findGroup(i, j)]! += count)));
  return matrix.map((row, i) => row.map((count, j) => count && count / sums[findGroup(i, j)]!));
}

/** The fraction of rows that are classified correctly. */
export function accuracyScore(
  actual: LabelList,
  predicted: LabelList,
  options: MetricOptions = {},
): number {
  return reportClasses(
    encodePredictions(actual, predicted, resolveMetricOptions('accuracyScore', options)),
  ).accuracy;
}

/** The mean recall of the classes. */
export function balancedAccuracyScore(
  actual: LabelList,
  predicted: LabelList,
  options: MetricOptions = {},
): number {
  return reportClasses(
    encodePredictions(actual, predicted, resolveMetricOptions('balancedAccuracyScore', options)),
  ).balancedAccuracy;
}

/** Precision: TP / (TP + FP). A class that is never predicted scores 0. */
export function precisionScore(
  actual: LabelList,
  predicted: LabelList,
  options: PerClassOptions,
): number[];
export function precisionScore(
  actual: LabelList,
  predicted: LabelList,
  options?: AverageOptions,
): number;
export function precisionScore(
  actual: LabelList,
  predicted: LabelList,
  options: AverageOptions | PerClassOptions = {},
): number | number[] {
  return averageClasses(
    { caller: 'precisionScore', rate: 'precision' },
    [actual, predicted],
    options,
  );
}

/** Recall: TP / (TP + FN). */
export function recallScore(
  actual: LabelList,
  predicted: LabelList,
  options: PerClassOptions,
): number[];
export function recallScore(
  actual: LabelList,
  predicted: LabelList,
  options?: AverageOptions,
): number;
export function recallScore(
  actual: LabelList,
  predicted: LabelList,
  options: AverageOptions | PerClassOptions = {},
): number | number[] {
  return averageClasses({ caller: 'recallScore', rate: 'recall' }, [actual, predicted], options);
}

/** The F1 score: the harmonic mean of precision and recall. */
export function f1Score(
  actual: LabelList,
  predicted: LabelList,
  options: PerClassOptions,
): number[];
export function f1Score(actual: LabelList, predicted: LabelList, options?: AverageOptions): number;
export function f1Score(
  actual: LabelList,
  predicted: LabelList,
  options: AverageOptions | PerClassOptions = {},
): number | number[] {
  return averageClasses({ caller: 'f1Score', rate: 'f1' }, [actual, predicted], options);
}

/**
 * The area under the ROC curve; with more than two classes, the one-vs-rest mean. Scores need not be probabilities. NaN
 * if a class has no rows.
 * @example rocAucScore(yTest, await model.predictProba(XTest), { classes: model.classes });
 */
export function rocAucScore(
  actual: LabelList,
  scores: ClassScores,
  options: RankingMetricOptions = {},
): number {
  return runToCompletion(rankClasses('auc', [actual, scores], options));
}

/** Average precision, which summarizes the precision-recall curve; with more than two classes, the one-vs-rest mean. */
export function averagePrecisionScore(
  actual: LabelList,
  scores: ClassScores,
  options: RankingMetricOptions = {},
): number {
  return runToCompletion(rankClasses('averagePrecision', [actual, scores], options));
}

function reportProbabilities(
  caller: string,
  [actual, scores]: readonly [LabelList, ClassScores],
  options: ClassMetricOptions,
): ClassificationReport {
  const { values, ...rows } = runToCompletion(
    encodeScores(actual, scores, {
      ...resolveClassOptions(caller, sortLabelsOption(options)),
      caller,
      isSymmetric: true,
    }),
  );
  requireProbabilities(values);
  return reportClasses({ ...rows, best: rows.truth, probabilities: values });
}

/** The mean cross-entropy of predicted probabilities. Lower is better. */
export function logLoss(
  actual: LabelList,
  probabilities: ClassScores,
  options: ClassMetricOptions = {},
): number {
  return reportProbabilities('logLoss', [actual, probabilities], options).logLoss!;
}

/** The Brier score: the mean squared error of predicted probabilities. Lower is better. */
export function brierScore(
  actual: LabelList,
  probabilities: ClassScores,
  options: ClassMetricOptions = {},
): number {
  return reportProbabilities('brierScore', [actual, probabilities], options).brier!;
}

const computeRmse = (rows: NumberRows) =>
  Math.sqrt(averageRows(rows, { kind: 'squaredError', center: 0 }));

/**
 * RMSE, MAE, R², and the errors in each decile of the true values.
 * @example const report = regressionReport(yTest, await model.predict(XTest));
 */
export function regressionReport(
  actual: LabelList,
  predicted: ArrayLike<number>,
  options: MetricOptions = {},
): RegressionReport {
  const { truth, values, weights } = encodeNumbers(
    'regressionReport',
    [actual, predicted],
    options,
  );
  return evaluateNumbers(truth, values, { weights })!;
}

/** The root mean squared error (RMSE). */
export function rootMeanSquaredError(
  actual: TrueOutputs,
  predicted: Outputs,
  options: MetricOptions = {},
): number {
  return averageOutputs([actual, predicted], (column) =>
    computeRmse(encodeNumbers('rootMeanSquaredError', column, options)),
  );
}

/** The mean squared error (MSE). */
export function meanSquaredError(
  actual: TrueOutputs,
  predicted: Outputs,
  options: MetricOptions = {},
): number {
  return averageOutputs(
    [actual, predicted],
    (column) => computeRmse(encodeNumbers('meanSquaredError', column, options)) ** 2,
  );
}

/** The mean absolute error (MAE). */
export function meanAbsoluteError(
  actual: TrueOutputs,
  predicted: Outputs,
  options: MetricOptions = {},
): number {
  return averageOutputs([actual, predicted], (column) =>
    averageRows(encodeNumbers('meanAbsoluteError', column, options), { kind: 'absolute' }),
  );
}

/** The median absolute error. */
export function medianAbsoluteError(
  actual: TrueOutputs,
  predicted: Outputs,
  options: MetricOptions = {},
): number {
  return averageOutputs([actual, predicted], (column) =>
    computeMedianError(encodeNumbers('medianAbsoluteError', column, options)),
  );
}

/** The coefficient of determination R². If all true values are equal, it is 1 for exact predictions and else 0. NaN for one row. */
export function r2Score(
  actual: TrueOutputs,
  predicted: Outputs,
  options: MetricOptions = {},
): number {
  return averageOutputs([actual, predicted], (column) => {
    const rows = encodeNumbers('r2Score', column, options);
    if (rows.truth.length < 2) return NaN;
    const center = averageRows(rows, { kind: 'value' });
    const total = sumRows(rows, { kind: 'squaredValue', center });
    const residual = sumRows(rows, { kind: 'squaredError', center: 0 });
    return total > 0 ? 1 - residual / total : Number(residual === 0);
  });
}
