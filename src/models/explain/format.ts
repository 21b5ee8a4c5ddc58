// The numbers and sentences of an explanation, for terminals and pages.
import { printable } from '../../base/printable.ts';
import { formatCount, formatShare, formatSignificant } from '../metrics/format.ts';
import type { ColumnExplanation, Explanation, ScoreUnit } from './explanation.ts';
import { toDisplayValue } from './units.ts';

/** Formats a displayed value (see `toDisplayValue`), with enough digits to distinguish values that differ by `step`. */
export const formatDisplayValue = (
  unit: ScoreUnit | undefined,
  shown: number,
  step?: number,
): string =>
  unit === 'share' || unit === 'log odds' ? formatShare(shown) : formatSignificant(shown, step);

export const formatScore = (unit: ScoreUnit | undefined, score: number, step?: number): string =>
  formatDisplayValue(unit, toDisplayValue(unit, score), step);

/** True if contributions multiply: they are factors of the odds, or of the predicted number. */
export const isMultiplicative = (unit: ScoreUnit | undefined) =>
  unit === 'log odds' || unit === 'logarithm';

/** Formats exp(contribution) with two significant digits, or three if it is near 1. */
function formatFactor(contribution: number): string {
  const factor = Math.exp(contribution);
  return String(Number(factor.toPrecision(factor > 0.99 && factor < 1.1 ? 3 : 2)));
}

export function formatContribution(unit: ScoreUnit | undefined, contribution: number): string {
  if (isMultiplicative(unit)) return `× ${formatFactor(contribution)}`;
  return `${contribution < 0 ? '' : '+'}${unit === 'share' ? formatShare(contribution) : formatSignificant(contribution)}`;
}

/** Formats a number with half the width of its interval, if known: `0.079 ± 0.007`. */
export function formatWithMargin(
  x: number,
  margin: number | undefined,
  text = formatSignificant(x),
): string {
  return margin === undefined ? text : `${text} ± ${Number(margin.toPrecision(1))}`;
}

/** Formats a contribution with its interval: `× 2.2 (2 … 2.4)`, `+9.9 ± 0.2`. */
export function formatContributionWithMargin(
  unit: ScoreUnit | undefined,
  contribution: number,
  margin?: number,
): string {
  const text = formatContribution(unit, contribution);
  if (margin === undefined || !isMultiplicative(unit))
    return formatWithMargin(contribution, margin, text);
  return `${text} (${formatFactor(contribution - margin)} … ${formatFactor(contribution + margin)})`;
}

/**
 * Importance of a column as a share of all columns. With labelled rows it is measured by how much worse predictions
 * are when the column is shuffled.
 */
export function formatImportance({ gain, share, margin = 0 }: ColumnExplanation): string {
  if (share === undefined) return formatShare(gain);
  const digits = margin < 0.01 ? 1 : 0;
  const [value, error] = [share, margin].map((part) => (100 * part).toFixed(digits));
  return `${value}% ± ${error}`;
}

/** A sentence that defines the importance values. */
export function describeImportance({
  metric,
  importanceMeasure = 'increase in loss when a feature is shuffled',
}: Explanation): string {
  const name = metric === undefined ? 'Importance' : 'Permutation importance';
  return `${name}: the ${importanceMeasure}, as a share of the total.`;
}

export function formatHeading({ subject, clusters, factors }: Explanation): string {
  if (factors !== undefined) return 'Components';
  if (clusters !== undefined) return 'Cluster centers';
  return subject === undefined ? 'Feature importance' : `Feature importance for ${subject}`;
}

/** The explained value: `the probability of churned = yes`, or the number. */
export function describeSubject({ unit, subject = '' }: Explanation): string {
  const name = printable(subject);
  if (unit === 'distance') return `the score of ${name}`;
  return unit === 'share' || unit === 'log odds' ? `the probability of ${name}` : name;
}

/** Quality of the model on the rows with which it is explained; undefined without labels. */
export function formatQuality({
  metric,
  baselineScore = 0,
  nSamples = 0,
}: Explanation): string | undefined {
  if (metric === undefined) return undefined;
  const rows = `${formatCount(nSamples)} rows`;
  if (metric === 'accuracy') return `Accuracy ${formatShare(baselineScore)} on ${rows}.`;
  const name = metric === 'rmse' ? 'RMSE' : 'NDCG';
  return `${name} ${formatSignificant(baselineScore)} on ${rows}.`;
}
