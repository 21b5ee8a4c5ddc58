// Costs of the kernels of Newton's method for linear models: see ../costs.ts.
import type { Costs, MemoryReader } from '../cost.ts';
import { countTouchedBytes, estimateRowStats, expOps } from './rows.ts';

type Product = Parameters<typeof estimateRowStats>[1] & { readonly width: number };

/** Cost of X V or Xᵀ U in f64. */
function productCost(args: Product, data: MemoryReader) {
  const { bytes, entries } = estimateRowStats(data, args);
  const { storage, count, d, width } = args;
  return {
    bytes: bytes + 8 * width * count + countTouchedBytes(entries, d, 8 * width),
    operations: 2 * width * entries,
    // Dense f32 rows read the matrix in order.
    ...(storage !== 1 && { loads: entries, among: 8 * width * d }),
  };
}

/** Operations for a row's loss, by its code: the logistic loss and the deviance take an exponential and a logarithm. */
const countLossOperations = (loss: number): number =>
  16 + (loss === 0 || loss === 6 ? 2 * expOps : 0);

export const primalCosts: Costs = {
  rows_multiply: productCost,
  rows_multiply_transposed: productCost,
  hessian_multiply_f32: ({ count, d, width }) => ({
    bytes: count * (16 + 4 * d + 8 * width) + 8 * d * width,
    operations: 4 * count * (d + 1) * width,
  }),
  loss_evaluate: ({ loss, count }) => ({
    bytes: 36 * count,
    operations: countLossOperations(loss) * count,
  }),
  loss_evaluate_classes: ({ count, classes }) => ({
    bytes: count * (16 + 20 * classes),
    operations: count * classes * (expOps + 4),
  }),
  gradient_precondition: ({ columns, width }) => ({
    bytes: 32 * columns * width,
    operations: 10 * columns * width,
  }),
  panel_square({ first, last, depth, size }) {
    const cells = (last ** 2 - first ** 2) / 2;
    return { bytes: size * last * depth + 16 * cells, operations: 2 * depth * cells };
  },
  factor_block({ first, last, left, right }) {
    // A cell in column j takes j multiply-adds. A block on the diagonal is a triangle.
    const [rows, end] = [last - first, Math.min(right, last)];
    const operations = first < end ? rows ** 2 * (left + rows / 3) : rows * (end ** 2 - left ** 2);
    return { bytes: 8 * rows * end, operations };
  },
  factor_substitute: ({ n }) => ({ bytes: 4 * n * n, operations: n * n }),
};
