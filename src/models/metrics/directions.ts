// Which way each metric is better. A law of the tests checks that no built-in model reports a metric that is not here.
import { lossLabels } from './loss-report.ts';

type Direction = 'lower' | 'higher';

const assign = <const Key extends string>(direction: Direction, ...lists: (readonly Key[])[]) =>
  lists.flat().map((key) => [key, direction] as const);

/** The metrics that models report. */
const reportedDirections = [
  ...assign(
    'lower',
    ['logLoss', 'brier'],
    ['rmse', 'meanSquaredError', 'mae', 'meanAbsoluteError', 'medianAbsoluteError'],
    Object.keys(lossLabels) as (keyof typeof lossLabels)[],
    ['inertia', 'meanDistance', 'distance', 'aic', 'bic', 'perplexity'],
    // Held-out rows are like the training rows, so a better model calls fewer of them unusual.
    ['noiseRate', 'meanScore', 'anomalyRate'],
    ['loss', 'error', 'divergence', 'objective', 'meanObjective'],
  ),
  ...assign(
    'higher',
    ['accuracy', 'baselineAccuracy', 'balancedAccuracy', 'auc', 'averagePrecision'],
    ['macroF1', 'microF1', 'baselineMicroF1', 'r2', 'ndcg'],
    ['explained', 'logLikelihood', 'coherence', 'tokens', 'neighbourRecall'],
  ),
];
const reported = new Map<string, Direction>(reportedDirections);

export type ReportedMetric =
  | (typeof reportedDirections)[number][0]
  | `${'ndcg' | 'precision' | 'recall' | `popular${string}`}${number}`;

/** The losses that only the library's functions compute. */
const computed = new Map<string, Direction>(
  assign('lower', [
    'meanSquaredLogError',
    'rootMeanSquaredLogError',
    'meanAbsolutePercentageError',
    'maxError',
  ]),
);

/** Ranking metrics of recommendations end in their cutoff, as in `recall10`. */
const rankingMetric = /^(popular)?(ndcg|precision|recall)\d+$/i;

export const isReportedMetric = (key: string): boolean =>
  reported.has(key) || rankingMetric.test(key);

/** Any other score, such as that of a user's function, is maximized. */
export const findDirection = (key: string): Direction =>
  reported.get(key) ?? computed.get(key) ?? 'higher';
