// State that is sharded over hosts, as numbered pieces. Each host holds some of the pieces, each in a slot: a reusable
// buffer. A directory in shared memory maps pieces to slots. Workers create and drop pieces while the mailbox receives
// others, so a slot is claimed with one atomic compare-exchange.
//
//   directory   { slots, 0, 0, 0 } │ slot of each piece + 1, or 0 │ slots: { at, capacity, piece + 1, bytes }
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
  /** Capacity of the piece's buffer, in bytes. */
  room(piece: number): number;
  /**
   * Creates a piece on this host and returns its byte offset. Its memory is not cleared. `capacity`: the size of the
   * largest piece that may ever reuse this buffer.
   */
  make(piece: number, bytes: number, capacity?: number): number;
  /** Registers existing memory as a piece, and returns its byte offset. No other piece will reuse that memory. */
  lay(piece: number, bytes: number, at: number): number;
  /** Changes the size of a piece within its buffer, for example while its content is packed. */
  resize(piece: number, bytes: number): void;
  /** Frees the buffer of a piece that is here. */
  drop(piece: number): void;
};

/** A directory of the pieces 0 to count − 1. */
export type PiecesPlan = { readonly at: number; readonly count: number };

const headWords = 4;
const slotWords = 4;
/** More slots than pieces, because slots that became too small are never removed. */
const maxSlots = (count: number) => 2 * count + 16;

const countDirectoryWords = (count: number) =>
  headWords + align(count, 4) + slotWords * maxSlots(count);

export function planPieces(arena: Arena, count: number): PiecesPlan {
  const at = arena.allocate(countDirectoryWords(count) * 4);
  arena.u8.fill(0, at, at + countDirectoryWords(count) * 4);
  return { at, count };
}

export type PieceBuffer = { readonly at: number; readonly bytes: number };

function openSlots(arena: Arena, { at: directory, count }: PiecesPlan) {
  const { u32 } = arena;
  const head = directory / 4;
  const slots = head + headWords + align(count, 4);
  const word = (slot: number, index: number) => slots + slot * slotWords + index;
  const claim = (slot: number, piece: number) =>
    Atomics.compareExchange(u32, word(slot, 2), 0, piece + 1) === 0;
  const countSlots = () => Math.min(Atomics.load(u32, head), maxSlots(count));

  /** A free slot with at least `bytes`, or undefined. */
  const claimFree = (piece: number, bytes: number): number | undefined => {
    for (let slot = 0; slot < countSlots(); slot++) {
      if (Atomics.load(u32, word(slot, 1)) >= bytes && claim(slot, piece)) return slot;
    }
    return undefined;
  };
  /** `capacity`: bytes for this piece and later ones; 0 if later pieces must not use the memory. */
  const add = (piece: number, at: number, capacity: number): number => {
    const slot = Atomics.add(u32, head, 1);
    if (slot >= maxSlots(count)) {
      const rule = `${count} pieces of sharded state have at most ${maxSlots(count)} slots`;
      throw new SystemError('ERR_LIMIT', `${rule}: name the largest piece when you make one`);
    }
    u32[word(slot, 0)] = at;
    Atomics.store(u32, word(slot, 2), piece + 1);
    // Written last: from here on other threads may use the slot.
    Atomics.store(u32, word(slot, 1), capacity);
    return slot;
  };
  return {
    add,
    /** Takes a free slot for a piece, or makes one that can later hold pieces of up to `largest` bytes. */
    take(piece: number, bytes: number, largest: number): number {
      // Capacity 0 marks a slot that is not ready, so even an empty piece asks for one byte.
      const freeSlot = claimFree(piece, Math.max(bytes, 1));
      if (freeSlot !== undefined) return freeSlot;
      const capacity = Math.max(bytes, 16, largest);
      return add(piece, arena.allocate(capacity), capacity);
    },
    release: (slot: number) => void Atomics.store(u32, word(slot, 2), 0),
    at: (slot: number) => u32[word(slot, 0)]!,
    capacity: (slot: number) => Atomics.load(u32, word(slot, 1)),
    bytes: (slot: number) => u32[word(slot, 3)]!,
    setBytes: (slot: number, bytes: number) => void (u32[word(slot, 3)] = bytes),
    countSlots,
  };
}

export function openPieces(
  arena: Arena,
  plan: PiecesPlan,
): Pieces & { rooms(): readonly PieceBuffer[] } {
  const { u32 } = arena;
  const { at: directory, count } = plan;
  const entries = directory / 4 + headWords;
  const slots = openSlots(arena, plan);
  const findSlot = (piece: number): number => {
    const slot = Atomics.load(u32, entries + piece) - 1;
    assert(slot >= 0, `piece ${piece} is here`);
    return slot;
  };
  const isPiece = (piece: number) => Number.isInteger(piece) && piece >= 0 && piece < count;
  const register = (piece: number, bytes: number, acquireSlot: () => number): number => {
    assert(isPiece(piece), `pieces are 0 to ${count - 1}`);
    assert(Atomics.load(u32, entries + piece) === 0, `piece ${piece} is made once`);
    const slot = acquireSlot();
    slots.setBytes(slot, bytes);
    Atomics.store(u32, entries + piece, slot + 1);
    return slots.at(slot);
  };
  return {
    has: (piece) => isPiece(piece) && Atomics.load(u32, entries + piece) > 0,
    at: (piece) => slots.at(findSlot(piece)),
    bytes: (piece) => slots.bytes(findSlot(piece)),
    room: (piece) => slots.capacity(findSlot(piece)),
    make: (piece, bytes, largest = bytes) =>
      register(piece, bytes, () => slots.take(piece, bytes, largest)),
    lay: (piece, bytes, at) => register(piece, bytes, () => slots.add(piece, at, 0)),
    resize(piece, bytes) {
      const slot = findSlot(piece);
      assert(bytes <= slots.capacity(slot), 'a piece fits its room');
      slots.setBytes(slot, bytes);
    },
    drop(piece) {
      const slot = findSlot(piece);
      Atomics.store(u32, entries + piece, 0);
      slots.release(slot);
    },
    rooms() {
      const all = Array.from({ length: slots.countSlots() }, (_, slot) => ({
        at: slots.at(slot),
        bytes: slots.capacity(slot),
      }));
      return all.filter(({ bytes }) => bytes > 0);
    },
  };
}
