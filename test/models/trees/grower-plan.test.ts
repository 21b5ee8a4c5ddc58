// The memory for growing boosted trees is budgeted per host, and every worker still gets a task.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { upTo } from '../../../src/base/lists.ts';
import type { GroupContext } from '../../../src/models/trees/boosting/buffers.ts';
import { planCapacity, planTasks } from '../../../src/models/trees/boosting/grower-plan.ts';
import { initGrower } from '../../../src/models/trees/boosting/grower-state.ts';

const MiB = 2 ** 20;
const tall = {
  rows: 50_000_000,
  columns: 28,
  width: 28,
  outputs: 1,
  maxDepth: 6,
  leaves: 64,
  loss: { kind: 'logistic' },
};
const tables = {
  tall,
  deep: { ...tall, maxDepth: 14, leaves: 2 ** 14 },
  quantiles: { ...tall, maxDepth: 14, leaves: 1000, loss: { kind: 'quantile' } },
  images: { ...tall, rows: 60_000, columns: 784, width: 61, outputs: 10 },
  wide: { ...tall, rows: 50_000, columns: 12_000, width: 64 },
};

/** Returns the bytes that a grower allocates besides 5 per row, and the number of tasks that fill its roots. */
function measure({ rows, columns, ...shape }: typeof tall, workers: number, freeBytes = Infinity) {
  let bytes = -5 * rows;
  const allocate = (size: number) => ((bytes += size), 0);
  const cells = new Float64Array(1024 + 32 * workers);
  const offsets = upTo(columns + 1).map((column) => 2048 * column);
  const ctx = {
    arena: { allocate, clear() {}, i32: cells, u32: cells, f64: cells },
    data: { rows, columns, blocks: [{ rows }] },
    options: {
      ...shape,
      offsets,
      columns: upTo(columns),
      paddedCells: 256,
      cellBytes: 8,
      signs: [],
    },
    hosts: [{ first: 0, last: workers }],
    buffers: { gradients: cells, scores: cells, order: cells, grown: cells },
  } as unknown as GroupContext;
  const capacity = planCapacity(ctx.options, false);
  const plan = planTasks(ctx, capacity, { workers, freeBytes });
  initGrower(ctx, 0, { ...capacity, ...plan, host: 0, workers });
  return { bytes, tasks: capacity.trees * plan.copies * (plan.sliceColumns.length - 1) };
}

for (const [name, table] of Object.entries(tables)) {
  test(`boosting: more workers share one memory budget (${name})`, () => {
    for (const workers of [2, 16, 48, limits.workersMax]) {
      const { bytes, tasks } = measure(table, workers);
      assert.ok(bytes < 512 * MiB + (workers * MiB) / 4, `${workers} workers: ${bytes / MiB} MiB`);
      assert.ok(
        tasks >= Math.min(workers, table.columns) / 2,
        `${workers} workers: ${tasks} tasks`,
      );
    }
  });
}

test('boosting: a full host adds almost no memory for more workers', () => {
  for (const table of [tall, tables.images]) {
    const added = measure(table, 64, 0).bytes - measure(table, 1, 0).bytes;
    assert.ok(added < (64 * MiB) / 4, `${added / MiB} MiB`);
  }
});

test('boosting: the scratch memory does not grow with the rows', () => {
  for (const workers of [1, 4])
    assert.ok(measure(tall, workers, 0).bytes + 5 * tall.rows < 16 * MiB);
});

test.run();
