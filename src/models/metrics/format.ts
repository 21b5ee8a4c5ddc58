// The sentences of an evaluation, for terminals and pages.
import { formatDay } from '../../base/format-day.ts';
import { printable } from '../../base/printable.ts';
import type { Costs } from './operating-point.ts';
import type { ClassReport, Decile, NumberReport, ClassMetrics, Report } from './report.ts';
import { lossLabels } from './loss-report.ts';

export const formatShare = (share: number | null) =>
  share === null ? '-' : `${(100 * share).toFixed(1)} %`;
/** Formats 4000 as `4,000`. Intl would take 10 ms to load. */
export const formatCount = (count: number) => String(count).replace(/\B(?=(\d{3})+$)/g, ',');
/** Three significant digits, or more if needed to tell apart numbers that differ by `step`: 42.013 and 42.028. */
export function formatSignificant(value: number, step = Infinity): string {
  const digits = Math.floor(Math.log10(Math.abs(value))) - Math.floor(Math.log10(step)) + 1;
  return String(Number(value.toPrecision(Math.min(15, Math.max(3, digits)))));
}

/** Formats a true value with enough digits to tell it from the other values of the report. */
const formatTrueValue = (value: number, { guess, dated }: Pick<NumberReport, 'guess' | 'dated'>) =>
  dated ? formatDay(value) : formatSignificant(value, guess.rmse / 30 || Infinity);

/** The range of a decile's true values: `18 to 18.4`. */
function formatDecileRange(
  { from, to }: Decile,
  report: Pick<NumberReport, 'guess' | 'dated'>,
): string {
  const ends = from === to ? [from] : [from, to];
  return ends.map((end) => formatTrueValue(end, report)).join(' to ');
}

export const formatRowCount = (rows: number) =>
  `${formatCount(rows)} ${rows === 1 ? 'row' : 'rows'}`;

/** Undefined if the model knows all classes of the rows. */
export const describeUnknownClasses = ({
  unknown,
}: Pick<ClassReport, 'unknown'>): string | undefined =>
  unknown === 0
    ? undefined
    : `Counted as wrong: ${formatRowCount(unknown)} of a class that the model does not know.`;

const labelMax = 16;
/** Labels in tables; long ones are cut. */
export function formatClassLabel({ label }: Pick<ClassMetrics, 'label'>): string {
  const text = printable(label);
  return text.length > labelMax ? `${text.slice(0, labelMax - 1)}…` : text;
}

/** Precision and recall of the positive class, as a sentence. */
export function describePrecisionRecall(report: ClassReport): string | undefined {
  const positive = report.classes.find(({ label }) => label === report.wanted);
  if (positive === undefined || positive.rows === 0) return undefined;
  const { rows, said, right } = positive;
  const name = `"${formatClassLabel(positive)}"`;
  const text = `Finds ${formatCount(right)} of ${formatCount(rows)} ${name} (${formatShare(right / rows)})`;
  if (said === 0) return `${text}: it never says so.`;
  return `${text}; of ${formatCount(said)} that it calls ${name}, ${formatCount(right)} are.`;
}

/** The cost of a model's mistakes, compared with the cost of the cheaper constant answer. */
export function describeCost(
  report: ClassReport,
  { missed, falseAlarm }: Costs,
): string | undefined {
  const positive = report.classes.find(({ label }) => label === report.wanted);
  if (positive === undefined) return undefined;
  const { rows, said, right } = positive;
  const cost = missed * (rows - right) + falseAlarm * (said - right);
  const [never, always] = [missed * rows, falseAlarm * (report.rows - rows)];
  const baseline = `${always < never ? 'always' : 'never'} saying "${formatClassLabel(positive)}"`;
  return `Its mistakes cost ${formatSignificant(cost)}; ${baseline} would cost ${formatSignificant(Math.min(never, always))}.`;
}

/** Interval coverage is reported as too low if it misses its target by more than this many standard deviations. */
const deviationsMax = 4;

/** The share of the rows that lies in the intervals of a model, as a sentence. */
export function describeCoverage({ interval, rows }: NumberReport): string | undefined {
  if (interval === undefined) return undefined;
  const { percent: target, inside, meanWidth } = interval;
  const text = `${formatCount(inside)} of ${formatRowCount(rows)} (${formatShare(inside / rows)})`;
  const share = target / 100;
  const isTooFew = inside < rows * share - deviationsMax * Math.sqrt(rows * share * (1 - share));
  const warning = isTooFew
    ? ' That is too few: these rows may differ from those of the training.'
    : '';
  return `Intervals for ${target} % hold ${text}, ${formatSignificant(meanWidth)} wide on average.${warning}`;
}

/** Joins a number to its sign and unit with non-breaking spaces, for pages. */
export const withNoBreakSpaces = (text: string) => text.replace(/(?<=[±×]) | (?=%)/g, '\u00a0');

/** A score's margin of error, in brackets. Empty for records of earlier versions, which have none. */
const formatMargin = (margin: number | undefined, text: (margin: number) => string) =>
  margin === undefined ? '' : ` (± ${text(margin)})`;

/** The main metric of the model, and of a trivial baseline. `which`: a description of the rows, such as "held back". */
export function formatHeadline(
  report: Report,
  which = '',
): readonly [found: string, guess: string] {
  const rows = `${formatRowCount(report.rows)}${which === '' ? '' : ` ${which}`}`;
  if (report.kind === 'numbers') {
    const { meanAbsoluteError, margin, guess, loss, dated } = report;
    const size = (x: number) => String(Number(x.toPrecision(2)));
    if (loss !== undefined) {
      const value = `${formatSignificant(loss.value)}${formatMargin(loss.margin, size)}`;
      return [
        `${lossLabels[loss.name]} ${value} for ${rows}`,
        `of a plain guess: ${formatSignificant(loss.guess)}`,
      ];
    }
    return [
      `Off by ${formatSignificant(meanAbsoluteError)}${formatMargin(margin, size)}${dated ? ' days' : ''} on average for ${rows}`,
      `always saying ${formatTrueValue(guess.value, report)}: by ${formatSignificant(guess.meanAbsoluteError)}`,
    ];
  }
  const { accuracy, margin, guess } = report;
  return [
    `Right for ${formatShare(accuracy)}${formatMargin(margin, formatShare)} of ${rows}`,
    `always saying "${formatClassLabel(guess)}": ${formatShare(guess.accuracy)}`,
  ];
}

const scoreNames = [
  ['auc', 'area under the ROC curve'],
  ['averagePrecision', 'average precision'],
  ['logLoss', 'log loss'],
  ['brier', 'Brier score'],
] as const;

/** `area under the ROC curve 0.913, log loss 0.412` */
export const formatClassScores = (report: ClassReport): string =>
  scoreNames
    .flatMap(([name, words]) => {
      const value = report[name];
      return value === undefined ? [] : [`${words} ${value.toFixed(3)}`];
    })
    .join(', ');

/** `Root mean squared error 3.21, r2 0.871.` */
export const describeRmse = ({ rmse, r2 }: NumberReport): string =>
  `Root mean squared error ${formatSignificant(rmse)}${r2 === null ? '' : `, r2 ${r2.toFixed(3)}`}.`;

/** Table rows for each decile of the true values: range, rows, mean absolute error, and bias. */
export const formatDecileRows = (report: NumberReport): readonly (readonly string[])[] =>
  report.deciles.map((decile) => [
    formatDecileRange(decile, report),
    formatCount(decile.rows),
    formatSignificant(decile.meanAbsoluteError),
    `${formatSignificant(Math.abs(decile.meanError))} ${decile.meanError < 0 ? 'low' : 'high'}`,
  ]);
