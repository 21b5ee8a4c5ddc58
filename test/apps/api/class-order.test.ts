// Callers see classes sorted: after an update has added one, and in stored models that have them in another order.
import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createRandom } from '../../../bench/quality/random.ts';
import * as P from '../../../src/index.ts';
import { open } from '../../../src/models/anywhere/index.ts';

const folder = await mkdtemp(join(tmpdir(), 'class-order-'));
test.after(async () => {
  await P.close();
  await rm(folder, { recursive: true });
});

const { normal } = createRandom(5, 0);
const centres = { 2: [0, 0], 7: [4, 0], 10: [0, 4], 30: [4, 4] };
const drawRows = (count: number, classes: readonly number[]) =>
  upTo(count).map((i) => {
    const kind = classes[i % classes.length]!;
    const [x, y] = centres[kind].map((centre: number) => centre + 0.6 * normal());
    return { x, y, kind };
  });

const updatable = {
  LogisticRegression: { C: 1 },
  LinearSVC: { C: 1, calibrationFolds: 2 },
  GaussianNB: {},
  KNeighborsClassifier: { nNeighbors: 5 },
  RandomForestClassifier: { nEstimators: 5, minSamplesLeaf: 3, classWeight: 'balanced' },
  MLPClassifier: { hiddenLayerSizes: [8], maxIter: 60, learningRate: 0.03 },
  FMClassifier: { nComponents: 2, lambda: 0.1, maxIter: 20 },
};

function assertClose(found: readonly number[], wanted: readonly number[], what: string) {
  const isClose = wanted.every((value, k) => Math.abs(value - found[k]!) < 1e-4);
  assert.ok(
    isClose && found.length === wanted.length,
    `${what}: ${found.join()}, not ${wanted.join()}`,
  );
}

for (const [name, options] of Object.entries(updatable)) {
  test(`${name}: an update sorts a new class in, and the others keep their parameters`, async () => {
    const probe = drawRows(40, [2, 7, 10, 30]);
    const labels = probe.map(({ kind }) => kind);
    for (const isMatrix of [false, true]) {
      const toInput = (rows) =>
        isMatrix ? [rows.map(({ x, y }) => [x, y]), rows.map(({ kind }) => kind)] : [rows, 'kind'];
      const fit = (rows, more = {}) =>
        new P[name]({ threads: 1, ...options, ...more }).fit(...toInput(rows));
      const warmStart = await fit(drawRows(90, [2, 10, 30]));
      const grown = name.startsWith('Random') && { nEstimators: 15 };
      const model = await fit(drawRows(80, [2, 7, 10, 30]), { warmStart, ...grown });
      assert.equal(model.classes, [2, 7, 10, 30]);
      const [X] = toInput(probe);
      assert.ok(P.accuracyScore(labels, await model.predict(X)) > 0.9);
      const copy = structuredClone(await model.predictProba(X));
      assert.ok(P.logLoss(labels, copy) < 0.5, `log loss ${P.logLoss(labels, copy)}`);
    }
  });
}

/** Gives the classes of a saved model other names, and leaves its tensors as they are. */
async function renameClasses(path: string, classes: readonly string[]) {
  const { checksum: _, ...card } = JSON.parse(await readFile(join(path, 'model.json'), 'utf8'));
  card.facts = { ...card.facts, classes, labels: undefined };
  const checksum = createHash('sha256').update(JSON.stringify(card)).digest('hex');
  await writeFile(join(path, 'model.json'), JSON.stringify({ ...card, checksum }));
  return card;
}

const stored = { ...updatable, GradientBoostingClassifier: { nEstimators: 4 } };

for (const [name, options] of Object.entries(stored)) {
  test(`${name}: a stored model with unsorted classes is sorted by every reader`, async () => {
    const path = join(folder, name);
    const rows = drawRows(60, [2, 7, 10, 10]);
    const original = await new P[name]({ threads: 1, ...options }).fit(rows, 'kind');
    await original.save(path);
    const card = await renameClasses(path, ['login', 'shipping', 'billing']);
    const reorder = ([login, shipping, billing]) => [billing, login, shipping];
    const model = await P.load(path);
    const anywhere = open(card, await readFile(join(path, 'weights.safetensors')));
    assert.equal(model.classes, ['billing', 'login', 'shipping']);
    assert.equal(anywhere.classes, model.classes);
    const probe = drawRows(8, [2, 7, 10, 30]).map(({ x, y }) => ({ x, y }));
    const batch = await model.predictProba(probe);
    for (const [i, row] of probe.entries()) {
      const wanted = reorder(original.predictProbaOne(row));
      assertClose(batch[i], wanted, 'predictProba');
      assertClose(anywhere.predictProba(row), wanted, 'anywhere');
    }
    if (name.startsWith('L')) assert.equal(model.coef, reorder(original.coef));
    if (!/^(L|Random|Gradient)/.test(name)) return;
    const explain = async (each, label) =>
      (await each.shapValues(probe, { label })).values.flatMap((row) => [...row]);
    assertClose(await explain(model, 'billing'), await explain(original, 10), 'SHAP values');
  });
}

test.run();
