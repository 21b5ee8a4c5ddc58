// A sample of tall, dense rows, whose products stand in for most scans of all rows (program.ts). It consists of evenly
// spaced runs of rows, so it covers sorted data, is cheap to read from disk, and is the same for any partitions.
import { ColumnMoments } from '../../../../engine/memory/bindings/data.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { solver, type Driver } from './solver.ts';

/** The sample has the first `runRows` of every `periodRows` rows. */
const [runRows, periodRows] = [64, 1024];

/** The factor by which a sum over the sample estimates that over all rows. */
export const findSampleFactor = ({ shape: { n } }: Driver): number =>
  n / (runRows * Math.floor(n / periodRows) + Math.min(runRows, n % periodRows));

/** A partition whose scans visit only the sample. */
export const selectSample = <Rows extends typeof solver.Partition>(rows: Rows): Rows => ({
  ...rows,
  scan(visit) {
    for (let run = rows.first - (rows.first % periodRows); run < rows.last; run += periodRows) {
      const [first, last] = [Math.max(run, rows.first), Math.min(run + runRows, rows.last)];
      if (first < last) rows.scan(visit, { first, last });
    }
  },
});

const momentCells = ColumnMoments.bytes / 8;

const sumMoments = solver.task(
  'sample-moments',
  { sums: 'sums', length: ({ d }) => d * momentCells },
  (ctx, rows) => {
    let weight = 0;
    selectSample(rows).scan((chunk) => {
      callKernel(ctx, 'columns_moments', { moments: rows.term }, chunk);
      const { count, weights } = chunk;
      if (weights === 0) weight += count;
      else for (const w of ctx.arena.f64.subarray(weights / 8, weights / 8 + count)) weight += w;
    });
    return { weight };
  },
);

/** Chance alone leaves a column's variance below this multiple of the sample's. */
const varianceSlack = 1.25;

/**
 * The variance that the columns have beyond the sample's, as with wild rows or rare values. It may belong to a direction
 * that the sample lacks, and that no residual reveals.
 */
export function* measureUnseenVariance(ctx: Driver): TaskSteps<number> {
  const { weight } = yield* sumMoments(ctx);
  const { arena, options, buffers } = ctx;
  const factor = findSampleFactor(ctx);
  const read = (j: number, name: 'sum' | 'squares') =>
    buffers.sums[j * momentCells + ColumnMoments.fields[name].offset / 8]!;
  return buffers.scales.reduce((unseen, scale, j) => {
    const mean = arena.f32[options.means / 4 + j]!;
    const squares = read(j, 'squares') - mean * (2 * read(j, 'sum') - mean * weight);
    const seen = varianceSlack * factor * scale ** 2 * Math.max(0, squares);
    return unseen + Math.max(0, arena.f64[options.variances! / 8 + j]! - seen);
  }, 0);
}
