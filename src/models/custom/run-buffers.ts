// Reads the buffers of a finished run by name. The scorer and the reader of a user's program have no typed buffers.
import type { RunResult } from '../../engine/supervisor/host.ts';
import type { Session } from '../core/model.ts';
import { addPartitionSums, partitionSums } from '../core/solver/buffers.ts';

export const bufferAddress = ({ plan }: RunResult, name: string): number => plan.buffers[name] ?? 0;

/** The f64 cells of a buffer, from its start to the end of memory. */
export function viewBufferF64({ host }: Session, result: RunResult, name: string): Float64Array {
  return host.arena.f64.subarray(bufferAddress(result, name) / 8);
}

/** Bytes of one partition's part of the buffer `sums`. */
export const sumsBytes = 8 * partitionSums(1).length;

/** Σ over the partitions, in their order, of the first `count` cells of the buffer `sums`. */
export function sumPartitions(session: Session, result: RunResult, count: number): number[] {
  const { length } = partitionSums(result.plan.partitions);
  return addPartitionSums(viewBufferF64(session, result, 'sums').subarray(0, length), count);
}
