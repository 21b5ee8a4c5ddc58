// Numbers the memory regions ("spaces") that the hosts of a scheduled run share: dense tables, buffers, pieces of
// spread state, and the workers' delta logs. All hosts use the same numbers. Bytes are identified by space and offset,
// never by address, since each host has its own memory layout.
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import type { Arena } from '../memory/arena.ts';
import { openPieces, type Pieces } from '../memory/pieces.ts';
import { logAt, roomy, type RunPlan } from './plan.ts';

/** A range of bytes in a space. On the wire, each part is these three numbers. */
export type Part = { readonly space: number; readonly from: number; readonly bytes: number };

export type Spaces = {
  /** @throws ERR_PROGRAM when no buffer or table has this name */
  numberOf(name: string): number;
  /** Space of a worker's delta log at a clock. `worker` is numbered across all hosts. */
  logOf(worker: number, clock: number): number;
  pieceOf(name: string, piece: number): number;
  /** Size of a piece that is on this host. */
  bytesOf(space: number): number;
  /** Address of a part in this host's memory. Checks that the part lies within its space. */
  at(part: Part): number;
  /** Bytes allocated for a piece on this host. */
  roomOf(space: number): number;
  /**
   * Allocates memory for an incoming piece, unless the program has already made it here. `room` is the size allocated
   * on the previous host, so that larger pieces can reuse the memory later.
   */
  enter(space: number, bytes: number, room: number): void;
  /** Frees the memory of a piece that has left this host. */
  leave(space: number): void;
};

/** The directories of spread state, by name. @throws ERR_PROGRAM for a name that the program does not declare */
export function openSpread(arena: Arena, { pieces, check }: RunPlan): (name: string) => Pieces {
  const room = roomy(arena, check);
  const open = new Map(
    Object.entries(pieces).map(([name, plan]) => [name, openPieces(room, plan)] as const),
  );
  return (name) => {
    const found = open.get(name);
    if (found !== undefined) return found;
    const known = [...open.keys()].join(', ') || 'none';
    const rule = `no spread state "${name}"`;
    throw new SystemError('ERR_PROGRAM', `${rule}; the program declares ${known}`);
  };
}

type Space = { readonly name: string; readonly at: number; readonly bytes: number };

/** Spaces that every host holds in full: tables and buffers. */
const wholeSpaces = ({ tables, buffers, bufferBytes }: RunPlan): readonly Space[] => [
  ...tables.map(({ name, at, rows, rowBytes }) => ({ name, at, bytes: rows * rowBytes })),
  ...Object.entries(buffers).map(([name, at]) => ({ name, at, bytes: bufferBytes[name] ?? 0 })),
];

/** Numbers the pieces from `first` on, name by name. */
function numberPieces(plan: RunPlan, first: number) {
  let next = first;
  const ranges = Object.entries(plan.pieces).map(([name, { count }]) => {
    const range = { name, first: next, last: next + count };
    next = range.last;
    return range;
  });
  return {
    end: next,
    numberOf: (name: string, piece: number) =>
      ranges.find((range) => range.name === name)!.first + piece,
    find(space: number) {
      const range = ranges.find(({ last }) => space < last);
      assert(range !== undefined, 'the space is a piece');
      return { name: range.name, piece: space - range.first };
    },
  };
}

export function openSpaces(arena: Arena, plan: RunPlan): Spaces {
  const { logs, cluster } = plan;
  const slots = plan.pipeline + 1;
  const spaces = wholeSpaces(plan);
  const spread = openSpread(arena, plan);
  const pieces = numberPieces(plan, spaces.length);
  const numbers = new Map(spaces.map(({ name }, number) => [name, number]));
  const workers = cluster?.workers ?? plan.workers;
  const pieceSpace = (space: number): Space => {
    const { name, piece } = pieces.find(space);
    const here = spread(name);
    if (here.has(piece)) {
      return { name: `${name} ${piece}`, at: here.at(piece), bytes: here.bytes(piece) };
    }
    throw new SystemError('ERR_PROGRAM', `piece ${piece} of "${name}" is not on this host`);
  };
  const spaceOf = (space: number): Space | undefined => {
    if (space < spaces.length) return spaces[space];
    if (space < pieces.end) return pieceSpace(space);
    const slot = (space - pieces.end) % slots;
    const worker = (space - pieces.end - slot) / slots;
    const bytes = worker < workers ? logs.bytes : 0;
    return { name: `the deltas of worker ${worker}`, at: logAt(plan, worker, slot), bytes };
  };
  return {
    numberOf(name) {
      const number = numbers.get(name);
      if (number !== undefined) return number;
      const declared = spaces.filter((space) => !space.name.startsWith('#'));
      const known = declared.map((space) => space.name).join(', ');
      const rule = `share: no buffer or table "${name}"`;
      throw new SystemError('ERR_PROGRAM', `${rule}; the program declares ${known}`);
    },
    logOf: (worker, clock) => pieces.end + worker * slots + (clock % slots),
    pieceOf(name, piece) {
      spread(name);
      return pieces.numberOf(name, piece);
    },
    bytesOf: (space) => pieceSpace(space).bytes,
    at({ space, from, bytes }) {
      const found = spaceOf(space);
      assert(found !== undefined, 'hosts of a run have the same spaces');
      const whole = [from, bytes].every((value) => Number.isSafeInteger(value) && value >= 0);
      if (whole && from + bytes <= found.bytes) return found.at + from;
      const rule = `"${found.name}" has ${found.bytes} bytes`;
      throw new SystemError('ERR_PROGRAM', `share: ${rule}, got ${bytes} from byte ${from}`);
    },
    roomOf(space) {
      const { name, piece } = pieces.find(space);
      return spread(name).room(piece);
    },
    enter(space, bytes, room) {
      const { name, piece } = pieces.find(space);
      const here = spread(name);
      if (!here.has(piece)) here.make(piece, bytes, room);
    },
    leave(space) {
      const { name, piece } = pieces.find(space);
      spread(name).drop(piece);
    },
  };
}
