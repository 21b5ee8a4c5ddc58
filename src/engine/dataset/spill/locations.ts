// A location points to the values of samples, ratings or documents. Below 4 GiB it is an address in shared memory; above,
// an offset into the spill file. Row offsets, weights and 32-bit labels always stay in memory.
//
//   0             4 GiB
//   │ memory      │ file …
import { assert } from '../../../base/assert.ts';
import { limits } from '../../../base/limits.ts';

/** The spill file of a load whose values do not fit into memory. */
export type SpillFile = {
  readonly path: string;
  /** Descriptor shared by all threads of the process, since the file may be unlinked. */
  readonly descriptor?: number;
  /** Share of the chunks that stay in memory anyway, spread evenly over the data. */
  readonly kept?: number;
  /** Memory budget, in bytes, for operations on the whole data set during loading. */
  readonly budgetBytes?: number;
  /** Memory budget, in bytes, for the arrays that a model builds from ratings. The rest go into the file. */
  readonly arrayBytes?: number;
  /** One i64: the number of bytes allocated so far. */
  readonly end: SharedArrayBuffer;
};

/** True if this chunk stays in memory. Selects an evenly spread `share` of the chunks. */
export const staysResident = (chunk: number, share: number): boolean =>
  Math.floor((chunk + 1) * share) > Math.floor(chunk * share);

export const isInFile = (location: number): boolean => location >= limits.memoryBytes;

export const toFileLocation = (fileOffset: number): number => limits.memoryBytes + fileOffset;

export function toFileOffset(location: number): number {
  assert(isInFile(location), 'the numbers lie in the file');
  return location - limits.memoryBytes;
}

/** Reserves space at the end of the file; returns its first byte. */
export function reserveFileBytes({ end }: Pick<SpillFile, 'end'>, bytes: number): number {
  return Number(Atomics.add(new BigInt64Array(end), 0, BigInt(bytes)));
}

/** Frees the whole file for reuse, discarding its contents. */
export function resetSpillFile({ end }: Pick<SpillFile, 'end'>): void {
  Atomics.store(new BigInt64Array(end), 0, 0n);
}

/** Reserves space in the file, and returns it as a location: the offset plus the size of the memory. */
export const reserveFileLocation = (file: SpillFile, bytes: number): number =>
  toFileLocation(reserveFileBytes(file, bytes));
