// Shares the packing and applying of chunks between a host's mailbox and its idle workers. Workers are idle exactly when the
// exchange holds them back, so it gets more threads when it needs them, and never waits for a push to end.
//
//   a slot    free ── mailbox ──▶ pack | apply ── any thread ──▶ running ──▶ done ── mailbox ──▶ free
//
// The board has an i32 for the state of each slot, one for the address of its operands, and a flag for each idle worker.
import { allocateCleared, type Arena } from '../../memory/arena.ts';

export type TaskKind = 'pack' | 'apply';
export type TaskRunner = Readonly<Record<TaskKind, (operands: number) => void>>;
export type TaskBoardPlan = Readonly<Record<'at' | 'slots' | 'workers', number>>;
export type TaskBoard = ReturnType<typeof openTaskBoard>;

const states = { free: 0, pack: 1, apply: 2, running: 3, done: 4 } as const;

export const planTaskBoard = (arena: Arena, slots: number, workers: number): TaskBoardPlan => ({
  at: allocateCleared(arena, 4 * (2 * slots + workers)),
  slots,
  workers,
});

export function openTaskBoard(
  { i32, u32 }: Arena,
  { at, slots, workers }: TaskBoardPlan,
  runner: TaskRunner,
) {
  const [stateCells, operandCells, idleCells] = [at / 4, at / 4 + slots, at / 4 + 2 * slots];
  const swap = (cell: number, from: number, to: number) =>
    Atomics.compareExchange(i32, cell, from, to) === from;
  return {
    post(slot: number, kind: TaskKind, operands: number): void {
      u32[operandCells + slot] = operands;
      Atomics.store(i32, stateCells + slot, states[kind]);
    },
    /** Returns false if the slot has no task, or another thread has taken it. */
    run(slot: number): boolean {
      const state = Atomics.load(i32, stateCells + slot);
      if (state !== states.pack && state !== states.apply) return false;
      if (!swap(stateCells + slot, state, states.running)) return false;
      runner[state === states.pack ? 'pack' : 'apply'](u32[operandCells + slot]!);
      Atomics.store(i32, stateCells + slot, states.done);
      return true;
    },
    /** Frees a slot if its task is done. */
    collect: (slot: number): boolean => swap(stateCells + slot, states.done, states.free),
    /** A worker that has been idle must clear its flag, and then try all slots, before it does anything else. */
    setIdle: (worker: number, isIdle: boolean) =>
      void Atomics.store(i32, idleCells + worker, Number(isIdle)),
    /** An idle worker, which will run the tasks posted so far when it wakes. */
    reserveWorker(): number | undefined {
      for (let worker = 0; worker < workers; worker++)
        if (swap(idleCells + worker, 1, 0)) return worker;
      return undefined;
    },
  };
}
