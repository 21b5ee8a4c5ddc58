// Solves two-class mlr as logistic regression, which is faster: it has one weight u = w₂ − w₁ per column. At the
// optimum w₁ = −w₂, so λ/2 (‖w₁‖² + ‖w₂‖²) is λ/4 ‖u‖², the penalty of logistic with λ/2. Objective and gap are equal.
// With --l1-ratio, the penalty of two classes is defined in the same way, as that of logistic with λ/2.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { tensorAddress, type InitialWeights } from '../../core/warm-start/warm-start-checks.ts';
import type { Session, TrainedModel } from '../../core/model.ts';

/** Converts a trained two-class mlr model to logistic weights u = w₂ − w₁. */
export function toBinaryWeights(
  { host: { arena } }: Session,
  from: TrainedModel,
  { columns }: Samples,
): InitialWeights {
  const differences = (pairs: number, count: number) => {
    const at = arena.allocate(count * 4);
    for (let i = 0; i < count; i++) {
      const first = pairs / 4 + 2 * i;
      arena.f32[at / 4 + i] = arena.f32[first + 1]! - arena.f32[first]!;
    }
    return at;
  };
  const intercept = tensorAddress(from, 'intercept');
  return {
    weights: differences(tensorAddress(from, 'weights'), columns),
    intercept: intercept && differences(intercept, 1),
  };
}

/** Writes −u/2 and u/2 to rows, one per column with the intercepts last; returns their address. */
export function toSoftmaxWeights(
  { host: { arena } }: Session,
  data: Samples,
  binaryWeights: number,
): number {
  const [rows, rowBytes] = [data.columns + 1, 8];
  const at = arena.allocate(rows * rowBytes);
  for (let row = 0; row < rows; row++) {
    const half = arena.f32[binaryWeights / 4 + row]! / 2;
    arena.f32.set([-half, half], (at + row * rowBytes) / 4);
  }
  return at;
}
