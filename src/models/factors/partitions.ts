// The partitions of PCA and NMF. Each partition clears and adds a matrix in every product, so wide data gets fewer.
import type { LinkedHosts } from '../../base/link.ts';
import { defaultPartitionCount } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session } from '../core/model.ts';
import { chooseRowPartitions, countSumPartitions } from '../core/parallel/single-host.ts';
import type { SizeEstimate } from '../core/train/size-estimate.ts';
import { estimateRowPartitions } from '../core/parallel/partition-count.ts';

const countPartitions = (data: Samples) => countSumPartitions(data, 8);

/** For `choosePartitions`. With the partitions of a single host, results are bit-identical. */
export const chooseFactorPartitions = (
  data: Samples,
  options: Readonly<Record<string, unknown>>,
  hosts: LinkedHosts,
) => chooseRowPartitions(data, options, hosts) ?? countPartitions(data);

export const resolvePartitions = (
  { world }: Session,
  { data, partitions }: { readonly data: Samples; readonly partitions?: number | undefined },
): number =>
  partitions ??
  (world.size === 1 ? countPartitions(data) : undefined) ??
  defaultPartitionCount(world);

export const estimatePartitions = (estimate: SizeEstimate): number =>
  countPartitions(estimate.data) ?? estimateRowPartitions(estimate);
