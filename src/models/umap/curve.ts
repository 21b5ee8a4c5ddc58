// Fits the similarity 1 / (1 + a d^2b) of embedded rows to min(1, exp(−(d − minDist) / spread)), by least squares at 300
// distances from 0 to 3 spread. The method is Levenberg and Marquardt's, in log a and log b.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { UmapOptions } from './options.ts';

export type Curve = { readonly a: number; readonly b: number };

const [points, maxSteps] = [300, 100];

/** The squared error, its halved gradient g, and the Gauss–Newton matrix h. `differentiate`: log(a d^2b) by the two unknowns. */
function measureFit(
  { a, b }: Curve,
  { minDist, spread }: Pick<UmapOptions, 'minDist' | 'spread'>,
  differentiate: (distance: number) => readonly [number, number],
) {
  const sums = { error: 0, g0: 0, g1: 0, h00: 0, h01: 0, h11: 0 };
  // At the distance 0 both functions are 1.
  for (let i = 1; i < points; i++) {
    const distance = (3 * spread * i) / (points - 1);
    const similarity = 1 / (1 + a * distance ** (2 * b));
    const residual = similarity - Math.min(1, Math.exp((minDist - distance) / spread));
    const [slope, [u, v]] = [similarity * (similarity - 1), differentiate(distance)];
    sums.error += residual ** 2;
    sums.g0 += residual * slope * u;
    sums.g1 += residual * slope * v;
    sums.h00 += (slope * u) ** 2;
    sums.h01 += slope ** 2 * u * v;
    sums.h11 += (slope * v) ** 2;
  }
  return sums;
}

/** Fits those of a and b that are not given. @throws ERR_CONFIG if the minimum distance exceeds the spread */
export function fitCurve(options: Pick<UmapOptions, 'minDist' | 'spread' | 'a' | 'b'>): Curve {
  const { minDist, spread, a: givenA, b: givenB } = options;
  if (givenA !== undefined && givenB !== undefined) return { a: givenA, b: givenB };
  if (minDist > spread) {
    const rule = msg`--min-dist must be at most --spread, ${spread}, got ${minDist}`;
    throw new SystemError('ERR_CONFIG', msg`${rule}; lower the one, or raise the other`);
  }
  const evaluate = (logA: number, logB: number) => {
    const b = givenB ?? Math.exp(logB);
    const curve = { a: givenA ?? Math.exp(logA) / spread ** (2 * b), b };
    const unit = givenA === undefined ? spread : 1;
    const sums = measureFit(curve, options, (distance) => [
      Number(givenA === undefined),
      givenB === undefined ? 2 * b * Math.log(distance / unit) : 0,
    ]);
    return { logA, logB, curve, ...sums };
  };
  let best = evaluate(0, 0);
  for (let step = 0, damping = 1; step < maxSteps && damping < 1e6; step++) {
    const { g0, g1, h01 } = best;
    const [h00, h11] = [best.h00 + damping, best.h11 + damping];
    const determinant = h00 * h11 - h01 ** 2;
    const next = evaluate(
      best.logA - (h11 * g0 - h01 * g1) / determinant,
      best.logB - (h00 * g1 - h01 * g0) / determinant,
    );
    damping *= next.error < best.error ? 0.3 : 10;
    if (next.error < best.error) best = next;
  }
  // The last digits of a power differ between versions of V8.
  return { a: givenA ?? Math.fround(best.curve.a), b: givenB ?? Math.fround(best.curve.b) };
}
