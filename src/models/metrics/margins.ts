// The sampling error of a score that was measured on a finite number of rows: half the width of its 95 % interval.
//
//   share of rows   Wilson's interval, which is also valid at 0 % and 100 %
//   mean of rows    1.96 standard errors
import type { ClassificationReport } from './report.ts';

/** 95 % of a normal distribution lie within this many standard errors of its mean. */
export const Z_95 = 1.96;

/** Distance from the proportion `p` to the farther end of its Wilson interval. */
export function proportionMargin(p: number, rows: number): number {
  const k = Z_95 ** 2 / rows;
  const middle = (p + k / 2) / (1 + k);
  const half = Math.sqrt(k * p * (1 - p) + k ** 2 / 4) / (1 + k);
  return half + Math.abs(middle - p);
}

/** Margin of the mean of some numbers. `squares`: the mean of their squares. */
export const meanMargin = (mean: number, squares: number, rows: number): number =>
  Z_95 * Math.sqrt(Math.max(0, squares - mean ** 2) / Math.max(1, rows - 1));

/**
 * True if the model is not significantly better than always predicting the most frequent label. Both are scored on the
 * same rows, so only rows where exactly one of them is right count (McNemar 1947). Weights, groups and copies widen
 * this margin by the same factor as that of the accuracy.
 */
export function isNoBetterThanBaseline(report: ClassificationReport): boolean {
  const { classes, baseline, accuracy, rows, margin = Infinity } = report;
  let [gained, lost] = [0, 0];
  for (const { label, support, truePositives } of classes) {
    if (label === baseline.label) lost += support - truePositives;
    else gained += truePositives;
  }
  return (
    gained === lost ||
    gained - lost <= Z_95 * Math.sqrt(gained + lost) * (margin / proportionMargin(accuracy, rows))
  );
}
