// Stores the arrays that a worker builds from the ratings and reads in each pass. They are kept in memory. If the
// ratings are spilled to a file and memory is short, the arrays are appended to that file instead.
//
//   file   │ ratings │ arrays │ arrays │ …        each group of arrays begins at a multiple of 64 bytes
//   make   take room ─▶ fill it ─▶ keep           pass   open ─▶ use, until another group is opened
import { assert } from '../../../base/assert.ts';
import type { RatingFile, Ratings } from '../../../engine/dataset/dataset.ts';
import { openRooms, type Room } from '../../../engine/dataset/rows/rooms.ts';
import { withSpill, type OpenSpill } from '../../../engine/dataset/spill/file.ts';
import { align } from '../../../engine/memory/address.ts';
import type { Context } from '../../../engine/program/program.ts';

/** File positions are counted in units of this size, so that 32 bits can address 256 GiB. */
const unitBytes = 64;

/** Position of a group of arrays in the file. `unit` 0 means that the group is in memory. */
export type Place = { readonly unit: number; readonly bytes: number };

/** Arrays that form a group, which is read at once. */
type Made = readonly { readonly at: number; readonly bytes: number }[];
type Kept = Place & {
  /** Offsets of the arrays from the address that `open` returns. */
  readonly offsets: readonly number[];
};

export type ArrayStore = {
  /** Allocates memory for an array that is about to be made. */
  take(bytes: number): number;
  /** Stores groups of finished arrays, and frees the memory that `take` has allocated. */
  keep(groups: readonly Made[]): readonly Kept[];
  /** Brings a group into memory, and returns its address, which is valid until the next call. */
  open(place: Place): number;
  /** Writes the opened group back to the file, from offset `from` to the group's end. */
  save(place: Place, from: number): void;
};

type Tools = Pick<Context<unknown>, 'arena' | 'buffer'>;

/** A buffer with two counters, in multiples of `unitBytes`: the end of this host's file, and memory left for arrays. */
export const storeEnds = { name: 'storeEnds', bytes: 8 };

/** Opens the store of a worker. All workers must have opened theirs before any makes an array. */
export const openArrayStore = (tools: Tools, { spill }: Ratings): ArrayStore =>
  spill === undefined ? inMemory(tools) : inFile(tools, spill);

const inMemory = ({ arena }: Tools): ArrayStore => ({
  take: (bytes) => arena.allocate(bytes),
  keep: (groups) =>
    groups.map((arrays) => ({ unit: 0, bytes: 0, offsets: arrays.map(({ at }) => at) })),
  open: () => 0,
  save: () => undefined,
});

function inFile({ arena, buffer }: Tools, spill: RatingFile): ArrayStore {
  const fileEnd = buffer(storeEnds.name) / 4;
  const unitsLeft = fileEnd + 1;
  Atomics.store(arena.i32, fileEnd, Math.max(1, Math.ceil(spill.bytes / unitBytes)));
  Atomics.store(arena.i32, unitsLeft, Math.floor(spill.arrayBytes / unitBytes));
  const rooms = openRooms({ arena });
  let taken: Room[] = [];
  let opened: (Room & Place) | undefined;
  const copied = (arrays: Made): Kept => {
    const offsets = arrays.map(({ at, bytes }) => {
      const own = arena.allocate(bytes + 16);
      arena.copy(own, at, bytes);
      return own;
    });
    return { unit: 0, bytes: 0, offsets };
  };
  const store = (file: OpenSpill) => (arrays: Made) => {
    const bytes = arrays.reduce((sum, array) => sum + align(array.bytes, 16), 0);
    const units = Math.ceil(bytes / unitBytes);
    if (Atomics.sub(arena.i32, unitsLeft, units) >= units) return copied(arrays);
    Atomics.add(arena.i32, unitsLeft, units);
    const unit = Atomics.add(arena.i32, fileEnd, units) >>> 0;
    const offsets: number[] = [];
    let end = 0;
    for (const array of arrays) {
      const offset = align(end, 16);
      file.write({ at: unit * unitBytes + offset, address: array.at, bytes: array.bytes });
      offsets.push(offset);
      // The padding before an empty array is never written, so it must not be read back.
      if (array.bytes > 0) end = offset + array.bytes;
    }
    return { unit, bytes: end, offsets };
  };
  return {
    take(bytes) {
      const room = rooms.take(bytes);
      taken.push(room);
      return room.at;
    },
    keep(groups) {
      const kept = withSpill(arena, { ...spill, mode: 'write' }, (file) => groups.map(store(file)));
      taken.forEach((room) => rooms.give(room));
      taken = [];
      return kept;
    },
    open({ unit, bytes }) {
      if (unit === 0) return 0;
      if (opened !== undefined) rooms.give(opened);
      const room = rooms.take(bytes);
      opened = { ...room, unit };
      withSpill(arena, { ...spill, mode: 'read' }, (file) =>
        file.read({ at: unit * unitBytes, address: room.at, bytes }),
      );
      return room.at;
    },
    save({ unit, bytes }, from) {
      if (unit === 0) return;
      assert(opened?.unit === unit, 'the arrays are open');
      const address = opened.at + from;
      withSpill(arena, { ...spill, mode: 'write' }, (file) =>
        file.write({ at: unit * unitBytes + from, address, bytes: bytes - from }),
      );
    },
  };
}
