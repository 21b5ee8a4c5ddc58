// Passes values of every type to every option of the library's calls, which their messages list. A call may take a value
// or refuse it with a code, but must not crash, nor take both a word and an object in silence.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import * as P from '../../../src/index.ts';
import { packageFolder, withFolder } from '../../helpers/command.ts';
import { all } from '../../helpers/long.ts';

test.before(() => void process.removeAllListeners('warning'));
test.after(P.close);

const rows = Array.from({ length: 30 }, (_, i) => ({ age: i % 7, size: i % 4, y: +(i % 7 > 3) }));
const [X, y] = [rows.map(({ age, size }) => [age, size]), rows.map((row) => row.y)];
const texts = ['rivers boats water', 'money banks trade', 'rivers water', 'money trade'];
const ratings = X.map(([user, item]) => ({ user, item, rating: user + item }));
const tiny = { threads: 1, nComponents: 2, maxIter: 1 };
const tree = (options = {}) => new P.DecisionTreeClassifier({ threads: 1, ...options });
const request = { model: 'decision-tree', data: 'rows.csv', threads: 1 };

let model, recommender;
test.before(async () => {
  model = await tree().fit(X, y);
  recommender = await new P.MatrixFactorization(tiny).fit(ratings);
});

const forExports = (pattern, call) =>
  Object.fromEntries(
    Object.entries(P)
      .filter(([name]) => pattern.test(name))
      .map(([name, value]) => [name, (options) => call(value, options)]),
  );

const calls = {
  estimator: (options) => tree(options).fit(rows, 'y'),
  table: (table) => tree({ table }).fit(rows, 'y'),
  "train's table": (table) => P.train({ ...request, table }),
  lda: (options) => new P.LatentDirichletAllocation({ ...tiny, ...options }).fit(texts),
  readTable: (options) => P.readTable('rows.csv', options),
  trainTestSplit: (options) => P.trainTestSplit(rows, options),
  search: (options) =>
    new P.GridSearchCV(tree(), { maxDepth: [1] }, { cv: 2, ...options }).fit(X, y),
  permutationImportance: (options) => P.permutationImportance(model, X, y, options),
  partialDependence: (options) => P.partialDependence(model, X, [0], options),
  exportText: (options) => P.exportText(model, options),
  explain: (options) => model.explain(X, options),
  predict: (options) => model.predict(X, options),
  recommend: (options) => recommender.recommend(1, options),
  VectorIndex: (options) => new P.VectorIndex(options),
  upsert: (options) => new P.VectorIndex().upsert('a', X[0], options),
  'VectorIndex.search': (options) => new P.VectorIndex().search(X[0], options),
  silhouetteScore: (options) => P.silhouetteScore(X, y, options),
  ...forExports(/^crossVal/, (call, options) => call(tree(), X, y, { cv: 2, ...options })),
  ...forExports(
    /^(f1Score|logLoss|confusionMatrix|classificationReport|r2Score)$/,
    (call, options) => call(y, y, options),
  ),
  ...forExports(/^make(?!Pipeline|Scorer)/, (call, options) => call(options)),
  ...forExports(/^\w*(Fold|(Shuffle|Series)Split)$/, (Type, options) =>
    new Type(options).split(X, y, Type.name.includes('Group') ? X.map(([age]) => age) : undefined),
  ),
  ...forExports(/Scaler$|^PolynomialFeatures$|^DummyClassifier$/, (Type, options) =>
    new Type(options).fit(X, y),
  ),
};

/** Any value of these is valid, or has no effect on the calls above. */
const unchecked = ['verbose', 'constant'];

/** The error of a call. */
async function listMessages(call, options) {
  try {
    await call(options);
    return { isCrash: false, text: '' };
  } catch ({ code, message }) {
    return { isCrash: !/^ERR_(CONFIG|DATA|LIMIT)$/.test(code), text: message };
  }
}

for (const [index, [name, call]] of Object.entries(calls).entries()) {
  test(`${name}: an option of the wrong type is reported, and never crashes`, () =>
    withFolder(async (folder) => {
      // A word may be taken as a path.
      const previous = process.cwd();
      process.chdir(folder);
      writeFileSync('rows.csv', ['age,size,y', ...rows.map(Object.values)].join('\n'));
      const faults = [];
      try {
        const [, listed] = /it has (.*)/.exec(
          (await listMessages(call, { [`qqqqqqqqq${index}`]: 1 })).text,
        );
        for (const key of listed.replaceAll('table.', '').split(', ')) {
          if (unchecked.includes(key)) continue;
          const values = [`word${index}`, { index }, null, ...(all ? [2, true, [0], [null]] : [])];
          const results = [];
          for (const value of values) {
            const { isCrash, text } = await listMessages(call, { [key]: value });
            if (isCrash) faults.push(`${key}: ${JSON.stringify(value)} crashes: ${text}`);
            results.push(text);
          }
          if (results[0] + results[1] === '') faults.push(`${key} takes anything`);
        }
      } finally {
        process.chdir(previous);
      }
      assert.is(faults.length, 0, faults.join('\n'));
    }));
}

test('a string in place of a list is an error, as is a wrong choice', async () => {
  const { text } = await listMessages(calls.table, { drop: 'age' });
  assert.is(text, "table.drop must be a list of column names, got 'age'");
  assert.is(
    (await listMessages(calls.table, { missing: 'median' })).text,
    "table.missing of DecisionTreeClassifier must be 'mean' or 'category' or 'drop' or 'error', got 'median'",
  );
});

test("readTable takes Python's names of encodings, as train does", () =>
  withFolder(async (folder) => {
    const path = join(folder, 'cities.csv');
    writeFileSync(path, 'city,n\nKöln,1\nMünchen,2\n', 'latin1');
    assert.match(await P.readTable(path).then(() => '', String), "encoding: 'windows-1252'");
    const table = await P.readTable(path, { encoding: 'latin-1' });
    assert.equal(table.column('city'), ['Köln', 'München']);
  }));

test('where a function has no option encoding, the error leads to readTable', () =>
  withFolder(async (folder) => {
    const path = join(folder, 'cities.csv');
    writeFileSync(path, `city,n\n${'Köln,1.5\nMünchen,2.5\n'.repeat(10)}`, 'latin1');
    const table = await P.readTable(path, { encoding: 'windows-1252' });
    const advice = "for example readTable(path, { encoding: 'windows-1252' })";
    const refuse = (call: Promise<unknown>) => call.then(() => '', String);
    const program = join(packageFolder, 'test/testdata/releases/7ae501fc3/program/line.mjs');
    assert.match(await refuse(P.run(program, { data: path })), advice);
    await P.run(program, { data: table, target: 'n' });
    const boosting = new P.GradientBoostingRegressor({ validation: path, threads: 1 });
    assert.match(await refuse(boosting.fit(table, 'n')), advice);
    for (const call of [() => P.readTable(path), () => P.train({ model: 'lasso', data: path })])
      assert.match(await refuse(call()), "for example encoding: 'windows-1252'");
  }));

test.run();
