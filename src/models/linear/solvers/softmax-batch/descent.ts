// mlr by preconditioned L-BFGS in f64: the method of the batch solver where dual ascent would be slow. Columns may
// have any scale and offset (assembly/models/softmax64.ts).
//
//   d_t = −H_t g_t,  H_t from the last m pairs (s, y) by the two-loop recursion (Nocedal 1980)
//   H_0              the preconditioner of preconditioner.ts, recomputed now and then as W moves
//   W ← W + t d,     t by bisection to the weak Wolfe conditions (c₁ = 1e-4, c₂ = 0.9)
//
// The scheduler does the vector arithmetic (d·K values); the workers evaluate loss and gradient. So it also runs on
// several hosts: `point` goes to them, and their gradients are all-reduced. All sums are over the n rows, not divided by n.
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { walkPasses } from '../../../../engine/program/passes.ts';
import { call } from '../../../core/parallel/call.ts';
import {
  coordinateArguments,
  listCoordinateParts,
  divideByCurvature,
  measureCoordinates,
} from './preconditioner.ts';
import {
  batchShape,
  cell,
  writeResults,
  runOnPartitions,
  historyPairs,
  wideBytes,
  type MlrBatchOptions,
  type MlrBatchWork,
  type Phases,
  type Scheduler,
} from './layout.ts';
import { sumCell } from '../../shared/sums.ts';

/** Byte offsets of vectors of d [+ 1] rows. The vectors kept between steps come first in the buffer `descent`. */
function layOutVectors(ctx: Scheduler) {
  const shape = batchShape(ctx);
  const bytes = shape.rows * wideBytes(shape);
  const pairs = historyPairs(shape);
  const at = (index: number) => ctx.buffer('descent') + index * bytes;
  return {
    bytes,
    pairs,
    length: bytes / 8,
    penalized: (shape.features * wideBytes(shape)) / 8,
    point: ctx.buffer('point'),
    gradient: at(0),
    change: (slot: number) => at(1 + 2 * slot),
    turn: (slot: number) => at(2 + 2 * slot),
    before: at(1 + 2 * pairs),
    direction: at(2 + 2 * pairs),
    start: at(3 + 2 * pairs),
  };
}
type Vectors = ReturnType<typeof layOutVectors>;

/** Returns Σ loss + nλ/2 ‖W‖² at `point`, and writes its gradient to `gradient`. */
function* evaluate(ctx: Scheduler, vectors: Vectors): Phases<number> {
  const { arena, kernels, options } = ctx;
  const { gradient, point, penalized, bytes } = vectors;
  const ridge = (ctx.data as Samples).rows * options.lambda;
  ctx.share('point', 0, bytes);
  yield* runOnPartitions(ctx, { kind: 'gradient' });
  arena.copy(gradient, ctx.buffer('total'), bytes);
  kernels.f64_axpy(penalized, ridge, point, gradient);
  return sumCell(ctx, cell.pointLoss) + (ridge / 2) * kernels.f64_dot(penalized, point, point);
}

/**
 * Duality gap at `point`: ‖g‖²/2nλ, where g is the gradient on centred columns. A feasible dual point needs
 * Σ (p − e_y) = 0. The remaining error is added, multiplied by the largest intercept of the centred model.
 */
function computeGap(ctx: Scheduler, vectors: Vectors): number {
  const { kernels, arena, options } = ctx;
  const shape = batchShape(ctx);
  const wide = wideBytes(shape);
  const centre = ctx.buffer('centre');
  const { point: w, gradient: g } = vectors;
  const squares = call(ctx, 'softmax_distance', { ...coordinateArguments(ctx), w, g, centre });
  const ridge = (ctx.data as Samples).rows * options.lambda;
  if (!options.intercept) return squares / (2 * ridge);
  const imbalance = kernels.f64_sum_abs(wide / 8, vectors.gradient + shape.features * wide);
  const largest = Math.max(1, kernels.f64_max_abs(wide / 8, centre));
  arena.f64.fill(0, centre / 8, (centre + wide) / 8);
  return squares / (2 * ridge) + imbalance * largest;
}

/** State of a descent between two steps, besides its vectors. */
type State = {
  value: number;
  gap: number;
  passes: number;
  steps: number;
  /** True if the coordinates include the correlations between columns. */
  correlated: boolean;
  /** Pairs (s, y) of the last steps, newest last: the slots of their vectors, and 1 / s·y. */
  readonly pairs: { readonly slot: number; readonly rho: number }[];
  /** Number of pairs recorded so far. */
  taken: number;
  /** s·y / y·H₀y of the newest pair. */
  gamma: number;
};

/** Records the L-BFGS pair of the last step, which went from `start` (with gradient `before`) to `point`. */
function recordPair(ctx: Scheduler, vectors: Vectors, state: State): void {
  const { kernels, arena } = ctx;
  const { length, bytes, point, start, gradient, before, direction } = vectors;
  const slot = state.taken % vectors.pairs;
  const [pointChange, gradientChange] = [vectors.change(slot), vectors.turn(slot)];
  arena.copy(pointChange, point, bytes);
  kernels.f64_axpy(length, -1, start, pointChange);
  arena.copy(gradientChange, gradient, bytes);
  kernels.f64_axpy(length, -1, before, gradientChange);
  const curvature = kernels.f64_dot(length, pointChange, gradientChange);
  arena.copy(direction, gradientChange, bytes);
  divideByCurvature(ctx, state, 1, direction);
  const scale = kernels.f64_dot(length, gradientChange, direction);
  if (!(curvature > 0 && scale > 0) || !Number.isFinite(curvature / scale)) return;
  state.gamma = curvature / scale;
  // If the history is full, drop the oldest pair: the new one has taken its slot.
  if (state.pairs.length === vectors.pairs) state.pairs.shift();
  state.pairs.push({ slot, rho: 1 / curvature });
  state.taken += 1;
}

/** direction ← −H g. */
function computeDirection(ctx: Scheduler, vectors: Vectors, state: State): void {
  const { kernels, arena } = ctx;
  const { length, bytes, gradient, change, turn, direction } = vectors;
  arena.wipe(direction, bytes);
  kernels.f64_axpy(length, -1, gradient, direction);
  const weights = new Map<number, number>();
  for (const { slot, rho } of [...state.pairs].reverse()) {
    const weight = rho * kernels.f64_dot(length, change(slot), direction);
    weights.set(slot, weight);
    kernels.f64_axpy(length, -weight, turn(slot), direction);
  }
  divideByCurvature(ctx, state, state.gamma, direction);
  for (const { slot, rho } of state.pairs) {
    const weight = rho * kernels.f64_dot(length, turn(slot), direction);
    kernels.f64_axpy(length, (weights.get(slot) ?? 0) - weight, change(slot), direction);
  }
}

const lineSearch = { decrease: 1e-4, curvature: 0.9, maxEvaluations: 40 } as const;
/** Relative error of the objective as a sum over rows, approximately. */
const rounding = 1e-13;

/**
 * Moves `point` along `direction` until the weak Wolfe conditions hold; undefined when no step lowers the
 * objective. If the objective changes by no more than rounding, slopes decide (Hager and Zhang 2005).
 */
function* searchLine(ctx: Scheduler, vectors: Vectors, from: number): Phases<number | undefined> {
  const { arena, kernels } = ctx;
  const { bytes, length, gradient, before, direction, start, point } = vectors;
  const slope = kernels.f64_dot(length, gradient, direction);
  if (!(slope < 0)) return undefined;
  arena.copy(start, point, bytes);
  arena.copy(before, gradient, bytes);
  let [low, high, t] = [0, Infinity, 1];
  for (let tries = 0; tries < lineSearch.maxEvaluations; tries++) {
    arena.copy(point, start, bytes);
    kernels.f64_axpy(length, t, direction, point);
    const value = yield* evaluate(ctx, vectors);
    const newSlope = kernels.f64_dot(length, gradient, direction);
    const isFlat = value <= from + rounding * Math.abs(from) && newSlope <= -0.5 * slope;
    const hasDecreased = isFlat || value <= from + lineSearch.decrease * t * slope;
    if (!hasDecreased) high = t;
    else if (newSlope < lineSearch.curvature * slope) low = t;
    else return value;
    t = high === Infinity ? 2 * t : (low + high) / 2;
  }
  // The last accepted point is certified and returned, not the last one that was tried.
  arena.copy(point, start, bytes);
  arena.copy(gradient, before, bytes);
  return undefined;
}

/** Step counts at which the curvature is measured again. */
const refreshSteps: ReadonlySet<number> = new Set([5, 10, 25, 50, 90, 150, 230, 330]);

/** `point` ← W = 0, or the weights of a trained model. */
function initPoint(ctx: Scheduler, { point, bytes }: Vectors): void {
  const { arena, kernels, options } = ctx;
  const shape = batchShape(ctx);
  const { features, classes } = shape;
  arena.wipe(point, bytes);
  if (options.from === undefined) return;
  const { weights, intercept } = options.from;
  const row = wideBytes(shape);
  for (let j = 0; j < features; j++) {
    kernels.f32_widen(classes, weights + j * classes * 4, point + j * row);
  }
  if (shape.intercept && intercept > 0) {
    kernels.f32_widen(classes, intercept, point + features * row);
  }
}

function* begin(ctx: Scheduler, vectors: Vectors): Phases<State> {
  initPoint(ctx, vectors);
  const value = yield* evaluate(ctx, vectors);
  const correlated = yield* measureCoordinates(ctx, 0);
  const gap = computeGap(ctx, vectors);
  return { value, gap, passes: 2, steps: 0, correlated, pairs: [], taken: 0, gamma: 1 };
}

/** Takes one L-BFGS step; returns true if the descent has ended. */
function* step(ctx: Scheduler, vectors: Vectors, state: State): Phases<boolean> {
  const { options } = ctx;
  if (state.gap <= options.tolerance * state.value) return true;
  if (state.passes >= options.passes || ctx.ending) return true;
  computeDirection(ctx, vectors, state);
  const newValue = yield* searchLine(ctx, vectors, state.value);
  if (newValue === undefined) return true;
  state.value = newValue;
  state.passes += 1;
  state.steps += 1;
  if (refreshSteps.has(state.steps)) {
    state.correlated = yield* measureCoordinates(ctx, state.steps);
    state.passes += 1;
  }
  recordPair(ctx, vectors, state);
  state.gap = computeGap(ctx, vectors);
  const { passes, value, gap } = state;
  ctx.report({ pass: passes, objective: value / (ctx.data as Samples).rows, gap: gap / value });
  return false;
}

/** Descends, and leaves its weights in `out`. */
export function* descend(ctx: Scheduler): Phases<void> {
  const vectors = layOutVectors(ctx);
  const { bytes } = vectors;
  const end = yield* walkPasses<MlrBatchOptions, MlrBatchWork, void, State>(ctx, {
    begin: () => begin(ctx, vectors),
    pass: (state) => step(ctx, vectors, state),
    keeps: ({ correlated, taken }) => ({
      point: bytes,
      descent: (1 + 2 * Math.min(taken, vectors.pairs)) * bytes,
      ...listCoordinateParts(ctx, correlated),
    }),
  });
  const { value, gap, passes } = end;
  const stalled = passes < ctx.options.passes && !ctx.ending;
  yield* finish(ctx, vectors, { lowerBound: value - gap, passes, stalled });
}

/** Rounds `point` to the returned f32 values, and measures them. */
function* finish(
  ctx: Scheduler,
  vectors: Vectors,
  end: { readonly lowerBound: number; readonly passes: number; readonly stalled: boolean },
): Phases<void> {
  const { options } = ctx;
  const { rows, rowBytes } = batchShape(ctx);
  call(ctx, 'softmax_round', {
    ...coordinateArguments(ctx),
    outBytes: rowBytes,
    w: vectors.point,
    out: ctx.buffer('out'),
  });
  ctx.share('out', 0, rows * rowBytes);
  const value = yield* evaluate(ctx, vectors);
  const n = (ctx.data as Samples).rows;
  const gap = Math.max(0, value - end.lowerBound);
  const wrong = sumCell(ctx, cell.pointWrong);
  const { stalled } = end;
  // Passes that only measure, at the beginning and at the end, do not count.
  const passes = Math.min(end.passes, options.passes);
  writeResults(ctx, { objective: value / n, gap: gap / n, passes, wrong, stalled });
}
