// --standardize of models that compare rows by distances or variances: numbers are scaled equally, and columns of 0 and 1
// for yes and no do not weigh more than these.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { formatMessage } from '../../src/base/message.ts';
import {
  close,
  MetricLearning,
  MLPRegressor,
  KMeans,
  KNeighborsClassifier,
  KNeighborsRegressor,
  PCA,
  type Row,
} from '../../src/index.ts';
import type { JobEvent } from '../../src/jobs/job.ts';
import type { ModelOptions } from '../../src/models/core/options/options.ts';
import { trainOn } from '../helpers/models.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-scales-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

const towns = ['Bern', 'Graz', 'Lyon', 'Pisa', 'Riga'];

/** Customers of three groups, which age and visits show; all else is chance. */
const people = (() => {
  const prng = createPrng(5);
  return Array.from({ length: 240 }, (_, i) => {
    const group = i % 3;
    return {
      age: Math.round(25 + 20 * group + 6 * prng.uniform()),
      visits: Math.round(100 * (group === 1 ? 9 : 1) + 100 * prng.uniform()),
      town: towns[prng.below(towns.length)]!,
      member: prng.below(2) === 0 ? 'yes' : 'no',
      channel: prng.below(9) === 0 ? null : ['shop', 'web', 'post'][prng.below(3)]!,
      group: 'abc'[group]!,
    };
  });
})();
const numbers = people.map(({ age, visits }) => ({ age, visits }));
const mixed = people.map(({ group: _, ...row }) => row);

/** Clusters that have rows of one group alone. */
function areGroups(found: ArrayLike<unknown>): boolean {
  const pairs = new Set(people.map(({ group }, i) => `${group} ${String(found[i])}`));
  return pairs.size === 3 && new Set(Array.from(found)).size === 3;
}

test('kmeans: categorical columns do not mask numeric clusters', async () => {
  for (const rows of [numbers, mixed]) {
    const options = { threads: 1, nClusters: 3, nInit: 10, standardize: true };
    const model = await new KMeans(options).fit(rows);
    assert.ok(areGroups(await model.predict(rows)), Object.keys(rows[0]!).join());
  }
});

/** Σ of the variances of all columns, as they are scaled. */
async function sumVariances(rows: readonly Row[]): Promise<number> {
  const { summary } = await new PCA({ threads: 1, standardize: true, nComponents: 1 }).fit(rows);
  return summary.objective / (1 - summary.metrics['explained']!);
}

test('pca: numeric columns get unit variance, and booleans stay 0 or 1', async () => {
  const rows = people.map(({ age, visits, member }) => ({ age, visits, member }));
  const share = rows.filter(({ member }) => member === 'yes').length / rows.length;
  const near = (found: number, expected: number) =>
    assert.ok(Math.abs(found - expected) < 1e-4, `${found}, expected ${expected}`);
  near(await sumVariances(rows), 2 + share * (1 - share));
  const counted = rows.map((row) => ({ ...row, member: Number(row.member === 'yes') }));
  near(await sumVariances(counted), 3);
});

test('dml, neighbours: an irrelevant category does not dominate the distance', async () => {
  const near = await new KNeighborsClassifier({ threads: 1, nNeighbors: 1 }).fit(people, 'group');
  assert.ok(near.summary.objective < 0.01, `${near.summary.objective} of the rows are wrong`);
  const map = await new MetricLearning({ threads: 1, nComponents: 2, standardize: true }).fit(
    people,
    'group',
  );
  assert.ok((map.summary.metrics['accuracy'] ?? 0) > 0.99, JSON.stringify(map.summary.metrics));
});

test('neighbours, dnn: numeric columns still count in a sparse, mostly one-hot table', async () => {
  const prng = createPrng(8);
  const rows = Array.from({ length: 400 }, () => {
    const [built, income] = [1950 + prng.below(70), 30_000 + 60_000 * prng.uniform()];
    const words = Array.from(
      { length: 12 },
      (_, j) => [`street${j}`, `s${prng.below(8)}`] as const,
    );
    return { built, income, ...Object.fromEntries(words), price: built - 1950 };
  });
  const [train, test] = [rows.slice(0, 300), rows.slice(300)];
  const net = await new MLPRegressor({ threads: 1 }).fit(train, 'price');
  const { r2 = 0 } = await net.score(test);
  assert.ok(r2 > 0.4, `dnn: ${r2}`);
  const near = await new KNeighborsRegressor({ threads: 1 }).fit(train, 'price');
  const found = await near.score(test);
  assert.ok((found.r2 ?? 0) > 0.1, `neighbours: ${found.r2}`);
});

for (const model of ['pca', 'sparse-coding']) {
  test(`${model}: warns of mismatched column scales unless standardizing`, async () => {
    const collectWarnings = async (unit: number, options: ModelOptions) => {
      const rows = people.map(({ age, visits }) => `${age},${unit * visits}`);
      const data = join(folder, `${unit}.csv`);
      writeFileSync(data, ['age,money', ...rows, ''].join('\n'));
      const found: string[] = [];
      const onEvent = (event: JobEvent) =>
        event.kind === 'warning' && found.push(formatMessage(event.text));
      await trainOn(model, { data, maxIter: 2, options, onEvent });
      return found.filter((text) => text.includes('times the scale of'));
    };
    const own = { 'n-components': model === 'pca' ? 1 : 2 };
    const [told = ''] = await collectWarnings(10_000, own);
    assert.match(told, /^money has \d+ times the scale of age/);
    assert.equal(await collectWarnings(1, own), []);
    if (model === 'pca')
      assert.equal(await collectWarnings(10_000, { ...own, standardize: true }), []);
  });
}

test.run();
