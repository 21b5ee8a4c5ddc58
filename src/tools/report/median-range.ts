// Combines the results of several seeds: their median and range.
import { minBy } from '../../base/lists.ts';
import { lastItem } from '../../base/assert.ts';

export type MedianRange = { readonly low: number; readonly middle: number; readonly high: number };

/** The median is the middle value, or the mean of the two in the middle. */
export function medianRange(values: readonly number[]): MedianRange {
  const sorted = [...values].sort((a, b) => a - b);
  const half = (sorted.length - 1) / 2;
  const middle = (sorted[Math.floor(half)]! + sorted[Math.ceil(half)]!) / 2;
  return { low: sorted[0]!, middle, high: lastItem(sorted) };
}

/** `0.57 (0.53 to 0.60)`, or only the median if all are equal. */
export function formatMedianRange(
  { low, middle, high }: MedianRange,
  text: (value: number) => string,
): string {
  const [from, to] = [text(low), text(high)];
  return from === to ? text(middle) : `${text(middle)} (${from} to ${to})`;
}

export type Point = { readonly x: number; readonly y: number };

/** The height of a curve at `x`, by linear interpolation; before and after its points it is constant. */
function interpolate(curve: readonly Point[], x: number): number {
  const next = curve.findIndex((point) => point.x >= x);
  if (next <= 0) return (next === 0 ? curve[0]! : curve.at(-1)!).y;
  const [before, after] = [curve[next - 1]!, curve[next]!];
  const share = (x - before.x) / (after.x - before.x || 1);
  return before.y + share * (after.y - before.y);
}

const resampleSteps = 60;

/**
 * Combines the curves of several seeds. Curves with the same x values are combined point by point. Others are
 * resampled evenly, up to the median of their end points. With `isLogarithmic`, y is interpolated on a log scale.
 */
export function combineCurves(
  curves: readonly (readonly Point[])[],
  isLogarithmic = false,
): readonly (MedianRange & { readonly x: number })[] {
  const [firstCurve = []] = curves;
  const hasSameXs = curves.every(
    (curve) =>
      curve.length === firstCurve.length && curve.every(({ x }, i) => x === firstCurve[i]!.x),
  );
  if (hasSameXs) {
    return firstCurve.map(({ x }, i) => ({
      x,
      ...medianRange(curves.map((curve) => curve[i]!.y)),
    }));
  }
  if (isLogarithmic) {
    const powers = curves.map((curve) => curve.map(({ x, y }) => ({ x, y: Math.log10(y) })));
    return combineCurves(powers).map(({ x, low, middle, high }) => {
      return { x, low: 10 ** low, middle: 10 ** middle, high: 10 ** high };
    });
  }
  const first = minBy(curves, (curve) => curve[0]!.x);
  const last = medianRange(curves.map((curve) => curve.at(-1)!.x)).middle;
  return Array.from({ length: resampleSteps + 1 }, (_, i) => {
    const x = first + ((last - first) * i) / resampleSteps;
    return { x, ...medianRange(curves.map((curve) => interpolate(curve, x))) };
  });
}
