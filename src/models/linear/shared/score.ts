// Scores of rows by a linear model, x_i'w + b in f64, and the squared errors of rows with labels. Every host scores
// its own rows.
//
//   { weights: columns × f32, intercept } ─▶ scores: rows × f64      sums: Σ (y − s)², Σ y, Σ y²
import type { Setup } from '../../../engine/program/program.ts';
import { callKernel, f64 } from '../../core/solver/buffers.ts';
import { Solver } from '../../core/solver/solver.ts';

export type LinearScoreOptions = {
  /** Byte offset of the weights in the shared memory. */
  readonly weights: number;
  readonly intercept: number;
};

const solver = new Solver({
  name: 'linear-score',
  shape: ({ options }: Setup<LinearScoreOptions>) => ({
    w: options.weights,
    intercept: options.intercept,
  }),
  buffers: () => ({ sums: f64(3) }),
  perRow: () => ({ scores: f64(1) }),
});

const scoreRows = solver.task('score', {}, (ctx, { scan }) => {
  const sums = ctx.array('f64', 3);
  const operands = { ...ctx.shape, sums };
  scan((chunk) => callKernel(ctx, 'linear_scores', operands, chunk));
  return { sums: [...sums] };
});

export const linearScore = solver.program(['sums'], function* (ctx) {
  ctx.buffers.sums.set((yield* scoreRows(ctx)).sums);
});
