// Explains the prediction of a row: bars lead from the mean score to the score of the row, the longest first.
import { escapeHtml } from '../../../base/page/escape-html.ts';
import type { Explanation, RowExplanation } from '../explanation.ts';
import { formatContributionHtml, renderBar, type Scale } from './shapes.ts';
import { formatScore } from '../format.ts';
import { withNoBreakSpaces } from '../../metrics/format.ts';

const partsShown = 15;

export function renderRowExplanation(
  { number, prediction, mean, score, parts }: RowExplanation,
  { unit, subject = '', resolution }: Explanation,
): string {
  const shown = parts.slice(0, partsShown);
  const others = parts.slice(partsShown);
  const rest = others.reduce((sum, { adds }) => sum + adds, 0);
  const all =
    others.length === 0
      ? shown
      : [...shown, { name: `${others.length} others`, cell: '', adds: rest }];
  const steps = [mean];
  all.forEach(({ adds }, i) => steps.push(steps[i]! + adds));
  const scale: Scale = { min: Math.min(...steps), max: Math.max(...steps) };
  const items = all.map(({ name, cell, adds }, i) => {
    const value = cell === '' ? '' : ` <span>${escapeHtml(cell)}</span>`;
    return `<li><p><b>${escapeHtml(name)}</b>${value}</p><p class="number">${formatContributionHtml(unit, adds)}</p>
${renderBar(scale, steps[i]!, steps[i + 1]!, [steps[i + 1]!])}</li>`;
  });
  const text = (x: number) => withNoBreakSpaces(formatScore(unit, x, resolution));
  return `<section><h2>Row ${number}: ${escapeHtml(prediction)}</h2>
<p>From a mean row, ${text(mean)}, to this one, ${text(score)} for ${escapeHtml(subject)}:</p>
<ol class="steps">${items.join('\n')}</ol></section>`;
}
