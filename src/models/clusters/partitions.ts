// The default number of partitions of k-means. Each one clears and adds the sums of all clusters in every pass, also when
// the pass searches only a few of its rows.
import { minPartitions, type DataSize } from '../../base/world.ts';
import { countRowPartitions, roundPartitions } from '../core/parallel/partition-count.ts';

/** The rows that outweigh these sums: `perCluster` for each cluster, but a row's own products grow with the clusters too. */
const partitionRows = { perCluster: 64, max: 8192 } as const;

export function countClusterPartitions(
  size: DataSize,
  options: Readonly<Record<string, unknown>> = {},
): number {
  const usual = countRowPartitions(size, options);
  const { nClusters } = options;
  if (typeof nClusters !== 'number') return usual;
  const rows = Math.min(partitionRows.max, partitionRows.perCluster * nClusters);
  return Math.min(usual, roundPartitions(size.entries / (size.columns || 1) / rows, minPartitions));
}
