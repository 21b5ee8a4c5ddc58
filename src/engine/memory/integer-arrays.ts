// Allocates and fills i32 arrays in the arena, for kernels.
import type { Arena } from './arena.ts';

/** Copies numbers into the arena as i32; returns their offset. */
export function allocateIntegers(arena: Arena, numbers: ArrayLike<number>): number {
  const at = arena.allocate(numbers.length * 4);
  arena.i32.set(numbers, at / 4);
  return at;
}

/** Allocates `count` i32, fills them with `value`, and returns their offset. */
export function allocateFilled(arena: Arena, count: number, value: number): number {
  const at = arena.allocate(count * 4);
  arena.i32.fill(value, at / 4, at / 4 + count);
  return at;
}
