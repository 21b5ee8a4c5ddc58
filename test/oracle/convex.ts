// Minimizes a convex function of a few variables, smooth or not, by the ellipsoid method (Shor 1977).
import { differentiate } from './nets.ts';

type Objective = (x: readonly number[]) => number;

export const dot = (a: readonly number[], b: readonly number[]): number =>
  a.reduce((total, value, i) => total + value * b[i]!, 0);

/** The gradient by central differences. */
export const computeGradient = (f: Objective, x: readonly number[], step = 1e-5): number[] =>
  x.map((value, i) => differentiate((moved) => f(x.with(i, moved)), value, step));

/** The minimum within a distance of 20 from the origin, to about 1e-7. Needs at least two variables. */
export function minimize(f: Objective, n: number): number {
  let centre = new Array<number>(n).fill(0);
  // The ellipsoid is { centre + Σ u_i axes_i : ‖u‖ ≤ 1 }.
  let axes: number[][] = centre.map((_, i) => centre.with(i, 20));
  const [growth, cut] = [n / Math.sqrt(n * n - 1), 1 - Math.sqrt((n - 1) / (n + 1))];
  let best = Infinity;
  for (let step = 0; step < 100 * n * n; step++) {
    best = Math.min(best, f(centre));
    const gradient = computeGradient(f, centre, 1e-9);
    const slopes = axes.map((axis) => dot(axis, gradient));
    const gap = Math.hypot(...slopes);
    if (gap < 1e-7) return best;
    const move = centre.map(
      (_, j) =>
        dot(
          slopes,
          axes.map((axis) => axis[j]!),
        ) / gap,
    );
    centre = centre.map((x, j) => x - move[j]! / (n + 1));
    axes = axes.map((axis, i) =>
      axis.map((x, j) => growth * (x - (cut * slopes[i]! * move[j]!) / gap)),
    );
  }
  throw new Error('the ellipsoid method did not converge');
}
