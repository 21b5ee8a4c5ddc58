// Computes a proximal Newton direction on a block of features (Yuan, Ho and Lin 2012). It minimizes the quadratic model
// of the loss plus the exact penalty,
//
//   min_u  g'(u − w) + ½ (u − w)' (G + l2 I) (u − w) + l1 ‖u‖₁        G = Σ h x xᵀ on the block
//
// by coordinate descent and conjugate gradients (src/models/linear/shared/block.ts). The schedule picks the features:
// all with a nonzero weight, and the worst violators of optimality.
import { createPrng } from '../../../../base/prng.ts';
import { solveBlock, type Block } from '../../shared/block.ts';
import { computeHessianBlock } from './gram.ts';
import {
  maxBlockSize,
  canSweep,
  sweepLimits,
  isSharded,
  getShape,
  type Phases,
  type Scheduler,
  gramStride,
} from './layout.ts';
import { pickSharded, computeDiagonal, type BlockFeatures } from './picks.ts';
import { getPenalties, type Solver } from './state.ts';
import { viewIntercepts } from './vectors.ts';
import { call } from '../../../core/parallel/call.ts';

/** Size of the first block, in features. Later blocks have at most 2 × (nonzero weights) + this number. */
const minNewFeatures = 512;

/**
 * Maximum number of nonzero weights in a block; the rest of the block is left for new features. It applies only if
 * coordinate descent on the columns (sweeps.ts) is not possible.
 */
const maxBlockNonzeros = (3 * maxBlockSize) / 4;
/**
 * Above `maxBlockNonzeros` nonzero weights, conjugate gradients on all features (conjugate.ts) are better if l2 is at least this
 * fraction of l1. The L2 term then prevents long steps, which would be truncated at sign changes.
 */
const minRidgeRatio = 0.05;

/**
 * Once a step's relative decrease is at most `improvement`, features with a gradient above `near` × l1 join the block too.
 * They are close to violating optimality, and only features in the block can be made dual feasible.
 */
const endgame = { improvement: sweepLimits.closing, near: 0.85 } as const;

/** A feature with weight 0 counts as a violator if its gradient exceeds this threshold. */
function getViolationThreshold(solver: Solver): number {
  const { l1 } = getPenalties(solver);
  return solver.state.fall > endgame.improvement ? l1 : endgame.near * l1;
}

/** Indices of the `limit` largest positive values, in ascending index order. */
function findTopIndices(values: Float64Array, limit: number): number[] {
  const indices: number[] = [];
  for (let j = 0; j < values.length; j++) if (values[j]! > 0) indices.push(j);
  if (indices.length <= limit) return indices;
  const top = indices.sort((a, b) => values[b]! - values[a]! || a - b).slice(0, limit);
  return top.sort((a, b) => a - b);
}

/**
 * Picks the worst violators: features whose −g is farthest from the penalty's subdifferential. Nonzero weights come
 * first while they fit. As many new features follow (at least `minNewFeatures`), so that the block can double each step.
 * Returns undefined if there are too many nonzero weights.
 */
function pickWorstViolators(solver: Solver): number[] | undefined {
  const { ctx, v } = solver;
  const { kernels, arena } = ctx;
  const { d } = getShape(ctx);
  const { l1, l2 } = getPenalties(solver);
  const [out, fresh] = [v.search, v.free];
  const count = call(ctx, 'logistic_violations', {
    d,
    l1,
    l2,
    near: getViolationThreshold(solver),
    w: v.w,
    g: v.g,
    out,
    fresh,
  });
  const maxViolation = kernels.f64_max_abs(d, out);
  const nonzeros = kernels.logistic_priorities(d, 0, 0, v.w, out);
  if (canSweep(ctx) && nonzeros > sweepLimits.minNonzeros) return undefined;
  if (nonzeros > maxBlockNonzeros && l2 >= minRidgeRatio * l1) return undefined;
  const capacity = Math.max(minNewFeatures, nonzeros);
  const sorted = arena.f64.slice(fresh / 8, fresh / 8 + count).sort();
  const cutoff = count > capacity ? sorted[count - capacity]! : 0;
  kernels.logistic_priorities(
    d,
    nonzeros > maxBlockNonzeros ? 0 : 2 * maxViolation,
    cutoff,
    v.w,
    out,
  );
  return findTopIndices(arena.f64.subarray(out / 8, out / 8 + d), maxBlockSize - 1);
}

/** For static, cyclic and random schedules: all nonzero weights, plus the next features, violators or not. */
function pickScheduled({ ctx, v, state }: Solver): number[] | undefined {
  const { d } = getShape(ctx);
  const nonzeros = ctx.kernels.lasso_support(d, v.w, v.search);
  if (nonzeros > (canSweep(ctx) ? sweepLimits.minNonzeros : maxBlockNonzeros)) return undefined;
  const picked = new Set(ctx.arena.i32.subarray(v.search / 4, v.search / 4 + nonzeros));
  const limit = Math.min(d, nonzeros + minNewFeatures);
  const { below } = createPrng(ctx.seed, state.offered);
  const draw = ctx.options.schedule === 'random' ? () => below(d) : () => state.offered % d;
  for (let tried = 0; picked.size < limit && tried < d; tried++) {
    picked.add(draw());
    state.offered += 1;
  }
  return Array.from(picked).sort((a, b) => a - b);
}

/** Addresses of a block's vectors. */
function layOutBlock(ctx: Scheduler, count: number): Block {
  const stride = gramStride(count);
  const at = (index: number) => ctx.buffer('block') + index * stride * 8;
  const addresses = { l1: at(0), l2: at(1), g: at(2), u: at(3), work: at(4) };
  return { count, stride, G: ctx.buffer('square'), ...addresses };
}

/** Sample size for the curvature, in rows per feature of the block. */
const rowsPerFeature = 8;
/** While the last step's relative decrease is above this, the curvature is estimated from a sample of the rows. */
const samplingThreshold = 0.01;

/** Larger blocks are solved less exactly, because their matrix does not fit into the cache. */
const wideBlock = 2048;
/** Most sweeps of coordinate descent in one Newton step while the gap is still large. */
const maxSweeps = 40;

/**
 * Solves the block's subproblem. A rough solution suffices while steps still lower the objective a lot. Near the
 * optimum it must be precise enough for the duality gap to reach the tolerance (certificate.ts).
 */
function solveSubproblem(solver: Solver, block: Block): void {
  const { ctx, state } = solver;
  const { kernels, options } = ctx;
  const { count, stride, G, g, u } = block;
  const violation = kernels.block_violation(count, g, u, block.l1, 0);
  if (state.fall > endgame.improvement) {
    for (let sweep = 0; sweep < maxSweeps; sweep++) {
      ctx.poll();
      const maxViolation = kernels.block_sweep(count, stride, G, block.l1, block.l2, g, u, 0);
      if (maxViolation <= 0.02 * violation) return;
    }
    return;
  }
  const { l1 } = getPenalties(solver);
  // Second moments in f32 limit the gradient's accuracy to about 1e-6 of the initial violation.
  const minTolerance = (count > wideBlock ? 1e-3 : 2e-5) * violation;
  solveBlock(
    ctx,
    block,
    Math.max(minTolerance, Math.min(0.05 * violation, 0.6 * options.tolerance * l1)),
  );
}

/**
 * v.direction ← the step of a block; returns the predicted change of the objective: negative, or 0 if there is no
 * descent. Returns undefined if there are too many nonzero weights for a block.
 */
export function* computeBlockDirection(solver: Solver): Phases<number | undefined> {
  const { ctx, state } = solver;
  const { d } = getShape(ctx);
  // A schedule that ignores violations may pick a block without violators, so further blocks are tried.
  const tries = ctx.options.schedule === 'dynamic' ? 1 : Math.ceil((4 * d) / minNewFeatures);
  for (let tried = 1; ; tried++) {
    const predictedChange = yield* solveNextBlock(solver);
    if (predictedChange !== 0 || tried >= tries) return predictedChange;
    state.passes += 1;
  }
}

/** Picks a block's features when the scheduler holds the vectors. */
function pickLocal(solver: Solver): BlockFeatures | undefined {
  const { ctx, v } = solver;
  const { f64 } = ctx.arena;
  const list = (ctx.options.schedule === 'dynamic' ? pickWorstViolators : pickScheduled)(solver);
  if (list === undefined) return undefined;
  const count = list.length;
  return {
    count,
    valueOf: (vector, slot) => f64[v[vector] / 8 + list[slot]!]!,
    *moments(size, rows) {
      if (rows < getShape(ctx).n) yield* computeDiagonal(solver);
      yield* computeHessianBlock(ctx, size > count ? [...list, getShape(ctx).d] : list, rows);
    },
    // oxlint-disable-next-line require-yield -- the vector is here
    *move(steps) {
      const direction = f64.subarray(v.direction / 8, v.direction / 8 + getShape(ctx).length);
      direction.fill(0);
      list.forEach((j, slot) => (direction[j] = steps[slot]!));
      if (steps.length > count) direction[direction.length - 1] = steps[count]!;
    },
  };
}

function* pickFeatures(solver: Solver): Phases<BlockFeatures | undefined> {
  const { ctx, state } = solver;
  if (!isSharded(ctx)) return pickLocal(solver);
  const diagonal = state.fall > samplingThreshold;
  return yield* pickSharded(solver, {
    near: getViolationThreshold(solver),
    minNew: minNewFeatures,
    maxNonzeros: maxBlockNonzeros,
    diagonal,
  });
}

function* solveNextBlock(solver: Solver): Phases<number | undefined> {
  const { ctx, v, state } = solver;
  const { f64, f32 } = ctx.arena;
  const { n } = getShape(ctx);
  const { l1, l2 } = getPenalties(solver);
  const features = yield* pickFeatures(solver);
  if (features === undefined) return undefined;
  const { count } = features;
  const size = count + (ctx.options.intercept ? 1 : 0);
  const rows = state.fall > samplingThreshold ? rowsPerFeature * count : n;
  if (size > 0) yield* features.moments(size, rows);
  const readValue: BlockFeatures['valueOf'] = (vector, slot) =>
    slot < count ? features.valueOf(vector, slot) : viewIntercepts(ctx, v[vector])[0]!;
  const block = layOutBlock(ctx, size);
  for (let slot = 0; slot < size; slot++) {
    const ridge = slot < count ? l2 : 0;
    const diagonal = f32[block.G / 4 + slot * (block.stride + 1)]!;
    f64[block.l1 / 8 + slot] = slot < count ? l1 : 0;
    // Adds to the diagonal: f32 rounding could make G indefinite, and a sample of the rows can miss curvature.
    const missed = rows < n ? Math.max(0, readValue('diagonal', slot) - diagonal) : 0;
    f64[block.l2 / 8 + slot] = ridge + 1e-6 * diagonal + missed;
    f64[block.u / 8 + slot] = readValue('w', slot);
    f64[block.g / 8 + slot] = readValue('g', slot) + ridge * readValue('w', slot);
  }
  if (size > 0) solveSubproblem(solver, block);
  let slope = 0;
  const steps = new Float64Array(size);
  for (let slot = 0; slot < size; slot++) {
    const from = readValue('w', slot);
    const to = f64[block.u / 8 + slot]!;
    const step = to - from;
    steps[slot] = step;
    slope += step * (readValue('g', slot) + (slot < count ? l2 * from : 0));
    if (slot < count) slope += l1 * (Math.abs(to) - Math.abs(from));
  }
  yield* features.move(steps);
  return slope;
}
