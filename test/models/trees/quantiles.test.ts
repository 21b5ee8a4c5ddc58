// Several quantiles in one model of boosting.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import {
  close,
  convert,
  GradientBoostingRegressor,
  type GradientBoostingOptions,
} from '../../../src/index.ts';
import { openModel } from '../../../src/models/anywhere/row-model.ts';
import { tableModels } from '../../../src/models/anywhere/table-models.ts';
import { findFitted } from '../../../src/apps/api/fitted/fitted.ts';
import { perpetuum, withFolder } from '../../helpers/command.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';

test.after(close);

/** The labels are far from 0, so the model has an offset. */
function drawRows(length: number, seed: number, cities = 'abc') {
  const { uniform, below } = createPrng(seed);
  return Array.from({ length }, () => {
    const [x, city] = [uniform(), below(cities.length)];
    return { x, city: cities[city]!, y: 1e6 + 3 * x + city + 4 * x * uniform() };
  });
}

const [rows, later] = [drawRows(300, 1), drawRows(100, 2)];
const [levels, view] = [[0.3, 0.4, 0.5, 0.6], { quantiles: true } as const];
const fit = (options: GradientBoostingOptions, data = rows) =>
  new GradientBoostingRegressor({
    nEstimators: 15,
    learningRate: 0.3,
    threads: 1,
    quantile: levels,
    ...options,
  }).fit(data, 'y');
const ascends = (row: readonly number[]) => row.every((x, i) => i === 0 || row[i - 1]! <= x);
const transpose = (columns: number[][]) =>
  columns[0]!.map((_, i) => columns.map((column) => column[i]!));

test('quantiles: are those of separate fits, except where these cross', async () => {
  const options = { validationFraction: 0.2, earlyStoppingRounds: 2 };
  const model = await fit(options);
  const columns: number[][] = [];
  for (const quantile of levels)
    columns.push(await (await fit({ ...options, quantile })).predict(later));
  const [joint, separate] = [await model.predict(later, view), transpose(columns)];
  assert.ok(joint.every(ascends) && !separate.every(ascends));
  separate.forEach((row, i) => ascends(row) && assert.equal(joint[i], row));
  assert.equal([model.quantiles, await model.predict(later)], [levels, columns[2]]);
  const anywhere = openModel(findFitted(model)!, tableModels);
  assert.equal(
    later.map((row) => anywhere.quantiles!(row)),
    joint,
  );
  assert.equal([...(await model.stagedPredict(later, view))].at(-1), joint);
  const replayed = await new GradientBoostingRegressor({ settings: model }).fit(rows, 'y');
  assert.equal(await replayed.predict(later, view), joint);
});

test('quantiles: a warm start continues each level, also with a new category', async () => {
  const more = drawRows(200, 3, 'abcd');
  const joint = await (await fit({ warmStart: await fit({}) }, more)).predict(more, view);
  const alone = await fit({ quantile: 0.3, warmStart: await fit({ quantile: 0.3 }) }, more);
  const lowest = await alone.predict(more);
  assert.ok(joint.every((row, i) => row[0]! <= lowest[i]!));
  assert.ok(joint.filter((row, i) => row[0] === lowest[i]).length > more.length / 2);
  const warmStart = await fit({});
  await assertRefused(
    () => new GradientBoostingRegressor({ warmStart, loss: 'squared_error' }).fit(more, 'y'),
    'quantile to its levels: 0.3,0.4,0.5,0.6',
  );
});

test('quantiles: a base margin shifts every level, in every view', async () => {
  const withMargin = rows.map((row, i) => ({ ...row, known: i % 7, y: row.y + (i % 7) }));
  const model = await fit({ baseMargin: 'known' }, withMargin);
  const joint = await model.predict(withMargin, view);
  const views = [
    withMargin.map((row) => model.predictOne(row, view)),
    [...(await model.stagedPredict(withMargin, view))].at(-1),
    (await (await fit({})).predict(rows, view)).map((row, i) => row.map((x) => x + (i % 7))),
  ];
  for (const other of views)
    assert.ok(other.every((row, i) => row.every((x, k) => Math.abs(x - joint[i]![k]!) < 1e-4)));
});

test('quantiles: the command line has a column for each, and exports are refused', () =>
  withFolder(async (folder) => {
    writeFileSync(
      join(folder, 'rows.csv'),
      ['x,city,y', ...rows.map((row) => Object.values(row).join()), ''].join('\n'),
    );
    const run = (command: string) => perpetuum(command.split(' '), folder);
    await run(
      'train boosting rows.csv --label y --quantile 0.4,0.5,0.6 --n-estimators 15 --out model',
    );
    assert.match(readFileSync(join(folder, 'model/model.json'), 'utf8'), '"format": 8');
    await run('predict model rows.csv --as csv --out predicted.csv');
    const [header, ...lines] = readFileSync(join(folder, 'predicted.csv'), 'utf8')
      .trimEnd()
      .split('\n');
    assert.is(header, 'prediction,quantile_0.4,quantile_0.5,quantile_0.6');
    assert.ok(lines.every((line) => ascends(line.split(',').slice(1).map(Number))));
    const refusal = await convert(join(folder, 'model'), join(folder, 'model.onnx')).catch(String);
    assert.match(refusal as string, 'supports one quantile');
  }));

test('quantiles: invalid levels and combinations are refused', async () => {
  const explain = (options: GradientBoostingOptions) =>
    Promise.resolve()
      .then(() => fit(options))
      .then(() => '', String);
  for (const quantile of [[], [0.5, 0.1], [0.5, 0.5], [0, 0.5], [0.5, 1], [NaN]])
    assert.match(await explain({ quantile }), 'between 0 and 1 in ascending order');
  assert.match(await explain({ interval: 90 }), 'mutually exclusive');
  const single = await fit({ quantile: 0.5 });
  assert.match((await single.predict(later, view).catch(String)) as string, 'with a list');
});

test.run();
