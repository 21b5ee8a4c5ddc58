// For explanations: the scores of a linear model, and how they move when cells of typical rows are changed.
import { isLogarithmic, type NumberLoss } from '../../metrics/losses.ts';
import type { Session } from '../../core/model.ts';
import type { Unit } from '../../explain/explanation.ts';
import type { ColumnFacts, Estimate, Field, Seen } from '../../explain/fields.ts';
import { factorsOver, oddsOf } from '../../explain/odds.ts';
import { typicalRows } from '../../explain/typical.ts';
import { meanScore, scoreOf, shiftBetween, type Weighted } from '../../explain/units.ts';

/** Scores x·w + b: one for regression, else one for each class. */
export type Lines = {
  readonly what: string;
  readonly unit: Unit;
  readonly outputs: number;
  weightOf(column: number, output: number): number;
  interceptOf(output: number): number;
};

/** The scores of a classifier. A two-class model may store weights for the second class only. */
export function linesOfClasses(
  { host }: Session,
  {
    weights,
    intercept,
    width,
  }: {
    readonly weights: number;
    /** 0 if the model has none. */
    readonly intercept: number;
    /** Number of classes that have weights. */
    readonly width: number;
  },
  words: Pick<Lines, 'what' | 'unit'>,
): Lines {
  const { f32 } = host.arena;
  const at = (place: number, output: number) =>
    width === 1 ? output * f32[place / 4]! : f32[place / 4 + output]!;
  return {
    ...words,
    outputs: Math.max(2, width),
    weightOf: (column, output) => at(weights + column * width * 4, output),
    interceptOf: (output) => (intercept === 0 ? 0 : at(intercept, output)),
  };
}

/** The score of a regression model: the prediction, or its logarithm for losses with a log link. */
export const lineOfNumber = (
  { host }: Session,
  {
    weights,
    intercept,
    loss,
  }: {
    readonly weights: number;
    readonly intercept: number;
    readonly loss: NumberLoss | undefined;
  },
): Lines => ({
  what: '',
  unit: isLogarithmic(loss) ? 'logarithm' : 'number',
  outputs: 1,
  weightOf: (column) => host.arena.f32[weights / 4 + column]!,
  interceptOf: () => intercept,
});

export type Moments = { readonly mean: number; readonly deviation: number };

/** A change to a row: given the row's cells, returns how much the score of `output` moves. */
export type Change = (cells: ArrayLike<number>, output: number) => number;

export type Opened = {
  readonly lines: Lines;
  readonly one: number;
  readonly seen: Seen | undefined;
  /** See `Estimate`. */
  readonly errors: readonly number[];
  readonly means: ArrayLike<number>;
  /** Derivative of the explained score with respect to a column. */
  weightOf(column: number): number;
  /** The mean score of typical rows after a change. */
  meanAfter(change: Change): number;
  /**
   * Increase of the explained score when rows get the change `to` instead of `from`. With more than two classes it
   * depends on the row. The result is then the constant shift that would move the mean probability equally far.
   */
  addsBetween(from: Change, to: Change): number;
};

export const scoresOf = ({ outputs, weightOf, interceptOf }: Lines, cells: ArrayLike<number>) =>
  Array.from({ length: outputs }, (_, output) => {
    let score = interceptOf(output);
    for (let j = 0; j < cells.length; j++) score += cells[j]! * weightOf(j, output);
    return score;
  });

/** The score that is explained: the regression score, or the log odds of class `one`. */
export const explained = (scores: readonly number[], one: number) =>
  scores.length === 1 ? scores[0]! : oddsOf(scores, one);

/** Means of the columns, as far as they are known. */
function meansOf(facts: ColumnFacts, seen: Seen | undefined): ArrayLike<number> {
  if (seen !== undefined) return seen.means;
  const means = new Float64Array(facts.features);
  for (const feature of facts.schema?.features ?? []) {
    if ('mean' in feature) means[feature.to] = feature.mean ?? 0;
  }
  return means;
}

type ScoredRow = { readonly weight: number; readonly scores: readonly number[] };

/** The shift of the explained scores that makes the typical rows' mean prediction match the training data's. */
const shiftTo = (unit: Unit, mean: number, rows: readonly ScoredRow[], one: number) =>
  shiftBetween(
    unit,
    rows.map(({ weight, scores }) => ({ weight, score: explained(scores, one) })),
    [{ weight: 1, score: scoreOf(unit, mean) }],
  );

function estimateOf({ classes, estimates = [] }: ColumnFacts, one: number): Estimate | undefined {
  const [second] = estimates;
  if (classes.length !== 2) return estimates[one];
  return second && one === 0 ? { ...second, mean: 1 - second.mean } : second;
}

/** `one`: index of the explained class. */
export function openLines(
  lines: Lines,
  one: number,
  { facts, seen }: { readonly facts: ColumnFacts; readonly seen: Seen | undefined },
): Opened {
  const { unit, outputs, weightOf } = lines;
  const means = meansOf(facts, seen);
  // Without a link function, the mean prediction equals the prediction for the mean row.
  const isMean = unit === 'number' || seen === undefined;
  const typical = isMean ? [{ weight: 1, cells: means }] : typicalRows(seen);
  const drawn = typical.map((row) => ({ ...row, scores: scoresOf(lines, row.cells) }));
  const estimate = estimateOf(facts, one);
  const shift = isMean || estimate === undefined ? 0 : shiftTo(unit, estimate.mean, drawn, one);
  const rows = drawn.map((row) => {
    const own = lines.outputs === 1 ? 0 : one;
    return { ...row, scores: row.scores.with(own, row.scores[own]! + shift) };
  });
  const factors = outputs === 1 ? [1] : factorsOver(rows, one);
  const scoresAfter = (change: Change) =>
    rows.map(({ weight, cells, scores }): Weighted => {
      const moved = scores.map((score, output) => score + change(cells, output));
      return { weight, score: explained(moved, one) };
    });
  return {
    lines,
    one,
    seen,
    errors: estimate?.errors ?? [],
    means,
    weightOf: (column) =>
      factors.reduce((sum, factor, output) => sum + factor * weightOf(column, output), 0),
    meanAfter: (change) => meanScore(unit, scoresAfter(change)),
    addsBetween(from, to) {
      const [before, after] = [scoresAfter(from), scoresAfter(to)];
      return outputs > 2 ? shiftBetween(unit, before, after) : after[0]!.score - before[0]!.score;
    },
  };
}

export const momentsOf = ({ seen, means }: Opened, column: number): Moments => ({
  mean: means[column]!,
  deviation: seen?.deviations[column] ?? 0,
});

/** The change that sets column `at` of a field to `x`, and the field's other columns to 0. */
export const puts =
  ({ lines }: Opened, { columns }: Field, at: number, x = 1): Change =>
  (cells, output) =>
    columns.reduce((sum, column, i) => {
      const own = i === at ? x : 0;
      return sum + (own - cells[column]!) * lines.weightOf(column, output);
    }, 0);
