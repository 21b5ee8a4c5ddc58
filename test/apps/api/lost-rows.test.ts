// The library says when it leaves rows out, and refuses a batch whose results would end the process.
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, makePipeline, readTable, Ridge, train } from '../../../src/index.ts';
import { packageFolder, withFolder } from '../../helpers/command.ts';
import { captureWarnings } from '../../helpers/warnings.ts';

/** Each test lacks another number of labels, because a message is emitted only once. */
const createRows = (unlabelled) =>
  Array.from({ length: 40 }, (_, i) => ({ x: i % 7, y: i < unlabelled ? null : i % 9 }));
const ridge = () => new Ridge({ alpha: 1, threads: 1 });

const routes = {
  'fit on rows': (rows) => ridge().fit(rows, 'y'),
  'fit on a matrix': (rows) =>
    ridge().fit(
      rows.map(({ x }) => [x]),
      rows.map(({ y }) => y),
    ),
  score: async (rows) => (await ridge().fit(createRows(0), 'y')).score(rows),
  train: (rows) =>
    withFolder((folder) => {
      const data = join(folder, 'rows.csv');
      writeFileSync(data, ['x,y', ...rows.map(({ x, y }) => [x, y].join())].join('\n'));
      return train({ model: 'elastic-net', data, options: { alpha: 0.01 }, threads: 1 });
    }),
};

test.after(close);

for (const [i, [name, run]] of Object.entries(routes).entries()) {
  test(`rows without a label are counted in a process warning: ${name}`, async () => {
    const warnings = await captureWarnings(() => run(createRows(2 + i)));
    assert.match(warnings.join('\n'), `dropped ${2 + i} rows with no`);
    assert.not.match((await captureWarnings(() => run(createRows(0)))).join(), 'dropped');
  });
}

test('readTable warns of a line that it skips, without quoting it', () =>
  withFolder(async (folder) => {
    const path = join(folder, 'titled.csv');
    writeFileSync(path, 'Payroll of March\n\nx,y\n1,2\n3,4\n5,6\n');
    const warnings = await captureWarnings(() => readTable(path));
    assert.match(warnings.join(), 'line 1 is above the table and skipped');
    assert.not.match(warnings.join(), 'Payroll');
  }));

test('a pipeline step that drops weighted rows is an error', async () => {
  const filter = { fit: () => ({ transform: (X) => X.slice(1) }) };
  const rows = createRows(0);
  const fit = makePipeline(filter, ridge()).fit(rows, 'y', { sampleWeight: rows.map(() => 2) });
  const error = await fit.catch((thrown) => thrown);
  assert.is(error.code, 'ERR_CONFIG');
  assert.match(error.message, 'changes the number of rows');
});

test('probabilities that would fill the heap are ERR_LIMIT, and smaller batches work', () => {
  const program = `
    import { GaussianNB, close } from 'perpetuum';
    const createRows = (length) => Array.from({ length }, (_, i) => [(i % 200) + (i % 7) / 10]);
    const labels = Array.from({ length: 1400 }, (_, i) => 'c' + (i % 200));
    const model = await new GaussianNB({ threads: 1 }).fit(createRows(1400), labels);
    const refused = await model.predictProba(createRows(200_000)).catch((error) => error.code);
    const rows = await model.predictProba(createRows(20_000));
    console.log(refused, rows.length, String(rows[8192 + 1400]) === String(rows[8192 % 1400]));
    await close();`;
  const flags = ['--max-old-space-size=200', '--input-type=module', '-e', program];
  const { stdout } = spawnSync(process.execPath, flags, { cwd: packageFolder, encoding: 'utf8' });
  assert.is(stdout, 'ERR_LIMIT 20000 true\n');
});

test.run();
