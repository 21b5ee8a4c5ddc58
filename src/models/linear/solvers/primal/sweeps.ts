// Coordinate descent on the columns of a working set whose Gram matrix would cost too much (assembly/primal/sweep.ts).
// The workers transpose their rows, and the driver sweeps. So all rows must be in the memory of its host.
import { createPrng } from '../../../../base/prng.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import type { Steps } from '../../../core/solver/solver.ts';
import { clear } from '../../../core/solver/vectors.ts';
import { solver, vectors, type Driver } from './layout.ts';
import { locateRow } from './row-state.ts';
import { getPenalty, type Run } from './state.ts';

const maxSweeps = 200;
/** Entries per kernel call: about a millisecond of work. */
const chunkEntries = 1 << 20;

const appendRows = solver.task(
  'transpose',
  { reads: ['slots'] },
  (ctx, partition, [order, writes]: [number, boolean]) => {
    const { slots, sweepCursors, sweepRows: rows, sweepValues } = ctx.buffers;
    const [cursors, values] = [
      sweepCursors.subarray(partition.index * order),
      writes ? sweepValues : null,
    ];
    partition.scan((chunk) => {
      const H = locateRow(ctx, partition, chunk.row).curvature;
      callKernel(ctx, 'sweep_append', { H, slots, cursors, rows, values }, chunk);
    });
  },
);

/** A counting sort. Returns the number of entries. */
function* transpose(ctx: Driver, features: readonly number[]): Steps<number> {
  const [{ slots, sweepCursors, sweepStarts }, order] = [ctx.buffers, features.length];
  const cursors = clear(ctx, sweepCursors.subarray(0, ctx.partitions * order));
  slots.fill(-1);
  features.forEach((j, slot) => (slots[j] = slot));
  yield* appendRows(ctx, [order, false]);
  let end = 0;
  for (let slot = 0; slot < order; slot++) {
    sweepStarts[slot] = end;
    for (let at = slot; at < cursors.length; at += order) {
      const count = cursors[at]!;
      cursors[at] = end;
      end += count;
    }
  }
  yield* appendRows(ctx, [order, true]);
  return (sweepStarts[order] = end);
}

/** Writes the features' steps to `direction`, given the centred gradient in `product`. Returns the entries visited. */
export function* sweepColumns(
  run: Run,
  features: readonly number[],
  accuracy: number,
): Steps<number> {
  const { ctx } = run;
  const {
    slots,
    sweepStarts: starts,
    sweepRows: rows,
    sweepValues: values,
    sweepOrder,
    sweepScores,
  } = ctx.buffers;
  const { weights: w, product: g, means, diagonal, direction, cells } = vectors.view(ctx);
  const entries = yield* transpose(ctx, features);
  const [step, scores] = [clear(ctx, direction), clear(ctx, sweepScores)];
  const model = { ...getPenalty(run), w, g, means, diagonal, step, scores, total: means[cells]! };
  const operands = { ...model, slots, starts, rows, values, n: ctx.shape.rows };
  const { below } = createPrng(ctx.seed, run.state.passes);
  const chunk = Math.ceil((features.length * chunkEntries) / Math.max(chunkEntries, entries));
  let [first, visited] = [0, 0];
  for (let sweep = 0; sweep < maxSweeps; sweep++) {
    // Most weights of 0 stay there, and are checked only now and then.
    const due = sweep % 5 === 0 ? features : features.filter((j) => w[j]! + step[j]! !== 0);
    due.forEach((j, i) => {
      const other = below(i + 1);
      sweepOrder[i] = sweepOrder[other]!;
      sweepOrder[other] = j;
    });
    let violations = 0;
    for (let i = 0; i < due.length; i += chunk) {
      ctx.poll();
      violations += callKernel(
        ctx,
        'sweep_update',
        { count: Math.min(chunk, due.length - i), order: sweepOrder.subarray(i) },
        operands,
      );
    }
    visited += (entries * due.length) / features.length;
    first ||= violations;
    if (violations <= accuracy * first && due === features) break;
  }
  return visited;
}
