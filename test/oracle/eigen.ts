// Eigenvalues and eigenvectors of a symmetric matrix by Jacobi's rotations: slow, and right to the last digits.

type Eigenpair = { readonly value: number; readonly vector: readonly number[] };

/** The largest eigenvalue first. */
export function eigenpairs(matrix: readonly (readonly number[])[]): Eigenpair[] {
  const n = matrix.length;
  const A = matrix.map((row) => [...row]);
  const V: number[][] = matrix.map((_, i) => matrix.map((_, j) => Number(i === j)));
  const size = Math.hypot(...A.flat());
  const beside = () => Math.hypot(...A.flatMap((row, i) => row.slice(i + 1)));
  for (let sweep = 0; sweep < 30 && beside() > 1e-15 * size; sweep++) {
    for (let p = 0; p < n; p++) {
      for (let q = p + 1; q < n; q++) {
        if (A[p]![q] === 0) continue;
        const angle = Math.atan2(2 * A[p]![q]!, A[q]![q]! - A[p]![p]!) / 2;
        const [c, s] = [Math.cos(angle), Math.sin(angle)];
        const rotate = (x: number, y: number) => [c * x - s * y, s * x + c * y] as const;
        for (const row of A) [row[p], row[q]] = rotate(row[p]!, row[q]!);
        for (let j = 0; j < n; j++) [A[p]![j], A[q]![j]] = rotate(A[p]![j]!, A[q]![j]!);
        for (const row of V) [row[p], row[q]] = rotate(row[p]!, row[q]!);
      }
    }
  }
  return A.map((row, i) => ({ value: row[i]!, vector: V.map((own) => own[i]!) })).sort(
    (a, b) => b.value - a.value,
  );
}

/** Σ (x − m)(x − m)ᵀ / (n − 1) */
export function covariance(X: readonly (readonly number[])[]): number[][] {
  const n = X.length;
  const means = X[0]!.map((_, j) => X.reduce((sum, row) => sum + row[j]!, 0) / n);
  return means.map((a, i) =>
    means.map((b, j) => X.reduce((sum, row) => sum + (row[i]! - a) * (row[j]! - b), 0) / (n - 1)),
  );
}
