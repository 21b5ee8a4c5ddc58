// Warm starts of a factorization machine. Without early stopping, the epochs would fit a small batch and forget the earlier
// rows. So the update counts by the batch's share of all rows, as it would in a training on all of them.
import type { Session, Tensor } from '../../core/model.ts';
import { weightOf } from '../../core/prepare/sample-weights.ts';
import { findTensor, viewFloats } from '../../core/warm-start/axes.ts';
import { tensorSize } from '../../store/tensors.ts';
import type { SavedRows } from './layout.ts';
import type { FmRequest } from './options.ts';
import type { FmSettings } from './program.ts';

export const getSeenWeight = ({ from }: FmRequest): number =>
  Math.max(0, Number(from?.facts.seenWeight) || 0);

/** The earlier rows, relative to the batch. */
export const getEarlierShare = (request: FmRequest): number =>
  Math.fround(getSeenWeight(request) / weightOf(request.data));

/** The rows of the model of a warm start. Every host has them all. */
export function findSavedRows({ from }: FmRequest): SavedRows {
  if (from === undefined) return { saved: 0, savedBytes: 0 };
  const embeddings = findTensor(from, 'embeddings')!;
  return { saved: embeddings.at, savedBytes: tensorSize(embeddings).rowBytes };
}

/** 1 if the user has set the epochs, or validation rows decide. */
function getBatchShare(request: FmRequest): number {
  const isOpen = (request.maxIter ?? request.validation) === undefined;
  return isOpen && !request.options.validationFraction ? 1 / (1 + getEarlierShare(request)) : 1;
}

/** AdaGrad takes no step from an accumulator of this size. */
const frozenSquares = 1e20;

/**
 * Moves `tensors` back toward the saved ones, and resets the features that are new to the model. If there are any, returns
 * the settings of a run that trains only these: their first update was fitted to the whole update of the others.
 */
export function limitUpdate(
  { host: { arena } }: Session,
  request: FmRequest,
  tensors: readonly Tensor[],
): Partial<FmSettings> | undefined {
  const share = getBatchShare(request);
  if (share === 1) return undefined;
  let hasNewFeatures = false;
  for (const tensor of tensors) {
    const before = viewFloats(arena, findTensor(request.from!, tensor.name)!);
    const after = viewFloats(arena, tensor);
    // The factors of a feature and an output end with their weight.
    const width = tensor.shape[2] ?? 1;
    for (let last = width - 1; last < after.length; last += width) {
      const isNew = width > 1 && before[last] === 0 && after[last] !== 0;
      hasNewFeatures ||= isNew;
      for (let at = last + 1 - width; at <= last; at++)
        after[at] = before[at]! + (isNew ? 0 : share) * (after[at]! - before[at]!);
    }
  }
  if (!hasNewFeatures) return undefined;
  const [embeddings, intercept] = tensors as [Tensor, Tensor];
  return {
    saved: embeddings.at,
    initialIntercept: [...viewFloats(arena, intercept)],
    earlierSquare: frozenSquares,
    interceptSquares: frozenSquares,
  };
}
