// Operations on vectors over the columns, encoded as data. Whoever holds the columns runs them: the scheduler, or the
// workers of all hosts (sharded-vectors.ts). Sums go back to the scheduler.
//
//   ['f64_axpy', 'columns', l2, 'search', 'curved'], ['f64_dot', 'all', 'search', 'curved']
import type { PartitionGroup } from '../../../engine/collectives/sparse-operations.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Kernels } from '../../../engine/memory/signatures.ts';

/** A kernel call: its name, its range (`all` includes the intercept), and its remaining arguments. */
type KernelCall = readonly [
  kernel: keyof Kernels,
  over: 'columns' | 'all',
  ...given: readonly (string | number)[],
];
const isCall = (op: VectorOp): op is KernelCall => op[1] === 'columns' || op[1] === 'all';

/** Precision in which sharded vectors travel; default f64. */
export type Precision = 'f32' | 'f64';

export type VectorOp =
  | KernelCall
  | readonly ['clear', vector: string]
  | readonly ['copy', from: string, to: string]
  /** Sets the cells of the intercepts, or returns them. */
  | readonly ['put', vector: string, value: number | readonly number[]]
  | readonly ['get', vector: string]
  /** Sends the vector to all partitions, or only to those of `turn`. Later operations of a list must not change it. */
  | readonly ['show', vector: string, turn?: PartitionGroup | null, precision?: Precision];

/** Vectors over some of the columns, each followed by cells for the intercepts. */
export type VectorStore = {
  /** Number of cells for the columns: `width` per column. */
  readonly columns: number;
  /** Number of cells including the intercepts, if this store holds them. */
  readonly all: number;
  readonly width: number;
  at(vector: string): number;
  /** Absent for a shard: a worker sends all its shards at once. */
  broadcast?(x: number): void;
};

type KernelContext = { readonly arena: Arena; readonly kernels: Kernels };

/** Runs operations on one store; returns the results of `get` operations and of kernels, in order. */
export function runVectorOps(
  { arena, kernels }: KernelContext,
  store: VectorStore,
  ops: readonly VectorOp[],
): number[] {
  const { columns, all, width, at } = store;
  const interceptIndex = (vector: string) => at(vector) / 8 + columns;
  const results: number[] = [];
  for (const op of ops) {
    if (isCall(op)) {
      const [name, over, ...operands] = op;
      const kernel = kernels[name] as (...args: readonly number[]) => number | undefined;
      const args = operands.map((operand) => (typeof operand === 'string' ? at(operand) : operand));
      const value = kernel(over === 'all' ? all : columns, ...args);
      if (value !== undefined) results.push(value);
      continue;
    }
    switch (op[0]) {
      case 'clear':
        arena.wipe(at(op[1]), (columns + width) * 8);
        break;
      case 'copy':
        arena.copy(at(op[2]), at(op[1]), (columns + width) * 8);
        break;
      case 'put':
        if (typeof op[2] === 'number') {
          arena.f64.fill(op[2], interceptIndex(op[1]), interceptIndex(op[1]) + width);
        } else arena.f64.set(op[2], interceptIndex(op[1]));
        break;
      case 'get':
        results.push(...arena.f64.subarray(interceptIndex(op[1]), interceptIndex(op[1]) + width));
        break;
      case 'show':
        store.broadcast?.(at(op[1]));
        break;
    }
  }
  return results;
}
