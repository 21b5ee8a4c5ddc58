// Gaussian mixtures in float64, from their definitions.
import { sum } from './rounding.ts';

type Vector = readonly number[];
export type Component = {
  readonly weight: number;
  readonly mean: Vector;
  readonly covariance: readonly Vector[];
};

/** ln N(x | mean, covariance), as a product of conditional densities. */
export function logNormal(x: Vector, { mean, covariance }: Omit<Component, 'weight'>): number {
  const [rest, C] = [x.map((value, j) => value - mean[j]!), covariance.map((row) => [...row])];
  let total = 0;
  C.forEach((pivot, j) => {
    total -= (Math.log(2 * Math.PI * pivot[j]!) + rest[j]! ** 2 / pivot[j]!) / 2;
    for (let i = j + 1; i < x.length; i++) {
      const factor = C[i]![j]! / pivot[j]!;
      rest[i]! -= factor * rest[j]!;
      C[i] = C[i]!.map((value, t) => value - factor * pivot[t]!);
    }
  });
  return total;
}

/** The responsibilities of the components for a row, and its log density. */
export function expect(x: Vector, components: readonly Component[]) {
  const scores = components.map((each) => Math.log(each.weight) + logNormal(x, each));
  const highest = Math.max(...scores);
  const density = highest + Math.log(sum(scores.map((score) => Math.exp(score - highest))));
  return { density, shares: scores.map((score) => Math.exp(score - density)) };
}

/** The weighted mean and covariance. `weight`: the sum of the weights. */
export function estimate(X: readonly Vector[], weights: Vector): Component {
  const weight = sum(weights);
  const average = (term: (x: Vector) => number) =>
    sum(X.map((x, i) => weights[i]! * term(x))) / weight;
  const mean = X[0]!.map((_, j) => average((x) => x[j]!));
  const covariance = mean.map((a, i) =>
    mean.map((b, j) => average((x) => (x[i]! - a) * (x[j]! - b))),
  );
  return { weight, mean, covariance };
}
