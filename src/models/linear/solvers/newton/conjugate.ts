// A Newton direction by preconditioned conjugate gradients: (H + l2 I) p = −(g + l2 w). H is the rows' curvature, and
// only its products with vectors are needed (a truncated Newton method; Lin, Weng and Keerthi 2008).
//
// The preconditioner is the diagonal of H, computed with centred columns (assembly/logistic/centre.ts). If a direction
// then takes many products and there are few features, the preconditioner is the whole H of a sample of the rows. A
// preconditioner is kept for several steps, as long as it helps.
//
// With l1 the direction moves only features that are free to move, and keeps their signs (Byrd, Chin, Nocedal and
// Oztoprak 2016). This is the fallback if these features are too many for a block (block.ts).
import { centreFields } from './fields.ts';
import { computeHessianBlock } from './gram.ts';
import {
  balanceBytes,
  cell,
  runOnPartitions,
  isSharded,
  maxNarrowColumns,
  getShape,
  type Phases,
  type Scheduler,
  gramStride,
} from './layout.ts';
import { solveSoftmaxSystem } from '../../shared/solve.ts';
import type { Precision, VectorOp } from '../../shared/vector-ops.ts';
import { sumCell } from '../../shared/sums.ts';
import { getPenalties, type Solver } from './state.ts';
import { viewIntercepts, applyOps, runAndReduce } from './vectors.ts';

/** The preconditioner is rebuilt if the last direction took more than this many Hessian-vector products. */
const rebuildAfterProducts = 5;
const maxProducts = 200;
/** Maximum number of rounds in which `keepSigns` truncates a direction and solves again. */
const maxTruncations = 10;

const isNarrow = ({ ctx }: Solver): boolean =>
  getShape(ctx).d < maxNarrowColumns && ctx.options.alpha === 0;

/** v.diagonal ← the diagonal of the matrix. */
function* buildDiagonalPreconditioner(solver: Solver): Phases<void> {
  const { ctx, v, state } = solver;
  const { l1, l2 } = getPenalties(solver);
  const isCentred = ctx.options.intercept && l1 === 0;
  // With one output, the same pass sums the means, which are the next vector.
  const count = isCentred && ctx.options.classes === undefined ? 2 : 1;
  yield* runAndReduce(
    ctx,
    { kind: count === 2 ? 'moments' : 'diagonal' },
    { vector: 'diagonal', count },
    [
      'f64_shift',
      'columns',
      // Without L2, a column whose rows all have weight 0 has no curvature.
      l2 || 1e-300,
      'diagonal',
    ],
  );
  const interceptDiagonal = viewIntercepts(ctx, v.diagonal);
  interceptDiagonal.set(interceptDiagonal.map((value) => (value > 0 ? value : 1)));
  state.moments = 'diagonal';
  if (isCentred) yield* centrePreconditioner(solver);
}

/** v.means ← the means of the columns; v.diagonal ← the diagonal of the matrix of the centred columns. */
function* centrePreconditioner({ ctx, v, state }: Solver): Phases<void> {
  const { width } = getShape(ctx);
  const isSoftmax = ctx.options.classes !== undefined;
  if (isSoftmax) yield* runAndReduce(ctx, { kind: 'means' }, { vector: 'means' });
  const totals = viewIntercepts(ctx, v.means);
  if (!totals.some((total) => total > 0)) return;
  yield* applyOps(
    ctx,
    ['put', 'means', Array.from(totals, (total) => total || 1)],
    isSoftmax
      ? ['softmax_centre', 'columns', width, 'means', 'diagonal']
      : ['logistic_centre', 'columns', 'means', 'diagonal'],
  );
  state.moments = 'centred';
}

/** Sample size for the curvature: as many rows as cost one Hessian-vector product, but at least 8 per variable. */
function chooseSampleSize(ctx: Scheduler): number {
  const { data, n, length } = getShape(ctx);
  const entries = data.storage === 'csr' ? data.nonzeros / Math.max(1, n) : data.columns;
  return Math.max(8 * length, (4 * n) / Math.max(1, entries));
}

/** Number of variables in a direction, including the intercept, which comes last. */
const countVariables = ({ ctx }: Solver): number =>
  getShape(ctx).d + (ctx.options.intercept ? 1 : 0);

/** The buffer `factor` ← the Cholesky factor of the matrix; false if rounding errors prevent one. */
function* factorize(solver: Solver): Phases<boolean> {
  const { ctx, state } = solver;
  const { arena, kernels } = ctx;
  const { d } = getShape(ctx);
  const { l2 } = getPenalties(solver);
  const k = countVariables(solver);
  const features = Array.from({ length: k }, (_, j) => j);
  yield* computeHessianBlock(ctx, features, chooseSampleSize(ctx));
  const G = ctx.buffer('factor');
  const stride = gramStride(k);
  for (let j = 0; j < k; j++) {
    kernels.f32_widen(k, ctx.buffer('square') + j * stride * 4, G + j * k * 8);
    const cell = G / 8 + j * k + j;
    // Add jitter to the diagonal: f32 moments are accurate to about 1e-6, and an unpenalized pivot may be 0.
    arena.f64[cell] = arena.f64[cell]! * (1 + 1e-5) + (j < d ? l2 : 1e-10);
  }
  state.moments = 'all';
  return kernels.cholesky(k, G) === 0;
}

/** Makes a preconditioner if there is none, or if the last direction took many products. */
function* updatePreconditioner(solver: Solver): Phases<void> {
  const { state } = solver;
  if (state.moments !== 'none' && state.products <= rebuildAfterProducts) return;
  if (!isNarrow(solver) || !(yield* factorize(solver))) yield* buildDiagonalPreconditioner(solver);
}

/**
 * Takes a step of length `alpha` along v.search, which changes v.direction and v.residual. Then v.solved ← M⁻¹
 * v.residual. Returns v.residual · v.solved. Both operations share one exchange between the hosts.
 */
function* precondition(solver: Solver, alpha = 0): Phases<number> {
  const { ctx, v, state } = solver;
  const { kernels } = ctx;
  const { width, length } = getShape(ctx);
  const moves: readonly VectorOp[] =
    alpha === 0
      ? []
      : [
          ['f64_axpy', 'all', alpha, 'search', 'direction'],
          ['f64_axpy', 'all', -alpha, 'curved', 'residual'],
        ];
  if (state.moments === 'all') {
    yield* applyOps(ctx, ...moves, ['copy', 'residual', 'solved']);
    kernels.cholesky_solve_vector(countVariables(solver), ctx.buffer('factor'), v.solved);
    return kernels.f64_dot(length, v.residual, v.solved);
  }
  const curved = viewIntercepts(ctx, v.curved);
  const interceptResidual = Array.from(viewIntercepts(ctx, v.residual), (value, k) =>
    alpha === 0 ? value : value - alpha * curved[k]!,
  );
  let interceptStep = interceptResidual.map(
    (value, k) => value / viewIntercepts(ctx, v.diagonal)[k]!,
  );
  let product = 0;
  if (state.moments === 'diagonal') {
    [product = 0] = yield* applyOps(
      ctx,
      ...moves,
      ['f64_divide', 'columns', 'residual', 'diagonal', 'solved'],
      ['f64_dot', 'columns', 'residual', 'solved'],
    );
  } else {
    const totals = viewIntercepts(ctx, v.means).slice();
    const vectors = ['means', 'diagonal', 'residual', 'solved'] as const;
    // Infinity zeroes the intercept's own term, so `solved` gets only the correction due to the column means.
    const results = yield* applyOps(
      ctx,
      ...moves,
      ['put', 'residual', interceptResidual],
      ['put', 'means', Infinity],
      width === 1
        ? ['logistic_precondition', 'columns', ...vectors]
        : ['softmax_precondition', 'columns', width, ...vectors],
      ['get', 'solved'],
      ['f64_dot', 'columns', 'residual', 'solved'],
    );
    viewIntercepts(ctx, v.means).set(totals);
    interceptStep = interceptResidual.map((value, k) => value / totals[k]! + results[k]!);
    product = results[width]!;
  }
  viewIntercepts(ctx, v.solved).set(interceptStep);
  return interceptResidual.reduce((sum, value, k) => sum + value * interceptStep[k]!, product);
}

/** A direction whose residual may be this fraction of the gradient does not need products in f64. */
const minF32Fraction = 1e-3;

/** Sharded vectors travel as f32 if that is accurate enough, which halves the traffic. */
const choosePrecision = ({ ctx }: Solver, fraction: number): Precision =>
  isSharded(ctx) && fraction >= minF32Fraction ? 'f32' : 'f64';

/** Runs `update`, and sends v.search to the rows. It is rounded first, so that they multiply the very same vector. */
function updateSearch({ ctx }: Solver, update: VectorOp, precision: Precision): Phases<unknown> {
  const rounding: VectorOp[] =
    precision === 'f32' ? [['weights_round', 'columns', 'search', 'search']] : [];
  return applyOps(ctx, update, ...rounding, ['show', 'search', null, precision]);
}

/** v.curved ← (H + l2 I) v.search, for the features that are free; returns the product with v.search. */
function* multiply(solver: Solver, precision: Precision): Phases<number> {
  const { ctx, state } = solver;
  const { l1, l2 } = getPenalties(solver);
  const vector = 'curved';
  const limits: VectorOp[] = [];
  if (l1 > 0) limits.push(['f64_mask', 'columns', 'free', vector]);
  if (!ctx.options.intercept) limits.push(['put', vector, 0]);
  state.passes += 1;
  const [curvature = 0] = yield* runAndReduce(
    ctx,
    { kind: 'product' },
    { vector, precision },
    ['f64_axpy', 'columns', l2, 'search', vector],
    ...limits,
    ['f64_dot', 'all', 'search', vector],
  );
  return curvature;
}

/** v.residual ← minus the gradient of the free features. With l1, v.free gets a copy. */
function startResidual(solver: Solver): Phases<unknown> {
  const { l1, l2 } = getPenalties(solver);
  const free: readonly VectorOp[] = [
    ['logistic_free', 'columns', l1, l2, 'w', 'g', 'residual'],
    ['copy', 'residual', 'free'],
  ];
  return applyOps(
    solver.ctx,
    ['clear', 'direction'],
    ['clear', 'residual'],
    ['f64_axpy', 'all', -1, 'g', 'residual'],
    ...(l1 > 0 ? free : [['f64_axpy', 'columns', -l2, 'w', 'residual'] as const]),
  );
}

/** Predicted change of the objective for a full step along v.direction: the slope plus the change of the l1 term. */
export function* computePredictedChange(solver: Solver): Phases<number> {
  const { l1, l2 } = getPenalties(solver);
  const [slope = 0, ridge = 0] = yield* applyOps(
    solver.ctx,
    ['f64_dot', 'all', 'g', 'direction'],
    ['f64_dot', 'columns', 'w', 'direction'],
  );
  if (l1 === 0) return slope + l2 * ridge;
  const [before = 0, after = 0] = yield* applyOps(
    solver.ctx,
    ['f64_sum_abs', 'columns', 'w'],
    ['copy', 'w', 'curved'],
    ['f64_axpy', 'all', 1, 'direction', 'curved'],
    ['f64_sum_abs', 'columns', 'curved'],
  );
  return slope + l2 * ridge + l1 * (after - before);
}

/** The threshold is the larger of `minRho` and `fraction`² × the initial squared residual. */
function* runConjugateGradients(solver: Solver, minRho: number, fraction: number): Phases<number> {
  const { state } = solver;
  const precision = choosePrecision(solver, fraction);
  let rho = yield* precondition(solver);
  const threshold = Math.max(minRho, fraction ** 2 * rho);
  yield* updateSearch(solver, ['copy', 'solved', 'search'], precision);
  while (state.products < maxProducts && rho > threshold) {
    const alpha = rho / (yield* multiply(solver, precision));
    state.products += 1;
    if (!Number.isFinite(alpha)) break;
    const next = yield* precondition(solver, alpha);
    if (next <= threshold) break;
    yield* updateSearch(solver, ['f64_xpay', 'all', next / rho, 'solved', 'search'], precision);
    rho = next;
  }
  return threshold;
}

/** Truncates v.direction where a weight would change its sign, then solves again for the other features. */
function* keepSigns(solver: Solver, minRho: number, fraction: number): Phases<void> {
  const { ctx, state } = solver;
  for (let round = 0; ; round++) {
    const [truncated = 0] = yield* applyOps(ctx, [
      'logistic_project',
      'columns',
      'free',
      'w',
      'direction',
    ]);
    if (truncated === 0 || round === maxTruncations || state.products >= maxProducts) return;
    yield* updateSearch(solver, ['copy', 'direction', 'search'], 'f64');
    yield* multiply(solver, 'f64');
    state.products += 1;
    yield* applyOps(
      ctx,
      ['copy', 'free', 'residual'],
      ['f64_axpy', 'all', -1, 'curved', 'residual'],
    );
    yield* runConjugateGradients(solver, minRho, fraction);
  }
}

/**
 * v.direction ← the direction, to a residual of `fraction` of the gradient's length. Returns the predicted change of the
 * objective: negative, or 0 if there is no descent.
 */
export function* computeNewtonDirection(solver: Solver, fraction: number): Phases<number> {
  const { ctx, v, state } = solver;
  const { l1 } = getPenalties(solver);
  yield* updatePreconditioner(solver);
  yield* startResidual(solver);
  state.products = 0;
  const minRho = yield* runConjugateGradients(solver, 0, fraction);
  if (l1 > 0) yield* keepSigns(solver, minRho, fraction);
  if (ctx.options.classes !== undefined) {
    yield* balanceClasses(ctx, viewIntercepts(ctx, v.residual), viewIntercepts(ctx, v.direction));
  } else if (ctx.options.intercept) balanceIntercept(solver);
  yield* centreFields(solver);
  const predictedChange = yield* computePredictedChange(solver);
  return predictedChange < 0 || l1 === 0
    ? predictedChange
    : yield* computeFallbackDirection(solver);
}

/** Adds a Newton step for the intercept's residual gradient: balanced duals give the best bound (certificate.ts). */
function balanceIntercept({ ctx, v }: Solver): void {
  const { f64 } = ctx.arena;
  const { last } = getShape(ctx);
  const curvature = sumCell(ctx, cell.curvature);
  if (curvature > 0) f64[v.direction / 8 + last]! += f64[v.residual / 8 + last]! / curvature;
}

/** intercepts ← intercepts + M⁻¹ residual, for all classes together. M is the Hessian restricted to the intercepts. */
export function* balanceClasses(
  ctx: Scheduler,
  interceptResidual: Float64Array,
  intercepts: Float64Array,
): Phases<void> {
  const { arena, partitions, options } = ctx;
  const { classes = 0 } = options;
  const cells = balanceBytes(ctx) / 8;
  if (cells === 0) return;
  yield* runOnPartitions(ctx, { kind: 'balance' });
  const parts = Array.from({ length: partitions }, (_, p) => {
    const at = ctx.buffer('balance') / 8 + p * cells;
    return arena.f64.subarray(at, at + cells);
  });
  parts.forEach((part) => part.fill(0, 0, classes));
  parts[0]!.set(interceptResidual.subarray(0, classes));
  solveSoftmaxSystem(classes, parts).forEach((value, k) => (intercepts[k]! += value));
}

/** A fallback direction from the diagonal of the Hessian alone, used if truncation has made the step uphill. */
function* computeFallbackDirection(solver: Solver): Phases<number> {
  const { l1, l2 } = getPenalties(solver);
  yield* applyOps(
    solver.ctx,
    ['clear', 'direction'],
    ['logistic_shrink', 'columns', l1, l2, 'w', 'g', 'diagonal', 'direction'],
  );
  return yield* computePredictedChange(solver);
}
