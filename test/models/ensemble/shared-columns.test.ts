// A stored ensemble reads a row once. Each member must still predict what it predicts alone, on every route.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRandom } from '../../../bench/quality/random.ts';
import { findFitted, saveFitted } from '../../../src/apps/api/fitted/fitted.ts';
import { trivialSummary } from '../../../src/apps/api/fitted/plain-models.ts';
import { upTo } from '../../../src/base/lists.ts';
import * as library from '../../../src/index.ts';
import { open } from '../../../src/models/anywhere/index.ts';
import { assembleEnsemble } from '../../../src/models/ensemble/assemble.ts';
import { perpetuum, withFolder } from '../../helpers/command.ts';

process.removeAllListeners('warning');
test.after(library.close);

const words = 'good bad quick slow cheap dear kind rude late early'.split(' ');

function drawRows(count: number, seed: number, towns: readonly string[]) {
  const random = createRandom(seed, 1);
  const orNull = <T>(value: T) => (random.chance(0.15) ? null : value);
  return upTo(count).map(() => {
    const [size, town, zone] = [random.normal(), random.pick(towns), random.below(4)];
    const note = upTo(4).map(() => random.pick(words));
    const day = new Date(Date.UTC(2024, 0, 1 + random.below(365)));
    const score = size + Number(town === 'Oslo') + Number(note.includes('good')) + (zone % 2);
    return {
      size: orNull(size),
      town: orNull(town),
      zone,
      stamp: 1.7e9 + random.below(100),
      day: orNull(day.toISOString().slice(0, 10)),
      mood: `${random.pick(words.slice(0, 3))} ${random.pick(words.slice(3, 5))}`,
      note: note.join(' '),
      kind: score + random.normal() > 1.8 ? 'a' : score > 0.7 ? 'b' : 'c',
    };
  });
}

const train = drawRows(300, 1, ['Oslo', 'Rome', 'Lima']);
const rows = drawRows(80, 2, ['Oslo', 'Rome', 'Lima', 'Kyiv']);
const threads = 1;

/** They differ in codes and one-hot columns, imputation, dropped columns, word weights, and the type of `zone` and `mood`. */
const estimators = [
  new library.GradientBoostingClassifier({ threads, nEstimators: 10, table: { drop: ['note'] } }),
  new library.LogisticRegression({
    threads,
    C: 1,
    table: { text: ['note', 'mood'], tfIdf: true, categorical: ['zone'], missing: 'category' },
  }),
  new library.ExtraTreesClassifier({ threads, nEstimators: 5, table: { text: ['note'] } }),
  new library.MLPClassifier({ threads, maxIter: 3, table: { drop: ['size', 'note'] } }),
];

function assertClose(actual: readonly (readonly number[])[], expected: number[][], route: string) {
  assert.is(actual.length, expected.length, route);
  const errors = expected.flatMap((row, i) => row.map((p, k) => Math.abs(p - actual[i]![k]!)));
  assert.ok(Math.max(...errors) < 1e-5, `${route}: differs by ${Math.max(...errors)}`);
}

test('ensemble: the mean of members with different columns, from a list, a file and single rows', () =>
  withFolder(async (folder) => {
    const [models, own] = [[] as object[], [] as number[][][]];
    for (const estimator of estimators) {
      // One member has not seen a town.
      const known = train.filter(({ town }) => models.length > 0 || town !== 'Lima');
      const model = await estimator.fit(known, 'kind');
      models.push(model);
      own.push(await model.predictProba(rows));
    }
    const expected = rows.map((_, i) =>
      upTo(3).map((k) => own.reduce((sum, shares, m) => sum + ((m + 1) * shares[i]![k]!) / 10, 0)),
    );
    const ensemble = assembleEnsemble({
      members: models.map((model, m) => ({
        name: `m${m}`,
        weight: m + 1,
        trained: findFitted(model)!,
      })),
      combiner: 'mean',
      classes: ['a', 'b', 'c'],
    });
    const saved = join(folder, 'model');
    await saveFitted(
      saved,
      { ...ensemble, options: {}, summary: trivialSummary, training: {} },
      {},
    );

    const loaded = await library.load(saved);
    assertClose(await loaded.predictProba(rows), expected, 'a list');
    assertClose(
      rows.map((row) => loaded.predictProbaOne(row)),
      expected,
      'single rows',
    );

    const card = JSON.parse(readFileSync(join(saved, 'model.json'), 'utf8')) as { format: number };
    assert.is(card.format, 8);
    const anywhere = open(card, readFileSync(join(saved, 'weights.safetensors')));
    assertClose(
      rows.map((row) => anywhere.predictProba(row)),
      expected,
      'anywhere',
    );
    assert.equal(
      rows.map((row) => anywhere.predict(row)),
      await loaded.predict(rows),
    );

    const file = join(folder, 'rows.csv');
    const lines = [Object.keys(rows[0]!), ...rows.map((row) => Object.values(row))];
    writeFileSync(file, lines.map((cells) => `${cells.toReversed().join()}\n`).join(''));
    const predicted = await perpetuum(['predict', saved, file, '--as', 'csv', '--probabilities']);
    assert.is(predicted.code, 0, predicted.err);
    const cells = predicted.out.trim().split('\n').slice(1);
    assertClose(
      cells.map((line) => line.split(',').slice(-3).map(Number)),
      expected,
      'a file',
    );
    const evaluated = await perpetuum(['evaluate', saved, file, '--json']);
    const { metrics } = JSON.parse(evaluated.out) as { metrics: { accuracy: number } };
    assert.is(metrics.accuracy, (await loaded.score(rows)).accuracy);
  }));

test.run();
