// A model shows its settings with their sources, and `settings` trains another one with them.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import * as P from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { findFitted } from '../../../src/apps/api/fitted/fitted.ts';

test.after(() => P.close());

const threads = 1;
const boosting = { threads, nEstimators: 5 };

const listTypes = ({ summary }: { summary: P.FitSummary }) =>
  Object.fromEntries(
    summary.settings!.columns!.flatMap(({ columnNames, value }) =>
      columnNames.map((name) => [name, value]),
    ),
  );

const day = (days: number) => new Date(Date.UTC(2024, 0, 1 + days)).toISOString().slice(0, 10);

/** Pairs of columns that are read differently, unless the first one's type is replayed. */
const flips: Record<string, readonly [first: (i: number) => unknown, (i: number) => unknown]> = {
  'codes lose their letters': [(i) => ['A1', '2', '3'][i % 3], (i) => `${1 + (i % 3)}`],
  'numbers gain leading zeros': [(i) => `${10 + (i % 7)}`, (i) => `0${i % 7}`],
  'numbers ascend like a row index': [(i) => (i * 37) % 50, (i) => i + 1],
  'a row index is shuffled': [(i) => i + 1, (i) => (i * 37) % 50],
  'numbers look like dates': [(i) => 1000 + (i % 9), (i) => 20240101 + (i % 9)],
  'categories stop recurring': [(i) => `k${i % 4}`, (i) => `k${i}`],
  'categories become two booleans': [
    (i) => ['yes', 'no', 'maybe'][i % 3],
    (i) => ['yes', 'no'][i % 2],
  ],
  'dates span one week': [(i) => day(3 * i), (i) => day(i % 7)],
  'dates span a year': [(i) => day(i % 7), (i) => day(3 * i)],
  'numbers are all missing': [(i) => (i * 37) % 50, () => ''],
};

const drawTable = (cell: (i: number) => unknown, rows = 120) =>
  upTo(rows).map((i) => ({ size: (i * 7) % 11, other: cell(i), y: ((i * 7) % 11) + (i % 3) / 4 }));

for (const [name, [first, later]] of Object.entries(flips)) {
  test(`replayed settings keep a column's type: ${name}`, async () => {
    const describe = (model: P.RegressionModel) => [
      listTypes(model),
      findFitted(model)!.facts.schema!.features.map(({ name }) => name),
    ];
    const fit = (cell: typeof first, more = {}) =>
      new P.GradientBoostingRegressor({ ...boosting, ...more }).fit(drawTable(cell), 'y');
    const model = await fit(first);
    assert.not.equal(describe(await fit(later)), describe(model), 'the batch flips it');
    assert.equal(describe(await fit(later, { settings: model })), describe(model));
  });
}

test('replayed settings keep more categories than a batch would get', async () => {
  const fit = (cell: (i: number) => unknown, more = {}) =>
    new P.Ridge({ threads, ...more }).fit(drawTable(cell, 1500), 'y');
  const replayed = await fit((i) => `k${i}`, { settings: await fit((i) => `k${i % 4}`) });
  assert.is(replayed.coef.length, 1 + 1500);
});

const toCsv = (rows: readonly object[]) =>
  [Object.keys(rows[0]!), ...rows.map(Object.values)].map((cells) => cells.join()).join('\n');

test('replayed settings keep the task, the label and the positive class', () =>
  withFolder(async (folder) => {
    const train = (name: string, counts: readonly number[], more = {}) => {
      const labels = counts.flatMap((count, label) => Array<number>(count).fill(label));
      const data = join(folder, `${name}.csv`);
      writeFileSync(data, toCsv(labels.map((y, i) => ({ x: y + (i % 5) / 4, y }))));
      const out = join(folder, name);
      return P.train({
        model: 'boosting',
        data,
        out,
        threads,
        options: { nEstimators: 3 },
        ...more,
      });
    };
    const [classes, numbers] = [5, 4].map((rarest) => [500, 300, 100, 20, rarest]);
    const first = await train('first', classes!, { randomState: 5 });
    assert.equal(first.settings!.options['task'], {
      value: 'classification',
      source: 'rule',
      by: 'task',
    });
    assert.is((await train('fresh', numbers!)).settings!.options['task']!.value, 'regression');
    const { settings } = await train('replayed', numbers!, { settings: first.out, randomState: 1 });
    assert.equal(settings!.options['randomState'], { value: 1, source: 'user' });
    assert.equal(settings!.options['task'], {
      value: 'classification',
      source: 'replay',
      by: 'task',
    });
    assert.equal(settings!.input!['label'], { value: 'y', source: 'replay', by: 'label' });
  }));

test('each setting names its source, and a loaded model has the same settings', () =>
  withFolder(async (folder) => {
    const table = { categorical: ['other'], missing: 'category' } as const;
    const estimator = new P.GradientBoostingRegressor({ ...boosting, table });
    const model = await estimator.fit(
      drawTable((i) => i % 4),
      'y',
    );
    const { options, input, columns } = model.summary.settings!;
    assert.equal(options['nEstimators'], { value: 5, source: 'user' });
    assert.equal(options['learningRate'], { value: 0.1, source: 'default' });
    assert.equal(input!['missing'], { value: 'category', source: 'user' });
    assert.equal(columns, [
      { value: 'numeric', source: 'rule', by: 'column-type', columnNames: ['size'] },
      { value: 'categorical', source: 'user', columnNames: ['other'] },
    ]);
    await model.save(folder);
    assert.equal((await P.load(folder)).summary.settings, model.summary.settings);
  }));

test("the user's option wins over a replayed one, even with its default value", async () => {
  const rows = drawTable((i) => i % 4);
  const first = { ...boosting, learningRate: 0.5, maxDepth: 2, table: { drop: ['other'] } };
  const settings = await new P.GradientBoostingRegressor(first).fit(rows, 'y');
  const changes = { learningRate: 0.1, table: { numeric: ['other'] } };
  const model = await new P.GradientBoostingRegressor({ threads, settings, ...changes }).fit(
    rows,
    'y',
  );
  const { learningRate, maxDepth } = model.summary.settings!.options;
  assert.equal(
    [learningRate, maxDepth],
    [
      { value: 0.1, source: 'user' },
      { value: 2, source: 'replay' },
    ],
  );
  const direct = await new P.GradientBoostingRegressor({ ...first, ...changes }).fit(rows, 'y');
  assert.equal(await model.predict(rows), await direct.predict(rows));
});

test('a replay can retire a column and add one, and its clone replays, too', async () => {
  const rows = drawTable((i) => `k${i % 4}`);
  const settings = await new P.GradientBoostingRegressor(boosting).fit(rows, 'y');
  const later = rows.map(({ size, y }, i) => ({ size, price: i % 5, y }));
  const fit = (table: P.TableOptions) =>
    new P.GradientBoostingRegressor({ threads, settings, table }).fit(later, 'y');
  assert.equal((await fit({ drop: ['other'] })).featureNamesIn, ['size']);
  assert.equal((await fit({ columns: ['size', 'price'] })).featureNamesIn, ['size', 'price']);
  const replayed = await new P.GradientBoostingRegressor({ threads, settings }).fit(rows, 'y');
  const cloned = await replayed.clone().fit(
    drawTable((i) => i % 4),
    'y',
  );
  assert.equal(listTypes(cloned), listTypes(settings));
});

test('a model without stored settings replays its label, and another target drops its positive class', () =>
  withFolder(async (folder) => {
    const [data, out] = [join(folder, 'rows.csv'), join(folder, 'old')];
    writeFileSync(data, toCsv(drawTable((i) => i % 2)));
    const call = { model: 'boosting', data, threads, options: { nEstimators: 3 } };
    await P.train({ ...call, out, label: 'other', threshold: 0.3 });
    const path = join(out, 'model.json');
    const { checksum: _, ...card } = JSON.parse(readFileSync(path, 'utf8')) as {
      checksum: string;
      training: object;
    };
    writeFileSync(
      path,
      JSON.stringify({ ...card, training: { ...card.training, settings: undefined } }),
    );
    const { input } = (await P.train({ ...call, settings: out })).settings!;
    assert.equal([input!['label']!.value, input!['threshold']!.value], ['other', 0.3]);
    const options = { ...call.options, task: 'regression' };
    const other = await P.train({ ...call, settings: out, label: 'y', options });
    assert.equal(other.settings!.input, { label: { value: 'y', source: 'user' } });
  }));

test('a replay warns of other classes, and of a matrix of another width', async () => {
  const fit = (columns: number, classes: readonly unknown[], given = {}) =>
    new P.GaussianNB({ threads, ...given }).fit(
      upTo(30).map((i) => upTo(columns).map((j) => Math.sin(i + j))),
      upTo(30).map((i) => classes[i % classes.length] as string),
    );
  for (const [a, b, c, d] of [
    ['a', 'b', 'c', 'd'],
    [1, 3, 5, 7],
  ]) {
    const settings = await fit(2, [a, b, c]);
    assert.equal((await fit(2, [c, b, a], { settings })).summary.notes, []);
    const warnings = (await fit(3, [a, b, d], { settings })).summary.notes.join();
    assert.match(warnings, `new: "${d}"; absent: "${c}"`);
    assert.match(warnings, /has 3 columns, but the model of .*settings.* has 2/);
  }
});

test('settings of another model or task, and a batch without a column, are refused', async () => {
  const rows = drawTable((i) => i % 4);
  const settings = await new P.GradientBoostingRegressor(boosting).fit(rows, 'y');
  const fail = (fit: Promise<unknown>) => fit.then(String, (error: Error) => error.message);
  assert.match(
    await fail(new P.Ridge({ settings }).fit(rows, 'y')),
    'settings must come from Ridge, but comes from GradientBoostingRegressor',
  );
  const ridge = await new P.Ridge({ threads }).fit(rows, 'y');
  assert.match(
    await fail(new P.LinearRegression({ settings: ridge }).fit(rows, 'y')),
    'from Ridge',
  );
  const classifier = new P.GradientBoostingClassifier({ settings });
  assert.match(await fail(classifier.fit(rows, 'other')), 'from GradientBoostingRegressor');
  const narrow = rows.map(({ size, y }) => ({ size, y }));
  const regressor = new P.GradientBoostingRegressor({ settings });
  assert.match(await fail(regressor.fit(narrow, 'y')), 'needs column "other"');
});

test.run();
