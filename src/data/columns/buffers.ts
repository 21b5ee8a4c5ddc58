// Allocation of the arrays of typed columns. A reader may pass an allocator that reuses its memory.

export type ArrayType<T> = {
  readonly BYTES_PER_ELEMENT: number;
  new (buffer: ArrayBuffer, at: number, length: number): T;
};

/** Returns an array with arbitrary contents. */
export type AllocateArray = <T>(Type: ArrayType<T>, length: number) => T;

export const allocateNewArray: AllocateArray = (Type, length) =>
  new Type(new ArrayBuffer(length * Type.BYTES_PER_ELEMENT), 0, length);
