// The scale of the values does not matter, wherever float32 holds them: a model of X · s, with its options in the same unit,
// gives the results of X. Every model of the registry is drawn, on each route from rows to results.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng, drawNormal } from '../../../src/base/prng.ts';
import { findFitted } from '../../../src/apps/api/fitted/fitted.ts';
import * as P from '../../../src/index.ts';
import { open } from '../../../src/models/anywhere/index.ts';
import { all } from '../../helpers/long.ts';
import { models } from '../../helpers/registry.ts';
import { parseTrainJob, trainOnSite } from '../../helpers/resumed.ts';
import { makeHost } from '../../helpers/threadless.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-scales-'));
test.after(() => rmSync(folder, { recursive: true }));
test.after(P.close);
process.removeAllListeners('warning');

const prng = createPrng(140);
const classes = upTo(60).map((i) => i % 3);
/** Three groups, with zeros enough for sparse storage. */
const matrix = classes.map((k) =>
  upTo(12).map((j) => (j >> 1 === k ? Math.fround(Math.abs(5 + drawNormal(prng))) : 0)),
);
const numbers = matrix.map((row) => Math.fround(9 + row[0]! + 2 * row[3]! + drawNormal(prng)));

const forms = {
  matrix: (X: number[][]) => X,
  sparse(X: number[][]) {
    const [rowStart, index, value]: [number[], number[], number[]] = [[0], [], []];
    for (const row of X) {
      row.forEach((x, j) => x !== 0 && index.push(j) && value.push(x));
      rowStart.push(index.length);
    }
    return { columns: X[0]!.length, rowStart, index, value };
  },
  table: (X: number[][]) =>
    X.map((row) => Object.fromEntries(row.slice(0, 6).map((x, j) => ['abcdef'[j], x]))),
};

type Options = Record<string, unknown>;
// oxlint-disable-next-line typescript/no-explicit-any -- the subjects share no interface
type Fitted = any;
/** A result, and the power of the scale that it has. */
type Output = readonly [power: number, read: (model: Fitted, X: Fitted, s: number) => unknown];
type Subject = {
  readonly name: keyof typeof P;
  readonly options?: (s: number) => Options;
  readonly y?: readonly number[];
  /** The first is what `perpetuum/anywhere` predicts. */
  readonly outputs: readonly Output[];
  readonly tolerance?: number;
  readonly hasNoTable?: true;
};

const first = (X: Fitted, s: number) =>
  Array.isArray(X) ? X[0] : matrix[0]!.map((value) => value * s);
const call = (power: number, method: string): Output => [power, (m, X) => m[method](X)];
const one = (power: number, method: string): Output => [power, (m, X, s) => m[method](first(X, s))];
const member = (power: number, name: string): Output => [power, (m) => m[name]];
const score = (power: number, name: string): Output => [
  power,
  async (m, X) => (await m.score(X))[name],
];
const restored: Output = [1, async (m, X) => m.inverseTransform(await m.transform(X))];
const codes = (power: number) => [one(power, 'transformOne'), call(power, 'transform')];
const labels = [one(0, 'predictOne'), call(0, 'predict'), member(0, 'labels')];
const raw = { standardize: false };

const search = (options: Options, power: number, radius: number): Subject => ({
  name: 'NearestNeighbors',
  options: () => ({ ...raw, nNeighbors: 3, ...options }),
  outputs: [
    [0, (m, X, s) => m.kneighborsOne(first(X, s)).indices],
    [0, async (m, X) => (await m.kneighbors(X)).indices],
    ...(options['metric'] === 'inner-product'
      ? []
      : ([
          [power, async (m, X) => (await m.kneighbors(X)).distances],
          [power, (m, X, s) => m.radiusNeighborsOne(first(X, s), radius * s ** power).distances],
          [0, async (m, X, s) => (await m.radiusNeighbors(X, radius * s ** power)).indices],
        ] satisfies Output[])),
  ],
});

const pcaOutputs = [
  member(2, 'explainedVariance'),
  member(0, 'explainedVarianceRatio'),
  member(1, 'singularValues'),
  member(0, 'components'),
  score(2, 'distance'),
  restored,
];

const unsupervised: readonly Subject[] = [
  ...(['KMeans', 'MiniBatchKMeans'] as const).map((name) => ({
    name,
    options: () => ({ ...raw, nClusters: 3 }),
    outputs: [
      ...labels,
      call(1, 'transform'),
      member(1, 'clusterCenters'),
      member(2, 'inertia'),
      score(2, 'inertia'),
    ],
  })),
  {
    name: 'PCA',
    options: () => ({ ...raw, nComponents: 2 }),
    outputs: [...codes(1), ...pcaOutputs, member(2, 'noiseVariance')],
  },
  {
    name: 'PCA',
    options: () => ({ ...raw, nComponents: 2, whiten: true }),
    outputs: [...codes(0), restored],
  },
  { name: 'TruncatedSVD', outputs: [...codes(1), ...pcaOutputs] },
  ...[
    () => ({}),
    (s: number) => ({ lambda: s ** 1.5, l1Ratio: 1 }),
    (s: number) => ({ lambda: s, init: 'random' }),
    () => ({ betaLoss: 'kullback-leibler' }),
  ].map((options) => ({
    name: 'NMF' as const,
    options: (s: number) => ({ nComponents: 3, maxIter: 30, ...options(s) }),
    outputs: [...codes(0.5), member(0.5, 'components'), restored],
  })),
  {
    name: 'DictionaryLearning',
    options: (s) => ({ nComponents: 3, alpha: s }),
    outputs: [...codes(1), member(0, 'components'), score(2, 'objective'), restored],
  },
  ...['full', 'diag'].map((covarianceType) => ({
    name: 'GaussianMixture' as const,
    options: (s: number) => ({ ...raw, nComponents: 3, covarianceType, regCovar: 0.01 * s * s }),
    outputs: [
      one(0, 'predictOne'),
      call(0, 'predictProba'),
      member(1, 'means'),
      member(2, 'covariances'),
    ],
  })),
  ...['euclidean', 'manhattan'].map((metric) => ({
    name: 'DBSCAN' as const,
    options: (s: number) => ({ ...raw, metric, eps: 0.9 * s }),
    outputs: labels,
  })),
  {
    name: 'HDBSCAN',
    options: (s) => ({ ...raw, clusterSelectionEpsilon: s, storeCenters: 'both' }),
    outputs: [
      ...labels,
      member(0, 'probabilities'),
      member(1, 'medoids'),
      [0, (m, _, s) => m.dbscanClustering(0.9 * s)],
    ],
  },
  {
    name: 'UMAP',
    options: () => ({ ...raw, maxIter: 10 }),
    outputs: [...codes(0), member(0, 'embedding')],
  },
  search({}, 1, 1.5),
  search({ algorithm: 'approximate' }, 1, 1.5),
  search({ metric: 'cosine' }, 0, 0.01),
  search({ metric: 'inner-product' }, 0, 0),
  {
    name: 'IsolationForest',
    options: () => ({ nEstimators: 4 }),
    outputs: [[0, () => []], call(0, 'scoreSamples')],
  },
  {
    name: 'MetricLearning',
    y: classes,
    options: () => ({ ...raw, nComponents: 2, pairs: 100 }),
    // Its objective has many minima, so only their quality is the same.
    outputs: [
      [0, () => []],
      [0, (m) => 1 + m.summary.objective],
      [0, async (m, X) => (await m.score(X, classes)).accuracy],
    ],
    tolerance: 0.01,
  },
];

const classifier = (name: keyof typeof P, options: Subject['options'] = () => ({})): Subject => ({
  name,
  options,
  y: classes,
  outputs: [
    one(0, 'predictOne'),
    call(0, name.endsWith('SVC') ? 'decisionFunction' : 'predictProba'),
  ],
});
const regressor = (name: keyof typeof P, options: Options = {}): Subject => ({
  name,
  options: () => options,
  y: numbers,
  outputs: [one(0, 'predictOne'), call(0, 'predict')],
});
const scaled = { standardize: true };

const regressors = [
  regressor('LinearRegression'),
  regressor('Lasso', { ...scaled, alpha: 0 }),
  regressor('LinearSVR', { ...scaled, C: 1, loss: 'squared_epsilon_insensitive' }),
  regressor('KNeighborsRegressor', raw),
  regressor('DecisionTreeRegressor'),
  regressor('RandomForestRegressor', { nEstimators: 3 }),
  regressor('XGBRegressor', { nEstimators: 3 }),
  regressor('MLPRegressor', { maxIter: 3 }),
  regressor('FMRegressor', { maxIter: 3, ...scaled }),
];
const supervised = [
  ...regressors,
  classifier('LogisticRegression', () => scaled),
  { ...classifier('LogisticRegression', () => scaled), y: classes.map((k) => k % 2) },
  classifier('LinearSVC', () => scaled),
  classifier('SVC', () => raw),
  classifier('SVC', () => ({ ...raw, gamma: 'scale' })),
  classifier('SVC', (s) => ({ ...raw, gamma: 0.1 / s / s })),
  classifier('KNeighborsClassifier'),
  classifier('ExtraTreesClassifier', () => ({ nEstimators: 3 })),
  {
    ...classifier('GaussianNB'),
    outputs: [...classifier('GaussianNB').outputs, member(1, 'theta'), member(2, 'var')],
  },
];

const flatten = (value: unknown): number[] =>
  typeof value === 'object'
    ? Array.from(value as ArrayLike<unknown>).flatMap(flatten)
    : [Number(value)];

function assertClose(actual: number[], expected: number[], what: string, tolerance = 1e-3) {
  const size = Math.max(...expected.map(Math.abs));
  assert.is(actual.length, expected.length, what);
  actual.forEach((value, i) =>
    assert.ok(
      Math.abs(value - expected[i]!) <= tolerance * size,
      `${what}: ${value} for ${expected[i]}`,
    ),
  );
}

const scaleMatrix = (s: number) => matrix.map((row) => row.map((value) => value * s));
const create = ({ name, options }: Subject, s: number, more = {}) =>
  new (P[name] as Fitted)({ threads: 1, ...options?.(s), ...more });

async function respond({ outputs }: Subject, model: Fitted, X: unknown, s: number) {
  const results: number[][] = [];
  for (const [power, read] of outputs)
    results.push(flatten(await read(model, X, s)).map((value) => value / s ** power));
  return results;
}

/** Powers of two keep all digits. From 1e-35 to 1e35, on both sides of where squares leave float32. */
const exponents = { tiny: [-116, -70, -36, -90, -62], huge: [116, 66, 44, 90, 56] };
const drawScales = (turn: number) =>
  Object.values(exponents)
    .flatMap((side) => (all ? side : side[turn % 3]!))
    .map((e) => 2 ** e);

const drawnModels = new Set<string>();
let saved = 0;

for (const [turn, subject] of [...unsupervised, ...supervised].entries()) {
  const title = `${subject.name} ${JSON.stringify(subject.options?.(1) ?? {})}`;
  for (const [f, [form, convert]] of Object.entries(forms).entries()) {
    if (!all && f !== turn % 3 && (form !== 'matrix' || turn >= unsupervised.length)) continue;
    test(`${title}, ${form}: the features' scale changes nothing`, async () => {
      const fit = (s: number) => create(subject, s).fit(convert(scaleMatrix(s)), subject.y);
      const model = await fit(1);
      drawnModels.add(findFitted(model)!.model);
      const expected = await respond(subject, model, convert(matrix), 1);
      for (const s of drawScales(turn + f)) {
        const [X, fitted, directory] = [
          convert(scaleMatrix(s)),
          await fit(s),
          join(folder, `${saved++}`),
        ];
        const compare = (actual: number[], i: number) =>
          assertClose(actual, expected[i]!, `output ${i} at ${s}`, subject.tolerance);
        (await respond(subject, fitted, X, s)).forEach(compare);
        if (form !== 'matrix' || expected[0]!.length === 0) continue;
        await fitted.save(directory);
        const read = (name: string) => readFileSync(join(directory, name));
        const anywhere = open(
          JSON.parse(read('model.json').toString()),
          read('weights.safetensors'),
        );
        const power = subject.outputs[0]![0];
        compare(
          flatten(anywhere.predict(first(X, s))).map((value) => value / s ** power),
          0,
        );
        const loaded = { ...subject, outputs: subject.outputs.slice(0, 2) };
        (await respond(loaded, await P.load(directory, P[subject.name] as Fitted), X, s)).forEach(
          compare,
        );
      }
    });
  }
}

test('every model of numeric features is drawn', () => {
  const others = models.filter(({ name, input }) => input === 'samples' && !drawnModels.has(name));
  // Pixels have one scale.
  assert.equal(
    others.map(({ name }) => name),
    ['cnn'],
  );
});

for (const [turn, subject] of regressors.entries()) {
  test(`${subject.name}: the target's scale changes nothing`, async () => {
    const predict = async (s: number) => {
      const model = await create(subject, 1).fit(
        matrix,
        numbers.map((y) => y * s),
      );
      return flatten(await model.predict(matrix)).map((value) => value / s);
    };
    const expected = await predict(1);
    for (const s of drawScales(turn)) assertClose(await predict(s), expected, `at ${s}`);
  });
}

const warmStarts = unsupervised.filter(({ name }) =>
  /^(KMeans|PCA|NMF|Dict|Gauss|Nearest)/.test(name),
);
for (const [turn, subject] of warmStarts.entries()) {
  test(`${subject.name} ${turn}: a warm start keeps to the scale`, async () => {
    const update = async (s: number) => {
      const X = scaleMatrix(s);
      const warmStart = await create(subject, s).fit(X.slice(0, 30));
      const model = await create(subject, s, { warmStart }).fit(X.slice(30));
      return respond({ ...subject, outputs: subject.outputs.slice(0, 2) }, model, X, s);
    };
    const expected = await update(1);
    for (const s of drawScales(turn))
      (await update(s)).forEach((actual, i) => assertClose(actual, expected[i]!, `at ${s}`));
  });
}

/** The options of a training on a file, its class, and the method and the power of its results. */
const jobs = [
  ['kmeans --n-clusters 3 --no-standardize', P.KMeans, 'transform', 1],
  ['pca --n-components 2 --no-standardize', P.PCA, 'transform', 1],
  ['nmf --n-components 3 --max-iter 10', P.NMF, 'transform', 0.5],
  [`nmf --n-components 3 --max-iter 10 --spill ${join(folder, 'spill')}`, P.NMF, 'transform', 0.5],
  ['gaussian-mixture --n-components 3', P.GaussianMixture, 'predictProba', 0],
  ['hdbscan --no-standardize', P.HDBSCAN, 'predict', 0],
] as const;

for (const [turn, [line, Class, method, power]] of jobs.entries()) {
  test(`${line.replace(folder, '')}: a file of any scale gives the same model on two hosts`, async () => {
    const train = async (s: number, threads: number[]) => {
      const [path, directory] = [join(folder, `${saved}.csv`), join(folder, `${saved++}`)];
      const rows = forms.table(scaleMatrix(s));
      writeFileSync(
        path,
        [Object.keys(rows[0]), ...rows.map((row) => Object.values(row))].join('\n'),
      );
      const job = parseTrainJob(`${line.replace(' ', ` ${path} `)} --out ${directory}`);
      await trainOnSite(job, { threads, makeHost }, () => ({}));
      const model: Fitted = await P.load(directory, Class as Fitted);
      return flatten(await model[method](rows)).map((value) => value / s ** power);
    };
    const expected = await train(1, [1, 1]);
    for (const s of drawScales(turn)) assertClose(await train(s, [1, 1]), expected, `at ${s}`);
  });
}

test('defaults with a unit follow tiny and huge data', async () => {
  for (const s of [1e-30, 1e-6, 0.01, 1e30]) {
    const X = scaleMatrix(s);
    const mixture = await new P.GaussianMixture({ nComponents: 3, threads: 1 }).fit(X);
    assert.is(P.adjustedRandScore(classes, await mixture.predict(X)), 1, `mixture at ${s}`);
    const variance = mixture.covariances[0]!.reduce((sum, row, j) => sum + row[j]!, 0) / s / s;
    assert.ok(variance > 1 && variance < 4, `two columns of variance 1 at ${s}: ${variance}`);
    const dictionary = await new P.DictionaryLearning({ nComponents: 20, threads: 1 }).fit(X);
    assert.ok(
      (await dictionary.transform(X)).every((code) => code.some(Boolean)),
      `codes at ${s}`,
    );
    assert.ok((await dictionary.score(X))['error']! < 0.25);
  }
});

test('the default of regCovar has no jump that blurs tight components', async () => {
  // The first column has the variance 1.
  const tight = classes.map((k) =>
    [[0, 0.04, 2.14][k]!, 0].map((x) => x + 0.005 * drawNormal(prng)),
  );
  const score = async (variance: number) => {
    const X = tight.map((row) => row.map((x) => x * Math.sqrt(variance)));
    const model = await new P.GaussianMixture({ nComponents: 3, threads: 1 }).fit(X);
    const densities = await model.scoreSamples(X);
    return densities.reduce((sum, x) => sum + x) / X.length + Math.log(variance);
  };
  for (const variance of [1e-3, 1e-2]) {
    const [below, above] = [await score(0.97 * variance), await score(1.03 * variance)];
    assert.ok(Math.abs(below - above) < 0.1, `${below} and ${above} at ${variance}`);
  }
});

test('neighbours of tiny rows are found beside a constant column, and beside an outlier', async () => {
  const tiny = scaleMatrix(1e-25);
  const wild = (X: number[][], value: number) => [...X, upTo(12).map(() => value)];
  const find = async (X: number[][]) => {
    const model = await new P.NearestNeighbors({ threads: 1 }).fit(X);
    return (await model.kneighbors(X.slice(0, matrix.length))).indices;
  };
  const expected = await find(matrix);
  for (const X of [
    tiny.map((row) => [1, ...row]),
    wild(tiny, 1),
    wild(matrix, 1e25),
    wild(matrix, 3e38),
  ])
    assert.equal(await find(X), expected);
});

test('a query finds its neighbours however far away they are', async () => {
  for (const algorithm of ['exact', 'approximate'] as const) {
    const model = await new P.NearestNeighbors({ algorithm, nNeighbors: 2 }).fit([
      [0],
      [1],
      [2e37],
    ]);
    const batch = await model.kneighbors(upTo(4).map(() => [3e37]));
    for (const distances of [model.kneighborsOne([3e37]).distances, batch.distances[3]!])
      assertClose(distances, [1e37, 3e37], algorithm);
  }
});

test('a far query gets the votes of its neighbours, in a batch and alone', async () => {
  const model = await new P.KNeighborsRegressor({ ...raw, nNeighbors: 1 }).fit(
    [[0], [1], [2], [2e37]],
    [1.5, 2.5, 3.5, 4.5],
  );
  assert.equal([await model.predict([[1], [3e37]]), model.predictOne([3e37])], [[2.5, 4.5], 4.5]);
});

test('an outlier does not hide the clusters, or else is an error', async () => {
  const estimators = [new P.KMeans({ nClusters: 4 }), new P.GaussianMixture({ nComponents: 4 })];
  const addOutlier = (value: number) => [...matrix, upTo(12).map((j) => (j === 0 ? value : 0))];
  for (const estimator of estimators) {
    const found = await (await estimator.fit(addOutlier(1e25))).predict(matrix);
    assert.is(P.adjustedRandScore(classes, found), 1);
    const error = await estimator.fit(addOutlier(3e38)).catch((thrown: unknown) => thrown);
    assert.is((error as P.SystemError).code, 'ERR_DATA');
  }
});

test.run();
