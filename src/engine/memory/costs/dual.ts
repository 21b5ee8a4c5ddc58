// Costs of the kernels of dual coordinate ascent (assembly/dual): see ../costs.ts.
import type { Costs, MemoryReader } from '../cost.ts';
import { countTouchedBytes, estimateRowStats } from './rows.ts';

type Rows = Readonly<Record<'storage' | 'count' | 'd', number>> & { readonly width?: number };

/** `products`: of each row with the weights. */
function describeCost(
  { count, d, width = 1 }: Rows,
  { bytes, entries }: ReturnType<typeof estimateRowStats>,
  products: number,
) {
  return {
    bytes: bytes + products * (4 * width * count + countTouchedBytes(entries, d, 4 * width)),
    operations: 2 * products * width * entries,
    loads: products * entries,
    among: 4 * width * d,
  };
}

/** A batch is shuffled, so its first row is a random sample. */
function ascend(rows: Rows & { readonly batch: number }, data: MemoryReader) {
  const { count, batch } = rows;
  const row = estimateRowStats(data, {
    ...rows,
    count: Math.min(1, count),
    directory: data.address(batch),
  });
  return describeCost(rows, { bytes: count * row.bytes, entries: count * row.entries }, 2);
}

const measure = (rows: Rows & { readonly directory: number }, data: MemoryReader) =>
  describeCost(rows, estimateRowStats(data, rows), 1);

export const dualCosts: Costs = {
  dual_scalar_ascend: ascend,
  dual_softmax_ascend: ascend,
  // At least the row's own class and one rival are active.
  dual_crammer_ascend: (rows, data) => ascend({ ...rows, width: 2 }, data),
  dual_scalar_measure: measure,
  dual_multiclass_measure: measure,
};
