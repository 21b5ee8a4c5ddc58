// Checks and encodes the arguments of the metric functions. Rows without a true label are left out, as `score` does.
import { configError } from '../../../base/errors.ts';
import { formatTruncatedList, upTo } from '../../../base/lists.ts';
import { toNumber } from '../../../data/cells/values.ts';
import { findYesClass } from '../../../models/metrics/positive-class.ts';
import {
  appendLabels,
  checkLabel,
  encodeLabels,
  indexLabels,
  isMissing,
  type ClassLabel,
  type Labels,
  type LabelList,
} from '../inputs/labels.ts';
import {
  resolveOptions,
  warnOnce,
  type KeyTree,
  type OptionKeys,
} from '../options/resolve-options.ts';
import { parseWeights, requirePositiveWeight, type WeightList } from '../inputs/row-values.ts';

/** Options of all metric functions. */
export type MetricOptions = {
  /** A weight for each row. A row of weight 2 counts as two rows. */
  readonly sampleWeight?: WeightList;
};

/** Options of the classification metrics. */
export type ClassMetricOptions = MetricOptions & {
  /**
   * The positive class of two. The default is scikit-learn's: 1 or `true` for precision, recall, F1 and average
   * precision, and otherwise the greater label.
   */
  readonly positive?: ClassLabel;
  /** The classes, in the order of the probability columns, such as `model.classes`. Default: the sorted labels. */
  readonly classes?: readonly ClassLabel[];
  /** Alias of `positive`. */
  readonly posLabel?: ClassLabel;
  /** Like `classes`, but probability columns are in the order of the sorted labels. */
  readonly labels?: readonly ClassLabel[];
};

/** For each row, either a value for the positive class of two, or a value for each class. */
export type ClassScores = ArrayLike<number> | readonly ArrayLike<number>[];

export function resolveMetricOptions(caller: string, options: MetricOptions): MetricOptions {
  const { sampleWeight } = resolveOptions(caller, options, { sampleWeight: true });
  return sampleWeight === undefined ? {} : { sampleWeight };
}

/** `more`: the keys of the caller's further options. */
export function resolveClassOptions<Options extends ClassMetricOptions>(
  caller: string,
  options: Options,
  more: KeyTree = {},
): Options {
  const aliases = { posLabel: 'positive', labels: 'classes' } as const;
  const keys: OptionKeys<ClassMetricOptions, keyof typeof aliases> = {
    sampleWeight: true,
    positive: true,
    classes: true,
  };
  return resolveOptions(
    caller,
    options as ClassMetricOptions,
    { ...keys, ...more },
    aliases,
  ) as Options;
}

/** The rows that have a true label, and their weights. @throws ERR_CONFIG if there is none, or if the lists differ in length */
export function listLabelledRows(
  actual: Labels,
  predicted: ArrayLike<unknown>,
  { sampleWeight, classes = [] }: ClassMetricOptions,
) {
  const isList = (list: unknown) => typeof list === 'object' && list !== null && 'length' in list;
  if (!isList(actual)) throw configError('the true values must be a list', actual);
  if (!isList(predicted)) throw configError('the predictions must be a list', predicted);
  if (!isList(classes)) throw configError('classes must be a list', classes);
  if (predicted.length !== actual.length) {
    throw configError(
      `there must be ${actual.length} predictions, one for each true value`,
      predicted.length,
    );
  }
  // "NA" is a class like any other if it is predicted or listed.
  const names = new Set<unknown>(
    [...classes, ...Array.from(predicted)].filter((label) => typeof label === 'string'),
  );
  const rows = upTo(actual.length).filter(
    (row) => names.has(actual[row]) || !isMissing(actual[row]),
  );
  if (rows.length === 0) throw configError('there must be a row with a true value', 'none');
  if (sampleWeight === undefined || sampleWeight === null) return { rows, weights: undefined };
  if (!isList(sampleWeight) || sampleWeight.length !== actual.length) {
    throw configError(`sampleWeight must be a list of ${actual.length} numbers`, sampleWeight);
  }
  const all = parseWeights(sampleWeight);
  return { rows, weights: requirePositiveWeight(Float64Array.from(rows, (row) => all[row]!)) };
}

function selectLabels(list: Labels, rows: readonly number[]) {
  return rows.map((row) => {
    checkLabel(list[row], row, 'class');
    return list[row];
  });
}

/** @throws ERR_CONFIG for a label that is none of the classes */
function encodeKnown(labels: Labels, classes: readonly string[], what: string): Int32Array {
  const { targets, unknownClasses } = encodeLabels(labels, classes);
  if (unknownClasses.length === 0) return targets;
  throw configError(
    `${what} must be one of the classes ${formatTruncatedList(classes)}`,
    unknownClasses[0],
  );
}

const complements = new Map<string, ClassLabel>(
  Object.entries({ 0: 1, 1: 0, false: true, true: false, no: 'yes', yes: 'no' }),
);

/** The classes in scikit-learn's order. With `isBinary`, a batch that has only one class also gets the other, if that is known. */
function listClasses(
  labels: Labels,
  options: ClassMetricOptions,
  isBinary: boolean,
): readonly ClassLabel[] {
  const { positive, classes = indexLabels(labels).classes } = options;
  if (classes.length !== 1 || !isBinary) return classes;
  const named = indexLabels([...classes, positive ?? classes[0]]).classes;
  if (named.length === 2) return named;
  return indexLabels([
    ...classes,
    complements.get(String(classes[0])) ?? (typeof classes[0] === 'string' ? '' : 1),
  ]).classes;
}

/** scikit-learn's default for the positive class of a metric: the label 1, or the greater label. */
type PositiveRule = 'one' | 'greater';

/**
 * The index of the positive class; −1 if there is none. It never depends on the class counts. Where scikit-learn has no
 * default, it is the label that means yes, or else the greater one. `caller` warns if the choice is in doubt.
 */
function findPositive(
  classes: readonly ClassLabel[],
  {
    positive,
    rule,
    caller,
  }: { positive?: ClassLabel; rule: PositiveRule; caller: string | undefined },
): number {
  const names = classes.map(String);
  if (positive !== undefined) return encodeKnown([positive], names, 'positive')[0]!;
  if (classes.length !== 2) return -1;
  if (rule === 'one' && names.includes('1')) return names.indexOf('1');
  const greater = names.indexOf(String(indexLabels(classes).classes[1]));
  const yes = findYesClass(names);
  const chosen = rule === 'one' ? (yes ?? greater) : greater;
  const isInDoubt = yes === undefined ? rule === 'one' || names.includes('') : yes !== chosen;
  if (isInDoubt && caller !== undefined) {
    warnOnce(
      `${caller} takes "${names[chosen]}" as the positive class: name it with the option positive`,
      'POSITIVE_CLASS',
    );
  }
  return chosen;
}

/**
 * Numbers true and predicted labels. The first `listed` classes are those of the options, and other labels follow them.
 * `caller` is given if the result is that of the positive class.
 */
export function encodePredictions(
  actual: Labels,
  predicted: Labels,
  options: ClassMetricOptions,
  caller?: string,
) {
  const { rows, weights } = listLabelledRows(actual, predicted, options);
  const lists = [selectLabels(actual, rows), selectLabels(predicted, rows)] as const;
  const listed = listClasses(lists.flat(), options, (caller ?? options.positive) !== undefined);
  const classes = appendLabels(listed.map(String), lists.flat());
  const all = [...listed, ...classes.slice(listed.length)];
  const wanted = findPositive(all, { ...options, rule: 'one', caller });
  const [truth, best] = [
    encodeLabels(lists[0], classes).targets,
    encodeLabels(lists[1], classes).targets,
  ];
  return { classes, listed: listed.length, wanted, truth, best, weights };
}

/** scikit-learn sorts "10" before "2", but a model of a table has such classes in numeric order. */
function warnOfTextOrder(classes: readonly string[], caller: string): void {
  const numbers = classes.map(Number);
  if (
    numbers.some(Number.isNaN) ||
    numbers.every((number, k) => k === 0 || number > numbers[k - 1]!)
  )
    return;
  warnOnce(
    `${caller} takes the columns in the order ${formatTruncatedList(classes)}: pass model.classes as the option classes`,
    'CLASS_ORDER',
  );
}

/** As in scikit-learn, score columns are in sorted order, whatever the order of `labels`. */
export const sortLabelsOption = <Options extends ClassMetricOptions>(options: Options): Options =>
  options.labels ? { ...options, labels: indexLabels(options.labels).classes } : options;

/** The true classes, and the scores as rows × classes. One value p for a row becomes 1 − p and p. */
export function encodeScores(
  actual: Labels,
  scores: ClassScores,
  options: ClassMetricOptions & { rule: PositiveRule; caller: string },
) {
  const { rows, weights } = listLabelledRows(actual, scores, options);
  const labels = selectLabels(actual, rows);
  const first = scores[rows[0]!];
  const isSingle = typeof first === 'number';
  const listed = listClasses(labels, options, isSingle || first?.length === 2);
  // The column of a class is unknown if the other class is.
  const classes = listed.map(String).filter((name) => isSingle || name !== '');
  if (options.classes === undefined && !isSingle) warnOfTextOrder(classes, options.caller);
  const truth = encodeKnown(labels, classes, 'a label');
  // With a column for each class, only average precision depends on which is positive.
  const wanted = findPositive(listed, {
    ...options,
    ...(!isSingle && options.rule === 'greater' && { caller: undefined }),
  });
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
  return { classes, wanted, truth, weights, values };
}

/** The true and predicted numbers of the labelled rows, and their weights. */
export function encodeNumbers(
  caller: string,
  [actual, predicted]: readonly [LabelList, ArrayLike<number>],
  options: MetricOptions,
) {
  const { rows, weights } = listLabelledRows(
    actual,
    predicted,
    resolveMetricOptions(caller, options),
  );
  const truth = Float64Array.from(rows, (row) => {
    checkLabel(actual[row], row, 'number');
    return toNumber(actual[row]);
  });
  const values = Float64Array.from(rows, (row) => {
    if (Number.isFinite(predicted[row])) return predicted[row]!;
    throw configError(`prediction ${row} must be a finite number`, predicted[row]);
  });
  return { truth, values, weights };
}
