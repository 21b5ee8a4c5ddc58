// Saves and restores spread state between two passes, when every piece is on its home host. For a small state, the
// pieces are copied to the scheduler's host before saving. For a large state, each host writes its own pieces to files,
// and on resuming each host reads the pieces that it then owns.
//
//   scheduler ── copy ─────────────▶ first worker of each host ── its pieces ──▶ the scheduler's host
//   scheduler ── save │ restore ───▶ first worker of each host ── Filing ──▶ its supervisor, for which it waits
import { assert } from '../../../base/assert.ts';
import type { Kept } from '../../program/passes.ts';
import type { Spread } from '../../program/pass-state.ts';
import type { PushContext } from '../../program/program.ts';
import type { Stage } from '../context.ts';
import { hostsOf } from '../plan.ts';
import type { OpenSharing } from '../sharing.ts';
import { openSpread } from '../spaces.ts';
import { unfit } from './places.ts';

/** `room`: size in bytes of the largest piece with this name. */
type Piece = Readonly<Record<'piece' | 'bytes' | 'room', number>> & { readonly name: string };

/** A task that the runtime runs instead of the program's push. Only a host's first worker gets `pieces`. */
export type PieceWork = {
  readonly '#pieces': 'copy' | 'save' | 'restore';
  readonly number: number;
  readonly pieces?: readonly Piece[];
};

/** Part name of a piece. In a state saved to files, each piece is a separate part. */
const partOf = ({ name, piece }: Pick<Piece, 'name' | 'piece'>) => `${name} #${piece}`;

/** Concatenates the pieces of each name into one part, for hosts that cannot read files during a run. */
export function joinPieces(parts: Kept['parts']): Kept['parts'] {
  const joined = new Map<string, Uint8Array[]>();
  for (const [name, bytes] of Object.entries(parts)) {
    const [, whole = name, piece = '0'] = /^(.*) #(\d+)$/.exec(name) ?? [];
    const found = joined.get(whole) ?? [];
    joined.set(whole, found);
    found[Number(piece)] = bytes;
  }
  const shared = (pieces: readonly Uint8Array[]) => {
    const bytes = pieces.reduce((sum, { length }) => sum + length, 0);
    const whole = new Uint8Array(new SharedArrayBuffer(bytes));
    pieces.reduce((at, piece) => (whole.set(piece, at), at + piece.length), 0);
    return whole;
  };
  return Object.fromEntries([...joined].map(([name, pieces]) => [name, shared(pieces)]));
}

const totalOf = ({ sizes }: Spread): number =>
  Object.values(sizes)
    .flat()
    .reduce((sum, bytes) => sum + bytes, 0);

/** The scheduler's side. */
export function openPieceWorks(stage: Stage, sharing: Pick<OpenSharing, 'pass'>) {
  const { arena, plan, file } = stage;
  const hosts = hostsOf(plan);
  const piecesOf = openSpread(arena, plan);
  let number = 0;
  let copies: readonly Piece[] = [];
  let filed: Kept['filed'];

  /** Groups the pieces by home host, which holds them between two passes. */
  const byHost = ({ sizes, home }: Spread): readonly (readonly Piece[])[] => {
    const own = hosts.map((): Piece[] => []);
    for (const [name, all] of Object.entries(sizes)) {
      const room = Math.max(...all);
      for (const [piece, bytes] of all.entries()) {
        const worker = home(piece);
        const host = hosts.findIndex(({ first, last }) => first <= worker && worker < last);
        own[host]!.push({ name, piece, bytes, room });
      }
    }
    return own;
  };
  const worksFor = (way: PieceWork['#pieces'], pieces: readonly (readonly Piece[])[]) => {
    number += 1;
    const works = hosts.flatMap(({ first, last }, host) =>
      Array.from({ length: last - first }, (_, worker): PieceWork => {
        return { '#pieces': way, number, ...(worker === 0 && { pieces: pieces[host]! }) };
      }),
    );
    return works as unknown as readonly never[];
  };
  const sizesOf = (pieces: readonly (readonly Piece[])[]) =>
    Object.fromEntries(pieces.flat().map((piece) => [partOf(piece), piece.bytes]));

  return {
    /** Pieces of the state that is being saved, if they were written to files. */
    get filed() {
      return filed;
    },
    collect(spread: Spread): readonly never[] {
      const pieces = byHost(spread);
      if (file !== undefined && totalOf(spread) > (plan.filedFrom ?? Infinity)) {
        filed = sizesOf(pieces);
        return worksFor('save', pieces);
      }
      if (hosts.length === 1) return [];
      copies = pieces.slice(1).flat();
      for (const { name, piece, bytes, room } of copies) piecesOf(name).make(piece, bytes, room);
      return worksFor('copy', [[], ...pieces.slice(1)]);
    },
    /** Drops the copies once the snapshot has been taken. */
    forget(): void {
      for (const { name, piece } of copies) piecesOf(name).drop(piece);
      [copies, filed] = [[], undefined];
    },
    sendHome(spread: Spread): readonly never[] {
      const { resume } = plan;
      assert(resume !== undefined, 'a run that goes on has a state');
      if (resume.filed !== undefined) {
        const pieces = byHost(spread);
        const isOther = ([name, bytes]: readonly [string, number]) => resume.filed![name] !== bytes;
        if (Object.entries(sizesOf(pieces)).some(isOther)) throw unfit(resume, plan);
        return worksFor('restore', pieces);
      }
      for (const [name, sizes] of Object.entries(spread.sizes)) {
        for (const piece of sizes.keys()) sharing.pass(name, piece, spread.home(piece));
      }
      return [];
    },
  };
}

/** Returns `work` if it is a `PieceWork`, else undefined. */
export const pieceWorkIn = (work: unknown): PieceWork | undefined =>
  typeof work === 'object' && work !== null && '#pieces' in work ? (work as PieceWork) : undefined;

/** The worker's side. Returns the number of the file request to wait for, if any. */
export function doPieceWork(
  { file }: Pick<Stage, 'file'>,
  ctx: Pick<PushContext<unknown, unknown>, 'pieces' | 'send'>,
  { '#pieces': way, number, pieces }: PieceWork,
): number | undefined {
  if (pieces === undefined) return undefined;
  const held = pieces.map((own) => {
    const { name, piece, bytes, room } = own;
    const here = ctx.pieces(name);
    const comes = way === 'restore' && !here.has(piece);
    const at = comes ? here.make(piece, bytes, room) : here.at(piece);
    if (way === 'copy') ctx.send(0, { at, bytes }, { name, piece });
    return { name: partOf(own), from: 0, bytes, whole: bytes, at };
  });
  if (way === 'copy') return undefined;
  assert(file !== undefined, 'hosts of a run are alike');
  file({ way, number, parts: held.filter(({ bytes }) => bytes > 0) });
  return number;
}
