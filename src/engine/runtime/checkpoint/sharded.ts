// Stores sharded state in a small checkpoint by concatenating its pieces. All pieces are on this host at that time.
import { maxBy } from '../../../base/lists.ts';
import type { Arena } from '../../memory/arena.ts';
import type { Snapshot } from '../../program/passes.ts';
import type { RunPlan } from '../plan.ts';
import { openShardedState } from '../spaces.ts';
import { snapshotMismatchError } from './regions.ts';
import type { PieceSizes } from '../../program/pass-state.ts';

const sumSizes = (sizes: readonly number[]) => sizes.reduce((sum, bytes) => sum + bytes, 0);

/** Calls `visit` with every piece, its offset in the part, and its size. */
function forEachPiece(
  sizes: readonly number[],
  visit: (piece: number, from: number, bytes: number) => void,
): void {
  let from = 0;
  sizes.forEach((bytes, piece) => {
    visit(piece, from, bytes);
    from += bytes;
  });
}

/** Copies the pieces of each name into one part. */
export function copyPieces(arena: Arena, plan: RunPlan, all: PieceSizes): Snapshot['parts'] {
  const findPieces = openShardedState(arena, plan);
  return Object.fromEntries(
    Object.entries(all).map(([name, sizes]) => {
      const part = new Uint8Array(sumSizes(sizes));
      forEachPiece(sizes, (piece, from, bytes) => {
        const at = findPieces(name).at(piece);
        part.set(arena.u8.subarray(at, at + bytes), from);
      });
      return [name, part];
    }),
  );
}

/** Restores the pieces of a state, allocating any that the program has not made. Returns the state without them. */
export function restorePieces(
  arena: Arena,
  plan: RunPlan,
  { resume, pieces }: { readonly resume: Snapshot; readonly pieces: PieceSizes },
): Snapshot {
  // The pieces of a large state are read from files instead.
  if (resume.filed !== undefined) return resume;
  const findPieces = openShardedState(arena, plan);
  for (const [name, sizes] of Object.entries(pieces)) {
    const part = resume.parts[name];
    if (part?.length !== sumSizes(sizes)) throw snapshotMismatchError(resume, plan);
    const localPieces = findPieces(name);
    forEachPiece(sizes, (piece, from, bytes) => {
      const at = localPieces.has(piece)
        ? localPieces.at(piece)
        : localPieces.make(piece, bytes, maxBy(sizes));
      arena.u8.set(part.subarray(from, from + bytes), at);
    });
  }
  const others = Object.entries(resume.parts).filter(([name]) => !(name in pieces));
  return { ...resume, parts: Object.fromEntries(others) };
}
