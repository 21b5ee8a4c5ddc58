// State that is spread over hosts, as numbered pieces. Each host holds some of the pieces, each in a room: a reusable
// buffer. A directory in shared memory maps pieces to rooms. Workers create and drop pieces while the mailbox receives
// others, so a room is claimed with one atomic compare-exchange.
//
//   directory   { rooms, 0, 0, 0 } │ room of each piece + 1, or 0 │ rooms: { at, capacity, piece + 1, bytes }
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { align } from './address.ts';
import type { Arena } from './arena.ts';

/** The pieces of one name that are on this host. */
export type Pieces = {
  has(piece: number): boolean;
  /** Byte offset of a piece that is here. */
  at(piece: number): number;
  bytes(piece: number): number;
  /** Capacity of the piece's room, in bytes. */
  room(piece: number): number;
  /**
   * Creates a piece on this host and returns its byte offset. Its memory is not cleared. `room`: the size of the
   * largest piece that may ever reuse this room.
   */
  make(piece: number, bytes: number, room?: number): number;
  /** Registers existing memory as a piece, and returns its byte offset. No other piece will reuse that memory. */
  lay(piece: number, bytes: number, at: number): number;
  /** Changes the size of a piece within its room, for example while its content is packed. */
  resize(piece: number, bytes: number): void;
  /** Frees the room of a piece that is here. */
  drop(piece: number): void;
};

/** A directory of the pieces 0 to count − 1. */
export type PiecesPlan = { readonly at: number; readonly count: number };

const headWords = 4;
const roomWords = 4;
/** Maximum number of rooms: more than pieces, because rooms that became too small are never removed. */
const roomsOf = (count: number) => 2 * count + 16;

const words = (count: number) => headWords + align(count, 4) + roomWords * roomsOf(count);

export function planPieces(arena: Arena, count: number): PiecesPlan {
  const at = arena.allocate(words(count) * 4);
  arena.u8.fill(0, at, at + words(count) * 4);
  return { at, count };
}

export type Room = { readonly at: number; readonly bytes: number };

function openRooms(arena: Arena, { at: directory, count }: PiecesPlan) {
  const { u32 } = arena;
  const head = directory / 4;
  const rooms = head + headWords + align(count, 4);
  const word = (room: number, index: number) => rooms + room * roomWords + index;
  const claim = (room: number, piece: number) =>
    Atomics.compareExchange(u32, word(room, 2), 0, piece + 1) === 0;
  const made = () => Math.min(Atomics.load(u32, head), roomsOf(count));

  /** A free room with at least `bytes`, or undefined. */
  const free = (piece: number, bytes: number): number | undefined => {
    for (let room = 0; room < made(); room++) {
      if (Atomics.load(u32, word(room, 1)) >= bytes && claim(room, piece)) return room;
    }
    return undefined;
  };
  /** `capacity`: bytes for this piece and later ones; 0 if later pieces must not use the memory. */
  const add = (piece: number, at: number, capacity: number): number => {
    const room = Atomics.add(u32, head, 1);
    if (room >= roomsOf(count)) {
      const rule = `${count} pieces of spread state have at most ${roomsOf(count)} rooms`;
      throw new SystemError('ERR_LIMIT', `${rule}: name the largest piece when you make one`);
    }
    u32[word(room, 0)] = at;
    Atomics.store(u32, word(room, 2), piece + 1);
    // Written last: from here on other threads may use the room.
    Atomics.store(u32, word(room, 1), capacity);
    return room;
  };
  return {
    add,
    /** Takes a free room for a piece, or makes one that can later hold pieces of up to `largest` bytes. */
    take(piece: number, bytes: number, largest: number): number {
      // Capacity 0 marks a room that is not ready, so even an empty piece asks for one byte.
      const found = free(piece, Math.max(bytes, 1));
      if (found !== undefined) return found;
      const capacity = Math.max(bytes, 16, largest);
      return add(piece, arena.allocate(capacity), capacity);
    },
    leave: (room: number) => void Atomics.store(u32, word(room, 2), 0),
    at: (room: number) => u32[word(room, 0)]!,
    capacity: (room: number) => Atomics.load(u32, word(room, 1)),
    bytes: (room: number) => u32[word(room, 3)]!,
    fill: (room: number, bytes: number) => void (u32[word(room, 3)] = bytes),
    made,
  };
}

export function openPieces(arena: Arena, plan: PiecesPlan): Pieces & { rooms(): readonly Room[] } {
  const { u32 } = arena;
  const { at: directory, count } = plan;
  const entries = directory / 4 + headWords;
  const rooms = openRooms(arena, plan);
  const roomOf = (piece: number): number => {
    const room = Atomics.load(u32, entries + piece) - 1;
    assert(room >= 0, `piece ${piece} is here`);
    return room;
  };
  const isPiece = (piece: number) => Number.isInteger(piece) && piece >= 0 && piece < count;
  const enter = (piece: number, bytes: number, findRoom: () => number): number => {
    assert(isPiece(piece), `pieces are 0 to ${count - 1}`);
    assert(Atomics.load(u32, entries + piece) === 0, `piece ${piece} is made once`);
    const room = findRoom();
    rooms.fill(room, bytes);
    Atomics.store(u32, entries + piece, room + 1);
    return rooms.at(room);
  };
  return {
    has: (piece) => isPiece(piece) && Atomics.load(u32, entries + piece) > 0,
    at: (piece) => rooms.at(roomOf(piece)),
    bytes: (piece) => rooms.bytes(roomOf(piece)),
    room: (piece) => rooms.capacity(roomOf(piece)),
    make: (piece, bytes, largest = bytes) =>
      enter(piece, bytes, () => rooms.take(piece, bytes, largest)),
    lay: (piece, bytes, at) => enter(piece, bytes, () => rooms.add(piece, at, 0)),
    resize(piece, bytes) {
      const room = roomOf(piece);
      assert(bytes <= rooms.capacity(room), 'a piece fits its room');
      rooms.fill(room, bytes);
    },
    drop(piece) {
      const room = roomOf(piece);
      Atomics.store(u32, entries + piece, 0);
      rooms.leave(room);
    },
    rooms() {
      const all = Array.from({ length: rooms.made() }, (_, room) => ({
        at: rooms.at(room),
        bytes: rooms.capacity(room),
      }));
      return all.filter(({ bytes }) => bytes > 0);
    },
  };
}
