// Metrics and curves. A usual test set has 10,000 rows, and a usual silhouette 500 embeddings or 2,000 rows.
import { createList, createTable, normal, uniform, withInputs } from './call.ts';

const rows = 100_000;
const toSnakeCase = (name: string) => name.replace(/[A-Z]/g, (c) => `_${c.toLowerCase()}`);
const callPeer = (name: string, inputs: string) => `metrics.${toSnakeCase(name)}(${inputs})`;

function createLabels(classes: number) {
  const y = createList(rows, () => Math.floor(classes * uniform()));
  return { y, p: y.map((k) => (uniform() < 0.8 ? k : Math.floor(classes * uniform()))) };
}

const onTwoClasses = withInputs('100,000 rows, 2 classes', () => createLabels(2));
const onClusters = withInputs('100,000 rows, 10 clusters', () => createLabels(10));
const onNames = withInputs('100,000 rows, 10 named classes', () => {
  const { y, p } = createLabels(10);
  const names = createList(10, (k) => `class ${k}`);
  return { y: y.map((k) => names[k]!), p: p.map((k) => names[k]!) };
});
const onScores = withInputs('100,000 rows, 2 classes', () => {
  const { y } = createLabels(2);
  return { y, p: y.map((k) => 1 / (1 + Math.exp(normal() + 1 - 2 * k))) };
});
const onProbabilities = withInputs('100,000 rows, 10 classes', () => {
  const { y } = createLabels(10);
  const odds = y.map((k) => createList(10, (j) => uniform() + Number(j === k)));
  return { y, p: odds.map((row) => row.map((x) => x / row.reduce((a, b) => a + b))) };
});
const onNumbers = withInputs('100,000 rows', () => {
  const y = createList(rows, () => Math.exp(normal()));
  return { y, p: y.map((x) => x * Math.exp(normal() / 4)), w: y.map(uniform) };
});
const onCurve = withInputs('100,000 points', () => ({
  x: createList(rows, (i) => i / rows),
  y: createList(rows, uniform),
}));
const onEmbeddings = withInputs('5,000 × 384', () => createTable(5000, 384));
const onRows = withInputs('20,000 × 10', () => createTable(20_000, 10));
const onTable = withInputs('100,000 × 20', () => createTable(rows, 20));

const labelMetrics = [
  'accuracyScore',
  'balancedAccuracyScore',
  'precisionScore',
  'recallScore',
  'f1Score',
  'jaccardScore',
  'precisionRecallFscoreSupport',
  'matthewsCorrcoef',
  'cohenKappaScore',
  'confusionMatrix',
  'classificationReport',
] as const;
const partitionMetrics = [
  'adjustedRandScore',
  'normalizedMutualInfoScore',
  'vMeasureScore',
  'homogeneityScore',
  'completenessScore',
] as const;
const scoreMetrics = [
  'rocAucScore',
  'averagePrecisionScore',
  'logLoss',
  'brierScoreLoss',
  'rocCurve',
  'precisionRecallCurve',
] as const;
const numberMetrics = [
  'meanSquaredError',
  'rootMeanSquaredError',
  'meanAbsoluteError',
  'medianAbsoluteError',
  'r2Score',
  'explainedVarianceScore',
  'maxError',
  'meanAbsolutePercentageError',
  'meanSquaredLogError',
  'rootMeanSquaredLogError',
  'meanPinballLoss',
  'meanPoissonDeviance',
] as const;

/** What a regression report has: four metrics, two of them for a constant too, and three means by decile. */
const reportStatement = `
for metric in (metrics.root_mean_squared_error, metrics.mean_absolute_error): metric(y, p), metric(y, np.full_like(y, y.mean()))
metrics.median_absolute_error(y, p), metrics.r2_score(y, p)
pd.DataFrame({'y': y, 'error': p - y, 'size': abs(p - y)}).groupby(pd.qcut(y, 10), observed=True).mean()`;

type PairMetric = (actual: number[], predicted: number[]) => unknown;

const comparePairs = <Name extends (typeof pairMetrics)[number]>(
  define: typeof onTwoClasses | typeof onNumbers,
  names: readonly Name[],
) =>
  names.map((name) =>
    define(
      name,
      (P, { y, p }) => (P[name] as PairMetric).bind(undefined, y, p),
      callPeer(name, 'y, p'),
    ),
  );
const pairMetrics = [...labelMetrics, ...partitionMetrics, ...scoreMetrics, ...numberMetrics];

export const metricCalls = [
  ...comparePairs(onTwoClasses, labelMetrics),
  onTwoClasses(
    'fbetaScore',
    (P, { y, p }) =>
      () =>
        P.fbetaScore(y, p, { beta: 2 }),
    'metrics.fbeta_score(y, p, beta=2)',
  ),
  onNames(
    'accuracyScore',
    (P, { y, p }) =>
      () =>
        P.accuracyScore(y, p),
    'metrics.accuracy_score(y, p)',
  ),
  ...comparePairs(onClusters, partitionMetrics),
  ...comparePairs(onScores, scoreMetrics),
  onScores(
    'calibrationCurve',
    (P, { y, p }) =>
      () =>
        P.calibrationCurve(y, p),
    'calibration.calibration_curve(y, p)',
  ),
  ...(['rocAucScore', 'logLoss'] as const).map((name) =>
    onProbabilities(
      name,
      (P, { y, p }) =>
        () =>
          P[name](y, p),
      callPeer(name, name === 'logLoss' ? 'y, p' : "y, p, multi_class='ovr'"),
    ),
  ),
  onCurve(
    'auc',
    (P, { x, y }) =>
      () =>
        P.auc(x, y),
    'metrics.auc(x, y)',
  ),
  ...comparePairs(onNumbers, numberMetrics),
  onNumbers(
    ['meanSquaredError', 'weighted'],
    (P, { y, p, w }) =>
      () =>
        P.meanSquaredError(y, p, { sampleWeight: w }),
    'metrics.mean_squared_error(y, p, sample_weight=w)',
  ),
  onNumbers(
    'regressionReport',
    (P, { y, p }) =>
      () =>
        P.regressionReport(y, p),
    reportStatement,
  ),
  ...[onEmbeddings, onRows].map((define) =>
    define(
      'silhouetteScore',
      (P, { X, clusters }) =>
        () =>
          P.silhouetteScore(X, clusters),
      'metrics.silhouette_score(X, clusters)',
    ),
  ),
  onEmbeddings(
    ['silhouetteScore', 'cosine'],
    (P, { X, clusters }) =>
      () =>
        P.silhouetteScore(X, clusters, { metric: 'cosine' }),
    "metrics.silhouette_score(X, clusters, metric='cosine')",
  ),
  ...(['calinskiHarabaszScore', 'daviesBouldinScore'] as const).map((name) =>
    onTable(
      name,
      (P, { X, clusters }) =>
        () =>
          P[name](X, clusters),
      callPeer(name, 'X, clusters'),
    ),
  ),
];
