// The axes of the tensors of linear models, for warm starts. core/warm-start/keep-weights.ts restores absent columns.
import { findTensor, type Axes } from '../core/warm-start/axes.ts';
import type { TrainedModel } from '../core/model.ts';
import { blendLinear } from './blend.ts';

/** A single vector of weights serves for a number, or for exactly two classes. */
export function linearAxes(from: TrainedModel, options: object): Axes {
  const { l1Ratio = Number(from.model === 'lasso') } = options as { readonly l1Ratio?: number };
  const common = {
    sharedParameters: 'updated weights of the other columns',
    refit: { createBlend: blendLinear(l1Ratio > 0 && from.facts['lambda'] !== 0) },
  };
  if (findTensor(from, 'weights')!.shape.length === 1)
    return { tensors: { weights: { column: 0 } }, fixedClasses: true, ...common };
  return {
    tensors: { weights: { column: 0, class: 1, inDataUnits: true }, intercept: { class: 0 } },
    ...common,
  };
}
