// Products of tall f64 matrices (d rows, few columns) with small matrices, for use in a schedule. See
// assembly/linalg/basis.ts and eigen.ts.
import type { Context } from '../../engine/program/program.ts';
import { align } from '../../engine/memory/address.ts';
import { call } from '../core/parallel/call.ts';

/** Address of a matrix, and its row stride in bytes. */
export type TallMatrix = { readonly at: number; readonly rowBytes: number };
type CellReader = (i: number, j: number) => number;
export type Eigen = {
  /** Eigenvalues, the largest first. */
  readonly values: readonly number[];
  /** Element i of eigenvector t. */
  readonly vectors: CellReader;
};

const roundUpToEven = (count: number) => align(count, 2);

/** Bytes of work memory for products of matrices with up to `maxColumns` columns. */
export const tallWorkBytes = (maxColumns: number): number =>
  (roundUpToEven(maxColumns) * (maxColumns + 4) + 64) * 8;

export function createTallOps(
  { arena: { f64 }, kernels }: Pick<Context<unknown>, 'arena' | 'kernels'>,
  {
    d,
    maxColumns,
    work,
  }: { readonly d: number; readonly maxColumns: number; readonly work: number },
) {
  const auxiliary = work + roundUpToEven(maxColumns) * maxColumns * 8;
  return {
    /** Aᵀ B, where A has m columns and B has n. */
    cross(A: TallMatrix, m: number, B: TallMatrix, n: number): CellReader {
      const columns = roundUpToEven(n);
      call({ kernels }, 'basis_cross', {
        d,
        m,
        aBytes: A.rowBytes,
        A: A.at,
        n: columns,
        bBytes: B.rowBytes,
        B: B.at,
        out: work,
      });
      const cells = f64.slice(work / 8, work / 8 + m * columns);
      return (i, j) => cells[i * columns + j]!;
    },
    /** `to` ← A U, or `to` ← `to` + A U if `add` is set. U is m × n; n is rounded up to even in the output. */
    multiply(
      A: TallMatrix,
      m: number,
      U: CellReader,
      to: TallMatrix,
      n: number,
      add = false,
    ): void {
      const columns = roundUpToEven(n);
      for (let i = 0; i < m; i++) {
        for (let j = 0; j < columns; j++) f64[work / 8 + i * columns + j] = j < n ? U(i, j) : 0;
      }
      call({ kernels }, 'basis_times', {
        d,
        m,
        aBytes: A.rowBytes,
        A: A.at,
        n: columns,
        U: work,
        add: add ? 1 : 0,
        cBytes: to.rowBytes,
        C: to.at,
        work: auxiliary,
      });
    },
    eigen(n: number, matrix: CellReader): Eigen {
      for (let i = 0; i < n; i++) {
        for (let j = 0; j < n; j++) f64[work / 8 + i * n + j] = matrix(i, j);
      }
      kernels.symmetric_eigen(n, work, auxiliary, auxiliary + n * 8);
      const cells = f64.slice(work / 8, work / 8 + n * n);
      const values = f64.slice(auxiliary / 8, auxiliary / 8 + n);
      const order = Array.from(values.keys()).sort((a, b) => values[b]! - values[a]!);
      return {
        values: order.map((t) => values[t]!),
        vectors: (i, t) => cells[order[t]! * n + i]!,
      };
    },
  };
}
