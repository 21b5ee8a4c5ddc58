// The result of a hyperparameter search: the best candidates, and the options that train the winner again.
import { formatMetric, formatTable } from '../../../base/format.ts';
import type { TrainDone } from '../../../jobs/job.ts';
import { formatOptionFlags } from '../../../models/core/options.ts';
import { signedScore } from '../../../models/metrics/compare.ts';
import { metricName } from '../../../models/metrics/progress.ts';

const rowsShown = 10;

/** `details` shows all candidates. */
export function formatSearch(search: TrainDone['search'], details: boolean): string {
  if (search === undefined) return '';
  const { params, by, results } = search;
  const best = formatOptionFlags(params);
  const scored = results.filter(({ error }) => error === undefined);
  const ranked = scored.sort(
    (a, b) =>
      b.folds.length - a.folds.length || signedScore(b.metrics, by) - signedScore(a.metrics, by),
  );
  const names = Object.keys(params);
  const rows = ranked
    .slice(0, details ? Infinity : rowsShown)
    .map((result) => [
      formatOptionFlags(result.params) === best ? '*' : '',
      ...names.map((name) => String(result.params[name])),
      formatMetric(by, result.metrics[by] ?? NaN),
      String(result.folds.length),
    ]);
  const failed = results.length - scored.length;
  const count = `${results.length} ${results.length === 1 ? 'candidate' : 'candidates'}`;
  const heading = `Best of ${count}${failed > 0 ? ` (${failed} diverged)` : ''}: ${best}`;
  return `${heading}\n${formatTable([['', ...names, metricName(by), 'folds'], ...rows])}`;
}
