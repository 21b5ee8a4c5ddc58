// Type checks of a program's rows: interfaces are rows, and an unknown column name is an error. This file is
// type-checked with the benchmarks; `npm run test:all` checks the declarations as projects with other settings see
// them.
import { spawnSync } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  Autoencoder,
  close,
  crossValidate,
  gridSearch,
  MetricLearning,
  KMeans,
  Lasso,
  load,
  LogisticRegression,
  RandomForestRegressor,
  type AutoencoderModel,
  type FactorModel,
  type KMeansModel,
  type Row,
} from '../../../src/index.ts';
import type { ColumnOf } from '../../../src/apps/api/inputs/rows.ts';
import { packageFolder, withFolder } from '../../helpers/command.ts';
import { all } from '../../helpers/long.ts';
import { readTree } from '../../helpers/source-tree.ts';

interface Customer {
  readonly age: number;
  readonly city?: string;
  readonly income: number | null;
  churned: boolean;
}

const customers: Customer[] = Array.from({ length: 40 }, (_, i) => ({
  age: 20 + i,
  ...(i % 3 > 0 && { city: ['Oslo', 'Paris'][i % 2]! }),
  income: i % 5 === 0 ? null : 1000 * i,
  churned: i > 20,
}));
const options = { threads: 1 };

test('a row type may be an interface with optional and nullable fields', async () => {
  const model = await new LogisticRegression(options).fit(customers, 'churned');
  // The type of the column.
  const one: boolean = model.predictOne(customers[1]!);
  assert.is((await model.predict(customers))[1], one);
  assert.ok((await model.score(customers))['accuracy'] > 0.9);
  const folds = { cv: 2 };
  assert.is(
    (await crossValidate(new LogisticRegression(options), customers, 'churned', folds)).length,
    2,
  );
  const found = await gridSearch(new Lasso(options), { alpha: [1] }, customers, 'age', folds);
  assert.is(found.bestParams.alpha, 1);
  await new KMeans({ ...options, nClusters: 2 }).fit(customers);
  const column: string = ['churned'][0]!;
  await new LogisticRegression(options).fit(customers, column);
  await new LogisticRegression(options).fit(customers as unknown as Row[], 'churned');
});

test('an unknown column name fails at compile time and at run time', async () => {
  const known: ColumnOf<Customer, 'churned'> = 'churned';
  const isNone: [ColumnOf<Customer, 'churnd'>] extends [never] ? true : false = true;
  assert.equal([known, isNone], ['churned', true]);
  const misspelt: string = 'churnd';
  const said = await new LogisticRegression(options).fit(customers, misspelt).then(String, String);
  assert.match(said, /target must be a column of the rows: .*churned.*, got churnd/);
});

test('fit is callable on a union of classifiers and regressors', async () => {
  const rows: Row[] = Array.from({ length: 20 }, (_, i) => ({ age: i, churned: Number(i > 9) }));
  const column: string = 'churned';
  for (const model of [new LogisticRegression(options), new Lasso(options)]) {
    const fitted = await model.fit(rows, column);
    assert.is((await fitted.predict(rows)).length, rows.length);
  }
  type Any = LogisticRegression | RandomForestRegressor | MetricLearning | KMeans;
  const models: Any[] = [new RandomForestRegressor(options), new KMeans({ nClusters: 2 })];
  for (const model of models) assert.ok((await model.fit([[1], [2], [3]], [0, 1, 1])).summary);
  for (const model of models) assert.ok((await model.fit(customers, 'age')).summary);
});

test('load returns the fitted model type of the given class', async () => {
  const rows = customers.map(({ age, churned }) => ({ age, square: age ** 2, churned }));
  await withFolder(async (folder) => {
    const saved = async <Model extends { save(to: string): Promise<void> }>(model: Model) => {
      const to = join(folder, model.constructor.name);
      await model.save(to);
      return to;
    };
    const clusters = await new KMeans({ ...options, nClusters: 2 }).fit(rows);
    const own: KMeansModel = await load(await saved(clusters), KMeans);
    assert.equal(own.clusterCenters, clusters.clusterCenters);
    const place = await new MetricLearning({ ...options, nComponents: 1 }).fit(rows, 'churned');
    const factors: FactorModel = await load(await saved(place), MetricLearning);
    assert.equal(factors.components, place.components);
    const coder = await new Autoencoder({ ...options, hiddenLayerSizes: '1', maxIter: 1 }).fit(
      rows,
    );
    const codes: AutoencoderModel = await load(await saved(coder), Autoencoder);
    assert.equal(codes.transformOne(rows[0]!), coder.transformOne(rows[0]!));
  });
});

test('hover texts name no file that the package lacks', () => {
  const packed = /^src\/(apps\/api|engine\/(program|scheduler)|models\/custom)\//;
  const files = readTree().filter(({ path }) => packed.test(path));
  assert.ok(files.length > 40);
  for (const { path } of files) {
    const text = readFileSync(join(packageFolder, path), 'utf8');
    for (const [comment] of text.matchAll(/\/\*\*[^]*?\*\//g)) {
      assert.not.match(comment, /\.ts\b/, path);
    }
  }
});

const program = `
import { crossValidate, Lasso, LogisticRegression, load, MatrixFactorization, RandomForestClassifier, train } from 'perpetuum';
import type { GradientBoostingClassifier, GradientBoostingRegressor, Row } from 'perpetuum';
interface Customer { age: number; city?: string; churned: boolean }
export async function main(customers: Customer[]): Promise<void> {
  const model = await new LogisticRegression({ lambda: 1 }).fit(customers, 'churned');
  await model.predict(customers);
  await crossValidate(new Lasso(), customers, 'age');
  await (await load('model', MatrixFactorization)).recommend('alice');
  await train({ model: 'mlr', data: 'a.csv' });
}
export async function compare(rows: Row[], target: string): Promise<void> {
  for (const model of [new RandomForestClassifier(), new Lasso()]) {
    await (await model.fit(rows, target)).score(rows);
  }
}
export async function either(model: GradientBoostingClassifier | GradientBoostingRegressor, rows: Row[]): Promise<void> {
  await (await model.fit(rows, 'churned')).predict(rows);
}
`;

/** A minute: both compilers read all declarations, and the older one comes from the registry. */
function testDeclarations(): Promise<void> {
  return withFolder((folder) => {
    const npm = ['install', '--no-audit', '--no-fund', 'typescript@5', '@types/node@20'];
    const shell = process.platform === 'win32';
    writeFileSync(join(folder, 'package.json'), '{ "private": true, "type": "module" }\n');
    const installed = spawnSync('npm', npm, { cwd: folder, encoding: 'utf8', shell });
    assert.is(installed.status, 0, installed.stderr);
    symlinkSync(packageFolder, join(folder, 'node_modules/perpetuum'), 'junction');
    for (const name of ['program.mts', 'program.cts']) writeFileSync(join(folder, name), program);
    writeFileSync(join(folder, 'wrong.mts'), program.replace("'churned')", "'churnd')"));
    const strict = ['--strict', '--exactOptionalPropertyTypes', '--skipLibCheck', 'false'];
    const target = ['--noEmit', '--target', 'es2022', '--lib', 'es2022', '--module', 'nodenext'];
    for (const from of [folder, packageFolder]) {
      const compiler = join(from, 'node_modules/typescript/bin/tsc');
      const check = (...files: string[]) => {
        const asked = [compiler, ...strict, ...target, '--types', 'node', ...files];
        return spawnSync(process.execPath, asked, { cwd: folder, encoding: 'utf8' }).stdout;
      };
      assert.is(check('program.mts', 'program.cts'), '');
      assert.match(check('wrong.mts'), /^wrong\.mts.*error TS/);
    }
  });
}

if (all) {
  test('the declarations pass strict compilers, old and new, without the DOM', testDeclarations);
}

test.after(close);
test.run();
