// The axes of the tensors of linear models, for warm starts. core/warm-start/keep-weights.ts restores absent columns.
import { findTensor, type Axes, type Refit } from '../core/warm-start/axes.ts';
import { copyFloats, replaceFloats } from '../core/warm-start/open-scales.ts';
import type { TrainedModel } from '../core/model.ts';

const refit: Refit = {
  blend: async (session, update) =>
    (await import('./update/blend.ts')).blendLinear(session, update),
  weighsEarlierRows: true,
};

const shiftScores: Axes['shiftScores'] = (arena, model, shifts) =>
  replaceFloats(arena, model, {
    intercept: copyFloats(arena, model, 'intercept').map((value, k) => value + shifts[k]!),
  });

/** A single vector of weights serves for a number, or for exactly two classes. */
export function linearAxes(from: TrainedModel): Axes {
  const common = { sharedParameters: 'updated weights of the other columns', refit };
  if (findTensor(from, 'weights')!.shape.length === 1)
    return { tensors: { weights: { column: 0 } }, fixedClasses: true, ...common };
  return {
    tensors: { weights: { column: 0, class: 1, inDataUnits: true }, intercept: { class: 0 } },
    // The scores of an SVM are no log odds.
    shiftScores: from.model === 'mlr' ? shiftScores : undefined,
    ...common,
  };
}
