// The direction of a truncated Newton method (Lin, Weng and Keerthi 2008), for objectives without an L1 penalty.
//
// Conjugate gradients start with the diagonal as preconditioner. When their observed rate of convergence predicts more
// work than a factorization takes, they continue with the factor. Work is counted in multiply-adds.
import { TUNE } from './tune.ts';
import type { Steps } from '../../../core/solver/solver.ts';
import { axpy, clear } from '../../../core/solver/vectors.ts';
import { isQuadratic } from '../problem.ts';
import { boundSmoothGap, getTarget, type Certificate } from './certificate.ts';
import { runConjugateGradients, type Iterate } from './conjugate-gradients.ts';
import { planFactor } from './direct.ts';
import { vectors } from './layout.ts';
import { updateDiagonal, updateFactor } from './preconditioner.ts';
import { getPenalty, type Run } from './state.ts';

/** The time of a Hessian-vector product, in the multiply-adds of a matrix product. The constant is a clock. */
export function estimateProductCost({ ctx, point }: Run): number {
  const { data, rows, columns, rowEntries, width } = ctx.shape;
  const perEntry = data.storage === 'csr' ? 12 + 4 * width : 3 + 3 * width;
  return point.active * rowEntries * perEntry + width * (30 * rows + (30 + 5 * ctx.partitions) * columns) + 1e6;
}

/** The forcing term: a direction is only as accurate as the last quadratic model was (Eisenstat and Walker 1996). */
function chooseAccuracy(run: Run, norm: number): number {
  const { gradientNorm, predictedNorm } = run.state.progress;
  if (isQuadratic(run.ctx.options.loss)) return 1e-7;
  const disagreement = gradientNorm > 0 ? Math.abs(norm - predictedNorm) / gradientNorm : 1;
  return Math.max(1e-4, Math.min(TUNE('eta', 0.25), TUNE('ew', 0.5) * disagreement));
}

const startDirection = vectors.update('start', (ctx, { gradient, direction, residual }) => {
  clear(ctx, direction);
  axpy(ctx, -1, gradient, clear(ctx, residual));
});

/** A factor is assumed to serve this many directions, and each to take that many products. */
const factorUse = { directions: 2, products: 2 } as const;

/** Without a penalty, only a factor can scale the columns. It is then worth this many products from the start. */
const leastSquaresProducts = 1000;

/** Renews a preconditioner that has aged. Returns true if it belongs to the current curvature. */
function* refreshPreconditioner(run: Run, factorProducts: number): Steps<boolean> {
  const { ctx, state } = run;
  const { preconditioner, lastProducts, spent } = state.progress;
  if (preconditioner !== 'none' && isQuadratic(ctx.options.loss)) return true;
  const credit = getPenalty(run).l2 === 0 ? leastSquaresProducts : Math.max(spent, preconditioner === 'none' ? factorUse.products : 0);
  const shouldFactor = credit >= factorProducts;
  const hasAged = preconditioner === 'none' || ctx.shape.hasMultipliers || (preconditioner === 'diagonal' && lastProducts > TUNE('aged', 3));
  if (hasAged || shouldFactor) yield* updateDiagonal(run);
  if (shouldFactor) yield* updateFactor(run);
  return hasAged || shouldFactor;
}

export function* computeNewtonDirection(run: Run, { squares }: Certificate): Steps<void> {
  const { ctx, point, state } = run;
  const { progress } = state;
  const factorProducts = 1 + planFactor(run).cost / estimateProductCost(run);
  const isCurrent = yield* refreshPreconditioner(run, factorProducts);
  const accuracy = chooseAccuracy(run, Math.sqrt(squares));
  let decreased = 0;
  /** The factor by which the residual still has to fall. */
  const computeRemainder = ({ ratio, decrease, squares: residual, gain, products }: Iterate): number => {
    const value = Math.max(0, point.objective - decreased - decrease);
    const gap = boundSmoothGap(run, { squares: residual, value, vector: 'residual' });
    const nash = ratio > 0.01 ? (products * gain) / decrease / TUNE('nash', 100) : 0;
    return Math.min(Math.max(nash, ratio / accuracy), Math.sqrt(gap / (0.5 * getTarget(run, value))));
  };
  const directions = isQuadratic(ctx.options.loss) ? 1 : factorUse.directions;
  const isSlow = (iterate: Iterate): boolean => {
    const { products, ratio } = iterate;
    if ((isCurrent && progress.preconditioner === 'factor') || products < 2 + factorProducts / 8) return false;
    const remaining = (products * Math.log(computeRemainder(iterate))) / Math.max(0, -Math.log(ratio));
    return directions * Math.max(products, remaining) > factorProducts + factorUse.products;
  };
  startDirection(ctx);
  const precision = ctx.shape.isSharded && accuracy >= 1e-3 ? 'f32' : 'f64';
  const isDone = (iterate: Iterate) => computeRemainder(iterate) <= 1;
  let end = yield* runConjugateGradients(run, (it) => isDone(it) || isSlow(it), precision);
  if (!isDone(end) && isSlow(end)) {
    if (!isCurrent) yield* updateDiagonal(run);
    yield* updateFactor(run);
    decreased = end.decrease;
    end = yield* runConjugateGradients(run, isDone);
  }
  progress.lastProducts = end.products;
  progress.spent += Math.max(0, end.products - factorUse.products);
  [progress.gradientNorm, progress.predictedNorm] = [Math.sqrt(squares), Math.sqrt(end.squares)];
}
