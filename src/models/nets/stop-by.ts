// --stop-by: a metric, instead of the loss, decides which pass was the best. Members of a crew write the outputs of the
// evaluated rows to a buffer; in another clock the first member computes the metric and records 1 − metric as the
// loss of the pass.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { labelsAt, worthAt } from '../core/held-out.ts';
import { lossRow, lossTable, unitsOf } from './pass-loss.ts';
import { costsAt, judgedRange, type Working, outputBytes } from './state.ts';

/** Address of the outputs of the row at `directory`. */
const keptAt = (working: Working, directory: number): number =>
  working.ctx.buffer('kept') +
  ((directory - working.order) / 16) * outputBytes(working.ctx.options);

/** Writes the outputs z of some rows to the buffer. */
export function keepOutputs(
  working: Working,
  { directory, count }: { readonly directory: number; readonly count: number },
  z: number,
): void {
  const { kernels, options } = working.ctx;
  const bytes = outputBytes(options);
  const { rowBytes } = options.net.layers.at(-1)!;
  kernels.rows_repack(count, bytes, rowBytes, bytes, z, keptAt(working, directory));
}

/** Records 1 − metric as the loss of the pass; error metrics are negated first, so smaller is always better. */
export function decide(working: Working, pass: number): void {
  const { ctx, crew } = working;
  const { arena, options } = ctx;
  if (crew.member > 0 || options.stopBy === undefined) return;
  const data = ctx.data as Samples;
  const { from, count } = judgedRange(working);
  const directory = working.order + 16 * from;
  const truth = labelsAt(arena, data, { directory, count });
  const [first, units] = [keptAt(working, directory) / 4, outputBytes(options) / 4];
  const { mean, factor } = options.loss;
  const isClass = data.classes.length > 0;
  // Errors are measured in standard deviations of the labels, so that their unit does not matter.
  const labels = isClass ? truth : truth.map((y: number) => (y - mean) * factor);
  const scores = (row: number) =>
    arena.f32.subarray(first + row * units, first + (row + 1) * units);
  const costs = costsAt(working, directory);
  // Each weight is the last cell of a 16-byte record, in the order of the directory.
  const weightOf = (row: number) => (costs === 0 ? 1 : arena.f32[(costs + 16 * row + 12) / 4]!);
  const cost = 1 - worthAt(data, labels, { name: options.stopBy, scores, weightOf });
  ctx.table(lossTable).inc(pass, lossRow(unitsOf(cost), 1, ctx.partitions));
}
