// Smooths a noisy curve.
import { maxBy, minBy } from '../../../base/lists.ts';

type Point = readonly [x: number, y: number];

const minPoints = 20;
/** A curve is noisy if its total variation, Σ|Δy|, is at least this multiple of its range of y. */
const noiseRatio = 4;
/** Width of the moving average, as a share of all points. */
const windowShare = 1 / 12;

/** The centred moving average; undefined for a curve that needs no smoothing. */
export function smoothCurve(points: readonly Point[]): readonly Point[] | undefined {
  if (points.length < minPoints) return undefined;
  const ys = points.map(([, y]) => y);
  const height = maxBy(ys) - minBy(ys);
  const variation = ys.slice(1).reduce((sum, y, i) => sum + Math.abs(y - ys[i]!), 0);
  if (variation < noiseRatio * height || height === 0) return undefined;
  const maxReach = Math.ceil((windowShare * points.length) / 2);
  return points.map(([x], i) => {
    // The window stays symmetric and shrinks at the ends, so that the end points do not move.
    const reach = Math.min(maxReach, i, points.length - 1 - i);
    const window = ys.slice(i - reach, i + reach + 1);
    return [x, window.reduce((sum, y) => sum + y, 0) / window.length];
  });
}
