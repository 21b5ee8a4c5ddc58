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

type ScratchContext = {
  readonly arena: Arena;
  readonly thread: number;
  readonly plan: ScratchPlan;
};

/** Address of a thread's reserved memory, with guards around it. */
function reserveScratch(
  { arena, thread, plan }: ScratchContext,
  owner: keyof typeof owners,
  bytes: number,
) {
  const cell = plan.scratch.at + thread * lineBytes + owners[owner];
  const existing = readAddress(arena, cell);
  if (existing !== 0) return existing;
  const guards = plan.check === true ? guardBytes : 0;
  const at = arena.allocate(bytes + 2 * guards) + guards;
  writeAddress(arena, cell, at);
  return at;
}

/** The program's part of the scratch memory. */
export function programScratch(context: ScratchContext): {
  readonly at: number;
  readonly bytes: number;
} {
  const { bytes } = context.plan.scratch;
  return {
    bytes,
    get at() {
      return reserveScratch(context, 'program', bytes);
    },
  };
}

/** Memory in which the runtime merges rows, packs and unpacks them. */
export const runtimeScratch = (context: ScratchContext): number =>
  reserveScratch(context, 'runtime', limits.runScratchBytes);
