// The tensor of a model's encodings (../encodings.ts) in the host's memory.
import type { Arena } from '../../../engine/memory/arena.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import { findTensor } from '../../core/warm-start/axes.ts';
import type { Tensor, TrainedModel } from '../../core/model.ts';
import { packEncodings, readEncodings, type Encoding } from '../encodings.ts';
import type { RowEncodings, TrainingBins } from './rows.ts';

export function viewEncodings(arena: Arena, trained: TrainedModel): readonly Encoding[] {
  const { at = 0, shape: [length = 0] = [] } = findTensor(trained, 'encodings') ?? {};
  return readEncodings(arena.i32.subarray(at / 4, at / 4 + length));
}

/** Returns the tensors with these encodings in place of any that they have. */
export function attachEncodings(
  arena: Arena,
  tensors: readonly Tensor[],
  encodings: readonly Encoding[],
): readonly Tensor[] {
  if (encodings.length === 0) return tensors;
  const words = packEncodings(encodings);
  return [
    ...tensors.filter(({ name }) => name !== 'encodings'),
    { name: 'encodings', shape: [words.length], at: allocateIntegers(arena, words), type: 'I32' },
  ];
}

/** Where workers find a model's encodings; undefined if it has none. */
export function locateEncodings(
  trained: TrainedModel,
  trainingBins?: TrainingBins,
): RowEncodings | undefined {
  const tensor = findTensor(trained, 'encodings');
  return tensor && { at: tensor.at, length: tensor.shape[0]!, trainingBins };
}
