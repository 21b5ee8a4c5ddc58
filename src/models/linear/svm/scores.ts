// Computes the machines' scores for each row. calibrate.ts and couple.ts use them as the features for fitting a map.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { bufferAddress, runLocal } from '../../core/run.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import type { WeightAddresses } from '../shared/predict.ts';
import { linearScore } from '../shared/score.ts';
import { align } from '../../../engine/memory/address.ts';

/** Values in a row of scores: the stride of dense samples. */
export const scoreStride = (width: number): number => align(width, 4);

/** Scores (f32) of this host's rows by `width` machines. Returns the address of the scores of the data set's row 0. */
export async function computeMachineScores(
  session: Session,
  data: Samples,
  { weights: from, intercept, width }: WeightAddresses,
): Promise<number> {
  const { arena, kernels } = session.host;
  const rowBytes = scoreStride(width) * 4;
  const scores = arena.allocate(data.rows * rowBytes);
  arena.wipe(scores, data.rows * rowBytes);
  const weights = arena.allocate(data.columns * 4 + 16);
  for (let k = 0; k < width; k++) {
    const mark = arena.mark();
    kernels.rows_repack(data.columns, 4, width * 4, 4, from + k * 4, weights);
    const options = { weights, intercept: arena.f32[intercept / 4 + k]! };
    const run = await runLocal(session, linearScore, { data, options });
    const to = scores + data.first * rowBytes + k * 4;
    kernels.weights_narrow(countLocalRows(data), 1, 8, bufferAddress(run, 'scores'), rowBytes, to);
    arena.release(mark);
  }
  return scores;
}
