// Sums over a worker's partitions in the fixed order of the reduction tree, as the terms of a collective.
import { workerPartitions } from '../../base/assignment.ts';
import type { Range } from '../../base/ranges.ts';
import { elementBytes, type PartialSum, type Reduction } from '../collectives/operations.ts';
import { foldTree, selectAddKernel } from '../collectives/reduction-tree.ts';
import { getInternalKernels } from './internals.ts';
import type { PushContext } from './program.ts';

type SumContext = Pick<
  PushContext<unknown, unknown>,
  'arena' | 'array' | 'kernels' | 'partitions' | 'worker' | 'hosts'
>;

/**
 * Calls `fill` for each partition of this worker, in order, with the address of a zeroed vector, and adds the vectors
 * up. Returns the `terms` for `ctx.allReduce` or `ctx.reduceScatter`. It needs about log2(partitions) vectors, which last
 * until the next push. `range`: the worker's partitions, if a clock on one host gives work to only some workers.
 * `allocate`: returns the address of another zeroed vector, at most once for each partition; default: `ctx.array`.
 */
export function sumPartitions(
  ctx: SumContext,
  vector: Pick<Reduction, 'type' | 'length' | 'leaves'> & {
    readonly range?: Range;
    readonly allocate?: () => number;
  },
  fill: (partition: number, at: number) => void,
): readonly PartialSum[] {
  const { type, length, leaves = ctx.partitions } = vector;
  const bytes = length * elementBytes[type];
  const { allocate = () => ctx.array('u8', bytes).byteOffset } = vector;
  const add = selectAddKernel(getInternalKernels(ctx) ?? ctx.kernels, type);
  const free: number[] = [];
  return foldTree(leaves, vector.range ?? workerPartitions(ctx.hosts, leaves, ctx.worker), {
    find({ first, last }) {
      if (last - first > 1) return undefined;
      const reused = free.pop();
      if (reused !== undefined) ctx.arena.wipe(reused, bytes);
      const at = reused ?? allocate();
      fill(first, at);
      return at;
    },
    add(left, right) {
      add(length, right, left);
      free.push(right);
    },
  });
}
