// Whether a reported number falls, rises or stays level. The last few points of a noisy curve say nothing, and the old
// points of a smooth curve are out of date. So the window doubles for as long as its slope agrees with those of all
// shorter windows (the intersection of confidence intervals, Goldenshluger and Nemirovski 1997).
import { readIteration } from '../../../engine/program/progress.ts';
import { isHigherBetter, selectCurrentSteps, type Step } from './progress.ts';

export type Trend = {
  readonly name: string;
  readonly value: number;
  readonly direction: 'better' | 'worse' | 'level' | 'unknown' | 'diverged';
  /** Change per pass or clock, as a share of the value. */
  readonly rate: number;
  readonly per: 'pass' | 'clock';
  /** The best value so far, if it is not the last. */
  readonly best?: number;
};

/** Number of steps in the shortest window. */
export const trendWindow = 5;
/** Half the width of a slope's interval, in standard errors. It is wide, because a page tests after every step. */
const errorsMax = 4;
/** A curve is level if its slope would change it by less than this share in as many steps again. */
const levelChangeMax = 1e-3;
/** Noise that could hide a change of this share leaves the trend unknown. */
const hiddenChangeMax = 0.02;

export type Point = readonly [number, number];

/** Slope of the least-squares line through the points, and its standard error. */
export function fitSlope(points: readonly Point[]): readonly [slope: number, error: number] {
  const n = points.length;
  const mean = (axis: 0 | 1) => points.reduce((sum, point) => sum + point[axis], 0) / n;
  const [mx, my] = [mean(0), mean(1)];
  const xx = points.reduce((sum, [x]) => sum + (x - mx) ** 2, 0);
  const slope = points.reduce((sum, [x, y]) => sum + (x - mx) * (y - my), 0) / xx;
  if (n < 3) return [slope, 0];
  const rest = points.reduce((sum, [x, y]) => sum + (y - my - slope * (x - mx)) ** 2, 0);
  return [slope, Math.sqrt(rest / (n - 2) / xx)];
}

/** The standard deviation of the noise, from the median distance of a point from the line through its neighbours. */
function estimateNoise(points: readonly Point[]): number {
  const distances = points.slice(2).map(([x2, y2], i) => {
    const [[x0, y0], [x1, y1]] = [points[i]!, points[i + 1]!];
    const share = (x1 - x0) / (x2 - x0);
    return Math.abs(y0 + share * (y2 - y0) - y1) / Math.hypot(1, share, 1 - share);
  });
  return (distances.sort((a, b) => a - b)[distances.length >> 1] ?? 0) / 0.6745;
}

/** The points that a slope's noise is estimated from, at least. */
const noiseWindow = 40;

/** The slope of a curve's last `count` points, which are its `window`, and half the width of its interval. */
function fitWindow(points: readonly Point[], count: number) {
  const window = points.slice(-count);
  const mean = window.reduce((sum, [x]) => sum + x, 0) / window.length;
  const spread = Math.sqrt(window.reduce((sum, [x]) => sum + (x - mean) ** 2, 0));
  const noise = estimateNoise(points.slice(-Math.max(count, noiseWindow)));
  return { window, slope: fitSlope(window)[0], margin: (errorsMax * noise) / spread };
}

function fitLongestWindow(points: readonly Point[]) {
  let best = fitWindow(points, trendWindow);
  let [low, high] = [best.slope - best.margin, best.slope + best.margin];
  for (let count = 2 * trendWindow; count <= points.length / 2; count *= 2) {
    const longer = fitWindow(points, count);
    low = Math.max(low, longer.slope - longer.margin);
    high = Math.min(high, longer.slope + longer.margin);
    if (low > high) break;
    best = longer;
  }
  return best;
}

/** An outlier among the last points ends the doubling early. So the window from before them counts, if it is longer. */
function fitRecentSlope(points: readonly Point[]) {
  const recent = fitLongestWindow(points);
  if (points.length < noiseWindow) return recent;
  const { length } = fitLongestWindow(points.slice(0, -trendWindow)).window;
  return length > recent.window.length ? fitWindow(points, length) : recent;
}

/** A restart repeats passes, and their new points replace the old ones. */
function dropSuperseded(points: readonly Point[]): readonly Point[] {
  const kept: Point[] = [];
  for (const point of points) {
    while (kept.length > 0 && kept.at(-1)![0] >= point[0]) kept.pop();
    kept.push(point);
  }
  return kept;
}

/** `sign`: 1 if lower is better, else −1. */
function judgeCurve(points: readonly Point[], sign: number): Pick<Trend, 'direction' | 'rate'> {
  if (points.length < 2) return { direction: 'unknown', rate: 0 };
  const { window, slope, margin } = fitRecentSlope(points);
  const size = Math.abs(window.reduce((sum, [, y]) => sum + y, 0) / window.length) || 1;
  const length = points.at(-1)![0] - points[0]![0];
  const rate = Math.abs(slope) / size;
  // At the start, the bend of the curve looks like noise, but steps that all improve are no noise.
  const isImproving = window.slice(1).every(([, y], i) => sign * (y - window[i]![1]) < 0);
  if (Math.abs(slope) <= margin && !isImproving)
    return { direction: (margin * length) / size > hiddenChangeMax ? 'unknown' : 'level', rate };
  if (rate * length <= levelChangeMax) return { direction: 'level', rate };
  return { direction: sign * slope < 0 ? 'better' : 'worse', rate };
}

export function computeTrend(steps: readonly Step[], name: string): Trend | undefined {
  const reported = selectCurrentSteps(steps).filter(({ values }) => values[name] !== undefined);
  const value = reported.at(-1)?.values[name];
  if (value === undefined) return undefined;
  const per = reported.every(({ values }) => readIteration(values) !== undefined)
    ? 'pass'
    : 'clock';
  const points = reported.map(({ clock, values }): Point => {
    return [per === 'pass' ? readIteration(values)! : clock, values[name]!];
  });
  const sign = isHigherBetter(name) ? -1 : 1;
  const finite = points.map(([, y]) => y).filter(Number.isFinite);
  const best = finite.reduce(
    (bestSoFar, y) => (sign * y < sign * bestSoFar ? y : bestSoFar),
    finite[0] ?? value,
  );
  const base = { name, value, per, ...(!Object.is(best, value) && { best }) } as const;
  if (!Number.isFinite(value)) return { ...base, direction: 'diverged', rate: 0 };
  const curve = dropSuperseded(points.filter(([, y]) => Number.isFinite(y)));
  return { ...base, ...judgeCurve(curve, sign) };
}
