// `classificationReport`: the library's report, and scikit-learn's table and dictionary.
import { configError } from '../../../base/errors.ts';
import { maxBy, sumBy } from '../../../base/lists.ts';
import type { LabelList } from '../inputs/labels.ts';
import { averageTerms, reportClasses, type AverageOptions, zeroDivisionType } from './averages.ts';
import { encodePredictions, resolveClassOptions } from './inputs.ts';
import type { ClassificationReport } from '../../../models/metrics/report.ts';

/** Options of `classificationReport`. */
export type ClassificationReportOptions = Omit<AverageOptions, 'average'> & {
  /** Decimals in the printed table. Default: 2. */
  readonly digits?: number;
  /** Names of the classes in the table and the dictionary, in their order. */
  readonly targetNames?: readonly string[];
  /** Returns scikit-learn's dictionary: `accuracy`, and scores for each class, `'macro avg'` and `'weighted avg'`. */
  readonly outputDict?: boolean;
};

type Scores = Readonly<Record<'precision' | 'recall' | 'f1-score' | 'support', number>>;
type Line = readonly [name: string, scores: Scores];

/** A line for each class, and their two averages. */
function listLines(
  classes: ClassificationReport['classes'],
  { targetNames, zeroDivision }: ClassificationReportOptions,
): Line[] {
  if (targetNames && targetNames.length !== classes.length)
    throw configError(
      `targetNames must have ${classes.length} names, one for each class`,
      targetNames.length,
    );
  const undefinedScore = typeof zeroDivision === 'number' ? zeroDivision : 0;
  const summarize = (entries: typeof classes, isWeighted = false): Scores => {
    const average = (rate: 'precision' | 'recall' | 'f1') =>
      averageTerms(
        entries
          .map((entry) => ({
            value: entry[rate] ?? undefinedScore,
            weight: isWeighted ? entry.support : 1,
          }))
          .filter(({ value }) => !Number.isNaN(value)),
      );
    return {
      precision: average('precision'),
      recall: average('recall'),
      'f1-score': average('f1'),
      support: sumBy(entries, ({ support }) => support),
    };
  };
  return [
    ...classes.map((entry, k): Line => [
      String(targetNames?.[k] ?? entry.label),
      summarize([entry]),
    ]),
    ['macro avg', summarize(classes)],
    ['weighted avg', summarize(classes, true)],
  ];
}

function formatLines(lines: readonly Line[], accuracy: number, digits = 2): string {
  const width = maxBy(lines, ([name]) => name.length);
  const table = [
    ['', ...Object.keys(lines[0]![1])],
    ...lines.map(([name, { support, ...rates }]) => [
      name,
      ...Object.values(rates).map((rate) => rate.toFixed(digits)),
      String(Number(support.toFixed(digits))),
    ]),
    ['accuracy', '', '', accuracy.toFixed(digits)],
  ];
  return table
    .map((cells) => cells.map((cell, j) => cell.padStart(j ? 10 : width)).join(' '))
    .join('\n');
}

/**
 * Accuracy, the confusion matrix, and precision, recall and F1 of each class. `String(report)` is a table, which
 * `console.log` also prints if `digits` or `targetNames` is given.
 * @example const report = classificationReport(yTest, await model.predict(XTest));
 */
export function classificationReport(
  actual: LabelList,
  predicted: LabelList,
  options: ClassificationReportOptions & { readonly outputDict: true },
): { readonly accuracy: number } & Readonly<Record<string, Scores>>;
export function classificationReport(
  actual: LabelList,
  predicted: LabelList,
  options?: ClassificationReportOptions,
): ClassificationReport;
export function classificationReport(
  actual: LabelList,
  predicted: LabelList,
  given: ClassificationReportOptions = {},
): object {
  const options = resolveClassOptions('classificationReport', given, {
    digits: 'number',
    targetNames: true,
    outputDict: 'boolean',
    zeroDivision: zeroDivisionType,
  });
  const rows = encodePredictions(actual, predicted, options);
  const report = reportClasses(rows);
  const { accuracy, classes } = report;
  const lines = listLines(classes.slice(0, rows.listed), options);
  if (options.outputDict) return { ...Object.fromEntries(lines), accuracy };
  const format = { value: () => formatLines(lines, accuracy, options.digits) };
  if ((options.digits ?? options.targetNames) === undefined)
    return Object.defineProperty(report, 'toString', format);
  return Object.defineProperties(
    { ...report },
    { toString: format, [Symbol.for('nodejs.util.inspect.custom')]: format },
  );
}
