// Evaluates predicted classes and their probabilities, overall and per class.
//
//   log loss   −(1/n) Σ ln max(p(true class), ε)
//   Brier      two classes: (1/n) Σ (p(second) − y)²; more: (1/n) Σ_i Σ_k (p_ik − y_ik)²
//
// With sample weights, counts and means are weighted.
// The definitions are scikit-learn's. A class that the training data lacks counts like any other: the model never
// predicts it, and gives it probability 0. The report lists such classes after the model's.
import { pushAll } from '../../base/lists.ts';
import { singleHostPeers, type Peers } from '../splits/peers.ts';
import { reduceSums } from './reduce-sums.ts';
import { isFloat64Array } from '../../base/built-ins.ts';
import { forEachRange, runToCompletion, type Steps } from '../../base/steps.ts';
import { unknownClassIndex } from '../../base/unknown-classes.ts';
import { countIndependentRows, type RowGroups } from './group-margins.ts';
import { proportionMargin } from './margins.ts';
import { addExactly, mergeSums, roundSum, type ExactSum } from '../../base/exact-sum.ts';
import { rankClasses, type Ranking } from './ranking.ts';
import type { ScoreList } from './sorted-scores.ts';
import type { ClassificationReport, Misclassification, ClassMetrics } from './report.ts';
import { choosePositiveClass } from './positive-class.ts';
import { reduceWeights, type RowWeights } from './weights.ts';

/** Models predict in single precision. Scores that users pass keep all their digits. */
type Floats = Float32Array | Float64Array;

/** Scores of some rows, with their true classes. */
export type ScoredRows = {
  readonly classes: readonly string[];
  /** Index of the positive class, or −1. Default: the choice of `choosePositiveClass`. */
  readonly positiveIndex?: number;
  /** Names of the classes that the rows have and the model lacks. */
  readonly unknownClasses?: readonly string[] | undefined;
  /** Class index of each row; −1 without a label, and below that for an unknown class (base/unknown-classes.ts). */
  readonly truth: Int32Array;
  readonly weights?: RowWeights;
  /** For rows in groups: the group of each, and 1 if it was predicted rightly. */
  readonly grouped?:
    | { readonly groups: ArrayLike<number>; readonly isRight: Uint8Array }
    | undefined;
  /** Rows × classes, row-major. */
  readonly probabilities?: Floats;
  /** Scores that are not probabilities: the larger, the likelier. */
  readonly scores?: Floats;
};

/** ε of the log loss: that of scikit-learn for float64. */
const probabilityMin = Number.EPSILON;
/** Stands for the unknown classes of a file whose reader does not keep their names. */
const unnamedClass = '(unknown)';
const confusionMax = 100;
const mistakesMax = 20;
/** Ranking metrics sort the rows once per class, so they are skipped above this many rows × classes. */
const rankedMax = 50_000_000;
/** Bytes per row for ranking metrics: an f32 score per class, plus an f64 for the class being ranked. */
const rankedBytes = (classes: number) => 4 * classes + 8;

/** The log-odds ln(p / (1 − p)) of a class for a row. Unlike p, they tell nearly certain rows apart. */
function rowLogOdds(
  probabilities: Floats,
  row: number,
  classes: number,
  classIndex: number,
): number {
  const p = probabilities[row * classes + classIndex]!;
  if (p < 0.5) return Math.log(p / (1 - p));
  let others = 0;
  for (let k = 0; k < classes; k++)
    if (k !== classIndex) others += probabilities[row * classes + k]!;
  return Math.log(p / others);
}

/** The scores for class `classIndex`, split into its own rows and all other rows. */
export const splitScoresByClass = (rows: ScoredRows, one: number) =>
  runToCompletion(splitScores(rows, one));

export function* splitScores(
  { classes: { length: K }, truth, weights, probabilities, scores }: ScoredRows,
  one: number,
): Steps<readonly [positives: ScoreList, negatives: ScoreList] | undefined> {
  const values = probabilities ?? scores;
  if (values === undefined) return undefined;
  let [positives, others] = [0, 0];
  yield* forEachRange(truth.length, 1, (first, last) => {
    for (let row = first; row < last; row++) {
      if (truth[row] === one) positives += 1;
      else if (truth[row] !== -1) others += 1;
    }
  });
  const allocate = (length: number) => ({
    scores: new Float64Array(length),
    weights: weights && new Float64Array(length),
  });
  const sides = [allocate(positives), allocate(others)] as const;
  const counts = [0, 0];
  yield* forEachRange(truth.length, K, (first, last) => {
    for (let row = first; row < last; row++) {
      if (truth[row] === -1) continue;
      const side = truth[row] === one ? 0 : 1;
      const score =
        probabilities === undefined
          ? values[row * K + one]!
          : rowLogOdds(probabilities, row, K, one);
      if (weights) sides[side].weights![counts[side]!] = weights[row]!;
      sides[side].scores[counts[side]!++] = score;
    }
  });
  return sides;
}

const ratio = (part: number, whole: number) => (whole === 0 ? null : part / whole);

/** The metrics of a class with `actual` rows and `predicted` predictions, of which `correct` agree. */
export const computeRates = (actual: number, predicted: number, correct: number) => ({
  precision: ratio(correct, predicted),
  recall: ratio(correct, actual),
  f1: ratio(2 * correct, actual + predicted),
});

/** `probability`: that of the row's true class. */
export const computeRowLogLoss = (probability: number): number =>
  -Math.log(Math.max(probability, probabilityMin));

type PredictionBatch = Pick<ScoredRows, 'probabilities' | 'scores'> & { readonly best: Int32Array };

/** Sums over all batches so far. */
type Sums = {
  /** Row counts, keyed by true class × number of the model's classes + predicted class. */
  readonly counts: Map<number, ExactSum>;
  /** `known`: rows whose label the model knows. `withProbabilities`: labelled rows that have probabilities. */
  readonly totals: Readonly<
    Record<'rows' | 'known' | 'withProbabilities' | 'logLossSum' | 'brierSum', ExactSum>
  >;
};

/** Predictions of some rows, with their true classes. */
export type PredictedRows = ScoredRows & PredictionBatch;

/** Adds a batch of predictions to the sums. The batch starts at row `first` of `truth`. */
function addRows(
  { counts, totals }: Sums,
  { classes: { length: K }, truth, weights, grouped }: ScoredRows,
  { best, probabilities }: PredictionBatch,
  first: number,
): void {
  best.forEach((predicted, row) => {
    const target = truth[first + row]!;
    if (target === -1) return;
    const isKnown = target >= 0;
    const label = isKnown ? target : K + unknownClassIndex(target);
    const cell = label * K + predicted;
    const weight = weights?.[first + row] ?? 1;
    if (grouped) grouped.isRight[first + row] = Number(label === predicted);
    const count = counts.get(cell);
    if (count === undefined) counts.set(cell, [weight]);
    else addExactly(count, weight);
    if (isKnown) addExactly(totals.known, 1);
    if (probabilities === undefined) return;
    addExactly(totals.withProbabilities, weight);
    const probability = isKnown ? probabilities[row * K + label]! : 0;
    addExactly(totals.logLossSum, weight * computeRowLogLoss(probability));
    let squares = isKnown ? 0 : 1;
    for (let k = 0; k < K; k++)
      squares += (probabilities[row * K + k]! - (k === label ? 1 : 0)) ** 2;
    addExactly(totals.brierSum, weight * squares);
  });
}

/** The cells of the confusion matrix that have rows on any host, in order. Each host adds up a share of them. */
function* reduceCells(peers: Peers, { counts }: Sums, classes: number): Steps<Cells> {
  const shards = Array.from({ length: peers.hosts }, (): [number, ExactSum][] => []);
  for (const entry of counts) shards[entry[0] % peers.hosts]!.push(entry);
  const merged = new Map<number, ExactSum>();
  for (const host of yield* peers.allToAll(shards)) {
    for (const [cell, count] of host) merged.set(cell, mergeSums([merged.get(cell) ?? [], count]));
  }
  return (yield* peers.gather([...merged]))
    .flat()
    .sort(([a], [b]) => a - b)
    .map(([cell, count]) => {
      return {
        actual: Math.floor(cell / classes),
        predicted: cell % classes,
        rows: roundSum(count),
      };
    });
}

function buildConfusionMatrix(classes: number, cells: readonly Misclassification[]): number[][] {
  const matrix = Array.from({ length: classes }, () => new Array<number>(classes).fill(0));
  for (const { actual, predicted, rows } of cells) matrix[actual]![predicted] = rows;
  return matrix;
}

export const meanOfDefined = (values: readonly (number | null)[]) => {
  const known = values.filter((value) => value !== null);
  return known.length === 0
    ? undefined
    : known.reduce((sum, value) => sum + value, 0) / known.length;
};

export const averageClassMetrics = (classes: readonly Pick<ClassMetrics, 'recall' | 'f1'>[]) => ({
  balancedAccuracy: meanOfDefined(classes.map(({ recall }) => recall)) ?? 0,
  macroF1: meanOfDefined(classes.map(({ f1 }) => f1)) ?? 0,
});

type Cells = readonly Misclassification[];

type Rankings = readonly (Ranking | undefined)[];

/** Scores that the threads of a host rank at a time, unless one class has more. */
const threadScores = 2 ** 20;

/** Ranks each class against all others. N hosts rank N classes at a time, in the memory that one host needs for one. */
function* rankAllClasses(peers: Peers, scored: ScoredRows, rows: number): Steps<Rankings> {
  const rankings: (Ranking | undefined)[] = [];
  const { length } = scored.classes;
  const step = peers.sharesMemory ? Math.ceil(threadScores / rows) : peers.hosts;
  for (let first = 0; first < length; first += step) {
    const batch = [];
    for (let k = first; k < Math.min(length, first + step); k++)
      batch.push((yield* splitScores(scored, k))!);
    pushAll(rankings, yield* rankClasses(peers, batch));
  }
  return rankings;
}

/** All rows have the same score for an unknown class. `rows`, `total`: its rows, and all labelled rows. */
const rankUnknownClass = (rows: number, total: number) =>
  rows > 0 && rows < total ? { auc: 0.5, averagePrecision: rows / total } : undefined;

/** Precision, recall and ranking of each class. `rankings`: those of the model's classes, unless the rows are too many. */
function computeClassMetrics(
  labels: readonly string[],
  cells: Cells,
  rankings: Rankings | undefined,
) {
  const actual = new Float64Array(labels.length);
  const predicted = new Float64Array(labels.length);
  const right = new Float64Array(labels.length);
  for (const { actual: from, predicted: to, rows: count } of cells) {
    actual[from]! += count;
    predicted[to]! += count;
    if (from === to) right[from]! += count;
  }
  const total = actual.reduce((sum, count) => sum + count, 0);
  return labels.map((label, k): ClassMetrics => {
    const ranking =
      rankings && (k < rankings.length ? rankings[k] : rankUnknownClass(actual[k]!, total));
    return {
      label,
      support: actual[k]!,
      predicted: predicted[k]!,
      truePositives: right[k]!,
      ...computeRates(actual[k]!, predicted[k]!, right[k]!),
      auc: ranking?.auc ?? null,
      averagePrecision: ranking?.averagePrecision ?? null,
    };
  });
}

function* computeMargin(
  peers: Peers,
  { truth, weights, grouped }: ScoredRows,
  accuracy: number,
  effectiveRows: number,
) {
  const getDeviation = (row: number) =>
    truth[row] === -1 ? NaN : grouped!.isRight[row]! - accuracy;
  const rows = grouped
    ? yield* countIndependentRows(peers, { ...grouped, weights, getDeviation }, effectiveRows)
    : effectiveRows;
  return rows !== undefined && { margin: proportionMargin(accuracy, rows) };
}

function* buildClassReport(
  scored: ScoredRows,
  sums: Sums,
  peers: Peers,
): Steps<ClassificationReport> {
  const {
    classes: labels,
    unknownClasses = [],
    positiveIndex = choosePositiveClass(labels),
    weights,
  } = scored;
  const [totals] = yield* reduceSums(peers, [sums.totals]);
  const { rows, known, withProbabilities, logLossSum, brierSum } = totals!;
  const cells = yield* reduceCells(peers, sums, labels.length);
  const length = cells.reduce((count, { actual }) => Math.max(count, actual + 1), labels.length);
  const names = Array.from(
    { length },
    (_, k) => labels[k] ?? unknownClasses[k - labels.length] ?? unnamedClass,
  );
  const rankings =
    (scored.probabilities ?? scored.scores) && (yield* rankAllClasses(peers, scored, rows));
  const classes = computeClassMetrics(names, cells, rankings);
  const present = classes.filter((entry) => entry.support > 0);
  const majority = classes
    .slice(0, labels.length)
    .reduce((best, entry) => (entry.support > best.support ? entry : best));
  const ranked = labels.length === 2 ? classes.slice(positiveIndex, positiveIndex + 1) : present;
  const auc = meanOfDefined(ranked.map((entry) => entry.auc));
  const averagePrecision = meanOfDefined(ranked.map((entry) => entry.averagePrecision));
  const right = classes.reduce((sum, entry) => sum + entry.truePositives, 0);
  const { total, effectiveRows } = yield* reduceWeights(peers, weights, rows);
  // Weights that are summed in different orders may differ by rounding.
  const accuracy = Math.min(1, right / total);
  return {
    kind: 'classes',
    rows,
    ...(weights && { weighted: true }),
    unknownClassRows: rows - known,
    accuracy,
    ...(yield* computeMargin(peers, scored, accuracy, effectiveRows)),
    baseline: { label: majority.label, accuracy: majority.support / total },
    classes,
    ...(positiveIndex >= 0 && { positiveClass: labels[positiveIndex]! }),
    ...(length <= confusionMax && { confusionMatrix: buildConfusionMatrix(length, cells) }),
    misclassifications: cells
      .filter(({ actual, predicted }) => actual !== predicted)
      .sort((a, b) => b.rows - a.rows || a.actual - b.actual || a.predicted - b.predicted)
      .slice(0, mistakesMax),
    ...averageClassMetrics(classes),
    ...(auc !== undefined && { auc }),
    ...(averagePrecision !== undefined && { averagePrecision }),
    ...(withProbabilities > 0 && {
      logLoss: logLossSum / withProbabilities,
      brier: brierSum / (withProbabilities * (labels.length === 2 ? 2 : 1)),
    }),
  };
}

export type ClassEvaluator = {
  /** True if there are too many rows to rank them. */
  readonly isUnranked: boolean;
  /** Adds a batch of predictions that starts at row `first`. */
  add(batch: PredictionBatch, first: number): void;
  /** The report, and the scores that curves are drawn from. With too many rows to rank there are no scores. */
  end(peers?: Peers): Steps<{ readonly report: ClassificationReport; readonly scored: ScoredRows }>;
};

/**
 * Evaluates predictions batch by batch, and keeps scores only for ranking. `maxBytes`: memory limit for that. `rows`: those
 * of all hosts.
 */
export function createClassEvaluator(
  { classes, unknownClasses, positiveIndex, weights }: Omit<ScoredRows, 'truth'>,
  truth: Int32Array,
  {
    maxBytes = Infinity,
    rows = truth.length,
    groups,
  }: {
    readonly maxBytes?: number | undefined;
    readonly rows?: number;
    readonly groups?: RowGroups;
  } = {},
): ClassEvaluator {
  const grouped = groups && { groups, isRight: new Uint8Array(truth.length) };
  const base = {
    classes,
    unknownClasses,
    truth,
    weights,
    grouped,
    ...(positiveIndex !== undefined && { positiveIndex }),
  };
  const sums: Sums = {
    counts: new Map(),
    totals: {
      rows: [truth.length],
      known: [],
      withProbabilities: [],
      logLossSum: [],
      brierSum: [],
    },
  };
  const cells = truth.length * classes.length;
  const isUnranked =
    rows * classes.length > rankedMax || rows * rankedBytes(classes.length) > maxBytes;
  const scores: { probabilities?: Floats; scores?: Floats } = {};
  return {
    isUnranked,
    add(batch, first) {
      addRows(sums, base, batch, first);
      const name = batch.probabilities === undefined ? 'scores' : 'probabilities';
      const values = batch[name];
      if (values === undefined || isUnranked) return;
      scores[name] ??= isFloat64Array(values) ? new Float64Array(cells) : new Float32Array(cells);
      scores[name].set(values, first * classes.length);
    },
    *end(peers = singleHostPeers) {
      const scored = { ...base, ...scores };
      return { report: yield* buildClassReport(scored, sums, peers), scored };
    },
  };
}
