// Trees on sparse rows, compared with trees on the same rows stored dense. Boosted trees are the same; a forest,
// which draws columns in another way, is as good.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { boosting } from '../../../src/models/trees/boosting/model.ts';
import { randomForest } from '../../../src/models/trees/forest/model.ts';
import { withHost } from '../../helpers/hosts.ts';
import {
  hashTensors,
  placeSamples,
  createTrainRequest,
  createTestSession,
} from '../../helpers/models.ts';

const prng = createPrng(31);
const values = Array.from({ length: 400 }, () => {
  const row = Array.from({ length: 60 }, () => (prng.below(20) === 0 ? prng.below(5) - 2 : 0));
  if (prng.below(9) === 0) row[4] = NaN;
  return row;
});
const targets = values.map((row) => Number(row[0]! + row[1]! - row[2]! + prng.uniform() > 0.4));
const samples = { values, targets, columns: 60, classes: 2, scale: 1 };

test('boosting: sparse and dense storage give the same trees', async () => {
  for (const threads of [1, 2]) {
    await withHost(threads, async (host) => {
      const grown = async (storage: 'csr' | 'f32') => {
        const data = placeSamples(host.arena, { ...samples, storage });
        const request = createTrainRequest('boosting', data, {
          'n-estimators': 12,
          'early-stopping': false,
        });
        return hashTensors(host, await boosting.train(createTestSession(host), request));
      };
      assert.is(await grown('csr'), await grown('f32'));
    });
  }
});

test('boosting: sparse bins replace dense ones that do not fit, with the same trees', () =>
  withHost(1, async (host) => {
    const denser = values.map((_, i) =>
      Array.from({ length: 600 }, (_, j) => ((i + j) % 6 === 0 ? 1 + prng.below(4) : 0)),
    );
    const data = placeSamples(host.arena, {
      ...samples,
      values: denser,
      columns: 600,
      storage: 'csr',
    });
    const train = async (freeBytes: number) => {
      const session = { ...createTestSession(host), countFreeBytes: () => freeBytes };
      const request = createTrainRequest('boosting', data, { 'n-estimators': 3 });
      const mark = host.arena.mark();
      const hash = hashTensors(host, await boosting.train(session, request));
      return { hash, bytes: host.arena.mark() - mark };
    };
    const [dense, sparse] = [await train(Infinity), await train(0)];
    assert.is(sparse.hash, dense.hash);
    // 240,000 cells of 1 byte, or 40,000 entries of 4.
    assert.ok(dense.bytes - sparse.bytes > 70_000, `${dense.bytes} and ${sparse.bytes} bytes`);
  }));

test('random-forest: sparse and dense storage are equally accurate, on any threads', async () => {
  const hashes = new Set<string>();
  for (const threads of [1, 2]) {
    await withHost(threads, async (host) => {
      const fitError = async (storage: 'csr' | 'f32') => {
        const data = placeSamples(host.arena, { ...samples, storage });
        const request = createTrainRequest('random-forest', data, { 'n-estimators': 60 });
        const trained = await randomForest.train(createTestSession(host), request);
        if (storage === 'csr') hashes.add(hashTensors(host, trained));
        return trained.objective;
      };
      const [own, wanted] = [await fitError('csr'), await fitError('f32')];
      // Three standard errors of the share of 400 rows.
      const most = 3 * Math.sqrt((wanted * (1 - wanted)) / values.length);
      assert.ok(Math.abs(own - wanted) < most, `${own} instead of ${wanted}`);
    });
  }
  assert.is(hashes.size, 1);
});

test.run();
