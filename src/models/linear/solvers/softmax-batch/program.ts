// mlr's batch solver: deterministic, with a certificate. Schedule and push.
//
//   min_W,b (1/n) Σ_i −ln softmax(Wᵀx_i + b)_{y_i} + λ/2 ‖W‖²                (b is not penalized)
//   gap = objective − dual ≥ objective − optimum
//
//   dual ascent (ascent.ts)              where data is wide and its rows' q = ‖x − x̄‖²/λn is small
//   preconditioned L-BFGS (descent.ts)   else: columns of any scale, and far from 0
//
// Partitions are a fixed number, never the number of workers; sums are taken in a fixed order:
// the result is bit-identical for any number of workers. Needs λ > 0. Runs on several hosts use descent: a
// round of the ascent visits rows of all partitions, and a host has only its own.
import { assert } from '../../../../base/assert.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { defineProgram } from '../../../../engine/program/program.ts';
import { stepwise, type StepState } from '../../../../engine/program/steps.ts';
import { ascend } from './ascent.ts';
import {
  batchBuffers,
  batchShape,
  cell,
  maxCorrelatedFeatures,
  runOnPartitions,
  mayAscend,
  type MlrBatchOptions,
  type MlrBatchWork,
  type Phases,
  type Scheduler,
} from './layout.ts';
import { pushBatch, startBatch, type BatchState } from './worker.ts';
import { sumCell } from '../../shared/sums.ts';
import { descend } from './descent.ts';

/**
 * Dual ascent is the faster method within these limits, measured in bench/. The rows' mean q must be small. The column
 * means must also be small compared with the variation, because the ascent computes in f32.
 */
const ascentLimits = { meanQMax: 20, wideMeanQMax: 100, offsetMax: 1e4 } as const;

/** x̄ from the partitions' column sums; returns ‖x̄‖². Without an intercept nothing is centred. */
function planMean(ctx: Scheduler): number {
  const { arena, options, partitions } = ctx;
  const { features } = batchShape(ctx);
  const { rows: n } = ctx.data as Samples;
  const mean = arena.f32.subarray(ctx.buffer('mean') / 4, ctx.buffer('mean') / 4 + features);
  const sums = ctx.buffer('columnSums') / 8;
  let squares = 0;
  for (let j = 0; j < features; j++) {
    let sum = 0;
    for (let p = 0; p < partitions; p++) sum += arena.f64[sums + p * features + j] ?? 0;
    const value = options.intercept ? Math.fround(sum / n) : 0;
    mean[j] = value;
    squares += value * value;
  }
  ctx.share('mean', 0, features * 4);
  return squares;
}

/** True if dual ascent is the faster method. M = ‖x̄‖², meanNorm = the rows' mean ‖x − x̄‖². */
function prefersAscent(ctx: Scheduler, M: number, meanNorm: number): boolean {
  const { options } = ctx;
  if (options.method === 'ascent') return true;
  const { features } = batchShape(ctx);
  const meanQ = meanNorm / (options.lambda * (ctx.data as Samples).rows);
  // On wide data the descent cannot decorrelate the columns, so dual ascent wins up to a larger q.
  const maxMeanQ =
    features > maxCorrelatedFeatures ? ascentLimits.wideMeanQMax : ascentLimits.meanQMax;
  return meanQ <= maxMeanQ && M <= ascentLimits.offsetMax * meanNorm;
}

function* steps(ctx: Scheduler): Phases<void> {
  const { rows: n } = ctx.data as Samples;
  yield* runOnPartitions(ctx, { kind: 'open' });
  if (mayAscend(ctx)) {
    yield* runOnPartitions(ctx, { kind: 'sumColumns' });
    const M = planMean(ctx);
    yield* runOnPartitions(ctx, { kind: 'start', M });
    const meanNorm = sumCell(ctx, cell.norms) / n;
    if (prefersAscent(ctx, M, meanNorm)) return yield* ascend(ctx, M, meanNorm);
  }
  yield* descend(ctx);
}

export const mlrBatch = defineProgram<
  MlrBatchOptions,
  MlrBatchWork,
  BatchState,
  StepState<MlrBatchWork, void>,
  void
>({
  name: 'mlr-batch',
  endsEarly: true,
  tables(setup) {
    const { features, classes } = batchShape(setup);
    assert(setup.options.lambda > 0, 'the batch solver was given a positive lambda');
    if (!mayAscend(setup)) return [];
    return [
      { name: 'weights', rows: features, columns: classes, staleness: 0, access: 'snapshot' },
      // bias, c, s: see assembly/models/softmax-dual.ts
      { name: 'state', rows: 3, columns: classes, staleness: 0, access: 'snapshot' },
    ];
  },
  buffers: batchBuffers,
  deltaBytes(setup) {
    const { features, rowBytes } = batchShape(setup);
    const localPartitions = Math.ceil(setup.partitions / Math.min(setup.workers, setup.partitions));
    return localPartitions * ((features + 3) * rowBytes + 256);
  },
  start: startBatch,
  push: pushBatch,
  ...stepwise<MlrBatchOptions, MlrBatchWork, void>(steps),
});
