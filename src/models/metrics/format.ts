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
  String(Math.round(count)).replace(/\B(?=(\d{3})+$)/g, ',');
/** Three significant digits, or more if needed to tell apart numbers that differ by `step`: 42.013 and 42.028. */
export function formatSignificant(value: number, step = Infinity): string {
  const digits = Math.floor(Math.log10(Math.abs(value))) - Math.floor(Math.log10(step)) + 1;
  return String(Number(value.toPrecision(Math.min(15, Math.max(3, digits)))));
}

/** Formats a true value with enough digits to tell it from the other values of the report. */
const formatTrueValue = (
  value: number,
  { guess, dated }: Pick<RegressionReport, 'guess' | 'dated'>,
) => (dated ? formatDay(value) : formatSignificant(value, guess.rmse / 30 || Infinity));

/** The range of a decile's true values: `18 to 18.4`. */
function formatDecileRange(
  { from, to }: Decile,
  report: Pick<RegressionReport, 'guess' | 'dated'>,
): string {
  const ends = from === to ? [from] : [from, to];
  return ends.map((end) => formatTrueValue(end, report)).join(' to ');
}

export const formatRowCount = (rows: number) =>
  `${formatCount(rows)} ${rows === 1 ? 'row' : 'rows'}`;

/** Undefined if the model knows all classes of the rows. */
export const describeUnknownClasses = ({
  unknown,
}: Pick<ClassificationReport, 'unknown'>): string | undefined =>
  unknown === 0
    ? undefined
    : `Counted as errors: ${formatRowCount(unknown)} of a class that is not in the training set.`;

const labelMax = 16;
/** Labels in tables; long ones are cut. */
export function formatClassLabel({ label }: Pick<ClassMetrics, 'label'>): string {
  const text = printable(label);
  return text.length > labelMax ? `${text.slice(0, labelMax - 1)}…` : text;
}

/** Precision and recall of the positive class. */
export function describePrecisionRecall(report: ClassificationReport): string | undefined {
  const positive = report.classes.find(({ label }) => label === report.wanted);
  if (positive === undefined || positive.rows === 0) return undefined;
  const { rows, said, right } = positive;
  const name = `"${formatClassLabel(positive)}"`;
  if (said === 0) return `Recall ${formatShare(0)}: ${name} is never predicted`;
  return `Precision ${formatShare(right / said)}, recall ${formatShare(right / rows)} for ${name}`;
}

/** The misclassification cost, with the cheaper constant prediction as its baseline. */
export function describeCost(
  report: ClassificationReport,
  { missed, falseAlarm }: Costs,
): string | undefined {
  const positive = report.classes.find(({ label }) => label === report.wanted);
  if (positive === undefined) return undefined;
  const { rows, said, right } = positive;
  const cost = missed * (rows - right) + falseAlarm * (said - right);
  const [never, always] = [missed * rows, falseAlarm * (report.rows - rows)];
  const rule = `${always < never ? 'always' : 'never'} predict "${formatClassLabel(positive)}"`;
  return `Misclassification cost ${formatSignificant(cost)} (baseline ${formatSignificant(Math.min(never, always))}: ${rule})`;
}

/** Interval coverage is reported as too low if it misses its target by more than this many standard deviations. */
const deviationsMax = 4;

/** Coverage and width of a model's prediction intervals. */
export function describeCoverage({ interval, rows }: RegressionReport): string | undefined {
  if (interval === undefined) return undefined;
  const { percent: target, inside, meanWidth } = interval;
  const share = target / 100;
  const isTooFew = inside < rows * share - deviationsMax * Math.sqrt(rows * share * (1 - share));
  const warning = isTooFew
    ? ' Coverage is too low: these rows may be distributed differently from the training set.'
    : '';
  return `${target}% prediction intervals: coverage ${formatShare(inside / rows)}, mean width ${formatSignificant(meanWidth)}.${warning}`;
}

/** Joins a number to its sign with non-breaking spaces, for pages. */
export const withNoBreakSpaces = (text: string) => text.replace(/(?<=[±×]) /g, '\u00a0');

/** Half the 95% confidence interval. Empty for records of earlier versions, which have none. */
const formatMargin = (margin: number | undefined, text: (margin: number) => string) =>
  margin === undefined ? '' : ` ± ${text(margin)}`;

/** The primary metric with its confidence interval, and the baseline's score. */
export function formatPrimaryMetric(report: Report): readonly [model: string, baseline: string] {
  if (report.kind === 'classes') {
    const { accuracy, margin, guess } = report;
    const points = formatMargin(margin, (share) => (100 * share).toFixed(1));
    return [`Accuracy ${formatShare(accuracy)}${points}`, formatShare(guess.accuracy)];
  }
  const { meanAbsoluteError, margin, guess, loss, dated } = report;
  const size = (x: number) => String(Number(x.toPrecision(2)));
  if (loss !== undefined) {
    const value = `${formatSignificant(loss.value)}${formatMargin(loss.margin, size)}`;
    return [`${lossLabels[loss.name]} ${value}`, formatSignificant(loss.guess)];
  }
  return [
    `MAE ${formatSignificant(meanAbsoluteError)}${formatMargin(margin, size)}${dated ? ' days' : ''}`,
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
  if (report.kind === 'classes') return `always predict "${formatClassLabel(report.guess)}"`;
  if (report.loss !== undefined) return 'predict a constant';
  return `always predict ${formatTrueValue(report.guess.value, report)}`;
}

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
