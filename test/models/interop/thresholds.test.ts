// Imported trees keep their library's comparisons where they meet other features. differential/ compares with the libraries.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { computeCuts, createRounder } from '../../../src/data/cells/thresholds.ts';
import * as P from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { fuzz } from '../../helpers/fuzz.ts';
import { runOnnx } from '../../helpers/onnx-runtimes.ts';

test.after(P.close);

test('thresholds: a rounded value is a float32 on the same side of every cut', () => {
  fuzz({ seeds: 200, seconds: 2 }, (seed) => {
    const prng = createPrng(seed);
    const center = [0, 27.4, -20240115, 4e15, 1e300, -1e300][seed % 6]!;
    const step = (Math.abs(center) || 1) * 2 ** -(10 + (prng.uint32() % 43));
    const draw = () => center + step * ((prng.uint32() % 41) - 20);
    const thresholds = [...new Set(upTo(seed % 30).map(draw))].sort((a, b) => a - b);
    const [cuts, round] = [computeCuts(thresholds), createRounder(thresholds)];
    for (const x of [...upTo(50).map(draw), ...thresholds, Infinity, -Infinity, 0]) {
      assert.ok(Number.isFinite(round(x)) && Math.fround(round(x)) === round(x));
      assert.equal(
        cuts.map((cut) => round(x) <= cut),
        thresholds.map((threshold) => x <= threshold),
      );
    }
    assert.ok(Number.isNaN(round(NaN)));
  });
});

/** A LightGBM model that counts the thresholds below column `day`. */
const writeCounter = (thresholds: readonly number[]) => `tree
num_tree_per_iteration=1
max_feature_idx=1
objective=regression
feature_names=day noise
feature_infos=[0:1] [0:1]
${thresholds
  .map(
    (threshold, i) => `Tree=${i}
num_leaves=2
split_feature=0
split_gain=1
threshold=${threshold}
decision_type=2
left_child=-1
right_child=-2
leaf_value=0 1`,
  )
  .join('\n')}
end of trees
`;

async function importCounter(folder: string, thresholds: readonly number[]) {
  const path = join(folder, `${thresholds.length}`);
  writeFileSync(`${path}.txt`, writeCounter(thresholds));
  await P.convert(`${path}.txt`, path);
  return P.load(path);
}

const rows = upTo(60).map((i) => ({ day: 20240101 + (i % 20), noise: i % 3 }));
const listHalves = (count: number, step: number) => upTo(count).map((i) => 20240101.5 + step * i);
const count = (thresholds: readonly number[]) =>
  rows.map(({ day }) => thresholds.filter((threshold) => day > threshold).length);

test('thresholds: the members of an ensemble keep their own', () =>
  withFolder(async (folder) => {
    const lists = [listHalves(19, 1), listHalves(6, 3.25)];
    const estimators = [];
    for (const list of lists)
      estimators.push([`${list.length}`, await importCounter(folder, list)]);
    const model = await new P.VotingRegressor({ estimators }).fit(rows, count(lists[0]!));
    const wanted = count(lists.flat()).map((sum) => sum / 2);
    assert.equal(Array.from(await model.predict(rows)), wanted);
    assert.equal(Array.from(await model.predict(rows.map(Object.values))), wanted);
    assert.equal(
      rows.map((row) => model.predictOne(row)),
      wanted,
    );
  }));

test('thresholds: they outlast a warm start, and an export has them in float64 or is refused', () =>
  withFolder(async (folder) => {
    const thresholds = listHalves(19, 1);
    const y = count(thresholds).map((sum, i) => sum + rows[i]!.noise);
    const warmStart = await importCounter(folder, thresholds);
    const options = { nEstimators: 3, learningRate: 1, minSamplesLeaf: 1, threads: 1, warmStart };
    for (const X of [rows.map(Object.values), rows]) {
      const model = await new P.GradientBoostingRegressor(options).fit(X, y);
      await model.save(join(folder, 'warm'));
      const found = await (await P.load(join(folder, 'warm'))).predict(X);
      assert.ok(
        found.every((x, i) => Math.abs(x - y[i]!) < 0.1),
        found.join(),
      );
    }
    await P.convert(join(folder, 'warm'), join(folder, 'warm.onnx'));
    const day = [Float64Array.from(rows, (row) => row.day), rows.length, 1] as const;
    const noise = [Float32Array.from(rows, (row) => row.noise), rows.length, 1] as const;
    const { prediction } = await runOnnx(readFileSync(join(folder, 'warm.onnx')), { day, noise });
    assert.ok(
      prediction!.every((x, i) => Math.abs(x - y[i]!) < 0.1),
      prediction!.join(),
    );
    await P.convert(join(folder, 'warm.onnx'), join(folder, 'again'));
    const again = await (await P.load(join(folder, 'again'))).predict(rows);
    assert.ok(
      again.every((x, i) => Math.abs(x - y[i]!) < 0.1),
      again.join(),
    );
    const refusal = await P.convert(join(folder, 'warm'), join(folder, 'warm.json')).catch(String);
    assert.match(refusal, /XGBoost would round the column "day".*export it to FILE.onnx/s);
  }));

test.run();
