// Frees the values of a caller's sparse matrix if they are all 1 (engine/dataset/shared-ones.ts). Its one block is cut
// into short ones, so that a short run of ones serves them all.
import { maxBy, upTo } from '../../../base/lists.ts';
import { splitRange } from '../../../base/ranges.ts';
import { forEachRange, STEP_NUMBERS, type Steps } from '../../../base/steps.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { KernelContext } from '../../../engine/dataset/rows/row-index.ts';
import { sliceSamples } from '../../../engine/dataset/rows/slice.ts';
import {
  areOnes,
  borrowOnes,
  createOnesPool,
  pointToOnes,
} from '../../../engine/dataset/shared-ones.ts';
import { copyLabels, type MatrixPlan } from './matrix-copy.ts';

/** True if the values of `data`, the result of `copyMatrixToArena`, need not be stored. */
export function* canShareOnes(
  { kernels }: KernelContext,
  { storage, blocks }: Samples,
  { sharesOnes = false }: MatrixPlan,
): Steps<boolean> {
  const { value, nonzeros } = blocks[0]!;
  let canShare = sharesOnes && storage === 'csr';
  yield* forEachRange(canShare ? nonzeros : 0, 1, (first, last) => {
    canShare &&= areOnes(kernels, value + 4 * first, last - first);
  });
  return canShare;
}

/** `data` must be the newest result of `copyMatrixToArena`. */
export function* shareMatrixOnes(
  host: KernelContext,
  data: Samples,
  plan: MatrixPlan,
): Steps<Samples> {
  const { arena } = host;
  const count = Math.min(data.rows, Math.ceil(data.nonzeros / STEP_NUMBERS));
  if (count < 2 || !(yield* canShareOnes(host, data, plan))) return data;
  let block = data.blocks[0]!;
  const starts = arena.i32.slice(block.rowStart / 4, block.rowStart / 4 + data.rows + 1);
  arena.release(block.value);
  // The labels and row offsets of a staged matrix lay behind its values.
  if (block.rowStart > block.value) {
    const rowStart = arena.allocate(starts.byteLength);
    arena.i32.set(starts, rowStart / 4);
    block = { ...block, rowStart, ...(yield* copyLabels(arena, plan.targets)) };
  }
  const ranges = upTo(count).map((i) => splitRange(data.rows, count, i));
  const slices = ranges.flatMap((range) =>
    sliceSamples(arena, { ...data, blocks: [block] }, range),
  );
  const run = borrowOnes(
    arena,
    createOnesPool(arena),
    maxBy(slices, ({ nonzeros }) => nonzeros),
  );
  // The offsets of a slice count from the first entry of the matrix.
  const blocks = slices.map((slice, i) => ({
    ...slice,
    ...pointToOnes(run - 4 * starts[ranges[i]!.first]!),
  }));
  return { ...data, blocks };
}
