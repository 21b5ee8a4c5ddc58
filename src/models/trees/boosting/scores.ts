// The scores of the rows as sharded state, with a piece for each partition. They leave their host only for a checkpoint.
import { findPartitionWorker } from '../../../base/assignment.ts';
import { upTo } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import type { ShardedState } from '../../../engine/program/pass-state.ts';
import type { Setup } from '../../../engine/program/program.ts';
import type { BoostContext } from './buffers.ts';
import type { BoostOptions } from './worker-group.ts';
import { rowRange } from './worker.ts';

const countPieceBytes = ({ bounds, outputs }: BoostOptions, partition: number): number =>
  (bounds[partition + 1]! - bounds[partition]!) * outputs * 4;

/** Registers the parts of the buffer `scores` that belong to some partitions of this host. */
export function registerScores(ctx: BoostContext, { first, last }: Range): void {
  for (let partition = first; partition < last; partition++) {
    const rows = rowRange(ctx, { first: partition, last });
    const at = ctx.buffers.scores.byteOffset + rows.first * ctx.options.outputs * 4;
    ctx.pieces('scores').lay(partition, countPieceBytes(ctx.options, partition), at);
  }
}

export const describeScores = ({
  options,
  partitions,
  hosts,
}: Setup<BoostOptions>): ShardedState => ({
  sizes: { scores: upTo(partitions).map((partition) => countPieceBytes(options, partition)) },
  home: (partition) => findPartitionWorker(hosts, partitions, partition),
});
