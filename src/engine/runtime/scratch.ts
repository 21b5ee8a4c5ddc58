// Private memory of the threads of a run. It is reserved when a thread first uses it, so a thread that needs none
// takes up no addresses.
//
//   plan.scratch.at   two addresses for each thread, 0 until reserved: the program's memory, and the runtime's
import { limits } from '../../base/limits.ts';
import { readAddress, writeAddress } from '../memory/address.ts';
import { allocateCleared, type Arena } from '../memory/arena.ts';
import { guardBytes } from '../memory/guards.ts';

const owners = { program: 0, runtime: 4 } as const;
const lineBytes = 8;

/** Allocates the table of scratch addresses: an entry for each worker, the scheduler and the mailbox. */
export const planScratch = (arena: Arena, threads: number): number =>
  allocateCleared(arena, (threads + 2) * lineBytes);

/** The fields of a run's plan that describe the scratch memory. */
export type ScratchPlan = {
  /** True to check the kernels' memory bounds: see bounds.ts. */
  readonly check?: boolean;
  /** Private memory of threads. `bytes` is the size of the part that a program uses. */
  readonly scratch: { readonly at: number; readonly bytes: number };
};

type Place = {
  readonly arena: Arena;
  readonly thread: number;
  readonly plan: ScratchPlan;
};

/** Address of a thread's reserved memory, with guards around it. */
function reserved({ arena, thread, plan }: Place, owner: keyof typeof owners, bytes: number) {
  const cell = plan.scratch.at + thread * lineBytes + owners[owner];
  const known = readAddress(arena, cell);
  if (known !== 0) return known;
  const guards = plan.check === true ? guardBytes : 0;
  const at = arena.allocate(bytes + 2 * guards) + guards;
  writeAddress(arena, cell, at);
  return at;
}

/** The program's part of the scratch memory. */
export function scratchOf(place: Place): { readonly at: number; readonly bytes: number } {
  const { bytes } = place.plan.scratch;
  return {
    bytes,
    get at() {
      return reserved(place, 'program', bytes);
    },
  };
}

/** Memory in which the runtime merges rows, packs and unpacks them. */
export const runtimeScratch = (place: Place): number =>
  reserved(place, 'runtime', limits.runScratchBytes);
