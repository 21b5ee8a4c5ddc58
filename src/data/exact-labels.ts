// Numeric labels in float64. Kernels read labels as f32 (`SampleBlock.target`); loaders also keep them as given
// (`SampleBlock.exact`). Metrics use these, and a training subtracts the labels' offset from them before it rounds.
// They are seldom read, so those of spilled rows are in the spill file.
import { withSpill } from '#node/engine/dataset/spill/file';
import type { Arena } from '../engine/memory/arena.ts';
import type { SampleBlock, Samples } from '../engine/dataset/dataset.ts';
import { isInFile, toFileOffset } from '../engine/dataset/spill/locations.ts';
import { assert } from '../base/assert.ts';
import { sumBy } from '../base/lists.ts';

type LabelSource = Pick<Samples, 'spill'>;

/** Reads `labels` from the location `at` of the spill file, or writes them there. */
export function transferSpilledLabels(
  { spill }: LabelSource,
  labels: Float32Array | Float64Array,
  { at, mode }: { readonly at: number; readonly mode: 'read' | 'write' },
): void {
  assert(spill !== undefined, 'spilled labels have a file');
  const u8 = new Uint8Array(labels.buffer, labels.byteOffset, labels.byteLength);
  withSpill({ u8 }, { spill, mode }, (file) =>
    file[mode]({ fileOffset: toFileOffset(at), address: 0, bytes: u8.length }),
  );
}

/** The numeric labels of a block of `data`. They are copied only if they are spilled. */
export function readBlockLabels(
  { f32, f64 }: Arena,
  data: LabelSource,
  { rows, target, exact }: Pick<SampleBlock, 'rows' | 'target' | 'exact'>,
): Float32Array | Float64Array {
  if (exact === undefined) return f32.subarray(target / 4, target / 4 + rows);
  if (!isInFile(exact)) return f64.subarray(exact / 8, exact / 8 + rows);
  const labels = new Float64Array(rows);
  transferSpilledLabels(data, labels, { at: exact, mode: 'read' });
  return labels;
}

/** A copy of the numeric labels of this host's rows. */
export function readExactLabels(
  arena: Arena,
  data: Pick<Samples, 'blocks' | 'spill'>,
): Float64Array {
  const labels = new Float64Array(sumBy(data.blocks, ({ rows }) => rows));
  let row = 0;
  for (const block of data.blocks) {
    labels.set(readBlockLabels(arena, data, block), row);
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
