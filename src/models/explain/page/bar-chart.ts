// A horizontal bar chart with a labeled axis, used for feature importance and for the SHAP waterfall. Names and
// ticks are not scaled with the drawing, so they stay legible on narrow screens.
import type { Scale } from '../../../base/chart/scale.ts';
import { escapeHtml } from '../../../base/page/escape-html.ts';
import { renderBar } from './shapes.ts';

export type Bar = {
  readonly name: string;
  /** Shown after the name, such as the feature's value. */
  readonly detail?: string;
  /** The bar's length as text. */
  readonly value: string;
  readonly from: number;
  readonly to: number;
  readonly tooltip?: string;
};

function renderAxis({ ticks }: Scale, label: string): string {
  const marks = ticks.map(({ position, text }, i) => {
    const x = `${(100 * position).toFixed(2)}%`;
    const anchor = i === 0 ? 'start' : i === ticks.length - 1 ? 'end' : 'middle';
    return `<line x1="${x}" x2="${x}" y1="0" y2="5"/><text x="${x}" y="1.5em" text-anchor="${anchor}">${escapeHtml(text)}</text>`;
  });
  return `<div class="axis"><svg aria-hidden="true"><line x1="0" x2="100%" y1="0" y2="0"/>${marks.join('')}</svg>
<p>${escapeHtml(label)}</p></div>`;
}

export function renderBarChart(
  kind: 'importance' | 'waterfall',
  bars: readonly Bar[],
  scale: Scale,
  axisLabel: string,
): string {
  const range = { min: scale.from, max: scale.to };
  const grid = scale.ticks.map(({ position }) => scale.from + position * (scale.to - scale.from));
  const items = bars.map(({ name, detail = '', value, from, to, tooltip }) => {
    const title = tooltip === undefined ? '' : ` title="${escapeHtml(tooltip)}"`;
    const suffix = detail === '' ? '' : ` <span>${escapeHtml(detail)}</span>`;
    return `<li${title}><p><b>${escapeHtml(name)}</b>${suffix}</p><p class="number">${escapeHtml(value)}</p>
${renderBar(range, from, to, kind === 'waterfall' ? [to] : [], grid)}</li>`;
  });
  return `<div class="steps ${kind}"><ol>${items.join('\n')}</ol>
${renderAxis(scale, axisLabel)}</div>`;
}
