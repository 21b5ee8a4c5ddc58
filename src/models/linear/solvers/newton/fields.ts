// One-hot fields of sparse rows. A field is a range of columns in which every row has exactly one entry, of one value c.
// Adding t to all its weights and −c·t to the intercept changes no score, so along that direction only the L2 penalty
// has curvature, and the optimal weights of a field sum to 0. Conjugate gradients converge very slowly along such
// directions. So each Newton direction is corrected to the exact minimum along them.
//
// Fields are found by position: the k-th entries of all rows, counted from the start or from the end, are a field if they
// have one value, and no entry at another position lies in their range of columns.
import type { Range } from '../../../../base/ranges.ts';
import type { PushContext, Setup } from '../../../../engine/program/program.ts';
import { partitionRows } from '../../../core/parallel/rows.ts';
import { createShardStore, type ColumnShard } from '../../shared/sharded-vectors.ts';
import type { ShardState } from './exchange.ts';
import {
  getShape,
  isSharded,
  listVectorNames,
  runOnPartitions,
  type Field,
  type NewtonOptions,
  type Phases,
  type WorkerReply,
} from './layout.ts';
import type { Solver } from './state.ts';
import { viewIntercepts } from './vectors.ts';

type Push = PushContext<NewtonOptions, ShardState>;

/** Rows with more entries have no fields. */
const maxEntries = 256;
/** Number of minima, and of maxima, in the bounds of assembly/logistic/fields.ts. The last is the length of a row. */
const half = 4 * maxEntries + 1;
/** Rows per kernel call: less than a millisecond of work. */
const chunkRows = 4096;

/** True if the solver looks for fields. With L1, a shift of the weights would destroy their zeros. */
export const usesFields = (setup: Setup<NewtonOptions>): boolean => {
  const { alpha, intercept, classes } = setup.options;
  return isSharded(setup) && intercept && alpha === 0 && classes === undefined;
};

/** The fields of the rows that `bounds` describes, in ascending order. */
function listFields(bounds: Int32Array): readonly Field[] {
  const values = new Float32Array(bounds.buffer, bounds.byteOffset, half);
  const shortest = Math.min(maxEntries, bounds[half - 1]!);
  const fields = new Map<number, Field>();
  for (const [table, start] of [
    [0, 0],
    [2 * maxEntries, maxEntries - shortest],
  ] as const) {
    const ranges = Array.from({ length: maxEntries }, (_, k) => ({
      first: bounds[table + k]!,
      last: bounds[half + table + k]! + 1,
    }));
    for (let k = start; k < start + shortest; k++) {
      const { first, last } = ranges[k]!;
      const cell = table + maxEntries + k;
      const overlaps = (other: Range, i: number) =>
        i !== k && other.first < last && first < other.last;
      const isConstant = bounds[cell] === bounds[half + cell];
      if (isConstant && !ranges.some(overlaps))
        fields.set(first, { first, last, value: values[cell]! });
    }
  }
  return [...fields.values()].sort((a, b) => a.first - b.first);
}

/** Returns the bounds of the entries of a worker's partitions, or no numbers if these rows have no fields. */
export function boundEntries(ctx: Push, partitions: Range): readonly number[] {
  const bounds = ctx
    .array('i32', 2 * half)
    .fill(2 ** 31 - 1, 0, half)
    .fill(-(2 ** 31), half);
  const [first = 0, last = 0] = [partitions.first, partitions.last].map(
    (p) => partitionRows(getShape(ctx).n, ctx.partitions, p).first,
  );
  for (let row = first; row < last; row += chunkRows) {
    ctx.poll();
    const [count, directory] = [
      Math.min(chunkRows, last - row),
      ctx.buffer('directory') + row * 16,
    ];
    if (ctx.kernels.fields_bound(count, maxEntries, directory, bounds.byteOffset) === 0) return [];
    // More rows never add a field.
    if (row === first && listFields(bounds).length === 0) return [];
  }
  return Array.from(bounds);
}

/** The fields of all rows, from the workers' bounds. */
export function mergeFields(all: WorkerReply): readonly Field[] {
  if (all.length === 0 || all.some(({ length }) => length === 0)) return [];
  const merge = (i: number) => (i < half ? Math.min : Math.max)(...all.map((bounds) => bounds[i]!));
  return listFields(Int32Array.from({ length: 2 * half }, (_, i) => merge(i)));
}

/** For each field, the number of its columns that the shard owns, and the byte offset of the first in a vector. */
function locateFields({ arena }: Push, { ids, own }: ColumnShard, fields: readonly Range[]) {
  const countBelow = (column: number) => {
    let [low, high] = [0, own];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (arena.i32[ids / 4 + middle]! < column) low = middle + 1;
      else high = middle;
    }
    return low;
  };
  return fields.map(({ first, last }) => {
    const start = countBelow(first);
    return { offset: start * 8, count: countBelow(last) - start };
  });
}

/** For each of the worker's partitions and each field: Σ (w + direction) over the owned columns, and their number. */
export function sumFields(ctx: Push, { fields }: { fields: readonly Range[] }): WorkerReply {
  return [...ctx.state.columns.values()].map((shard) => {
    const { at } = createShardStore(shard, listVectorNames(ctx.options).names);
    return locateFields(ctx, shard, fields).flatMap(({ offset, count }) => {
      const sum = (vector: string) => ctx.kernels.f64_sum(count, at(vector) + offset);
      return [sum('w') + sum('direction'), count];
    });
  });
}

/** Subtracts each field's mean from `direction`, in the columns that partition p owns. */
export function shiftFields(
  ctx: Push,
  p: number,
  { fields, means }: { fields: readonly Range[]; means: readonly number[] },
): void {
  const shard = ctx.state.columns.get(p)!;
  const direction = createShardStore(shard, listVectorNames(ctx.options).names).at('direction');
  locateFields(ctx, shard, fields).forEach(({ offset, count }, i) =>
    ctx.kernels.f64_shift(count, -means[i]!, direction + offset),
  );
}

/** Changes v.direction so that each field of w + v.direction sums to 0. The scores of a step stay the same. */
export function* centreFields({ ctx, v, fields }: Solver): Phases<void> {
  if (fields.length === 0) return;
  const parts = (yield* runOnPartitions(ctx, { kind: 'sumFields', fields })).flat();
  const total = (index: number) => parts.reduce((sum, part) => sum + part[index]!, 0);
  const means = fields.map((_, i) => total(2 * i) / total(2 * i + 1));
  yield* runOnPartitions(ctx, { kind: 'shiftFields', fields, means });
  const intercepts = viewIntercepts(ctx, v.direction);
  fields.forEach(({ value }, i) => (intercepts[0]! += value * means[i]!));
}
