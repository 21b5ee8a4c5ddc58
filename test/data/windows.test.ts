// Out-of-core windows: how rows are divided into windows and mini-batches.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  countRangeRows,
  createWindows,
  resolveSlot,
  findWindow,
  countWindows,
  type RowRange,
} from '../../src/engine/dataset/rows/windows.ts';
import type { Samples } from '../../src/engine/dataset/dataset.ts';

const listRows = (ranges: readonly RowRange[]): readonly number[] =>
  ranges.flatMap(({ first, last, has = () => true }) =>
    Array.from({ length: last - first }, (_, i) => first + i).filter(has),
  );

const inFile = (rows: number): Samples => ({
  kind: 'samples',
  storage: 'f32',
  rows,
  first: 0,
  columns: 10,
  stride: 12,
  nonzeros: 0,
  scale: 1,
  base: 0,
  classes: ['a', 'b'],
  columnNames: [],
  blocks: [],
  spill: { path: '', bytes: 0 },
});

const numbers = (last: number) => listRows([{ first: 0, last }]);
const sorted = (rows: readonly number[]) => [...rows].sort((a, b) => a - b);

for (const [rows, steps, holdoutFraction] of [
  [5000, 100, 0.1],
  [5000, 7, 0],
  [333, 40, 0.5],
  [400, 20, 0.1],
] as const) {
  test(`windows: a pass visits each row once, or holds it out (${rows} rows, ${steps} steps, ${holdoutFraction})`, () => {
    const data = inFile(rows);
    const own = createWindows(data, { rows: { first: 0, last: rows }, steps, holdoutFraction });
    const windows = countWindows(data, steps);
    const pass = (seed: number) =>
      Array.from({ length: windows }, (_, window) => listRows(own.getRanges(seed, window)));
    const visited = pass(1).flat();
    assert.equal(sorted([...visited, ...listRows(own.holdout)]), numbers(rows));
    assert.is(countRangeRows(own.holdout), Math.floor(rows * holdoutFraction));
    assert.not.equal(pass(2).flat(), visited, 'another pass has another order');
    assert.equal(pass(1).flat(), visited);
    // The windows' rows are in proportion to their steps.
    pass(3).forEach((found, window) => {
      const size = numbers(steps).filter((step) => findWindow(data, steps, step).window === window);
      assert.ok(Math.abs(found.length - (visited.length * size.length) / steps) <= 1);
    });
  });
}

test('windows: each window is loaded before its steps run', () => {
  const [data, steps] = [inFile(5000), 50];
  const turns = numbers(steps + countWindows(data, steps)).map((turn) =>
    resolveSlot(data, steps, turn),
  );
  let here = -1;
  const done: number[] = [];
  for (const turn of turns) {
    if ('window' in turn) assert.is(turn.window, (here += 1));
    else {
      assert.is(findWindow(data, steps, turn.step).window, here);
      done.push(turn.step);
    }
  }
  assert.equal(done, numbers(steps));
  const { spill: _, ...inMemory } = data;
  assert.equal(resolveSlot(inMemory, steps, 7), { step: 7 });
});

test('windows: a pass has each row once that a mask does not hold out, in windows of one size', () => {
  for (const isHeld of [(row: number) => row % 7 < 2, (row: number) => row >= 3000]) {
    const options = { rows: { first: 0, last: 5000 }, steps: 32, isHeld };
    const { holdout, getRanges } = createWindows(inFile(5000), options);
    assert.equal(listRows(holdout), numbers(5000).filter(isHeld));
    const windows = numbers(16).map((window) => listRows(getRanges(1, window)));
    assert.equal(
      sorted(windows.flat()),
      numbers(5000).filter((row) => !isHeld(row)),
    );
    for (const { length } of windows) assert.ok(Math.abs(length - windows.flat().length / 16) < 1);
  }
});

test.run();
