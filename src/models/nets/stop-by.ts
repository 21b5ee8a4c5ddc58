// --eval-metric: a metric, instead of the loss, decides which pass was the best. Members of a worker group write the
// outputs of the evaluated rows to a buffer; in another phase the first member computes the metric and records 1 −
// metric as the loss of the pass.
import type { Samples } from '../../engine/dataset/dataset.ts';
import {
  readIndexedLabels,
  computeStoppingScore,
  weighsStopMetric,
} from '../core/holdout/holdout.ts';
import { lossRow, lossTable, toLossUnits } from './pass-loss.ts';
import { rowWeightsAddress, evaluationRange, type WorkerContext, outputBytes } from './state.ts';

/** Address of the outputs of the row at `directory`. */
const storedOutputAddress = (worker: WorkerContext, directory: number): number =>
  worker.ctx.buffers.kept.byteOffset +
  ((directory - worker.order) / 16) * outputBytes(worker.ctx.options);

/** Writes the outputs z of some rows to the buffer. */
export function storeOutputs(
  worker: WorkerContext,
  { directory, count }: { readonly directory: number; readonly count: number },
  z: number,
): void {
  const { kernels, options } = worker.ctx;
  const bytes = outputBytes(options);
  const { rowBytes } = options.net.layers.at(-1)!;
  kernels.rows_repack(count, bytes, rowBytes, bytes, z, storedOutputAddress(worker, directory));
}

/** Records 1 − metric as the loss of the pass; error metrics are negated first, so smaller is always better. */
export function recordStopMetric(worker: WorkerContext, pass: number): void {
  const { ctx, workerGroup } = worker;
  const { arena, options } = ctx;
  if (workerGroup.member > 0 || options.evalMetric === undefined) return;
  const data = ctx.data as Samples;
  const { from, count } = evaluationRange(worker);
  const directory = worker.order + 16 * from;
  const truth = readIndexedLabels(arena, data, { directory, count });
  const [first, units] = [storedOutputAddress(worker, directory) / 4, outputBytes(options) / 4];
  const { mean, factor } = options.loss;
  const isClass = data.classes.length > 0;
  // Errors are measured in standard deviations of the labels, so that their unit does not matter.
  const labels = isClass ? truth : truth.map((y: number) => (y - mean) * factor);
  const scores = (row: number) =>
    arena.f32.subarray(first + row * units, first + (row + 1) * units);
  const rowWeights = rowWeightsAddress(worker, directory);
  // Each weight is the last cell of a 16-byte record, in the order of the row index.
  const readWeight = (row: number) => arena.f32[(rowWeights + 16 * row + 12) / 4]!;
  const weights = weighsStopMetric(data)
    ? new Float64Array(count).map((_, row) => readWeight(row))
    : undefined;
  const cost =
    1 - computeStoppingScore(data, labels, { name: options.evalMetric, scores, weights });
  ctx.table(lossTable).inc(pass, lossRow(toLossUnits(cost), 1, ctx.partitions));
}
