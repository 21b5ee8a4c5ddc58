// The RBF kernel learns nonlinear boundaries. ../oracles/linear.test.ts checks its optimum.
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { load } from '../../../src/apps/api/fitted/load.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { SVC } from '../../../src/index.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-kernel-'));
test.after(() => rmSync(folder, { recursive: true }));

const ring = Array.from({ length: 400 }, (_, i) => {
  const [angle, far] = [i * 2.4, i % 2 === 0];
  const size = (far ? 2 : 0.8) + 0.3 * Math.sin(i * 1.7);
  return {
    x: 100 * size * Math.cos(angle),
    y: size * Math.sin(angle),
    kind: i % 5 === 0 ? 'old' : 'new',
    side: far ? 'outside' : 'inside',
  };
});

test('svm --kernel rbf: separates a ring, also after saving and for single rows', async () => {
  const options = {
    kernel: 'rbf',
    landmarks: 60,
    standardize: true,
    calibrationFolds: 2,
  } as const;
  const model = await new SVC(options).fit(ring.slice(0, 300), 'side');
  const { accuracy = 0 } = await model.score(ring.slice(300));
  assert.ok(accuracy >= 0.97, `accuracy ${accuracy}`);
  const found = await model.predict(ring);
  await model.save(join(folder, 'ring'));
  const loaded = await load(join(folder, 'ring'), SVC);
  assert.equal(await loaded.predict(ring), found);
  assert.equal(
    ring.map((row) => loaded.predictOne(row)),
    found,
  );
  const [first = []] = await model.predictProba(ring);
  const own = model.predictProbaOne(ring[0]!);
  own.forEach((share, k) =>
    assert.ok(Math.abs(share - first[k]!) < 1e-4, `${own.join()}, ${first.join()}`),
  );
  const { columns } = await model.explain(ring.slice(0, 100));
  assert.is(columns.at(-1)?.name, 'kind', 'the column that says nothing comes last');
});

test('svm --kernel rbf: the tuned width is narrow enough for a checkerboard of 6 × 6 squares', async () => {
  const prng = createPrng(3);
  const rows = Array.from({ length: 1500 }, () => {
    const [a, b] = [6 * prng.uniform(), 6 * prng.uniform()];
    return { a, b, colour: (Math.floor(a) + Math.floor(b)) % 2 === 0 ? 'black' : 'white' };
  });
  const options = { kernel: 'rbf', landmarks: 150, calibrationFolds: 0, threads: 1 } as const;
  const model = await new SVC(options).fit(rows.slice(0, 1000), 'colour');
  const { accuracy = 0 } = await model.score(rows.slice(1000));
  assert.ok(accuracy > 0.83, `accuracy ${accuracy}`);
});

test('svm --kernel rbf: sparse rows give the machine of their dense copy, and store only their entries', async () => {
  const prng = createPrng(5);
  const columns = 600;
  const dense = Array.from({ length: 150 }, (_, i) => {
    const row = new Array<number>(columns).fill(0);
    // Every tenth row is empty.
    for (let k = 0; k < (i % 10 && 6); k++)
      row[prng.below(k < 3 ? 8 : columns)] = 0.5 + prng.uniform();
    return row;
  });
  const y = dense.map((row) => Number(row[0]! + row[1]! > row[2]! + row[3]!));
  const sparse = { columns, rowStart: [0], index: [] as number[], value: [] as number[] };
  for (const row of dense) {
    row.forEach((value, j) => value && sparse.index.push(j) && sparse.value.push(value));
    sparse.rowStart.push(sparse.index.length);
  }
  // All rows are landmarks, so both machines are exact.
  for (const scaling of [{ gamma: 0.2 }, { gamma: 0.002, standardize: true }]) {
    const svc = new SVC({ ...scaling, C: 1, calibrationFolds: 2, tol: 1e-4 });
    const [expected, model] = [await svc.fit(dense, y), await svc.fit(sparse, y)];
    const saved = join(folder, `sparse-${scaling.gamma}`);
    await model.save(saved);
    const loaded = await load(saved, SVC);
    const wanted = (await expected.decisionFunction(dense)).flat();
    const scores = (await loaded.decisionFunction(sparse)).flat();
    const batch = await model.predictProba(sparse);
    assert.equal(await model.predictProba(dense), batch);
    assert.equal(await model.predictProba(dense.slice(0, 3)), batch.slice(0, 3));
    dense.forEach((row, i) => {
      assert.ok(Math.abs(scores[i]! - wanted[i]!) < 0.02, `${i}: ${scores[i]}, not ${wanted[i]}`);
      assert.ok(Math.abs(loaded.predictProbaOne(row)[0]! - batch[i]![0]!) < 1e-4, `row ${i} alone`);
    });
    assert.is(JSON.parse(readFileSync(join(saved, 'model.json'), 'utf8')).format, 9);
    assert.ok(statSync(join(saved, 'weights.safetensors')).size < dense.length * columns);
  }
});

test.run();
