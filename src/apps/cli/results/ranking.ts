// Prints the ranking metrics of recommendations, with the most popular items or the recent best sellers as a baseline.
import { formatNumber, formatPercent, formatTable } from '../../../base/format.ts';
import type { Metrics } from '../../../models/core/options/options.ts';

const measures = ['Precision', 'Recall', 'Ndcg'] as const;
const modelMetricName = (measure: string) => measure.toLowerCase();

/** The k of the top-k metrics; undefined if there are no ranking metrics. */
function findTopK(metrics: Metrics): number | undefined {
  const name = Object.keys(metrics).find((key) => /^popularNdcg\d+$/.test(key));
  return name === undefined ? undefined : Number(name.slice('popularNdcg'.length));
}

const remedy =
  'Warning: the baseline scores higher. Recommend popular items, or train on more\n' +
  'ratings. With --implicit, a lower --confidence gives counts less weight.\n\n';

/** The metrics that `formatRanking` does not show. */
export function withoutRanking(metrics: Metrics): Metrics {
  const k = findTopK(metrics);
  if (k === undefined) return metrics;
  const shown = new Set(
    measures.flatMap((name) => [`${modelMetricName(name)}${k}`, `popular${name}${k}`]),
  );
  return Object.fromEntries(Object.entries(metrics).filter(([name]) => !shown.has(name)));
}

/** `hasTrends`: the model was trained with times. */
export function formatRanking(metrics: Metrics, hasTrends = false): string {
  const k = findTopK(metrics);
  if (k === undefined) return '';
  const row = (title: string, toMetricName: (measure: string) => string) => {
    const [precision = 0, recall = 0, ndcg = 0] = measures.map(
      (name) => metrics[`${toMetricName(name)}${k}`] ?? 0,
    );
    const shares = [precision, recall].map(formatPercent);
    return [title, ...shares, formatNumber(Number(ndcg.toFixed(3)))];
  };
  const baseline = hasTrends ? 'recent best sellers' : 'popularity baseline';
  const table = formatTable([
    ['', 'precision', 'recall', 'NDCG'],
    row('model', modelMetricName),
    row(baseline, (name) => `popular${name}`),
  ]);
  const isWorse = (metrics[`ndcg${k}`] ?? 0) < (metrics[`popularNdcg${k}`] ?? 0);
  const title = `Top-${k} recommendations, scored on held-out interactions:`;
  return `${isWorse ? remedy : ''}${title}\n${table}`;
}
