// Computes the machines' scores for each row. calibrate.ts and couple.ts use them as the features for fitting a map.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { runPass } from '../../core/train/pass.ts';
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
  const mark = arena.mark();
  const weights = arena.allocate(width * data.columns * 4 + 16);
  for (let k = 0; k < width; k++)
    kernels.rows_repack(
      data.columns,
      4,
      width * 4,
      4,
      from + k * 4,
      weights + k * data.columns * 4,
    );
  const intercepts = [...arena.f32.subarray(intercept / 4, intercept / 4 + width)];
  const models = { intercepts, to: scores + data.first * rowBytes, rowBytes };
  await runPass(session, linearScore, { data, options: { weights, intercept: 0, models } });
  arena.release(mark);
  return scores;
}
