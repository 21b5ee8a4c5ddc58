// Products of tall f64 matrices (d rows, few columns) with small matrices, for use in a schedule. See
// assembly/linalg/basis.ts and eigen.ts.
import type { Context } from '../../engine/program/program.ts';
import { align } from '../../engine/memory/address.ts';
import { call } from '../core/parallel/call.ts';

/** Address of a matrix, and its row stride in bytes. */
export type Tall = { readonly at: number; readonly rowBytes: number };
type Cell = (i: number, j: number) => number;
export type Eigen = {
  /** Eigenvalues, the largest first. */
  readonly values: readonly number[];
  /** Element i of eigenvector t. */
  readonly vectors: Cell;
};

const even = (count: number) => align(count, 2);

/** Bytes of work memory for products of matrices with up to `most` columns. */
export const tallBytes = (most: number): number => (even(most) * (most + 4) + 64) * 8;

export function openTall(
  { arena: { f64 }, kernels }: Pick<Context<unknown>, 'arena' | 'kernels'>,
  { d, most, work }: { readonly d: number; readonly most: number; readonly work: number },
) {
  const side = work + even(most) * most * 8;
  return {
    /** Aᵀ B, where A has m columns and B has n. */
    cross(A: Tall, m: number, B: Tall, n: number): Cell {
      const columns = even(n);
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
    turn(A: Tall, m: number, U: Cell, to: Tall, n: number, add = false): void {
      const columns = even(n);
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
        work: side,
      });
    },
    eigen(n: number, matrix: Cell): Eigen {
      for (let i = 0; i < n; i++) {
        for (let j = 0; j < n; j++) f64[work / 8 + i * n + j] = matrix(i, j);
      }
      kernels.symmetric_eigen(n, work, side, side + n * 8);
      const cells = f64.slice(work / 8, work / 8 + n * n);
      const values = f64.slice(side / 8, side / 8 + n);
      const order = Array.from(values.keys()).sort((a, b) => values[b]! - values[a]!);
      return {
        values: order.map((t) => values[t]!),
        vectors: (i, t) => cells[order[t]! * n + i]!,
      };
    },
  };
}
