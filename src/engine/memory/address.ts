// Addresses in the shared memory: bytes from its start, up to 4 GiB. All arithmetic on addresses is here, except
// adding an offset.
//
// Read as an i32, an address above 2 GiB is negative, and so is the result of `& ~15`, `| 0` or `>>` on it. Kernels
// accept such an address, but an array index computed from it is wrong.
import { assert } from '../../base/assert.ts';

/** An arena's views of the shared memory. */
type Views = { readonly i32: Int32Array; readonly u32: Uint32Array };

/** Rounds a size or an address up to a multiple of `step`. */
export function align(bytes: number, step: number): number {
  return Math.ceil(bytes / step) * step;
}

function requireWord(word: number | undefined): number {
  assert(word !== undefined, 'an address is a place of the memory');
  return word;
}

/** Reads the address that a plan or a kernel has written at `at`. */
export const readAddress = ({ u32 }: Pick<Views, 'u32'>, at: number): number =>
  requireWord(u32[at / 4]);

/** Reads the i32 at `at`: a count, or an offset. */
export const readInteger = ({ i32 }: Pick<Views, 'i32'>, at: number): number =>
  requireWord(i32[at / 4]);

export function writeAddress({ u32 }: Pick<Views, 'u32'>, at: number, address: number): void {
  requireWord(u32[at / 4]);
  u32[at / 4] = address;
}
