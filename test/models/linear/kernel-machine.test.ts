// svm --kernel rbf learns nonlinear boundaries. With all rows as landmarks, it matches SVC of
// scikit-learn 1.2.1.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { load } from '../../../src/apps/api/fitted/load.ts';
import { Svm } from '../../../src/apps/api/deprecated.ts';
import { svm } from '../../../src/models/linear/svm/model.ts';
import { withHost } from '../../helpers/hosts.ts';
import { placeSamples, createTrainRequest, createTestSession } from '../../helpers/models.ts';

const rows = 80;
const X = Array.from({ length: rows }, (_, i) =>
  Array.from({ length: 3 }, (_, j) => Math.fround(((i * (17 + 8 * j) + 7 * j) % 97) / 97)),
);
const isFar = ([a = 0, b = 0]: readonly number[]) => (a - 0.5) ** 2 + (b - 0.5) ** 2 > 0.15;
const targets = X.map((row, i) => Number(isFar(row) !== (i % 11 === 0)));

test('svm --kernel rbf: reaches the optimum of SVC(C=1.25, gamma=4)', async () => {
  for (const storage of ['f32', 'csr'] as const) {
    await withHost(2, async (host) => {
      const given = { storage, values: X, targets, columns: 3, classes: 2, scale: 1 };
      const data = placeSamples(host.arena, given);
      const options = { kernel: 'rbf', gamma: 4, lambda: 0.01, landmarks: rows };
      const request = createTrainRequest('svm', data, options, { tolerance: 1e-5 });
      const { objective, trained } = await svm.train(createTestSession(host), request);
      const off = objective / 0.5430722461209682 - 1;
      // A ten-thousandth is added to the kernel of each row with itself.
      assert.ok(Math.abs(off) <= 1e-3, `${storage}: ${objective}`);
      assert.is(trained.facts['landmarks'], rows);
    });
  }
});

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
    const model = await new Svm(options).fit(ring.slice(0, 300), 'side');
    const { accuracy = 0 } = await model.score(ring.slice(300));
    assert.ok(accuracy >= 0.97, `accuracy ${accuracy}`);
    const found = await model.predict(ring);
    await model.save(join(folder, 'ring'));
    const loaded = await load(join(folder, 'ring'), Svm);
    assert.equal(await loaded.predict(ring), found);
    assert.equal(
      ring.map((row) => loaded.predictOne(row)),
      found,
    );
    const [first = []] = await model.predictProbabilities(ring);
    const own = model.probabilitiesOf(ring[0]!);
    own.forEach((share, k) =>
      assert.ok(Math.abs(share - first[k]!) < 1e-4, `${own.join()}, ${first.join()}`),
    );
    const { columns } = await model.explain(ring.slice(0, 100));
    assert.is(columns.at(-1)?.name, 'kind', 'the column that says nothing comes last');
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test.run();
