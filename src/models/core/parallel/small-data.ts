// The partitions of small data. A partition costs JavaScript in every step, which outweighs the kernels' work on a few
// rows, and there is no work for a second thread anyway.
import { minPartitions } from '../../../base/world.ts';

/** Entries that take about as long as the visit of a partition. */
const smallPartitionEntries = 2 ** 13;

/** A power of 2 below `minPartitions`, or undefined if the data is not small. `entries`: the values that a step reads. */
export function countSmallPartitions(entries: number): number | undefined {
  const count = 2 ** Math.floor(Math.log2(Math.max(1, entries / smallPartitionEntries)));
  return count < minPartitions ? count : undefined;
}
