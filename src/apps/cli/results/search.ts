// The result of a hyperparameter search: the best candidates, and the options that train the winner again.
import { formatMetric, formatTable } from '../../../base/format.ts';
import { formatMessage } from '../../../base/message.ts';
import type { TrainDone } from '../../../jobs/job.ts';
import { formatOptionFlags } from '../../../models/core/options/options.ts';
import { signedScore } from '../../../models/metrics/compare.ts';
import { metricName } from '../../../models/metrics/progress.ts';

const rowsShown = 10;

/** `details` shows all candidates. */
export function formatSearch(search: TrainDone['search'], details: boolean): string {
  if (search === undefined) return '';
  const { bestParams, scoring, cvResults } = search;
  const best = formatMessage(formatOptionFlags(bestParams));
  const scored = cvResults.filter(({ error }) => error === undefined);
  const ranked = scored.sort(
    (a, b) =>
      b.folds.length - a.folds.length ||
      signedScore(b.metrics, scoring) - signedScore(a.metrics, scoring),
  );
  const names = Object.keys(bestParams);
  const rows = ranked
    .slice(0, details ? Infinity : rowsShown)
    .map((result) => [
      formatMessage(formatOptionFlags(result.params)) === best ? '*' : '',
      ...names.map((name) => String(result.params[name])),
      formatMetric(scoring, result.metrics[scoring] ?? NaN),
      String(result.folds.length),
    ]);
  const failed = cvResults.length - scored.length;
  const count = `${cvResults.length} ${cvResults.length === 1 ? 'candidate' : 'candidates'}`;
  const heading = `Best of ${count}${failed > 0 ? ` (${failed} diverged)` : ''}: ${best}`;
  return `${heading}\n${formatTable([['', ...names, metricName(scoring), 'folds'], ...rows])}`;
}
