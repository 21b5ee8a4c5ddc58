// The sentences of an evaluation, for terminals and pages.
import { dayText } from '../../base/day-text.ts';
import { printable } from '../../base/printable.ts';
import type { Costs } from './operating-point.ts';
import type { ClassReport, Decile, NumberReport, OneClass, Report } from './report.ts';
import { lossWords } from './loss-report.ts';

export const percent = (share: number | null) =>
  share === null ? '-' : `${(100 * share).toFixed(1)} %`;
/** Formats 4000 as `4,000`. Intl would take 10 ms to load. */
export const countText = (count: number) => String(count).replace(/\B(?=(\d{3})+$)/g, ',');
/** Three significant digits, or more if needed to tell apart numbers that differ by `step`: 42.013 and 42.028. */
export function short(value: number, step = Infinity): string {
  const places = Math.floor(Math.log10(Math.abs(value))) - Math.floor(Math.log10(step)) + 1;
  return String(Number(value.toPrecision(Math.min(15, Math.max(3, places)))));
}

/** Formats a true value with enough digits to tell it from the other values of the report. */
const trueText = (value: number, { guess, dated }: Pick<NumberReport, 'guess' | 'dated'>) =>
  dated ? dayText(value) : short(value, guess.rmse / 30 || Infinity);

/** The range of a decile's true values: `18 to 18.4`. */
function rangeText({ from, to }: Decile, report: Pick<NumberReport, 'guess' | 'dated'>): string {
  const ends = from === to ? [from] : [from, to];
  return ends.map((end) => trueText(end, report)).join(' to ');
}

export const rowsText = (rows: number) => `${countText(rows)} ${rows === 1 ? 'row' : 'rows'}`;

/** Undefined if the model knows all classes of the rows. */
export const unknownText = ({ unknown }: Pick<ClassReport, 'unknown'>): string | undefined =>
  unknown === 0
    ? undefined
    : `Counted as wrong: ${rowsText(unknown)} of a class that the model does not know.`;

const labelMax = 16;
/** Labels in tables; long ones are cut. */
export function nameOf({ label }: Pick<OneClass, 'label'>): string {
  const text = printable(label);
  return text.length > labelMax ? `${text.slice(0, labelMax - 1)}…` : text;
}

/** Precision and recall of the class of interest, as a sentence. */
export function findsText(report: ClassReport): string | undefined {
  const wanted = report.classes.find(({ label }) => label === report.wanted);
  if (wanted === undefined || wanted.rows === 0) return undefined;
  const { rows, said, right } = wanted;
  const name = `"${nameOf(wanted)}"`;
  const found = `Finds ${countText(right)} of ${countText(rows)} ${name} (${percent(right / rows)})`;
  if (said === 0) return `${found}: it never says so.`;
  return `${found}; of ${countText(said)} that it calls ${name}, ${countText(right)} are.`;
}

/** The cost of a model's mistakes, compared with the cost of the cheaper constant answer. */
export function costText(report: ClassReport, { missed, falseAlarm }: Costs): string | undefined {
  const wanted = report.classes.find(({ label }) => label === report.wanted);
  if (wanted === undefined) return undefined;
  const { rows, said, right } = wanted;
  const cost = missed * (rows - right) + falseAlarm * (said - right);
  const [never, always] = [missed * rows, falseAlarm * (report.rows - rows)];
  const guess = `${always < never ? 'always' : 'never'} saying "${nameOf(wanted)}"`;
  return `Its mistakes cost ${short(cost)}; ${guess} would cost ${short(Math.min(never, always))}.`;
}

/** Interval coverage is reported as too low if it misses its target by more than this many standard deviations. */
const chanceDeviations = 4;

/** The share of the rows that lies in the intervals of a model, as a sentence. */
export function intervalText({ interval, rows }: NumberReport): string | undefined {
  if (interval === undefined) return undefined;
  const { percent: asked, inside, meanWidth } = interval;
  const found = `${countText(inside)} of ${rowsText(rows)} (${percent(inside / rows)})`;
  const share = asked / 100;
  const isTooFew = inside < rows * share - chanceDeviations * Math.sqrt(rows * share * (1 - share));
  const doubt = isTooFew
    ? ' That is too few: these rows may differ from those of the training.'
    : '';
  return `Intervals for ${asked} % hold ${found}, ${short(meanWidth)} wide on average.${doubt}`;
}

/** Joins a number to its sign and unit with non-breaking spaces, for pages. */
export const unbroken = (text: string) => text.replace(/(?<=[±×]) | (?=%)/g, '\u00a0');

/** A score's margin of error, in brackets. Empty for records of earlier versions, which have none. */
const marginText = (margin: number | undefined, text: (margin: number) => string) =>
  margin === undefined ? '' : ` (± ${text(margin)})`;

/** The main metric of the model, and of a trivial guess. `which`: a description of the rows, such as "held back". */
export function headline(report: Report, which = ''): readonly [found: string, guess: string] {
  const rows = `${rowsText(report.rows)}${which === '' ? '' : ` ${which}`}`;
  if (report.kind === 'numbers') {
    const { meanAbsoluteError, margin, guess, loss, dated } = report;
    const size = (x: number) => String(Number(x.toPrecision(2)));
    if (loss !== undefined) {
      const value = `${short(loss.value)}${marginText(loss.margin, size)}`;
      return [
        `${lossWords[loss.name]} ${value} for ${rows}`,
        `of a plain guess: ${short(loss.guess)}`,
      ];
    }
    return [
      `Off by ${short(meanAbsoluteError)}${marginText(margin, size)}${dated ? ' days' : ''} on average for ${rows}`,
      `always saying ${trueText(guess.value, report)}: by ${short(guess.meanAbsoluteError)}`,
    ];
  }
  const { accuracy, margin, guess } = report;
  return [
    `Right for ${percent(accuracy)}${marginText(margin, percent)} of ${rows}`,
    `always saying "${nameOf(guess)}": ${percent(guess.accuracy)}`,
  ];
}

const scoreNames = [
  ['auc', 'area under the ROC curve'],
  ['averagePrecision', 'average precision'],
  ['logLoss', 'log loss'],
  ['brier', 'Brier score'],
] as const;

/** `area under the ROC curve 0.913, log loss 0.412` */
export const scoresText = (report: ClassReport): string =>
  scoreNames
    .flatMap(([name, words]) => {
      const value = report[name];
      return value === undefined ? [] : [`${words} ${value.toFixed(3)}`];
    })
    .join(', ');

/** `Root mean squared error 3.21, r2 0.871.` */
export const squaresText = ({ rmse, r2 }: NumberReport): string =>
  `Root mean squared error ${short(rmse)}${r2 === null ? '' : `, r2 ${r2.toFixed(3)}`}.`;

/** Table rows for each decile of the true values: range, rows, mean absolute error, and bias. */
export const errorRows = (report: NumberReport): readonly (readonly string[])[] =>
  report.deciles.map((decile) => [
    rangeText(decile, report),
    countText(decile.rows),
    short(decile.meanAbsoluteError),
    `${short(Math.abs(decile.meanError))} ${decile.meanError < 0 ? 'low' : 'high'}`,
  ]);
