// Sparse blocks whose values are all 1 do not store them: their `value` points to one run of ones, which all blocks of a
// load share, and which is freed with them. Readers and kernels see no difference. Moving entries within a block is
// harmless too, but code that changes values in place must copy such a block instead.
import { sumBy } from '../../base/lists.ts';
import type { Arena } from '../memory/arena.ts';
import type { SampleBlock, Samples } from './dataset.ts';

/** `count` f32 at the address `at`. */
export type Ones = { readonly at: number; readonly count: number };

export function allocateOnes(arena: Arena, count: number): Ones {
  const at = arena.allocate(4 * count);
  arena.f32.fill(1, at / 4, at / 4 + count);
  return { at, count };
}

/** The fields of a block whose values are the run at `at`. */
export const pointToOnes = (at: number) => ({ value: at, ones: at });

export const hasSharedOnes = ({ value, ones }: SampleBlock): boolean => value === ones;

/** Entries of this host that have no value of their own. */
export const countSharedOnes = ({ blocks }: Pick<Samples, 'blocks'>): number =>
  sumBy(blocks.filter(hasSharedOnes), ({ nonzeros }) => nonzeros);
