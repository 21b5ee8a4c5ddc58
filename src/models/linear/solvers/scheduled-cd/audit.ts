// --audit: checks whether the columns of any two variables in flight correlate. Before a phase begins, each host
// computes the sums for its variables and for those in flight, over its own rows. The correlations are computed afresh
// from the columns, not taken from the filter's cache.
//
//   a partition's record   Σ x of `count` variables │ Σ x² │ Σ x_j x_k, `count` for each of `newCount`
import type { Context } from '../../../../engine/program/program.ts';
import type { Columns } from '../../shared/column-file.ts';
import { addColumns, computeColumnDots } from '../../shared/columns.ts';
import type { Flow } from './flow.ts';
import { auditCells } from './layout.ts';
import { sendAndWait, countRows, type Problem } from './scheduler.ts';
import type { PhaseWork, AuditRequest, PairCorrelations } from './phase.ts';

export const pairKey = (j: number, k: number) => `${Math.min(j, k)} ${Math.max(j, k)}`;

type KernelContext = Pick<Context<unknown>, 'arena' | 'kernels' | 'poll' | 'scratch'>;

/** Writes a partition's record at `out`. `column`: scratch vector of one f64 per row, all zeros before and after. */
export function measurePairs(
  ctx: KernelContext,
  { columns, column }: { readonly columns: Columns; readonly column: number },
  { count, newCount, list, out }: AuditRequest & { readonly list: number; readonly out: number },
): void {
  const { f64 } = ctx.arena;
  const [squares, products] = [out + count * 8, out + count * 16];
  const allColumns = { at: list, count };
  f64.fill(1, column / 8, column / 8 + columns.rows);
  computeColumnDots(ctx, columns, { list: allColumns, v: column, out });
  f64.fill(0, column / 8, column / 8 + columns.rows);
  const factor = ctx.scratch.at;
  for (let k = 0; k < count; k++) {
    const single = { at: list + k * 4, count: 1 };
    f64[factor / 8] = 1;
    addColumns(ctx, columns, { list: single, a: factor, v: column });
    computeColumnDots(ctx, columns, { list: single, v: column, out: squares + k * 8 });
    const line = products + k * count * 8;
    if (k < newCount) computeColumnDots(ctx, columns, { list: allColumns, v: column, out: line });
    // Subtracting the column again leaves exact zeros.
    f64[factor / 8] = -1;
    addColumns(ctx, columns, { list: single, a: factor, v: column });
  }
}

/** Computes the correlations of the `picked` variables with each other and with the variables in flight. */
export function* auditPairs(
  problem: Problem,
  picked: Int32Array,
  inFlight: readonly number[],
): Flow<PhaseWork, PairCorrelations> {
  const { ctx, shape } = problem;
  const list = Int32Array.from([...picked, ...inFlight]);
  const [count, newCount] = [list.length, picked.length];
  ctx.arena.i32.set(list, ctx.buffer('candidates') / 4);
  ctx.share('candidates', 0, count * 4);
  yield* sendAndWait(problem, { kind: 'audit', count, newCount });
  const sum = (index: number) => {
    let total = 0;
    for (let p = 0; p < ctx.partitions; p++) {
      total += ctx.arena.f64[ctx.buffer('audit') / 8 + p * auditCells(shape) + index] ?? NaN;
    }
    return total;
  };
  const n = countRows(problem);
  const mean = (k: number) => (ctx.options.intercept ? sum(k) / n : 0);
  const means = Array.from(list, (_, k) => mean(k));
  const moment = (index: number, j: number, k: number) => sum(index) - n * means[j]! * means[k]!;
  const norms = means.map((_, k) => Math.sqrt(moment(count + k, k, k)));
  const correlations = new Map<string, number>();
  for (let j = 0; j < newCount; j++) {
    for (let k = j + 1; k < count; k++) {
      const scale = norms[j]! * norms[k]!;
      const covariance = moment((2 + j) * count + k, j, k);
      correlations.set(pairKey(list[j]!, list[k]!), scale > 0 ? covariance / scale : 0);
    }
  }
  return correlations;
}
