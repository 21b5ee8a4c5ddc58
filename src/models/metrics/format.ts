// The sentences of an evaluation, for terminals and pages.
import { formatDay } from '../../base/format-day.ts';
import { printable } from '../../base/printable.ts';
import type { Costs } from './operating-point.ts';
import type {
  ClassificationReport,
  Decile,
  RegressionReport,
  ClassMetrics,
  Report,
} from './report.ts';
import { lossLabels } from './loss-report.ts';

export const formatShare = (share: number | null) =>
  share === null ? '-' : `${(100 * share).toFixed(1)}%`;
/** Formats 4000 as `4,000`, and rounds a weighted count. Intl would take 10 ms to load. */
export const formatCount = (count: number) =>
  String(Math.round(count)).replace(/\B(?=(\d{3}){1,6}$)/g, ',');
/** Three significant digits, or more if needed to tell apart numbers that differ by `step`: 42.013 and 42.028. */
export function formatSignificant(value: number, step = Infinity): string {
  const digits = Math.floor(Math.log10(Math.abs(value))) - Math.floor(Math.log10(step)) + 1;
  return String(Number(value.toPrecision(Math.min(15, Math.max(3, digits)))));
}

/** Formats a true value with enough digits to tell it from the other values of the report. */
const formatTrueValue = (
  value: number,
  { baseline, isDate }: Pick<RegressionReport, 'baseline' | 'isDate'>,
) => (isDate ? formatDay(value) : formatSignificant(value, baseline.rmse / 30 || Infinity));

/** The range of a decile's true values: `18 to 18.4`. */
function formatDecileRange(
  { from, to }: Decile,
  report: Pick<RegressionReport, 'baseline' | 'isDate'>,
): string {
  const ends = from === to ? [from] : [from, to];
  return ends.map((end) => formatTrueValue(end, report)).join(' to ');
}

export const formatRowCount = (rows: number) =>
  `${formatCount(rows)} ${rows === 1 ? 'row' : 'rows'}`;

/** Undefined if the model knows all classes of the rows. */
export const describeUnknownClasses = ({
  unknownClassRows,
}: Pick<ClassificationReport, 'unknownClassRows'>): string | undefined =>
  unknownClassRows === 0
    ? undefined
    : `Counted as errors: ${formatRowCount(unknownClassRows)} of a class that is not in the training set.`;

const labelMax = 16;
/** Labels in tables; long ones are cut. */
export function formatClassLabel({ label }: Pick<ClassMetrics, 'label'>): string {
  const text = printable(label);
  return text.length > labelMax ? `${text.slice(0, labelMax - 1)}…` : text;
}

/** Precision and recall of the positive class. */
export function describePrecisionRecall(report: ClassificationReport): string | undefined {
  const positive = report.classes.find(({ label }) => label === report.positiveClass);
  if (positive === undefined || positive.support === 0) return undefined;
  const { support, predicted: said, truePositives } = positive;
  const name = `"${formatClassLabel(positive)}"`;
  if (said === 0) return `Recall ${formatShare(0)}: ${name} is never predicted`;
  return `Precision ${formatShare(truePositives / said)}, recall ${formatShare(truePositives / support)} for ${name}`;
}

/** The misclassification cost, with the cheaper constant prediction as its baseline. */
export function describeCost(
  report: ClassificationReport,
  { missed, falseAlarm }: Costs,
): string | undefined {
  const positive = report.classes.find(({ label }) => label === report.positiveClass);
  if (positive === undefined) return undefined;
  const { support, predicted, truePositives } = positive;
  const cost = missed * (support - truePositives) + falseAlarm * (predicted - truePositives);
  const [never, always] = [missed * support, falseAlarm * (report.rows - support)];
  const rule = `${always < never ? 'always' : 'never'} predict "${formatClassLabel(positive)}"`;
  return `Misclassification cost ${formatSignificant(cost)} (baseline ${formatSignificant(Math.min(never, always))}: ${rule})`;
}

/** Interval coverage is reported as too low if it misses its target by more than this many standard deviations. */
const deviationsMax = 4;

/** Coverage and width of a model's prediction intervals. */
export function describeCoverage({ interval, rows }: RegressionReport): string | undefined {
  if (interval === undefined) return undefined;
  const { percent: target, covered, meanWidth } = interval;
  const share = target / 100;
  const isTooFew = covered < rows * share - deviationsMax * Math.sqrt(rows * share * (1 - share));
  const warning = isTooFew
    ? ' Coverage is too low: these rows may be distributed differently from the training set.'
    : '';
  return `${target}% prediction intervals: coverage ${formatShare(covered / rows)}, mean width ${formatSignificant(meanWidth)}.${warning}`;
}

/** Joins a number to its sign with non-breaking spaces, for pages. */
export const withNoBreakSpaces = (text: string) => text.replace(/(?<=[±×]) /g, '\u00a0');

/** Half the 95% confidence interval. Empty for records of earlier versions, which have none. */
const formatMargin = (margin: number | undefined, text: (margin: number) => string) =>
  margin === undefined ? '' : ` ± ${text(margin)}`;

/** The primary metric with its confidence interval, and the baseline's score. */
export function formatPrimaryMetric(report: Report): readonly [model: string, baseline: string] {
  if (report.kind === 'classes') {
    const { accuracy, margin, baseline: guess } = report;
    const points = formatMargin(margin, (share) => (100 * share).toFixed(1));
    return [`Accuracy ${formatShare(accuracy)}${points}`, formatShare(guess.accuracy)];
  }
  const { meanAbsoluteError, margin, baseline: guess, loss, isDate } = report;
  const size = (x: number) => String(Number(x.toPrecision(2)));
  if (loss !== undefined) {
    const value = `${formatSignificant(loss.value)}${formatMargin(loss.margin, size)}`;
    return [`${lossLabels[loss.name]} ${value}`, formatSignificant(loss.baseline)];
  }
  return [
    `MAE ${formatSignificant(meanAbsoluteError)}${formatMargin(margin, size)}${isDate ? ' days' : ''}`,
    formatSignificant(guess.meanAbsoluteError),
  ];
}

/** `Accuracy 80.0% ± 4.2 (baseline 74.5%)` */
export function formatScoreLine(report: Report): string {
  const [model, baseline] = formatPrimaryMetric(report);
  return `${model} (baseline ${baseline})`;
}

/** What the baseline predicts: `always predict "no"`. */
export function describeBaseline(report: Report): string {
  if (report.kind === 'classes') return `always predict "${formatClassLabel(report.baseline)}"`;
  if (report.loss !== undefined) return 'predict a constant';
  return `always predict ${formatTrueValue(report.baseline.value, report)}`;
}

/** Which rows a training was scored on, for `formatHeadline`. */
export const describeTestRows = ({
  source,
  folds = 1,
}: {
  readonly source?: string;
  readonly folds?: number | undefined;
}): string => (source === 'files' || folds === 1 ? 'of the test set' : 'in cross-validation');

/** The two lines that head a page: the model's score, and the baseline's. `which` follows the row count: "of a.csv". */
export function formatHeadline(
  report: Report,
  which = '',
): readonly [model: string, baseline: string] {
  const [model, baseline] = formatPrimaryMetric(report);
  return [
    `${model} on ${formatRowCount(report.rows)}${which === '' ? '' : ` ${which}`}`,
    `baseline ${baseline} (${describeBaseline(report)})`,
  ];
}

const scoreNames = [
  ['auc', 'ROC AUC'],
  ['averagePrecision', 'average precision'],
  ['logLoss', 'log loss'],
  ['brier', 'Brier score'],
] as const;

/** `ROC AUC 0.913, log loss 0.412` */
export const formatClassScores = (report: ClassificationReport): string =>
  scoreNames
    .flatMap(([name, words]) => {
      const value = report[name];
      return value === undefined ? [] : [`${words} ${value.toFixed(3)}`];
    })
    .join(', ');

/** `RMSE 3.21, R² 0.871` */
export const describeRmse = ({ rmse, r2 }: RegressionReport): string =>
  `RMSE ${formatSignificant(rmse)}${r2 === null ? '' : `, R² ${r2.toFixed(3)}`}`;

/** Table rows for each decile of the true values: range, rows, mean absolute error, and bias. */
export const formatDecileRows = (report: RegressionReport): readonly (readonly string[])[] =>
  report.deciles.map((decile) => [
    formatDecileRange(decile, report),
    formatCount(decile.rows),
    formatSignificant(decile.meanAbsoluteError),
    `${decile.meanError < 0 ? '' : '+'}${formatSignificant(decile.meanError)}`,
  ]);
