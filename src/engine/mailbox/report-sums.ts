// Sums a program's `summedBuffer` over the hosts. Sums travel behind the values of a host's last batch of reports, without trailing zeros.
// In the control tree, a host adds its children's sums to its own buffer, and passes the result on. If every host has a scheduler,
// each sends what its pushes have added to all others (report-exchange.ts).
import { assert } from '../../base/assert.ts';
import { concatArrays } from '../../base/concat.ts';
import { sumBy } from '../../base/lists.ts';
import type { ActorContext } from '../runtime/context.ts';
import { joinReports, type ReportBatch } from '../runtime/scheduled/batches.ts';

/** Only for use between two clocks' pushes. A run without a pipeline has no others. */
export type SummedBuffer = {
  /** Returns the sums, and clears the buffer. */
  take(): Uint8Array;
  add(sums: Uint8Array): void;
};

export const noSummedBuffer: SummedBuffer = { take: () => new Uint8Array(0), add: () => undefined };

export function openSummedBuffer({ arena, kernels, plan }: ActorContext): SummedBuffer {
  if (plan.summed === undefined) return noSummedBuffer;
  const { at, length, staging } = plan.summed;
  return {
    take() {
      const used =
        arena.i32.subarray(at / 4, at / 4 + length).findLastIndex((sum) => sum !== 0) + 1;
      const sums = arena.u8.slice(at, at + 4 * used);
      arena.wipe(at, 4 * used);
      return sums;
    },
    add(sums) {
      assert(sums.length <= 4 * length, 'hosts of a run have the same summed buffer');
      arena.u8.set(sums, staging);
      kernels.i32_add(sums.length / 4, staging, at);
    },
  };
}

export function attachSums(batches: readonly ReportBatch[], sums: Uint8Array) {
  if (sums.length === 0) return batches;
  const last = batches.at(-1)!;
  return batches.with(-1, { ...last, values: concatArrays([last.values, sums], Uint8Array) });
}

/** Adds the sums of a batch to `buffer`, and returns the batch without them. */
export function absorbSums(buffer: SummedBuffer, batch: ReportBatch): ReportBatch {
  const end = sumBy(batch.sizes);
  if (end === batch.values.length) return batch;
  buffer.add(batch.values.subarray(end));
  return { ...batch, values: batch.values.subarray(0, end) };
}

/** Takes all batches of a subtree, in the order of the workers, and returns the messages that pass them on. */
export function joinSubtree(buffer: SummedBuffer, batches: readonly ReportBatch[], rank: number) {
  const joined = joinReports(batches.map((batch) => absorbSums(buffer, batch)));
  return rank === 0 ? joined : attachSums(joined, buffer.take());
}
