// Hosts choose their partitions, or leave the training to rank 0, before they parse the rows.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { formatMessage } from '../../src/base/message.ts';
import type { LoaderTask } from '../../src/data/tasks.ts';
import { Host } from '../../src/engine/supervisor/host.ts';
import { mlr } from '../../src/models/linear/mlr/model.ts';
import { withFolder } from '../helpers/command.ts';
import { trainWithCheckpoints } from '../helpers/large-states.ts';

type Training = { readonly hosts: number; readonly partitions: number };

/** Trains on a file of one chunk. `passes`: the kinds of the tasks that have read all of it, on any host. */
const train = (text: string, { hosts, partitions }: Training) =>
  withFolder(async (folder) => {
    const [passes, notes]: [string[], string[]] = [[], []];
    const original = { ...mlr };
    const getTaskPool = Reflect.get(Host.prototype, 'getTaskPool');
    Object.assign(mlr, { choosePartitions: () => partitions });
    Host.prototype.getTaskPool = function () {
      const pool = getTaskPool.call(this);
      const run = (task: LoaderTask) => {
        if (task.kind === 'parse' && task.keep === undefined) passes.push(task.rules.kind);
        return pool.run(task);
      };
      return { threads: pool.threads, run } as typeof pool;
    };
    try {
      writeFileSync(join(folder, 'rows'), text);
      const line = `mlr ${join(folder, 'rows')} --passes 2 --consistency bsp`;
      const { modelHash } = await trainWithCheckpoints(
        join(folder, 'state'),
        line,
        upTo(hosts).fill(1),
        (event) => void ('text' in event && notes.push(formatMessage(event.text))),
      );
      return {
        passes,
        modelHash,
        summaries: notes.filter((note) => note.includes(' rows × ')).length,
      };
    } finally {
      Object.assign(mlr, original);
      Host.prototype.getTaskPool = getTaskPool;
    }
  });

const table = `x,kind,y\n${upTo(300)
  .map((row) => `${Math.sin(row)},k${row % 5}x,c${row % 3}\n`)
  .join('')}`;
const spellSparse = (label: (row: number) => number) =>
  upTo(3000)
    .map(
      (row) =>
        `${label(row)} ${upTo(10)
          .map((i) => `${i + 1}:${Math.sin(row + i)}`)
          .join(' ')}\n`,
    )
    .join('');

for (const [name, text, passes] of [
  ['a table', table, ['profile', 'table']],
  ['libsvm', spellSparse((row) => row % 3), ['libsvm']],
] as const) {
  test(`first read: if rank 0 trains alone, ${name} takes the passes of one host`, async () => {
    const one = await train(text, { hosts: 1, partitions: 1 });
    assert.equal([one.passes, one.summaries], [passes, 1]);
    assert.equal(await train(text, { hosts: 3, partitions: 1 }), one);
  });
}

test("first read: hosts divide the rows by the model's own number of partitions", async () => {
  const text = spellSparse((row) => row % 3);
  assert.equal((await train(text, { hosts: 3, partitions: 4 })).passes, ['libsvm']);
});

test('first read: a sample that may lack classes decides nothing', async () => {
  const sorted = spellSparse((row) => Math.floor(row / 200));
  assert.equal((await train(sorted, { hosts: 3, partitions: 1 })).passes, ['libsvm', 'libsvm']);
});

test.run();
