// Metric functions for lists of true and predicted values, with scikit-learn's definitions. They use the code behind
// `score` and `report` of fitted models.
import { configError } from '../../base/errors.ts';
import { upTo } from '../../base/lists.ts';
import { toNumber } from '../../data/cells/values.ts';
import { evaluatePredictions } from '../../models/core/evaluate.ts';
import { evaluateRanking } from '../../models/metrics/ranking.ts';
import type { ClassReport, NumberReport } from '../../models/metrics/report.ts';
import { checkLabel, type LabelList, type NumberList } from './labels.ts';
import {
  encodeClasses,
  encodeScores,
  listLabelledRows,
  type ClassMetricOptions,
  type ClassScores,
} from './metric-inputs.ts';

export type { ClassMetricOptions, ClassScores };

/** Options of `precisionScore`, `recallScore` and `f1Score`. */
export type AverageOptions = ClassMetricOptions & {
  /**
   * `'binary'`: the score of the positive class. `'macro'`: the mean over the classes. `'weighted'`: the mean, weighted
   * by their numbers of rows. Default: `'binary'` for two classes or with `positive`, otherwise `'macro'`.
   */
  readonly average?: 'binary' | 'macro' | 'weighted';
};

/**
 * Accuracy, the confusion matrix, and precision, recall and F1 of each class.
 * @example const report = classificationReport(yTest, await model.predict(XTest));
 */
export function classificationReport(
  actual: LabelList,
  predicted: LabelList,
  options: ClassMetricOptions = {},
): ClassReport {
  const rows = listLabelledRows(actual, predicted);
  const { classes, wanted, encoded } = encodeClasses([actual, predicted], rows, options);
  const predictions = { kind: 'classes', classes, wanted, best: encoded[1]! } as const;
  return evaluatePredictions(predictions, encoded[0]!) as ClassReport;
}

/**
 * The number of rows for each true class (the row of the matrix) and predicted class (its column).
 * @throws ERR_CONFIG for more than 100 classes
 */
export function confusionMatrix(
  actual: LabelList,
  predicted: LabelList,
  options: Pick<ClassMetricOptions, 'classes'> = {},
): number[][] {
  const { confusion, classes } = classificationReport(actual, predicted, options);
  if (confusion !== undefined) return confusion.map((counts) => [...counts]);
  throw configError('a confusion matrix may have at most 100 classes', classes.length);
}

function averageClasses(
  metric: 'precision' | 'recall' | 'f1',
  report: ClassReport,
  { average = report.wanted === undefined ? 'macro' : 'binary' }: AverageOptions,
): number {
  if (!['binary', 'macro', 'weighted'].includes(average)) {
    throw configError('average must be one of binary, macro, weighted', average);
  }
  if (average === 'binary' && report.wanted === undefined) {
    throw configError("average: 'binary' needs two classes, or positive", report.classes.length);
  }
  let [sum, total] = [0, 0];
  for (const entry of report.classes) {
    const weight = {
      binary: Number(entry.label === report.wanted),
      macro: 1,
      weighted: entry.rows,
    }[average];
    sum += weight * (entry[metric] ?? 0);
    total += weight;
  }
  return sum / total;
}

/** The fraction of rows that are classified correctly. */
export function accuracyScore(actual: LabelList, predicted: LabelList): number {
  return classificationReport(actual, predicted).accuracy;
}

/** The mean recall of the classes. */
export function balancedAccuracyScore(actual: LabelList, predicted: LabelList): number {
  return classificationReport(actual, predicted).balancedAccuracy;
}

/** Precision: TP / (TP + FP). A class that is never predicted scores 0. */
export function precisionScore(
  actual: LabelList,
  predicted: LabelList,
  options: AverageOptions = {},
): number {
  return averageClasses('precision', classificationReport(actual, predicted, options), options);
}

/** Recall: TP / (TP + FN). */
export function recallScore(
  actual: LabelList,
  predicted: LabelList,
  options: AverageOptions = {},
): number {
  return averageClasses('recall', classificationReport(actual, predicted, options), options);
}

/** The F1 score: the harmonic mean of precision and recall. */
export function f1Score(
  actual: LabelList,
  predicted: LabelList,
  options: AverageOptions = {},
): number {
  return averageClasses('f1', classificationReport(actual, predicted, options), options);
}

/** The ranking metric of the positive class; with more classes, the mean of each class against the rest. */
function rankClasses(
  metric: 'auc' | 'averagePrecision',
  { classes, wanted, truth, values }: ReturnType<typeof encodeScores>,
): number {
  const rows = upTo(truth.length);
  const scores = (wanted >= 0 ? [wanted] : upTo(classes.length)).flatMap((k) => {
    const [positives, negatives] = [true, false].map((isOwn) => {
      const side = rows.filter((row) => (truth[row] === k) === isOwn);
      return Float64Array.from(side, (row) => values[row * classes.length + k]!);
    });
    return evaluateRanking(positives!, negatives!)?.[metric] ?? [];
  });
  if (scores.length === 0) throw configError(`${metric} needs rows of two classes`, 'one');
  return scores.reduce((sum, score) => sum + score, 0) / scores.length;
}

/**
 * The area under the ROC curve; with more than two classes, the one-vs-rest mean. Scores need not be probabilities.
 * @example rocAucScore(yTest, await model.predictProbabilities(XTest), { classes: model.classes });
 */
export function rocAucScore(
  actual: LabelList,
  scores: ClassScores,
  options: ClassMetricOptions = {},
): number {
  return rankClasses('auc', encodeScores(actual, scores, options));
}

/** Average precision, which summarizes the precision-recall curve; with more than two classes, the one-vs-rest mean. */
export function averagePrecisionScore(
  actual: LabelList,
  scores: ClassScores,
  options: ClassMetricOptions = {},
): number {
  return rankClasses('averagePrecision', encodeScores(actual, scores, options));
}

function reportProbabilities({
  classes,
  truth,
  values,
}: ReturnType<typeof encodeScores>): ClassReport {
  const invalid = values.find((value) => value < 0 || value > 1);
  if (invalid !== undefined) throw configError('a probability must be from 0 to 1', invalid);
  const probabilities = Float32Array.from(values);
  return evaluatePredictions(
    { kind: 'classes', classes, best: truth, probabilities },
    truth,
  ) as ClassReport;
}

/** The mean cross-entropy of predicted probabilities, which are taken in single precision. Lower is better. */
export function logLoss(
  actual: LabelList,
  probabilities: ClassScores,
  options: ClassMetricOptions = {},
): number {
  return reportProbabilities(encodeScores(actual, probabilities, options)).logLoss!;
}

/** The Brier score: the mean squared error of predicted probabilities. Lower is better. */
export function brierScore(
  actual: LabelList,
  probabilities: ClassScores,
  options: ClassMetricOptions = {},
): number {
  return reportProbabilities(encodeScores(actual, probabilities, options)).brier!;
}

/**
 * RMSE, MAE, R², and the errors in each decile of the true values.
 * @example const report = regressionReport(yTest, await model.predict(XTest));
 */
export function regressionReport(actual: NumberList, predicted: ArrayLike<number>): NumberReport {
  const rows = listLabelledRows(actual, predicted);
  const truth = Float64Array.from(rows, (row) => {
    checkLabel(actual[row], row, 'number');
    return toNumber(actual[row]);
  });
  const values = Float64Array.from(rows, (row) => {
    if (Number.isFinite(predicted[row])) return predicted[row]!;
    throw configError(`prediction ${row} must be a finite number`, predicted[row]);
  });
  return evaluatePredictions({ kind: 'numbers', values }, truth) as NumberReport;
}

/** The root mean squared error (RMSE). */
export function rootMeanSquaredError(actual: NumberList, predicted: ArrayLike<number>): number {
  return regressionReport(actual, predicted).rmse;
}

/** The mean squared error (MSE). */
export function meanSquaredError(actual: NumberList, predicted: ArrayLike<number>): number {
  return regressionReport(actual, predicted).rmse ** 2;
}

/** The mean absolute error (MAE). */
export function meanAbsoluteError(actual: NumberList, predicted: ArrayLike<number>): number {
  return regressionReport(actual, predicted).meanAbsoluteError;
}

/** The median absolute error. */
export function medianAbsoluteError(actual: NumberList, predicted: ArrayLike<number>): number {
  return regressionReport(actual, predicted).medianAbsoluteError;
}

/** The coefficient of determination R². NaN if all true values are equal. */
export function r2Score(actual: NumberList, predicted: ArrayLike<number>): number {
  return regressionReport(actual, predicted).r2 ?? NaN;
}
