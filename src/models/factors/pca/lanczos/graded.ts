// Eigenvectors of a small symmetric matrix whose eigenvalues span more orders of magnitude than float64 resolves at once.
import type { Eigen, createTallOps } from '../../tall.ts';

/** Eigenvalues below this share of the largest have lost half their digits, and are computed again without it. */
const resolution = 1e-8;

const dot = (a: Float64Array, b: Float64Array): number => {
  let sum = 0;
  for (let i = 0; i < a.length; i++) sum += a[i]! * b[i]!;
  return sum;
};

/** `matrix`: m × m, row-major. */
export function solveGradedEigen(
  tall: Pick<ReturnType<typeof createTallOps>, 'eigen'>,
  m: number,
  matrix: Float64Array,
): Eigen {
  const eigen = tall.eigen(m, (i, j) => matrix[i * m + j]!);
  const large = eigen.values.filter((value) => value > resolution * eigen.values[0]!).length;
  if (large === 0 || large === m) return eigen;
  const createVector = (getValue: (i: number) => number, length = m) =>
    Float64Array.from({ length }, (_, i) => getValue(i));
  const count = m - large;
  const small = Array.from({ length: count }, (_, t) =>
    createVector((i) => eigen.vectors(i, large + t)),
  );
  const images = small.map((u) => createVector((i) => dot(matrix.subarray(i * m, (i + 1) * m), u)));
  const cell = (s: number, t: number) => dot(small[Math.min(s, t)]!, images[Math.max(s, t)]!);
  const inner = solveGradedEigen(
    tall,
    count,
    createVector((at) => cell(Math.floor(at / count), at % count), count ** 2),
  );
  const rotated = small.map((_, t) => {
    const sum = new Float64Array(m);
    small.forEach((u, s) => {
      const weight = inner.vectors(s, t);
      for (let i = 0; i < m; i++) sum[i]! += weight * u[i]!;
    });
    return sum;
  });
  return {
    values: [...eigen.values.slice(0, large), ...inner.values],
    vectors: (i, t) => (t < large ? eigen.vectors(i, t) : rotated[t - large]![i]!),
  };
}
