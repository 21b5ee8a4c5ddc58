// Sample weights are not features. A weight of 0 drops a row, a weight of 2 repeats it, and their scale is irrelevant.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { PlainSvr } from '../helpers/model-classes.ts';
import { createPrng } from '../../src/base/prng.ts';
import { sortWeighted } from '../../src/base/weighted-quantile.ts';
import { rescaleWeights } from '../../src/engine/dataset/rows/weight-scale.ts';
import * as P from '../../src/index.ts';
import { withFolder } from '../helpers/command.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';
import { runLine } from '../helpers/run-line.ts';

test.after(() => P.close());

const prng = createPrng(5);
const rows = Array.from({ length: 300 }, (_, i) => {
  const [a, b, town] = [prng.uniform(), prng.uniform(), ['Oslo', 'Rome'][prng.below(2)]!];
  const y = 3 * a + b + Number(town === 'Oslo') + prng.uniform();
  return {
    a,
    w: 1 + prng.below(3),
    b: i % 9 === 4 ? null : b,
    town,
    y,
    kind: y > 3 ? 'up' : 'down',
  };
});
type Row = Readonly<Record<string, string | number | null>>;
const omit = (all: readonly Row[], ...names: string[]) =>
  all.map((row) => Object.fromEntries(Object.entries(row).filter(([key]) => !names.includes(key))));
const repeat = (all: readonly Row[]) =>
  all.flatMap((row) => new Array<Row>(Number(row['w'])).fill(row));
const toCsv = (all: readonly Row[]) =>
  [Object.keys(all[0]!), ...all.map((row) => Object.values(row))]
    .map((cells) => cells.join())
    .join('\n');
const cancelled = { a: 1e6, w: 0, b: 'none', town: '"Lyon, FR"', y: 'void', kind: 'void' };
const withCancelled = rows.flatMap((row, i) => (i % 4 === 1 ? [cancelled, row] : [row]));

function assertNear(found: ArrayLike<number>, wanted: ArrayLike<number>, tolerance: number) {
  assert.is(found.length, wanted.length);
  Array.from(wanted).forEach((x, i) =>
    assert.ok(Math.abs(found[i]! - x) <= tolerance, `${found[i]}, not ${x}`),
  );
}

type Card = { modelHash: string; facts: Record<string, unknown> };

/** Trains on each table, and returns the cards. */
const train = (line: string, ...tables: (readonly Row[])[]) =>
  withFolder(async (folder) => {
    const cards: Card[] = [];
    for (const table of tables) {
      writeFileSync(join(folder, 'rows.csv'), toCsv(table));
      const weights = 'w' in table[0]! ? ' --sample-weight w' : '';
      await runLine(
        folder,
        `train ${line.replace(/( |$)/, ' @rows.csv$1')}${weights} --threads 1 --out @model`,
      );
      cards.push(JSON.parse(readFileSync(join(folder, 'model/model.json'), 'utf8')) as Card);
    }
    return cards;
  });

const lines = [
  'lasso --label y --drop kind --cross-validate 2 --interval 80',
  'elastic-net --label y --drop kind --loss huber --cv 2 --path 3 --cross-validate 2',
  'svm --label kind --drop y --kernel rbf --landmarks 20 --cross-validate 2',
  'logistic --label kind --drop y --cost fn=5,fp=1',
  'random-forest --label y --drop kind --n-estimators 5 --interval 80',
  'boosting --label kind --drop y --n-estimators 5 --early-stopping=auto',
  'neighbours --label y --drop kind',
  'dnn --label kind --drop y --hidden-layer-sizes 4 --max-iter 2',
  'kmeans --drop y,kind --n-clusters 3',
];
for (const line of lines) {
  test(`sample weights: zero-weight rows and rescaling have no effect (${line})`, async () => {
    const large = rows.map((row) => ({ ...row, w: row.w * 2 ** 20 }));
    const [plain, zeros, scaled] = await train(line, rows, withCancelled, large);
    // C is in the unit of the weights.
    const fittedParts = (
      { modelHash, facts: { names: _, sizes: __, C, ...facts } }: Card,
      unit = 1,
    ) => [modelHash, facts, typeof C === 'number' ? C * unit : C];
    assert.equal(fittedParts(zeros!), fittedParts(plain!));
    assert.equal(fittedParts(scaled!, 2 ** 20), fittedParts(plain!));
  });
}

test('sample weights: all ones give the unweighted model', async () => {
  const ones = rows.map((row) => ({ ...row, w: 1 }));
  for (const line of [
    'pca --drop y,kind',
    'boosting --label y --drop kind --n-estimators 3 --early-stopping=auto',
  ]) {
    const [weighted, plain] = await train(line, ones, omit(ones, 'w'));
    assert.is(weighted!.modelHash, plain!.modelHash, line);
  }
});

test('sample weights: act as repeated rows in bins, quantiles, neighbors and default penalties', async () => {
  const table = omit(rows, 'kind');
  const trees = { nEstimators: 5, earlyStopping: false } as const;
  const makers = [
    (more: object) => new P.GradientBoostingRegressor({ ...trees, ...more }),
    // No leaf has a whole number of rows below this quantile: such ties are broken by rounding noise.
    // So are ties between splits, which gradients with two values soon have.
    (more: object) =>
      new P.GradientBoostingRegressor({ ...trees, nEstimators: 2, quantile: 0.7771, ...more }),
    (more: object) => new P.KNeighborsRegressor({ nNeighbors: 4, ...more }),
    (more: object) => new PlainSvr({ tol: 1e-9, ...more }),
  ];
  for (const make of makers) {
    const weighted = await make({ threads: 1, sampleWeight: 'w' }).fit(table, 'y');
    const repeated = await make({ threads: 1 }).fit(omit(repeat(table), 'w'), 'y');
    assertNear(await weighted.predict(table), await repeated.predict(omit(table, 'w')), 1e-3);
  }
});

test('sample weights: act as repeated rows in statistics, standard errors and variances', async () => {
  const listNumbers = (fact: unknown) =>
    JSON.stringify(fact)
      .match(/-?[\d.]+(e-?\d+)?/g)!
      .map(Number);
  const facts = {
    'logistic --label kind --drop y': ['seen', 'estimates'],
    'pca --drop y,kind': ['variances'],
  };
  for (const [line, names] of Object.entries(facts)) {
    const cards = await train(line, rows, omit(repeat(rows), 'w'));
    for (const name of names) {
      const [found, wanted] = cards.map((card) => listNumbers(card.facts[name]));
      assertNear(found!, wanted!, 5e-4);
    }
  }
});

test('sample weights: apply to prediction intervals and out-of-bag errors', async () => {
  // Errors are within ±1 in 95 % of the weight, and within ±30 in half of the rows.
  const table = rows.map(({ a }, i) => {
    const error = 2 * prng.uniform() - 1;
    return i % 2 === 0 ? { a, w: 1.9, y: error } : { a, w: 0.1, y: 30 * error };
  });
  const options = { threads: 1, sampleWeight: 'w', interval: 80 };
  const forest = await new P.RandomForestRegressor(options).fit(table, 'y');
  const line = await new P.Lasso(options).fit(table, 'y');
  const boosted = await new P.GradientBoostingRegressor({ ...options, nEstimators: 10 }).fit(
    table,
    'y',
  );
  for (const model of [forest, line, boosted]) {
    const ranges = await model.predict(table, { interval: true });
    const width = ranges.map(({ low, high }) => high - low).sort((a, b) => a - b)[150]!;
    assert.ok(width > 1 && width < 6, `${width}; it is 36 if all rows count once`);
  }
  const [card] = await train('random-forest --label y --n-estimators 20', table);
  const { error } = card!.facts['outOfBag'] as { error: number };
  assert.ok(error < 40, `${error}; about 15 by the weights, and 150 if all rows count once`);
});

test('sample weights: matrix rows keep their width, and the weight column affects no score', async () => {
  const X = rows.map(({ a, w, y }) => [a, 100 * w, y]);
  const model = await new P.KMeans({ threads: 1, nClusters: 3, sampleWeight: '1' }).fit(X);
  assert.equal(await model.score(X), await model.score(X.map((row) => row.with(1, 0))));
  const labels = rows.map(({ kind }) => kind);
  const fit = new P.LogisticRegression({ threads: 1, sampleWeight: '1' });
  const [all, some] = [
    await fit.fit([[9, 0, 9], ...X], ['void', ...labels]),
    await fit.fit(X, labels),
  ];
  assert.equal([all.classes, all.coef], [['down', 'up'], some.coef]);
});

test('sample weights: several hosts drop the rows of weight 0 of tables and of libsvm', () =>
  withFolder(async (folder) => {
    const toLibsvm = (all: readonly Row[]) =>
      all
        .map(({ a, w, kind }) => `${['up', 'down', 'void'].indexOf(String(kind))} 1:${a} 2:${w}`)
        .join('\n');
    const formats = [
      ['csv', toCsv, '--label kind --drop y --sample-weight w'],
      ['svm', toLibsvm, '--sample-weight 2'],
    ] as const;
    for (const [ending, write, options] of formats) {
      const path = join(folder, `rows.${ending}`);
      const trainForHash = async (table: readonly Row[], threads: number[]) => {
        writeFileSync(path, write(table));
        const job = parseTrainJob(`mlr ${path} ${options} --partitions 4 --max-iter 5`);
        return (await trainOnSite(job, { threads }, () => ({}))).modelHash;
      };
      assert.is(
        await trainForHash(withCancelled, [1, 1]),
        await trainForHash(rows, [1, 1]),
        ending,
      );
    }
  }));

test('sample weights: an invalid weight is reported with its row in the file', async () => {
  const table = [cancelled, ...rows.slice(0, 20), { ...rows[0]!, w: -1 }];
  const message = await train('logistic --label kind --drop y', table).then(() => '', String);
  assert.match(message, /row 22 has -1/);
});

test('sample weights: auto trains and compares its candidates by the weights', async () => {
  // Most of the weight says y = x, half of the rows say y = −x.
  const table = rows
    .slice(0, 40)
    .map(({ a }, i) => (i % 2 ? { a, w: 1, y: a } : { a, w: 0.001, y: -a }));
  const model = await new P.AutoRegressor({
    threads: 1,
    sampleWeight: 'w',
    cv: 2,
    budget: '1s',
  }).fit(table, 'y');
  assertNear([model.predictOne({ a: 0.7 })], [0.7], 0.15);
});

test('sample weights: counts are kept, and very large or small weights are normalized', async () => {
  const rescale = async (...given: number[]) => {
    const gatherSingleHost = <T>(local: T) => Promise.resolve([local]);
    return (await rescaleWeights(Float64Array.from(given, Math.fround), gatherSingleHost)).weights;
  };
  assertNear(await rescale(2, 2, 2), [2, 2, 2], 0);
  assertNear(await rescale(512, 89, 17), [512, 89, 17], 0);
  assertNear(await rescale(0.5, 1.25, 2), [0.5, 1.25, 2], 0);
  assertNear(await rescale(1e-6, 2e-6, 3e-6), [1, 2, 3], 0);
  assertNear(await rescale(1e6, 2e6, 3e6), [1, 2, 3], 0);
  assertNear(await rescale(0.05, 0.12, 0.13), [0.5, 1.2, 1.3], 1e-6);
});

test('sample weights: order statistics are those of the repeated values', () => {
  const { count, at } = sortWeighted([5, 1, 9, 3], [2, 1, 0, 3]);
  assert.equal([count, ...[-1, 0, 1, 3, 4, 5, 6].map(at)], [6, 1, 1, 3, 3, 5, 5, 5]);
});

test.run();
