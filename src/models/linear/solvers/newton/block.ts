// Computes a proximal Newton direction on a block of features (Yuan, Ho and Lin 2012). It minimizes the quadratic model
// of the loss plus the exact penalty,
//
//   min_u  g'(u − w) + ½ (u − w)' (G + l2 I) (u − w) + l1 ‖u‖₁        G = Σ h x xᵀ on the block
//
// by coordinate descent and conjugate gradients (src/models/linear/shared/block.ts). The schedule picks the features:
// all with a nonzero weight, and the worst violators of optimality.
import { createPrng } from '../../../../base/prng.ts';
import { solveBlock, type Block } from '../../shared/block.ts';
import { curvatureOf } from './gram.ts';
import {
  blockMax,
  canCycle,
  cycles,
  isSpread,
  shapeOf,
  type Phases,
  type Scheduler,
  strideOf,
} from './layout.ts';
import { pickSpread, takeDiagonal, type Features } from './picks.ts';
import { penalties, type Solver } from './state.ts';
import { interceptsOf } from './vectors.ts';
import { call } from '../../../core/parallel/call.ts';

/** Size of the first block, in features. Later blocks have at most 2 × (nonzero weights) + this number. */
const freshMin = 512;

/**
 * Maximum number of nonzero weights in a block; the rest of the block is left for new features. It applies only if
 * coordinate descent on the columns (cycles.ts) is not possible.
 */
const usedMax = (3 * blockMax) / 4;
/**
 * Above `usedMax` nonzero weights, conjugate gradients on all features (conjugate.ts) are better if l2 is at least this
 * share of l1. The L2 term then prevents long steps, which would be truncated at sign changes.
 */
const ridgeMin = 0.05;

/**
 * Once a step's relative decrease is at most `fall`, features with a gradient above `near` × l1 join the block too.
 * They are close to violating optimality, and only features in the block can be made dual feasible.
 */
const closing = { fall: cycles.closing, near: 0.85 } as const;

/** A feature with weight 0 counts as a violator if its gradient exceeds this threshold. */
function nearOf(solver: Solver): number {
  const { l1 } = penalties(solver);
  return solver.state.fall > closing.fall ? l1 : closing.near * l1;
}

/** Indices of the `most` largest positive values, in ascending index order. */
function largest(values: Float64Array, most: number): number[] {
  const places: number[] = [];
  for (let j = 0; j < values.length; j++) if (values[j]! > 0) places.push(j);
  if (places.length <= most) return places;
  const first = places.sort((a, b) => values[b]! - values[a]! || a - b).slice(0, most);
  return first.sort((a, b) => a - b);
}

/**
 * Picks the worst violators: features whose −g is farthest from the penalty's subdifferential. Nonzero weights come
 * first while they fit. As many new features follow (at least `freshMin`), so that the block can double each step.
 * Returns undefined if there are too many nonzero weights.
 */
function worst(solver: Solver): number[] | undefined {
  const { ctx, v } = solver;
  const { kernels, arena } = ctx;
  const { d } = shapeOf(ctx);
  const { l1, l2 } = penalties(solver);
  const [out, fresh] = [v.search, v.free];
  const count = call(ctx, 'logistic_violations', {
    d,
    l1,
    l2,
    near: nearOf(solver),
    w: v.w,
    g: v.g,
    out,
    fresh,
  });
  const most = kernels.f64_max_abs(d, out);
  const used = kernels.logistic_priorities(d, 0, 0, v.w, out);
  if (canCycle(ctx) && used > cycles.least) return undefined;
  if (used > usedMax && l2 >= ridgeMin * l1) return undefined;
  const room = Math.max(freshMin, used);
  const sorted = arena.f64.slice(fresh / 8, fresh / 8 + count).sort();
  const least = count > room ? sorted[count - room]! : 0;
  kernels.logistic_priorities(d, used > usedMax ? 0 : 2 * most, least, v.w, out);
  return largest(arena.f64.subarray(out / 8, out / 8 + d), blockMax - 1);
}

/** For static, cyclic and random schedules: all nonzero weights, plus the next features, violators or not. */
function next({ ctx, v, state }: Solver): number[] | undefined {
  const { d } = shapeOf(ctx);
  const used = ctx.kernels.lasso_support(d, v.w, v.search);
  if (used > (canCycle(ctx) ? cycles.least : usedMax)) return undefined;
  const picked = new Set(ctx.arena.i32.subarray(v.search / 4, v.search / 4 + used));
  const most = Math.min(d, used + freshMin);
  const { below } = createPrng(ctx.seed, state.offered);
  const draw = ctx.options.schedule === 'random' ? () => below(d) : () => state.offered % d;
  for (let tried = 0; picked.size < most && tried < d; tried++) {
    picked.add(draw());
    state.offered += 1;
  }
  return Array.from(picked).sort((a, b) => a - b);
}

/** Addresses of a block's vectors. */
function openBlock(ctx: Scheduler, count: number): Block {
  const stride = strideOf(count);
  const at = (index: number) => ctx.buffer('block') + index * stride * 8;
  const places = { l1: at(0), l2: at(1), g: at(2), u: at(3), work: at(4) };
  return { count, stride, G: ctx.buffer('square'), ...places };
}

/** Sample size for the curvature, in rows per feature of the block. */
const rowsPerFeature = 8;
/** While the last step's relative decrease is above this, the curvature is estimated from a sample of the rows. */
const far = 0.01;

/** Larger blocks are solved less exactly, because their matrix does not fit into the cache. */
const wideBlock = 2048;
/** Most sweeps of coordinate descent in one Newton step while the gap is still large. */
const sweepsMax = 40;

/**
 * Solves the block's subproblem. A rough solution suffices while steps still lower the objective a lot. Near the
 * optimum it must be precise enough for the duality gap to reach the tolerance (certificate.ts).
 */
function solve(solver: Solver, block: Block): void {
  const { ctx, state } = solver;
  const { kernels, options } = ctx;
  const { count, stride, G, g, u } = block;
  const violation = kernels.block_violation(count, g, u, block.l1, 0);
  if (state.fall > closing.fall) {
    for (let sweep = 0; sweep < sweepsMax; sweep++) {
      ctx.poll();
      const most = kernels.block_sweep(count, stride, G, block.l1, block.l2, g, u, 0);
      if (most <= 0.02 * violation) return;
    }
    return;
  }
  const { l1 } = penalties(solver);
  // Second moments in f32 limit the gradient's accuracy to about 1e-6 of the initial violation.
  const least = (count > wideBlock ? 1e-3 : 2e-5) * violation;
  solveBlock(ctx, block, Math.max(least, Math.min(0.05 * violation, 0.6 * options.tolerance * l1)));
}

/**
 * v.direction ← the step of a block; returns the predicted change of the objective: negative, or 0 if there is no
 * descent. Returns undefined if there are too many nonzero weights for a block.
 */
export function* blockDirection(solver: Solver): Phases<number | undefined> {
  const { ctx, state } = solver;
  const { d } = shapeOf(ctx);
  // A schedule that ignores violations may pick a block without violators, so further blocks are tried.
  const tries = ctx.options.schedule === 'dynamic' ? 1 : Math.ceil((4 * d) / freshMin);
  for (let tried = 1; ; tried++) {
    const promise = yield* oneBlock(solver);
    if (promise !== 0 || tried >= tries) return promise;
    state.passes += 1;
  }
}

/** Picks a block's features when the scheduler holds the vectors. */
function pickHere(solver: Solver): Features | undefined {
  const { ctx, v } = solver;
  const { f64 } = ctx.arena;
  const list = (ctx.options.schedule === 'dynamic' ? worst : next)(solver);
  if (list === undefined) return undefined;
  const count = list.length;
  return {
    count,
    valueOf: (vector, slot) => f64[v[vector] / 8 + list[slot]!]!,
    *moments(size, rows) {
      if (rows < shapeOf(ctx).n) yield* takeDiagonal(solver);
      yield* curvatureOf(ctx, size > count ? [...list, shapeOf(ctx).d] : list, rows);
    },
    // oxlint-disable-next-line require-yield -- the vector is here
    *move(steps) {
      const direction = f64.subarray(v.direction / 8, v.direction / 8 + shapeOf(ctx).length);
      direction.fill(0);
      list.forEach((j, slot) => (direction[j] = steps[slot]!));
      if (steps.length > count) direction[direction.length - 1] = steps[count]!;
    },
  };
}

function* pickFeatures(solver: Solver): Phases<Features | undefined> {
  const { ctx, state } = solver;
  if (!isSpread(ctx)) return pickHere(solver);
  const diagonal = state.fall > far;
  return yield* pickSpread(solver, { near: nearOf(solver), fresh: freshMin, usedMax, diagonal });
}

function* oneBlock(solver: Solver): Phases<number | undefined> {
  const { ctx, v, state } = solver;
  const { f64, f32 } = ctx.arena;
  const { n } = shapeOf(ctx);
  const { l1, l2 } = penalties(solver);
  const features = yield* pickFeatures(solver);
  if (features === undefined) return undefined;
  const { count } = features;
  const size = count + (ctx.options.intercept ? 1 : 0);
  const rows = state.fall > far ? rowsPerFeature * count : n;
  if (size > 0) yield* features.moments(size, rows);
  const valueOf: Features['valueOf'] = (vector, slot) =>
    slot < count ? features.valueOf(vector, slot) : interceptsOf(ctx, v[vector])[0]!;
  const block = openBlock(ctx, size);
  for (let slot = 0; slot < size; slot++) {
    const own = slot < count ? l2 : 0;
    const diagonal = f32[block.G / 4 + slot * (block.stride + 1)]!;
    f64[block.l1 / 8 + slot] = slot < count ? l1 : 0;
    // Adds to the diagonal: f32 rounding could make G indefinite, and a sample of the rows can miss curvature.
    const missed = rows < n ? Math.max(0, valueOf('diagonal', slot) - diagonal) : 0;
    f64[block.l2 / 8 + slot] = own + 1e-6 * diagonal + missed;
    f64[block.u / 8 + slot] = valueOf('w', slot);
    f64[block.g / 8 + slot] = valueOf('g', slot) + own * valueOf('w', slot);
  }
  if (size > 0) solve(solver, block);
  let slope = 0;
  const steps = new Float64Array(size);
  for (let slot = 0; slot < size; slot++) {
    const from = valueOf('w', slot);
    const to = f64[block.u / 8 + slot]!;
    const step = to - from;
    steps[slot] = step;
    slope += step * (valueOf('g', slot) + (slot < count ? l2 * from : 0));
    if (slot < count) slope += l1 * (Math.abs(to) - Math.abs(from));
  }
  yield* features.move(steps);
  return slope;
}
