// The row index of samples (assembly/data.ts): 16 bytes per row, through which kernels access any storage type.
import { assert } from '../../../base/assert.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Arena } from '../../memory/arena.ts';
import { STORAGE_CSR, STORAGE_F32, STORAGE_U8 } from '../../memory/bindings/data.ts';
import type { Kernels } from '../../memory/signatures.ts';
import type { SampleBlock, Samples, Storage } from '../dataset.ts';
import { sliceSamples } from './slice.ts';

/** The code by which kernels identify each storage type. */
export const storageCode: Readonly<Record<Storage, number>> = {
  u8: STORAGE_U8,
  f32: STORAGE_F32,
  csr: STORAGE_CSR,
};

/** Address of the weights (f64) of this host's rows from `row` on; 0 if the rows are unweighted. */
export function weightsAddress({ weights, first }: Samples, row: number): number {
  return weights === undefined ? 0 : weights.at + (row - first) * 8;
}

export type KernelContext = { readonly arena: Arena; readonly kernels: Kernels };

/** `count` entries of 16 bytes at `at`. */
export type RowIndex = { readonly at: number; readonly count: number };

/** Writes the entries of all rows of some blocks to `at`. Returns their end. */
export function indexBlocks(
  kernels: Kernels,
  { storage, stride }: Pick<Samples, 'stride' | 'storage'>,
  blocks: readonly SampleBlock[],
  at: number,
): number {
  const strideBytes = stride * (storage === 'u8' ? 1 : 4);
  return blocks.reduce((out, { rows, rowStart, index, value, x, target }) => {
    if (storage === 'csr') kernels.directory_csr(rows, rowStart, index, value, target, out);
    else kernels.directory_dense(rows, strideBytes, x, target, out);
    return out + rows * 16;
  }, at);
}

/** Writes the entries of rows [first, last) to `at`. The rows lie on this host. */
export function writeRowIndex(
  { arena, kernels }: KernelContext,
  data: Pick<Samples, 'blocks' | 'first' | 'stride' | 'storage'>,
  range: Range,
  at: number,
): RowIndex {
  const count = range.last - range.first;
  const end = indexBlocks(kernels, data, sliceSamples(arena, data, range), at);
  assert(end === at + count * 16, 'the rows lie on this host');
  return { at, count };
}
