// A small symmetric positive definite system, K up to a few hundred: Cholesky in f64. The scheduler solves only one
// per certificate, so this is plain TypeScript and not a kernel.

/**
 * x with A x = b. A: n × n row-major, symmetric; pivots that vanish are treated as free (x = 0).
 */
function solveSymmetric(a: Float64Array, b: Float64Array): Float64Array {
  const n = b.length;
  const l = Float64Array.from(a);
  const at = (i: number, j: number) => l[i * n + j] ?? 0;
  for (let j = 0; j < n; j++) {
    let pivot = at(j, j);
    for (let k = 0; k < j; k++) pivot -= at(j, k) ** 2;
    const scale = pivot > 1e-12 * Math.abs(a[j * n + j] ?? 0) ? 1 / Math.sqrt(pivot) : 0;
    for (let i = j; i < n; i++) {
      let value = at(i, j);
      for (let k = 0; k < j; k++) value -= at(i, k) * at(j, k);
      l[i * n + j] = value * scale;
    }
  }
  const x = Float64Array.from(b);
  const divide = (value: number, pivot: number) => (pivot === 0 ? 0 : value / pivot);
  for (let i = 0; i < n; i++) {
    let value = x[i] ?? 0;
    for (let k = 0; k < i; k++) value -= at(i, k) * (x[k] ?? 0);
    x[i] = divide(value, at(i, i));
  }
  for (let i = n - 1; i >= 0; i--) {
    let value = x[i] ?? 0;
    for (let k = i + 1; k < n; k++) value -= at(k, i) * (x[k] ?? 0);
    x[i] = divide(value, at(i, i));
  }
  return x;
}

/**
 * Solves A x = b for the x with mean 0, where A is a softmax Hessian over the classes. A and b are summed over `parts`;
 * each part holds b, then A. The constant vector is A's null space, and b has mean 0 up to rounding.
 */
export function solveSoftmaxSystem(classes: number, parts: readonly Float64Array[]): Float64Array {
  const b = new Float64Array(classes);
  const matrix = new Float64Array(classes * classes);
  for (const part of parts) {
    part.subarray(0, classes).forEach((value, k) => (b[k]! += value));
    part.subarray(classes).forEach((value, i) => (matrix[i]! += value));
  }
  const computeMean = (values: Float64Array) => values.reduce((sum, v) => sum + v, 0) / classes;
  const rhsMean = computeMean(b);
  // Makes A invertible: the null direction gets an eigenvalue of the same scale as the others.
  let trace = 0;
  for (let k = 0; k < classes; k++) trace += matrix[k * classes + k]!;
  const shift = Math.max(trace, 1e-300) / (classes * classes);
  const solved = solveSymmetric(
    matrix.map((value) => value + shift),
    b.map((value) => value - rhsMean),
  );
  const solutionMean = computeMean(solved);
  return solved.map((value) => value - solutionMean);
}
