// A table gives the same model as objects, through `train()`, and on the command line.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { PlainLogistic } from '../../helpers/model-classes.ts';
import { findLoadSpec } from '../../../src/apps/api/estimators/estimator-class.ts';
import * as estimators from '../../../src/index.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { close, Lasso, LogisticRegression, train } from '../../../src/index.ts';
import { perpetuum, withFolder } from '../../helpers/command.ts';
import { longTest } from '../../helpers/long.ts';

type Table = readonly Readonly<Record<string, string | number>>[];

const prng = createPrng(11);
const range = <T>(count: number, create: (i: number) => T) =>
  Array.from({ length: count }, (_, i) => create(i));

/** Columns whose units differ by a factor of 1,000. */
const people = range(240, () => {
  const [age, income, city] = [20 + prng.below(50), 1000 * prng.below(90), prng.below(3)];
  const spent = age + income / 1000 + 10 * city + prng.below(30);
  const features = { age, income, city: ['Oslo', 'Paris', 'Rome'][city]! };
  return { features, spent, buys: spent > 115 ? 'yes' : 'no' };
});
const tables = {
  classes: people.map(({ features, buys }) => ({ ...features, y: buys })),
  numbers: people.map(({ features, spent }) => ({ ...features, y: spent })),
  unlabelled: people.map(({ features }) => features),
};

const spell = (n: number) => `w${String.fromCharCode(97 + (n % 26), 97 + Math.floor(n / 26))}`;
/** Frequent words are noise, and a rare one tells the class, so tf-idf wins the trial. */
const posts = range(300, (i) => {
  const noise = range(10 + prng.below(120), () => spell(prng.below(12)));
  return { text: [...noise, spell(20 + 2 * prng.below(20) + (i % 2))].join(' '), y: 'ab'[i % 2]! };
});
const ratings = range(600, (i) => {
  return { user: `u${i % 40}`, item: `i${prng.below(30)}`, rating: 1 + prng.below(5) };
});

function readModel(directory: string) {
  const card = JSON.parse(readFileSync(join(directory, 'model.json'), 'utf8')) as {
    readonly options: Readonly<Record<string, unknown>>;
  };
  const { task: _task, ...options } = card.options;
  return { options, weights: readFileSync(join(directory, 'weights.safetensors')).toString('hex') };
}

/** Lock-step is bit-identical with and without threads. */
const run = { threads: 1, consistency: 'bsp' } as const;

type Estimator = new (options: object) => {
  fit(X: unknown, y?: string): Promise<{ save(directory: string): Promise<void> }>;
};

/** Trains on `rows` in the three ways, and returns the options of the model. */
function compareSources(Class: Estimator, rows: Table, X: unknown = rows) {
  const [model = '', task] = findLoadSpec(Class)!.of.split(' ');
  const names = Object.keys(rows[0]!);
  return withFolder(async (folder) => {
    const [data = '', typed = '', called = '', fitted = ''] = ['t.csv', 'a', 'b', 'c'].map((name) =>
      join(folder, name),
    );
    const lines = [names, ...rows.map((row) => Object.values(row))];
    writeFileSync(data, lines.map((cells) => `${cells.join()}\n`).join(''));
    const flags = ['--threads', '1', '--consistency', 'bsp', '--quiet', '--out', typed];
    const taskFlags = task === undefined ? [] : ['--task', task];
    const { code, err } = await perpetuum(['train', model, data, ...flags, ...taskFlags]);
    assert.is(code, 0, err);
    await train({ ...run, model, data, out: called, options: task === undefined ? {} : { task } });
    await (await new Class(run).fit(X, names.includes('y') ? 'y' : undefined)).save(fitted);
    const expected = readModel(typed);
    for (const directory of [called, fitted]) {
      const { options, weights } = readModel(directory);
      assert.equal(options, expected.options);
      assert.ok(weights === expected.weights, `the weights in ${directory} differ`);
    }
    return expected.options;
  });
}

/** A class for each model and task. Images and rankings need a shape or a group, and classes such as Ridge select further options. */
const general =
  /^((Auto|RandomForest|GradientBoosting|KNeighbors|FM|MLP)(Classifier|Regressor)|Lasso|ElasticNet|KMeans|PCA|NMF|DictionaryLearning|Autoencoder|MetricLearning|LatentDirichletAllocation|MatrixFactorization)$/;
const quick = new Set(['Lasso', 'KMeans', 'GradientBoostingClassifier', 'MatrixFactorization']);

function chooseTable(name: string): Table {
  if (/^(Lasso|ElasticNet)$|Regressor$/.test(name)) return tables.numbers;
  if (/^(KMeans|PCA|NMF|DictionaryLearning|Autoencoder)$/.test(name)) return tables.unlabelled;
  if (name === 'LatentDirichletAllocation') return posts.map(({ text }) => ({ text }));
  return name === 'MatrixFactorization' ? ratings : tables.classes;
}

for (const [name, Class] of Object.entries(estimators)) {
  if (!general.test(name)) continue;
  (quick.has(name) ? test : longTest)(
    `defaults: ${name} gives one model from any source`,
    async () => {
      const X = name === 'LatentDirichletAllocation' ? posts.map(({ text }) => text) : undefined;
      await compareSources(Class as Estimator, chooseTable(name), X);
    },
  );
}

test('defaults: text gets TF-IDF and a matching penalty if a trial scores better', async () => {
  const options = await compareSources(PlainLogistic as Estimator, posts);
  assert.is(options['C'], 100);
  const { summary } = await new LogisticRegression(run).fit(posts, 'y');
  assert.match(summary.notes.join('\n'), /TF-IDF.*table\.tfIdf: false disables it/);
});

test('defaults: explicit options keep their meaning', async () => {
  const fit = (options: object) => new Lasso({ ...run, ...options }).fit(tables.numbers, 'y');
  const [byDefault, scaled, unscaled] = await Promise.all(
    [{}, { standardize: true }, { standardize: false }].map(fit),
  );
  assert.equal(byDefault!.coef, scaled!.coef);
  assert.not.equal(unscaled!.coef, scaled!.coef);
  // A penalty is meant for the columns as they are.
  const penalized = await fit({ alpha: 1 });
  assert.equal(penalized.coef, (await fit({ alpha: 1, standardize: false })).coef);
  assert.match(penalized.summary.notes.join('\n'), /income has \d+ times the scale of age/);
  for (const options of [
    { table: { tfIdf: false } },
    { lambda: 0.01 },
    { lambdaRatio: 0.1, l1Ratio: 1 },
  ]) {
    const { summary } = await new LogisticRegression({ ...run, ...options }).fit(posts, 'y');
    assert.not.match(summary.notes.join('\n'), /tf-idf/);
  }
});

test.after(close);
test.run();
