// Products of tall f64 matrices (d rows, few columns) with small matrices, for use in a schedule. See
// assembly/linalg/gemm64.ts and eigen.ts.
import type { Context } from '../../engine/program/program.ts';
import { align } from '../../engine/memory/address.ts';
import { gemm64WorkBytes } from '../../engine/memory/bindings/linalg/gemm64.ts';
import { callKernel } from '../core/solver/buffers.ts';

/** Address of a matrix, and its row stride in bytes. */
export type TallMatrix = { readonly at: number; readonly rowBytes: number };
type CellReader = (i: number, j: number) => number;
export type Eigen = {
  /** Eigenvalues, the largest first. */
  readonly values: readonly number[];
  /** Element i of eigenvector t. */
  readonly vectors: CellReader;
};

export const viewTall = (array: Float64Array, columns: number): TallMatrix => ({
  at: array.byteOffset,
  rowBytes: columns * 8,
});

export const skipColumns = ({ at, rowBytes }: TallMatrix, columns: number): TallMatrix => ({
  at: at + columns * 8,
  rowBytes,
});

/** Rows that `multiply` computes at once. */
const blockRows = 64;

const roundUpToEven = (count: number) => align(count, 2);

/** Bytes of a small matrix and a block of rows. The kernel's work memory follows them. */
const operandBytes = (maxColumns: number): number =>
  align((roundUpToEven(maxColumns) * (maxColumns + blockRows) + 64) * 8, 64);

/** Bytes of work memory for products of matrices with up to `maxColumns` columns. */
export const tallWorkBytes = (maxColumns: number): number =>
  operandBytes(maxColumns) + gemm64WorkBytes(maxColumns);

export function createTallOps(
  { arena: { f64 }, kernels }: Pick<Context<unknown>, 'arena' | 'kernels'>,
  {
    d,
    maxColumns,
    work,
  }: { readonly d: number; readonly maxColumns: number; readonly work: number },
) {
  const auxiliary = work + roundUpToEven(maxColumns) * maxColumns * 8;
  const packed = work + operandBytes(maxColumns);
  return {
    /** Aᵀ B, where A has m columns and B has n. */
    cross(A: TallMatrix, m: number, B: TallMatrix, n: number): CellReader {
      const columns = roundUpToEven(n);
      const left = { add: 0, m, k: d, across: 8, along: A.rowBytes, A: A.at, work: packed };
      const right = { n: columns, bBytes: B.rowBytes, B: B.at, cBytes: columns * 8, C: work };
      callKernel({ kernels }, 'f64_gemm', left, right);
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
      const { rowBytes } = to;
      const isInPlace = A.at === to.at;
      const across = isInPlace ? m * 8 : A.rowBytes;
      const common = { add, n: columns, k: m, across, along: 8, bBytes: columns * 8, B: work };
      for (let first = 0; first < d; first += blockRows) {
        const rows = Math.min(blockRows, d - first);
        const [from, C] = [isInPlace ? auxiliary : A.at + first * across, to.at + first * rowBytes];
        if (isInPlace) kernels.basis_copy(rows, m, rowBytes, C, across, from);
        const operands = { m: rows, A: from, cBytes: rowBytes, C, work: packed };
        callKernel({ kernels }, 'f64_gemm', operands, common);
      }
    },
    copy: (A: TallMatrix, n: number, to: TallMatrix) =>
      kernels.basis_copy(d, n, A.rowBytes, A.at, to.rowBytes, to.at),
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
