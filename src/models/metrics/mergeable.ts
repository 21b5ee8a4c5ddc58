// Metrics as statistics that add up over the rows, so that each worker evaluates only its own. The definitions are those
// of the reports (classes.ts, numbers.ts, ranking.ts).
//
//   log loss, Brier score, errors       a sum over the rows
//   accuracy, balanced accuracy, F1     counts of each class: its rows, its predictions, and the correct ones
//   AUC, average precision              histograms of each class's log odds; rows in the same bin count as tied
import { maxBy, minBy, sumBy, upTo } from '../../base/lists.ts';
import { runToCompletion } from '../../base/steps.ts';
import { averageClassMetrics, computeRates, computeRowLogLoss, meanOfDefined } from './classes.ts';
import { integrateThresholds, type ThresholdStep } from './ranking.ts';

/** Calls `visit` with each row's label, scores and sample weight. Scores are a logit for each class, or the predicted number. */
export type ScoreVisitor = (
  visit: (label: number, scores: Float64Array, weight: number) => void,
) => void;

/** What some rows add up to. `rows` is their total weight; `low` and `high` bound their log odds. */
export type Totals = Readonly<Record<'rows' | 'sum' | 'low' | 'high', number>>;

export type MergeableMetric = {
  /** Number of integer counts that `count` fills; 0 if the totals suffice. */
  readonly cells: number;
  total(rows: ScoreVisitor): Totals;
  /** Adds rows to `counts`. `totals` are those of all rows. */
  count(rows: ScoreVisitor, totals: Totals, counts: Int32Array): void;
  /** NaN if the metric is undefined for these rows. */
  finish(totals: Totals, counts: Int32Array): number;
};

export const mergeTotals = (all: readonly Totals[]): Totals => ({
  rows: sumBy(all, ({ rows }) => rows),
  sum: sumBy(all, ({ sum }) => sum),
  low: minBy(all, ({ low }) => low),
  high: maxBy(all, ({ high }) => high),
});

type RowTerm = (label: number, scores: Float64Array) => number;

function sumTerms(forEachRow: ScoreVisitor, term: RowTerm): Totals {
  const totals = { rows: 0, sum: 0, low: 0, high: 0 };
  forEachRow((label, scores, weight) => {
    totals.rows += weight;
    totals.sum += weight * term(label, scores);
  });
  return totals;
}

/** Counts are integers, which add up exactly in any order. This power of two scales the weights to fill their range. */
const chooseCountScale = ({ rows }: Totals): number => 2 ** Math.floor(Math.log2(2 ** 30 / rows));

function argmax(scores: Float64Array): number {
  let best = 0;
  for (let k = 1; k < scores.length; k++) if (scores[k]! > scores[best]!) best = k;
  return best;
}

/** Replaces logits by their log odds against all other classes. */
function toLogOdds(scores: Float64Array): void {
  if (scores.length === 2) {
    scores[1]! -= scores[0]!;
    scores[0] = -scores[1]!;
    return;
  }
  const best = argmax(scores);
  const max = scores[best]!;
  let others = Number.MIN_VALUE;
  for (let k = 0; k < scores.length; k++) if (k !== best) others += Math.exp(scores[k]! - max);
  for (let k = 0; k < scores.length; k++) {
    const logit = scores[k]! - max;
    scores[k] = logit - Math.log(k === best ? others : 1 + others - Math.exp(logit));
  }
}

const sigmoid = (logOdds: number): number => 1 / (1 + Math.exp(-logOdds));

const logLossTerm: RowTerm = (label, scores) => {
  toLogOdds(scores);
  return computeRowLogLoss(sigmoid(scores[label]!));
};

const brierTerm: RowTerm = (label, scores) => {
  toLogOdds(scores);
  let sum = 0;
  for (let k = 0; k < scores.length; k++) sum += (sigmoid(scores[k]!) - Number(k === label)) ** 2;
  return scores.length === 2 ? sum / 2 : sum;
};

const createMeanMetric = (term: RowTerm, transform = (mean: number) => mean): MergeableMetric => ({
  cells: 0,
  total: (rows) => sumTerms(rows, term),
  count: () => undefined,
  finish: ({ rows, sum }) => transform(sum / rows),
});

const createClassMeanMetric = (
  name: 'balancedAccuracy' | 'macroF1',
  classes: number,
): MergeableMetric => ({
  cells: 3 * classes,
  total: (rows) => sumTerms(rows, () => 0),
  count(forEachRow, totals, counts) {
    const countScale = chooseCountScale(totals);
    forEachRow((label, scores, weight) => {
      const [predicted, count] = [argmax(scores), Math.round(countScale * weight)];
      counts[3 * label]! += count;
      counts[3 * predicted + 1]! += count;
      if (predicted === label) counts[3 * label + 2]! += count;
    });
  },
  finish: (_, counts) =>
    averageClassMetrics(
      upTo(classes).map((k) =>
        computeRates(counts[3 * k]!, counts[3 * k + 1]!, counts[3 * k + 2]!),
      ),
    )[name],
});

/** Bins of a class's histogram: at most, at least, and for all classes together. */
const [maxBins, minBins, totalBins] = [1 << 15, 1 << 10, 1 << 18];

/** `histogram`: the numbers of negative and of positive rows in each bin. */
function rankHistogram(histogram: Int32Array) {
  const steps: ThresholdStep[] = [];
  let [positives, negatives] = [0, 0];
  for (let bin = histogram.length / 2 - 1; bin >= 0; bin--) {
    if (histogram[2 * bin]! + histogram[2 * bin + 1]! === 0) continue;
    negatives += histogram[2 * bin]!;
    positives += histogram[2 * bin + 1]!;
    steps.push({ score: bin, positives, negatives });
  }
  return runToCompletion(integrateThresholds(steps, positives, negatives));
}

/** The mean of a one-vs-rest metric over the classes `ranked`. */
function createRankingMetric(
  name: 'auc' | 'averagePrecision',
  ranked: readonly number[],
): MergeableMetric {
  const bins = Math.max(minBins, Math.min(maxBins, Math.floor(totalBins / ranked.length)));
  return {
    cells: 2 * bins * ranked.length,
    total(forEachRow) {
      const totals = { rows: 0, sum: 0, low: Infinity, high: -Infinity };
      forEachRow((_, scores, weight) => {
        toLogOdds(scores);
        totals.rows += weight;
        for (const k of ranked) {
          totals.low = Math.min(totals.low, scores[k]!);
          totals.high = Math.max(totals.high, scores[k]!);
        }
      });
      return totals;
    },
    count(forEachRow, totals, counts) {
      const { low, high } = totals;
      const countScale = chooseCountScale(totals);
      const scale = high > low ? (bins - 1) / (high - low) : 0;
      forEachRow((label, scores, weight) => {
        toLogOdds(scores);
        for (let i = 0; i < ranked.length; i++) {
          const bin = Math.round((scores[ranked[i]!]! - low) * scale);
          counts[2 * (i * bins + bin) + Number(label === ranked[i])]! += Math.round(
            countScale * weight,
          );
        }
      });
    },
    finish(_, counts) {
      const histograms = ranked.map((__, i) => counts.subarray(2 * i * bins, 2 * (i + 1) * bins));
      return meanOfDefined(histograms.map((each) => rankHistogram(each)?.[name] ?? null)) ?? NaN;
    },
  };
}

export type MergeableName =
  | 'accuracy'
  | 'auc'
  | 'averagePrecision'
  | 'balancedAccuracy'
  | 'brier'
  | 'logLoss'
  | 'macroF1'
  | 'meanAbsoluteError'
  | 'rmse';

/** `classes`: their number. `positive`: the positive one of two classes. The metric overwrites the scores that it visits. */
export function createMergeableMetric(
  name: MergeableName,
  { classes, positive }: Readonly<Record<'classes' | 'positive', number>>,
): MergeableMetric {
  switch (name) {
    case 'rmse':
      return createMeanMetric((label, scores) => (scores[0]! - label) ** 2, Math.sqrt);
    case 'meanAbsoluteError':
      return createMeanMetric((label, scores) => Math.abs(scores[0]! - label));
    case 'accuracy':
      return createMeanMetric((label, scores) => Number(argmax(scores) === label));
    case 'logLoss':
      return createMeanMetric(logLossTerm);
    case 'brier':
      return createMeanMetric(brierTerm);
    case 'balancedAccuracy':
    case 'macroF1':
      return createClassMeanMetric(name, classes);
    case 'auc':
    case 'averagePrecision':
      return createRankingMetric(name, classes === 2 ? [positive] : upTo(classes));
  }
}
