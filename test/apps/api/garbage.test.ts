// Per-request allocations must be short-lived, or a long-running service grows between full garbage collections.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, MatrixFactorization } from '../../../src/index.ts';
import { measurePromotedBytes } from '../../helpers/garbage.ts';

test('a recommendation promotes less than 3 KB to the old generation', async () => {
  const ratings = Array.from({ length: 600 }, (_, k) => {
    return { user: k % 30, item: Math.floor(k / 30), rating: 1 + ((k * k) % 5) };
  });
  const model = await new MatrixFactorization({ nComponents: 4, maxIter: 2, threads: 1 }).fit(
    ratings,
  );
  const each = await measurePromotedBytes(500, (i) => model.recommend(i % 30, { top: 10 }));
  assert.ok(each < 3000, `${each} bytes for each request`);
  await close();
});

test.run();
