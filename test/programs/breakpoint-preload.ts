// Preloaded into every thread of a command by helpers/breakpoint.ts. Between clocks, a training reads the control word
// that requests an early end. That read blocks here, from the breakpoint on, or is delayed by `delayMs`.
import { existsSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { controlIndex, controlLine } from '../../src/engine/memory/layout.ts';

const query = new URL(import.meta.url).searchParams;
const endCell = controlIndex(controlLine.ending, 0);
/** Cleared whenever a checkpoint is taken. */
const stateCell = controlIndex(controlLine.ending, 3);
const clockCell = controlIndex(controlLine.clocks);

if (!isMainThread && /(worker|scheduler)-actor/.test(process.argv[1] ?? '')) {
  const [load, store] = [Atomics.load.bind(Atomics), Atomics.store.bind(Atomics)];
  let checkpoints = 0;
  const isBlocked = (cells: Int32Array) =>
    checkpoints >= Number(query.get('checkpoints')) &&
    load(cells, clockCell) >= Number(query.get('clock')) &&
    load(cells, endCell) === 0 &&
    !existsSync(query.get('releasePath')!);
  const delayMs = Number(query.get('delayMs'));
  const wait = (cells: Int32Array) => {
    while (isBlocked(cells)) {
      Atomics.wait(cells, endCell, 0, delayMs || 10);
      if (delayMs > 0) return;
    }
  };
  Object.assign(Atomics, {
    store(cells: Int32Array, index: number, value: number) {
      if (index === stateCell) checkpoints += 1;
      return store(cells, index, value);
    },
    load(cells: Int32Array, index: number) {
      if (index === endCell) wait(cells);
      return load(cells, index);
    },
  });
}
