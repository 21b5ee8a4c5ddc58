// Hosts choose their partitions, or leave the training to rank 0, before they parse the rows.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../src/base/limits.ts';
import { upTo } from '../../src/base/lists.ts';
import { formatMessage } from '../../src/base/message.ts';
import type { LoaderTask } from '../../src/data/tasks.ts';
import type { Samples } from '../../src/engine/dataset/dataset.ts';
import { Host } from '../../src/engine/supervisor/host.ts';
import { withFolder } from '../helpers/command.ts';
import { trainWithCheckpoints } from '../helpers/large-states.ts';
import { findModel } from '../helpers/registry.ts';

type Training = {
  readonly hosts: number;
  /** The model and its options. */
  readonly line?: string;
  /** Replaces the model's `choosePartitions`. */
  readonly choose?: (data: never) => number | undefined;
  readonly isWarm?: boolean;
};

/** Trains on a file of one chunk. `passes`: the kinds of the tasks that have read all of it, on any host. */
const train = (
  text: string,
  { hosts, line = 'mlr --consistency bsp', choose = () => 1, isWarm }: Training,
) =>
  withFolder(async (folder) => {
    const [passes, notes]: [string[], string[]] = [[], []];
    const [name, ...options] = line.split(' ');
    const [model, path, saved] = [findModel(name!), join(folder, 'rows'), join(folder, 'saved')];
    const job = `${name} ${path} ${options.join(' ')} --max-iter 2`;
    writeFileSync(path, text);
    if (isWarm) await trainWithCheckpoints(join(folder, 'first'), `${job} --out ${saved}`, [1]);
    const original = { ...model };
    const getTaskPool = Reflect.get(Host.prototype, 'getTaskPool');
    Object.assign(model, { choosePartitions: choose });
    Host.prototype.getTaskPool = function () {
      const pool = getTaskPool.call(this);
      const run = (task: LoaderTask) => {
        const isWhole = task.kind === 'parse' && task.source.chunkBytes >= limits.chunkBytes;
        if (isWhole && task.keep === undefined) passes.push(task.rules.kind);
        return pool.run(task);
      };
      return { threads: pool.threads, run } as typeof pool;
    };
    try {
      const { modelHash } = await trainWithCheckpoints(
        join(folder, 'state'),
        isWarm ? `${job} --warm-start ${saved}` : job,
        upTo(hosts).fill(1),
        (event) => void ('text' in event && notes.push(formatMessage(event.text))),
      );
      const summaries = notes.filter((note) =>
        /^\S+rows: [\d,]+ (rows|ratings|documents)/.test(note),
      );
      return { passes, modelHash, summaries: summaries.length };
    } finally {
      Object.assign(model, original);
      Host.prototype.getTaskPool = getTaskPool;
    }
  });

const spell = (rows: number, formatRow: (row: number) => string) =>
  `${upTo(rows).map(formatRow).join('\n')}\n`;
const table = `x,kind,z,y\n${spell(300, (row) => `${Math.sin(row)},k${row % 5}x,d${row % 2},c${row % 3}`)}`;
const spellSparse = (label: (row: number) => number) =>
  spell(3000, (row) =>
    [label(row), ...upTo(10).map((i) => `${i + 1}:${Math.sin(row + i)}`)].join(' '),
  );
const sparse = spellSparse((row) => row % 3);
const sorted = spellSparse((row) => Math.floor(row / 200));
const spellRatings = (prefix: string) =>
  `user,item,rating\n${spell(600, (row) => `${prefix}${row % 29},${prefix}${row % 31},${1 + (row % 5)}`)}`;
const texts = spell(100, (row) =>
  upTo(9)
    .map((i) => 'kiwi plum lime pear fig'.split(' ')[(row * i) % 5])
    .join(' '),
);
const [mf, lda] = ['mf --solver sgd --n-components 4 --lambda 0.1', 'lda --n-components 2'];

const inputs: Record<string, readonly [string, Omit<Training, 'hosts'>, ...string[]]> = {
  'a table': [table, {}, 'profile', 'table'],
  libsvm: [sparse, {}, 'libsvm'],
  'a file that is sorted by class': [sorted, {}, 'libsvm'],
  'several targets': [
    table,
    { line: 'mlr --consistency bsp --label z,y' },
    'profile',
    'profile',
    'table',
  ],
  'ratings with integer ids': [spellRatings(''), { line: mf }, 'triples'],
  'ratings with other ids': [spellRatings('u'), { line: mf }, 'named'],
  texts: [texts, { line: lda }, 'text'],
  'word counts in lines': [
    spell(100, (row) => `2 ${row % 7}:2 ${7 + (row % 5)}:3`),
    { line: lda },
    'bags',
  ],
  'word counts as entries': [
    `50\n9\n100\n${spell(100, (row) => `${1 + (row >> 1)} ${1 + (row % 9)} 2`)}`,
    { line: lda },
    'triples',
    'triples',
  ],
  'a warm start on a table': [table, { isWarm: true }, 'profile', 'profile', 'table'],
  'a warm start on libsvm': [sparse, { isWarm: true }, 'libsvm'],
  'a warm start on ratings': [spellRatings('u'), { line: mf, isWarm: true }, 'named'],
  'a warm start on texts': [texts, { line: lda, isWarm: true }, 'text', 'text'],
};

for (const [name, [text, training, ...passes]] of Object.entries(inputs)) {
  test(`first read: if rank 0 trains alone, it takes the passes of one host (${name})`, async () => {
    const one = await train(text, { ...training, hosts: 1 });
    assert.equal([one.passes, one.summaries], [passes, 1]);
    assert.equal(await train(text, { ...training, hosts: 3 }), one);
  });
}

test('first read: the model sees the sizes that the data will have', async () => {
  const preview = async (text: string, line: string) => {
    const sizes: Record<string, unknown>[] = [];
    await train(text, { hosts: 2, line, choose: (data) => (sizes.push(data), 1) });
    return sizes[0]!;
  };
  const { count, users, items } = await preview(spellRatings('u'), mf);
  assert.equal([count, users, items], [600, 29, 31]);
  assert.is(
    (
      await preview(
        spell(100, () => '2 0:2 1:3'),
        lda,
      )
    )['tokens'],
    500,
  );
  const { columns, targets } = await preview(table, 'mlr --consistency bsp --label z,y');
  assert.equal([columns, (targets as unknown[]).length], [6, 2]);
});

test("first read: hosts divide the rows by the model's own number of partitions", async () => {
  assert.equal((await train(sparse, { hosts: 3, choose: () => 4 })).passes, ['libsvm']);
});

test('first read: a sample decides nothing if the classes that it may lack could change the choice', async () => {
  const choose = ({ classes }: Samples) => (classes.length >= 15 ? 1 : undefined);
  assert.equal((await train(sorted, { hosts: 3, choose })).passes, ['libsvm', 'libsvm']);
  const sizes: number[] = [];
  const few = ({ classes }: Samples) => (
    sizes.push(classes.length),
    classes.length < 15 ? 1 : undefined
  );
  await train(sorted, { hosts: 3, choose: few });
  assert.is(sizes.at(-1), 15, 'the real data decides');
});

test.run();
