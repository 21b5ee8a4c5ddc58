// Importances on rows whose target depends on known features.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng, drawNormal } from '../../../src/base/prng.ts';
import * as P from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { answerTo } from '../../helpers/transcript.ts';

test.after(() => P.close());

const prng = createPrng(6);
const normal = () => drawNormal(prng);
const options = { threads: 1, nEstimators: 10 };
const findColumn = ({ columns }: P.Explanation, wanted: string) =>
  columns.find(({ name }) => name === wanted)!;

for (const [type, toLabel] of [
  [P.RandomForestRegressor, Number],
  [P.RandomForestClassifier, (x: number) => `class ${Math.round(Math.tanh(x))}`],
] as const) {
  test(`split gains: each of several targets has its own (${type.name})`, async () => {
    const rows = upTo(400).map(() => {
      const [a, b] = [normal(), normal()];
      return { a, b, ofA: toLabel(2 * a), ofB: toLabel(b) };
    });
    const model = await new type(options).fitTargets(rows, ['ofA', 'ofB']);
    assert.ok(findColumn(await model.of('ofA').explain(), 'a').gain > 0.85);
    assert.ok(model.of('ofB').featureImportances[1]! > 0.85);
  });
}

/** `a` decides the heavy rows, and `b` the light ones. */
const weighted = upTo(240).map((row) => {
  const [a, b, isHeavy] = [normal(), normal(), row % 4 === 0];
  return { a, b, side: Number(isHeavy), w: isHeavy ? 12 : 1, y: isHeavy ? a : b };
});
const fitWeighted = () =>
  new P.GradientBoostingRegressor({ ...options, sampleWeight: 'w' }).fit(weighted, 'y');

test('explain: a row of weight 2 counts as two rows, except in the margins', async () => {
  const model = await fitWeighted();
  const repeated = await model.explain(weighted.flatMap((row) => upTo(row.w).map(() => row)));
  const omitMargins = ({ columns }) => columns.map(({ margin: _, minor: __, ...column }) => column);
  for (const sampleWeight of ['w', weighted.map(({ w }) => w)]) {
    const found = await model.explain(weighted, { sampleWeight });
    assert.equal(omitMargins(found), omitMargins(repeated));
    assert.equal([found.baseValue, found.nSamples], [repeated.baseValue, weighted.length]);
    assert.ok(findColumn(found, 'a').margin! > 2 * findColumn(repeated, 'a').margin!);
  }
});

test('explain: refuses weights that it would ignore, or that would renumber the rows', async () => {
  const model = await fitWeighted();
  const refuse = (rows, more) => model.explain(rows, more).catch(({ message }) => message);
  assert.match(await refuse(undefined, { sampleWeight: 'w' }), 'needs rows');
  const zeros = weighted.map((row, i) => ({ ...row, w: i % 2 }));
  for (const sampleWeight of ['w', zeros.map(({ w }) => w)])
    assert.match(await refuse(zeros, { sampleWeight, row: 2 }), 'weight 0');
});

test('explain: --sample-weight gives the importances of the library', () =>
  withFolder(async (folder) => {
    const model = await fitWeighted();
    const [saved, file] = [join(folder, 'model'), join(folder, 'rows.csv')];
    await model.save(saved);
    writeFileSync(file, [Object.keys(weighted[0]!), ...weighted.map(Object.values)].join('\n'));
    const { share } = findColumn(await model.explain(weighted, { sampleWeight: 'w' }), 'a');
    const answer = await answerTo(`$ perpetuum explain ${saved} ${file} --sample-weight w`);
    assert.match(answer, new RegExp(`\\ba +${Math.round(100 * share!)}% ±`));
  }));

test('explain: finds a feature that alternates from row to row in a large file', async () => {
  const rows = upTo(8000).map((row) => ({ a: row % 2, b: normal(), y: 3 * (row % 2) + normal() }));
  const model = await new P.Ridge({ threads: 1 }).fit(rows, 'y');
  assert.ok(findColumn(await model.explain(rows), 'a').share! > 0.9);
});

test('partial dependence: the curve of a weak feature lies at the base value', async () => {
  const rows = upTo(2000).map(() => {
    const [size, idle] = [normal(), normal()];
    return { size, idle, price: 600 * size + idle / 10 };
  });
  const model = await new P.LinearRegression({ threads: 1 }).fit(rows, 'price');
  for (const first of [0, 400, 800]) {
    const found = await model.explain(rows.slice(first));
    const { partialDependence } = findColumn(found, 'idle');
    assert.ok(partialDependence.length > 0);
    // The mean of 300 random rows would be off by about 35.
    for (const { score } of partialDependence)
      assert.ok(Math.abs(score - found.baseValue!) < 5, `${score} is not ${found.baseValue}`);
  }
});

test.run();
