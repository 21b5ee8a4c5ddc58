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
