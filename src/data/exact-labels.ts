// Numeric labels in float64. Kernels read labels as f32 (`SampleBlock.target`); loaders also keep them as given
// (`SampleBlock.exact`). Metrics use these, and a training subtracts the labels' offset from them before it rounds.
import type { Arena } from '../engine/memory/arena.ts';
import type { SampleBlock, Samples } from '../engine/dataset/dataset.ts';
import { sumBy } from '../base/lists.ts';

/** The numeric labels of a block, without a copy. */
export function viewLabels(
  { f32, f64 }: Arena,
  { rows, target, exact }: Pick<SampleBlock, 'rows' | 'target' | 'exact'>,
): Float32Array | Float64Array {
  if (exact === undefined) return f32.subarray(target / 4, target / 4 + rows);
  return f64.subarray(exact / 8, exact / 8 + rows);
}

/** A copy of the numeric labels of this host's rows. */
export function readExactLabels(arena: Arena, { blocks }: Pick<Samples, 'blocks'>): Float64Array {
  const labels = new Float64Array(sumBy(blocks, ({ rows }) => rows));
  let row = 0;
  for (const block of blocks) {
    labels.set(viewLabels(arena, block), row);
    row += block.rows;
  }
  return labels;
}

/** Copies labels into the arena as f64, and returns their address. */
export function allocateExactLabels(arena: Arena, labels: ArrayLike<number>): number {
  const address = arena.allocate(labels.length * 8 + 16);
  arena.f64.set(labels, address / 8);
  return address;
}
