// Bars and numbers that all parts of the page use. Sizes are set by attributes, not inline styles, because the page's
// content security policy allows only its own style sheet.
import { percent as percentText, unbroken } from '../../metrics/words.ts';
import type { Unit } from '../explanation.ts';
import { sureAddsText } from '../words.ts';

/** Formats a share in percent, with number and unit on one line. */
export const percent = (share: number) => unbroken(percentText(share));

/** Formats a contribution on one line, with a minus sign that is as wide as a plus. */
export const addsPart = (unit: Unit | undefined, adds: number, margin?: number) =>
  `${unit === 'log odds' ? 'odds ' : ''}${unbroken(sureAddsText(unit, adds, margin)).replace(/^-/, '−')}`;

export type Scale = { readonly least: number; readonly most: number };

/** Position on a scale, from 0 to 1. */
export const placeOn = ({ least, most }: Scale, x: number) =>
  most > least ? (x - least) / (most - least) : 0.5;

/** A bar between two positions of a scale. `lines`: positions of thin lines. */
export function bar(scale: Scale, from: number, to: number, lines: readonly number[] = []): string {
  const at = (x: number) => 100 * placeOn(scale, x);
  const [left, right] = [Math.min(at(from), at(to)), Math.max(at(from), at(to))];
  const thin = lines.map((x) => {
    const place = at(x).toFixed(2);
    return `<line x1="${place}" x2="${place}" y1="0" y2="10"/>`;
  });
  return `<svg class="bar" viewBox="0 0 100 10" preserveAspectRatio="none" aria-hidden="true">
<rect class="${to < from ? 'less' : 'more'}" x="${left.toFixed(2)}" y="1" width="${Math.max(0.4, right - left).toFixed(2)}" height="8"/>${thin.join('')}</svg>`;
}
