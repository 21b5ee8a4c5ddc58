// Ratings on several hosts: each has all of them, and the same statistics as a single host.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { MTX } from '../helpers/data-violations.ts';
import { gzipMembers, put, loadPlainRatings, withChunks } from '../helpers/loading.ts';
import {
  clusterShapes,
  closeShares,
  getTestHost,
  loadRatingShares,
  reasons,
  values,
} from '../helpers/shares.ts';
import type { RatingsOptions } from '../../src/data/load/rating-options.ts';

test.after(closeShares);

async function everyCast(
  files: readonly (string | Uint8Array)[],
  options: RatingsOptions = {},
): Promise<void> {
  const paths = files.map((file) => put(getTestHost(), file));
  for (const chunkBytes of [9, 100, 1 << 20]) {
    const whole = await loadPlainRatings(withChunks(getTestHost(), chunkBytes), paths, options);
    for (const cast of clusterShapes) {
      const shares = values(await loadRatingShares(cast, paths, options, { chunkBytes }));
      const what = `chunks of ${chunkBytes}, hosts of ${cast.join(' ')}`;
      shares.forEach((share, rank) => assert.equal(share, whole, `${what}: host ${rank}`));
    }
  }
}

function text(seed: number, count: number): string {
  const prng = createPrng(seed);
  const line = () => `${3 + prng.below(40)}\t${7 + prng.below(30)}\t${prng.below(10) / 2}\n`;
  return Array.from({ length: count }, line).join('');
}

test('ratings: of several files, one of them compressed', async () => {
  await everyCast([text(1, 150), gzipMembers(text(1, 90), 2), text(2, 30)]);
});

test('ratings: ids of any kind have the same numbers on all hosts, whatever each has read', async () => {
  const prng = createPrng(7);
  const line = () => `u${prng.below(40)};${prng.below(30) * 1e9}X;${prng.below(10) / 2}\n`;
  const lines = (count: number) => Array.from({ length: count }, line).join('');
  await everyCast([lines(150), gzipMembers(lines(90), 2), lines(30)]);
  const train = await loadPlainRatings(getTestHost(), [put(getTestHost(), lines(60))]);
  assert.ok(train.userNames.length > 20 && train.itemNames.length > 20);
});

test('ratings: fewer chunks than hosts', async () => {
  await everyCast(['1 1 1\n']);
});

test('ratings: a test set in the terms of the training set', async () => {
  const train = await loadPlainRatings(getTestHost(), [put(getTestHost(), text(1, 150))]);
  await everyCast([`${text(3, 40)}999 1 1\n`], { like: train });
});

test('ratings: Matrix Market, and more entries than its size line promises', async () => {
  const entries = Array.from({ length: 60 }, (_, i) => `${(i % 9) + 1} ${(i % 7) + 1} ${i % 5}\n`);
  await everyCast([`${MTX}9 7 60\n${entries.join('')}`]);
  for (const promised of [10, 59, 61]) {
    const path = put(getTestHost(), `${MTX}9 7 ${promised}\n${entries.join('')}`);
    const alone = await reasons(await loadRatingShares([1], [path], {}, { chunkBytes: 30 }));
    const found = await reasons(await loadRatingShares([1, 1, 1], [path], {}, { chunkBytes: 30 }));
    assert.match(alone[0] ?? '', /the size line promises/);
    assert.equal(found, [alone[0], alone[0], alone[0]]);
  }
});

test.run();
