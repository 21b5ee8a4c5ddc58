// Eigenvectors of a small symmetric matrix whose eigenvalues span more orders of magnitude than float64 resolves at once.
import type { Eigen, openTall } from '../tall.ts';

/** Eigenvalues below this share of the largest have lost half their digits, and are computed again without it. */
const resolved = 1e-8;

const dot = (a: Float64Array, b: Float64Array): number => {
  let sum = 0;
  for (let i = 0; i < a.length; i++) sum += a[i]! * b[i]!;
  return sum;
};

/** `matrix`: m × m, row-major. */
export function solveGraded(
  tall: Pick<ReturnType<typeof openTall>, 'eigen'>,
  m: number,
  matrix: Float64Array,
): Eigen {
  const eigen = tall.eigen(m, (i, j) => matrix[i * m + j]!);
  const large = eigen.values.filter((value) => value > resolved * eigen.values[0]!).length;
  if (large === 0 || large === m) return eigen;
  const vector = (of: (i: number) => number, length = m) =>
    Float64Array.from({ length }, (_, i) => of(i));
  const count = m - large;
  const small = Array.from({ length: count }, (_, t) => vector((i) => eigen.vectors(i, large + t)));
  const images = small.map((u) => vector((i) => dot(matrix.subarray(i * m, (i + 1) * m), u)));
  const cell = (s: number, t: number) => dot(small[Math.min(s, t)]!, images[Math.max(s, t)]!);
  const inner = solveGraded(
    tall,
    count,
    vector((at) => cell(Math.floor(at / count), at % count), count ** 2),
  );
  const rotated = small.map((_, t) => {
    const sum = new Float64Array(m);
    small.forEach((u, s) => {
      const share = inner.vectors(s, t);
      for (let i = 0; i < m; i++) sum[i]! += share * u[i]!;
    });
    return sum;
  });
  return {
    values: [...eigen.values.slice(0, large), ...inner.values],
    vectors: (i, t) => (t < large ? eigen.vectors(i, t) : rotated[t - large]![i]!),
  };
}
