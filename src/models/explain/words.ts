// The numbers and sentences of an explanation, for terminals and pages.
import { printable } from '../../base/printable.ts';
import { countText, percent, short } from '../metrics/words.ts';
import type { ColumnExplained, Explanation, Unit } from './explanation.ts';
import { shownAs } from './units.ts';

/** Formats a displayed value (see `shownAs`), with enough digits to distinguish values that differ by `step`. */
export const shownText = (unit: Unit | undefined, shown: number, step?: number): string =>
  unit === 'share' || unit === 'log odds' ? percent(shown) : short(shown, step);

export const scoreText = (unit: Unit | undefined, score: number, step?: number): string =>
  shownText(unit, shownAs(unit, score), step);

/** True if contributions multiply: they are factors of the odds, or of the predicted number. */
export const isFactor = (unit: Unit | undefined) => unit === 'log odds' || unit === 'logarithm';

/** Formats exp(adds) with two significant digits, or three if it is near 1. */
function factorText(adds: number): string {
  const factor = Math.exp(adds);
  return String(Number(factor.toPrecision(factor > 0.99 && factor < 1.1 ? 3 : 2)));
}

/** A contribution to a score. */
export function addsText(unit: Unit | undefined, adds: number): string {
  if (isFactor(unit)) return `× ${factorText(adds)}`;
  return `${adds < 0 ? '' : '+'}${unit === 'share' ? percent(adds) : short(adds)}`;
}

/** Formats a number with half the width of its interval, if known: `0.079 ± 0.007`. */
export function sureText(x: number, margin: number | undefined, text = short(x)): string {
  return margin === undefined ? text : `${text} ± ${Number(margin.toPrecision(1))}`;
}

/** Formats a contribution with its interval: `× 2.2 (2 … 2.4)`, `+9.9 ± 0.2`. */
export function sureAddsText(unit: Unit | undefined, adds: number, margin?: number): string {
  const own = addsText(unit, adds);
  if (margin === undefined || !isFactor(unit)) return sureText(adds, margin, own);
  return `${own} (${factorText(adds - margin)} … ${factorText(adds + margin)})`;
}

/**
 * Importance of a column as a share of all columns. With labelled rows it is measured by how much worse predictions
 * are when the column is shuffled.
 */
export function importanceText({ gain, share, margin = 0 }: ColumnExplained): string {
  if (share === undefined) return percent(gain);
  const digits = margin < 0.01 ? 1 : 0;
  const [own, apart] = [share, margin].map((part) => (100 * part).toFixed(digits));
  return `${own} ± ${apart} %`;
}

export const importanceNote =
  'Importance is how much worse predictions are when the column is shuffled, as a share of all columns.';

/** The heading of an explanation. */
export function headingOf({ subject, clusters, factors }: Explanation): string {
  if (factors !== undefined) return 'What rows are made of';
  if (clusters !== undefined) return 'What is in each cluster';
  return subject === undefined ? 'What the model looks at' : `What decides ${subject}`;
}

/** The explained value: `the chance of churned = yes`, or the number. */
export function subjectText({ unit, subject = '' }: Explanation): string {
  const name = printable(subject);
  if (unit === 'distance') return `the score of ${name}`;
  return unit === 'share' || unit === 'log odds' ? `the chance of ${name}` : name;
}

/** Quality of the model on the rows with which it is explained; undefined without labels. */
export function qualityText({ metric, quality = 0, tried = 0 }: Explanation): string | undefined {
  if (metric === undefined) return undefined;
  const rows = `${countText(tried)} rows`;
  if (metric === 'accuracy') return `Right for ${percent(quality)} of ${rows}.`;
  const name = metric === 'rmse' ? 'Root mean squared error' : 'NDCG';
  return `${name} ${short(quality)} on ${rows}.`;
}
