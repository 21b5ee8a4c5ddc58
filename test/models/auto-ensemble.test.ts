// auto --ensemble fits the weights of its members to out-of-fold predictions, and saves them as one model.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRandom } from '../../bench/quality/random.ts';
import { sumBy, upTo } from '../../src/base/lists.ts';
import * as P from '../../src/index.ts';
import { open } from '../../src/models/anywhere/index.ts';
import { chooseBlend } from '../../src/models/auto/blend.ts';
import { lastEvent, perpetuum, withFolder } from '../helpers/command.ts';
import { longTest } from '../helpers/long.ts';
import { assertRefused } from '../helpers/refused-calls.ts';

process.removeAllListeners('warning');
test.after(P.close);

function assertClose(actual: readonly unknown[], expected: readonly unknown[], tolerance: number) {
  const [found, wanted] = [actual.flat() as number[], expected.flat() as number[]];
  assert.is(found.length, wanted.length);
  const error = Math.max(...wanted.map((x, i) => Math.abs(x - found[i]!)));
  assert.ok(error <= tolerance, `${found.slice(0, 4).join()} differs by ${error}`);
}

/** `predictions`: those of each member. */
function blend(labels: number[], predictions: number[][], { classes = 0, weights = [1] } = {}) {
  const members = predictions.map((values) => ({
    labels: Float64Array.from(labels),
    weights: Float64Array.from(labels, (_, i) => weights[i % weights.length]!),
    values: Float64Array.from(values),
  }));
  const target = { classes: upTo(classes).map(String) };
  return chooseBlend(members, { by: classes > 0 ? 'logLoss' : 'rmse', target });
}

test('auto --ensemble: the weights of a mean cancel opposite errors, and follow sample weights', async () => {
  const labels = upTo(40);
  const shift = (even: number, odd = even) => labels.map((y) => y + (y % 2 ? odd : even));
  const { weights, metrics } = await blend(labels, [shift(3), shift(50), shift(-7)]);
  assertClose([...weights, metrics['rmse']], [0.7, 0, 0.3, 0], 1e-6);
  const weighted = await blend(labels, [shift(0, 1), shift(1, 0)], { weights: [1, 4] });
  assertClose(weighted.weights, [0.2, 0.8], 1e-6);
});

test('auto --ensemble: a logarithmic pool adds independent evidence, and drops noise', async () => {
  const [random, rows] = [createRandom(3, 1), 6000];
  const evidence = upTo(3).map(() => upTo(rows).map(() => random.normal()));
  const sigmoid = (x: number) => 1 / (1 + Math.exp(-x));
  const labels = upTo(rows).map((i) =>
    Number(random.chance(sigmoid(evidence[0]![i]! + 0.5 * evidence[1]![i]!))),
  );
  const predictions = evidence.map((own) => own.flatMap((x) => [sigmoid(-x), sigmoid(x)]));
  const { combiner, weights } = await blend(labels, predictions, { classes: 2 });
  assert.is(combiner, 'log-pool');
  // Three standard errors, of about 1 / √(rows / 6).
  assertClose(weights, [1, 0.5, 0], 0.1);
});

/** A slope suits a linear model, and the step in one town suits trees. */
function drawRows(count: number, seed: number) {
  const random = createRandom(seed, 2);
  return upTo(count).map((i) => {
    const [a, b, town] = [random.normal(), random.normal(), random.pick(['Oslo', 'Rome', 'Lima'])];
    const y = 2 * a + (b > 0 === (town === 'Rome') ? 2 : 0) + random.normal();
    return { a, b: i % 9 === 0 ? null : b, town, y };
  });
}
const toGrades = (rows: ReturnType<typeof drawRows>) =>
  rows.map(({ y, ...row }) => ({ ...row, y: y > 2 ? 'high' : y > 0 ? 'mid' : 'low' }));

const quick = { ensemble: true, cv: 2, threads: 1 };
const unseen = drawRows(400, 2);

const reopen = (model: { save(folder: string): Promise<unknown> }) =>
  withFolder(async (folder) => {
    await model.save(folder);
    const card = JSON.parse(readFileSync(join(folder, 'model.json'), 'utf8')) as {
      format: number;
      facts: { combiner: string; members: { model: string }[] };
    };
    return { card, anywhere: open(card, readFileSync(join(folder, 'weights.safetensors'))) };
  });

test('auto --ensemble: a classifier beats a linear model, and predicts alike on every route', async () => {
  const [rows, others] = [toGrades(drawRows(300, 1)), toGrades(unseen)];
  const messages: string[] = [];
  const onMessage = (text: string) => void messages.push(text);
  const model = await new P.AutoClassifier({ ensemble: true, threads: 1, onMessage }).fit(
    rows,
    'y',
  );
  assert.match(messages.at(-2) ?? '', '(3 folds');
  const { card, anywhere } = await reopen(model);
  assert.equal([card.format, card.facts.combiner], [8, 'log-pool']);
  assert.match(model.summary.notes.join('\n'), /^ensemble of [\d.]+ \S+ \+ /m);
  const expected = await model.predictProba(others);
  const loss = -sumBy(others.map(({ y }, i) => Math.log(expected[i]![model.classes.indexOf(y)]!)));
  const linear = await new P.LogisticRegression({ threads: 1 }).fit(rows, 'y');
  assert.ok(loss / others.length < (await linear.report(others, 'y')).logLoss!);
  const loaded = await P.load(await P.toBytes(model), P.AutoClassifier);
  assert.equal(await loaded.predictProba(others), expected);
  for (const predict of [loaded.predictProbaOne.bind(loaded), anywhere.predictProba.bind(anywhere)])
    assertClose(
      others.map((row) => predict(row)),
      expected,
      1e-4,
    );
  const replaying = () => new P.AutoClassifier({ settings: loaded }).fit(rows, 'y');
  await assertRefused(replaying, 'settings must come from a single model');
  const continuing = () => new P.LogisticRegression({ warmStart: loaded }).fit(rows, 'y');
  await assertRefused(continuing, 'an ensemble cannot be continued');
  const both = () => new P.AutoClassifier({ ...quick, settings: linear }).fit(rows, 'y');
  await assertRefused(both, 'cannot be combined with settings');
});

test('auto --ensemble: the command names the members, and its model is that of the library', () =>
  withFolder(async (folder) => {
    const lines = drawRows(200, 1).map((row) => Object.values(row).join());
    writeFileSync(join(folder, 'rows.csv'), `a,b,town,y\n${lines.join('\n')}\n`);
    const run = (line: string) => perpetuum(`${line} --threads 1`.split(' '), folder);
    const { out } = await run('train auto rows.csv --ensemble --cv 2 --out model');
    assert.match(out, /^Ensemble: [\d.]+ \S+ \+ /m);
    assert.not.match(out, 'Add --ensemble');
    const model = await P.load(join(folder, 'model'), P.AutoRegressor);
    assert.equal(P.clone(model).getParams(), { ensemble: true });
    const { anywhere } = await reopen(model);
    const expected = await model.predict(unseen);
    assertClose(
      unseen.map((row) => anywhere.predict(row)),
      expected,
      1e-3,
    );
    // The noise has the variance 1, and the step as much again.
    const error = sumBy(unseen.map(({ y }, i) => (y - expected[i]!) ** 2)) / unseen.length;
    assert.ok(error < 1.7, String(error));
    const single = await run('train auto rows.csv --budget 0.001');
    assert.match(single.out, 'Add --ensemble');
  }));

longTest('auto --ensemble: commands explain it by rows, and refuse to export it', () =>
  withFolder(async (folder) => {
    const lines = toGrades(drawRows(200, 1)).map((row) => Object.values(row).join());
    writeFileSync(join(folder, 'rows.csv'), `a,b,town,y\n${lines.join('\n')}\n`);
    const run = (line: string) => perpetuum(line.split(' '), folder);
    const done = await run('train auto rows.csv --ensemble --test rows.csv --out model --json');
    const scored = await run('evaluate model rows.csv --json');
    const [trained, evaluated] = [done, scored].map(
      (result) => (lastEvent(result)['metrics'] as { logLoss: number }).logLoss,
    );
    assertClose([evaluated], [trained], 1e-6);
    assert.match((await run('explain model rows.csv')).out, /^ {2}a +\d+%/m);
    assert.match((await run('convert model model.onnx')).err, /ERR_CONFIG .* got ensemble/);
  }),
);

longTest('auto --ensemble: it can be the member of another ensemble', async () => {
  const rows = toGrades(drawRows(120, 1));
  const member = new P.AutoClassifier({ ...quick, maxIter: 2 });
  const model = await new P.CalibratedClassifierCV(member, { cv: 2 }).fit(rows, 'y');
  assertClose([model.predictProbaOne(rows[0]!)], await model.predictProba(rows.slice(0, 1)), 1e-4);
});

test.run();
