// The lock of a host's tables. Readers copy rows and writers fold deltas, so that a push becomes visible as a whole. It is
// never held during user code.
//
// Each critical section takes a ticket, and sweeps all tables from their first rows to their last. It may enter rows as
// soon as all conflicting sections with earlier tickets have left them. So many workers fold at the same time, one behind
// the other, and the result is that of running the sections one by one in ticket order, which a replay does.
//
//   position   0 ──────────────────────────────────────── sweepEnd     a fraction of every table's rows
//   ticket 7                               [ fold ]▶
//   ticket 8                     [ read ]▶
//   ticket 9           [ fold ]▶
//
//   lock line     { next ticket, futex that is bumped when a section moves, number of sleeping threads }
//   each thread   { mode, ticket, position before which its section is done }
import type { Steps } from '../../base/steps.ts';
import type { Arena } from '../memory/arena.ts';
import { controlIndex, controlLine, lockCells } from '../memory/layout.ts';
import { Stopped, type Control } from './control.ts';

export const sweepEnd = 2 ** 30;

/** Leaves the positions held so far, and waits for those up to `position`. */
export type Advance = (position: number) => void;

type LockKind = 'read' | 'write';

export type TableLock = {
  read<T>(section: () => T): T;
  write<T>(section: () => T): T;
  /** Runs a section that yields between steps. The lock is held until its last step. */
  inSteps<T>(kind: LockKind, section: () => Steps<T>): Steps<T>;
  /** Runs a section that holds only some rows at a time, at first none. */
  sweep<T>(kind: LockKind, section: (advance: Advance) => T): T;
};

type LockOptions = {
  readonly thread: number;
  /** Default: the lock of the tables. */
  readonly name?: keyof typeof lockCells;
  readonly onTicket?: ((ticket: number) => void) | undefined;
};

const modes = { idle: 0, read: 1, write: 2, takingTicket: 3 } as const;

/** Checks before a thread sleeps: about as long as it takes to wake one. */
const spins = 1000;

function openSection({ i32, layout }: Arena, control: Control, options: LockOptions) {
  const { thread, name = 'lock', onTicket } = options;
  const counter = controlIndex(controlLine[name]);
  const [futex, sleepers] = [counter + 1, counter + 2];
  const locate = (actor: number) => controlIndex(controlLine.granted + actor, lockCells[name]);
  const self = locate(thread);
  let [mode, ticket, held] = [0, 0, 0];

  const publish = (cell: number, value: number) => {
    Atomics.store(i32, cell, value);
    Atomics.add(i32, futex, 1);
    if (Atomics.load(i32, sleepers) > 0) Atomics.notify(i32, futex);
  };
  const sleep = (seen: number) => {
    Atomics.add(i32, sleepers, 1);
    control.sleep(futex, seen);
    Atomics.sub(i32, sleepers, 1);
  };
  // If the other thread begins a new section between these loads, that section has a later ticket, and its `publish` wakes this one.
  const isInTheWay = (other: number, position: number): boolean => {
    const otherMode = Atomics.load(i32, other);
    if (otherMode === modes.takingTicket) return true;
    if (otherMode === modes.idle || (otherMode === modes.read && mode === modes.read)) return false;
    const isEarlier = ((Atomics.load(i32, other + 1) - ticket) | 0) < 0;
    return isEarlier && Atomics.load(i32, other + 2) < position;
  };
  return {
    enter(kind: LockKind): void {
      Atomics.store(i32, self, modes.takingTicket);
      [mode, ticket, held] = [modes[kind], Atomics.add(i32, counter, 1), 0];
      Atomics.store(i32, self + 1, ticket);
      Atomics.store(i32, self + 2, 0);
      publish(self, mode);
      onTicket?.(ticket);
    },
    advance(position: number): void {
      if (held > 0) publish(self + 2, held);
      for (let actor = 0; actor < layout.threadCount; actor++) {
        const other = locate(actor);
        // Most sections are shorter than a sleep, and all later tickets would wait for the sleeper.
        for (let tries = 0; other !== self && isInTheWay(other, position); tries++) {
          if (tries < spins) continue;
          if (control.stopped()) throw new Stopped();
          const seen = Atomics.load(i32, futex);
          if (isInTheWay(other, position)) sleep(seen);
        }
      }
      held = position;
    },
    leave: () => publish(self, modes.idle),
  };
}

export function createLock(arena: Arena, control: Control, options: LockOptions): TableLock {
  const { enter, advance, leave } = openSection(arena, control, options);
  const sweep: TableLock['sweep'] = (kind, section) => {
    try {
      enter(kind);
      return section(advance);
    } finally {
      leave();
    }
  };
  const withAllRows =
    (kind: LockKind) =>
    <T>(section: () => T): T =>
      sweep(kind, () => {
        advance(sweepEnd);
        return section();
      });
  return {
    read: withAllRows('read'),
    write: withAllRows('write'),
    sweep,
    *inSteps(kind, section) {
      try {
        enter(kind);
        advance(sweepEnd);
        return yield* section();
      } finally {
        leave();
      }
    },
  };
}
