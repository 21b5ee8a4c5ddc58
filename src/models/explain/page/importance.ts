// The bar chart of feature importance.
import { maxBy } from '../../../base/lists.ts';
import { linearScale } from '../../../base/chart/scale.ts';
import { escapeHtml } from '../../../base/page/escape-html.ts';
import { withNoBreakSpaces } from '../../metrics/format.ts';
import type { Explanation } from '../explanation.ts';
import { describeImportance, formatImportance } from '../format.ts';
import { renderBarChart, type Bar } from './bar-chart.ts';

const maxBars = 20;

export function renderImportanceChart(explanation: Explanation): string {
  const { columns } = explanation;
  // A time limit can leave features without permutation importance. Their gain is in another unit, so they get no bar.
  const permuted = columns.filter(({ share }) => share !== undefined);
  const shown = (permuted.length > 0 ? permuted : columns).slice(0, maxBars);
  if (shown.length === 0) return '';
  const definition = describeImportance(explanation);
  const bars = shown.map((column): Bar => {
    const { name, gain, share = gain } = column;
    const value = withNoBreakSpaces(formatImportance(column));
    return { name, value, from: 0, to: share, tooltip: `${name}: ${value}. ${definition}` };
  });
  const scale = linearScale({
    from: 0,
    to: maxBy(bars, ({ to }) => to, 0.01),
    text: (share) => `${Number((100 * share).toPrecision(3))}%`,
  });
  const notes = [
    definition,
    ...(permuted.length > 0 ? ['Margins are 95% confidence intervals, in percentage points.'] : []),
    ...(shown.length < columns.length ? [`The chart shows the top ${shown.length} features.`] : []),
  ];
  return `${renderBarChart('importance', bars, scale, 'share of total importance')}
<p class="note">${escapeHtml(notes.join(' '))}</p>`;
}
