// Explanations against their definitions: partial dependence by rows.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { GradientBoostingRegressor, close, RandomForestClassifier } from '../../../src/index.ts';
import type { SystemError } from '../../../src/index.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import type { Explanation } from '../../../src/models/explain/explanation.ts';
import { renderExplanationPage } from '../../../src/models/explain/page/html.ts';
import { partialDependence } from '../../../src/models/trees/explain/columns.ts';
import { drawTree, expectTree } from '../../oracle/shapley.ts';
import { trainOn } from '../../helpers/models.ts';

const trees = Array.from({ length: 12 }, (_, i) => drawTree(i + 1, 2 + (i % 5)));

test('explain: partial dependence matches the conditional expectation of the trees', () => {
  const values = [0.05, 0.3, 0.55, 0.9];
  const found = partialDependence({ trees, offset: 1 }, 2, values);
  values.forEach((x, i) => {
    const wanted = trees.reduce((sum, tree) => sum + expectTree(tree, [0, 0, x, 0], 4), 1);
    assert.ok(Math.abs(found[i]! - wanted) < 1e-9, `${found[i]}, ${wanted}`);
  });
});

test('explain: the page escapes names and values, and makes no requests', () => {
  const odd = '</style><script>window.hacked=1</script>"&\'';
  const partialDependence = [
    { value: odd, score: -1 },
    { value: 'b', score: 2 },
  ];
  const row = {
    number: 3,
    prediction: odd,
    baseValue: 1,
    score: 4,
    shapValues: [{ name: odd, featureValue: odd, value: 3 }],
  };
  const columns = [{ name: odd, gain: 1, partialDependence }];
  const page = renderExplanationPage({ score: odd, subject: odd, columns, row }, { title: odd });
  assert.not.match(page, /<script>window/);
  assert.is(page.split('&lt;script&gt;window.hacked=1').length - 1 >= 6, true);
  assert.not.match(page.replace(/xmlns="[^"]*"/g, ''), /https?:|src=|@import/);
});

test('explain: all feature plots share one scale', () => {
  const createCurve = (...scores: readonly number[]) =>
    scores.map((score, x) => ({ value: String(x), score, x }));
  const columns = [
    { name: 'large', gain: 0.9, partialDependence: createCurve(0, 1) },
    { name: 'small', gain: 0.1, partialDependence: createCurve(0.5, 0.51) },
  ];
  const page = renderExplanationPage({
    score: 'y',
    unit: 'number',
    subject: 'y',
    baseValue: 0.5,
    columns,
  });
  const heights = [...page.matchAll(/<polyline points="[\d.]+,([\d.]+) [\d.]+,([\d.]+)"/g)].map(
    ([, from, to]) => Number(from) - Number(to),
  );
  assert.is(heights.length, 2);
  assert.ok(Math.abs(heights[1]! / heights[0]! - 0.01) < 0.003, heights.join());
});

test('explain: the page opens with importance bars, and the waterfall has an axis', () => {
  const columns = [0.8, 0.2].map((share, i) => ({
    name: `x${i}`,
    gain: 0.5,
    share,
    partialDependence: [],
  }));
  const shapValues = [
    { name: 'x0', featureValue: '1', value: 30 },
    { name: 'x1', featureValue: '2', value: -10 },
  ];
  const row = { number: 3, prediction: '30', baseValue: 10, score: 30, shapValues };
  const measured = { metric: 'rmse', importanceMeasure: 'increase in squared error' };
  const page = renderExplanationPage({ score: 'y', subject: 'y', columns, row, ...measured });
  const [, importance = '', waterfall = ''] = page.split('<section>');
  const findAll = (html: string, pattern: RegExp) =>
    [...html.matchAll(pattern)].map(([, text]) => text);
  const [widths, ticks] = [/<rect [^>]* width="([\d.]+)"/g, /<text [^>]*>([^<]*)/g];
  assert.equal(findAll(importance, widths), ['100.00', '25.00']);
  assert.equal(findAll(importance, ticks), ['0%', '20%', '40%', '60%', '80%']);
  assert.match(
    importance,
    /<li title="x0: 80\.0%[^"]*Permutation importance: the increase in squared error/,
  );
  assert.match(waterfall, /^<h2>SHAP values for row 3/);
  assert.equal(findAll(waterfall, ticks).map(Number), [10, 20, 30, 40]);
  assert.equal(findAll(waterfall, widths), ['100.00', '33.33']);
});

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-explain-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

test("explain: finds a saved model's informative feature, and explains a single row", async () => {
  const prng = createPrng(3);
  const lines = Array.from({ length: 400 }, () => {
    const [x, z] = [prng.below(100), prng.below(100)];
    return `${x},${z},${['red', 'blue'][x % 2]},${x > 60 ? 'yes' : 'no'}`;
  });
  const data = join(folder, 'data.csv');
  writeFileSync(data, `x,z,colour,label\n${lines.join('\n')}\n`);
  for (const model of ['random-forest', 'boosting']) {
    const out = join(folder, model);
    await trainOn(model, { data, out, options: { 'n-estimators': 20 } });
    const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
    const ask = { row: 1, label: 'yes', show: 3, page: undefined };
    const done = await runJob(
      { command: 'explain', modelDirectory: out, data: [data], threads: 1, input, ask },
      { signal: new AbortController().signal, onEvent: () => undefined },
    );
    assert.is(done.command, 'explain');
    const { columns, row, metric } = (done as { explanation: Explanation }).explanation;
    assert.is(columns[0]!.name, 'x', model);
    assert.ok(
      columns[0]!.gain > 0.8 && columns[0]!.firstImportance! > 0.3,
      JSON.stringify(columns[0]),
    );
    assert.is(metric, 'accuracy');
    assert.match((done as { explanation: Explanation }).explanation.importanceMeasure!, 'log loss');
    const scores = columns[0]!.partialDependence.map(({ score }) => score);
    assert.ok(Math.max(...scores.slice(-2)) > scores[0]!, scores.join());
    const isYes = Number(lines[0]!.split(',')[0]) > 60;
    assert.is(row!.shapValues[0]!.name, 'x');
    assert.is(row!.shapValues[0]!.value > 0, isYes);
  }
});

test('explain: the API accepts row objects, matrices or no data, and validates options', async () => {
  const prng = createPrng(4);
  const rows = Array.from({ length: 300 }, () => {
    const [x, z] = [prng.below(100), prng.below(100)];
    return { x, z, large: x > 60 };
  });
  const options = { nEstimators: 20, threads: 2 };
  const model = await new RandomForestClassifier(options).fit(rows, 'large');
  const whole = await model.explain(rows, { row: 1, label: true });
  assert.is(whole.score, 'share of the trees for "true"');
  assert.is(whole.metric, 'accuracy');
  assert.is(whole.columns[0]!.name, 'x');
  assert.ok(whole.columns[0]!.firstImportance! > 0.2, JSON.stringify(whole.columns[0]));
  assert.is(whole.row!.prediction, String(rows[0]!.large));
  const { metric, columns } = await model.explain();
  assert.is(metric, undefined);
  assert.ok(Math.abs(columns.reduce((sum, { gain }) => sum + gain, 0) - 1) < 1e-12);
  const [alone, byRows] = [columns, whole.columns].map(([first]) => first!.partialDependence);
  assert.is(byRows!.length, alone!.length);
  for (const [i, { value, score }] of alone!.entries()) {
    assert.is(byRows![i]!.value, value);
    assert.ok(
      Math.abs(byRows![i]!.score - score) < 0.03,
      `${value}: ${byRows![i]!.score}, ${score}`,
    );
  }

  const flagged = rows.map(({ z, large }) => ({ z, member: large, large }));
  const flags = await (await new RandomForestClassifier(options).fit(flagged, 'large')).explain();
  const flag = flags.columns.find(({ name }) => name === 'member');
  assert.equal(
    flag!.partialDependence.map(({ value }) => value),
    ['no', 'yes'],
  );

  const [X, y] = [rows.map(({ x, z }) => [z, x]), rows.map(({ x }) => x * x)];
  const numbers = await new GradientBoostingRegressor(options).fit(X, y);
  const one = await numbers.explain(X, { row: 2, show: 1 });
  assert.equal([one.metric, one.columns.map(({ name }) => name)], [undefined, ['1']]);
  const predicted = numbers.predictOne(X[1]!);
  assert.ok(Math.abs(one.row!.score - predicted) < 1e-3 * Math.abs(predicted) + 0.1);
  assert.ok((await numbers.explain(X, { y })).columns[0]!.firstImportance! > 1000);

  const days = rows.map(({ x }) => [20_000 + 3 * x]);
  const dated = await (await new GradientBoostingRegressor(options).fit(days, y)).explain();
  const ends = dated.columns[0]!.partialDependence.map(({ x = NaN }) => x);
  const known = days.map(([day]) => day!);
  assert.equal([ends[0], ends.at(-1)], [Math.min(...known), Math.max(...known)], 'seen values');

  const wrong: readonly (readonly [() => Promise<unknown>, RegExp])[] = [
    [() => model.explain(rows, { row: 0 }), /row must be a positive integer, got 0/],
    [() => model.explain(rows, { row: 301 }), /1 to 300, got 301/],
    [() => model.explain(undefined, { row: 1 }), /row must be one of the rows/],
    [() => model.explain(rows, { label: 'maybe' }), /label must be one of false, true, got maybe/],
  ];
  for (const [body, reason] of wrong) {
    const said = await body().then(
      String,
      ({ code, message }: SystemError) => `${code} ${message}`,
    );
    assert.match(said, /^ERR_CONFIG/);
    assert.match(said, reason);
  }
});

test.run();
