// Early stopping of boosting on a validation file, by the loss or by another metric.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import {
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  close,
} from '../../../src/index.ts';
import { trainOn } from '../../helpers/models.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-stopping-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

type Row = { readonly x: number; readonly z: number; readonly y: number; readonly kind: string };

/** Noise hides y: trees learn it by heart. */
function rows(count: number, seed: number): Row[] {
  const prng = createPrng(seed);
  return Array.from({ length: count }, () => {
    const [x, z] = [prng.uniform(), prng.uniform()];
    const y = Math.sin(6 * x) + z + 2 * (prng.uniform() - 0.5);
    return { x, z, y, kind: y > 0.7 ? 'high' : 'low' };
  });
}

function write(name: string, all: readonly Row[], label: 'y' | 'kind'): string {
  const path = join(folder, name);
  const lines = all.map((row) => `${row.x},${row.z},${row[label]}`);
  writeFileSync(path, [`x,z,${label}`, ...lines, ''].join('\n'));
  return path;
}

const [known, late] = [rows(400, 1), rows(150, 2)];

test('boosting: a validation file drives early stopping, and is never trained on', async () => {
  const data = write('known.csv', known, 'y');
  const validation = write('late.csv', late, 'y');
  const objectives: number[] = [];
  const done = await trainOn('boosting', {
    data,
    options: { validation, 'n-estimators': 120, 'early-stopping': true },
    onEvent(event) {
      if (event.kind === 'progress') objectives.push(event.values['objective']!);
    },
  });
  const trees = done.nIter;
  assert.ok(trees > 5 && trees < 100, `${trees} trees`);
  assert.is(done.objective, Math.min(...objectives.slice(1)));
  // As many trees of the known rows alone are the same model.
  const plain = await trainOn('boosting', {
    data,
    options: { 'n-estimators': trees, 'early-stopping': false },
  });
  assert.is(done.modelHash, plain.modelHash);
  const mean = new GradientBoostingRegressor({
    threads: 1,
    nEstimators: 120,
    earlyStopping: true,
    validation,
  });
  const model = await mean.fit(
    known.map(({ x, z, y }) => ({ x, z, y })),
    'y',
  );
  assert.is(model.summary.objective, done.objective);
});

test('boosting: evalMetric selects the best round', async () => {
  const validation = write('kinds.csv', late, 'kind');
  const asked = known.map(({ x, z, kind }) => ({ x, z, kind }));
  const fitAuc = async (own: object) => {
    const model = await new GradientBoostingClassifier({
      threads: 1,
      nEstimators: 60,
      validation,
      ...own,
    }).fit(asked, 'kind');
    return (await model.score(late.map(({ x, z, kind }) => ({ x, z, kind })))).auc;
  };
  const best = await fitAuc({ evalMetric: 'auc', earlyStoppingRounds: 60 });
  const turns = await Promise.all(
    [5, 15, 30, 60].map((trees) => fitAuc({ nEstimators: trees, earlyStoppingRounds: 60 })),
  );
  assert.ok(
    turns.every((auc) => auc <= best + 1e-9),
    `${best}, ${turns.join()}`,
  );
  const plain = await fitAuc({ earlyStoppingRounds: 60 });
  assert.ok(best >= plain);
});

test('boosting: rejects unknown validation labels, conflicting options and a wrong metric', async () => {
  const data = write('data.csv', known, 'kind');
  const wrong = join(folder, 'wrong.csv');
  writeFileSync(wrong, 'x,z,kind\n1,2,other\n');
  const fails = async (options: Record<string, string | number>, expected: RegExp) => {
    const thrown = await trainOn('boosting', { data, options }).then(
      () => assert.unreachable('it must fail'),
      (error: Error & { code: string }) => error,
    );
    assert.match(`${thrown!.code} ${thrown!.message}`, expected);
  };
  await fails({ validation: wrong }, /ERR_DATA --validation: none of its labels occur in/);
  await fails(
    { validation: data, 'validation-fraction': 0.2 },
    /ERR_CONFIG .* are mutually exclusive/,
  );
  await fails({ 'eval-metric': 'rmse' }, /ERR_CONFIG --eval-metric must be one of loss, accuracy/);
});

test.run();
