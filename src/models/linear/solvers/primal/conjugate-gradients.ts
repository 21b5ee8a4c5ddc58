// Preconditioned conjugate gradients on the Newton system H · direction = −gradient (Nocedal and Wright 2006, ch. 5).
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { axpy, copy, dot } from '../../../core/solver/vectors.ts';
import { vectors } from './layout.ts';
import { multiplyHessian } from './objective.ts';
import { getInterceptRidge, precondition } from './preconditioner.ts';
import { getPenalty, type Precision, type Run } from './state.ts';

/** Most products for one direction, which is also the longest time between two checkpoints. */
const maxProducts = 500;

/** `search` ← the preconditioned residual + β `search`, rounded as the rows will get it. */
const updateSearch = vectors.update(
  'search',
  (ctx, { search, product, cells }, [beta, precision]: [number, Precision]) => {
    const at = search.byteOffset;
    if (beta === 0) copy(ctx, product, search);
    else ctx.kernels.f64_xpay(search.length, beta, product.byteOffset, at);
    if (precision === 'f32') ctx.kernels.weights_round(cells, at, at);
  },
);

type Ridges = Readonly<Record<'l2' | 'damping' | 'intercepts', number>>;

const addRidges = vectors.reduce('curvature', (ctx, shard, { l2, damping, intercepts }: Ridges) => {
  const { cells, search, product, diagonal } = shard;
  const [x, y] = [search.byteOffset, product.byteOffset];
  ctx.kernels.f64_axpy(cells, l2, x, y);
  if (damping > 0) ctx.kernels.diagonal_axpy(cells, damping, diagonal.byteOffset, x, y);
  for (let k = cells; k < search.length; k++) product[k]! += intercepts * search[k]!;
  return { curvature: dot(ctx, search, product) };
});

/** `product` ← H `search`. Returns their dot product. */
export function* multiply(run: Run): TaskSteps<number> {
  const { ctx, state } = run;
  const { l1, l2 } = getPenalty(run);
  yield* multiplyHessian(ctx, state.progress.precision);
  state.products += 1;
  if (!ctx.options.fitIntercept) vectors.intercepts(ctx, 'product').fill(0);
  const damping = l1 > 0 ? state.progress.damping : 0;
  return (yield* addRidges(ctx, { l2, damping, intercepts: getInterceptRidge(run) })).curvature;
}

const advance = vectors.update(
  'advance',
  (ctx, { search, product, direction, residual }, step: number) => {
    axpy(ctx, step, search, direction);
    axpy(ctx, -step, product, residual);
  },
);

export type Iterate = {
  readonly products: number;
  /** The residual's norm under the preconditioner, relative to the first. */
  readonly ratio: number;
  /** The fall of its logarithm per product, over the later half of them. */
  readonly rate: number;
  /** The squared norm of the centred residual. */
  readonly squares: number;
  /** Decrease of the quadratic model so far. */
  readonly decrease: number;
};

/** Improves `direction` and its `residual` until `isDone`. */
export function* runConjugateGradients(
  run: Run,
  isDone: (iterate: Iterate) => boolean,
): TaskSteps<Iterate> {
  const { ctx } = run;
  const first = yield* precondition(run);
  let [rho, beta] = [first.rho, 0];
  let iterate: Iterate = { products: 0, ratio: 1, rate: 0, squares: first.squares, decrease: 0 };
  const lowest = [1];
  while (rho > 1e-28 * first.rho && iterate.products < maxProducts) {
    updateSearch(ctx, [beta, ctx.shape.isSharded ? run.state.progress.precision : 'f64']);
    const step = rho / (yield* multiply(run));
    if (!(step > 0 && step < Infinity)) break;
    advance(ctx, step);
    const { rho: next, squares } = yield* precondition(run);
    const [gain, ratio] = [(step * rho) / 2, Math.sqrt(Math.max(0, next) / first.rho)];
    const [products, half] = [lowest.length, lowest.length >> 1];
    lowest.push(Math.min(ratio, lowest.at(-1)!));
    const rate = Math.log(lowest[half]! / lowest[products]!) / (products - half);
    iterate = { products, ratio, rate, squares, decrease: iterate.decrease + gain };
    if (isDone(iterate) || ctx.ending) break;
    [rho, beta] = [next, next / rho];
  }
  return iterate;
}
