// Estimates a row's Shapley values from predictions alone (Štrumbelj and Kononenko 2014). A path turns a row of a sample
// into the explained row, one field at a time in a random order. Each step's change of the score counts for its field.
import { limits } from '../../base/limits.ts';
import { upTo } from '../../base/lists.ts';
import { createPrng } from '../../base/prng.ts';
import { splitRange } from '../../base/ranges.ts';
import type { Contributions } from './explanation.ts';
import { orderByColumn, type Field } from './fields.ts';

/** `from`: the index of a row of the sample. `order`: indices of fields. */
type Path = { readonly from: number; readonly order: readonly number[] };

/** The size of the sample with which a model is explained. */
export const countSampleRows = (features: number): number =>
  Math.min(limits.explainedRowsMax, Math.floor(limits.explainedCellsMax / features));

/** `count` of `rows` rows, ascending: one from each equal part. */
export function spreadRows(rows: number, count: number): number[] {
  // Fixed steps through a periodic file would meet only some of its rows.
  const { below } = createPrng(rows);
  return upTo(count).map((part) => {
    const { first, last } = splitRange(rows, count, part);
    return first + below(last - first);
  });
}

/** The paths do not depend on the order of `fields`. */
export function drawPaths(fields: readonly Field[], sampleRows: number): readonly Path[] {
  const prng = createPrng(1, 7);
  const pairs = Math.min(100, Math.floor(limits.explainedRowsMax / (fields.length + 1)));
  const byColumn = orderByColumn(fields);
  return upTo(Math.max(1, pairs)).flatMap(() => {
    const from = prng.below(sampleRows);
    const keyed = byColumn.map((field) => ({ field, key: prng.uniform() }));
    const order = keyed.sort((a, b) => a.key - b.key).map(({ field }) => field);
    // Antithetic sampling: each order is also walked backwards.
    return [
      { from, order },
      { from, order: order.toReversed() },
    ];
  });
}

/** Yields the rows of all paths in turn. Each is valid until the next. */
export function* walkPaths(
  paths: readonly Path[],
  fields: readonly Field[],
  { row, getSampleRow }: { readonly row: Float32Array; getSampleRow(index: number): Float32Array },
): Generator<Float32Array, void> {
  for (const { from, order } of paths) {
    const cells = getSampleRow(from).slice();
    yield cells;
    for (const field of order) {
      for (const column of fields[field]!.columns) cells[column] = row[column]!;
      yield cells;
    }
  }
}

/** `scores`: those of the rows of `walkPaths`. */
export function averagePaths(paths: readonly Path[], scores: ArrayLike<number>): Contributions {
  const adds = paths[0]!.order.map(() => 0);
  let mean = 0;
  paths.forEach(({ order }, path) => {
    const at = path * (order.length + 1);
    mean += scores[at]! / paths.length;
    order.forEach((field, i) => {
      adds[field]! += (scores[at + i + 1]! - scores[at + i]!) / paths.length;
    });
  });
  return { mean, adds };
}
