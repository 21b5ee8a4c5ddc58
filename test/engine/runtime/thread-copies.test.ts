// A thread's copies of the most used rows: which rows get one, when it is merged, and that no read or sum can tell.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { getThreadKernels } from '../../../src/engine/memory/kernels.ts';
import { listHotClasses } from '../../../src/engine/parameter-server/replicas/hot-rows.ts';
import { createThreadCopies } from '../../../src/engine/runtime/thread-copies.ts';
import { checkReplicas, createPlan, createTable } from '../../helpers/replica-fuzz.ts';
import { program } from '../../programs/replicated-program.ts';

test('hot rows: the first rows, as long as each merge is worth it, within the limit', () => {
  const uses = [20_000, 30_000, 9000, 5000, 2000, 1024, 1000, 50_000];
  const shape = { workers: 2, partitions: 2, passClocks: 10 };
  const list = (rowsMax, more) =>
    listHotClasses(uses, rowsMax, { ...shape, ...more }).map((each) => [each.last, each.uses]);
  assert.equal(list(99), [
    [3, 30_000],
    [5, 5000],
    [6, 1024],
  ]);
  assert.equal(list(2), [[2, 30_000]]);
  assert.equal(list(99, { workers: 8 }), [[2, 30_000]]);
  assert.equal(list(99, { passClocks: 500 }), [[3, 30_000]]);
  assert.equal(list(99, { workers: 16 }), []);
});

/** A worker after a push with `calls` calls of `locate`. */
function createWorker(threads, spec, calls) {
  const tables = [{ ...createTable(3, 6), uses: [4800, 1200, 1], ...spec }];
  const [{ arena, plan }] = checkReplicas(createPlan([threads], { tables, passes: 1 })).hosts;
  const copies = createThreadCopies({
    arena,
    plan,
    program,
    kernels: getThreadKernels(arena.memory),
  });
  const [table] = plan.tables;
  copies.open(0);
  for (const _ of upTo(calls)) copies.prepareLocate(table);
  copies.close();
  return { copies, table, f32: arena.f32 };
}

test('thread copies: frequent rows are merged more often, and all at the end of a push', () => {
  const { copies, table, f32 } = createWorker(2, {}, 8);
  const readShared = () => [0, 1].map((row) => f32[(table.at + row * table.rowBytes) / 4] - 12);
  // With 12 clocks in a pass, the rows now need 4 and 2 merges.
  copies.open(25);
  const seen = upTo(8).map(() => {
    const { rows, at } = copies.prepareLocate(table);
    for (const row of upTo(rows)) f32[(at + row * table.rowBytes) / 4] += 1;
    return readShared().join();
  });
  assert.equal(seen, ['0,0', '0,0', '2,0', '2,0', '4,4', '4,4', '6,4', '6,4']);
  copies.close();
  assert.equal(readShared(), [8, 8]);
});

test('thread copies: none for one thread, without accumulators, or with too few calls', () => {
  const countCopied = (...setup) => {
    const { copies, table } = createWorker(...setup);
    copies.open(25);
    return copies.prepareLocate(table).rows;
  };
  assert.is(countCopied(2, {}, 4), 2);
  assert.is(countCopied(2, {}, 3), 0);
  assert.is(countCopied(1, {}, 4), 0);
  assert.is(countCopied(2, { accumulators: 0 }, 4), 0);
});

test('thread copies: reads keep their bounds, and every step counts once', () => {
  const uses = upTo(9).map((row) => (row < 5 ? 4096 : 4));
  const tables = upTo(4).map((i) => ({ ...createTable(9, 6), name: `t${i}`, uses }));
  // From clock 22 on, four calls are enough.
  for (const threads of [[3], [2, 2]]) checkReplicas(createPlan(threads, { tables, passes: 4 }));
});

test.run();
