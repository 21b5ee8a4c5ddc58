// Bootstrap samples of weighted rows: each tree draws as many rows as the weights add up to, with probabilities in
// proportion to the weights, so that a row of weight 2 is drawn like two rows.
import type { Arena } from '../../../engine/memory/arena.ts';

export type BootstrapPlan = ReturnType<typeof planBootstrap>;

/**
 * Caps the draws per tree at this many times the number of rows with a weight. Beyond the cap, each draw weighs more
 * instead. With so many draws the trees hardly differ anyway.
 */
const maxDrawsPerRow = 16;

/**
 * Returns `ends`, the address of the cumulative row weights (f64); `count`, the draws per tree; and `worth`, the weight
 * of a draw. If the mean positive weight is below 1, the weights cannot be counts. Each tree then draws as many rows as
 * have a positive weight, and each draw weighs 1.
 */
export function planBootstrap({ f64, allocate }: Arena, weights: Float32Array) {
  const ends = allocate(weights.length * 8);
  let [sum, rows] = [0, 0];
  weights.forEach((weight, row) => {
    if (weight > 0) {
      sum += weight;
      rows += 1;
    }
    f64[ends / 8 + row] = sum;
  });
  const count = Math.max(1, rows, Math.min(Math.round(sum), maxDrawsPerRow * rows));
  return { ends, count, worth: Math.max(1, sum / count) };
}
