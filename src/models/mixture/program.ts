// Expectation–maximization for a Gaussian mixture. The partitions do the E-step and sum the moments of each component; the
// driver does the M-step.
import { sumBy, upTo } from '../../base/lists.ts';
import { countMomentCells, MIXTURE_ROWS } from '../../engine/memory/bindings/models/mixture.ts';
import { walkPasses } from '../../engine/program/passes.ts';
import { callKernel, f32, f64, viewRecord } from '../core/solver/buffers.ts';
import { Solver, type SolverSetup, type TaskSteps, type TaskCall } from '../core/solver/solver.ts';
import { axpy, clear } from '../core/solver/vectors.ts';
import { computeConstant, countFactorCells, isFull, type CovarianceType } from './components.ts';
import { openExpectation, skipsZeros } from './expectation.ts';
import { addIndicatorNoise, type Indicators } from './indicators.ts';

export type MixtureOptions = {
  readonly K: number;
  readonly covarianceType: CovarianceType;
  readonly regCovar: number;
  readonly indicators?: readonly Indicators[];
  readonly maxIter: number;
  readonly tol: number;
  /** Addresses of the column scales and the initial means (f32). */
  readonly scales: number;
  readonly means: number;
  /** For a warm start: the address of the factors, and the weights. Otherwise the means are those of clusters. */
  readonly saved?: { readonly factors: number; readonly weights: readonly number[] };
};

const solver = new Solver({
  name: 'mixture',
  shape({ data: { columns: d }, options: { K, covarianceType } }: SolverSetup<MixtureOptions>) {
    const full = Number(isFull(covarianceType));
    const [factorCells, momentCells] = [
      countFactorCells(d, covarianceType),
      countMomentCells(d, full),
    ];
    return { K, d, isFull: full, factorCells, momentCells };
  },
  buffers: ({ K, d, factorCells, momentCells }) => ({
    means: f32(K * d),
    factors: f32(K * factorCells),
    constants: f64(K),
    weights: f64(K),
    moments: f64(K * momentCells),
    covariance: f64(factorCells),
    pooled: f64(factorCells),
    ridge: f64(d),
    work: f64(2 * factorCells),
    // The mean log-likelihood, its last change, the passes, and 1 + a column at which a covariance is singular.
    results: f64(4),
  }),
  chunkRows: () => MIXTURE_ROWS,
  hasPlainTasks: () => true,
  hasReplicableDriver: () => true,
});
type Driver = typeof solver.Driver;

/** From this tolerance on, the E-step multiplies in f32. Its noise would keep a smaller one from being reached. */
const minFloatTolerance = 1e-4;

/** Up to this `mixture_conditioning`, f32 products leave each variance, in any direction, exact to about 1e-4. */
export const maxFloatConditioning = 1000;

/** `hard`: the factors are diagonal, and each row goes to one component. Otherwise the precision of the moments' products. */
type Summation = 'hard' | 'f32' | 'f64';

const sumMoments = solver.task(
  'expect',
  { reads: ['means', 'factors', 'constants'], sums: 'moments' },
  (ctx, { scan, term }, summation: Summation) => {
    const usesFloats = ctx.options.tol >= minFloatTolerance;
    const [isHard, isSparse] = [summation === 'hard', skipsZeros(ctx.data, ctx.shape.isFull)];
    const step = openExpectation(ctx, ctx.buffers, { usesFloats, isHard });
    const operands = { ...step.operands, moments: term, usesFloats: summation === 'f32' };
    let logLikelihood = 0;
    scan((chunk) => {
      step.expect(chunk);
      if (isHard) callKernel(ctx, 'mixture_harden', operands, chunk);
      logLikelihood += callKernel(ctx, 'mixture_sum_densities', operands, chunk);
      if (isSparse) callKernel(ctx, 'mixture_add_sparse_moments', operands, chunk);
      else callKernel(ctx, 'mixture_add_moments', operands, chunk);
    });
    if (isSparse) callKernel(ctx, 'mixture_add_origin', operands, ctx.shape);
    return { logLikelihood };
  },
);

/** The scale of each column; 1 for a constant one. */
const readScales = ({ arena, options: { scales }, shape }: Driver) =>
  Array.from(arena.f32.subarray(scales / 4, scales / 4 + shape.d), (scale) => scale || 1);

/** The weight of a component without rows, as a share of all. It keeps its mean. */
const minWeight = 1e-15;

/** Gives all columns the same variance, in units of their scales. */
function averageVariances(ctx: Driver, variances: Float64Array): void {
  const scales = readScales(ctx);
  const mean = sumBy(upTo(scales.length), (j) => variances[j]! * scales[j]! ** 2) / scales.length;
  scales.forEach((scale, j) => (variances[j] = mean / scale ** 2));
}

/** The M-step. Returns the weight of all rows, and the result of the first mixture_factor that fails. */
function maximize(ctx: Driver) {
  const { shape, buffers, options } = ctx;
  const { K, d, factorCells, momentCells } = shape;
  const { covariance, pooled, weights, moments, ridge, work } = buffers;
  const total = sumBy(upTo(K), (k) => moments[k * momentCells]!);
  const isTied = options.covarianceType === 'tied';
  const getFactor = (k: number) => viewRecord(buffers.factors, k, factorCells);
  const factorize = (k: number, from: Float64Array) =>
    callKernel(
      ctx,
      'mixture_factor',
      { covariance: from, ridge, factor: getFactor(k), work },
      shape,
    );
  let singular = 0;
  clear(ctx, pooled);
  for (let k = 0; k < K; k++) {
    const own = {
      moments: viewRecord(moments, k, momentCells),
      mean: viewRecord(buffers.means, k, d),
    };
    const weight = own.moments[0]!;
    weights[k] = Math.max(minWeight, weight / total);
    if (weight > 0) callKernel(ctx, 'mixture_covariance', { ...own, weight, covariance }, shape);
    else clear(ctx, covariance);
    addIndicatorNoise(covariance, d, options.indicators ?? []);
    if (options.covarianceType === 'spherical') averageVariances(ctx, covariance);
    if (isTied) axpy(ctx, weight / total, covariance, pooled);
    else singular ||= factorize(k, covariance);
  }
  if (isTied) singular = factorize(0, pooled);
  for (let k = 1; isTied && k < K; k++) getFactor(k).set(getFactor(0));
  updateConstants(ctx);
  return { total, singular };
}

function updateConstants({ buffers, shape: { d, factorCells } }: Driver): void {
  buffers.weights.forEach((weight, k) => {
    buffers.constants[k] = computeConstant(weight, viewRecord(buffers.factors, k, factorCells), d);
  });
}

/** Starts from a saved model, or from the rows that are nearest to each mean. Returns `singular` of `maximize`. */
function* initialize(ctx: Driver): TaskSteps<number> {
  const { arena, options, buffers, shape } = ctx;
  const { means, factors } = buffers;
  arena.copy(means.byteOffset, options.means, means.byteLength);
  if (options.saved) {
    arena.copy(factors.byteOffset, options.saved.factors, factors.byteLength);
    buffers.weights.set(options.saved.weights);
    updateConstants(ctx);
    return 0;
  }
  const scales = readScales(ctx);
  for (let k = 0; k < shape.K; k++) factors.set(scales, k * shape.d);
  buffers.constants.fill(0);
  yield* sumMoments(ctx, 'hard');
  return maximize(ctx).singular;
}

/** True if the last M-step would have been accurate with moments from f32 products. */
function isWellConditioned(ctx: Driver): boolean {
  const { K, d, factorCells, momentCells } = ctx.shape;
  return upTo(K).every((k) => {
    const moments = viewRecord(ctx.buffers.moments, k, momentCells);
    const factor = viewRecord(ctx.buffers.factors, k, factorCells);
    return callKernel(ctx, 'mixture_conditioning', { d, moments, factor }) <= maxFloatConditioning;
  });
}

type State = Record<'pass' | 'logLikelihood' | 'change' | 'singular', number> & {
  /** True until a covariance is too ill-conditioned for f32 products. Absent in checkpoints of earlier releases. */
  hasFloatMoments?: boolean;
};

/** An E-step and an M-step. If f32 products turn out to be too coarse, both are repeated, and all later ones are f64. */
function* iterate(ctx: Driver, state: State) {
  function* step(summation: Summation) {
    const { logLikelihood } = yield* sumMoments(ctx, summation);
    const { total, singular } = maximize(ctx);
    return { logLikelihood: logLikelihood / total, singular };
  }
  if (state.hasFloatMoments === true) {
    const { means, factors, constants } = ctx.buffers;
    const before = [means, factors, constants].map((array) => ({ array, copy: array.slice() }));
    const result = yield* step('f32');
    if (result.singular === 0 && isWellConditioned(ctx)) return result;
    for (const { array, copy } of before) array.set(copy);
    state.hasFloatMoments = false;
  }
  return yield* step('f64');
}

export const mixtureProgram = solver.program(
  ['means', 'factors', 'weights', 'results'],
  function* (ctx) {
    const { maxIter, tol, regCovar } = ctx.options;
    const { means, factors, constants, weights, ridge, results } = ctx.buffers;
    ridge.set(readScales(ctx).map((scale) => regCovar / scale ** 2));
    const last = yield* walkPasses<MixtureOptions, TaskCall, unknown, State>(ctx, {
      *begin() {
        const singular = yield* initialize(ctx);
        const hasFloatMoments =
          ctx.shape.isFull === 1 &&
          tol >= minFloatTolerance &&
          (ctx.options.saved !== undefined || isWellConditioned(ctx));
        return { pass: 0, logLikelihood: -Number.MAX_VALUE, change: 0, singular, hasFloatMoments };
      },
      *pass(state) {
        if (state.singular > 0) return true;
        const { logLikelihood, singular } = yield* iterate(ctx, state);
        const change = Math.abs(logLikelihood - state.logLikelihood);
        Object.assign(state, { pass: state.pass + 1, logLikelihood, change, singular });
        ctx.report({ iteration: state.pass, objective: -logLikelihood });
        return singular > 0 || change <= tol || state.pass >= maxIter || ctx.ending;
      },
      checkpoint: () => ({
        means: means.byteLength,
        factors: factors.byteLength,
        constants: constants.byteLength,
        weights: weights.byteLength,
      }),
    });
    results.set([last.logLikelihood, last.change, last.pass, last.singular]);
  },
);
