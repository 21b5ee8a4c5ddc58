// The evaluation of a model on labelled rows, as plain data, with a trivial baseline for comparison.
import type { LossReport } from './loss-report.ts';

/** Number of rows of class `actual` that were predicted as class `predicted`. Both are class indices. */
export type Misclassification = {
  readonly actual: number;
  readonly predicted: number;
  readonly rows: number;
};

export type ClassMetrics = {
  readonly label: string;
  /** Number of rows of this class. */
  readonly support: number;
  /** Number of rows that are predicted as this class. */
  readonly predicted: number;
  readonly truePositives: number;
  /** Precision: the share of predictions of this class that are right. Null if there are none. */
  readonly precision: number | null;
  /** Recall: the share of this class's rows that are found. Null if there are none. */
  readonly recall: number | null;
  readonly f1: number | null;
  /** Area under the ROC curve, this class against all others. Null if one side has no rows, or there are no scores. */
  readonly auc: number | null;
  readonly averagePrecision: number | null;
};

/** A classification report: overall metrics, metrics per class, and the confusion matrix. */
export type ClassificationReport = {
  /** Tells this report from a regression report. */
  readonly kind: 'classes';
  /** Number of evaluated rows. */
  readonly rows: number;
  /** Set if the rows have sample weights. Metrics are then weighted, and so are the counts that they are based on. */
  readonly weighted?: true;
  /** Number of rows whose class did not occur in training. They count as misclassified. */
  readonly unknownClassRows: number;
  /** Fraction of rows that are classified correctly. */
  readonly accuracy: number;
  /** Half-width of the 95% confidence interval of the accuracy. */
  readonly margin?: number;
  /** The baseline that always predicts the most frequent class, and its accuracy. */
  readonly baseline: { readonly label: string; readonly accuracy: number };
  /** Metrics per class: first the model's classes, then those that did not occur in training. */
  readonly classes: readonly ClassMetrics[];
  /** The positive class; absent for more than two classes, unless the training named one. */
  readonly positiveClass?: string;
  /** Confusion matrix: true classes by predicted ones; absent above 100 classes. */
  readonly confusionMatrix?: readonly (readonly number[])[];
  /** The 20 most frequent misclassifications, in descending order. */
  readonly misclassifications: readonly Misclassification[];
  /** Mean recall of the classes that have rows. */
  readonly balancedAccuracy: number;
  /** Mean F1 of the classes that have rows or are predicted. */
  readonly macroF1: number;
  /** Area under the ROC curve; with more than two classes, the one-vs-rest mean. */
  readonly auc?: number;
  /** Average precision of the positive class; with more than two classes, the one-vs-rest mean. */
  readonly averagePrecision?: number;
  /** Log loss of the model's probabilities, which are clipped at 2⁻⁵². */
  readonly logLoss?: number;
  /** The Brier score: the mean squared error of the probabilities. */
  readonly brier?: number;
};

/** The rows whose true values lie between `from` and `to`, and the errors of their predictions. */
export type Decile = {
  readonly from: number;
  readonly to: number;
  readonly rows: number;
  readonly meanError: number;
  readonly meanAbsoluteError: number;
};

/** Coverage of prediction intervals: how many rows lie in their interval. */
export type IntervalReport = {
  /** Share of rows that the intervals are meant to contain, in percent. */
  readonly percent: number;
  readonly covered: number;
  readonly meanWidth: number;
};

/** A regression report: overall errors, a baseline, and the errors by decile of the target. */
export type RegressionReport = {
  /** Tells this report from a classification report. */
  readonly kind: 'numbers';
  /** Number of evaluated rows. */
  readonly rows: number;
  /** Set if the rows have sample weights. Metrics are then weighted, and so are the counts that they are based on. */
  readonly weighted?: true;
  /** Root mean squared error. */
  readonly rmse: number;
  /** Mean absolute error. */
  readonly meanAbsoluteError: number;
  /** Half-width of the 95% confidence interval of the mean absolute error. */
  readonly margin?: number;
  /** Median absolute error. */
  readonly medianAbsoluteError: number;
  /** Coefficient of determination; null if all targets are equal. */
  readonly r2: number | null;
  /** The baseline that always predicts the mean, and its errors. */
  readonly baseline: {
    readonly value: number;
    readonly rmse: number;
    readonly meanAbsoluteError: number;
  };
  /** The loss that the model was trained with, unless it is the squared error. */
  readonly loss?: LossReport;
  /** Coverage and width of the prediction intervals, if the model has them. */
  readonly interval?: IntervalReport;
  /** The numbers are dates, in days since 1970. */
  readonly isDate?: true;
  /** Deciles of the true values, ascending. */
  readonly deciles: readonly Decile[];
};

export type Report = ClassificationReport | RegressionReport;

/** The headline metrics of a report, by name. */
export function extractMetrics(report: Report): Readonly<Record<string, number>> {
  if (report.kind === 'numbers') {
    const { rmse, meanAbsoluteError, medianAbsoluteError, r2, loss } = report;
    return {
      rmse,
      ...(r2 !== null && { r2 }),
      meanAbsoluteError,
      medianAbsoluteError,
      ...(loss && { [loss.name]: loss.value }),
    };
  }
  const { accuracy, balancedAccuracy, macroF1, auc, averagePrecision, logLoss, brier } = report;
  return {
    accuracy,
    ...(logLoss !== undefined && { logLoss }),
    ...(auc !== undefined && { auc }),
    ...(averagePrecision !== undefined && { averagePrecision }),
    ...(brier !== undefined && { brier }),
    balancedAccuracy,
    macroF1,
  };
}
