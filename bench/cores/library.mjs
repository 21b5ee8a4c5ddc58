// One call of the library, on generated data: node library.mjs ROOT JOB ROWS SEED. Only the call itself is measured.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const [root, job, count, seed] = process.argv.slice(2);
const P = await import(pathToFileURL(join(root, 'build/dist/index.js')).href);
const rows = Number(count);

let state = 1 + Number(seed);
const uniform = () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
const normal = () => 2 * (uniform() + uniform() + uniform()) - 3;
const list = (length, make) => Array.from({ length }, (_, i) => make(i));

/** Rows around 20 centres, and a label that depends on a few columns. */
function makeMatrix(columns) {
  const centres = Float32Array.from({ length: 20 * columns }, normal);
  const data = new Float32Array(rows * columns);
  for (let i = 0; i < data.length; i++) data[i] = centres[i % centres.length] + 2 * uniform() - 1;
  const label = (at) => Number(data[at] * data[at + 1] + data[at + 2] + normal() > 0);
  return [{ data, shape: [rows, columns] }, Int32Array.from(list(rows, (i) => label(i * columns)))];
}

function makeObjects() {
  const table = list(rows, () => {
    const [a, b, c, d, e, f, g, h] = list(8, normal);
    const [plan, city] = [Math.floor(4 * uniform()), Math.floor(40 * uniform() ** 2)];
    const label = a * b + Math.sin(2 * c) + plan / 2 - 0.75 + normal() > 0 ? 'yes' : 'no';
    return { a, b, c, d, e, f, g, h, plan: `plan ${plan}`, city: `city ${city}`, label };
  });
  return [table, 'label'];
}

/** Texts of 60 words. A third of the words depend on which of 20 topics a text has. */
function makeTexts() {
  const words = list(20_000, (i) => `w${i.toString(26).replace(/\d/g, (d) => 'qrstuvwxyz'[d])}`);
  const draw = (topic) => Math.floor(20_000 ** uniform()) + (uniform() < 1 / 3 ? 997 * topic : 0);
  return list(rows, (i) => {
    const topic = i % 20;
    return { text: list(60, () => words[draw(topic) % 20_000]).join(' '), label: `t${topic}` };
  });
}

const boosting = (options) => new P.GradientBoostingClassifier({ nEstimators: 100, ...options });
const fit =
  (estimator, ...data) =>
  () =>
    estimator.fit(...data);

/** Each prepares its data, and returns the call. */
const jobs = {
  boosting: () => fit(boosting(), ...makeObjects()),
  forest: () => fit(new P.RandomForestClassifier({ minSamplesLeaf: 5 }), ...makeMatrix(30)),
  pca: () => fit(new P.PCA({ nComponents: 20 }), makeMatrix(300)[0]),
  hdbscan: () => fit(new P.HDBSCAN({ minClusterSize: 20 }), makeMatrix(16)[0]),
  hnsw: () => fit(new P.NearestNeighbors({ algorithm: 'approximate' }), makeMatrix(64)[0]),
  umap: () => fit(new P.UMAP(), makeMatrix(30)[0]),
  lda() {
    const texts = makeTexts().map(({ text }) => text);
    return fit(new P.LatentDirichletAllocation({ nComponents: 20 }), texts);
  },
  mlr: () => fit(new P.LogisticRegression(), makeTexts(), 'label'),
  crossValScore() {
    const data = makeObjects();
    return () => P.crossValScore(boosting(), ...data);
  },
  gridSearch() {
    const [data, grid] = [
      makeObjects(),
      { maxDepth: [3, 4, 6, 8], learningRate: [0.03, 0.1, 0.3] },
    ];
    return () => P.gridSearch(boosting(), grid, ...data);
  },
  stack() {
    const estimators = [
      ['boosting', boosting()],
      ['forest', new P.RandomForestClassifier({ nEstimators: 40, minSamplesLeaf: 5 })],
      ['linear', new P.LogisticRegression()],
    ];
    return fit(new P.StackingClassifier({ estimators }), ...makeObjects());
  },
};

const call = jobs[job]();
process.emit('span');
await call();
process.emit('span');
