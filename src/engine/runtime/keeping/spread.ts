// Stores spread state in a small checkpoint by concatenating its pieces. All pieces are on this host at that time.
import type { Arena } from '../../memory/arena.ts';
import type { Kept } from '../../program/passes.ts';
import type { RunPlan } from '../plan.ts';
import { openSpread } from '../spaces.ts';
import { unfit } from './places.ts';
import type { PieceSizes } from '../../program/pass-state.ts';

const totalOf = (sizes: readonly number[]) => sizes.reduce((sum, bytes) => sum + bytes, 0);

/** Calls `each` with every piece, its offset in the part, and its size. */
function walk(
  sizes: readonly number[],
  each: (piece: number, from: number, bytes: number) => void,
): void {
  let from = 0;
  sizes.forEach((bytes, piece) => {
    each(piece, from, bytes);
    from += bytes;
  });
}

/** Copies the pieces of each name into one part. */
export function copyPieces(arena: Arena, plan: RunPlan, all: PieceSizes): Kept['parts'] {
  const spread = openSpread(arena, plan);
  return Object.fromEntries(
    Object.entries(all).map(([name, sizes]) => {
      const taken = new Uint8Array(totalOf(sizes));
      walk(sizes, (piece, from, bytes) => {
        const at = spread(name).at(piece);
        taken.set(arena.u8.subarray(at, at + bytes), from);
      });
      return [name, taken];
    }),
  );
}

/** Restores the pieces of a state, allocating any that the program has not made. Returns the state without them. */
export function makePieces(
  arena: Arena,
  plan: RunPlan,
  { resume, pieces }: { readonly resume: Kept; readonly pieces: PieceSizes },
): Kept {
  // The pieces of a large state are read from files instead.
  if (resume.filed !== undefined) return resume;
  const spread = openSpread(arena, plan);
  for (const [name, sizes] of Object.entries(pieces)) {
    const part = resume.parts[name];
    if (part?.length !== totalOf(sizes)) throw unfit(resume, plan);
    const here = spread(name);
    walk(sizes, (piece, from, bytes) => {
      const at = here.has(piece) ? here.at(piece) : here.make(piece, bytes, Math.max(...sizes));
      arena.u8.set(part.subarray(from, from + bytes), at);
    });
  }
  const others = Object.entries(resume.parts).filter(([name]) => !(name in pieces));
  return { ...resume, parts: Object.fromEntries(others) };
}
