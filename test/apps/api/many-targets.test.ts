// A model of several targets reads the rows once, and predicts what the model of each target does.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { schemaForTarget } from '../../../src/engine/dataset/targets.ts';
import * as P from '../../../src/index.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';

const rows = upTo(80).map((i) => ({
  price: (i * 7) % 31,
  city: ['Oslo', 'Paris'][i % 2]!,
  size: (i * 7) % 31 > 15 ? 'large' : 'small',
  isNew: i % 2 === 0,
  floor: i % 3,
}));
const targets = ['size', 'isNew', 'floor'] as const;

test.after(P.close);

test('predict: each cell is read once, and each target has its own classes', async () => {
  const model = await new P.GaussianNB({ threads: 1 }).fitTargets(rows, targets);
  let reads = 0;
  const predicted = await model.predict(
    rows.map(({ price, city }) => ({
      city,
      get price() {
        return (reads++, price);
      },
    })),
  );
  assert.is(reads, rows.length);
  for (const name of targets)
    assert.equal(
      predicted.map((row) => row[name]),
      await model.of(name).predict(rows),
    );
  assert.equal(await model.predict(rows.values(), { strict: true }), predicted);
  assert.equal(await model.predict(rows.slice(0, 2)), predicted.slice(0, 2));
  assert.equal(await model.predict([]), []);
  const strict = () => model.predict([{ price: 1, city: 'Rome' }], { strict: true });
  await assertRefused(strict, 'must be one of', 'ERR_DATA');
});

test('score: each cell is read once, and each target gets the scores of its model', async () => {
  const model = await new P.GaussianNB({ threads: 1 }).fitTargets(rows, targets);
  let reads = 0;
  const counted = rows.map((row) => ({
    ...row,
    get price() {
      return (reads++, row.price);
    },
  }));
  const scores = await model.score(counted);
  assert.is(reads, rows.length);
  for (const name of targets) assert.equal(scores[name], await model.of(name).score(rows));
  const features = rows.map(({ price, city }) => ({ price, city }));
  const lists = Object.fromEntries(targets.map((name) => [name, rows.map((row) => row[name])]));
  assert.equal(await model.score(features, lists as never), scores);
  const gaps = [{ ...rows[0]!, size: null }, ...rows];
  assert.equal(await model.score(gaps), scores);
  await assertRefused(() => model.score(features), 'must contain each target');
  const lacking = rows.map(({ floor: _, ...row }) => row);
  await assertRefused(() => model.score(lacking), 'no floor');
});

test('the schemas of all targets take linear time, and still ignore the other targets', () => {
  let reads = 0;
  const columns = upTo(100).map((at) => ({
    at,
    get name() {
      return (reads++, `store${at}`);
    },
  }));
  const schema = { leftOut: [], targets: columns } as never;
  const schemas = upTo(100).map((at) => schemaForTarget(schema, `store${at}`));
  assert.ok(reads <= 2 * columns.length, `${reads} reads`);
  assert.is(schemas[7]!.label!.at, 7);
  assert.equal(
    structuredClone(schemas[7]!).leftOut.map(({ at }) => at),
    upTo(100).toSpliced(7, 1),
  );
});

test('if no row has all targets, the refusal says why rows were skipped', async () => {
  const halves = rows.map((row, i) => ({ ...row, [i % 2 ? 'size' : 'isNew']: null }));
  const fit = () => new P.GaussianNB({ threads: 1 }).fitTargets(halves, targets);
  await assertRefused(fit, '80 skipped (missing label: 80)', 'ERR_DATA');
});

test.run();
