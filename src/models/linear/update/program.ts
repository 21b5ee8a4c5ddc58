// Minimizes the loss of a batch plus a quadratic that stands for the earlier rows (blend.ts):
//
//   Σ_i c_i loss(y_i, z_i) + ‖v‖² / 2         v: the step, in the units of assembly/linear/update.ts
//
// The Hessian is the identity plus that of a small batch, so L-BFGS needs few passes.
import { align } from '../../../engine/memory/address.ts';
import { lossWorkBytes } from '../../../engine/memory/bindings/primal/losses.ts';
import { viewArray } from '../../../engine/memory/arrays.ts';
import { appendPair, findDescentDirection, viewPairs } from '../../core/optimizers/lbfgs.ts';
import { allocateArray, callKernel, f64 } from '../../core/solver/buffers.ts';
import { countChunkRows, type Chunk } from '../../core/solver/partition.ts';
import { defineState, Solver, type SolverSetup, type TaskSteps } from '../../core/solver/solver.ts';
import { axpy, clear, copy, dot } from '../../core/solver/vectors.ts';
import { addClassOffsets, locateOffsets, lossCodes } from '../solvers/primal/objective.ts';
import { lossSumNames, type LossSums } from '../solvers/primal/state.ts';
import { isPiecewiseLinear, type Loss } from '../solvers/problem.ts';
import { estimateCurvature, isJoint, smoothLoss, type Smoothing } from './loss.ts';

/** `count` columns may change. The others are addresses: see assembly/linear/update.ts. */
export type ListedColumns = Readonly<
  Record<'count' | 'list' | 'centres' | 'squares' | 'penalties' | 'saved', number>
>;

export type UpdateOptions = ListedColumns & {
  readonly loss: Loss;
  readonly labelScale: number;
  readonly outputs: number;
  /** Address of the saved weights and intercepts: f64, in rows of `padOutputs`. */
  readonly initial: number;
};

export const padOutputs = (outputs: number): number => (outputs > 1 ? align(outputs, 2) : 1);

const [pairCount, maxPasses, maxHalvings] = [5, 200, 60];
/** The objective's curvature is at least 1, so the gradient bounds the error of the step. */
const gradientTolerance = 1e-4;

const solver = new Solver({
  name: 'linear-update',
  shape({ data, options: { outputs, count } }: SolverSetup<UpdateOptions>) {
    const width = padOutputs(outputs);
    return { width, cells: (data.columns + 1) * width, variables: count * width };
  },
  buffers: ({ cells }) => ({ weights: f64(cells), gradient: f64(cells) }),
  hasPlainTasks: () => true,
});
type Worker = typeof solver.Worker;
type Driver = typeof solver.Driver;

/** Scratch for one chunk. `duals` stay 0: the losses are smoothed once, without multipliers. */
const getMemory = defineState((ctx: Worker) => {
  const rows = countChunkRows(ctx.data) + 4;
  const allocate = (width: number) => clear(ctx, allocateArray(ctx, f64(rows * width))).byteOffset;
  const { width } = ctx.shape;
  return {
    Z: allocate(width),
    U: allocate(width),
    H: allocate(width),
    shifted: allocate(width),
    duals: allocate(width),
    scores: allocate(1),
    slopes: allocate(1),
    work: ctx.arena.allocate(lossWorkBytes(rows)),
    sums: allocateArray(ctx, f64(lossSumNames.length)),
  };
});

/** Turns the scores Z into the loss's derivatives U, and adds to the worker's sums. */
function differentiate(ctx: Worker, chunk: Chunk, smoothing: Smoothing): void {
  const [{ kernels, options, data }, { width }, memory] = [ctx, ctx.shape, getMemory(ctx)];
  const { loss, outputs } = options;
  const { Z, U, H, shifted, scores, slopes, work, sums } = memory;
  const duals = isPiecewiseLinear(loss) ? memory.duals : 0;
  const common = { ...chunk, ...smoothing, loss: lossCodes[loss.kind], duals, H, work, sums };
  if (isJoint(loss)) {
    const all = addClassOffsets(ctx, chunk, { width, classes: outputs, Z, shifted });
    return void callKernel(ctx, 'loss_evaluate_classes', { classes: outputs, Z: all, U }, common);
  }
  const offsets = locateOffsets(data, chunk.row);
  for (let k = 0; k < outputs; k++) {
    const parameter = outputs > 1 ? k : loss.parameter!;
    kernels.rows_repack(chunk.count, 8, width * 8, 8, Z + k * 8, scores);
    callKernel(ctx, 'loss_evaluate', { parameter, offsets, Z: scores, U: slopes }, common);
    kernels.rows_repack(chunk.count, 8, 8, width * 8, slopes, U + k * 8);
  }
}

const sumLoss = solver.task(
  'loss',
  { reads: ['weights'], sums: 'gradient' },
  (ctx, { scan, term }, smoothing: Smoothing) => {
    const [{ width }, { Z, U, sums }] = [ctx.shape, getMemory(ctx)];
    sums.fill(0);
    scan((chunk) => {
      callKernel(ctx, 'rows_multiply', { width, V: ctx.buffers.weights, Z }, chunk);
      differentiate(ctx, chunk, smoothing);
      callKernel(ctx, 'rows_multiply_transposed', { width, squared: 0, U, G: term }, chunk);
    });
    return { sums: Array.from(sums) };
  },
);

function* evaluateRows(ctx: Driver, smoothing: Smoothing): TaskSteps<LossSums> {
  const { sums } = yield* sumLoss(ctx, smoothing);
  return Object.fromEntries(lossSumNames.map((name, i) => [name, sums[i]])) as LossSums;
}

type Point = { readonly step: Float64Array; readonly gradient: Float64Array; value: number };

/** `evaluate` also leaves the point's weights in their buffer. */
function* createObjective(ctx: Driver) {
  const [{ kernels, options, data, buffers }, { width, cells, variables }] = [ctx, ctx.shape];
  const { loss, labelScale, outputs } = options;
  const rows = data.weights?.total ?? data.rows;
  const exact = yield* evaluateRows(ctx, smoothLoss(loss, labelScale));
  const smoothing = smoothLoss(loss, labelScale, exact.loss / rows);
  const { curvature: sum } = isPiecewiseLinear(loss) ? yield* evaluateRows(ctx, smoothing) : exact;
  const slope = buffers.gradient[cells - width]!;
  const curvature = estimateCurvature(loss, smoothing, { sum, slope, rows, outputs });
  const { count, list, centres, squares, penalties } = options;
  const [scales, gradient] = [ctx.arena.allocate(variables * 8), buffers.gradient.byteOffset];
  kernels.update_scales(count, width, curvature, squares, penalties, scales);
  const operands = { ...options, weights: buffers.weights, width, scales };
  const apply = ({ step }: Point) => callKernel(ctx, 'update_apply', { step }, operands);
  function* evaluate(point: Point): TaskSteps<void> {
    apply(point);
    const { smoothed } = yield* evaluateRows(ctx, smoothing);
    const out = point.gradient.byteOffset;
    kernels.update_gradient(count, width, list, centres, scales, gradient, out);
    axpy(ctx, 1, point.step, point.gradient);
    point.value = smoothed + dot(ctx, point.step, point.step) / 2;
  }
  return { apply, evaluate };
}

type Line = Readonly<Record<'from' | 'to', Point>> & {
  readonly direction: Float64Array;
  readonly slope: number;
};

/** Halves the step until the value falls enough (Armijo). False if rounding prevents that. */
function* searchLine(
  ctx: Driver,
  evaluate: (point: Point) => TaskSteps<void>,
  { from, to, direction, slope }: Line,
): TaskSteps<boolean> {
  for (let halvings = 0, size = 1; halvings < maxHalvings; halvings++, size /= 2) {
    copy(ctx, from.step, to.step);
    axpy(ctx, size, direction, to.step);
    yield* evaluate(to);
    if (to.value < from.value + 1e-4 * size * slope) return true;
  }
  return false;
}

export const linearUpdate = solver.program(['weights'], function* (ctx) {
  const [{ arena, options, buffers }, { cells, variables }] = [ctx, ctx.shape];
  copy(ctx, viewArray(arena, 'f64', { at: options.initial, length: cells }), buffers.weights);
  const { apply, evaluate } = yield* createObjective(ctx);
  const allocate = (count = 1) => clear(ctx, allocateArray(ctx, f64(count * variables)));
  const createPoint = (): Point => ({ step: allocate(), gradient: allocate(), value: 0 });
  const [direction, pairs] = [allocate(), viewPairs(allocate(2 * pairCount), pairCount, variables)];
  const history = { next: 0, steps: [] };
  let [from, to] = [createPoint(), createPoint()];
  yield* evaluate(from);
  const target = gradientTolerance ** 2 * dot(ctx, from.gradient, from.gradient);
  for (let pass = 0; pass < maxPasses && !ctx.ending; pass++) {
    const lbfgs = { gradient: from.gradient, direction, pairs };
    const squares = dot(ctx, from.gradient, from.gradient);
    if (!(squares > target)) break;
    // The first direction is the step that would be exact without the batch's curvature.
    if (pass === 0) axpy(ctx, -1, from.gradient, direction);
    const slope = pass === 0 ? -squares : findDescentDirection(ctx, lbfgs, history);
    if (!(yield* searchLine(ctx, evaluate, { from, to, direction, slope }))) break;
    const { s, y } = appendPair(lbfgs, history);
    copy(ctx, to.step, s);
    axpy(ctx, -1, from.step, s);
    copy(ctx, to.gradient, y);
    axpy(ctx, -1, from.gradient, y);
    [from, to] = [to, from];
  }
  apply(from);
});
