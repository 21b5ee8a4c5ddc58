// Predictions of logistic and mlr for rows with base margins. A single margin belongs to the second of two classes.
import { maxBy, upTo } from '../../../base/lists.ts';
import { cellCost, forEachInSteps } from '../../../base/steps.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { softmax } from '../../../base/softmax.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { ColumnFacts, Session, TrainedModel } from '../../core/model.ts';
import { scanHosts } from '../../core/parallel/host-scan.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import type { ClassPredictions } from '../../core/predict/predictions.ts';
import { readLabels } from '../../core/prepare/read-labels.ts';
import { viewOffsets } from '../../core/prepare/row-columns.ts';
import { countWeights } from '../../core/prepare/sample-weights.ts';
import { runPass } from '../../core/train/pass.ts';
import type { ClassifierFacts } from './facts.ts';
import { loadSoftmax, locateWeights, predictSoftmax, type WeightAddresses } from './predict.ts';
import { linearScore } from './score.ts';

/** Visits this host's rows with a score for each class, without margins. The address of the intercepts is 0 if there are none. */
export async function forEachClassScores(
  session: Session,
  data: Samples,
  { weights, intercept, width }: WeightAddresses,
  visit: (row: number, scores: number[]) => void,
): Promise<void> {
  const [{ arena }, { columns }, rows] = [session.host, data, countLocalRows(data)];
  const [byClass, to] = [
    arena.allocate(4 * width * columns + 16),
    arena.allocate(4 * width * rows + 16),
  ];
  const intercepts = upTo(width).map((k) => intercept && arena.f32[intercept / 4 + k]!);
  for (let k = 0; k < width; k++)
    for (let j = 0; j < columns; j++)
      arena.f32[byClass / 4 + k * columns + j] = arena.f32[weights / 4 + j * width + k]!;
  const options = {
    weights: byClass,
    intercept: 0,
    models: { intercepts, to, rowBytes: 4 * width },
  };
  await runPass(session, linearScore, { data, options });
  const visiting = forEachInSteps(rows, cellCost * width, (row) => {
    // A two-class model may store weights for the second class only.
    const scores = width === 1 ? [0] : [];
    for (let k = 0; k < width; k++) scores.push(arena.f32[to / 4 + row * width + k]!);
    visit(row, scores);
  });
  await runCooperatively(visiting, session.signal);
}

/** The classes and probabilities of this host's rows. */
async function predictWithOffsets(
  session: Session,
  data: Samples,
  { classes, ...model }: WeightAddresses & Pick<Samples, 'classes'>,
): Promise<ClassPredictions> {
  const [offsets, width] = [viewOffsets(session.host.arena, data)!, data.offsetWidth ?? 1];
  const best = new Int32Array(countLocalRows(data));
  const probabilities = new Float32Array(classes.length * best.length);
  await forEachClassScores(session, data, model, (row, scores) => {
    for (let k = 0; k < width; k++) scores[scores.length - width + k]! += offsets[row * width + k]!;
    best[row] = scores.indexOf(maxBy(scores));
    probabilities.set(softmax(scores), row * classes.length);
  });
  return { kind: 'classes', classes, best, probabilities };
}

/** The predictions of `logistic` and `mlr`. */
export const predictClasses = (
  session: Session,
  trained: TrainedModel<ColumnFacts & ClassifierFacts>,
  data: Samples,
  options: { readonly probabilities: boolean },
): Promise<ClassPredictions> =>
  data.offsets === undefined
    ? predictSoftmax(session, data, { ...loadSoftmax(session, trained), ...options })
    : predictWithOffsets(session, data, {
        ...locateWeights(trained),
        classes: trained.facts.classes,
      });

/** The weighted accuracy on the rows of all hosts. */
export async function computeAccuracyWithOffsets(
  session: Session,
  data: Samples,
  model: WeightAddresses,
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
