// The loss of one row in float64, from its label y and its scores.
import { huberLoss, logisticLoss, softmaxLoss } from './nets.ts';

export type Loss = (scores: readonly number[], y: number) => number;

export const squared: Loss = (z, y) => (z[0]! - y) ** 2 / 2;
export const logistic: Loss = (z, y) => logisticLoss(z[0]!, y);
export const softmax: Loss = softmaxLoss;
export const huber =
  (delta: number): Loss =>
  (z, y) =>
    delta ** 2 * huberLoss((z[0]! - y) / delta);
export const hinge =
  (power: number): Loss =>
  (z, y) =>
    Math.max(0, 1 - (2 * y - 1) * z[0]!) ** power;
export const insensitive =
  (epsilon: number, power: number): Loss =>
  (z, y) =>
    Math.max(0, Math.abs(y - z[0]!) - epsilon) ** power;
export const crammerSinger: Loss = (z, y) =>
  Math.max(...z.map((score, k) => score + Number(k !== y))) - z[y]!;

/** Half the Tweedie deviance under a log link, for y > 0. Power 1 is Poisson, and 2 is gamma. */
export const tweedie =
  (power: number): Loss =>
  (z, y) => {
    const [mean, p, q] = [Math.exp(z[0]!), 1 - power, 2 - power];
    if (power === 1) return y * Math.log(y / mean) - y + mean;
    if (power === 2) return Math.log(mean / y) + y / mean - 1;
    return y ** q / (p * q) - (y * mean ** p) / p + mean ** q / q;
  };
