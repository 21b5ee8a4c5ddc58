// The SHAP waterfall of a row: bars lead from the base value to the row's score, the longest first.
import { maxBy, minBy } from '../../../base/lists.ts';
import { escapeHtml } from '../../../base/page/escape-html.ts';
import type { Explanation, RowExplanation } from '../explanation.ts';
import { linearScale } from '../../../base/chart/scale.ts';
import { renderBarChart, type Bar } from './bar-chart.ts';
import { formatContributionHtml } from './shapes.ts';
import { describeSubject, formatScore } from '../format.ts';
import { withNoBreakSpaces } from '../../metrics/format.ts';

const partsShown = 15;

export function renderRowExplanation(
  { number, prediction, baseValue, score, shapValues }: RowExplanation,
  explanation: Explanation,
): string {
  const { unit, resolution } = explanation;
  const text = (x: number) => withNoBreakSpaces(formatScore(unit, x, resolution));
  const shown = shapValues.slice(0, partsShown);
  const others = shapValues.slice(partsShown);
  const rest = others.reduce((sum, { value }) => sum + value, 0);
  const all =
    others.length === 0
      ? shown
      : [...shown, { name: `${others.length} others`, featureValue: '', value: rest }];
  const steps = [baseValue];
  all.forEach(({ value }, i) => steps.push(steps[i]! + value));
  const scale = linearScale({ from: minBy(steps), to: maxBy(steps), ticks: 4, text });
  const items = all.map(({ name, featureValue, value }, i): Bar => {
    return {
      name,
      detail: featureValue,
      value: formatContributionHtml(unit, value),
      from: steps[i]!,
      to: steps[i + 1]!,
    };
  });
  const subject = describeSubject(explanation);
  const scaleNote =
    unit === 'log odds' ? ' (log-odds scale)' : unit === 'logarithm' ? ' (log scale)' : '';
  return `<section><h2>SHAP values for row ${number} (predicted: ${escapeHtml(prediction)})</h2>
<p>Each feature moves ${escapeHtml(subject)} from the base value, ${text(baseValue)}, toward this row's prediction, ${text(score)}.</p>
${renderBarChart('waterfall', items, scale, `${subject}${scaleNote}`)}</section>`;
}
