// A whole run of coordinate descent by phases: it measures columns and rows, sets the values of λ, and solves for one
// after the other, each from the solution of the previous one.
import { assert } from '../../../../base/assert.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import type { InitialWeights } from '../../../core/warm-start/warm-start-checks.ts';
import { listLambdas } from '../../shared/lambdas.ts';
import { certify } from './certificate.ts';
import { isWeighted, path, results, maxTraceRows, sumPartials, type Driver } from './layout.ts';
import { createProblem, type Problem } from './scheduler.ts';
import { createSolverState, solveLambda, type SolverState } from './solve.ts';
import { addScores, openColumns, resetScores, sumSquares } from './worker.ts';

/** Sets the weight of a row of each class. `sum`: the sum of the targets, which are ±1. */
function writeClassWeights(problem: Problem, sum: number): void {
  const { ctx } = problem;
  const { classWeights, loss } = ctx.options;
  const n = problem.shape.rows;
  const counts = [(n - sum) / 2, (n + sum) / 2] as const;
  const balanced = classWeights === 'balanced' && loss === 'logistic';
  const weights = balanced ? counts.map((count) => n / (2 * count)) : classWeights;
  if (weights === 'balanced') return;
  ctx.buffers.classWeights.set(weights);
  if (!isWeighted(ctx.options)) return;
  problem.rowWeight = counts.reduce((total, count, k) => total + count * (weights[k] ?? 1), 0) / n;
}

/** Measures the mean and the scale of each column, and the curvature along each variable. */
function* measureColumns(problem: Problem): TaskSteps<void> {
  const { ctx, means, inverses, curvatures, shape } = problem;
  const { loss, fitIntercept, standardize } = ctx.options;
  const weighted = isWeighted(ctx.options);
  assert(!(standardize && weighted), 'no model scales columns and weighs classes');
  const n = problem.shape.rows;
  const { targets } = yield* openColumns(ctx);
  if (fitIntercept) {
    means.set(sumPartials(ctx, shape.variables));
    means.forEach((sum, j) => (means[j] = sum / n));
    if (loss === 'square') problem.mean = targets / n;
  }
  writeClassWeights(problem, targets);
  yield* resetScores(ctx, problem.mean);
  yield* sumSquares(ctx);
  curvatures.set(sumPartials(ctx, shape.variables));
  const bound = loss === 'square' ? 1 : 0.25;
  curvatures.forEach((squares, j) => {
    const scaled = standardize && squares > 0;
    if (scaled) inverses[j] = 1 / Math.sqrt(squares / n);
    curvatures[j] = bound * (scaled ? 1 : squares / n);
  });
}

/** Returns the values of λ, the largest first. If no λ is given, they follow from the gradient at w = 0. */
function* planLambdas(problem: Problem): TaskSteps<Float64Array> {
  const { ctx } = problem;
  const { l1Ratio, lambda } = ctx.options;
  if (lambda !== undefined) return Float64Array.of(lambda);
  yield* certify(problem);
  const { gradient } = ctx.buffers;
  const maxGradient =
    gradient.reduce((max, g) => Math.max(max, Math.abs(g)), 0) / problem.shape.rows;
  // If no column varies, every λ has the same solution.
  return listLambdas(ctx.options, maxGradient / l1Ratio || 1);
}

/** Starts from the weights of a trained model instead of 0. */
function* loadWarmStart(
  solve: SolverState,
  { weights, intercept }: InitialWeights,
): TaskSteps<void> {
  const { problem } = solve;
  const { ctx, shape, means, inverses, curvatures } = problem;
  const { f32 } = ctx.arena;
  // Tolerances are a fraction of the objective at w = 0.
  solve.start = (yield* certify(problem)).objective;
  let centring = 0;
  for (let j = 0; j < shape.variables; j++) {
    const weight = curvatures[j]! > 0 ? f32[weights / 4 + j]! : 0;
    ctx.buffers.out[j] = weight;
    problem.weights[j] = weight / inverses[j]!;
    centring += weight * means[j]!;
  }
  problem.offset = intercept > 0 && ctx.options.fitIntercept ? f32[intercept / 4]! : -centring;
  yield* addScores(ctx);
}

/** Writes the run's results. The solution of the last λ becomes the model. */
function finish({ problem, counts, correlations, ...solve }: SolverState, lambdas: number): void {
  const { ctx } = problem;
  results.write(ctx, {
    ...counts,
    objective: solve.best,
    gap: solve.best - solve.dual,
    diverged: Number(solve.diverged),
    correlated: correlations?.strong ?? 0,
    start: solve.start,
    nonzeros: solve.nonzeros,
    values: lambdas,
    rows: Math.min(counts.certificates, maxTraceRows),
  });
}

export function* solvePhases(ctx: Driver): TaskSteps<void> {
  const problem = createProblem(ctx);
  yield* measureColumns(problem);
  const lambdas = yield* planLambdas(problem);
  const solve = createSolverState(problem);
  const { from, path: values } = ctx.options;
  if (from !== undefined && values === 0) yield* loadWarmStart(solve, from);
  let solved = 0;
  for (const lambda of lambdas) {
    yield* solveLambda(solve, lambda);
    const { best: objective, nonzeros } = solve;
    const gap = objective - solve.dual;
    path.write(ctx, { lambda, objective, gap, nonzeros }, solved);
    solved += 1;
    if (solve.diverged || (solved < lambdas.length && ctx.ending)) break;
    if (lambdas.length > 1) {
      ctx.report({
        pathStep: solved,
        pathLength: lambdas.length,
        alpha: lambda,
        objective,
        gap,
        nonzeros,
      });
    }
  }
  finish(solve, solved);
}
