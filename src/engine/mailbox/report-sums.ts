// Sums a program's `summedBuffer` on the way up the control tree. When a clock is complete on a host, it adds its children's
// sums to its own buffer, and passes the result on, behind the values of its last batch of reports. Trailing zeros are not sent.
import { assert } from '../../base/assert.ts';
import { concatArrays } from '../../base/concat.ts';
import { sumBy } from '../../base/lists.ts';
import type { ActorContext } from '../runtime/context.ts';
import { joinReports, type ReportBatch } from '../runtime/scheduled/batches.ts';

/** Takes all batches of a clock, in the order of the workers, and returns the messages that pass them on. */
export type ReportJoiner = (batches: readonly ReportBatch[]) => readonly ReportBatch[];

/** Nothing else uses the buffer meanwhile: the host's pushes have ended, and a run without a pipeline has no others. */
export function createReportJoiner(
  { arena, kernels, plan }: ActorContext,
  rank: number,
): ReportJoiner {
  if (plan.summed === undefined) return joinReports;
  const { at, length, staging } = plan.summed;
  const addSums = (batch: ReportBatch): ReportBatch => {
    const end = sumBy(batch.sizes);
    const sums = batch.values.subarray(end);
    if (sums.length === 0) return batch;
    assert(sums.length <= 4 * length, 'hosts of a run have the same summed buffer');
    arena.u8.set(sums, staging);
    kernels.i32_add(sums.length / 4, staging, at);
    return { ...batch, values: batch.values.subarray(0, end) };
  };
  return (batches) => {
    const joined = joinReports(batches.map(addSums));
    if (rank === 0) return joined;
    const used = arena.i32.subarray(at / 4, at / 4 + length).findLastIndex((sum) => sum !== 0) + 1;
    const last = joined.at(-1)!;
    const values = concatArrays([last.values, arena.u8.subarray(at, at + 4 * used)], Uint8Array);
    arena.wipe(at, 4 * used);
    return joined.with(-1, { ...last, values });
  };
}
