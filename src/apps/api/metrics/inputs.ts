// Checks and encodes the arguments of the metric functions. Rows without a true label are left out, as `score` does.
import { configError } from '../../../base/errors.ts';
import { findIndices, formatTruncatedList } from '../../../base/lists.ts';
import { omitUndefined } from '../../../base/optional-fields.ts';
import { toCell, toNumber } from '../../../data/cells/values.ts';
import {
  appendLabels,
  checkLabel,
  encodeLabels,
  factorize,
  createMissingTest,
  isMissing,
  listClasses,
  mapLabels,
  recode,
  type ClassLabel,
  type Labels,
  type LabelList,
} from '../inputs/labels.ts';
import { resolveOptions, type KeyTree, type OptionKeys } from '../options/resolve-options.ts';
import { parseWeights, requirePositiveWeight, type WeightList } from '../inputs/row-values.ts';
import {
  derivePositive,
  findScoredModel,
  sortTwoClasses,
  throwAmbiguous,
  type ScoredModel,
} from './positive-label.ts';
import { cellCost, forEachInSteps } from '../../../base/steps.ts';

/** Options of all metric functions. */
export type MetricOptions = {
  /** A weight for each row. A row of weight 2 counts as two rows. */
  readonly sampleWeight?: WeightList;
};

/** Options of the classification metrics. */
export type ClassMetricOptions = MetricOptions & {
  /**
   * The positive class of two. The default is that of a model: the label that means yes, such as `true` or `1`; otherwise
   * the rarer class. In a scorer, it is the scored model's.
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
  const { sampleWeight } = { ...resolveOptions(caller, options, { sampleWeight: true }) };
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
  // Any marker is a class if it is predicted or listed.
  const names = new Set(
    others.flatMap((list) => Array.from(list).filter((label) => typeof label === 'string')),
  );
  const isUnlabelled = createMissingTest(actual, [...names]);
  return findIndices(actual, (label) => names.has(label as string) || !isUnlabelled(label));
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
  Object.entries({ 0: 1, 1: 0, '-1': 1, false: true, true: false, no: 'yes', yes: 'no' }),
);

/** The classes in the order of a model. With `isBinary`, a batch that has only one class also gets the other, if that is known. */
function listMetricClasses(
  labels: Labels,
  options: ClassMetricOptions,
  isBinary: boolean,
): readonly ClassLabel[] {
  const { positive, classes = listClasses(labels) } = options;
  if (classes.length !== 1 || !isBinary) return classes;
  const named = listClasses([...classes, positive ?? classes[0]]);
  if (named.length === 2) return named;
  return listClasses([...classes, complements.get(String(classes[0])) ?? '']);
}

const encodePositive = (positive: ClassLabel, classes: readonly string[]) =>
  encodeKnown([positive], classes, 'positive')[0]!;

const ONE_CLASS = 'the true labels have only one class';

/**
 * Numbers true and predicted labels. The first `listed` classes are those of the options, and other labels follow them.
 * `caller` is given if the result is that of the positive class. `positiveIndex` is its index, or −1.
 */
export function encodePredictions(
  actual: Labels,
  predicted: Labels,
  given: ClassMetricOptions,
  caller?: string,
) {
  const scored = caller === undefined ? {} : findScoredModel(actual);
  const options = { ...omitUndefined(scored), ...omitUndefined(given) } as ClassMetricOptions;
  const { findRow, weights, ...rows } = selectLabelledRows(actual, predicted, options);
  const lists = [rows.actual, rows.predicted].map((list) => factorizeLabels(list, findRow));
  const labels = lists.flatMap(({ distinct }) => distinct);
  const listed = listMetricClasses(labels, options, (caller ?? options.positive) !== undefined);
  const classes = appendLabels(listed.map(String), labels);
  const indices = mapLabels(labels, classes);
  const truth = recode(lists[0]!.codes, indices);
  const best = recode(lists[1]!.codes, indices.subarray(lists[0]!.distinct.length));
  const findPositive = () => {
    if (options.positive !== undefined) return encodePositive(options.positive, classes);
    if (classes.length !== 2) return -1;
    const all = [...listed, ...classes.slice(listed.length)];
    const derived = derivePositive({ classes: all, truth, weights });
    return derived ?? (caller === undefined ? -1 : throwAmbiguous(caller, ONE_CLASS));
  };
  return { classes, listed: listed.length, positiveIndex: findPositive(), truth, best, weights };
}

/** As in scikit-learn, score columns are in sorted order, whatever the order of `labels`. */
export const sortLabelsOption = <Options extends ClassMetricOptions>(options: Options): Options =>
  options?.labels ? { ...options, labels: listClasses(options.labels) } : options;

/** `isSymmetric`: with a column for each class, the metric is the same whichever is positive. */
type ScoreRules = ClassMetricOptions & { readonly caller: string; readonly isSymmetric: boolean };

type ScoredRows = Parameters<typeof derivePositive>[0] & { readonly scores: ArrayLike<unknown> };

/** True if the rows of class `k` have the higher mean of a single score. */
function isScoredHigher({ truth, weights, scores }: ScoredRows, k: number): boolean {
  const [sums, totals] = [new Float64Array(2), new Float64Array(2)];
  for (let row = 0; row < truth.length; row++) {
    const weight = weights?.[row] ?? 1;
    sums[truth[row]!]! += weight * Number(scores[row]);
    totals[truth[row]!]! += weight;
  }
  return sums[k]! / totals[k]! > sums[1 - k]! / totals[1 - k]!;
}

/**
 * The index of the class that scores are about; −1 if there is none. A single score for each row is that of the second
 * class, as in `decisionFunction`. @throws ERR_CONFIG if the caller may have meant the positive class instead
 */
function findScoredClass(rows: ScoredRows, rules: ScoreRules, scored: ScoredModel): number {
  const { positive, caller, isSymmetric } = rules;
  const names = rows.classes.map(String);
  if (positive !== undefined) return encodePositive(positive, names);
  if (names.length !== 2) return -1;
  const [isSingle, [, second]] = [typeof rows.scores[0] === 'number', sortTwoClasses(rows.classes)];
  if (isSymmetric && !isSingle) return second;
  const positiveIndex =
    scored.positive === undefined ? derivePositive(rows) : encodePositive(scored.positive, names);
  if (positiveIndex === undefined)
    return isSymmetric && !names.includes('') ? second : throwAmbiguous(caller, ONE_CLASS);
  if (!isSingle || positiveIndex === second || scored.isSelected) return positiveIndex;
  if (isSymmetric && isScoredHigher(rows, second)) return second;
  const choices = `"${names[positiveIndex]}", the positive class, or of "${names[second]}", the second one`;
  return throwAmbiguous(caller, `one score for each row may be that of ${choices}`);
}

/** The true classes, and the scores as rows × classes. One value p for a row becomes 1 − p and p. */
export function* encodeScores(actual: Labels, scores: ClassScores, given: ScoreRules) {
  const scored = findScoredModel(actual);
  const known = scored.classes;
  const options = { ...(known && { classes: known }), ...omitUndefined(given) } as ScoreRules;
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
  const listed = listMetricClasses(labels, options, isSingle || first?.length === 2);
  // The column of a class is unknown if the other class is.
  const classes = listed.map(String).filter((name) => isSingle || name !== '');
  const truth = recode(codes, encodeKnown(labels, classes, 'a label'));
  const positiveIndex = findScoredClass(
    { classes: listed, truth, weights, scores: rows.predicted },
    options,
    scored,
  );
  const K = classes.length;
  const values = new Float64Array(truth.length * K);
  const pair = new Float64Array(2);
  yield* forEachInSteps(truth.length, cellCost + K, (i) => {
    const score = rows.predicted[i];
    if (typeof score === 'number') {
      pair[positiveIndex === 0 ? 0 : 1] = score;
      pair[positiveIndex === 0 ? 1 : 0] = 1 - score;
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
  return { classes, positiveIndex, truth, weights, values };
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
