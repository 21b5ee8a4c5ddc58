// The SHAP waterfall of a row: bars lead from the base value to the row's score, the longest first.
import { escapeHtml } from '../../../base/page/escape-html.ts';
import type { Explanation, RowExplanation } from '../explanation.ts';
import { linearScale } from '../../../base/chart/scale.ts';
import { renderBarChart, type Bar } from './bar-chart.ts';
import { formatContributionHtml } from './shapes.ts';
import { describeSubject, formatScore } from '../format.ts';
import { withNoBreakSpaces } from '../../metrics/format.ts';

const partsShown = 15;

export function renderRowExplanation(
  { number, prediction, mean, score, parts }: RowExplanation,
  explanation: Explanation,
): string {
  const { unit, resolution } = explanation;
  const text = (x: number) => withNoBreakSpaces(formatScore(unit, x, resolution));
  const shown = parts.slice(0, partsShown);
  const others = parts.slice(partsShown);
  const rest = others.reduce((sum, { adds }) => sum + adds, 0);
  const all =
    others.length === 0
      ? shown
      : [...shown, { name: `${others.length} others`, cell: '', adds: rest }];
  const steps = [mean];
  all.forEach(({ adds }, i) => steps.push(steps[i]! + adds));
  const scale = linearScale({ from: Math.min(...steps), to: Math.max(...steps), ticks: 4, text });
  const items = all.map(({ name, cell, adds }, i): Bar => {
    return {
      name,
      detail: cell,
      value: formatContributionHtml(unit, adds),
      from: steps[i]!,
      to: steps[i + 1]!,
    };
  });
  const subject = describeSubject(explanation);
  const scaleNote =
    unit === 'log odds' ? ' (log-odds scale)' : unit === 'logarithm' ? ' (log scale)' : '';
  return `<section><h2>SHAP values for row ${number} (predicted: ${escapeHtml(prediction)})</h2>
<p>Each feature moves ${escapeHtml(subject)} from the base value, ${text(mean)}, toward this row's prediction, ${text(score)}.</p>
${renderBarChart('waterfall', items, scale, `${subject}${scaleNote}`)}</section>`;
}
