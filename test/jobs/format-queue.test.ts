// Output that a pool formats arrives in order, and only a few tasks wait for the writer.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { inlineTasks, openFormatQueue } from '../../src/jobs/writers/format-queue.ts';
import { listFormatTasks } from '../../src/jobs/predict/predictions.ts';
import { withTableWriter } from '../../src/jobs/writers/table-writer.ts';

const values = Float32Array.from({ length: 3 * (inlineTasks + 50) }, (_, i) => i / 4);
const format = { as: 'csv', raw: false, probabilities: false, rowsPerTask: 3 } as const;
const tasks = [...listFormatTasks({ kind: 'numbers', values }, format)];

test('the text is the same on any number of threads, and the backlog is bounded', async () => {
  for (const [threads, maxBacklog] of [
    [1, 0],
    [2, 8],
  ] as const) {
    const chunks: Uint8Array[] = [];
    let backlog = 0;
    const queue = openFormatQueue(threads, (bytes) => Promise.resolve(void chunks.push(bytes)));
    for (const [i, task] of tasks.entries()) {
      await queue.submit(task);
      backlog = Math.max(backlog, i + 1 - chunks.length);
    }
    await queue.finish().finally(queue.close);
    assert.is(Buffer.concat(chunks).toString(), `prediction\n${values.join('\n')}\n`);
    assert.is(backlog, maxBacklog);
  }
});

test('a failed write is reported, and ends the pool', async () => {
  let written = 0;
  const write = () =>
    ++written > inlineTasks ? Promise.reject(new Error('full')) : Promise.resolve();
  const queue = openFormatQueue(2, write);
  const outcome = withTableWriter({ ...queue, write: queue.submit }, async (submit) => {
    for (const task of tasks) await submit(task);
  });
  assert.is(await outcome.catch(String), 'Error: full');
});

test.run();
