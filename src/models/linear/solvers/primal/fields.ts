// Finds the one-hot fields of sparse rows, by position. The k-th entries of all rows, counted from the start or from the
// end, are a field if they have one value, and no entry at another position lies in their range of columns.
import type { Range } from '../../../../base/ranges.ts';
import { rangeItems } from '../../../core/parallel/phases.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { solver, type Driver } from './layout.ts';
import type { Field } from './state.ts';
import { countBounds } from '../../../../engine/memory/bindings/primal/fields.ts';

/** Rows with more entries have no fields. */
const maxEntries = 256;
/** Number of minima, and of maxima, in the bounds. The last is the length of a row. */
const half = countBounds(maxEntries);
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

/** The bounds of the entries of a worker's rows; none if these have no fields. */
const boundEntries = solver.workerTask('bounds', {}, (ctx, partitions) => {
  const bounds = ctx
    .array('i32', 2 * half)
    .fill(2 ** 31 - 1, 0, half)
    .fill(-(2 ** 31), half);
  let hasFields: boolean | undefined;
  for (const index of rangeItems(partitions)) {
    ctx.partition(index).scan(({ count, directory }) => {
      if (hasFields === false) return;
      const fits = ctx.kernels.fields_bound(count, maxEntries, directory, bounds.byteOffset) > 0;
      // More rows never add a field, so the first chunk can rule them out.
      hasFields = fits && (hasFields ?? listFields(bounds).length > 0);
    });
    if (hasFields === false) return [];
  }
  return Array.from(bounds);
});

export function* findFields(ctx: Driver): TaskSteps<readonly Field[]> {
  const { fitIntercept, l1Ratio, loss } = ctx.options;
  // A shift would destroy the zeros of the L1 penalty, and Crammer–Singer damps its intercepts.
  if (ctx.data.storage !== 'csr' || !fitIntercept || l1Ratio > 0 || loss.kind === 'crammer-singer')
    return [];
  const all = yield* boundEntries(ctx);
  if (all.some(({ length }) => length === 0)) return [];
  const merge = (i: number) => (i < half ? Math.min : Math.max)(...all.map((bounds) => bounds[i]!));
  return listFields(Int32Array.from({ length: 2 * half }, (_, i) => merge(i)));
}
