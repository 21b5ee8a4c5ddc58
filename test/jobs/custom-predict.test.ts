// The `predict` of custom algorithms: sparse rows and class probabilities, in the library and on the command line.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../src/base/limits.ts';
import { close, defineSamples, load, run, type SampleRow } from '../../src/index.ts';
import { lastEvent, perpetuum, withFolder } from '../helpers/command.ts';
import { linkPackage } from '../helpers/platform.ts';

test.after(close);

const untrained = { maxIter: 1, tables: () => [], push: () => undefined };
const [data, target] = [
  [[0.25], [0.75], [0.625], [0.5]],
  ['no', 'yes', 'no', 'yes'],
];
const logLoss = -Math.log(0.75 * 0.75 * 0.375 * 0.5) / 4;
const trainClassifier = (predict: (row: SampleRow) => number | number[], probabilities = true) =>
  run(defineSamples({ ...untrained, probabilities, predict: (_, row) => predict(row) }), {
    data,
    target,
  });
const captureError = (promise: Promise<unknown>) => promise.then(() => 'no error', String);

test('custom predict: indices and values are the nonzeros of x, for dense and sparse rows', () =>
  withFolder(async (folder) => {
    const file = join(folder, 'sparse.svm');
    writeFileSync(file, '1 1:2\n2 2:0.5 7:0 900:-3\n3\n'.repeat(40));
    const program = defineSamples({
      ...untrained,
      labels: 'number',
      predict(_, { x, indices, values }) {
        const nonzeros = [...x.entries()].filter(([, value]) => value !== 0);
        assert.equal(
          Array.from(indices, (column, i) => [column, values[i]]),
          nonzeros,
        );
        return values.length;
      },
    });
    const dense = {
      data: [
        [0, 2],
        [1.5, 3],
        [0, 0],
      ],
      target: [1, 2, 3],
    };
    for (const input of [{ data: file }, dense]) {
      const model = await run(program, input);
      assert.equal((await model.predict(input.data)).slice(0, 3), [1, 2, 0]);
    }
  }));

test('custom predict: a table on disk is loaded for many sparse rows, but not for a few', () =>
  withFolder(async (folder) => {
    const [few, many] = [join(folder, 'few.svm'), join(folder, 'many.svm')];
    writeFileSync(few, '1 3:1 9000:1\n');
    writeFileSync(many, '1 3:1 9000:1\n2 5:1\n'.repeat(20));
    let isLoaded = false;
    const program = defineSamples({
      ...untrained,
      labels: 'number',
      tables: () => [{ name: 'w', rows: 9000, columns: 1, initial: (row) => [row] }],
      predict({ w }, { indices }) {
        isLoaded = w![0]!.buffer instanceof SharedArrayBuffer;
        return indices.reduce((sum, column) => sum + w![column]![0]!, 0);
      },
    });
    await (await run(program, { data: many })).save(join(folder, 'model'));
    const { residentBytes } = limits;
    Object.assign(limits, { residentBytes: 1000 });
    const model = await load(join(folder, 'model'), program).finally(() =>
      Object.assign(limits, { residentBytes }),
    );
    for (const file of [many, few]) {
      assert.is((await model.predict(file))[0], 2 + 8999);
      assert.is(isLoaded, file === many);
    }
  }));

test('custom predict: the library returns probabilities, and scores them', async () => {
  const model = await trainClassifier(({ x: [p = 0] }) => [1 - p, p]);
  assert.equal(model.classes, ['no', 'yes']);
  assert.equal(
    await model.predictProba(data),
    data.map(([p = 0]) => [1 - p, p]),
  );
  const metrics = await model.score(data, target);
  assert.ok(Math.abs(metrics['logLoss']! - logLoss) < 1e-6, JSON.stringify(metrics));
  assert.is(metrics['auc'], 0.75);
});

test('custom predict: raw scores are not accepted as probabilities', async () => {
  for (const scores of [0.5, [1], [1, 2], [-1, 2]]) {
    const model = await trainClassifier(() => scores);
    assert.match(await captureError(model.predict(data)), 'must return 2 probabilities');
  }
  const undeclared = await trainClassifier(() => [0.5, 0.5], false);
  assert.match(await captureError(undeclared.predictProba(data)), 'has no probabilities');
  const regressor = defineSamples({
    ...untrained,
    labels: 'number',
    probabilities: true,
    predict: () => 0,
  });
  assert.match(await captureError(run(regressor, { data, target })), "needs labels: 'class'");
});

test('custom predict: the command line prints, evaluates and thresholds probabilities', () =>
  withFolder(async (folder) => {
    const [program, rows, model] = [
      join(folder, 'p.mjs'),
      join(folder, 'rows.csv'),
      join(folder, 'model'),
    ];
    mkdirSync(join(folder, 'node_modules'));
    linkPackage(join(folder, 'node_modules/perpetuum'));
    writeFileSync(rows, `p,y\n${data.map(([p], i) => `${p},${target[i]}\n`).join('')}`);
    writeFileSync(
      program,
      `import { defineSamples } from 'perpetuum';
      export const program = defineSamples({
        tables: () => [{ name: 'w', rows: 1, columns: 1 }], push() {},
        probabilities: true, predict: (_, { values: [p] }) => [1 - p, p],
      });`,
    );
    const train = ['train', program, rows, '--test', rows, '--threshold', '0.7', '--out', model];
    for (const command of [train, ['evaluate', model, rows, '--program', program]]) {
      const result = await perpetuum([...command, '--json']);
      const metrics = lastEvent(result)['metrics'] as Record<string, number>;
      assert.ok(Math.abs(metrics['logLoss']! - logLoss) < 1e-6, result.out);
      assert.is(metrics['accuracy'], 0.75);
    }
    const { out } = await perpetuum([
      'predict',
      model,
      rows,
      '--program',
      program,
      '--probabilities',
    ]);
    assert.match(out, /no\t0\.3750*\t0\.625/, out);
  }));

test.run();
