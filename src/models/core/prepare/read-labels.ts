// Copies the labels of a data set out of its blocks.
import { concatArrays } from '../../../base/concat.ts';
import type { Range } from '../../../base/ranges.ts';
import { readExactLabels } from '../../../data/exact-labels.ts';
import type { Dataset, Samples } from '../../../engine/dataset/dataset.ts';
import { sliceSamples } from '../../../engine/dataset/rows/slice.ts';
import type { Arena } from '../../../engine/memory/arena.ts';

/** The labels of this host's rows: class indices, or regression targets. */
export function readLabels(arena: Arena, data: Dataset): Int32Array | Float32Array {
  if (data.kind === 'ratings') return new Float32Array(0);
  const isNumber = data.kind === 'samples' && data.labels === 'number';
  const blocks = data.blocks.map((block) => {
    const rows = 'rows' in block ? block.rows : block.documents;
    const cells = isNumber ? arena.f32 : arena.i32;
    return cells.subarray(block.target / 4, block.target / 4 + rows);
  });
  return isNumber
    ? concatArrays(blocks as Float32Array[], Float32Array)
    : concatArrays(blocks as Int32Array[], Int32Array);
}

/** Copies the labels of some rows of this host to the address `to`. */
export function copyLabels(
  arena: Arena,
  data: Samples,
  range: Range & { readonly to: number },
): void {
  let { to } = range;
  for (const { target, rows } of sliceSamples(arena, data, range)) {
    arena.copy(to, target, 4 * rows);
    to += 4 * rows;
  }
}

/** Class indices, or numbers. */
export type TrueLabels = Int32Array | Float32Array | Float64Array;

/** The labels of this host's rows for metrics: like `readLabels`, but numbers are as given, in float64. */
export const readTrueLabels = (arena: Arena, data: Dataset): TrueLabels =>
  data.kind === 'samples' && data.labels === 'number'
    ? readExactLabels(arena, data)
    : readLabels(arena, data);
