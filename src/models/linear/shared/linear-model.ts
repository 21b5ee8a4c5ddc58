// For explanations: the scores of a linear model, and how they move when cells of typical rows are changed.
import type { EncodedRow } from '../../core/predict/sparse-row.ts';
import { isLogarithmic, type RegressionLoss } from '../../metrics/losses.ts';
import type { Session, SampleFacts, FeatureStats } from '../../core/model.ts';
import type { Contributions, ScoreUnit } from '../../explain/explanation.ts';
import type { Estimate, Field } from '../../explain/fields.ts';
import { logOddsSecant, meanLogOddsGradient, computeLogOdds } from '../../explain/odds.ts';
import { drawTypicalRows } from '../../explain/typical.ts';
import { meanScore, fromDisplayValue, shiftBetween, type Weighted } from '../../explain/units.ts';
import type { LinearFacts } from './facts.ts';

/** Scores x·w + b: one for regression, else one for each class. */
export type LinearModel = {
  readonly scoreLabel: string;
  readonly unit: ScoreUnit;
  readonly outputs: number;
  getWeight(column: number, output: number): number;
  getIntercept(output: number): number;
};

/** The scores of a classifier. A two-class model may store weights for the second class only. */
export function createClassifierModel(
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
  labels: Pick<LinearModel, 'scoreLabel' | 'unit'>,
): LinearModel {
  const { f32 } = host.arena;
  const readWeight = (address: number, output: number) =>
    width === 1 ? output * f32[address / 4]! : f32[address / 4 + output]!;
  return {
    ...labels,
    outputs: Math.max(2, width),
    getWeight: (column, output) => readWeight(weights + column * width * 4, output),
    getIntercept: (output) => (intercept === 0 ? 0 : readWeight(intercept, output)),
  };
}

/** The score of a regression model: the prediction, or its logarithm for losses with a log link. */
export const createRegressionModel = (
  { host }: Session,
  {
    weights,
    intercept,
    loss,
  }: {
    readonly weights: number;
    readonly intercept: number;
    readonly loss: RegressionLoss | undefined;
  },
): LinearModel => ({
  scoreLabel: '',
  unit: isLogarithmic(loss) ? 'logarithm' : 'number',
  outputs: 1,
  getWeight: (column) => host.arena.f32[weights / 4 + column]!,
  getIntercept: () => intercept,
});

export type ColumnMoments = { readonly mean: number; readonly deviation: number };

/** A change to a row: given the row's cells, returns how much the score of `output` moves. */
export type RowChange = (cells: ArrayLike<number>, output: number) => number;

export type ExplainedModel = {
  readonly lines: LinearModel;
  readonly classIndex: number;
  readonly seen: FeatureStats | undefined;
  /** See `Estimate`. */
  readonly errors: readonly number[];
  readonly means: ArrayLike<number>;
  /** Derivative of the explained score with respect to a column. */
  getSensitivity(column: number): number;
  /** The mean score of typical rows after a change. */
  meanScoreAfter(change: RowChange): number;
  /**
   * Increase of the explained score when rows get the change `to` instead of `from`. With more than two classes it
   * depends on the row. The result is then the constant shift that would move the mean probability equally far.
   */
  scoreChange(from: RowChange, to: RowChange): number;
};

export const computeLinearScores = (
  { outputs, getWeight, getIntercept }: LinearModel,
  cells: ArrayLike<number>,
) =>
  Array.from({ length: outputs }, (_, output) => {
    let score = getIntercept(output);
    for (let j = 0; j < cells.length; j++) score += cells[j]! * getWeight(j, output);
    return score;
  });

/** The score that is explained: the regression score, or the log odds of class `classIndex`. */
export const selectExplainedScore = (scores: readonly number[], classIndex: number) =>
  scores.length === 1 ? scores[0]! : computeLogOdds(scores, classIndex);

/**
 * Returns a function for the contributions of a row's cells to its explained score, compared with a row that has the mean in
 * each column. It corrects those of a row of zeros, so absent words and categories need no arithmetic.
 */
export function createContributions(
  { lines, classIndex, means }: Pick<ExplainedModel, 'lines' | 'classIndex' | 'means'>,
  fields: readonly Field[],
): (row: EncodedRow) => Contributions {
  const { outputs, getWeight } = lines;
  const from = computeLinearScores(lines, means);
  // Columns without a field share the last place.
  const places = new Int32Array(means.length).fill(fields.length);
  fields.forEach(({ columns }, i) => columns.forEach((column) => (places[column] = i)));
  const ofZeros = new Float64Array((fields.length + 1) * outputs);
  for (let j = 0; j < means.length; j++)
    for (let k = 0; k < outputs; k++)
      ofZeros[places[j]! * outputs + k]! -= getWeight(j, k) * means[j]!;
  return (row) => {
    const [sums, to] = [ofZeros.slice(), from.map((_, k) => lines.getIntercept(k))];
    const { nonzeros } = row;
    for (let i = 0; i < (nonzeros ?? row).length; i++) {
      const j = nonzeros ? nonzeros[i]! : i;
      for (let k = 0; k < outputs; k++) {
        const term = getWeight(j, k) * row[j]!;
        sums[places[j]! * outputs + k]! += term;
        to[k]! += term;
      }
    }
    const factors = outputs === 1 ? [1] : logOddsSecant(from, to, classIndex);
    return {
      mean: selectExplainedScore(from, classIndex),
      adds: fields.map((_, i) =>
        factors.reduce((sum, factor, k) => sum + factor * sums[i * outputs + k]!, 0),
      ),
    };
  };
}

/** A copy of the first `columns` weights, which outlives the host's memory. */
export function copyLinearModel(linear: LinearModel, columns: number): LinearModel {
  const { outputs } = linear;
  const values = Float64Array.from({ length: (columns + 1) * outputs }, (_, at) => {
    const [j, k] = [Math.floor(at / outputs), at % outputs];
    return j < columns ? linear.getWeight(j, k) : linear.getIntercept(k);
  });
  return {
    ...linear,
    getWeight: (column, output) => values[column * outputs + output]!,
    getIntercept: (output) => values[columns * outputs + output]!,
  };
}

/** Means of the columns, as far as they are known. */
function getColumnMeans(
  facts: SampleFacts & LinearFacts,
  seen: FeatureStats | undefined,
): ArrayLike<number> {
  if (seen !== undefined) return seen.means;
  const means = new Float64Array(facts.features);
  for (const feature of facts.schema?.features ?? []) {
    if ('mean' in feature) means[feature.to] = feature.mean ?? 0;
  }
  return means;
}

type ScoredRow = { readonly weight: number; readonly scores: readonly number[] };

/** The shift of the explained scores that makes the typical rows' mean prediction match the training data's. */
const computeMeanShift = (
  unit: ScoreUnit,
  mean: number,
  rows: readonly ScoredRow[],
  classIndex: number,
) =>
  shiftBetween(
    unit,
    rows.map(({ weight, scores }) => ({ weight, score: selectExplainedScore(scores, classIndex) })),
    [{ weight: 1, score: fromDisplayValue(unit, mean) }],
  );

function selectEstimate(
  { classes, estimates = [] }: SampleFacts & LinearFacts,
  classIndex: number,
): Estimate | undefined {
  const [second] = estimates;
  if (classes.length !== 2) return estimates[classIndex];
  return second && classIndex === 0 ? { ...second, mean: 1 - second.mean } : second;
}

export function createExplainedModel(
  linear: LinearModel,
  classIndex: number,
  {
    facts,
    seen,
  }: { readonly facts: SampleFacts & LinearFacts; readonly seen: FeatureStats | undefined },
): ExplainedModel {
  const { unit, outputs, getWeight } = linear;
  const means = getColumnMeans(facts, seen);
  // Without a link function, the mean prediction equals the prediction for the mean row.
  const isMean = unit === 'number' || seen === undefined;
  const typical = isMean ? [{ weight: 1, cells: means }] : drawTypicalRows(seen);
  const scored = typical.map((row) => ({ ...row, scores: computeLinearScores(linear, row.cells) }));
  const estimate = selectEstimate(facts, classIndex);
  const shift =
    isMean || estimate === undefined
      ? 0
      : computeMeanShift(unit, estimate.mean, scored, classIndex);
  const rows = scored.map((row) => {
    const output = linear.outputs === 1 ? 0 : classIndex;
    return { ...row, scores: row.scores.with(output, row.scores[output]! + shift) };
  });
  const factors = outputs === 1 ? [1] : meanLogOddsGradient(rows, classIndex);
  const scoresAfter = (change: RowChange) =>
    rows.map(({ weight, cells, scores }): Weighted => {
      const moved = scores.map((score, output) => score + change(cells, output));
      return { weight, score: selectExplainedScore(moved, classIndex) };
    });
  return {
    lines: linear,
    classIndex,
    seen,
    errors: estimate?.errors ?? [],
    means,
    getSensitivity: (column) =>
      factors.reduce((sum, factor, output) => sum + factor * getWeight(column, output), 0),
    meanScoreAfter: (change) => meanScore(unit, scoresAfter(change)),
    scoreChange(from, to) {
      const [before, after] = [scoresAfter(from), scoresAfter(to)];
      return outputs > 2 ? shiftBetween(unit, before, after) : after[0]!.score - before[0]!.score;
    },
  };
}

export const getColumnMoments = (
  { seen, means }: ExplainedModel,
  column: number,
): ColumnMoments => ({
  mean: means[column]!,
  deviation: seen?.deviations[column] ?? 0,
});

/** Returns the changes that set column `index` of a field to `x`, and the field's other columns to 0. */
export function createFieldSetter({ lines }: ExplainedModel, { columns }: Field) {
  // What the field adds to each row's scores. It is the same for all of its categories.
  const shares = new Map<Parameters<RowChange>[0], number[]>();
  return (index: number, x = 1): RowChange =>
    (cells, output) => {
      const own = shares.get(cells) ?? shares.set(cells, []).get(cells)!;
      own[output] ??= columns.reduce(
        (sum, column) => sum + cells[column]! * lines.getWeight(column, output),
        0,
      );
      return x * lines.getWeight(columns[index]!, output) - own[output];
    };
}
