// The certificate of coordinate descent by phases: the objective and its duality gap, in f64, from the gradient of
// all variables.
//
//   P(w, b) = (1/n) Σ f(z_i) + l1 ‖w‖₁ + l2 ‖w‖²/2
//   D(θ)    = (1/n) Σ −f*(−θ_i) − Σ_j (|x_jᵀθ/n| − l1)₊² / 2 l2           θ = −s g,  s ≤ 1
//
//   square     −f*(−θ) = θ y − θ²/2            logistic   −f*(−θ) = H(|θ|)
//
// If l2 is 0, s shrinks θ until no |x_jᵀθ/n| is above l1. With an intercept, Σ θ must be 0. For the squared loss
// centred columns are enough for that. For the logistic loss, b first moves to its optimum; then θ is scaled down in
// the class with the larger sum, until both classes balance.
import { maxBy } from '../../../../base/lists.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import type { Problem } from './scheduler.ts';
import { computeGradient, measureLoss, sumEntropy, type DualPoint } from './worker.ts';

export type Certificate = { readonly objective: number; readonly dual: number };

const maxNewtonSteps = 30;
/** Tolerance on the mean slope in `balanceDuals`. Rescaling the duals of each class removes the remaining imbalance. */
const balanceTolerance = 1e-12;

/** Measures the loss at the current offset. The workers first apply the changes that they have not received yet. */
function* measure(problem: Problem): TaskSteps<readonly number[]> {
  const { delivered: from, ended: to, offset: t } = problem;
  const { sums } = yield* measureLoss(problem.ctx, { t, s0: 1, s1: 1, from, to });
  problem.delivered = to;
  return sums;
}

/** Moves the intercept to its optimum. Returns the loss, and a factor for each class that makes the duals add up to 0. */
function* balanceDuals(problem: Problem): TaskSteps<DualPoint & { readonly loss: number }> {
  let sums = yield* measure(problem);
  if (!problem.ctx.options.fitIntercept) return { loss: sums[0]!, t: problem.offset, s0: 1, s1: 1 };
  const n = problem.shape.rows;
  for (let step = 0; step < maxNewtonSteps; step++) {
    const [, slope = 0, curvature = 0] = sums;
    if (Math.abs(slope) <= balanceTolerance * n || !(curvature > 0)) break;
    // Clamp the Newton step to ±1: it overshoots where the loss is nearly linear.
    problem.offset -= Math.max(-1, Math.min(1, slope / curvature));
    sums = yield* measure(problem);
  }
  const [loss = 0, , , mass1 = 0, mass0 = 0] = sums;
  const scaleFactor = (otherMass: number, mass: number) =>
    mass > otherMass ? otherMass / mass : 1;
  return { loss, t: problem.offset, s0: scaleFactor(mass1, mass0), s1: scaleFactor(mass0, mass1) };
}

/** Writes the gradient of all variables, not divided by n, to its buffer. Returns the largest absolute value. */
function* computeFullGradient(problem: Problem, at: DualPoint, slopes: number): TaskSteps<number> {
  const { ctx, shape } = problem;
  yield* computeGradient(ctx, at);
  const { variables } = shape;
  const { partials, means, inverses, gradient } = ctx.buffers;
  const [x = 0, m = 0, r = 0, out = 0] = [partials, means, inverses, gradient].map(
    (array) => array.byteOffset,
  );
  return ctx.kernels.phase_gradient(variables, ctx.partitions, slopes, x, m, r, out);
}

function computePenalty({ ctx, shape, l1, l2 }: Problem): number {
  return ctx.kernels.phase_penalty(shape.variables, l1, l2, ctx.buffers.weights.byteOffset);
}

/** The conjugate of the penalty at θ = −s g. It is 0 if θ is feasible. */
function computeConjugate({ ctx, shape, l1, l2 }: Problem, s: number, n: number): number {
  if (l2 === 0) return 0;
  return (
    ctx.kernels.phase_excess(shape.variables, s / n, l1, ctx.buffers.gradient.byteOffset) / (2 * l2)
  );
}

/** The values of s to try: the largest feasible one, and also 1 if l2 > 0. */
function listDualScales({ l1, l2 }: Problem, largest: number): readonly number[] {
  const feasible = largest > l1 ? l1 / largest : 1;
  if (l2 === 0) return [feasible];
  return feasible < 1 && l1 > 0 ? [1, feasible] : [1];
}

function* squareCertificate(problem: Problem): TaskSteps<Certificate> {
  const n = problem.shape.rows;
  const [loss = 0, , products = 0] = yield* measure(problem);
  const at = { t: problem.offset, s0: 1, s1: 1 };
  const largest = yield* computeFullGradient(problem, at, -n * problem.offset);
  const duals = listDualScales(problem, largest / n).map(
    (s) => (-s * products - s * s * loss) / n - computeConjugate(problem, s, n),
  );
  return { objective: loss / n + computePenalty(problem), dual: maxBy(duals) };
}

function* logisticCertificate(problem: Problem): TaskSteps<Certificate> {
  const n = problem.shape.rows;
  const { loss, ...at } = yield* balanceDuals(problem);
  const largest = yield* computeFullGradient(problem, at, 0);
  let dual = -Infinity;
  for (const s of listDualScales(problem, largest / n)) {
    const { entropy } = yield* sumEntropy(problem.ctx, s);
    dual = Math.max(dual, entropy / n - computeConjugate(problem, s, n));
  }
  return { objective: loss / n + computePenalty(problem), dual };
}

export function* certify(problem: Problem): TaskSteps<Certificate> {
  const { loss } = problem.ctx.options;
  return yield* loss === 'square' ? squareCertificate(problem) : logisticCertificate(problem);
}
