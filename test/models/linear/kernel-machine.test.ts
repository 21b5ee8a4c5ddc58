// The RBF kernel learns nonlinear boundaries. ../oracles/linear.test.ts checks its optimum.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { load } from '../../../src/apps/api/fitted/load.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { SVC } from '../../../src/index.ts';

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
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-kernel-'));
  try {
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
  } finally {
    rmSync(folder, { recursive: true });
  }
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

test.run();
