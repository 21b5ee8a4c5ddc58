// The preconditioner of mlr's descent. For each class, every column is centred and scaled, with rows weighted by their
// curvature (assembly/models/softmax-coordinates.ts). If there are few features, the columns are also
// decorrelated. This is a change of variables: data and objective stay the same.
import type { Samples } from '../../../../data/dataset.ts';
import type { Parts } from '../../../../program/passes.ts';
import {
  batchShape,
  correlatedPasses,
  correlatedStep,
  correlationsBytes,
  correlationsOf,
  everyPartition,
  wideBytes,
  type Phases,
  type Scheduler,
} from './layout.ts';

/** Relative error allowed for in a variance, from f64 sums and from sampling the rows. */
const slack = 1e-6;

/** Factorizes the correlations; false if rounding errors leave no inverse. */
function factorize(ctx: Scheduler): boolean {
  const { kernels, partitions, options } = ctx;
  const shape = batchShape(ctx);
  const { features } = shape;
  const matrices = correlationsOf(shape);
  const data = ctx.data as Samples;
  const at = ctx.buffer('correlations');
  const bytes = correlationsBytes(shape);
  kernels.f64_sum_parts(bytes / 8, partitions, at, at);
  const ridge = (options.lambda * data.rows) / correlatedStep(data, shape);
  for (let k = 0; k < matrices; k++) {
    const matrix = at + (k * bytes) / matrices;
    kernels.gram_correlate(features, options.intercept ? 1 : 0, ridge, slack, matrix);
    if (kernels.cholesky(features, matrix) !== 0) return false;
    // Packed without the sums, as cholesky_solve_columns reads them.
    const packed = at + k * features * features * 8;
    ctx.arena.copy(packed, matrix, features * features * 8);
  }
  return matrices > 0;
}

/**
 * Correlations that cost at most this many gradients are used at once. On public tables they nearly always save more.
 */
const cheapPasses = 10;

/**
 * Measures coordinates at `point`, in one pass over the data; returns whether they include correlations. Expensive
 * correlations are put off until the steps taken without them have cost as much.
 */
export function* measureCoordinates(ctx: Scheduler, steps: number): Phases<boolean> {
  const { kernels, partitions, options } = ctx;
  const { rows: n } = ctx.data as Samples;
  const shape = batchShape(ctx);
  const { features, classes: K } = shape;
  const wide = wideBytes(shape);
  const correlated = correlatedPasses(ctx.data as Samples, shape) <= Math.max(cheapPasses, steps);
  yield* everyPartition(ctx, { kind: correlated ? 'correlations' : 'curvature' });
  const means = ctx.buffer('coordinates');
  const scales = means + (features + 1) * wide;
  kernels.f64_sum_parts(((2 * features + 1) * wide) / 8, partitions, ctx.buffer('parts'), means);
  const intercept = options.intercept ? 1 : 0;
  const ridge = n * options.lambda;
  kernels.softmax_coordinates(features, K, wide, intercept, ridge, slack, means, scales);
  return correlated && factorize(ctx);
}

/** vector ← factor · H⁻¹ vector, H the curvature of the last measured coordinates. */
export function divideByCurvature(
  ctx: Scheduler,
  { correlated }: { readonly correlated: boolean },
  factor: number,
  vector: number,
): void {
  const { kernels, options } = ctx;
  const shape = batchShape(ctx);
  const { features, classes: K } = shape;
  const wide = wideBytes(shape);
  const intercept = options.intercept ? 1 : 0;
  const means = ctx.buffer('coordinates');
  const scales = means + (features + 1) * wide;
  const factors = ctx.buffer('correlations');
  kernels.softmax_enter(features, wide, intercept, means, scales, vector);
  if (correlated && correlationsOf(shape) === 1) {
    kernels.cholesky_solve(features, factors, wide, vector);
  } else if (correlated) {
    const work = ctx.buffer('column');
    kernels.cholesky_solve_columns(features, K, factors, wide, vector, work);
  }
  kernels.softmax_leave(features, K, wide, intercept, factor, means, scales, vector);
}

/** The buffers that hold the coordinates, for checkpoints. */
export function coordinatesKept(ctx: Scheduler, correlated: boolean): Parts {
  const shape = batchShape(ctx);
  const { features } = shape;
  const factors = correlated ? correlationsOf(shape) * features * features * 8 : 0;
  return { coordinates: (2 * features + 1) * wideBytes(shape), correlations: factors };
}
