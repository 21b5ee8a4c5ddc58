// Models of XGBoost give the same predictions here, and models of Perpetuum are unchanged after a conversion to
// XGBoost's JSON and back. test/testdata/xgboost.json has three models of XGBoost 1.7.4 with rows and its own
// predictions.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  close,
  load,
  VotingRegressor,
} from '../../../src/index.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import { createTreeScorer } from '../../../src/models/trees/one-row.ts';
import { nextFloat } from '../../../src/base/floats.ts';
import {
  getBoosterTrees,
  type JsonModel,
  type JsonTree,
} from '../../../src/models/interop/xgboost/json.ts';
import { readXgboost } from '../../../src/models/interop/xgboost/read.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { packageFolder } from '../../helpers/command.ts';

type Case = {
  /** As XGBoost has written it. */
  readonly model: string;
  readonly rows: readonly (readonly (number | null)[])[];
  readonly predictions: readonly (readonly number[])[];
};
const file = join(packageFolder, 'test/testdata/xgboost.json');
const cases = JSON.parse(readFileSync(file, 'utf8')) as Record<string, Case>;

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-xgboost-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

for (const [name, { model, rows, predictions }] of Object.entries(cases)) {
  test(`xgboost: an imported model reproduces XGBoost's predictions (${name})`, () => {
    const { facts, values } = readXgboost('model.json', model);
    const walk = createTreeScorer({ ...facts, scale: 1 }, values);
    rows.forEach((row, i) => {
      const scores = walk(row.map((x) => x ?? NaN));
      const sum = scores.reduce((all, score) => all + Math.exp(score), 0);
      const found =
        facts.classes.length === 0 ? scores : scores.map((score) => Math.exp(score) / sum);
      const wanted = predictions[i]!;
      // With two classes, XGBoost returns the probability of the second.
      const own = wanted.length < found.length ? found.slice(1) : found;
      own.forEach((x, k) => {
        const slack = 1e-5 * Math.max(1, Math.abs(wanted[k]!));
        assert.ok(Math.abs(x - wanted[k]!) < slack, `row ${i}: ${x}, there ${wanted[k]}`);
      });
    });
  });
}

const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
const convert = (from: string, to: string) => runJob({ command: 'convert', from, to }, hooks);

test('xgboost: a native model survives a round trip through XGBoost JSON', async () => {
  const prng = createPrng(4);
  const X = Array.from({ length: 300 }, () => [prng.below(9), prng.uniform(), prng.below(3)]);
  const y = X.map(([a = 0, b = 0, c = 0]) => a * b + c);
  const numbers = await new GradientBoostingRegressor({ threads: 1, nEstimators: 15 }).fit(X, y);
  const classes = await new GradientBoostingClassifier({ threads: 1, nEstimators: 15 }).fit(
    X,
    y.map((x) => (x > 3 ? 1 : 0)),
  );
  for (const [name, model] of Object.entries({ numbers, classes })) {
    const [own, json, back] = [name, `${name}.json`, `${name}-back`].map((part) =>
      join(folder, part),
    );
    await model.save(own!);
    await convert(own!, json!);
    await convert(json!, back!);
    const again = await load(back!);
    for (const [i, row] of X.slice(0, 50).entries()) {
      const [a, b] = [Number(model.predictOne(row)), Number(again.predictOne(row))];
      assert.ok(Math.abs(a - b) < 1e-5, `${name}, row ${i}: ${a}, ${b}`);
    }
  }
});

test('xgboost: a split between missing and present values is kept', async () => {
  const prng = createPrng(6);
  const rows = Array.from({ length: 200 }, (_, i) => {
    return { size: prng.below(9), age: i % 4 ? prng.uniform() : null };
  });
  const y = rows.map(({ size, age }) => size + (age === null ? 50 : 0));
  const model = await new GradientBoostingRegressor({ threads: 1, nEstimators: 5 }).fit(rows, y);
  const [own, json] = [join(folder, 'missing'), join(folder, 'missing.json')];
  await model.save(own);
  await convert(own, json);
  const { facts, values } = readXgboost(json, readFileSync(json, 'utf8'));
  const walk = createTreeScorer({ ...facts, scale: 1 }, values);
  for (const row of rows.slice(0, 20)) {
    const [there = NaN] = walk([row.size, row.age ?? NaN]);
    assert.ok(Math.abs(there - model.predictOne(row)) < 1e-4, `${there}, ${model.predictOne(row)}`);
  }
});

test('xgboost: sibling nodes are adjacent, also at categorical splits', async () => {
  const cities = ['Bern', 'Kyiv', 'Oslo', 'Rome'];
  const rows = Array.from({ length: 200 }, (_, i) => ({ size: i % 23, city: cities[i % 4]! }));
  const y = rows.map(({ size }, i) => size + [0, 80, 10, 50][i % 4]!);
  const model = await new GradientBoostingRegressor({
    threads: 1,
    nEstimators: 5,
    maxDepth: 3,
  }).fit(rows, y);
  const [saved, json] = [join(folder, 'cities'), join(folder, 'cities.json')];
  await model.save(saved);
  await convert(saved, json);
  const text = readFileSync(json, 'utf8');
  const { trees } = getBoosterTrees((JSON.parse(text) as JsonModel).learner.gradient_booster);
  assert.ok(trees.some((tree) => tree.categories_nodes.length > 0));
  for (const { left_children: left, right_children: right, parents } of trees) {
    assert.equal(
      right,
      left.map((child) => (child < 0 ? -1 : child + 1)),
    );
    left.forEach(
      (child, node) => child < 0 || assert.equal(parents.slice(child, child + 2), [node, node]),
    );
  }
  const { facts, values } = readXgboost(json, text);
  const walk = createTreeScorer({ ...facts, scale: 1 }, values);
  for (const row of rows) {
    const [there = NaN] = walk([row.size, cities.indexOf(row.city)]);
    assert.ok(Math.abs(there - model.predictOne(row)) < 1e-4, `${there}, ${model.predictOne(row)}`);
  }
});

/** A tree that splits by its only column at 0.5. */
const stump = (low: number, high: number): JsonTree => ({
  left_children: [1, -1, -1],
  right_children: [2, -1, -1],
  split_indices: [0, 0, 0],
  split_conditions: [0.5, low, high],
  split_type: [0, 0, 0],
  default_left: [1, 0, 0],
  loss_changes: [1, 0, 0],
  sum_hessian: [2, 1, 1],
  categories: [],
  categories_nodes: [],
  categories_segments: [],
  categories_sizes: [],
  tree_param: {},
  parents: [],
  base_weights: [],
  id: 0,
});

type Shape = {
  readonly trees: readonly JsonTree[];
  readonly info?: readonly number[];
  readonly parallel?: number;
  readonly classes?: number;
  readonly targets?: number;
  readonly weights?: readonly number[];
  /** Version that writes the weights of trees; its layout is its own. */
  readonly version?: '3.2' | '3.3' | '3.4';
  readonly ends?: readonly number[];
  readonly enc?: readonly object[];
  readonly best?: number;
};

function createModelText(shape: Shape): string {
  const { trees, parallel = 1, classes = 0, targets = 1, weights, version = '3.2', best } = shape;
  const { info = trees.map(() => 0), ends, enc } = shape;
  const model = {
    gbtree_model_param: { num_parallel_tree: `${parallel}` },
    tree_info: info,
    trees,
    ...(ends && { iteration_indptr: ends }),
    ...(enc && { cats: { enc } }),
  };
  const gbtree = { name: 'gbtree', model };
  const dart = {
    '3.2': { name: 'dart', gbtree, weight_drop: weights },
    '3.3': { ...gbtree, weight_drop: weights },
    '3.4': { name: 'gbtree', model: { ...model, weight_drop: weights } },
  };
  return JSON.stringify({
    learner: {
      attributes: best === undefined ? {} : { best_iteration: `${best}` },
      feature_names: ['x'],
      gradient_booster: weights ? dart[version] : gbtree,
      learner_model_param: {
        base_score: '0',
        num_class: `${classes}`,
        num_feature: '1',
        num_target: `${targets}`,
      },
      objective: { name: classes > 0 ? 'multi:softprob' : 'reg:squarederror' },
    },
  });
}

function predictScores(shape: Shape, x: number): readonly number[] {
  const { facts, values } = readXgboost('model.json', createModelText(shape));
  return createTreeScorer({ ...facts, scale: 1 }, values)([x]);
}

test('xgboost: import honors DART weights, parallel trees and the best iteration', () => {
  const trees = [stump(1, 2), stump(10, 20), stump(100, 200), stump(1000, 2000)];
  for (const version of ['3.2', '3.3', '3.4'] as const) {
    assert.equal(predictScores({ trees, version, weights: [1, 0.5, 0.25, 0] }, 0), [1 + 5 + 25]);
    assert.equal(
      predictScores({ trees, version, weights: [0.5] }, 0),
      [0.5 + 1110],
      'others have 1',
    );
  }
  assert.equal(predictScores({ trees, parallel: 2 }, 1), [2222]);
  assert.equal(predictScores({ trees, parallel: 2, best: 0 }, 1), [22]);
  assert.equal(predictScores({ trees, best: 2 }, 0), [111]);
  assert.equal(
    predictScores({ trees, ends: [0, 1, 4], best: 0 }, 0),
    [1],
    'turns of one and three trees',
  );
  const info = [0, 0, 1, 1];
  assert.equal(predictScores({ trees, info, parallel: 2, classes: 2 }, 0), [11, 1100]);
  assert.throws(
    () => predictScores({ trees, info: [0, 0, 0, 1], classes: 2 }, 0),
    /different numbers of trees/,
  );
  assert.throws(() => predictScores({ trees, targets: 2 }, 0), /several outputs/);
});

test('xgboost: reads the category names that newer versions store', async () => {
  const bytes = Array.from(new Int8Array(Buffer.from('BernZürich')));
  const split = { ...stump(1, 2), split_type: [1, 0, 0], categories: [1], categories_nodes: [0] };
  const tree = { ...split, categories_segments: [0], categories_sizes: [1] };
  const lists = {
    texts: { offsets: [0, 4, 11], values: bytes },
    years: { type: 4, values: [1990, 2000] },
  };
  const cells = { texts: ['Bern', 'Zürich'], years: [1990, 2000] };
  for (const name of ['texts', 'years'] as const) {
    const [file, to] = [join(folder, `${name}.json`), join(folder, name)];
    writeFileSync(file, createModelText({ trees: [tree], enc: [lists[name]] }));
    await convert(file, to);
    const model = await load(to);
    assert.equal(
      cells[name].map((x) => model.predictOne({ x })),
      [1, 2],
    );
  }
});

test('xgboost: refuses category names that versions 3.1 to 3.3 have cut off', () => {
  const enc = [
    { offsets: [0, 4, 10], values: [...new Int8Array(Buffer.from('BernZürich'))].slice(0, 10) },
  ];
  const model = JSON.parse(createModelText({ trees: [stump(1, 2)], enc }));
  const read = (version: number[]) => readXgboost('m.json', JSON.stringify({ ...model, version }));
  assert.throws(() => read([3, 2, 0]), /3\.2\.0 has cut off the category names of column x/);
  assert.not.throws(() => read([3, 4, 2]));
});

test('xgboost: an entry that a sparse row lacks is missing, and a stored 0 is not', async () => {
  const [file, to] = [join(folder, 'sparse.json'), join(folder, 'sparse')];
  const tree = { ...stump(1, 2), split_conditions: [0.5, 1, 2], default_left: [0, 0, 0] };
  writeFileSync(file, createModelText({ trees: [tree] }));
  await convert(file, to);
  const model = await load(to);
  const rows = { columns: 1, rowStart: [0, 0, 1, 2], index: [0, 0], value: [0, 1] };
  assert.equal(await model.predict(rows), [2, 1, 2]);
  assert.equal(await model.apply(rows), await model.apply([[NaN], [0], [1]]));
  const voting = await new VotingRegressor({ estimators: [['a', model]] }).fit(rows, [2, 1, 2]);
  assert.equal(await voting.predict(rows), [2, 1, 2]);
  const options = { warmStart: model, nEstimators: 1, learningRate: 1, minSamplesLeaf: 1 };
  const updated = await new GradientBoostingRegressor(options).fit(rows, [5, 1, 2]);
  assert.equal(await updated.predict(rows), await updated.predict([[NaN], [0], [1]]));
});

test('xgboost: unsupported files are rejected with a reason', async () => {
  const { learner } = JSON.parse(cases['two']!.model.replaceAll('NaN', '0')) as {
    learner: Record<string, unknown>;
  };
  const wrong: readonly (readonly [string, RegExp])[] = [
    ['{', /ERR_DATA .*must be an XGBoost JSON model/],
    [
      '\x80\x04pickle',
      /ERR_DATA .*must be an ONNX model, an XGBoost JSON model, or a LightGBM text or JSON model.*from_scikit_learn.py/,
    ],
    ['{"a":1}', /ERR_DATA .*it has no "learner"/],
    [
      JSON.stringify({ learner: { ...learner, gradient_booster: { name: 'gblinear' } } }),
      /ERR_DATA .*its booster is gblinear.* train a linear model/,
    ],
    ['{L\0\0\0\0\0\0\0\x07learner{', /ERR_DATA .*it is UBJSON.*save_model\('model.json'\)/],
    [
      createModelText({
        trees: [{ ...stump(1, 2), tree_param: { size_leaf_vector: '2' } }],
        classes: 2,
      }),
      /ERR_DATA .*multi_strategy='one_output_per_tree'/,
    ],
    [
      JSON.stringify({ learner: { ...learner, objective: { name: 'survival:cox' } } }),
      /ERR_CONFIG .*the objective must be one of .*survival:cox/,
    ],
  ];
  for (const [i, [text, reason]] of wrong.entries()) {
    const path = join(folder, `wrong${i}.json`);
    writeFileSync(path, text);
    const refused = await convert(path, join(folder, 'none')).then(
      () => 'converted',
      ({ code, message }: { code: string; message: string }) => `${code} ${message}`,
    );
    assert.match(refused, reason);
  }
});

test('xgboost: nextFloat returns the adjacent float32 value', () => {
  for (const x of [0, 1, -1, 3.5, 1e-45, -2e30, Math.fround(0.1)]) {
    const [up, down] = [nextFloat(x, 1), nextFloat(x, -1)];
    assert.ok(down < x && x < up, `${down} ${x} ${up}`);
    for (const other of [up, down]) {
      const middle = Math.fround((x + other) / 2);
      assert.ok(middle === Math.fround(x) || middle === other);
    }
  }
});

test.run();
