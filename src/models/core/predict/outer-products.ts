// The sum of weighted outer products Σ_k w_k v_k v_kᵀ, by a kernel: for the library's covariance and precision matrices.
import { align } from '../../../engine/memory/address.ts';
import { openWorkspace } from '../../../engine/memory/workspace.ts';

/** Rows that share a pass over the vectors. */
const bandRows = 16;

/** Returns a function for row i up to its diagonal. Call it for the rows in order. Browsers have undefined in its place. */
export function sumOuterProducts(vectors: readonly Float32Array[], weights: readonly number[]) {
  // An odd number of cache lines spreads a column over the cache.
  const [K, stride] = [vectors.length, align(vectors[0]!.length, 16) + 8];
  const [bandAt, weightedAt] = [K * stride, (K + bandRows) * stride];
  const { kernels, buffer } = openWorkspace(8 * (weightedAt + bandRows * K));
  const cells = new Float64Array(buffer);
  vectors.forEach((vector, k) => cells.set(vector, k * stride));
  return (i: number): Float64Array => {
    if (i % bandRows === 0) {
      for (let k = 0; k < K; k++)
        for (let row = 0; row < bandRows; row++)
          cells[weightedAt + row * K + k] = weights[k]! * cells[k * stride + i + row]!;
      kernels.multiplyBand(bandRows, i + bandRows, K, 8 * weightedAt, 0, 8 * stride, 8 * bandAt);
    }
    return cells.subarray(bandAt + (i % bandRows) * stride);
  };
}
