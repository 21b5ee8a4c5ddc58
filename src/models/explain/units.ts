// Converts between scores and displayed values: log odds are shown as probabilities, and logarithms are exponentiated.
import type { Unit } from './explanation.ts';

export function shownAs(unit: Unit | undefined, score: number): number {
  if (unit === 'logarithm') return Math.exp(score);
  return unit === 'log odds' ? 1 / (1 + Math.exp(-score)) : score;
}

/** Probabilities are clamped this far from 0 and 1, where the log odds would be infinite. */
const leastChance = 1e-7;

/** The inverse of `shownAs`. */
export function scoreOf(unit: Unit | undefined, shown: number): number {
  if (unit === 'logarithm') return Math.log(shown);
  if (unit !== 'log odds') return shown;
  const chance = Math.min(1 - leastChance, Math.max(leastChance, shown));
  return Math.log(chance / (1 - chance));
}

export type Weighted = { readonly weight: number; readonly score: number };

/** The score of the mean prediction of some rows; `shift` is first added to all scores. */
export const meanScore = (unit: Unit, rows: readonly Weighted[], shift = 0): number =>
  scoreOf(
    unit,
    rows.reduce((sum, { weight, score }) => sum + weight * shownAs(unit, score + shift), 0),
  );

/** The shift to add to all scores of `from` so that `from` and `to` have the same mean prediction. */
export function shiftBetween(
  unit: Unit,
  from: readonly Weighted[],
  to: readonly Weighted[],
): number {
  const wanted = meanScore(unit, to);
  const at = (shift: number) => meanScore(unit, from, shift);
  let shift = 0;
  // Newton's method with steps of limited length: if most predictions are certain, the slope is nearly 0.
  for (let i = 0; i < 50; i++) {
    const left = wanted - at(shift);
    if (Math.abs(left) < 1e-6) break;
    const slope = Math.max(0.01, (at(shift + 0.01) - at(shift - 0.01)) / 0.02);
    shift += Math.max(-2, Math.min(2, left / slope));
  }
  return shift;
}
