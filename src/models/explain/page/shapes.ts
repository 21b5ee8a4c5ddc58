// Bars and numbers that all parts of the page use. Sizes are set by attributes, not inline styles, because the page's
// content security policy allows only its own style sheet.
import { formatShare as percentText, withNoBreakSpaces } from '../../metrics/format.ts';
import type { ScoreUnit } from '../explanation.ts';
import { formatContributionWithMargin } from '../format.ts';

/** Formats a share in percent, with number and unit on one line. */
export const percent = (share: number) => withNoBreakSpaces(percentText(share));

/** Formats a contribution on one line, with a minus sign that is as wide as a plus. */
export const formatContributionHtml = (
  unit: ScoreUnit | undefined,
  adds: number,
  margin?: number,
) =>
  `${unit === 'log odds' ? 'odds ' : ''}${withNoBreakSpaces(formatContributionWithMargin(unit, adds, margin)).replace(/^-/, '−')}`;

export type Scale = { readonly min: number; readonly max: number };

/** Position on a scale, from 0 to 1. */
export const toScaleFraction = ({ min, max }: Scale, x: number) =>
  max > min ? (x - min) / (max - min) : 0.5;

/** A bar between two positions of a scale. `lines`: positions of thin lines; `grid`: of grid lines. */
export function renderBar(
  scale: Scale,
  from: number,
  to: number,
  lines: readonly number[] = [],
  grid: readonly number[] = [],
): string {
  const at = (x: number) => 100 * toScaleFraction(scale, x);
  const [left, right] = [Math.min(at(from), at(to)), Math.max(at(from), at(to))];
  const renderLines = (values: readonly number[], attributes = '') =>
    values
      .map((x) => {
        const position = at(x).toFixed(2);
        return `<line${attributes} x1="${position}" x2="${position}" y1="0" y2="10"/>`;
      })
      .join('');
  return `<svg class="bar" viewBox="0 0 100 10" preserveAspectRatio="none" aria-hidden="true">
${renderLines(grid, ' class="grid"')}<rect class="${to < from ? 'less' : 'more'}" x="${left.toFixed(2)}" y="1" width="${Math.max(0.4, right - left).toFixed(2)}" height="8"/>${renderLines(lines)}</svg>`;
}
