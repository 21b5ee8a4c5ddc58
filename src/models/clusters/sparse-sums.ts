// Sums sparse rows cluster by cluster. A reduction over the partitions would clear and add all centres once for each
// partition, although most of their cells get no entry. This visits only the entries, in the order of the same
// reduction tree, so the sums are bit-identical. It needs all rows in the memory of one host.
import { foldTree } from '../../engine/collectives/reduction-tree.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { weightsAddress } from '../../engine/dataset/rows/row-index.ts';
import type { Context } from '../../engine/program/program.ts';
import { allocateArray, f64 } from '../core/solver/buffers.ts';
import type { Partition } from '../core/solver/partition.ts';
import { defineState } from '../core/solver/solver.ts';

type Worker = Pick<Context<unknown>, 'arena' | 'kernels' | 'partitions'> & {
  readonly data: Samples;
  readonly buffers: { readonly nearest: Int32Array };
  partition(index: number): Partition<unknown>;
};

/** The address of the row directory, and a vector of zeros for each level of the tree. */
const getScratch = defineState((ctx: Worker) => {
  let directory = 0;
  ctx.partition(0).scan((chunk) => (directory = chunk.directory), { first: 0, last: 1 });
  const allocate = () => allocateArray(ctx, f64(ctx.data.columns + 1)).fill(0).byteOffset;
  return {
    directory,
    vectors: Array.from({ length: Math.ceil(Math.log2(ctx.partitions)) }, allocate),
  };
});

/** Writes the weighted sum of a cluster's rows, and then the sum of their weights. */
export function sumCluster(ctx: Worker, cluster: number, sums: Float64Array): void {
  const { arena, kernels, data, partitions } = ctx;
  const { directory, vectors } = getScratch(ctx);
  const free = [...vectors, sums.byteOffset];
  /** The first row of each partial sum. The last one ends before the row `end`. */
  const starts: number[] = [];
  let end = 0;
  const selectRows = (first: number) =>
    [
      end - first,
      directory + 16 * first,
      data.columns,
      cluster,
      ctx.buffers.nearest.byteOffset + 4 * first,
    ] as const;
  arena.wipe(sums.byteOffset, sums.byteLength);
  foldTree(
    partitions,
    { first: 0, last: partitions },
    {
      find(node) {
        if (node.last - node.first > 1) return undefined;
        const [{ first, last }, at] = [ctx.partition(node.first), free.pop()!];
        starts.push(first);
        end = last;
        kernels.kmeans_sum_cluster(...selectRows(first), weightsAddress(data, first), at);
        return at;
      },
      add(left, right) {
        kernels.kmeans_move_sums(...selectRows(starts.pop()!), right, left);
        free.push(right);
      },
    },
  );
}
