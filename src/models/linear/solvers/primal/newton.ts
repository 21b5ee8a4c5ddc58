// The direction of a truncated Newton method (Lin, Weng and Keerthi 2008), for objectives without an L1 penalty.
//
// Conjugate gradients start with the diagonal as preconditioner. When their observed rate of convergence predicts more
// work than a factorization takes, they continue with the factor: first with f32 products, then with f64 ones.
// Work is counted in multiply-adds.
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { axpy, clear } from '../../../core/solver/vectors.ts';
import { isQuadratic } from '../problem.ts';
import { boundSmoothGap, getTarget, type Certificate } from './certificate.ts';
import { runConjugateGradients, type Iterate } from './conjugate-gradients.ts';
import { planFactor } from './direct.ts';
import { vectors } from './layout.ts';
import { estimateProductCost } from './objective.ts';
import { updateDiagonal, updateFactor } from './preconditioner.ts';
import { getPenalty, isSmoothed, type Run } from './state.ts';

/** The range of the forcing term, and the highest order of convergence that it assumes. */
const forcing = { min: 1e-3, max: 0.15, order: (1 + Math.sqrt(5)) / 2 } as const;

/**
 * The forcing term: a direction is only as accurate as the last quadratic model was (Eisenstat and Walker 1996, choice 1
 * with its safeguard). Far from the optimum the gradient can shrink a hundredfold, whatever the model predicted.
 */
function chooseAccuracy(run: Run, norm: number): number {
  const { gradientNorm, predictedNorm, precision, step, accuracy = 0 } = run.state.progress;
  if (isQuadratic(run.ctx.options.loss)) return precision === 'f32' ? 1e-6 : 1e-7;
  // The prediction was for the full step.
  if (gradientNorm === 0 || step !== 1) return forcing.max;
  const disagreement = Math.abs(norm - predictedNorm) / gradientNorm;
  return Math.min(forcing.max, Math.max(forcing.min, accuracy ** forcing.order, disagreement / 2));
}

/** The fraction of the typical curvature below which rows may be sampled, and the least work of a row that repays it. */
const thinning = { fraction: 0.01, rowProducts: 64 } as const;

/**
 * Once a model fits, most rows are far from its boundary and have almost no curvature. The Hessian then needs only a
 * sample of them. The penalty bounds what each can change: see curvature_thin.
 */
export function chooseSpacing({ ctx, point }: Run): number {
  const { data, columns, classes, hasL1 } = ctx.shape;
  const { kind } = ctx.options.loss;
  const applies =
    (kind === 'logistic' || kind === 'softmax') &&
    !hasL1 &&
    data.storage !== 'csr' &&
    columns * classes >= thinning.rowProducts;
  return applies ? (thinning.fraction * point.curvatureSquares) / point.curvature || 0 : 0;
}

const startDirection = vectors.update('start', (ctx, { gradient, direction, residual }) => {
  clear(ctx, direction);
  axpy(ctx, -1, gradient, clear(ctx, residual));
});

/** Products that a direction takes even with a new factor. */
const factoredProducts = 2;

/** Without a penalty, only a factor can scale the columns. It is then worth this many products from the start. */
const leastSquaresProducts = 1000;

/** Renews a preconditioner that has aged. Returns true if it belongs to the current curvature. */
function* refreshPreconditioner(run: Run, factorCost: number): TaskSteps<boolean> {
  const { preconditioner, lastProducts, credit } = run.state.progress;
  const isNew = preconditioner === 'none';
  if (!isNew && isQuadratic(run.ctx.options.loss)) return true;
  const advance =
    getPenalty(run).l2 === 0 ? leastSquaresProducts : isNew ? 2 * factoredProducts : 0;
  const shouldFactor = Math.max(credit, advance) >= factorCost;
  const hasAged = isNew || (preconditioner === 'diagonal' && lastProducts > 2 * factoredProducts);
  if (hasAged || shouldFactor) yield* updateDiagonal(run);
  if (shouldFactor) yield* updateFactor(run);
  return hasAged || shouldFactor;
}

/** The factor by which the residual still has to fall: to `accuracy`, or until the step would meet the tolerance. */
function computeRemainder(
  run: Run,
  accuracy: number,
  { ratio, decrease, squares }: Iterate,
): number {
  const { ctx, point } = run;
  const value = Math.max(0, Math.abs(point.value) - decrease);
  const gap = boundSmoothGap(run, { squares, value, vector: 'residual' });
  // With fewer curved rows than features, a small residual can hide a large decrease along the flat directions.
  const hidden =
    isSmoothed(run) && point.active < ctx.shape.columns ? squares / (2 * getPenalty(run).l2) : 0;
  const forced = Math.max(ratio / accuracy, Math.sqrt(hidden / (3 * decrease)));
  return Math.min(forced, Math.sqrt((2 * gap) / getTarget(run, value)));
}

/** Extrapolates the products still needed. The rate of a short run says little, because convergence is superlinear. */
function projectProducts({ products, rate }: Iterate, remainder: number): number {
  const linear = Math.log(remainder) / (rate * products);
  return products * Math.max(1, Math.min(linear, Math.max(2, (products / 24) ** 2)));
}

export function* computeNewtonDirection(run: Run, { squares }: Certificate): TaskSteps<void> {
  const { ctx } = run;
  const { progress } = run.state;
  const { credit } = progress;
  // Rounding errors would lead away from the minimum-norm solution, and hide the flat directions of a smoothed loss.
  if (getPenalty(run).l2 === 0 || isSmoothed(run)) progress.precision = 'f64';
  const plan = planFactor(run);
  const factorCost = 1 + plan.cost / estimateProductCost(run);
  let isCurrent = yield* refreshPreconditioner(run, factorCost);
  const hadFactor = progress.preconditioner === 'factor';
  const hasNewFactor = () => isCurrent && progress.preconditioner === 'factor';
  const accuracy = chooseAccuracy(run, Math.sqrt(squares));
  const directionsPerFactor = isQuadratic(ctx.options.loss) || isSmoothed(run) ? 1 : 2;
  let [decrease, isSlow] = [0, false];
  const judge = (iterate: Iterate) => {
    const remainder = computeRemainder(run, accuracy, {
      ...iterate,
      decrease: decrease + iterate.decrease,
    });
    if (remainder <= 1) return 'done';
    // Only more precision can improve a new factor, and only that of a single output is the whole Hessian.
    if (hasNewFactor())
      return progress.precision === 'f32' &&
        ctx.shape.classes === 1 &&
        iterate.products > factorCost + plan.products
        ? 'slow'
        : 'open';
    if (iterate.products <= factoredProducts) return 'open';
    const saved = directionsPerFactor * (projectProducts(iterate, remainder) - factoredProducts);
    return saved > factorCost ? 'slow' : 'open';
  };
  startDirection(ctx);
  let end: Iterate;
  while (
    judge((end = yield* runConjugateGradients(run, (it) => judge(it) !== 'open'))) === 'slow'
  ) {
    if (hasNewFactor()) progress.precision = 'f64';
    if (!isCurrent) yield* updateDiagonal(run);
    yield* updateFactor(run);
    [decrease, isCurrent, isSlow] = [decrease + end.decrease, true, true];
  }
  const excess = Math.max(0, end.products - factoredProducts);
  if (!hadFactor && !isSlow) progress.credit = directionsPerFactor * excess;
  // A smoothed loss needs a new factor for each direction, so the diagonal gets another try now and then.
  else if (isSmoothed(run)) progress.credit = isSlow ? 2 * factorCost : 0.8 * credit;
  else progress.credit += excess;
  progress.lastProducts = end.products;
  progress.accuracy = accuracy;
  [progress.gradientNorm, progress.predictedNorm] = [Math.sqrt(squares), Math.sqrt(end.squares)];
}
