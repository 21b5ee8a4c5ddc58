// The product of a matrix and a vector in the caller's thread, for the calls that also run where there are no kernels.

/** Fills `out` with the products of x and the first rows of a matrix. Four rows at a time hide the latency of their sums. */
export function multiplyRows(
  matrix: Float32Array,
  x: Float64Array,
  out: Float64Array,
): Float64Array {
  const { length: d } = x;
  for (let row = 0; row < out.length; row += 4) {
    // The last row stands in for missing ones, and a typed array ignores their results.
    const last = (out.length - 1) * d;
    const a = row * d;
    const b = Math.min(a + d, last);
    const c = Math.min(b + d, last);
    const e = Math.min(c + d, last);
    let sumA = 0;
    let sumB = 0;
    let sumC = 0;
    let sumE = 0;
    for (let j = 0; j < d; j++) {
      const value = x[j]!;
      sumA += value * matrix[a + j]!;
      sumB += value * matrix[b + j]!;
      sumC += value * matrix[c + j]!;
      sumE += value * matrix[e + j]!;
    }
    out[row] = sumA;
    out[row + 1] = sumB;
    out[row + 2] = sumC;
    out[row + 3] = sumE;
  }
  return out;
}
