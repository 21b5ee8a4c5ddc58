// Warnings about a score: no better than chance, a column that leaks the label, or a split that flatters the model.
import { quoteForShell } from '../../../base/format.ts';
import { sumBy } from '../../../base/lists.ts';
import { printable } from '../../../base/printable.ts';
import { isNoBetterThanBaseline } from '../../../models/metrics/margins.ts';
import type {
  ClassificationReport,
  RegressionReport,
  Report,
} from '../../../models/metrics/report.ts';
import { formatCount, formatRowCount, formatScoreLine } from '../../../models/metrics/format.ts';
import type { TrainDone } from '../../../jobs/job.ts';
import type { HoldoutEvaluation } from '../../../jobs/evaluate/holdout-types.ts';

export type ScoreWarning = {
  /** Whole sentences. */
  readonly text: string;
  /** Advice that names command-line options. Shown only on the command line. */
  readonly remedy?: string;
  /** True if a column may leak the label: users should leave such a column out. */
  readonly suspectsLeakage?: true;
};

/** Warns if a score is no better than chance, or so good that a column may leak the label. */
function findScoreWarning(
  test: HoldoutEvaluation,
  label: string,
  isUnfinished: boolean,
): ScoreWarning | undefined {
  const { report, harderSplit, overlapRows } = test;
  if (report === undefined) return undefined;
  if (overlapRows !== undefined) {
    const known = `${formatCount(overlapRows)} test rows are also in the training set`;
    const remedy = 'Use --test 20% for a held-out test set.';
    return { text: `${known}, so the score is optimistic.`, remedy };
  }
  const what = label === '' ? 'the label' : `"${label}"`;
  const ofTarget =
    report.kind === 'numbers' &&
    (findSkewWarning(report, what) ?? findExtremeWarning(report, test, what));
  if (ofTarget) return ofTarget;
  if (isUnfinished && isAtBaseline(report))
    return { text: 'The model does not beat the baseline, but its training has not finished.' };
  const imbalance = report.kind === 'classes' && findRareClassWarning(report, test);
  if (imbalance) return imbalance;
  if (isAtBaseline(report)) return explainPoorScore(report, what);
  if (harderSplit !== undefined || !isAlmostPerfect(report)) return undefined;
  return {
    text: `The score is almost perfect, which suggests leakage: a feature may be derived from ${what}.`,
    remedy: 'Find it with perpetuum explain, and exclude it with --drop COLUMN.',
    suspectsLeakage: true,
  };
}

/** A model whose loss is this many times the baseline's has gone wrong. One that has found nothing stays close to it. */
const lossRatioMax = 1.5;

function isFarBelowBaseline(report: Report): boolean {
  if (report.kind === 'numbers') {
    const { loss, r2 } = report;
    return loss ? loss.value > lossRatioMax * loss.baseline : 1 - (r2 ?? 0) > lossRatioMax;
  }
  const { classes, logLoss, accuracy, margin = 0, baseline } = report;
  if (logLoss === undefined) return accuracy + margin < baseline.accuracy;
  const total = sumBy(classes, ({ support }) => support);
  const entropy = sumBy(classes, ({ support: n }) => n && (-n / total) * Math.log(n / total));
  return logLoss > lossRatioMax * entropy;
}

/** Why a model may not beat the baseline. */
function explainPoorScore(report: Report, what: string): ScoreWarning {
  if (report.kind === 'numbers' ? report.r2 === null : report.baseline.accuracy === 1)
    return {
      text: `All test rows have the same value of ${what}, so no model can beat the baseline.`,
    };
  const remedy = 'Compare it with perpetuum train auto.';
  if (isFarBelowBaseline(report)) {
    const causes =
      'it may have overfitted or diverged, or the test rows may differ from the training rows';
    return { text: `The model is far worse than the baseline: ${causes}.`, remedy };
  }
  const causes = `the features may carry no information about ${what}, or none that this model can use`;
  return { text: `The model does not beat the baseline: ${causes}.`, remedy };
}

/** Below this R², an extreme target is named as the cause. */
const usefulR2Min = 0.5;

function findExtremeWarning(
  report: RegressionReport,
  { extremeTarget }: HoldoutEvaluation,
  what: string,
): ScoreWarning | undefined {
  const isPoor = report.loss ? isAtBaseline(report) : (report.r2 ?? 0) < usefulR2Min;
  if (extremeTarget === undefined || !isPoor) return undefined;
  const [from, to] = [report.deciles[0]!.to, report.deciles[9]!.from].map((value) =>
    Number(value.toPrecision(3)),
  );
  const usual = `80% of the test rows are between ${from} and ${to}`;
  return {
    text: `An extreme value dominates the error: ${what} is ${extremeTarget} in some row, while ${usual}. Correct or remove it if it is a mistake.`,
    remedy: 'Otherwise use a robust loss, as in perpetuum train boosting --loss huber.',
  };
}

/** Minimum rows of a class for its recall to be meaningful. */
const rareRowsMin = 10;
/** Minimum area under the ROC curve at which a model ranks rows usefully. */
const usefulAucMin = 0.7;

/** Advice for a model that hardly ever predicts the rarer class of two: few rows reach a probability of one half. */
function findRareClassWarning(
  report: ClassificationReport,
  { folds = 1, operatingPoint }: HoldoutEvaluation,
): ScoreWarning | undefined {
  const [rarer, other] = [...report.classes].sort((a, b) => a.support - b.support);
  if (other === undefined || report.classes.length > 2 || !isNoBetterThanBaseline(report))
    return undefined;
  const { label, support, truePositives, auc } = rarer!;
  const name = `"${printable(label)}"`;
  if (support < rareRowsMin && support < report.rows / 10) {
    const few = `${folds > 1 ? 'The data' : 'The test set'} has only ${formatRowCount(support)} of class ${name}`;
    const text = `${few}, too few to estimate recall.`;
    return folds > 1 ? { text } : { text, remedy: 'Use --cross-validate 5 to test on every row.' };
  }
  if (operatingPoint !== undefined) return undefined;
  if (auc === null || auc < usefulAucMin || 2 * truePositives > support) return undefined;
  const finding = `Recall is low although ROC AUC is ${auc.toFixed(2)}: the probability of ${name} rarely exceeds 50%`;
  const remedy = `Use --cost fn=10,fp=1 --positive ${quoteForShell(printable(label))}`;
  const effect = 'to lower the threshold.';
  return { text: `${finding}.`, remedy: `${remedy} ${effect}` };
}

/** The top decile of the target dominates the loss if it is at least this many times the median. */
const timesMedian = 30;

/** Advice where the squared errors of a few large numbers outweigh all others. */
function findSkewWarning(
  { deciles, loss }: RegressionReport,
  what: string,
): ScoreWarning | undefined {
  const [min, median, large] = [deciles[0]?.from, deciles[4]?.to, deciles[9]?.from];
  if (loss !== undefined || min === undefined || median === undefined || large === undefined) {
    return undefined;
  }
  if (min < 0 || median === 0 || large < timesMedian * median) return undefined;
  const times = formatCount(Number((large / median).toPrecision(1)));
  const finding = `The target is heavily skewed: in 10% of the rows ${what} is at least ${times} times its median, and these rows dominate the squared error`;
  const remedy = 'Try perpetuum train boosting --loss tweedie.';
  return { text: `${finding}.`, remedy };
}

/** Three parts of a warning: why a stricter split scores worse, which rows it tests, and when to rely on it. */
function explainStricterSplit(others: NonNullable<HoldoutEvaluation['harderSplit']>) {
  const column = printable(others.column);
  return others.by === 'time'
    ? [
        `A split by time ("${column}") scores worse than a random split`,
        'On the latest rows',
        'Expect this score on future rows.',
      ]
    : [
        `Rows with the same "${column}" leak the label across a random split`,
        `On unseen values of "${column}"`,
        'Expect this score on new groups.',
      ];
}

/** Warns if a model does worse on a split by time or by group than on a random split. */
function findSplitWarning({ harderSplit }: HoldoutEvaluation): ScoreWarning | undefined {
  if (harderSplit === undefined) return undefined;
  const [reason, which, advice] = explainStricterSplit(harderSplit);
  const text = `${reason}. ${which}: ${formatScoreLine(harderSplit.report)}. ${advice}`;
  return {
    text,
    remedy: `Use --${harderSplit.by} ${quoteForShell(printable(harderSplit.column))} to split this way.`,
  };
}

/** All warnings about the evaluation of a training. */
export function listScoreWarnings({
  test,
  training,
  converged,
  stoppedEarly,
}: Pick<TrainDone, 'test' | 'training' | 'converged' | 'stoppedEarly'>): readonly ScoreWarning[] {
  if (test?.report === undefined) return [];
  const isUnfinished = converged === false || stoppedEarly !== undefined;
  const warning = findScoreWarning(test, training?.label?.name ?? '', isUnfinished);
  return [warning, findSplitWarning(test)].filter((found) => found !== undefined);
}

/** True if the model makes almost no errors, although the baseline makes many. */
function isAlmostPerfect(report: Report): boolean {
  if (report.kind === 'numbers') {
    const { loss, meanAbsoluteError, baseline } = report;
    return loss === undefined && meanAbsoluteError < 0.005 * baseline.meanAbsoluteError;
  }
  return report.accuracy >= 0.995 && report.baseline.accuracy < 0.95;
}

/** True if a model is not better than the baseline. */
export function isAtBaseline(report: Report): boolean {
  if (report.kind === 'numbers') {
    return report.loss ? report.loss.value >= report.loss.baseline : (report.r2 ?? 0) <= 0;
  }
  // Accuracy alone is not enough: a model may rank a rare class well, yet never give it a probability above one half.
  return isNoBetterThanBaseline(report) && (report.auc ?? 0.5) < 0.6;
}
