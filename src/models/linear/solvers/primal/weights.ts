// The weights at the start and at the end of a problem, and their conversion from and to a model's f32.
import { sumBy } from '../../../../base/lists.ts';
import type { Range } from '../../../../base/ranges.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import { locateColumns } from '../../../core/solver/shards.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { axpy, clear, copy } from '../../../core/solver/vectors.ts';
import { deflateWeights } from './deflation.ts';
import { sliceCells, solver, vectors, type Driver } from './layout.ts';
import { getPositiveClass, hasClassLabels, locateOffsets } from './objective.ts';
import { getProblem, type Run } from './state.ts';

export const sumLabels = solver.task(
  'labels',
  { sums: 'labelSums' },
  (ctx, { scan, term: sums }) => {
    const classes = hasClassLabels(ctx.options.loss.kind);
    scan((chunk) =>
      callKernel(
        ctx,
        'labels_sum',
        { classes, offsets: locateOffsets(ctx.data, chunk.row), sums },
        chunk,
      ),
    );
  },
);

/** The best intercepts for weights of 0, or nearly. Those of a class without rows would be infinite. */
function estimateIntercepts(run: Run): readonly number[] {
  const { kind } = run.ctx.options.loss;
  const sums = Array.from(run.ctx.buffers.labelSums);
  const total = sumBy(sums);
  const logs = sums.map((sum) => Math.log(Math.max(1e-15, sum / total)));
  if (kind === 'logistic') return [logs[1]! - logs[0]!];
  if (kind === 'softmax') return logs;
  if (kind === 'crammer-singer') return [];
  if (hasClassLabels(kind)) return [(2 * sums[getPositiveClass(run)]!) / total - 1];
  const mean = sums[1]! / sums[0]!;
  return [kind === 'deviance' ? Math.log(mean) : mean];
}

const clearVectors = vectors.update('clear', (ctx, { weights, means, direction }) => {
  for (const vector of [weights, means, direction]) clear(ctx, vector);
});

export function resetWeights(run: Run): void {
  clearVectors(run.ctx);
  if (run.ctx.options.fitIntercept)
    vectors.intercepts(run.ctx, 'weights').set(estimateIntercepts(run));
}

const describeModel = ({ shape }: Pick<Driver, 'shape'>) => ({
  classes: shape.classes,
  width: shape.width,
  stride: shape.outputs,
  base: 0,
  ids: null,
});

/** Puts the initial weights into `model`, which a checkpoint saves. */
export const copyInitialModel = solver.workerTask(
  'initial',
  {},
  ({ arena, buffers: { model }, options, shape, hosts, worker }) => {
    if (!hosts.some(({ first }) => first === worker)) return;
    const [{ weights, intercept }, cells] = [options.from!, shape.columns * shape.outputs];
    arena.copy(model.byteOffset, weights, cells * 4);
    model.fill(0, cells);
    if (options.fitIntercept && intercept > 0)
      arena.copy(model.byteOffset + cells * 4, intercept, shape.outputs * 4);
  },
);

/** Copies the driver's part of the current problem's weights to or from `model`. */
function transferOwn(run: Run, stores: boolean): void {
  const { ctx } = run;
  const { columns, weights: x } = vectors.view(ctx);
  const model = ctx.buffers.model.subarray(
    (ctx.shape.columns - columns) * ctx.shape.outputs + getProblem(run),
  );
  callKernel(
    ctx,
    'weights_transfer',
    { stores, columns: columns + 1, x, model },
    describeModel(ctx),
  );
}

const loadShards = solver.workerTask('load', {}, (ctx, _, problem: number) => {
  const model = ctx.buffers.model.subarray(problem);
  for (const { columns, ids, weights: x } of vectors.listShards(ctx)) {
    callKernel(
      ctx,
      'weights_transfer',
      { stores: false, columns, ids, x, model },
      describeModel(ctx),
    );
  }
});

/** Loads the current problem's initial weights, after `resetWeights`. */
export function* loadWeights(run: Run): TaskSteps<void> {
  const { ctx } = run;
  transferOwn(run, false);
  yield* vectors.flush(ctx);
  if (ctx.shape.isSharded) yield* loadShards(ctx, getProblem(run));
  yield* deflateWeights(run);
}

const sumCurvedSquares = vectors.reduce('rounding', (ctx, { cells, weights, diagonal, search }) => {
  const [w, scaled] = [weights.byteOffset, clear(ctx, search).byteOffset];
  ctx.kernels.f64_weighted_axpy(cells, 1, diagonal.byteOffset, w, scaled);
  return { sum: ctx.kernels.f64_dot(cells, w, scaled) };
});

/** What rounding the weights to f32 adds to a smooth objective on average: each moves by about 2⁻²⁵ of its size. */
export function* estimateRoundingCost({ ctx }: Run): TaskSteps<number> {
  return (2 ** -50 * (yield* sumCurvedSquares(ctx)).sum) / 2;
}

const roundFeatures = vectors.reduce('round', (ctx, shard) => {
  const { cells, weights, previous: error, means, operands: sums, search } = shard;
  copy(ctx, weights, error);
  ctx.kernels.weights_round(cells, weights.byteOffset, weights.byteOffset);
  axpy(ctx, -1, weights, error);
  callKernel(ctx, 'outputs_dot', { x: error, y: means, sums: sums.fill(0) }, shard);
  return {
    shifts: Array.from(sums),
    nonzeros: ctx.kernels.lasso_support(cells, weights.byteOffset, search.byteOffset),
  };
});

/** Rounds the weights to f32. The intercepts absorb the mean error of the scores. Returns the number of nonzeros. */
export function* roundWeights({ ctx }: Run): TaskSteps<number> {
  const { shifts, nonzeros } = yield* roundFeatures(ctx);
  const intercepts = vectors.intercepts(ctx, 'weights');
  intercepts.set(shifts.map((shift, k) => Math.fround(intercepts[k]! + shift)));
  return nonzeros;
}

/** Copies a range of columns from the shards to every host's model. Each has one owner, so their sum is exact. */
const storeShards = solver.workerTask('store', {}, (ctx, _, [range, problem]: [Range, number]) => {
  const { classes, width, outputs } = ctx.shape;
  const { slice, model } = ctx.buffers;
  const [base, count] = [range.first, range.last - range.first];
  const term = ctx.array('f32', count * classes);
  for (const shard of vectors.listShards(ctx)) {
    const { first, last } = locateColumns(shard, range);
    const owned = {
      columns: last - first,
      ids: shard.ids!.subarray(first),
      x: shard.weights.subarray(first * width),
    };
    callKernel(
      ctx,
      'weights_transfer',
      { stores: true, classes, width, base, stride: classes, model: term },
      owned,
    );
  }
  ctx.allReduce({
    type: 'f32',
    length: term.length,
    terms: term.byteOffset,
    into: slice.byteOffset,
    sparse: true,
  });
  ctx.afterCollectives(() => {
    if (!ctx.hosts.some(({ first }) => first === ctx.worker)) return;
    const to = model.byteOffset + (base * outputs + problem) * 4;
    if (classes === outputs) ctx.arena.copy(to, slice.byteOffset, term.byteLength);
    else ctx.kernels.rows_repack(count, 4, 4, outputs * 4, slice.byteOffset, to);
  });
});

/** Writes the current problem's weights to `model`. */
export function* storeWeights(run: Run): TaskSteps<void> {
  const { ctx } = run;
  const { columns, classes, isSharded } = ctx.shape;
  transferOwn(run, true);
  for (
    let first = 0, step = Math.floor(sliceCells / classes);
    isSharded && first < columns;
    first += step
  ) {
    yield* storeShards(ctx, [{ first, last: Math.min(columns, first + step) }, getProblem(run)]);
  }
}

/** Sends the part of `model` that only the driver has written. */
export function shareModel(ctx: Driver): void {
  const cells = (vectors.view(ctx).columns + 1) * ctx.shape.outputs;
  ctx.shareArray(ctx.buffers.model.subarray(-cells));
}
