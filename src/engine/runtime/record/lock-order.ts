// Records the order in which threads hold the table lock: the thread's number for each ticket, as one byte.
import type { Arena } from '../../memory/arena.ts';
import { controlIndex, controlLine } from '../../memory/layout.ts';
import { recordingFullError } from './bytes.ts';

export type LockOrderBuffer = { readonly at: number; readonly bytes: number };

const cell = controlIndex(controlLine.lock);

export const recordLockOrder =
  (arena: Arena, buffer: LockOrderBuffer, thread: number) =>
  (ticket: number): void => {
    if (ticket >= buffer.bytes) throw recordingFullError('sections of the table lock');
    arena.u8[buffer.at + ticket] = thread;
  };

/** The lock order of a run that has ended. */
export function readLockOrder(arena: Arena, { at }: LockOrderBuffer): Uint8Array {
  return arena.u8.slice(at, at + Atomics.load(arena.i32, cell));
}

/** True if a push holds the table lock from start to end: only then can updates in place be replayed. */
export const locksPushes = (plan: {
  readonly tickets?: LockOrderBuffer | undefined;
  readonly tables: readonly { readonly access: string }[];
}): boolean =>
  plan.tickets !== undefined && plan.tables.some(({ access }) => access === 'replicated');
