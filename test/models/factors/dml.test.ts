// Metric learning: the objective matches a float64 reference, nearest neighbors improve, and pairs can be supplied.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  close,
  MetricLearning,
  load,
  train,
  type MetricLearningOptions,
} from '../../../src/index.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { evaluateModel } from '../../../src/models/core/evaluate/evaluate.ts';
import { dml } from '../../../src/models/factors/dml/model.ts';
import { drawPairs } from '../../../src/models/factors/dml/pairs.ts';
import { noData, withHost } from '../../helpers/hosts.ts';
import { placeSamples, createTestSession } from '../../helpers/models.ts';
import { runToCompletion } from '../../../src/base/steps.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-dml-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

const prng = createPrng(7);
/** Two columns tell the class, eight have larger numbers that mean nothing. */
const y = Array.from({ length: 400 }, (_, i) => 'abc'[i % 3]!);
const X = y.map((label) => {
  const at = 'abc'.indexOf(label);
  const own = [at === 1 ? 1 : 0, at === 2 ? 1 : 0].map((x) => x + 0.2 * prng.uniform());
  return [...own, ...Array.from({ length: 8 }, () => 5 * prng.uniform())];
});

async function fit(options: MetricLearningOptions) {
  const model = await new MetricLearning({ threads: 2, pairs: 2000, ...options }).fit(X, y);
  const { baselineAccuracy = 1, accuracy = 0 } = model.summary.metrics;
  return { model, baselineAccuracy, accuracy };
}

test('full-rank and low-rank metrics bring rows of the same class together', async () => {
  for (const rank of [10, 2]) {
    const { model, baselineAccuracy, accuracy } = await fit({ nComponents: rank });
    assert.ok(baselineAccuracy < 0.8 && accuracy > 0.97, `${baselineAccuracy}, then ${accuracy}`);
    assert.equal(
      model.components.map(({ length }) => length),
      Array<number>(rank).fill(10),
    );
    const scored = await model.score(X, y);
    assert.ok(scored['accuracy']! > 0.97);
  }
});

test('the reported accuracy is that of rows which the metric has not seen', async () => {
  const noise = Array.from({ length: 90 }, () => Array.from({ length: 60 }, prng.uniform));
  const model = await new MetricLearning({ threads: 1, pairs: 1000 }).fit(noise, y.slice(0, 90));
  const { accuracy: seen = 0 } = await model.score(noise, y.slice(0, 90));
  assert.ok(model.summary.metrics['accuracy']! < 0.55, `on its training rows: ${seen}`);
});

test('pairs name the rows of the data, also after rows that are skipped', async () => {
  const rows = X.slice(0, 60).map(([a, b, c], i) => {
    return { a: a!, b: b!, c: i % 9 === 4 ? null : c!, kind: i % 7 === 3 ? null : y[i]! };
  });
  const used = [...rows.keys()].filter((i) => rows[i]!.c !== null && rows[i]!.kind !== null);
  const write = (name: string, text: string) => (
    writeFileSync(join(folder, name), text),
    join(folder, name)
  );
  const listPairs = (numbers: readonly number[], step: number) =>
    numbers
      .slice(step)
      .map((row, i) => `${numbers[i]} ${row}\n`)
      .join('');
  const call = (numbers: readonly number[], more = '') => ({
    similar: write('similar', listPairs(numbers, 3) + more),
    dissimilar: write('dissimilar', listPairs(numbers, 1)),
  });
  const [table, threads] = [{ missing: 'drop' }, 1] as const;
  const fitRows = async (all: typeof rows, pairs: object) =>
    (await new MetricLearning({ threads, table, ...pairs }).fit(all, 'kind')).summary.objective;
  const expected = await fitRows(
    used.map((i) => rows[i]!),
    call([...used.keys()]),
  );
  assert.is(await fitRows(rows, call(used, '3 0\n')), expected);
  const data = write(
    'rows.csv',
    ['a,b,c,kind', ...rows.map((row) => Object.values(row).join())].join('\n'),
  );
  const { objective } = await train({
    model: 'dml',
    data,
    label: 'kind',
    threads,
    table,
    options: call(used, '4 0\n'),
  });
  assert.ok(Math.abs(objective / expected - 1) < 1e-4, `${objective}, expected ${expected}`);
});

test('the learned metric is no worse than Euclidean distance on multimodal classes', async () => {
  const draw = createPrng(3);
  const points = Array.from({ length: 600 }, () => [6 * draw.uniform(), 6 * draw.uniform()]);
  const kinds = points.map(([a = 0, b = 0]) => `${(Math.floor(a) + Math.floor(b)) % 2}`);
  const places = points.map(([a = 0, b = 0]) => [a + b, a - b, 4 * draw.uniform()]);
  const { summary } = await new MetricLearning({ threads: 1, pairs: 2000 }).fit(places, kinds);
  const { baselineAccuracy = 1, accuracy = 0 } = summary.metrics;
  assert.ok(accuracy >= baselineAccuracy, `${accuracy}, without it ${baselineAccuracy}`);
});

test('training converges quickly on wide, separable data', async () => {
  const draw = createPrng(4);
  const rows = Array.from({ length: 60 }, () => Array.from({ length: 400 }, draw.uniform));
  const kinds = rows.map((_, i) => 'ab'[i % 2]!);
  const { summary } = await new MetricLearning({ threads: 1, pairs: 2000, nComponents: 20 }).fit(
    rows,
    kinds,
  );
  const { nIter: passes, converged } = summary;
  assert.ok(converged === true && passes < 40, `${passes} passes`);
});

test('the objective on pairs read from files matches the reference', async () => {
  const [near, far] = [join(folder, 'near'), join(folder, 'far')];
  const similar = Array.from({ length: 90 }, (_, i) => [i, i + 3] as const);
  const dissimilar = Array.from({ length: 90 }, (_, i) => [i, i + 1] as const);
  const text = (pairs: readonly (readonly number[])[]) =>
    pairs.map((pair) => `${pair.join('\t')}\n`).join('');
  writeFileSync(near, text(similar));
  writeFileSync(far, text(dissimilar));
  const options = { similar: near, dissimilar: far, lambda: 0.5, nComponents: 3 };
  const { model } = await fit(options);
  const Z = await model.transform(X);
  const distance = ([i, j]: readonly [number, number]) =>
    Z[i]!.reduce((sum, z, t) => sum + (z - Z[j]![t]!) ** 2, 0);
  const mean = (values: readonly number[]) => values.reduce((a, b) => a + b, 0) / values.length;
  const objective =
    mean(similar.map(distance)) +
    0.5 * mean(dissimilar.map((pair) => Math.max(0, 1 - distance(pair))));
  const own = model.summary.objective;
  assert.ok(Math.abs(own - objective) < 1e-4 * objective, `${own}, in float64 ${objective}`);
  // The original printed an objective with λ and went down one without it.
  const missed = async (lambda: number) => {
    const { model: other } = await fit({ ...options, lambda });
    const places = await other.transform(X);
    const apart = ([i, j]: readonly [number, number]) =>
      places[i]!.reduce((sum, z, t) => sum + (z - places[j]![t]!) ** 2, 0);
    return mean(dissimilar.map((pair) => Math.max(0, 1 - apart(pair))));
  };
  const [light, heavy] = [await missed(0.05), await missed(20)];
  assert.ok(heavy < light / 2, `${heavy} with a large λ, ${light} with a small one`);
  await model.save(join(folder, 'saved'));
  const again = await load(join(folder, 'saved'), MetricLearning);
  assert.equal(await again.transform(X), Z);
  writeFileSync(far, '0\t1\n2 x\n');
  const refused = (given: MetricLearningOptions) =>
    fit(given).then(
      () => 'nothing',
      (error: Error) => error.message,
    );
  assert.match(await refused(options), /far:2:1: a line must have two row indices, 0 to 399/);
  assert.match(await refused({ similar: near }), /must be used together/);
});

test('sampling dissimilar pairs stays fast on highly imbalanced classes', () =>
  withHost(1, (host) => {
    const rows = 300_000;
    const targets = Array.from({ length: rows }, (_, row) => (row === 1234 ? 1 : 0));
    const values = targets.map(() => []);
    const plain = { storage: 'f32', values, targets, columns: 0, classes: 2, scale: 1 } as const;
    const data = placeSamples(host.arena, plain);
    const { far } = runToCompletion(
      drawPairs(createTestSession(host), data, { count: 5000, randomState: 1 }),
    );
    const drawn = host.arena.i32.subarray(far.at / 4, far.at / 4 + far.count * (1 + far.choices));
    for (let at = 0; at < drawn.length; at += 1 + far.choices) {
      const [first = -1, ...others] = drawn.subarray(at, at + 1 + far.choices);
      assert.ok(others.every((row) => targets[row] !== targets[first]));
    }
    return Promise.resolve();
  }));

test('evaluation only compares distances, and transforms no rows for a report', () =>
  withHost(1, async (host) => {
    const compared = {
      ...dml,
      predict: () => Promise.reject(new Error('rows were mapped')),
      evaluate: () => Promise.resolve({ accuracy: 1 }),
    };
    const trained = { model: 'dml', facts: { nComponents: 1 }, tensors: [] };
    const found = await evaluateModel(createTestSession(host), compared, trained, {
      ...noData,
      rows: 1,
    });
    assert.equal(found, { metrics: { accuracy: 1 } });
  }));

test.run();
