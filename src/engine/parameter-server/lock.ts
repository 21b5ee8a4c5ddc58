// Readers-writer lock over two shared cells: readers snapshot tables, a writer folds its deltas, so that the deltas
// of a clock become visible together or not at all. It is held for a copy or an addition, never during user code.
// One lock covers all tables, since the deltas of a clock may be in several. So with staleness one worker folds at
// a time.
//
//   lock cell: −1 writer, 0 free, n readers        unlocked cell: futex, bumped at every release
import type { Steps } from '../../base/steps.ts';
import type { Arena } from '../memory/arena.ts';
import { controlIndex, controlLine } from '../memory/layout.ts';
import { Stopped, type Control } from './control.ts';

export type TableLock = {
  read<T>(section: () => T): T;
  write<T>(section: () => T): T;
  /** Runs a section that yields between steps. The lock is held until its last step. */
  inSteps<T>(kind: 'read' | 'write', section: () => Steps<T>): Steps<T>;
};

/** `lines`: the control lines to use. Default: the lines of the table lock. */
export function createLock(
  arena: Arena,
  control: Control,
  lines: { readonly held: number; readonly freed: number } = {
    held: controlLine.lock,
    freed: controlLine.unlocked,
  },
): TableLock {
  const { i32 } = arena;
  const cell = controlIndex(lines.held);
  const unlocked = controlIndex(lines.freed);

  const acquire = (nextState: (state: number) => number | undefined): void => {
    for (;;) {
      const seen = Atomics.load(i32, unlocked);
      const state = Atomics.load(i32, cell);
      const next = nextState(state);
      if (next === undefined) {
        if (control.stopped()) throw new Stopped();
        control.sleep(unlocked, seen);
      } else if (Atomics.compareExchange(i32, cell, state, next) === state) return;
    }
  };
  const release = (change: number): void => {
    Atomics.add(i32, cell, change);
    Atomics.add(i32, unlocked, 1);
    Atomics.notify(i32, unlocked);
  };

  const acquireFor = {
    read: () => acquire((state) => (state >= 0 ? state + 1 : undefined)),
    write: () => acquire((state) => (state === 0 ? -1 : undefined)),
  };
  const releaseFor = { read: () => release(-1), write: () => release(1) };
  const withLock =
    (kind: 'read' | 'write') =>
    <T>(section: () => T): T => {
      acquireFor[kind]();
      try {
        return section();
      } finally {
        releaseFor[kind]();
      }
    };

  return {
    read: withLock('read'),
    write: withLock('write'),
    *inSteps(kind, section) {
      acquireFor[kind]();
      try {
        return yield* section();
      } finally {
        releaseFor[kind]();
      }
    },
  };
}
