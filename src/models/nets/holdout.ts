// Separates a worker group's held-out rows from its training rows. A row's position in the file decides, so the same rows are
// held out with and without a shuffle, and when a checkpoint resumes on another number of hosts.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { createRowPermutation } from '../../data/shuffle/permutation.ts';
import type { WorkerContext } from './state.ts';
import { encodeHoldout, isHeldOut } from '../core/holdout/inner-splits.ts';

/**
 * Copies the group's row index: training rows to the front of `to`, and held-out rows to its end, in reverse order.
 * Returns the number of training rows.
 */
export function splitHoldout(
  { ctx, workerGroup }: WorkerContext,
  from: number,
  to: number,
): number {
  const { rows, shuffleSeed } = ctx.data as Samples;
  const { first, last } = workerGroup.rows;
  // A mask is in the order of the shuffled rows.
  if (shuffleSeed === undefined || ctx.options.heldMask !== undefined) {
    const { seed, held } = encodeHoldout(ctx.options, ctx.seed, first);
    return ctx.kernels.net_hold_out(last - first, 0, seed | 0, held, from, to);
  }
  const rule = encodeHoldout(ctx.options, ctx.seed, 0);
  const { findSource } = createRowPermutation(rows, shuffleSeed);
  const { i32 } = ctx.arena;
  let [front, back] = [0, last - first];
  for (let i = 0; i < last - first; i++) {
    const entry = isHeldOut(ctx.arena, rule, findSource(first + i)) ? --back : front++;
    for (let word = 0; word < 4; word++) {
      i32[to / 4 + 4 * entry + word] = i32[from / 4 + 4 * i + word]!;
    }
  }
  return front;
}
