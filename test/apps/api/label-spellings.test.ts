// Which labels are one class, and when the string NA is one.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  close,
  crossValScore,
  load,
  LogisticRegression,
  readTable,
  StackingClassifier,
  train,
} from '../../../src/index.ts';

const folder = mkdtempSync(join(tmpdir(), 'labels-'));
test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});

/** Rows whose `x` tells their group of labels. */
const createRows = (groups: readonly (readonly (string | null)[])[]) =>
  Array.from({ length: 120 }, (_, i) => {
    const labels = groups[i % groups.length]!;
    return {
      x: (i % groups.length) + i / 1000,
      y: labels[Math.floor(i / groups.length) % labels.length]!,
    };
  });
const logistic = (table = {}) => new LogisticRegression({ threads: 1, C: 10, table });

const answers = [
  ['no', 'No', 'NO', 'n'],
  ['yes', 'Yes', 'YES', 'Y'],
];

test('spellings of yes and no are one class, in a table and in a list', async () => {
  const cases = [
    [answers, ['no', 'yes']],
    [
      [
        ['N', 'n'],
        ['Y', 'y'],
      ],
      ['n', 'y'],
    ],
    [
      [['Maybe'], ['No', 'NO'], ['Yes', 'yEs']],
      ['Maybe', 'No', 'yEs'],
    ],
    [
      [['A'], ['N'], ['Y'], ['n'], ['y']],
      ['A', 'N', 'Y', 'n', 'y'],
    ],
    [
      [['no'], ['off'], ['on'], ['yes']],
      ['no', 'off', 'on', 'yes'],
    ],
  ] as const;
  for (const [groups, classes] of cases) {
    const rows = createRows(groups);
    const [X, y] = [rows.map(({ x }) => [x]), rows.map((row) => row.y)];
    const [table, list] = [await logistic().fit(rows, 'y'), await logistic().fit(X, y)];
    assert.equal([table.classes, list.classes], [classes, classes]);
    assert.equal([(await table.score(rows)).accuracy, (await list.score(X, y)).accuracy], [1, 1]);
  }
  assert.is(
    (await logistic({ ignoreCase: false }).fit(createRows(answers), 'y')).classes.length,
    8,
  );
});

test('scorers, ensembles and several targets know the spellings too', async () => {
  const rows = createRows(answers);
  for (const scoring of ['f1', 'roc_auc', 'balanced_accuracy'] as const)
    assert.equal(await crossValScore(logistic(), rows, 'y', { cv: 2, scoring }), [1, 1]);
  const stack = await new StackingClassifier({ estimators: [['a', logistic()]], cv: 2 }).fit(
    rows,
    'y',
  );
  assert.equal(stack.classes, ['no', 'yes']);
  assert.is((await stack.score(rows)).accuracy, 1);
  const both = await logistic().fitTargets(
    rows.map((row) => ({ ...row, z: row.y })),
    ['y', 'z'],
  );
  assert.equal(await both.predict([{ x: 0 }, { x: 1 }]), [
    { y: 'no', z: 'no' },
    { y: 'yes', z: 'yes' },
  ]);
});

test('NA is a class among names, if the source has types', async () => {
  const regions = createRows([['APAC'], ['EMEA', 'EMEA', null, 'N/A'], ['NA']]);
  const classesOf = async (rows: object) => (await logistic().fit(rows as never, 'y')).classes;
  const all = ['APAC', 'EMEA', 'NA'];
  assert.equal(await classesOf(regions), all);
  const [X, labels] = [regions.map(({ x }) => [x]), regions.map(({ y }) => y)];
  const listed = await logistic().fit(X, labels);
  assert.equal([listed.classes, (await listed.score(X, labels)).accuracy], [all, 1]);
  assert.equal(await classesOf(regions.filter(({ y }) => y !== null)), all);
  assert.equal(await classesOf(createRows([['no'], ['yes', 'NA', null]])), ['no', 'yes']);
  assert.equal(await classesOf(createRows([['1'], ['2', 'NA', null]])), ['1', '2']);
  const files = [
    ['a.jsonl', regions.map((row) => JSON.stringify(row)), all],
    ['a.csv', ['x,y', ...regions.map(({ x, y }) => `${x},${y ?? ''}`)], ['APAC', 'EMEA']],
  ] as const;
  for (const [name, lines, classes] of files) {
    const [data, out] = [join(folder, name), join(folder, `${name}-model`)];
    writeFileSync(data, lines.join('\n'));
    await train({ model: 'mlr', data, out, label: 'y', threads: 1, options: { C: 10 } });
    const model = await load<Awaited<ReturnType<LogisticRegression['fit']>>>(out);
    const table = await readTable(data);
    assert.equal([model.classes, await classesOf(table)], [classes, classes]);
    assert.is((await model.score(table)).accuracy, 1);
  }
});

test.run();
