// Stores the arrays that a worker builds from the ratings and reads in each pass. They are kept in memory. If the
// ratings are spilled to a file and memory is short, the arrays are appended to that file instead.
//
//   file   │ ratings │ arrays │ arrays │ …        each group of arrays begins at a multiple of 64 bytes
//   make   allocate ─▶ fill it ─▶ commit           pass   open ─▶ use, until another group is opened
import { assert } from '../../../base/assert.ts';
import type { RatingFile, Ratings } from '../../../engine/dataset/dataset.ts';
import { createBufferPool, type PooledBuffer } from '../../../engine/dataset/rows/buffer-pool.ts';
import { withSpill, type SpillIo } from '#node/engine/dataset/spill/file';
import { align } from '../../../engine/memory/address.ts';
import type { Context } from '../../../engine/program/program.ts';
import { i32 } from '../../core/solver/buffers.ts';
import type { WithBuffers } from '../../core/solver/typed-program.ts';

/** File positions are counted in units of this size, so that 32 bits can address 256 GiB. */
const unitBytes = 64;

/** Position of a group of arrays in the file. `unit` 0 means that the group is in memory. */
export type StoreLocation = { readonly unit: number; readonly bytes: number };

/** Arrays that form a group, which is read at once. */
type ArrayGroup = readonly { readonly at: number; readonly bytes: number }[];
type StoredGroup = StoreLocation & {
  /** Offsets of the arrays from the address that `open` returns. */
  readonly offsets: readonly number[];
};

export type ArrayStore = {
  /** Allocates memory for an array that is about to be built. */
  allocate(bytes: number): number;
  /** Stores groups of finished arrays, and frees the memory that `allocate` has allocated. */
  commit(groups: readonly ArrayGroup[]): readonly StoredGroup[];
  /** Reserves space in the file for other data, and returns its offset. */
  reserve(bytes: number): number;
  /** Brings a group into memory, and returns its address, which is valid until the next call. */
  open(location: StoreLocation): number;
  /** Writes the opened group back to the file, from offset `from` to the group's end. */
  save(location: StoreLocation, from: number): void;
};

/** Two counters, in multiples of `unitBytes`: the end of this host's file, and memory left for arrays. */
export const storeBuffers = { storeEnds: i32(2) };
const [fileEnd, unitsLeft] = [0, 1];

type StoreContext = Pick<Context<unknown>, 'arena'> & WithBuffers<typeof storeBuffers>;

/** Creates the store of a worker. All workers must have created theirs before any builds an array. */
export const createArrayStore = (ctx: StoreContext, { spill }: Ratings): ArrayStore =>
  spill === undefined ? createMemoryStore(ctx) : createFileStore(ctx, spill);

const createMemoryStore = ({ arena }: StoreContext): ArrayStore => ({
  allocate: (bytes) => arena.allocate(bytes),
  commit: (groups) =>
    groups.map((arrays) => ({ unit: 0, bytes: 0, offsets: arrays.map(({ at }) => at) })),
  reserve: () => 0,
  open: () => 0,
  save: () => undefined,
});

function createFileStore({ arena, buffers }: StoreContext, spill: RatingFile): ArrayStore {
  const counters = buffers.storeEnds;
  Atomics.store(counters, fileEnd, Math.max(1, Math.ceil(spill.bytes / unitBytes)));
  Atomics.store(counters, unitsLeft, Math.floor(spill.arrayBytes / unitBytes));
  const pool = createBufferPool({ arena });
  let allocated: PooledBuffer[] = [];
  let opened: (PooledBuffer & StoreLocation) | undefined;
  const reserveUnits = (units: number) => Atomics.add(counters, fileEnd, units) >>> 0;
  const copyToMemory = (arrays: ArrayGroup): StoredGroup => {
    const offsets = arrays.map(({ at, bytes }) => {
      const address = arena.allocate(bytes + 16);
      arena.copy(address, at, bytes);
      return address;
    });
    return { unit: 0, bytes: 0, offsets };
  };
  const storeGroup = (file: SpillIo) => (arrays: ArrayGroup) => {
    const bytes = arrays.reduce((sum, array) => sum + align(array.bytes, 16), 0);
    const units = Math.ceil(bytes / unitBytes);
    if (Atomics.sub(counters, unitsLeft, units) >= units) return copyToMemory(arrays);
    Atomics.add(counters, unitsLeft, units);
    const unit = reserveUnits(units);
    const offsets: number[] = [];
    let end = 0;
    for (const array of arrays) {
      const offset = align(end, 16);
      file.write({ fileOffset: unit * unitBytes + offset, address: array.at, bytes: array.bytes });
      offsets.push(offset);
      // The padding before an empty array is never written, so it must not be read back.
      if (array.bytes > 0) end = offset + array.bytes;
    }
    return { unit, bytes: end, offsets };
  };
  return {
    allocate(bytes) {
      const buffer = pool.acquire(bytes);
      allocated.push(buffer);
      return buffer.at;
    },
    commit(groups) {
      const stored = withSpill(arena, { spill, mode: 'write' }, (file) =>
        groups.map(storeGroup(file)),
      );
      allocated.forEach((buffer) => pool.release(buffer));
      allocated = [];
      return stored;
    },
    reserve: (bytes) => reserveUnits(Math.ceil(bytes / unitBytes)) * unitBytes,
    open({ unit, bytes }) {
      if (unit === 0) return 0;
      if (opened !== undefined) pool.release(opened);
      const buffer = pool.acquire(bytes);
      opened = { ...buffer, unit };
      withSpill(arena, { spill, mode: 'read' }, (file) =>
        file.read({ fileOffset: unit * unitBytes, address: buffer.at, bytes }),
      );
      return buffer.at;
    },
    save({ unit, bytes }, from) {
      if (unit === 0) return;
      assert(opened?.unit === unit, 'the arrays are open');
      const address = opened.at + from;
      withSpill(arena, { spill, mode: 'write' }, (file) =>
        file.write({ fileOffset: unit * unitBytes + from, address, bytes: bytes - from }),
      );
    },
  };
}
