// Finds the distinct ids of a long list by a bitmap, which takes a quarter of a byte for each possible id.
import { align } from '../memory/address.ts';
import { allocateCleared, type Arena } from '../memory/arena.ts';
import type { Kernels } from '../memory/signatures.ts';

/**
 * Returns a function for `count` ids (i32) below `limit`, at `at`. It writes the distinct ones to `out` in ascending order,
 * replaces each id with its position there, and returns their number.
 */
export function createIdLocalizer(
  { arena, kernels }: { readonly arena: Arena; readonly kernels: Kernels },
  limit: number,
) {
  const lines = align(Math.ceil(limit / 256), 16);
  const [cells, used] = [allocateCleared(arena, 64 * lines), allocateCleared(arena, lines)];
  return (count: number, at: number, out: number): number =>
    kernels.batch_localize(count, lines, at, cells, used, out);
}
