// Reusable memory for the arrays that a reader decodes from one chunk of rows. Allocating a new typed array for each
// page costs more than decoding it: the memory must be mapped, cleared and collected.
import { limits } from '../../base/limits.ts';

export type ArrayType<T> = {
  readonly BYTES_PER_ELEMENT: number;
  new (buffer: ArrayBuffer, at: number, length: number): T;
};

/** Returns an array with arbitrary contents. */
export type AllocateArray = <T>(Type: ArrayType<T>, length: number) => T;

export const allocateNewArray: AllocateArray = (Type, length) =>
  new Type(new ArrayBuffer(length * Type.BYTES_PER_ELEMENT), 0, length);

/** The buffer of this thread while no reader has it. It is collected once loading has ended. */
let idle: WeakRef<ArrayBuffer> | undefined;

/** Borrows the thread's buffer. Its arrays are valid until `release`. Those that do not fit are allocated as usual. */
export function borrowBuffer(): { readonly allocate: AllocateArray; release(): void } {
  const buffer = idle?.deref() ?? new ArrayBuffer(limits.decodingBufferBytes);
  idle = undefined;
  let used = 0;
  return {
    allocate(Type, length) {
      const bytes = Math.ceil((length * Type.BYTES_PER_ELEMENT) / 8) * 8;
      if (used + bytes > buffer.byteLength) return allocateNewArray(Type, length);
      const array = new Type(buffer, used, length);
      used += bytes;
      return array;
    },
    release() {
      idle = new WeakRef(buffer);
    },
  };
}
