// Instantiates the WebAssembly decoders (assembly/pages) over a private memory, for Parquet pages and Zstandard files.
import { pagesModule } from '../tables/parquet-packages.ts';

export type Decoders = Record<
  | 'beginHash'
  | 'beginZstdFrame'
  | 'decodeHybrid'
  | 'decodeZstdBlock'
  | 'findZeros'
  | 'finishHash'
  | 'gatherNumbers'
  | 'numberValues'
  | 'unpackSnappy'
  | 'updateHash',
  (...args: number[]) => number
>;

/** The memory below this address belongs to the decoders. */
export const WORK_AREA_BYTES = 2 ** 20;
const PAGE_BYTES = 2 ** 16;

/** Decoders may write 32 bytes beyond an array. */
export const padArray = (bytes: number): number => Math.ceil(bytes / 16) * 16 + 32;

let compiled: WebAssembly.Module | undefined;

export function instantiateDecoders() {
  // Unlike other memory, shared memory keeps its arrays valid when it grows.
  const memory = new WebAssembly.Memory({
    initial: (2 * WORK_AREA_BYTES) / PAGE_BYTES,
    maximum: 2 ** 16,
    shared: true,
  }) as WebAssembly.Memory & { grow(pages: number): number };
  compiled ??= new WebAssembly.Module(pagesModule);
  return {
    decoders: new WebAssembly.Instance(compiled, { env: { memory } }).exports as Decoders,
    /** A view of the memory, which grows to hold it. */
    view: (at: number, bytes: number): Uint8Array => {
      const lacking = at + padArray(bytes) - memory.buffer.byteLength;
      if (lacking > 0) memory.grow(Math.ceil(lacking / PAGE_BYTES));
      return new Uint8Array(memory.buffer, at, bytes);
    },
  };
}
