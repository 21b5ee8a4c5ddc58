// Buffers with a part for each partition, which workers of logistic and mlr write and the scheduler reads. In `sums` a
// part is a record of f64 cells.
import type { Context } from '../../../engine/program/program.ts';

export const sumsRecordBytes = 128;

/** Clears a partition's part of a buffer, `bytes` long; returns its address. */
export function clearPart(
  { arena, buffer }: Pick<Context<unknown>, 'arena' | 'buffer'>,
  name: string,
  partition: number,
  bytes: number,
): number {
  const at = buffer(name) + partition * bytes;
  arena.wipe(at, bytes);
  return at;
}

/** Cell `index` of all partitions. */
const readCells = (
  { arena, buffer, partitions }: Pick<Context<unknown>, 'arena' | 'buffer' | 'partitions'>,
  index: number,
): readonly number[] =>
  Array.from(
    { length: partitions },
    (_, p) => arena.f64[(buffer('sums') + p * sumsRecordBytes) / 8 + index] ?? 0,
  );

export const maxCell = (ctx: Parameters<typeof readCells>[0], index: number): number =>
  Math.max(...readCells(ctx, index));

/** Adds up cell `index` over the partitions, in order; their records stay unchanged. */
export const sumCell = (ctx: Parameters<typeof readCells>[0], index: number): number =>
  readCells(ctx, index).reduce((sum, value) => sum + value, 0);
