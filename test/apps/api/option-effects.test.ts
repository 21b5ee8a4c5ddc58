// An option takes effect whatever characters it has, or is reported as unused, and survives saving.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import * as library from '../../../src/index.ts';
import { packageFolder, withFolder } from '../../helpers/command.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';
import { captureWarnings } from '../../helpers/warnings.ts';

const { GradientBoostingRegressor, LogisticRegression, load, run } = library;
const one = { threads: 1 };
const X = upTo(60).map((i) => [i % 7, i % 11]);
const y = X.map(([a, b]) => Number(a + b > 8));
const oddNames = ['area, m2', 'a;b', '"quoted", twice', '>=50,000', 'x=1,y', 'back\\slash,:+'];

test('constraints apply to columns with any name', async () => {
  const predict = async (name, isConstrained = true) => {
    const rows = X.map(([a, b]) => ({ [name]: a, b, y: a * b - 5 * a }));
    const constraints = {
      monotoneConstraints: { [name]: 1 },
      interactionConstraints: [[name], ['b']],
    };
    const options = { ...one, nEstimators: 3, ...(isConstrained && constraints) };
    return (await new GradientBoostingRegressor(options).fit(rows, 'y')).predict(rows);
  };
  const expected = await predict('area');
  assert.not.equal(await predict('area', false), expected);
  for (const name of oddNames) assert.equal(await predict(name), expected, name);
});

test('class weights apply to classes with any name', async () => {
  const predict = async (name, weight) => {
    const labels = y.map((label) => (label ? name : '~other'));
    const classWeight = { [name]: weight, '~other': 2 };
    const model = await new LogisticRegression({ ...one, classWeight }).fit(X, labels);
    return model.predictProba(X);
  };
  const expected = await predict('yes', 10);
  assert.not.equal(await predict('yes', 2), expected);
  for (const name of oddNames) assert.equal(await predict(name, 10), expected, name);
});

test('a class warns about an option of the caller that has no effect', async () => {
  const listWarnings = (name, options) =>
    captureWarnings(() => new library[name]({ ...one, ...options }).fit(X, y));
  assert.match(
    String(await listWarnings('MLPClassifier', { maxIter: 1, tol: 0.5 })),
    /dnn ignores tol because/,
  );
  const leaf = await listWarnings('RandomForestClassifier', {
    nEstimators: 2,
    minSamplesLeaf: 0.1,
  });
  assert.match(String(leaf), /ignores minSamplesLeaf below 1.* pass 6$/);
  assert.equal(await listWarnings('LogisticRegression', { tol: 0.5 }), []);
});

test('the class that fitted a model accepts the options of the loaded one, to the same effect', () =>
  withFolder(async (folder) => {
    for (const [name, options] of Object.entries({
      Ridge: { alpha: 20 },
      LinearRegression: { fitIntercept: false },
      PoissonRegressor: { alpha: 0.5 },
      LogisticRegression: { C: 0.1 },
      LinearSVC: { C: 0.1 },
      SVC: { C: 3 },
      RandomForestClassifier: { nEstimators: 3, randomState: 5 },
      GradientBoostingRegressor: { nEstimators: 3, eta: 0.5 },
      KNeighborsClassifier: { nNeighbors: 3, weights: 'distance' },
    })) {
      const model = await new library[name]({ ...one, ...options }).fit(X, y);
      await model.save(`${folder}/${name}`);
      const loaded = await load(`${folder}/${name}`);
      let again;
      const refit = async () =>
        (again = await new library[name]({ ...loaded.getParams(), ...one }).fit(X, y));
      // Boosting saves a value of earlyStoppingRounds even if it was not set.
      assert.match(
        String(await captureWarnings(refit)),
        /^(boosting ignores earlyStoppingRounds [^,]*)?$/,
      );
      assert.equal(await again.score(X, y), await model.score(X, y), name);
      assert.is(
        loaded.getParams().randomState,
        options.randomState ?? 1,
        'released names stay readable',
      );
    }
  }));

test('evalSet takes a table in a list, like rows', async () => {
  const table = await library.readTable(`${packageFolder}/examples/data/diamonds.csv`);
  const [train, validation] = [table.head(200), table.tail(100)];
  const fit = (evalSet) =>
    new GradientBoostingRegressor({ ...one, nEstimators: 2 }).fit(train, 'price', { evalSet });
  const [fromTable, fromRows] = [await fit([validation]), await fit([validation.toArray()])];
  assert.equal(fromTable.history.validation, fromRows.history.validation);
});

test('evalSet takes a list of weights, also in a pipeline, and counts for evalMetric', async () => {
  const sampleWeight = y.map((label, i) => 1 + 4 * label + (i % 2));
  const trees = new GradientBoostingRegressor({ ...one, nEstimators: 2, evalMetric: 'rmse' });
  const evalSet = { X, y, sampleWeight };
  const call = { evalSet, sampleWeight: sampleWeight.toReversed() };
  const warnings = await captureWarnings(async () => {
    const model = await trees.fit(X, y, call);
    const { rmse } = await model.score(X, y, { sampleWeight });
    assert.ok(Math.abs(model.bestScore - rmse) < 1e-6, `${model.bestScore} against ${rmse}`);
    const piped = await library.makePipeline(new library.MinMaxScaler(), trees).fit(X, y, call);
    assert.ok(Math.abs(piped.model.bestScore - rmse) < 1e-6);
  });
  assert.equal(warnings, []);
  await assertRefused(() => trees.fit(X, y, { evalSet }), 'weights for the training rows too');
});

test("a network's validation loss is the weighted mean", async () => {
  const sampleWeight = y.map((label, i) => 1 + 4 * label + (i % 2));
  const call = { evalSet: { X, y, sampleWeight }, sampleWeight: sampleWeight.toReversed() };
  const model = await new library.MLPClassifier({ ...one, maxIter: 3 }).fit(X, y, call);
  const { logLoss } = await model.score(X, y, { sampleWeight });
  const best = Math.min(...model.history.validation);
  assert.ok(best >= 0.999 * logLoss && best < 1.2 * logLoss, `${best} against ${logLoss}`);
});

test('a custom algorithm is refused for a field that has no effect', async () => {
  const train = (fields, table) => {
    const program = library.defineSamples({
      maxIter: 1,
      tables: () => [{ name: 'w', rows: 1, columns: 1, ...table }],
      push: (ctx) => ctx.table('w').inc(0, [1]),
      sigmoid: (z) => 1 / (1 + Math.exp(-z)),
      ...fields,
    });
    return run(program, { data: X, target: y }).then(() => 'trained', String);
  };
  assert.is(await train({}, {}), 'trained');
  assert.match(await train({ batchSize: 10 }, {}), 'has no field batchSize: did you mean batch?');
  assert.match(
    await train({}, { optimiser: { kind: 'adagrad' } }),
    'table "w" has no field optimiser: did you mean optimizer?',
  );
  const documents = library.defineDocuments({ shuffle: true, tables: () => [], push() {} });
  assert.match(documents.model.warnings[0], /^defineDocuments has no field shuffle/);
});

test.after(library.close);
test.run();
