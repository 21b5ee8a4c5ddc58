// Checks and encodes the arguments of the metric functions. Rows without a true label are left out, as `score` does.
import { configError } from '../../base/errors.ts';
import { formatTruncatedList } from '../../base/lists.ts';
import { choosePositiveClass } from '../../models/metrics/positive-class.ts';
import {
  checkLabel,
  encodeLabels,
  indexLabels,
  isMissing,
  type ClassLabel,
  type Labels,
} from './labels.ts';

/** Options of the classification metrics. */
export type ClassMetricOptions = {
  /** The positive class of two. Default: the label that means yes, such as `true` or `1`; otherwise the rarer class. */
  readonly positive?: ClassLabel;
  /** All classes, in the order of the probability columns, such as `model.classes`. Default: the sorted labels. */
  readonly classes?: readonly ClassLabel[];
};

/** For each row, either a value for the positive class of two, or a value for each class. */
export type ClassScores = ArrayLike<number> | readonly ArrayLike<number>[];

/** The rows that have a true label. @throws ERR_CONFIG if there is none, or if the lists differ in length */
export function listLabelledRows(actual: Labels, predicted: ArrayLike<unknown>): number[] {
  const isList = (list: unknown) => typeof list === 'object' && list !== null && 'length' in list;
  if (!isList(actual)) throw configError('the true values must be a list', actual);
  if (!isList(predicted)) throw configError('the predictions must be a list', predicted);
  if (predicted.length !== actual.length) {
    throw configError(
      `there must be ${actual.length} predictions, one for each true value`,
      predicted.length,
    );
  }
  const rows = Array.from(actual, (_, row) => row).filter((row) => !isMissing(actual[row]));
  if (rows.length === 0) throw configError('there must be a row with a true value', 'none');
  return rows;
}

/** Numbers the classes of `lists`, whose first has the true labels. */
export function encodeClasses(
  lists: readonly Labels[],
  rows: readonly number[],
  options: ClassMetricOptions,
) {
  const selected = lists.map((list) =>
    rows.map((row) => {
      checkLabel(list[row], row, 'class');
      return list[row];
    }),
  );
  const classes = (options.classes ?? indexLabels(selected.flat()).classes).map(String);
  const encode = (labels: Labels, what: string) => {
    const { targets, unknownClasses } = encodeLabels(labels, classes);
    if (unknownClasses.length === 0) return targets;
    const rule = `${what} must be one of the classes ${formatTruncatedList(classes)}`;
    throw configError(rule, unknownClasses[0]);
  };
  const encoded = selected.map((list) => encode(list, 'a label'));
  const counts = classes.map(() => 0);
  for (const index of encoded[0]!) counts[index]! += 1;
  const { positive } = options;
  const wanted =
    positive === undefined
      ? choosePositiveClass(classes, counts)
      : encode([positive], 'positive')[0]!;
  return { classes, wanted, encoded };
}

/** The true classes, and the scores as rows × classes. One value p for a row becomes 1 − p and p. */
export function encodeScores(actual: Labels, scores: ClassScores, options: ClassMetricOptions) {
  const rows = listLabelledRows(actual, scores);
  const { classes, wanted, encoded } = encodeClasses([actual], rows, options);
  const K = classes.length;
  const values = new Float64Array(rows.length * K);
  rows.forEach((row, i) => {
    const score = scores[row]!;
    const pair =
      typeof score === 'number' && (wanted === 0 ? [score, 1 - score] : [1 - score, score]);
    const all = pair || Array.from((score ?? []) as ArrayLike<number>);
    if (all.length !== K) {
      const rule = `row ${row} must have a score for each of the ${K} classes; name all classes with the option classes`;
      throw configError(rule, score);
    }
    if (!all.every(Number.isFinite))
      throw configError(`the scores of row ${row} must be finite numbers`, score);
    values.set(all, i * K);
  });
  return { classes, wanted, truth: encoded[0]!, values };
}
