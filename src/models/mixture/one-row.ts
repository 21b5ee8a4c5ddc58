// Scores one row in the caller's thread, as the kernel mixture_expect does for many.
import { createSparseSummer } from '../core/predict/sparse-row.ts';
import type { Tensors } from '../store/tensors.ts';
import { isFull, listConstants, type MixtureFacts } from './components.ts';

/** Returns a function for ln (π_k N(x | μ_k, Σ_k)) of each component. */
export function createMixtureScorer(
  facts: MixtureFacts & { readonly scale: number },
  { floats }: Tensors,
): (row: ArrayLike<number>) => number[] {
  const { features: d, scale } = facts;
  const [means, factors] = [floats('means', d), floats('factors', d)];
  const [constants, hasRows] = [listConstants(facts, factors), isFull(facts.covarianceType)];
  const differences = new Float64Array(d);
  const sumSquares = createSparseSummer(
    constants.length,
    d,
    (k, j, x) => (factors[k * d + j]! * (Math.fround(x * scale) - means[k * d + j]!)) ** 2,
  );
  return (row) => {
    const sums = hasRows ? undefined : sumSquares(row);
    return constants.map((constant, k) => {
      if (sums) return constant - sums[k]! / 2;
      let squares = 0;
      for (let i = 0; i < d; i++) {
        differences[i] = Math.fround(row[i]! * scale) - means[k * d + i]!;
        const first = hasRows ? (k * d + i) * d : k * d;
        let product = 0;
        for (let j = hasRows ? 0 : i; j <= i; j++) product += factors[first + j]! * differences[j]!;
        squares += product ** 2;
      }
      return constant - squares / 2;
    });
  };
}
