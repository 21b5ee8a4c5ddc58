// Explains the prediction of a row: bars lead from the mean score to the score of the row, the longest first.
import { escaped } from '../../../base/page/escaped.ts';
import type { Explanation, RowExplained } from '../explanation.ts';
import { addsPart, bar, type Scale } from './shapes.ts';
import { scoreText } from '../words.ts';
import { unbroken } from '../../metrics/words.ts';

const partsShown = 15;

export function rowPart(
  { number, prediction, mean, score, parts }: RowExplained,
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
  const scale: Scale = { least: Math.min(...steps), most: Math.max(...steps) };
  const items = all.map(({ name, cell, adds }, i) => {
    const value = cell === '' ? '' : ` <span>${escaped(cell)}</span>`;
    return `<li><p><b>${escaped(name)}</b>${value}</p><p class="number">${addsPart(unit, adds)}</p>
${bar(scale, steps[i]!, steps[i + 1]!, [steps[i + 1]!])}</li>`;
  });
  const text = (x: number) => unbroken(scoreText(unit, x, resolution));
  return `<section><h2>Row ${number}: ${escaped(prediction)}</h2>
<p>From a mean row, ${text(mean)}, to this one, ${text(score)} for ${escaped(subject)}:</p>
<ol class="steps">${items.join('\n')}</ol></section>`;
}
