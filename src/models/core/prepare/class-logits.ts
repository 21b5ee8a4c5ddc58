// The best constant prediction for classes, from which gradient descent starts.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../model.ts';
import { countClassRows } from './label-values.ts';
import { countWeights, weightOf } from './sample-weights.ts';

/** A logit for each class; with one output, the log odds of the second. Each class counts one more row, so all are finite. */
export async function computeClassLogits(
  { host: { arena }, world }: Session,
  data: Samples,
  outputs: number,
): Promise<number[]> {
  const rows = await countClassRows(data, { arena, world }, countWeights(arena, data));
  const logs = rows.map((count) => Math.log((rows.length * (count + 1)) / weightOf(data)));
  return outputs > 1 ? logs : [logs[1]! - logs[0]!];
}
