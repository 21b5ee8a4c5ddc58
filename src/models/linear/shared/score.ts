// Scores of rows by a linear model, x_i'w + b in f64, and the squared errors of rows with labels. Every host scores
// its own rows.
//
//   { weights: columns × f32, intercept } ─▶ scores: rows × f64      sums: Σ (y − s)², Σ y, Σ y²
import { mapOnce } from '../../core/parallel/map-rows.ts';
import { call } from '../../core/parallel/call.ts';

export type LinearScoreOptions = {
  /** Byte offset of the weights in the shared memory. */
  readonly weights: number;
  readonly intercept: number;
};

export const linearScore = mapOnce<LinearScoreOptions>({
  name: 'linear-score',
  perRow: () => ({ scores: 8 }),
  sums: 3,
  map(ctx, { each, sums, work }) {
    const { weights, intercept } = ctx.options;
    each({}, ([storage, count, directory, d, scale], at, costs) => {
      call(ctx, 'linear_scores', {
        storage,
        count,
        directory,
        d,
        scale,
        weights: costs,
        w: weights,
        intercept,
        scores: at('scores'),
        sums,
        work,
      });
    });
  },
});
