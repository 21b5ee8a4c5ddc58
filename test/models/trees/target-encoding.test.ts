// Trees on columns with many categories: they learn the categories' effects, no label leaks into a score, and every way
// to predict gives the same numbers.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import * as P from '../../../src/index.ts';
import { readXgboost } from '../../../src/models/interop/xgboost/read.ts';
import { createTreeScorer } from '../../../src/models/trees/one-row.ts';
import { fitQuantizer } from '../../../src/models/trees/target-encoding/quantizer.ts';
import { longTest } from '../../helpers/long.ts';
import { runOnnx } from '../../helpers/onnx-runtimes.ts';
import {
  parseTrainJob,
  resumeTraining,
  takeAllCheckpoints,
  trainOnSite,
} from '../../helpers/resumed.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-encoding-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await P.close();
});

const prng = createPrng(5);
const spell = (n: number) =>
  `x${Array.from(String(n), (digit) => 'bcdfghjklm'[Number(digit)]).join('')}x`;

/** `amount` and `kind` follow the item, and `crossed` does only together with x. `coin` is random, and so is `mood`, which is the same for all rows of a query. */
function makeRows(count: number, items = 1100) {
  const moods = Array.from({ length: count }, () => prng.below(2));
  return Array.from({ length: count }, (_, row) => {
    const [item, x, query] = [prng.below(items), prng.uniform(), Math.floor(row / 10)];
    const amount = 3 * (item % 3) + x + prng.uniform();
    return {
      item: row % 50 === 0 ? '' : spell(item),
      x: Number(x.toFixed(3)),
      w: 1 + prng.below(3),
      even: 1 + (row % 2) / 100,
      query: `q${query}`,
      note: `${spell(prng.below(200))} and ${spell(prng.below(200))}`,
      amount,
      kind: ['low', 'middle', 'high'][item % 3]!,
      large: amount > 3 ? 'yes' : 'no',
      grade: item % 3,
      coin: prng.below(2),
      noise: prng.uniform() * 12 ** 0.5,
      mood: moods[query]!,
      crossed: (item % 2 === 0) === x > 0.5 ? 4 * x + 3 : 4 * x,
    };
  });
}
type Row = ReturnType<typeof makeRows>[number];

function write(name: string, rows: readonly Row[]): string {
  const lines = [Object.keys(rows[0]!), ...rows.map((row) => Object.values(row))];
  writeFileSync(join(folder, name), lines.map((cells) => cells.join()).join('\n'));
  return join(folder, name);
}

const [rows, newRows] = [makeRows(7000), makeRows(1500)];
const [table, other] = [write('table.csv', rows), write('other.csv', newRows)];

/** A command line that reads the item, x, and the columns that it names. */
function toLine(model: string, label: string, options = '', path = table): string {
  const used = ['item', 'x', ...`${label} ${options}`.split(/[ ,]/)];
  const dropped = Object.keys(rows[0]!).filter((name) => !used.includes(name));
  return `${model} ${path} --label ${label} --drop ${dropped.join()} ${options}`;
}

async function train(line: string, threads: readonly number[] = [1]) {
  const { modelHash, objective, metrics } = await trainOnSite(
    parseTrainJob(line),
    { threads },
    () => ({}),
  );
  return { modelHash, objective, metrics };
}

test('quantizer: bins ascend in one dimension, and separate clusters in two', () => {
  const values = Float64Array.of(5, 1, 3, 3, 100);
  const line = fitQuantizer({ values, weights: Float64Array.of(1, 1, 1, 1, 0), dimensions: 1 }, 8);
  assert.equal(
    [line.bins, ...[0, 3, 5, 100].map((x) => line.findBin(Float64Array.of(x)))],
    [3, 0, 1, 2, 2],
  );
  const corners = Float64Array.of(0, 0, 0, 1, 4, 0, 4, 1);
  const plane = fitQuantizer(
    { values: corners, weights: new Float64Array(4).fill(1), dimensions: 2 },
    4,
  );
  assert.equal(
    [0, 2, 4, 6].map((at) => plane.findBin(corners.subarray(at))),
    [0, 1, 2, 3],
  );
});

for (const model of ['boosting', 'random-forest']) {
  test(`${model}: learns binary, multiclass and numeric targets from 1,100 categories`, async () => {
    const options = `--n-estimators 20 --test ${other}${model === 'boosting' ? ' --early-stopping=auto --learning-rate 0.3' : ''}`;
    // Without the column, accuracy is at most 2/3 and R² is 0.01. It is missing in 2% of the rows.
    for (const label of ['large', 'kind', 'amount']) {
      const { accuracy, r2 } = (await train(toLine(model, label, options))).metrics;
      assert.ok((accuracy ?? r2!) > 0.93, `${label}: ${accuracy ?? r2}`);
    }
  });
}

// With about six rows per category, a leak would lower each of these errors by a tenth or more.
test('boosting: random labels do not leak into training rows, held-out rows or trials', async () => {
  for (const options of ['--validation-fraction 0.3', '', `--validation ${other}`]) {
    const { objective } = await train(
      toLine('boosting', 'coin', `--n-estimators 25 --early-stopping=auto ${options}`),
    );
    assert.ok(objective > 0.68, `${options}: ${objective}`);
  }
  // Categories of two rows are in no block, so only their statistics could lower the training loss.
  const pairs = write(
    'pairs.csv',
    rows.map((row, i) => ({ ...row, item: spell(i >> 1) })),
  );
  const options = '--n-estimators 25 --no-early-stopping --max-depth 2 --categorical item';
  assert.ok((await train(toLine('boosting', 'coin', options, pairs))).objective > 0.68);
});

test('boosting: the rows of a group do not leak into each other', async () => {
  const byQuery = rows.map((row, i) => ({
    ...row,
    item: spell(i >> 1),
    grade: ((i >> 1) % 2) ^ row.mood,
  }));
  const line = toLine(
    'boosting',
    'grade',
    '--task ranking --group query --n-estimators 10 --early-stopping=auto --max-depth 2 --categorical item',
    write('groups.csv', byQuery),
  );
  // An item occurs in two rows of one group, and determines the grade. With a leak, 1 − NDCG would be 0.
  for (const options of ['', ' --validation-fraction 0.3'])
    assert.ok((await train(line + options)).objective > 0.15);
});

test('random-forest: random labels do not leak into out-of-bag estimates', async () => {
  for (const options of ['', '--sample-weight even']) {
    const { objective } = await train(
      toLine('random-forest', 'noise', `--n-estimators 15 ${options}`),
    );
    // The labels have variance 1. With weights, the rows are resampled.
    assert.ok(objective > 1, `${options}: ${objective}`);
  }
  assert.ok((await train(toLine('random-forest', 'coin', '--n-estimators 15'))).objective > 0.48);
});

const boost = (label: string, options = '') =>
  toLine('boosting', label, `--n-estimators 3 --early-stopping=auto --max-depth 3 ${options}`);
const grow = (label: string, options = '') =>
  toLine('random-forest', label, `--n-estimators 3 ${options}`);
const cases = [
  // Two workers fit two columns at once.
  boost('amount', '--categorical query'),
  boost('kind', `--sample-weight w --validation ${other}`),
  grow('amount,noise', '--sample-weight w --interval 80'),
];
const longCases = [
  boost('amount', '--interval 80 --loss huber'),
  boost('amount', '--loss poisson --exposure w'),
  boost('grade', '--task ranking --group query --validation-fraction 0.2'),
  boost('amount,noise', '--text note'),
  grow('kind,large', '--text note'),
];
for (const line of [...cases, ...longCases]) {
  const name = line.replaceAll(folder, '').replace(/ --drop \S+/, '');
  (cases.includes(line) ? test : longTest)(
    `target encoding: three hosts train the same model as one (${name})`,
    async () => {
      assert.equal(await train(line, [2, 1, 1]), await train(line));
    },
  );
}

test('target encoding: spilled rows and checkpoints give the same model', async () => {
  const line = boost('amount', '--validation-fraction 0.2');
  const { done, states } = await takeAllCheckpoints(line, { threads: [1] });
  assert.is(
    (await resumeTraining(line, { threads: [1, 1] }, states[1]!)).modelHash,
    done.modelHash,
  );
  assert.is((await train(`${line} --spill ${folder}`)).modelHash, done.modelHash);
});

test('target encoding: sparse rows are learnt and predicted', async () => {
  const line = toLine(
    'boosting',
    'large',
    `--n-estimators 8 --early-stopping=auto --learning-rate 0.5 --text note --test ${other}`,
  );
  assert.ok((await train(line)).metrics['accuracy']! > 0.93);
});

const toFeatures = (list: readonly Row[]) => list.map(({ item, x }) => ({ item: item || null, x }));
const few = { threads: 1, nEstimators: 6 } as const;

function assertNear(actual: ArrayLike<unknown>, expected: ArrayLike<number>, label: string) {
  assert.is(actual.length, expected.length, label);
  const wrong = Array.from(expected).findIndex((x, i) => !(Math.abs(x - Number(actual[i])) < 1e-4));
  assert.is(wrong, -1, `${label}: ${String(actual[wrong])}, not ${expected[wrong]}`);
}

/** Checks the saved model, single rows, ONNX and XGBoost's JSON against `expected`, the outputs of all rows. */
async function checkExports(
  model: { save(path: string): Promise<void> },
  name: string,
  probe: ReturnType<typeof toFeatures>,
  expected: readonly number[],
) {
  const saved = join(folder, name);
  await model.save(saved);
  const card = JSON.parse(readFileSync(join(saved, 'model.json'), 'utf8')) as {
    format: number;
    facts: { classes: string[]; schema: { features: { categories: string[] }[] } };
  };
  assert.is(card.format, 5);
  const isClass = card.facts.classes.length > 0;
  await P.convert(saved, `${saved}.onnx`);
  const inputs = {
    item: [probe.map(({ item }) => item ?? ''), probe.length, 1],
    x: [Float32Array.from(probe, ({ x }) => x), probe.length, 1],
  } as const;
  const outputs = await runOnnx(readFileSync(`${saved}.onnx`), inputs);
  assertNear(outputs['probabilities'] ?? Object.values(outputs)[0]!, expected, `${name} in ONNX`);
  await P.convert(saved, `${saved}.json`);
  const { facts, values } = readXgboost('model.json', readFileSync(`${saved}.json`, 'utf8'));
  const score = createTreeScorer({ ...facts, scale: 1 }, values);
  const { categories } = card.facts.schema.features[0]!;
  const fromSets = probe.flatMap(({ item, x }) => {
    const scores = score([categories.includes(item!) ? categories.indexOf(item!) : NaN, x]);
    const sum = scores.reduce((all, s) => all + Math.exp(s), 0);
    return isClass ? scores.map((s) => Math.exp(s) / sum) : scores;
  });
  assertNear(fromSets, expected, `${name} as sets`);
}

test('target encoding: exports and single rows agree, also for missing and unknown categories', async () => {
  const probe = toFeatures(makeRows(200, 1300));
  const classifier = await new P.GradientBoostingClassifier(few).fit(
    toFeatures(rows),
    rows.map(({ kind }) => kind),
  );
  const probabilities = (await classifier.predictProba(probe)).flatMap((row) => Array.from(row));
  await checkExports(classifier, 'classes', probe, probabilities);
  const forest = await new P.RandomForestRegressor({ ...few, maxDepth: 5 }).fit(
    toFeatures(rows),
    rows.map(({ amount }) => amount),
  );
  const numbers = Array.from(await forest.predict(probe));
  assertNear(
    probe.map((row) => forest.predictOne(row)),
    numbers,
    'predictOne',
  );
  await checkExports(forest, 'forest', probe, numbers);
});

test('target encoding: a warm start keeps the old trees, and learns new categories', async () => {
  const batch = makeRows(7000, 1400);
  const fit = (list: readonly Row[], options: object) =>
    new P.GradientBoostingRegressor({ ...few, ...options }).fit(
      toFeatures(list),
      list.map(({ amount }) => amount),
    );
  const first = await fit(rows, { learningRate: 0.5 });
  const probe = toFeatures(makeRows(200, 1400));
  const idle = await fit(batch, { warmStart: first, nEstimators: 1, learningRate: 1e-9 });
  assertNear(await idle.predict(probe), await first.predict(probe), 'the old trees');
  const second = await fit(batch, { warmStart: first, nEstimators: 20, learningRate: 0.3 });
  const novel = Array.from({ length: 300 }, (_, i) => ({ item: spell(1100 + i), x: 0.5 }));
  const measureError = async (model: typeof first) =>
    Array.from(await model.predict(novel)).reduce(
      (sum, y, i) => sum + (y - 3 * ((1100 + i) % 3) - 1) ** 2,
      0,
    ) / 300;
  const [before, after] = [await measureError(first), await measureError(second)];
  assert.ok(after < 0.9 * before, `${before}, then ${after}`);
  await checkExports(second, 'warm', probe, Array.from(await second.predict(probe)));
});

/** 400 items, so that the trees split on two category blocks. */
const frequentRows = makeRows(9000, 400);
const frequent = write('frequent.csv', frequentRows);

for (const options of [
  '',
  '--text note',
  '--interaction-constraints item,x --validation-fraction 0.2',
]) {
  (options === '' ? test : longTest)(
    `category blocks: threads, hosts and checkpoints give the same model (${options})`,
    async () => {
      const line = toLine(
        'boosting',
        'crossed',
        `--n-estimators 8 --early-stopping=auto --max-depth 4 --learning-rate 0.5 --partitions 4 ${options}`,
        frequent,
      );
      const { done, states } = await takeAllCheckpoints(line, { threads: [1] });
      // Without the interaction, half the squared error is 1.125.
      assert.ok(done.objective < 0.3, `${done.objective}`);
      assert.is((await train(line, [2])).modelHash, done.modelHash);
      assert.is(
        (await resumeTraining(line, { threads: [2, 1, 1] }, states[2]!)).modelHash,
        done.modelHash,
      );
    },
  );
}

test('category blocks: interaction constraints hold', async () => {
  const line = toLine(
    'boosting',
    'crossed',
    '--n-estimators 8 --early-stopping=auto --learning-rate 0.5 --interaction-constraints x',
    frequent,
  );
  assert.ok((await train(line)).objective > 1);
});

test('category blocks: exports and single rows agree, also after a warm start beyond 254 categories', async () => {
  const fit = (list: readonly Row[], options: object = {}) =>
    new P.GradientBoostingRegressor({ ...few, maxDepth: 4, learningRate: 0.5, ...options }).fit(
      toFeatures(list),
      list.map(({ crossed }) => crossed),
    );
  const models = {
    blocks: await fit(frequentRows),
    grown: await fit(frequentRows, { warmStart: await fit(makeRows(4000, 200)) }),
  };
  const probe = toFeatures(makeRows(200, 450));
  for (const [name, model] of Object.entries(models)) {
    const numbers = Array.from(await model.predict(probe));
    assertNear(
      probe.map((row) => model.predictOne(row)),
      numbers,
      name,
    );
    await checkExports(model, name, probe, numbers);
    for (const row of toFeatures(frequentRows.slice(0, 100)))
      model.predictOne(row, { strict: true });
  }
});

test('target encoding: supports 40 and 300 classes', async () => {
  for (const [classes, estimator, minAccuracy] of [
    [40, new P.GradientBoostingClassifier({ threads: 1, nEstimators: 3 }), 0.98],
    // Only 254 clusters fit a byte.
    [300, new P.RandomForestClassifier({ threads: 1, nEstimators: 5, maxFeatures: 1 }), 0.8],
  ] as const) {
    const list = Array.from({ length: 6000 }, (_, i) => ({
      item: spell(i % 600),
      kind: spell(i % classes),
    }));
    const { accuracy } = await (await estimator.fit(list, 'kind')).score(list.slice(0, 600));
    assert.ok(accuracy > minAccuracy, `${classes} classes: ${accuracy}`);
  }
});

test('strict mode accepts rare categories and rejects unseen ones', async () => {
  const list = Array.from({ length: 700 }, (_, i) => ({ item: spell(i % 350), y: prng.uniform() }));
  const model = await new P.RandomForestRegressor({ ...few, table: { categorical: ['item'] } }).fit(
    list,
    'y',
  );
  for (const row of list) model.predictOne(row, { strict: true });
  assert.throws(() => model.predictOne({ item: spell(350) }, { strict: true }), /must be one of/);
});

test.run();
