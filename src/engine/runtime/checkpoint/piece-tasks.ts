// Saves and restores sharded state between two passes, when every piece is on its home host. For a small state, the
// pieces are copied to the scheduler's host before saving. For a large state, each host writes its own pieces to files,
// and on resuming each host reads the pieces that it then owns.
//
//   scheduler ── copy ─────────────▶ first worker of each host ── its pieces ──▶ the scheduler's host
//   scheduler ── save │ restore ───▶ first worker of each host ── FileRequest ──▶ its supervisor, for which it waits
import { maxBy } from '../../../base/lists.ts';
import { assert } from '../../../base/assert.ts';
import type { Snapshot } from '../../program/passes.ts';
import type { ShardedState } from '../../program/pass-state.ts';
import type { PushContext } from '../../program/program.ts';
import type { ProgramActorContext } from '../context.ts';
import { isFollower, listHostWorkers } from '../plan.ts';
import type { SharingBuffer } from '../sharing.ts';
import { openShardedState } from '../spaces.ts';
import { snapshotMismatchError } from './regions.ts';

/** `room`: size in bytes of the largest piece with this name. */
type Piece = Readonly<Record<'piece' | 'bytes' | 'room', number>> & { readonly name: string };

/** A task that the runtime runs instead of the program's push. Only a host's first worker gets `pieces`. */
export type PieceTask = {
  readonly '#pieces': 'copy' | 'save' | 'restore';
  readonly number: number;
  readonly pieces?: readonly Piece[];
};

/** Part name of a piece. In a state saved to files, each piece is a separate part. */
const formatPartName = ({ name, piece }: Pick<Piece, 'name' | 'piece'>) => `${name} #${piece}`;

/** Concatenates the pieces of each name into one part, for hosts that cannot read files during a run. */
export function joinPieces(parts: Snapshot['parts']): Snapshot['parts'] {
  const joined = new Map<string, Uint8Array[]>();
  for (const [name, bytes] of Object.entries(parts)) {
    const [, whole = name, piece = '0'] = /^(.*) #(\d+)$/.exec(name) ?? [];
    const chunks = joined.get(whole) ?? [];
    joined.set(whole, chunks);
    chunks[Number(piece)] = bytes;
  }
  const concatShared = (pieces: readonly Uint8Array[]) => {
    const bytes = pieces.reduce((sum, { length }) => sum + length, 0);
    const whole = new Uint8Array(new SharedArrayBuffer(bytes));
    pieces.reduce((at, piece) => (whole.set(piece, at), at + piece.length), 0);
    return whole;
  };
  return Object.fromEntries([...joined].map(([name, pieces]) => [name, concatShared(pieces)]));
}

export const countShardedBytes = ({ sizes }: ShardedState): number =>
  Object.values(sizes)
    .flat()
    .reduce((sum, bytes) => sum + bytes, 0);

/** Groups the pieces by home host, which holds them between two passes. */
function groupPiecesByHost(
  { sizes, home }: ShardedState,
  hosts: ReturnType<typeof listHostWorkers>,
): readonly (readonly Piece[])[] {
  const hostPieces = hosts.map((): Piece[] => []);
  for (const [name, all] of Object.entries(sizes)) {
    const capacity = maxBy(all);
    for (const [piece, bytes] of all.entries()) {
      const worker = home(piece);
      const host = hosts.findIndex(({ first, last }) => first <= worker && worker < last);
      hostPieces[host]!.push({ name, piece, bytes, room: capacity });
    }
  }
  return hostPieces;
}

/** The scheduler's side. */
export function createPieceTasks(actor: ProgramActorContext, sharing: Pick<SharingBuffer, 'pass'>) {
  const { arena, plan, file } = actor;
  const hosts = listHostWorkers(plan);
  const findPieces = openShardedState(arena, plan);
  let number = 0;
  let copies: readonly Piece[] = [];
  let filed: Snapshot['filed'];

  const createTasks = (operation: PieceTask['#pieces'], pieces: readonly (readonly Piece[])[]) => {
    number += 1;
    const tasks = hosts.flatMap(({ first, last }, host) =>
      Array.from({ length: last - first }, (_, worker): PieceTask => {
        return { '#pieces': operation, number, ...(worker === 0 && { pieces: pieces[host]! }) };
      }),
    );
    return tasks as unknown as readonly never[];
  };
  const listSizes = (pieces: readonly (readonly Piece[])[]) =>
    Object.fromEntries(pieces.flat().map((piece) => [formatPartName(piece), piece.bytes]));

  return {
    /** Pieces of the state that is being saved, if they were written to files. */
    get filed() {
      return filed;
    },
    collect(sharded: ShardedState, inMemory: boolean): readonly never[] {
      const pieces = groupPiecesByHost(sharded, hosts);
      if (
        !inMemory &&
        file !== undefined &&
        countShardedBytes(sharded) > (plan.filedFrom ?? Infinity)
      ) {
        filed = listSizes(pieces);
        return createTasks('save', pieces);
      }
      if (hosts.length === 1) return [];
      copies = isFollower(plan) ? [] : pieces.slice(1).flat();
      for (const { name, piece, bytes, room: capacity } of copies)
        findPieces(name).make(piece, bytes, capacity);
      return createTasks('copy', [[], ...pieces.slice(1)]);
    },
    /** Drops the copies once the snapshot has been taken. */
    dropCopies(): void {
      for (const { name, piece } of copies) findPieces(name).drop(piece);
      [copies, filed] = [[], undefined];
    },
    scatter(sharded: ShardedState): readonly never[] {
      const { resume } = plan;
      assert(resume !== undefined, 'a run that goes on has a state');
      if (resume.filed !== undefined) {
        const pieces = groupPiecesByHost(sharded, hosts);
        const differs = ([name, bytes]: readonly [string, number]) => resume.filed![name] !== bytes;
        if (Object.entries(listSizes(pieces)).some(differs))
          throw snapshotMismatchError(resume, plan);
        return createTasks('restore', pieces);
      }
      for (const [name, sizes] of Object.entries(sharded.sizes)) {
        for (const piece of sizes.keys()) sharing.pass(name, piece, sharded.home(piece));
      }
      return [];
    },
  };
}

/** Returns `work` if it is a `PieceTask`, else undefined. */
export const asPieceTask = (work: unknown): PieceTask | undefined =>
  typeof work === 'object' && work !== null && '#pieces' in work ? (work as PieceTask) : undefined;

/** The worker's side. Returns the number of the file request to wait for, if any. */
export function runPieceTask(
  { file }: Pick<ProgramActorContext, 'file'>,
  ctx: Pick<PushContext<unknown, unknown>, 'pieces' | 'send'>,
  { '#pieces': operation, number, pieces }: PieceTask,
): number | undefined {
  if (pieces === undefined) return undefined;
  const slices = pieces.map((entry) => {
    const { name, piece, bytes, room: capacity } = entry;
    const localPieces = ctx.pieces(name);
    const isIncoming = operation === 'restore' && !localPieces.has(piece);
    const at = isIncoming ? localPieces.make(piece, bytes, capacity) : localPieces.at(piece);
    if (operation === 'copy') ctx.send(0, { at, bytes }, { name, piece });
    return { name: formatPartName(entry), from: 0, bytes, whole: bytes, at };
  });
  if (operation === 'copy') return undefined;
  assert(file !== undefined, 'hosts of a run are alike');
  file({ way: operation, number, parts: slices.filter(({ bytes }) => bytes > 0) });
  return number;
}
