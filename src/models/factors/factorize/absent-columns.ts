// Updates of H in a warm start whose batch lacks some columns. The batch says nothing about them, so they keep their
// saved values. The other columns of a vector are bounded, because growing them would dilute the fixed ones.
import { callKernel } from '../../core/solver/buffers.ts';
import type { Driver } from './solver.ts';

/** A vector without fixed entries may grow by this factor, which is no bound in practice. */
const freeGrowth = 1e4;

export function holdAbsentColumns(ctx: Driver, absentAt: number) {
  const { arena, options } = ctx;
  const { d, k, width } = ctx.shape;
  const { V: H, products: A, gram } = ctx.buffers;
  const isAbsent = arena.u8.subarray(absentAt, absentAt + d);
  const saved = arena.f32.subarray(options.first / 4, options.first / 4 + k * d);
  const sizes = Array.from({ length: k }, (_, t) => {
    const size = { presentSum: 0, presentSquares: 0, absentSquares: 0 };
    saved.subarray(t * d, (t + 1) * d).forEach((value, j) => {
      size[isAbsent[j] ? 'absentSquares' : 'presentSquares'] += value * value;
      if (!isAbsent[j]) size.presentSum += value;
    });
    return size;
  });
  const maxNorms = sizes.map(({ presentSquares, absentSquares }) => {
    const norm = Math.sqrt(Math.max(1e-30, options.atoms ? 1 - absentSquares : presentSquares));
    return options.atoms || absentSquares > 0 ? norm : freeGrowth * norm;
  });

  /** Multiplies the present columns of each vector by its factor, and restores the absent ones. */
  function rescale(factors: readonly number[]): void {
    for (let j = 0; j < d; j++) {
      for (let t = 0, at = j * width; t < k; t++, at++) {
        H[at] = isAbsent[j] ? saved[t * d + j]! : H[at]! * factors[t]!;
      }
    }
  }

  return {
    /** For the divergence, after an update: rescaling gives the best update among those that keep each vector's sum. */
    restoreSums(): void {
      rescale(
        sizes.map(({ presentSum, absentSquares }, t) => {
          let sum = 0;
          for (let j = 0; j < d; j++) sum += H[j * width + t]!;
          return absentSquares > 0 && sum > 0 ? presentSum / sum : 1;
        }),
      );
    },
    /** For the squared loss. In units of `maxNorms`, the bounded update is that of a dictionary. */
    descend(l1: number, l2: number): void {
      for (let j = 0; j < d; j++) {
        for (let t = 0, at = j * width; t < k; t++, at++) {
          H[at] = isAbsent[j] ? 0 : H[at]! / maxNorms[t]!;
          A[at] = isAbsent[j] ? 0 : (A[at]! - l1) * maxNorms[t]!;
        }
      }
      maxNorms.forEach((norm, t) => {
        gram[t * width + t]! += l2;
        maxNorms.forEach((other, s) => (gram[t * width + s]! *= norm * other));
      });
      const operands = { S: gram.byteOffset, A: A.byteOffset, V: H.byteOffset };
      const nonnegative = Number(!options.signed);
      callKernel(ctx, 'atoms_descend', { d, k, width, nonnegative, sweeps: 3, ...operands });
      rescale(maxNorms);
    },
  };
}
