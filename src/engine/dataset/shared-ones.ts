// Sparse blocks whose values are all 1 do not store them: their `value` points to a run of ones, which the blocks of a
// load share, and which is freed with them. Readers and kernels see no difference. Moving entries within a block is
// harmless too, but code that changes values in place must copy such a block instead.
//
// Every source of blocks follows one rule: if `areOnes`, it takes `borrowOnes` in place of its values.
import { sumBy } from '../../base/lists.ts';
import { allocateCleared, type Arena } from '../memory/arena.ts';
import type { Kernels } from '../memory/signatures.ts';
import type { SampleBlock, Samples } from './dataset.ts';

/** The f32 1, as an i32. */
export const ONE_BITS = 0x3f800000;

/** True if the `count` f32 at the address `at` are all 1. */
export function areOnes(kernels: Pick<Kernels, 'i32_count'>, at: number, count: number): boolean {
  const test = (n: number) => kernels.i32_count(n, ONE_BITS, at) === n;
  // The first value rules out most other data.
  return test(Math.min(1, count)) && test(count);
}

/** The address of a cell that threads share. It points to the newest run of ones, which follows its length. */
export type OnesPool = number;

const HEADER_BYTES = 16;

export const createOnesPool = (arena: Arena): OnesPool => allocateCleared(arena, 4);

/** The address of at least `count` ones. Threads that find the run too short may each allocate one. */
export function borrowOnes(arena: Arena, pool: OnesPool, count: number): number {
  const run = Atomics.load(arena.i32, pool / 4) >>> 0;
  if (run !== 0 && arena.i32[(run - HEADER_BYTES) / 4]! >= count) return run;
  // The blocks of a load are about equally long.
  const length = count + (count >> 2);
  const at = arena.allocate(HEADER_BYTES + 4 * length) + HEADER_BYTES;
  arena.i32[(at - HEADER_BYTES) / 4] = length;
  arena.f32.fill(1, at / 4, at / 4 + length);
  Atomics.store(arena.i32, pool / 4, at);
  return at;
}

/** The fields of a block whose values are the run at `at`. */
export const pointToOnes = (at: number) => ({ value: at, ones: at });

export const hasSharedOnes = ({ value, ones }: SampleBlock): boolean => value === ones;

/** Entries of this host that have no value of their own. */
export const countSharedOnes = ({ blocks }: Pick<Samples, 'blocks'>): number =>
  sumBy(blocks.filter(hasSharedOnes), ({ nonzeros }) => nonzeros);
