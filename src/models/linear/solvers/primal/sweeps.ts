// Coordinate descent on the columns of a working set whose Gram matrix would cost too much (assembly/primal/sweep.ts).
// The workers transpose their rows once, and the driver sweeps. So all rows must be in the memory of its host.
// Between sweeps the step is extrapolated by Nesterov's momentum, which helps with correlated columns.
import { sumBy } from '../../../../base/lists.ts';
import { createPrng } from '../../../../base/prng.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import { defineState, type TaskSteps } from '../../../core/solver/solver.ts';
import { clear } from '../../../core/solver/vectors.ts';
import { solver, vectors, type Driver } from './layout.ts';
import { locateRow } from './row-state.ts';
import { getPenalty, type Run } from './state.ts';

const maxSweeps = 100;
/** The cost of visiting a column, in entries. */
const columnCost = 16;
/** Entries per kernel call: about a millisecond of work. */
const chunkEntries = 1 << 20;

const appendRows = solver.task('transpose', {}, (ctx, { index, scan }, writes: boolean) => {
  const { sweepCursors, sweepRows: rows, sweepValues } = ctx.buffers;
  const cursors = sweepCursors.subarray(index * ctx.shape.columns);
  scan((chunk) => {
    callKernel(ctx, 'sweep_append', { cursors, rows, values: writes ? sweepValues : null }, chunk);
  });
});

const getColumns = defineState(() => ({ areBuilt: false }));

/** A counting sort. */
function* buildColumns(ctx: Driver): TaskSteps<void> {
  const [{ sweepCursors, sweepStarts }, { columns }] = [ctx.buffers, ctx.shape];
  const cursors = clear(ctx, sweepCursors.subarray(0, ctx.partitions * columns));
  yield* appendRows(ctx, false);
  placeColumns(cursors, sweepStarts);
  yield* appendRows(ctx, true);
  getColumns(ctx).areBuilt = true;
}

/** Replaces each partition's counts of entries by its first positions. */
function placeColumns(cursors: Int32Array, starts: Int32Array): void {
  const columns = starts.length - 1;
  starts[0] = 0;
  for (let j = 0, end = 0; j < columns; starts[++j] = end) {
    for (let at = j; at < cursors.length; at += columns) {
      const count = cursors[at]!;
      cursors[at] = end;
      end += count;
    }
  }
}

const gatherCurvatures = solver.task('curvatures', {}, (ctx, rows) => {
  const { byteOffset, byteLength } = ctx.buffers.sweepCurvatures.subarray(rows.first, rows.last);
  ctx.arena.copy(byteOffset, locateRow(ctx, rows, rows.first).curvature, byteLength);
});

/** Starts from a step of 0. Returns the function that updates some features in a random order, and sums their violations. */
function createSweeper(run: Run): (features: readonly number[], cost: number) => number {
  const { ctx } = run;
  const { sweepStarts: starts, sweepRows: rows, sweepValues: values, sweepOrder } = ctx.buffers;
  const { weights: w, product: g, means, diagonal, direction, residual, cells } = vectors.view(ctx);
  const [step, scores] = [clear(ctx, direction), clear(ctx, ctx.buffers.sweepScores)];
  const model = { w, g, means, diagonal, H: ctx.buffers.sweepCurvatures, total: means[cells]! };
  const results = { step, scores, violations: residual, shift: step.subarray(cells) };
  const operands = {
    ...getPenalty(run),
    ...model,
    ...results,
    starts,
    rows,
    values,
    n: ctx.shape.rows,
  };
  const { below } = createPrng(ctx.seed, run.state.passes);
  return (features, cost) => {
    features.forEach((j, i) => {
      const other = below(i + 1);
      sweepOrder[i] = sweepOrder[other]!;
      sweepOrder[other] = j;
    });
    const chunk = Math.ceil((features.length * chunkEntries) / cost);
    let sum = 0;
    for (let i = 0; i < features.length; i += chunk) {
      ctx.poll();
      const count = Math.min(chunk, features.length - i);
      sum += callKernel(ctx, 'sweep_update', { count, order: sweepOrder.subarray(i) }, operands);
    }
    return sum;
  };
}

function extrapolate(ctx: Driver, features: readonly number[], beta: number): void {
  const { sweepOrder: order, sweepScores: scores } = ctx.buffers;
  const { direction: step, previous: last, cells } = vectors.view(ctx);
  order.set(features);
  order[features.length] = cells;
  callKernel(ctx, 'sweep_extrapolate', {
    count: features.length + 1,
    order,
    n: ctx.shape.rows,
    beta,
    step,
    last,
    scores,
  });
}

/** Writes the features' steps to `direction`, given the centred gradient in `product`. Returns the entries visited. */
export function* sweepColumns(
  run: Run,
  features: readonly number[],
  accuracy: number,
): TaskSteps<number> {
  const { ctx } = run;
  if (!getColumns(ctx).areBuilt) yield* buildColumns(ctx);
  yield* gatherCurvatures(ctx);
  const [{ sweepStarts: starts }, { residual: violations }] = [ctx.buffers, vectors.view(ctx)];
  const getCost = (j: number) => columnCost + starts[j + 1]! - starts[j]!;
  const [sweep, fullCost] = [createSweeper(run), sumBy(features, getCost)];
  clear(ctx, vectors.view(ctx).previous);
  let [target, visited, age, lowest] = [0, 0, 0, Infinity];
  for (let i = 0; i < maxSweeps; i++) {
    if (i > 0) extrapolate(ctx, features, Math.max(0, (age - 1) / (age + 3)));
    const rate = sweep(features, fullCost) / fullCost;
    visited += fullCost;
    target ||= accuracy * rate;
    if (!(rate > target)) break;
    // The momentum restarts when it overshoots.
    [age, lowest] = rate > 1.5 * lowest ? [0, rate] : [age + 1, Math.min(lowest, rate)];
    // A few correlated features converge much more slowly than the rest. They are repeated while that gains more.
    const slow = features.filter((j) => violations[j]! > 0.5 * rate * getCost(j));
    const cost = sumBy(slow, getCost);
    for (const end = visited + fullCost; visited < end;) {
      visited += cost + 256 * columnCost;
      if (!(sweep(slow, cost) > 0.5 * rate * cost)) break;
    }
  }
  return visited;
}
