// --audit: checks whether the columns of any two variables in flight correlate. Before a phase begins, each host
// computes the sums for its variables and for those in flight, over its own rows. The correlations are computed afresh
// from the columns, not taken from the filter's cache.
//
//   a partition's record   Σ x of `count` variables │ Σ x² │ Σ x_j x_k, `count` for each of `newCount`
import { defineState, type TaskSteps } from '../../../core/solver/solver.ts';
import { multiplyColumn } from '../../shared/column-products.ts';
import { computeColumnDots } from '../../shared/columns.ts';
import { phaseSolver, sendPartial, sumPartials, type Driver } from './layout.ts';
import { getProductWork, readsCandidates } from './worker.ts';

export const pairKey = (j: number, k: number) => `${Math.min(j, k)} ${Math.max(j, k)}`;

/** The correlations of the phase that is about to begin, by `pairKey`: Pearson's with an intercept, else cosines. */
export const getAuditedPairs = defineState(() => new Map<string, number>());

const measurePairs = phaseSolver.task(
  'audit',
  readsCandidates,
  (ctx, { index }, { count, newCount }) => {
    const part = getProductWork(ctx, index);
    const { columns, column } = part;
    const out = sendPartial(ctx, index, (2 + newCount) * count);
    const list = { at: ctx.buffers.candidates.byteOffset, count };
    const ones = ctx.arena.f64.subarray(column / 8, column / 8 + columns.rows).fill(1);
    computeColumnDots(ctx, columns, { list, v: column, out });
    ones.fill(0);
    for (let k = 0; k < count; k++) {
      const single = list.at + k * 4;
      multiplyColumn(ctx, part, {
        single,
        list: { at: single, count: 1 },
        out: out + (count + k) * 8,
      });
      if (k < newCount) multiplyColumn(ctx, part, { single, list, out: out + (2 + k) * count * 8 });
    }
  },
);

/** Computes the correlations of the `picked` variables with each other and with the variables in flight. */
export function* auditPairs(
  ctx: Driver,
  picked: Int32Array,
  inFlight: readonly number[],
): TaskSteps<void> {
  const list = [...picked, ...inFlight];
  const [count, newCount] = [list.length, picked.length];
  ctx.buffers.candidates.set(list);
  yield* measurePairs(ctx, { count, newCount });
  const sums = sumPartials(ctx, (2 + newCount) * count);
  const n = ctx.shape.rows;
  const mean = (k: number) => (ctx.options.fitIntercept ? sums[k]! / n : 0);
  const means = Array.from(list, (_, k) => mean(k));
  const moment = (index: number, j: number, k: number) => sums[index]! - n * means[j]! * means[k]!;
  const norms = means.map((_, k) => Math.sqrt(moment(count + k, k, k)));
  const correlations = getAuditedPairs(ctx.state);
  correlations.clear();
  for (let j = 0; j < newCount; j++) {
    for (let k = j + 1; k < count; k++) {
      const scale = norms[j]! * norms[k]!;
      const covariance = moment((2 + j) * count + k, j, k);
      correlations.set(pairKey(list[j]!, list[k]!), scale > 0 ? covariance / scale : 0);
    }
  }
}
