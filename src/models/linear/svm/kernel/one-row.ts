// Scores of one row by a machine with a Gaussian kernel, in the caller's thread.
import type { Tensors } from '../../../store/tensors.ts';
import { createLinearScorer } from '../../one-row.ts';

type KernelMetadata = Parameters<typeof createLinearScorer>[0] & {
  readonly gamma: number;
  readonly landmarks: number;
};

export function createKernelScorer(facts: KernelMetadata, tensors: Tensors) {
  const { features, landmarks, gamma, scale } = facts;
  const { floats } = tensors;
  const points = floats('landmarks', features);
  const [centres, scales] = [floats('centres', features), floats('scales', features)];
  const scoreLinear = createLinearScorer({ ...facts, features: landmarks, scale: 1 }, tensors);
  return (row: ArrayLike<number>): number[] => {
    const scaled = Float64Array.from(
      { length: features },
      (_, j) => (row[j]! * scale - centres[j]!) * scales[j]!,
    );
    const kernelValues = Float64Array.from({ length: landmarks }, (_, i) => {
      const squares = scaled.reduce((sum, x, j) => sum + (x - points[i * features + j]!) ** 2, 0);
      return Math.exp(-gamma * squares);
    });
    return scoreLinear(kernelValues);
  };
}
