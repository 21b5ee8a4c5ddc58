// The preconditioner of mlr's descent. For each class, every column is centred and scaled, with rows weighted by their
// curvature (assembly/models/softmax-coordinates.ts). If there are few features, the columns are also
// decorrelated. This is a change of variables: data and objective stay the same.
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { Parts } from '../../../../engine/program/pass-state.ts';
import { call } from '../../../core/parallel/call.ts';
import {
  batchShape,
  estimateCorrelationPasses,
  correlationSampleStep,
  correlationsBytes,
  countCorrelationMatrices,
  runOnPartitions,
  momentBytes,
  wideBytes,
  type Phases,
  type Scheduler,
} from './layout.ts';

/** Assumed relative error of a variance, due to f64 rounding and row sampling. */
const slack = 1e-6;

/** The shape of the weights and the addresses of the coordinates, under their argument names in the kernels. */
export function coordinateArguments(ctx: Scheduler) {
  const shape = batchShape(ctx);
  const { features: d, classes: K } = shape;
  const rowBytes = wideBytes(shape);
  const means = ctx.buffer('coordinates');
  const scales = means + (d + 1) * rowBytes;
  return { d, K, rowBytes, intercept: ctx.options.intercept ? 1 : 0, means, scales };
}

/** Factorizes the correlations; false if rounding errors leave no inverse. */
function factorize(ctx: Scheduler): boolean {
  const { kernels, options } = ctx;
  const shape = batchShape(ctx);
  const { features } = shape;
  const matrices = countCorrelationMatrices(shape);
  const data = ctx.data as Samples;
  const at = ctx.buffer('correlations');
  const bytes = correlationsBytes(shape);
  ctx.arena.copy(at, ctx.buffer('total') + momentBytes(shape), bytes);
  const ridge = (options.lambda * data.rows) / correlationSampleStep(data, shape);
  for (let k = 0; k < matrices; k++) {
    const matrix = at + (k * bytes) / matrices;
    kernels.gram_correlate(features, options.intercept ? 1 : 0, ridge, slack, matrix);
    if (kernels.cholesky(features, matrix) !== 0) return false;
    // Store the factors back to back, without the feature sums: cholesky_solve_columns expects that layout.
    const packed = at + k * features * features * 8;
    ctx.arena.copy(packed, matrix, features * features * 8);
  }
  return matrices > 0;
}

/**
 * Correlations are used from the start if they cost at most this many gradient evaluations. On public tables they
 * nearly always save more than that.
 */
const cheapPasses = 10;

/**
 * Measures coordinates at `point`, in one pass over the data; returns whether they include correlations. Expensive
 * correlations are put off until the steps taken without them have cost as much.
 */
export function* measureCoordinates(ctx: Scheduler, steps: number): Phases<boolean> {
  const { arena, options } = ctx;
  const { rows: n } = ctx.data as Samples;
  const shape = batchShape(ctx);
  const correlated =
    estimateCorrelationPasses(ctx.data as Samples, shape) <= Math.max(cheapPasses, steps);
  yield* runOnPartitions(ctx, { kind: correlated ? 'correlations' : 'curvature' });
  const coordinates = coordinateArguments(ctx);
  arena.copy(coordinates.means, ctx.buffer('total'), momentBytes(shape));
  const ridge = n * options.lambda;
  call(ctx, 'softmax_coordinates', {
    ...coordinates,
    centred: coordinates.intercept,
    ridge,
    slack,
  });
  return correlated && factorize(ctx);
}

/** vector ← factor · H⁻¹ vector, H the curvature of the last measured coordinates. */
export function divideByCurvature(
  ctx: Scheduler,
  { correlated }: { readonly correlated: boolean },
  factor: number,
  vector: number,
): void {
  const { kernels } = ctx;
  const coordinates = coordinateArguments(ctx);
  const { d, K, rowBytes } = coordinates;
  const factors = ctx.buffer('correlations');
  call(ctx, 'softmax_enter', { ...coordinates, X: vector });
  if (correlated && countCorrelationMatrices(batchShape(ctx)) === 1) {
    kernels.cholesky_solve(d, factors, rowBytes, vector);
  } else if (correlated) {
    const work = ctx.buffer('column');
    kernels.cholesky_solve_columns(d, K, factors, rowBytes, vector, work);
  }
  call(ctx, 'softmax_leave', { ...coordinates, factor, X: vector });
}

/** The buffers that hold the coordinates, for checkpoints. */
export function listCoordinateParts(ctx: Scheduler, correlated: boolean): Parts {
  const shape = batchShape(ctx);
  const { features } = shape;
  const factors = correlated ? countCorrelationMatrices(shape) * features * features * 8 : 0;
  return { coordinates: momentBytes(shape), correlations: factors };
}
