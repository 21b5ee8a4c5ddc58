// Converts between scores and displayed values: log odds are shown as probabilities, and logarithms are exponentiated.
import type { ScoreUnit } from './explanation.ts';

export function toDisplayValue(unit: ScoreUnit | undefined, score: number): number {
  if (unit === 'logarithm') return Math.exp(score);
  return unit === 'log odds' ? 1 / (1 + Math.exp(-score)) : score;
}

/** Probabilities are clamped this far from 0 and 1, where the log odds would be infinite. */
const minProbability = 1e-7;

/** The inverse of `toDisplayValue`. */
export function fromDisplayValue(unit: ScoreUnit | undefined, shown: number): number {
  if (unit === 'logarithm') return Math.log(shown);
  if (unit !== 'log odds') return shown;
  const p = Math.min(1 - minProbability, Math.max(minProbability, shown));
  return Math.log(p / (1 - p));
}

export type Weighted = { readonly weight: number; readonly score: number };

/** The score of the mean prediction of some rows; `shift` is first added to all scores. */
export const meanScore = (unit: ScoreUnit, rows: readonly Weighted[], shift = 0): number =>
  fromDisplayValue(
    unit,
    rows.reduce((sum, { weight, score }) => sum + weight * toDisplayValue(unit, score + shift), 0),
  );

/** The shift to add to all scores of `from` so that `from` and `to` have the same mean prediction. */
export function shiftBetween(
  unit: ScoreUnit,
  from: readonly Weighted[],
  to: readonly Weighted[],
): number {
  const target = meanScore(unit, to);
  const at = (shift: number) => meanScore(unit, from, shift);
  let shift = 0;
  // Newton's method with steps of limited length: if most predictions are certain, the slope is nearly 0.
  for (let i = 0; i < 50; i++) {
    const residual = target - at(shift);
    if (Math.abs(residual) < 1e-6) break;
    const slope = Math.max(0.01, (at(shift + 0.01) - at(shift - 0.01)) / 0.02);
    shift += Math.max(-2, Math.min(2, residual / slope));
  }
  return shift;
}
