// Evaluates predicted classes and their probabilities, overall and per class.
//
//   log loss   −(1/n) Σ ln max(p(true class), ε)
//   Brier      two classes: (1/n) Σ (p(second) − y)²; more: (1/n) Σ_i Σ_k (p_ik − y_ik)²
//
// The definitions are scikit-learn's. A class that the training data lacks counts like any other: the model never
// predicts it, and gives it probability 0. The report lists such classes after the model's.
import { unknownClassIndex } from '../../base/unknown-classes.ts';
import { marginOfShare } from './margins.ts';
import { judgeRanking } from './ranking.ts';
import type { ClassReport, Mistake, OneClass } from './report.ts';
import { wantedClass } from './wanted.ts';

/** Scores of some rows, with their true classes. */
export type Scored = {
  readonly classes: readonly string[];
  /** Index of the class of interest, or −1. Default: the choice of wanted.ts. */
  readonly wanted?: number;
  /** Names of the classes that the rows have and the model lacks. */
  readonly unknownClasses?: readonly string[] | undefined;
  /** Class index of each row; −1 without a label, and below that for an unknown class (base/unknown-classes.ts). */
  readonly truth: Int32Array;
  /** Rows × classes, row-major. */
  readonly probabilities?: Float32Array;
  /** Scores that are not probabilities: the larger, the likelier. */
  readonly scores?: Float32Array;
};

/** ε of the log loss: that of scikit-learn for float64. assembly/trees/judge.ts has it, too. */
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
function oddsOf(shares: Float32Array, row: number, classes: number, one: number): number {
  const own = shares[row * classes + one]!;
  if (own < 0.5) return Math.log(own / (1 - own));
  let others = 0;
  for (let k = 0; k < classes; k++) if (k !== one) others += shares[row * classes + k]!;
  return Math.log(own / others);
}

/** The scores for class `one`, split into its own rows and all other rows. */
export function sidesOf(
  { classes: { length: K }, truth, probabilities, scores }: Scored,
  one: number,
): readonly [positives: Float64Array, negatives: Float64Array] | undefined {
  const values = probabilities ?? scores;
  if (values === undefined) return undefined;
  let [own, others] = [0, 0];
  for (const label of truth) {
    if (label === one) own += 1;
    else if (label !== -1) others += 1;
  }
  const sides = [new Float64Array(own), new Float64Array(others)] as const;
  const counts = [0, 0];
  truth.forEach((label, row) => {
    if (label === -1) return;
    const side = label === one ? 0 : 1;
    const score =
      probabilities === undefined ? values[row * K + one]! : oddsOf(probabilities, row, K, one);
    sides[side][counts[side]!++] = score;
  });
  return sides;
}

const share = (part: number, whole: number) => (whole === 0 ? null : part / whole);

/** Predictions for a batch of rows. */
type Said = Pick<Scored, 'probabilities' | 'scores'> & { readonly best: Int32Array };

/** Sums over all batches so far. */
type Sums = {
  /** Row counts, keyed by true class × number of the model's classes + predicted class. */
  readonly counts: Map<number, number>;
  /** `known`: rows whose label the model knows. `shared`: labelled rows that have probabilities. */
  known: number;
  shared: number;
  losses: number;
  squares: number;
};

/** Predictions of some rows, with their true classes. */
export type Judged = Scored & Said;

/** Adds a batch of predictions to the sums. The batch starts at row `first` of `truth`. */
function addRows(
  sums: Sums,
  { classes: { length: K }, truth }: Pick<Scored, 'classes' | 'truth'>,
  { best, probabilities }: Said,
  first: number,
): void {
  best.forEach((said, row) => {
    const target = truth[first + row]!;
    if (target === -1) return;
    const isKnown = target >= 0;
    const label = isKnown ? target : K + unknownClassIndex(target);
    const cell = label * K + said;
    sums.counts.set(cell, (sums.counts.get(cell) ?? 0) + 1);
    if (isKnown) sums.known += 1;
    if (probabilities === undefined) return;
    sums.shared += 1;
    const probability = isKnown ? probabilities[row * K + label]! : 0;
    sums.losses -= Math.log(Math.max(probability, probabilityMin));
    if (!isKnown) sums.squares += 1;
    for (let k = 0; k < K; k++) {
      sums.squares += (probabilities[row * K + k]! - (k === label ? 1 : 0)) ** 2;
    }
  });
}

function matrixOf(classes: number, cells: readonly Mistake[]): number[][] {
  const matrix = Array.from({ length: classes }, () => new Array<number>(classes).fill(0));
  for (const { from, to, rows } of cells) matrix[from]![to] = rows;
  return matrix;
}

const meanOf = (values: readonly (number | null)[]) => {
  const known = values.filter((value) => value !== null);
  return known.length === 0 ? undefined : known.reduce((sum, one) => sum + one, 0) / known.length;
};

type Cells = readonly Mistake[];

/** AUC and average precision of a class against all others. `rows`, `total`: its rows, and all labelled rows. */
function rankClass(ranked: Scored, index: number, rows: number, total: number) {
  if (index < ranked.classes.length) {
    const sides = sidesOf(ranked, index);
    return sides && judgeRanking(...sides);
  }
  // All rows have the same score for an unknown class.
  return rows > 0 && rows < total ? { auc: 0.5, averagePrecision: rows / total } : undefined;
}

/** Precision, recall and ranking of each class. `ranked`: the rows with their scores, unless they are too many. */
function eachClass(labels: readonly string[], cells: Cells, ranked: Scored | undefined) {
  const real = new Float64Array(labels.length);
  const said = new Float64Array(labels.length);
  const right = new Float64Array(labels.length);
  for (const { from, to, rows: count } of cells) {
    real[from]! += count;
    said[to]! += count;
    if (from === to) right[from]! += count;
  }
  const total = real.reduce((sum, count) => sum + count, 0);
  return labels.map((label, k): OneClass => {
    const ranking = ranked && rankClass(ranked, k, real[k]!, total);
    return {
      label,
      rows: real[k]!,
      said: said[k]!,
      right: right[k]!,
      precision: share(right[k]!, said[k]!),
      recall: share(right[k]!, real[k]!),
      f1: share(2 * right[k]!, real[k]! + said[k]!),
      auc: ranking?.auc ?? null,
      averagePrecision: ranking?.averagePrecision ?? null,
    };
  });
}

function reportBy(
  {
    classes: labels,
    unknownClasses = [],
    wanted = wantedClass(labels),
    truth: { length: rows },
  }: Pick<Scored, 'classes' | 'unknownClasses' | 'wanted' | 'truth'>,
  { counts, known, shared, losses, squares }: Sums,
  scored: Scored | undefined,
): ClassReport {
  const cells = [...counts].map(([cell, own]): Mistake => {
    return { from: Math.floor(cell / labels.length), to: cell % labels.length, rows: own };
  });
  const length = cells.reduce((count, { from }) => Math.max(count, from + 1), labels.length);
  const names = Array.from(
    { length },
    (_, k) => labels[k] ?? unknownClasses[k - labels.length] ?? unnamedClass,
  );
  const classes = eachClass(names, cells, scored);
  const present = classes.filter((one) => one.rows > 0);
  const most = classes
    .slice(0, labels.length)
    .reduce((best, one) => (one.rows > best.rows ? one : best));
  const ranked = labels.length === 2 ? classes.slice(wanted, wanted + 1) : present;
  const auc = meanOf(ranked.map((one) => one.auc));
  const averagePrecision = meanOf(ranked.map((one) => one.averagePrecision));
  const right = classes.reduce((sum, one) => sum + one.right, 0);
  return {
    kind: 'classes',
    rows,
    unknown: rows - known,
    accuracy: right / rows,
    margin: marginOfShare(right, rows),
    guess: { label: most.label, accuracy: most.rows / rows },
    classes,
    ...(wanted >= 0 && { wanted: labels[wanted]! }),
    ...(length <= confusionMax && { confusion: matrixOf(length, cells) }),
    mistakes: cells
      .filter(({ from, to }) => from !== to)
      .sort((a, b) => b.rows - a.rows || a.from - b.from || a.to - b.to)
      .slice(0, mistakesMax),
    balancedAccuracy: meanOf(present.map((one) => one.recall)) ?? 0,
    macroF1: meanOf(classes.map((one) => one.f1)) ?? 0,
    ...(auc !== undefined && { auc }),
    ...(averagePrecision !== undefined && { averagePrecision }),
    ...(shared > 0 && {
      logLoss: losses / shared,
      brier: squares / (shared * (labels.length === 2 ? 2 : 1)),
    }),
  };
}

export type ClassJudge = {
  /** True if there are too many rows to rank them. */
  readonly isUnranked: boolean;
  /** Adds a batch of predictions that starts at row `first`. */
  add(said: Said, first: number): void;
  /** The report, and the scores that curves are drawn from. With too many rows to rank there are no scores. */
  end(): { readonly report: ClassReport; readonly judged: Scored };
};

/** Evaluates predictions batch by batch, and keeps scores only for ranking. `room`: memory limit for that, in bytes. */
export function openClassJudge(
  { classes, unknownClasses, wanted }: Pick<Scored, 'classes' | 'unknownClasses' | 'wanted'>,
  truth: Int32Array,
  room = Infinity,
): ClassJudge {
  const known = { classes, unknownClasses, truth, ...(wanted !== undefined && { wanted }) };
  const sums: Sums = { counts: new Map(), known: 0, shared: 0, losses: 0, squares: 0 };
  const cells = truth.length * classes.length;
  const isUnranked = cells > rankedMax || truth.length * rankedBytes(classes.length) > room;
  const scores: { probabilities?: Float32Array; scores?: Float32Array } = {};
  return {
    isUnranked,
    add(said, first) {
      addRows(sums, known, said, first);
      const name = said.probabilities === undefined ? 'scores' : 'probabilities';
      const own = said[name];
      if (own === undefined || isUnranked) return;
      scores[name] ??= new Float32Array(cells);
      scores[name].set(own, first * classes.length);
    },
    end() {
      const judged = { ...known, ...scores };
      const isScored = Object.keys(scores).length > 0;
      return { report: reportBy(known, sums, isScored ? judged : undefined), judged };
    },
  };
}
