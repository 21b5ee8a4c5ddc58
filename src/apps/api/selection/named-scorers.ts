// The metrics that `scoring` can name, although `score` does not report them. The public metric functions are synchronous,
// so they get the rows in a form that is quick to read, which is made in time slices.
import { addExactly, roundSum, type ExactSum } from '../../../base/exact-sum.ts';
import { runCooperatively, yieldIfDue } from '../../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps, type Steps, mapInSteps } from '../../../base/steps.ts';
import type { AnyLabel } from '../inputs/labels.ts';
import { jaccardScore, matthewsCorrcoef } from '../metrics/classification.ts';
import {
  f1Score,
  meanSquaredError,
  precisionScore,
  recallScore,
  type AverageOptions,
} from '../metrics/metrics.ts';
import { adjustRandIndex, normalizeInformation } from '../metrics/partitions.ts';
import {
  explainedVarianceScore,
  maxError,
  meanAbsolutePercentageError,
  meanSquaredLogError,
  rootMeanSquaredLogError,
} from '../metrics/regression.ts';
import { configError } from '../../../base/errors.ts';
import { rankClasses } from '../metrics/ranking.ts';

/** The test rows of a fold. */
type ScoredRows = {
  readonly y: readonly AnyLabel[];
  readonly weights: Float64Array | undefined;
  readonly classes: readonly AnyLabel[];
  readonly positive: unknown;
  readonly signal: AbortSignal | undefined;
  /** Calls a method of the model on these rows. */
  apply(method: 'predict' | 'predictProba'): Promise<unknown[]>;
};

type NamedScorer = (rows: ScoredRows) => Promise<number>;

type LabelPairs = [actual: AnyLabel[], predicted: AnyLabel[], counts: Float64Array];

/** The distinct pairs of a true and a predicted label in order of appearance, and the weight of each. */
function* countPairs({ y, weights }: ScoredRows, predicted: readonly unknown[]): Steps<LabelPairs> {
  const sumsByLabel = new Map<unknown, Map<unknown, ExactSum>>();
  const pairs: { row: number; sum: ExactSum }[] = [];
  yield* forEachInSteps(y.length, cellCost, (row) => {
    const sums = sumsByLabel.get(y[row]) ?? sumsByLabel.set(y[row], new Map()).get(y[row])!;
    let sum = sums.get(predicted[row]);
    if (sum === undefined) {
      sums.set(predicted[row], (sum = []));
      pairs.push({ row, sum });
    }
    addExactly(sum, weights?.[row] ?? 1);
  });
  return [
    pairs.map(({ row }) => y[row]!),
    pairs.map(({ row }) => predicted[row] as AnyLabel),
    Float64Array.from(pairs, ({ sum }) => roundSum(sum)),
  ];
}

/** @throws ERR_CONFIG unless the model returns a result for each row, as a user's own may not */
async function predictEachRow({ y, apply }: ScoredRows): Promise<unknown[]> {
  const predicted = await apply('predict');
  if (predicted?.length === y.length) return predicted;
  throw configError(
    `there must be ${y.length} predictions, one for each true value`,
    predicted?.length,
  );
}

const scorePairs =
  (metric: (pairs: LabelPairs, rows: ScoredRows) => number): NamedScorer =>
  async (rows) =>
    metric(await runCooperatively(countPairs(rows, await predictEachRow(rows)), rows.signal), rows);

/** Metrics of clusterings take no weights. */
const scoreClusters =
  (metric: (pairs: LabelPairs) => number): NamedScorer =>
  (rows) =>
    scorePairs(metric)({ ...rows, weights: undefined });

/** A list of numbers as a typed array. Any other list stays as it is. */
function* packNumbers(list: readonly unknown[]): Steps<ArrayLike<number>> {
  const numbers = new Float64Array(list.length);
  let areNumbers = true;
  yield* forEachInSteps(list.length, cellCost, (row) => {
    const value = list[row];
    if (typeof value === 'number') numbers[row] = value;
    else areNumbers = false;
  });
  return areNumbers ? numbers : (list as number[]);
}

const scoreNumbers =
  (metric: typeof maxError): NamedScorer =>
  async (rows) => {
    const { y, weights, signal } = rows;
    const predicted = await runCooperatively(packNumbers(await predictEachRow(rows)), signal);
    const actual = await runCooperatively(packNumbers(y), signal);
    await yieldIfDue();
    return metric(actual, predicted, { ...(weights && { sampleWeight: weights }) });
  };

const scoreInformation = scoreClusters((pairs) => normalizeInformation(pairs, 0.5));

const scorersByKey = {
  meanSquaredError: scoreNumbers(meanSquaredError),
  meanSquaredLogError: scoreNumbers(meanSquaredLogError),
  rootMeanSquaredLogError: scoreNumbers(rootMeanSquaredLogError),
  meanAbsolutePercentageError: scoreNumbers(meanAbsolutePercentageError),
  maxError: scoreNumbers(maxError),
  explainedVariance: scoreNumbers(explainedVarianceScore),
  matthewsCorrcoef: scorePairs(([actual, predicted, sampleWeight]) =>
    matthewsCorrcoef(actual, predicted, { sampleWeight }),
  ),
  adjustedRandScore: scoreClusters(adjustRandIndex),
  normalizedMutualInfoScore: scoreInformation,
  vMeasureScore: scoreInformation,
  async rocAucOvrWeighted({ y, weights, classes, signal, apply }: ScoredRows) {
    const rows = (await apply('predictProba')) as number[][];
    const scores =
      classes?.length === 2
        ? await runCooperatively(
            mapInSteps(rows.length, cellCost, (i) => rows[i]![1]!),
            signal,
          )
        : rows;
    const options = {
      average: 'weighted',
      classes,
      ...(classes?.length === 2 && { positive: classes[1]! }),
      ...(weights && { sampleWeight: weights }),
    } as const;
    await yieldIfDue();
    return runCooperatively(rankClasses('auc', [y, scores], options), signal);
  },
};
const scorers = new Map<string, NamedScorer>(Object.entries(scorersByKey));

const rates = {
  f1: f1Score,
  precision: precisionScore,
  recall: recallScore,
  jaccard: jaccardScore,
};

export type NamedScorerKey =
  | keyof typeof scorersByKey
  | `${keyof typeof rates}${'' | 'Macro' | 'Micro' | 'Weighted'}`;

/** The scorer of a metric such as `f1` or `recallMacro`. */
export function findNamedScorer(key: string): NamedScorer | undefined {
  const [, name, average] =
    /^(f1|precision|recall|jaccard)(Macro|Micro|Weighted)?$/.exec(key) ?? [];
  if (name === undefined) return scorers.get(key);
  return scorePairs(([actual, predicted, sampleWeight], { classes, positive }) => {
    const which =
      average === undefined ? { classes, positive } : { average: average.toLowerCase() };
    return rates[name as 'f1'](actual, predicted, { sampleWeight, ...which } as AverageOptions);
  });
}
