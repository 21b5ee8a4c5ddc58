// Rounds of a rotation that cover several strata, with workers that run at random speeds.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { onRound } from '../../../src/models/core/parallel/phases.ts';
import {
  chooseDepth,
  listRounds,
  pushRound,
  type Round,
} from '../../../src/models/core/parallel/rotation.ts';

const createTopology = (workers: number) => ({
  workers,
  hosts: upTo(workers).map((first) => ({ first, last: first + 1 })),
});
const prng = createPrng(1);

function runRound(workers: number, round: Round, process: (block: number) => void): void {
  // The first signal starts a worker.
  const signals = upTo(workers).map(() => 1);
  const waiting = new Map<number, () => unknown>();
  onRound(createTopology(workers), round, () => 1).forEach((blocks, worker) => {
    const signal = (to: number) => void signals[to]!++;
    const afterSignal = (finish: () => unknown) => void waiting.set(worker, finish);
    const ctx = { ...createTopology(workers), worker, signal, afterSignal, flush: () => undefined };
    afterSignal(() => pushRound(ctx, { round, blocks }, process));
  });
  while (waiting.size > 0) {
    const ready = [...waiting].filter(([worker]) => signals[worker]! > 0);
    assert.ok(ready.length > 0, 'no deadlock');
    const [worker, finish] = ready[prng.below(ready.length)]!;
    signals[worker]! -= 1;
    waiting.delete(worker);
    finish();
  }
  assert.is(Math.max(...signals), 0, 'no signal is left for the next round');
}

test('each block runs once, after the previous blocks of its row part and its column part', () => {
  for (let trial = 0; trial < 200; trial++) {
    const [grid, workers] = [1 + prng.below(13), 2 + prng.below(9)];
    const done = new Set<number>();
    for (const round of listRounds(grid, 1 + prng.below(grid))) {
      runRound(workers, round, (block) => {
        const [row, column] = [Math.floor(block / grid), block % grid];
        const previous = [
          row * grid + ((column + grid - 1) % grid),
          ((row + 1) % grid) * grid + column,
        ];
        assert.ok(row === column || previous.every((other) => done.has(other)), `trial ${trial}`);
        assert.not.ok(done.has(block));
        done.add(block);
      });
    }
    assert.is(done.size, grid * grid);
  }
});

test('a pass is one round, unless its column parts are large', () => {
  const count = (mebibytes: number) =>
    listRounds(8, chooseDepth(createTopology(8), 8, mebibytes * 2 ** 20)).length;
  assert.equal([1, 5, 10].map(count), [1, 3, 8]);
  assert.is(chooseDepth(createTopology(1), 8, 2 ** 30), 8, 'on one host no part travels');
});

test.run();
