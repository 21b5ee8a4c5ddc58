// Level-1 BLAS on typed arrays in the host's shared memory.
import { assert } from '../../../base/assert.ts';
import type { TypedArray } from './buffers.ts';
import type { Context } from '../../../engine/program/program.ts';

export type VectorContext = Pick<Context<unknown>, 'arena' | 'kernels'>;

function matchLengths(x: TypedArray, y: TypedArray): number {
  assert(x.length === y.length, 'vectors have the same length');
  return x.length;
}

export const dot = ({ kernels }: VectorContext, x: Float64Array, y: Float64Array): number =>
  kernels.f64_dot(matchLengths(x, y), x.byteOffset, y.byteOffset);

/** y ← y + a x */
export function axpy(ctx: VectorContext, a: number, x: Float64Array, y: Float64Array): void {
  ctx.kernels.f64_axpy(matchLengths(x, y), a, x.byteOffset, y.byteOffset);
}

export function copy<T extends TypedArray>(ctx: VectorContext, from: T, to: NoInfer<T>): void {
  ctx.arena.copy(to.byteOffset, from.byteOffset, matchLengths(from, to) * to.BYTES_PER_ELEMENT);
}

export function clear<T extends TypedArray>({ arena }: VectorContext, x: T): T {
  arena.wipe(x.byteOffset, x.byteLength);
  return x;
}
