// Values of the rows that outlive a pass, as sharded state with a piece for each partition. A host needs memory only for
// its own rows. A small checkpoint has the pieces one after the other, as one array over all rows.
import { findPartitionWorker } from '../../../base/assignment.ts';
import { upTo } from '../../../base/lists.ts';
import { splitRange } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { ShardedState } from '../../../engine/program/pass-state.ts';
import type { PushContext, Setup } from '../../../engine/program/program.ts';
import type { TypedArray } from './buffers.ts';

/** Makes views of buffers the pieces of a partition, under their names. */
export function registerPieces(
  ctx: Pick<PushContext<unknown, unknown>, 'pieces'>,
  partition: number,
  views: Readonly<Record<string, TypedArray>>,
): void {
  for (const [name, { byteLength, byteOffset }] of Object.entries(views))
    ctx.pieces(name).lay(partition, byteLength, byteOffset);
}

/** `sizes`: by name, the bytes of the piece of a partition with this many rows. */
export function describeRowPieces(
  { data, partitions, hosts }: Pick<Setup<unknown>, 'partitions' | 'hosts'> & { data: Samples },
  sizes: Readonly<Record<string, (rows: number, partition: number) => number>>,
): ShardedState {
  const ranges = upTo(partitions).map((index) => splitRange(data.rows, partitions, index));
  const entries = Object.entries(sizes).map(([name, countBytes]) => {
    return [name, ranges.map(({ first, last }, p) => countBytes(last - first, p))] as const;
  });
  return {
    sizes: Object.fromEntries(entries),
    home: (partition) => findPartitionWorker(hosts, partitions, partition),
  };
}
