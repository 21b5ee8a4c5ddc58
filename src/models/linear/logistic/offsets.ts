// Predictions of logistic regression for rows with base margins, which are added to the log odds.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { scanHosts } from '../../core/parallel/host-scan.ts';
import type { ClassPredictions } from '../../core/predict/predictions.ts';
import { readLabels } from '../../core/prepare/read-labels.ts';
import { viewOffsets } from '../../core/prepare/row-columns.ts';
import { countWeights } from '../../core/prepare/sample-weights.ts';
import { runLocal } from '../../core/train/run.ts';
import type { InitialWeights } from '../../core/warm-start/warm-start-checks.ts';
import { linearScore } from '../shared/score.ts';

/** The classes and probabilities of this host's rows. The address of the intercept is 0 if there is none. */
export async function predictWithOffsets(
  session: Session,
  data: Samples,
  { weights, intercept, classes }: InitialWeights & Pick<Samples, 'classes'>,
): Promise<ClassPredictions> {
  const { arena } = session.host;
  const options = { weights, intercept: intercept && arena.f32[intercept / 4]! };
  const { scores } = (await runLocal(session, linearScore, { data, options })).buffers;
  const offsets = viewOffsets(arena, data)!;
  const [best, probabilities] = [
    new Int32Array(offsets.length),
    new Float32Array(2 * offsets.length),
  ];
  for (let row = 0; row < offsets.length; row++) {
    const score = scores[row]! + offsets[row]!;
    best[row] = Number(score > 0);
    probabilities[2 * row] = 1 / (1 + Math.exp(score));
    probabilities[2 * row + 1] = 1 / (1 + Math.exp(-score));
  }
  return { kind: 'classes', classes, best, probabilities };
}

/** The weighted accuracy on the rows of all hosts. */
export async function computeAccuracyWithOffsets(
  session: Session,
  data: Samples,
  model: InitialWeights,
): Promise<number> {
  const { best } = await predictWithOffsets(session, data, { ...model, classes: data.classes });
  const [labels, weights] = [
    readLabels(session.host.arena, data),
    countWeights(session.host.arena, data),
  ];
  const { total } = await scanHosts(session.world, 2, (sums) =>
    best.forEach((k, row) => (sums[Number(k === labels[row])]! += weights?.[row] ?? 1)),
  );
  return total[1]! / (total[0]! + total[1]!);
}
