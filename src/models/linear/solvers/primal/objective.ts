// The objective as Newton's method sees it: value and gradient, Hessian-vector products, and its slope along a line.
// Each is X V, a function of the scores, and Xᵀ U, one chunk of rows at a time.
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import * as codes from '../../../../engine/memory/bindings/primal/losses.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import type { RowVectors } from '../../../core/solver/feature-vectors.ts';
import type { Chunk } from '../../../core/solver/partition.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { copy } from '../../../core/solver/vectors.ts';
import type { LossKind } from '../problem.ts';
import { solver, vectors, type Driver, type Rows, type Worker } from './layout.ts';
import { countNarrowBytes, getMemory, locateRow } from './row-state.ts';
import {
  getPenalty,
  getProblem,
  isSmoothed,
  lossSumNames,
  type LossSums,
  type Precision,
  type Run,
} from './state.ts';

/** The squared loss is Huber's with δ = ∞. */
export const lossCodes: Readonly<Record<LossKind, number>> = {
  logistic: codes.LOGISTIC,
  'squared-hinge': codes.SQUARED_HINGE,
  hinge: codes.HINGE,
  'squared-epsilon-insensitive': codes.SQUARED_TUBE,
  'epsilon-insensitive': codes.TUBE,
  huber: codes.HUBER,
  squared: codes.HUBER,
  deviance: codes.DEVIANCE,
  softmax: codes.SOFTMAX,
  'crammer-singer': codes.CRAMMER_SINGER,
};

export const hasClassLabels = (kind: LossKind): boolean =>
  lossCodes[kind] <= lossCodes.hinge || lossCodes[kind] >= lossCodes.softmax;

export const getPositiveClass = (run: Run): number =>
  run.ctx.shape.problems > 1 ? getProblem(run) : 1;

export function describeLoss(run: Run) {
  const { kind, parameter = kind === 'squared' ? Number.MAX_VALUE : 0 } = run.ctx.options.loss;
  const { slack, spacing = 0 } = run.state.progress;
  // An L2 penalty bounds the steps by itself.
  const sigma = kind === 'logistic' && !run.ctx.shape.hasL1 ? 0 : run.state.progress.sigma;
  return {
    code: lossCodes[kind],
    parameter: hasClassLabels(kind) ? getPositiveClass(run) : parameter,
    sigma,
    slack,
    isSmoothed: isSmoothed(run),
    spacing,
    ridge: getPenalty(run).l2,
  };
}
type LossArguments = ReturnType<typeof describeLoss>;

export const locateOffsets = ({ offsets, offsetWidth = 1, first }: Samples, row: number): number =>
  offsets === undefined ? 0 : offsets + (row - first) * offsetWidth * 8;

/** The kernel for several classes takes no offsets, so it gets a copy of the scores that has them. A single one is the last class's. */
export function addClassOffsets(
  { arena, data }: Pick<Worker, 'arena' | 'data'>,
  { row, count }: Chunk<unknown>,
  { width, classes, Z, shifted }: Readonly<Record<'width' | 'classes' | 'Z' | 'shifted', number>>,
): number {
  if (data.offsets === undefined || classes === 1) return Z;
  const [{ f64 }, { offsetWidth = 1 }] = [arena, data];
  const [from, to] = [locateOffsets(data, row) / 8, shifted / 8 + classes - offsetWidth];
  arena.copy(shifted, Z, count * width * 8);
  for (let i = 0; i < count; i++)
    for (let k = 0; k < offsetWidth; k++)
      f64[to + i * width + k]! += f64[from + i * offsetWidth + k]!;
  return shifted;
}

/** Evaluates the scores at `Z` into the scratch U, the curvatures at `H`, and the worker's sums. */
function evaluateScores(
  ctx: Worker,
  chunk: Chunk<unknown>,
  { code: loss, parameter, sigma, slack, isSmoothed: smooths }: LossArguments,
  { Z: scores, H, multipliers }: Readonly<Record<'Z' | 'H' | 'multipliers', number>>,
): void {
  const [{ width, classes }, { U, sums, work, shifted }] = [ctx.shape, getMemory(ctx)];
  const Z = addClassOffsets(ctx, chunk, { width, classes, Z: scores, shifted });
  const [offsets, duals] = [locateOffsets(ctx.data, chunk.row), smooths ? multipliers : 0];
  const operands = { loss, classes, parameter, sigma, slack, offsets, duals, Z, U, H, sums, work };
  callKernel(ctx, classes > 1 ? 'loss_evaluate_classes' : 'loss_evaluate', operands, chunk);
}

/** With a `step`, the scores are not computed: they lie at that fraction of the way from the previous to the latest ones. */
function evaluateRows(
  ctx: Worker,
  rows: Rows,
  { d, input, terms }: RowVectors,
  { step, ...loss }: LossArguments & { readonly step?: number },
) {
  const { arena, kernels, shape } = ctx;
  const { width } = shape;
  const { Z, U, kept, sums } = getMemory(ctx);
  const { spacing, ridge } = loss;
  let carry = 0.5;
  sums.fill(0);
  rows.scan((chunk) => {
    const { count, directory } = chunk;
    const { scores, previous, curvature, multipliers } = locateRow(ctx, rows, chunk.row);
    if (step === undefined) callKernel(ctx, 'rows_multiply', { d, width, V: input, Z }, chunk);
    else {
      arena.copy(Z, previous, count * width * 8);
      kernels.f64_axpy(count * width, -1, previous, scores);
      kernels.f64_axpy(count * width, step, scores, Z);
    }
    evaluateScores(ctx, chunk, loss, { Z, H: curvature, multipliers });
    if (terms.length === 0) return;
    const thinning = { width, spacing, ridge, carry, H: curvature, sums };
    if (spacing > 0) carry = callKernel(ctx, 'curvature_thin', thinning, chunk);
    if (shape.scoreCopies > 1) arena.copy(previous, scores, count * width * 8);
    if (shape.scoreCopies > 0) arena.copy(scores, Z, count * width * 8);
    const n = kernels.rows_keep_nonzero(count, directory, width, U, kept);
    const operands = { count: n, directory: kept, d, width, squared: 0, U, G: terms[0]! };
    callKernel(ctx, 'rows_multiply_transposed', operands, chunk);
  });
  return { sums: Array.from(sums) };
}

const sumLoss = vectors.rowTask('loss', { reads: 'weights' }, evaluateRows);
const sumGradient = vectors.rowTask(
  'gradient',
  { reads: 'weights', sums: ['gradient'] },
  evaluateRows,
);

/** Makes the latest scores the previous ones, and those after a whole step along `search` the latest. */
export const aimScores = vectors.rowTask('aim', { reads: 'search' }, (ctx, rows, { d, input }) => {
  const [{ width }, { Z }] = [ctx.shape, getMemory(ctx)];
  rows.scan((chunk) => {
    const { scores, previous } = locateRow(ctx, rows, chunk.row);
    callKernel(ctx, 'rows_multiply', { d, width, V: input, Z }, chunk);
    ctx.arena.copy(previous, scores, chunk.count * width * 8);
    ctx.kernels.f64_axpy(chunk.count * width, 1, Z, scores);
  });
});

const addPenalty = vectors.reduce(
  'penalty',
  ({ kernels }, { cells, weights, gradient }, { l1, l2 }: ReturnType<typeof getPenalty>) => {
    const w = weights.byteOffset;
    kernels.f64_axpy(cells, l2, w, gradient.byteOffset);
    return {
      penalty: (l2 / 2) * kernels.f64_dot(cells, w, w) + (l1 && l1 * kernels.f64_sum_abs(cells, w)),
    };
  },
);

/**
 * Updates `run.point` and the rows' curvatures; unless `what` is 'value', also `gradient`, which includes the L2 penalty.
 * A `step` says how far the weights have moved along the line of `aimScores`.
 */
export function* evaluate(run: Run, what?: 'value' | { readonly step: number }): TaskSteps<void> {
  const [{ ctx }, loss] = [run, describeLoss(run)];
  const { sums } = yield* what === 'value'
    ? sumLoss(ctx, loss)
    : sumGradient(ctx, { ...loss, ...what });
  const rows = Object.fromEntries(lossSumNames.map((name, i) => [name, sums[i]])) as LossSums;
  const { penalty } = yield* addPenalty(ctx, getPenalty(run));
  if (!ctx.options.fitIntercept) vectors.intercepts(ctx, 'gradient').fill(0);
  // At an exact fit, rounding can make a deviance negative.
  const objective = Math.max(0, rows.loss) + penalty;
  run.point = { ...rows, value: rows.smoothed + penalty, objective };
}

/** Visits the rows with curvature. Their index entries are in the scratch `kept`, and their curvatures in U. */
function scanActive(
  ctx: Worker,
  rows: Rows,
  visit: (chunk: Chunk<unknown>, count: number) => void,
): void {
  const { kernels, shape } = ctx;
  const { U, kept } = getMemory(ctx);
  rows.scan((chunk) => {
    kernels.f32_widen(chunk.count * shape.width, locateRow(ctx, rows, chunk.row).curvature, U);
    visit(chunk, kernels.rows_keep_nonzero(chunk.count, chunk.directory, shape.width, U, kept));
  });
}

/** Sums in f32 lose digits, so they move to f64 after this many rows. */
const narrowRows = 2048;

function multiplyInF32(ctx: Worker, rows: Rows, { d, input, terms }: RowVectors): void {
  const [{ arena, kernels }, { width }, { U, kept, work, narrow: V }] = [
    ctx,
    ctx.shape,
    getMemory(ctx),
  ];
  const bytes = countNarrowBytes(ctx.shape);
  const [G, from, to, bias] = [V + bytes, input.byteOffset, terms[0]!.byteOffset, d * width * 8];
  const [height, length] = width > 1 ? [d, width] : [1, d];
  arena.wipe(V, 2 * bytes);
  kernels.weights_narrow(height, length, length * 8, from, bytes / height, V);
  const common = {
    directory: kept,
    d,
    width,
    H: U,
    V,
    bias: from + bias,
    G,
    biasSums: to + bias,
    work,
  };
  let pending = 0;
  scanActive(ctx, rows, ({ scale, row, count }, n) => {
    callKernel(ctx, 'hessian_multiply_f32', { count: n, scale }, common);
    pending += n;
    if (pending < narrowRows && row + count < rows.last) return;
    kernels.sums_widen(height, length, G, to);
    pending = 0;
  });
}

/** `product` ← the Hessian of the loss times `search`. */
export const multiplyHessian = vectors.rowTask(
  'hessian',
  { reads: 'search', sums: ['product'], precision: (precision: Precision) => precision },
  (ctx, rows, { d, input, terms }, precision) => {
    if (precision === 'f32' && countNarrowBytes(ctx.shape) > 0)
      return multiplyInF32(ctx, rows, { d, input, terms });
    const [{ kernels }, { width }, { Z, U, kept }] = [ctx, ctx.shape, getMemory(ctx)];
    const G = terms[0]!;
    scanActive(ctx, rows, (chunk, count) => {
      const operands = { count, directory: kept, d, width, V: input, Z, squared: 0, U: Z, G };
      callKernel(ctx, 'rows_multiply', operands, chunk);
      kernels.curvature_multiply(count, width, U, Z);
      callKernel(ctx, 'rows_multiply_transposed', operands, chunk);
    });
  },
);

/** The time of a Hessian-vector product, in the multiply-adds of a matrix product. The constant is a clock. */
export function estimateProductCost(
  { ctx, point, state }: Run,
  precision = state.progress.precision,
): number {
  const { data, rows, columns, rowEntries, width } = ctx.shape;
  const isNarrow = precision === 'f32' && data.storage === 'f32';
  const perEntry =
    data.storage === 'csr' ? 12 + 4 * width : isNarrow ? 1.5 + 1.2 * width : 4.5 + 1.5 * width;
  return (
    point.active * rowEntries * perEntry +
    width * (30 * rows + (30 + 5 * ctx.partitions) * columns) +
    1e6
  );
}

function sumRowMoments(ctx: Worker, rows: Rows, { d, terms }: RowVectors): void {
  const [{ kernels }, { width }, { U, kept }] = [ctx, ctx.shape, getMemory(ctx)];
  scanActive(ctx, rows, (chunk, count) => {
    kernels.curvature_diagonal(count, width, U);
    terms.forEach((G, squared) => {
      if (G === undefined) return;
      const operands = { count, directory: kept, d, width, squared, U, G };
      callKernel(ctx, 'rows_multiply_transposed', operands, chunk);
    });
  });
}

const sumBoth = vectors.rowTask('moments', { sums: ['means', 'diagonal'] }, sumRowMoments);
const sumMeans = vectors.rowTask('means', { sums: ['means'] }, sumRowMoments);
const copyMeans = vectors.update('squares', (ctx, { means, diagonal }) => {
  copy(ctx, means, diagonal);
});

/** `means` ← Σ h x, and `diagonal` ← Σ h x². If all entries are 1, one sum serves as both, and only one travels. */
export function* sumMoments({ ctx, fields }: Run): TaskSteps<void> {
  const ones = fields.filter(({ value }) => value === 1).length * ctx.shape.rows;
  if (ones === 0 || ones !== ctx.data.nonzeros) return yield* sumBoth(ctx);
  yield* sumMeans(ctx);
  copyMeans(ctx);
}

type Probe = [loss: LossArguments, step: number];

/** Scores that were not kept are recomputed: the earlier ones from `start`, the latest from the weights that were last sent. */
function probeRows(ctx: Worker, rows: Rows, [loss, step]: Probe, start?: RowVectors) {
  const [{ arena, kernels }, { width, scoreCopies }] = [ctx, ctx.shape];
  const { Z, U, H, change, sums } = getMemory(ctx);
  let slope = 0;
  sums.fill(0);
  rows.scan((chunk) => {
    const cells = chunk.count * width;
    const { scores, previous, multipliers } = locateRow(ctx, rows, chunk.row);
    if (start === undefined) arena.copy(Z, previous, cells * 8);
    else callKernel(ctx, 'rows_multiply', { d: start.d, width, V: start.input, Z }, chunk);
    if (scoreCopies > 0) arena.copy(change, scores, cells * 8);
    else
      callKernel(ctx, 'rows_multiply', { width, V: vectors.view(ctx).weights, Z: change }, chunk);
    kernels.f64_axpy(cells, -1, Z, change);
    kernels.f64_axpy(cells, step, change, Z);
    evaluateScores(ctx, chunk, loss, { Z, H, multipliers });
    slope += kernels.f64_dot(cells, U, change);
  });
  return { value: sums[0]!, slope };
}

const probeKept = solver.task('probe', {}, (ctx, rows, probe: Probe) =>
  probeRows(ctx, rows, probe),
);
const probeRecomputed = vectors.rowTask(
  'probe-rows',
  { reads: 'previous' },
  (ctx, rows, start, probe: Probe) => probeRows(ctx, rows, probe, start),
);

/** Loss and slope at the fraction `step` of the way between the last two evaluations. */
export const probeScores = (
  ctx: Driver,
  probe: Probe,
): TaskSteps<{ value: number; slope: number }> =>
  (ctx.shape.scoreCopies > 1 ? probeKept : probeRecomputed)(ctx, probe);

/** The multipliers become the rows' gradients at the last evaluation. */
export const storeMultipliers = solver.task('multipliers', {}, (ctx, rows, loss: LossArguments) => {
  const { U, H } = getMemory(ctx);
  rows.scan((chunk) => {
    const { scores, multipliers } = locateRow(ctx, rows, chunk.row);
    evaluateScores(ctx, chunk, loss, { Z: scores, H, multipliers });
    ctx.arena.copy(multipliers, U, chunk.count * ctx.shape.width * 8);
  });
});
