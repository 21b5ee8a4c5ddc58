// Records the order in which threads hold the table lock. While a thread holds it, the thread appends its number to a
// buffer as one byte. Readers may hold the lock together; their order among themselves does not matter.
import type { Arena } from '../../memory/arena.ts';
import { controlIndex, controlLine } from '../../memory/layout.ts';
import type { TableLock } from '../../parameter-server/lock.ts';
import { recordingFullError } from './bytes.ts';

export type LockOrderBuffer = { readonly at: number; readonly bytes: number };

const cell = controlIndex(controlLine.ticket);

export function recordLockOrder(
  lock: TableLock,
  arena: Arena,
  buffer: LockOrderBuffer,
  thread: number,
): TableLock {
  const append = () => {
    const position = Atomics.add(arena.i32, cell, 1);
    if (position >= buffer.bytes) throw recordingFullError('sections of the table lock');
    arena.u8[buffer.at + position] = thread;
  };
  const recorded = <T>(section: () => T): T => {
    append();
    return section();
  };
  return {
    read: (section) => lock.read(() => recorded(section)),
    write: (section) => lock.write(() => recorded(section)),
    inSteps: (kind, section) => lock.inSteps(kind, () => recorded(section)),
  };
}

/** The lock order of a run that has ended. */
export function readLockOrder(arena: Arena, { at }: LockOrderBuffer): Uint8Array {
  return arena.u8.slice(at, at + Atomics.load(arena.i32, cell));
}
