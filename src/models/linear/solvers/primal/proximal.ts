// The direction of a proximal Newton method (Yuan, Ho and Lin 2012): it minimizes the quadratic model of the loss plus
// the exact L1 penalty. Whichever is estimated to be cheaper solves that problem:
//
//   coordinate descent    on the Gram matrix of a working set (shared/block.ts), or on its columns (sweeps.ts)
//   conjugate gradients   within an orthant, on Hessian-vector products (Byrd, Chin, Nocedal and Oztoprak 2016),
//                         where the columns are on disk or on several hosts, and for a softmax
import { createPrng } from '../../../../base/prng.ts';
import { align } from '../../../../engine/memory/address.ts';
import { viewArray } from '../../../../engine/memory/arrays.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { axpy, clear, copy, dot } from '../../../core/solver/vectors.ts';
import { solveBlock } from '../../shared/block.ts';
import { multiply, runConjugateGradients } from './conjugate-gradients.ts';
import { computeFeatureGram, estimateGramCost } from './gram.ts';
import { minNewFeatures, vectors } from './layout.ts';
import { estimateProductCost } from './objective.ts';
import { centreGradient, invertIntercepts, updateDiagonal } from './preconditioner.ts';
import { getPenalty, type Run } from './state.ts';
import { sweepColumns } from './sweeps.ts';

/** Without a Gram matrix: the best accuracy worth reaching, and the usual cost of a direction in products. */
const [iterativeAccuracy, usualProducts] = [0.03, 10];

const orthantLimits = { rounds: 20, products: 80 } as const;

/** The features with a nonzero weight, and the next ones of the schedule. `product` has the centred gradient. */
function selectWorkingSet(run: Run): readonly number[] {
  const { ctx, state } = run;
  const { columns, weights, product: gradient, diagonal } = vectors.view(ctx);
  const { l1 } = getPenalty(run);
  const [support, candidates]: [number[], number[]] = [[], []];
  for (let j = 0; j < columns; j++) {
    if (weights[j] !== 0) support.push(j);
    // Features near their threshold may cross it during the step.
    else if (Math.abs(gradient[j]!) > 0.9 * l1 && diagonal[j]! > 0) candidates.push(j);
  }
  const { uniform } = createPrng(ctx.seed, state.drawn);
  const rank = (j: number) => {
    const violation = Math.abs(gradient[j]!) - l1;
    if (ctx.options.schedule === 'dynamic' || violation <= 0)
      return violation / Math.sqrt(diagonal[j]!);
    return ctx.options.schedule === 'random' ? uniform() : columns - ((j + state.drawn) % columns);
  };
  const ranked = candidates.map((j) => ({ j, rank: rank(j) })).sort((a, b) => b.rank - a.rank);
  const added = ranked.slice(0, Math.max(minNewFeatures, support.length)).map(({ j }) => j);
  state.drawn += added.length;
  return [...support, ...added].sort((a, b) => a - b);
}

/** Relative accuracy of a direction: the quadratic model's error grows with the step. */
const chooseAccuracy = ({ state, point }: Run): number =>
  Math.max(1e-3, Math.min(0.1, Math.sqrt(state.progress.decrease / point.value)));

/** The sample grows as the steps shrink. */
const planGram = (run: Run, features: number) => ({
  rows: (0.8 * (features + 100)) / chooseAccuracy(run),
  isQuantized: run.state.progress.precision === 'f32',
});

/** Solves in variables that are centred and have unit curvature. */
function* solveOnGram(run: Run, features: readonly number[]): TaskSteps<void> {
  const { ctx } = run;
  const { gram, subproblem } = ctx.buffers;
  const { weights, product: centred, direction } = vectors.view(ctx);
  const [penalty, count, stride] = [getPenalty(run), features.length, align(features.length, 4)];
  yield* computeFeatureGram(ctx, gram, { features, output: 0, ...planGram(run, count) });
  const at = (index: number) => subproblem.byteOffset + index * stride * 8;
  const view = (index: number) =>
    viewArray(ctx.arena, 'f64', { at: at(index), length: stride }).fill(0);
  const [scales, l1, l2, g, u] = [view(0), view(1), view(2), view(3), view(4)];
  features.forEach((j, slot) => {
    const scale = (scales[slot] = 1 / Math.sqrt(gram[slot * (stride + 1)]! + penalty.l2 || 1));
    l1[slot] = penalty.l1 * scale;
    // Sampled and rounded to f32, the matrix could be singular.
    l2[slot] = penalty.l2 * scale ** 2 + 2 * chooseAccuracy(run) ** 2;
    g[slot] = centred[j]! * scale;
    u[slot] = weights[j]! / scale;
  });
  const block = {
    count,
    stride,
    l1: at(1),
    l2: at(2),
    g: at(3),
    u: at(4),
    G: at(5),
    work: at(5 + stride / 2),
  };
  callKernel(ctx, 'gram_scale', { stride, scales, G: gram, out: block.G });
  solveBlock(
    ctx,
    block,
    chooseAccuracy(run) * ctx.kernels.block_violation(count, 0, block.g, block.u, block.l1, 0),
  );
  clear(ctx, direction);
  features.forEach((j, slot) => (direction[j] = u[slot]! * scales[slot]! - weights[j]!));
}

/** Returns false if coordinate descent would cost too much. */
function* solveWorkingSet(run: Run): TaskSteps<boolean> {
  const { ctx } = run;
  const { progress } = run.state;
  const { cells, gradient, direction, means } = vectors.view(ctx);
  yield* centreGradient(run);
  const features = selectWorkingSet(run);
  const { length } = features;
  const cost =
    estimateGramCost(ctx, { order: length, ...planGram(run, length) }) + 200 * length ** 2;
  const products = Math.max(usualProducts, progress.lastProducts);
  if (length <= ctx.shape.maxFeatures && cost <= products * estimateProductCost(run))
    yield* solveOnGram(run, features);
  else if (ctx.shape.canSweep) {
    const visited = yield* sweepColumns(
      run,
      features,
      Math.max(iterativeAccuracy, chooseAccuracy(run)),
    );
    progress.lastProducts = visited / (ctx.shape.rows * ctx.shape.rowEntries);
  } else return false;
  direction[cells] =
    -gradient[cells]! * invertIntercepts(run)[0]! -
    dot(ctx, means.subarray(0, cells), direction.subarray(0, cells));
  return true;
}

/** `anchor`, which no factor needs here, gets the steepest descent. */
const enterOrthant = vectors.update('orthant', (ctx, shard, l1: number) => {
  const { cells, weights: w, gradient, anchor: descent, residual, direction } = shard;
  axpy(ctx, -1, gradient, clear(ctx, descent));
  ctx.kernels.logistic_free(cells, l1, 0, w.byteOffset, gradient.byteOffset, descent.byteOffset);
  copy(ctx, descent, residual);
  callKernel(
    ctx,
    'orthant_clip',
    { columns: cells, w, descent, step: clear(ctx, direction) },
    shard,
  );
});

const clipDirection = vectors.reduce('clip', (ctx, shard) => {
  const { weights: w, anchor: descent, direction: step } = shard;
  const clipped = callKernel(
    ctx,
    'orthant_clip',
    { columns: shard.cells, w, descent, step },
    shard,
  );
  copy(ctx, step, shard.search);
  return { clipped };
});

const restartResidual = vectors.update('restart', (ctx, { anchor, product, residual }) => {
  copy(ctx, anchor, residual);
  axpy(ctx, -1, product, residual);
});

const predictChange = vectors.reduce('predict', (ctx, shard, l1: number) => {
  const { cells, weights, gradient, direction } = shard;
  const change = ctx.kernels.l1_change(cells, weights.byteOffset, direction.byteOffset);
  return { change: dot(ctx, gradient, direction) + l1 * change };
});

/** Weights that would change their sign stop at 0, and the others are solved for again. */
function* solveOrthant(run: Run): TaskSteps<void> {
  const { ctx } = run;
  const accuracy = Math.max(iterativeAccuracy, chooseAccuracy(run));
  const { l1 } = getPenalty(run);
  enterOrthant(ctx, l1);
  for (let round = 0; ; round++) {
    yield* runConjugateGradients(
      run,
      ({ ratio, products }) =>
        ratio <= (round === 0 ? accuracy : 0.5) || products >= orthantLimits.products,
    );
    if ((yield* clipDirection(ctx)).clipped === 0 || round === orthantLimits.rounds) return;
    const curvature = yield* multiply(run);
    // Enough if the quadratic model has its minimum along the direction near the full step.
    if (-(yield* predictChange(ctx, l1)).change >= 0.9 * curvature) return;
    restartResidual(ctx);
  }
}

/** Returns the first-order change of the objective by the direction. */
export function* computeProximalDirection(run: Run): TaskSteps<number> {
  const { ctx, state } = run;
  const { progress, products } = state;
  const { l1 } = getPenalty(run);
  yield* updateDiagonal(run);
  if (!ctx.shape.isSharded && ctx.shape.classes === 1 && (yield* solveWorkingSet(run)))
    return (yield* predictChange(ctx, l1)).change;
  progress.damping = Math.max(1e-10, progress.damping * (progress.step < 1 ? 4 : 0.25));
  // Clipping can turn a direction uphill, but not one that is damped enough.
  for (;;) {
    yield* solveOrthant(run);
    const { change } = yield* predictChange(ctx, l1);
    progress.lastProducts = state.products - products;
    if (change < 0 || progress.damping > 1e3) return change;
    progress.damping *= 30;
    yield* updateDiagonal(run);
  }
}
