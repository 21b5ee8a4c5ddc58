// Checks and encodes the arguments of the metric functions. Rows without a true label are left out, as `score` does.
import { configError } from '../../../base/errors.ts';
import { findIndices, formatTruncatedList } from '../../../base/lists.ts';
import { toCell, toNumber } from '../../../data/cells/values.ts';
import { findYesClass } from '../../../models/metrics/positive-class.ts';
import {
  appendLabels,
  checkLabel,
  encodeLabels,
  factorize,
  indexLabels,
  isMissing,
  recode,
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
import { cellCost, forEachInSteps } from '../../../base/steps.ts';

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

const isList = (list: unknown) => typeof list === 'object' && list !== null && 'length' in list;

/** Undefined if all rows have a true label. */
function findLabelledRows(actual: Labels, others: readonly ArrayLike<unknown>[]) {
  const distinct = typeof actual[0] === 'string' ? factorize(actual).distinct : actual;
  if (findIndices(distinct, isMissing).length === 0) return undefined;
  // "NA" is a class like any other if it is predicted or listed.
  const names = new Set(
    others.flatMap((list) => Array.from(list).filter((label) => typeof label === 'string')),
  );
  return findIndices(actual, (label) => names.has(label as string) || !isMissing(label));
}

/**
 * Both lists and the weights, without the rows that lack a true label. `findRow` gives a row's index before that.
 * `isComplete`: the caller knows that no label is missing.
 * @throws ERR_CONFIG if no row is left, or if the lists differ in length
 */
export function selectLabelledRows<Prediction>(
  actual: Labels,
  predicted: ArrayLike<Prediction>,
  { sampleWeight, classes = [] }: ClassMetricOptions,
  isComplete = false,
) {
  if (!isList(actual)) throw configError('the true values must be a list', actual);
  if (!isList(predicted)) throw configError('the predictions must be a list', predicted);
  if (!isList(classes)) throw configError('classes must be a list', classes);
  if (predicted.length !== actual.length) {
    throw configError(
      `there must be ${actual.length} predictions, one for each true value`,
      predicted.length,
    );
  }
  const rows = isComplete ? undefined : findLabelledRows(actual, [classes, predicted]);
  if ((rows ?? actual).length === 0)
    throw configError('there must be a row with a true value', 'none');
  const select = <T>(list: ArrayLike<T>) => rows?.map((row) => list[row] as T) ?? list;
  const lists = {
    actual: select(actual),
    predicted: select(predicted),
    findRow: (index: number) => rows?.[index] ?? index,
  };
  if (sampleWeight === undefined || sampleWeight === null) return { ...lists, weights: undefined };
  if (!isList(sampleWeight) || sampleWeight.length !== actual.length) {
    throw configError(`sampleWeight must be a list of ${actual.length} numbers`, sampleWeight);
  }
  const all = parseWeights(sampleWeight);
  return { ...lists, weights: requirePositiveWeight(rows ? new Float64Array(select(all)) : all) };
}

/** The rules for classes then need only the distinct labels. @throws ERR_CONFIG for a value that is no label */
function factorizeLabels(list: Labels, findRow: (index: number) => number) {
  const { distinct, codes } = factorize(list, toCell);
  for (let index = 0, checked = 0; checked < distinct.length; index++) {
    if (codes[index] !== checked) continue;
    checkLabel(list[index], findRow(index), 'class');
    checked++;
  }
  return { distinct: distinct as ClassLabel[], codes };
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
  const { findRow, weights, ...rows } = selectLabelledRows(actual, predicted, options);
  const lists = [rows.actual, rows.predicted].map((list) => factorizeLabels(list, findRow));
  const labels = lists.flatMap(({ distinct }) => distinct);
  const listed = listClasses(labels, options, (caller ?? options.positive) !== undefined);
  const classes = appendLabels(listed.map(String), labels);
  const all = [...listed, ...classes.slice(listed.length)];
  const wanted = findPositive(all, { ...options, rule: 'one', caller });
  const [truth, best] = lists.map(({ distinct, codes }) =>
    recode(codes, encodeLabels(distinct, classes).targets),
  ) as [Int32Array, Int32Array];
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
export function* encodeScores(
  actual: Labels,
  scores: ClassScores,
  options: ClassMetricOptions & { rule: PositiveRule; caller: string },
) {
  const { findRow, weights, ...rows } = selectLabelledRows<ClassScores[number]>(
    actual,
    scores,
    options,
  );
  yield;
  const { distinct: labels, codes } = factorizeLabels(rows.actual, findRow);
  yield;
  const first = rows.predicted[0];
  const isSingle = typeof first === 'number';
  const listed = listClasses(labels, options, isSingle || first?.length === 2);
  // The column of a class is unknown if the other class is.
  const classes = listed.map(String).filter((name) => isSingle || name !== '');
  if (options.classes === undefined && !isSingle) warnOfTextOrder(classes, options.caller);
  const truth = recode(codes, encodeKnown(labels, classes, 'a label'));
  // With a column for each class, only average precision depends on which is positive.
  const wanted = findPositive(listed, {
    ...options,
    ...(!isSingle && options.rule === 'greater' && { caller: undefined }),
  });
  const K = classes.length;
  const values = new Float64Array(truth.length * K);
  const pair = new Float64Array(2);
  yield* forEachInSteps(truth.length, cellCost + K, (i) => {
    const score = rows.predicted[i];
    if (typeof score === 'number') {
      pair[wanted === 0 ? 0 : 1] = score;
      pair[wanted === 0 ? 1 : 0] = 1 - score;
    }
    const all = typeof score === 'number' ? pair : isList(score) ? score : Array.from(score ?? []);
    if (all.length !== K) {
      const rule = `row ${findRow(i)} must have a score for each of the ${K} classes; name all classes with the option classes`;
      throw configError(rule, score);
    }
    for (let k = 0; k < K; k++) {
      if (!Number.isFinite(all[k]))
        throw configError(`the scores of row ${findRow(i)} must be finite numbers`, score);
      values[i * K + k] = all[k]!;
    }
  });
  return { classes, wanted, truth, weights, values };
}

/** @throws ERR_CONFIG */
export function requireProbabilities(values: Float64Array): void {
  const invalid = values.find((value) => value < 0 || value > 1);
  if (invalid !== undefined) throw configError('a probability must be from 0 to 1', invalid);
}

/** True if a list has only numbers below `limit` in magnitude. It then needs no further check, and no copy. */
function areNumbers(list: ArrayLike<unknown> | undefined, limit: number): boolean {
  for (let row = 0, length = list?.length ?? 0; row < length; row++) {
    const item = list![row];
    if (typeof item !== 'number' || !(Math.abs(item) < limit)) return false;
  }
  return true;
}

export type NumberRows = Readonly<Record<'truth' | 'values', ArrayLike<number>>> & {
  readonly weights: Float64Array | undefined;
};

/** The true and predicted numbers of the labelled rows, and their weights. They may be the caller's lists. */
export function encodeNumbers(
  caller: string,
  lists: readonly [LabelList, ArrayLike<number>],
  options: MetricOptions,
): NumberRows {
  // A true value must fit into a 32-bit float.
  const isPlain = areNumbers(lists[0], 2 ** 127);
  const { actual, predicted, findRow, weights } = selectLabelledRows(
    ...lists,
    resolveMetricOptions(caller, options),
    isPlain,
  );
  const truth = isPlain
    ? (actual as ArrayLike<number>)
    : Float64Array.from(actual, (label, i) => {
        checkLabel(label, findRow(i), 'number');
        return toNumber(label);
      });
  if (areNumbers(predicted, Infinity)) return { truth, values: predicted, weights };
  const invalid = Array.from(predicted).findIndex((value) => !Number.isFinite(value));
  throw configError(`prediction ${findRow(invalid)} must be a finite number`, predicted[invalid]);
}
