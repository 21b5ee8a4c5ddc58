// The best constant prediction for classes, from which gradient descent starts.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../model.ts';
import { countClassRows } from './label-values.ts';
import { countWeights, weightOf } from './sample-weights.ts';

/** A logit for each class; with one output, the log odds of the second. A class without rows counts as one average row, so all are finite. */
export async function computeClassLogits(
  { host: { arena }, world }: Session,
  data: Samples,
  outputs: number,
): Promise<number[]> {
  const rows = await countClassRows(data, { arena, world }, countWeights(arena, data));
  const shares = rows.map((count) => count / weightOf(data) || 1 / data.rows);
  const logs = shares.map((share) => Math.log(rows.length * share));
  return outputs > 1 ? logs : [logs[1]! - logs[0]!];
}
