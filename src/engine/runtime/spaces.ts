// Numbers the memory regions ("spaces") that the hosts of a scheduled run share: dense tables, buffers, pieces of
// sharded state, and the workers' delta logs. All hosts use the same numbers. Bytes are identified by space and offset,
// never by address, since each host has its own memory layout.
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import type { Arena } from '../memory/arena.ts';
import { openPieces, type Pieces } from '../memory/pieces.ts';
import { logAddress, selectArena, type RunPlan } from './plan.ts';

/** A range of bytes in a space. On the wire, each part is these three numbers. */
export type SpaceRange = {
  readonly space: number;
  readonly offset: number;
  readonly bytes: number;
};

export type Spaces = {
  /** @throws ERR_PROGRAM when no buffer or table has this name */
  findByName(name: string): number;
  /** Space of a worker's delta log at a clock. `worker` is numbered across all hosts. */
  findLog(worker: number, clock: number): number;
  findPiece(name: string, piece: number): number;
  /** Size of a piece that is on this host. */
  pieceBytes(space: number): number;
  /** Address of a part in this host's memory. Checks that the part lies within its space. */
  at(part: SpaceRange): number;
  /** Bytes allocated for a piece on this host. */
  pieceCapacity(space: number): number;
  /**
   * Allocates memory for an incoming piece, unless the program has already made it here. `capacity` is the size allocated
   * on the previous host, so that larger pieces can reuse the memory later.
   */
  allocatePiece(space: number, bytes: number, capacity: number): void;
  /** Frees the memory of a piece that has left this host. */
  dropPiece(space: number): void;
};

/** The directories of sharded state, by name. @throws ERR_PROGRAM for a name that the program does not declare */
export function openShardedState(
  arena: Arena,
  { pieces, check }: RunPlan,
): (name: string) => Pieces {
  const programArena = selectArena(arena, check);
  const directories = new Map(
    Object.entries(pieces).map(([name, plan]) => [name, openPieces(programArena, plan)] as const),
  );
  return (name) => {
    const directory = directories.get(name);
    if (directory !== undefined) return directory;
    const names = [...directories.keys()].join(', ') || 'none';
    const rule = `no spread state "${name}"`;
    throw new SystemError('ERR_PROGRAM', `${rule}; the program declares ${names}`);
  };
}

type Space = { readonly name: string; readonly at: number; readonly bytes: number };

/** Spaces that every host holds in full: tables and buffers. */
const listReplicatedSpaces = ({ tables, buffers, bufferBytes }: RunPlan): readonly Space[] => [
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
    findByName: (name: string, piece: number) =>
      ranges.find((range) => range.name === name)!.first + piece,
    find(space: number) {
      const range = ranges.find(({ last }) => space < last);
      assert(range !== undefined, 'the space is a piece');
      return { name: range.name, piece: space - range.first };
    },
  };
}

export function createSpaces(arena: Arena, plan: RunPlan): Spaces {
  const { logs, cluster } = plan;
  const slots = plan.pipeline + 1;
  const spaces = listReplicatedSpaces(plan);
  const findPieces = openShardedState(arena, plan);
  const pieces = numberPieces(plan, spaces.length);
  const numbers = new Map(spaces.map(({ name }, number) => [name, number]));
  const workers = cluster?.workers ?? plan.workers;
  const pieceSpace = (space: number): Space => {
    const { name, piece } = pieces.find(space);
    const localPieces = findPieces(name);
    if (localPieces.has(piece)) {
      return {
        name: `${name} ${piece}`,
        at: localPieces.at(piece),
        bytes: localPieces.bytes(piece),
      };
    }
    throw new SystemError('ERR_PROGRAM', `piece ${piece} of "${name}" is not on this host`);
  };
  const resolveSpace = (space: number): Space | undefined => {
    if (space < spaces.length) return spaces[space];
    if (space < pieces.end) return pieceSpace(space);
    const slot = (space - pieces.end) % slots;
    const worker = (space - pieces.end - slot) / slots;
    const bytes = worker < workers ? logs.bytes : 0;
    return { name: `the deltas of worker ${worker}`, at: logAddress(plan, worker, slot), bytes };
  };
  return {
    findByName(name) {
      const number = numbers.get(name);
      if (number !== undefined) return number;
      const declared = spaces.filter((space) => !space.name.startsWith('#'));
      const names = declared.map((space) => space.name).join(', ');
      const rule = `share: no buffer or table "${name}"`;
      throw new SystemError('ERR_PROGRAM', `${rule}; the program declares ${names}`);
    },
    findLog: (worker, clock) => pieces.end + worker * slots + (clock % slots),
    findPiece(name, piece) {
      findPieces(name);
      return pieces.findByName(name, piece);
    },
    pieceBytes: (space) => pieceSpace(space).bytes,
    at({ space, offset, bytes }) {
      const region = resolveSpace(space);
      assert(region !== undefined, 'hosts of a run have the same spaces');
      const areIntegers = [offset, bytes].every(
        (value) => Number.isSafeInteger(value) && value >= 0,
      );
      if (areIntegers && offset + bytes <= region.bytes) return region.at + offset;
      const rule = `"${region.name}" has ${region.bytes} bytes`;
      throw new SystemError('ERR_PROGRAM', `share: ${rule}, got ${bytes} from byte ${offset}`);
    },
    pieceCapacity(space) {
      const { name, piece } = pieces.find(space);
      return findPieces(name).room(piece);
    },
    allocatePiece(space, bytes, capacity) {
      const { name, piece } = pieces.find(space);
      const localPieces = findPieces(name);
      if (!localPieces.has(piece)) localPieces.make(piece, bytes, capacity);
    },
    dropPiece(space) {
      const { name, piece } = pieces.find(space);
      findPieces(name).drop(piece);
    },
  };
}
