// Ratings on several hosts: each has a share of the blocks of a single host, and the same ids and statistics.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { MTX } from '../helpers/data-violations.ts';
import {
  gzipMembers,
  put,
  loadPlainRatings,
  withChunks,
  type PlainRatings,
} from '../helpers/loading.ts';
import {
  clusterShapes,
  closeShares,
  getTestHost,
  loadRatingShares,
  reasons,
  values,
} from '../helpers/shares.ts';
import { fakeWorlds, onAll } from '../helpers/worlds.ts';
import { spillAlways } from '../../src/jobs/memory/disk.ts';
import type { RatingsOptions } from '../../src/data/load/rating-options.ts';

test.after(closeShares);

function assertShards(shares: readonly PlainRatings[], whole: PlainRatings, what: string): void {
  const counts = shares.map(({ blockCounts }) => blockCounts);
  const joined = { data: shares.flatMap(({ data }) => data), blockCounts: counts.flat() };
  for (const [rank, { countsByHost, ...share }] of shares.entries()) {
    assert.equal({ ...share, ...joined }, whole, `${what}: host ${rank}`);
    assert.equal(countsByHost, shares.length > 1 ? counts : undefined, what);
  }
}

async function everyCast(
  files: readonly (string | Uint8Array)[],
  options: RatingsOptions = {},
  { chunkSizes = [9, 100, 1 << 20], casts = clusterShapes } = {},
): Promise<void> {
  const paths = files.map((file) => put(getTestHost(), file));
  for (const chunkBytes of chunkSizes) {
    const whole = await loadPlainRatings(withChunks(getTestHost(), chunkBytes), paths, options);
    for (const cast of casts) {
      const shares = values(await loadRatingShares(cast, paths, options, { chunkBytes }));
      const what = `chunks of ${chunkBytes}, hosts of ${cast.join(' ')}`;
      assertShards(shares, whole, what);
    }
  }
}

function text(seed: number, count: number): string {
  const prng = createPrng(seed);
  const line = () => `${3 + prng.below(40)}\t${7 + prng.below(30)}\t${prng.below(10) / 2}\n`;
  return Array.from({ length: count }, line).join('');
}

test('ratings: a mix of plain and compressed files is sharded correctly', async () => {
  await everyCast([text(1, 150), gzipMembers(text(1, 90), 2), text(2, 30)]);
});

test('ratings: IDs map to the same indices on all hosts', async () => {
  const prng = createPrng(7);
  const line = () => `u${prng.below(40)};${prng.below(30) * 1e9}X;${prng.below(10) / 2}\n`;
  const lines = (count: number) => Array.from({ length: count }, line).join('');
  await everyCast([lines(150), gzipMembers(lines(90), 2), lines(30)]);
  const train = await loadPlainRatings(getTestHost(), [put(getTestHost(), lines(60))]);
  assert.ok(train.userNames.length > 20 && train.itemNames.length > 20);
});

test('ratings: a string ID that only the last host sees changes the ID type on all', async () => {
  await everyCast([`${text(1, 400)}ann\t8\t1\n`], {}, { chunkSizes: [100], casts: [[1, 2, 1]] });
});

test('ratings: `whole` replicates the data on every host', async () => {
  const paths = [put(getTestHost(), text(1, 150))];
  const options = { whole: true, repeated: 'sum' } as const;
  const alone = await loadPlainRatings(withChunks(getTestHost(), 100), paths, options);
  assert.equal(values(await loadRatingShares([1, 1], paths, options, { chunkBytes: 100 })), [
    alone,
    alone,
  ]);
});

/** 400 ratings of 120 pairs. */
function repeatedText(format: (user: number, item: number, draw: (n: number) => number) => string) {
  const prng = createPrng(3);
  const line = () => `${format(prng.below(15), prng.below(8), (n) => prng.below(n))}\n`;
  return Array.from({ length: 400 }, line).join('');
}

const timed = repeatedText((user, item, draw) => `u${user},${item},${draw(5)},${1e9 + draw(3)}`);
for (const [what, file, options] of [
  [
    'means',
    repeatedText((user, item, draw) => `${user} ${item} ${draw(9) / 7}`),
    { repeated: 'latest' },
  ],
  ['the latest', `user,item,rating,timestamp\n${timed}`, { repeated: 'latest' }],
  [
    'returns',
    repeatedText((user, item, draw) => `${user} ${item} ${draw(5) - 2}`),
    { repeated: 'sum' },
  ],
  ['events', repeatedText((user, item) => `${2 * user} ${3 * item}`), { values: 'optional' }],
] as const) {
  test(`ratings: pairs that repeat across hosts are merged: ${what}`, async () => {
    const alone = await loadPlainRatings(getTestHost(), [put(getTestHost(), file)], options);
    assert.ok(alone.count > 30 && alone.count <= 120, `${alone.count} pairs`);
    const ways = { chunkSizes: [300], casts: [[1, 2, 1]] };
    await everyCast([file], options, ways);
    await everyCast([file], { ...options, spillPolicy: spillAlways(getTestHost().folder) }, ways);
  });
}

test('ratings: hosts exchange little data if the file is sorted by user', async () => {
  const count = 90_000;
  const lines = Array.from(
    { length: count },
    (_, i) => `${1000 + Math.floor(i / 50)} ${10 + (i % 50)} 3\n`,
  );
  const paths = [put(getTestHost(), lines.join(''))];
  const hosts = await onAll(fakeWorlds(3, { threads: [1, 2, 1] }), async (fake) => {
    let sent = 0;
    const allGather: typeof fake.allGather = (name, bytes, options) => {
      sent += bytes.length;
      return fake.allGather(name, bytes, options);
    };
    const host = { ...withChunks(getTestHost(fake.rank), 45_000), world: { ...fake, allGather } };
    const { data, seen } = await loadPlainRatings(host, paths, { repeated: 'latest' });
    assert.equal(seen, { users: 1800, items: 50 });
    assert.ok(sent < (12 * data.length) / 20, `${sent} bytes`);
    return data.length;
  });
  assert.equal(values(hosts), [count / 4, count / 2, count / 4]);
});

test('ratings: loading works with fewer chunks than hosts', async () => {
  await everyCast(['1 1 1\n']);
});

test('ratings: a sharded test set uses the training ID mapping', async () => {
  const train = await loadPlainRatings(getTestHost(), [put(getTestHost(), text(1, 150))]);
  await everyCast([`${text(3, 40)}999 1 1\n`], { like: train });
});

test('ratings: Matrix Market is sharded, and excess entries fail on all hosts', async () => {
  const entries = Array.from({ length: 60 }, (_, i) => `${(i % 9) + 1} ${(i % 7) + 1} ${i % 5}\n`);
  await everyCast([`${MTX}9 7 60\n${entries.join('')}`]);
  for (const promised of [10, 59, 61]) {
    const path = put(getTestHost(), `${MTX}9 7 ${promised}\n${entries.join('')}`);
    const alone = await reasons(await loadRatingShares([1], [path], {}, { chunkBytes: 30 }));
    const found = await reasons(await loadRatingShares([1, 1, 1], [path], {}, { chunkBytes: 30 }));
    assert.match(alone[0] ?? '', /the size line declares/);
    assert.equal(found, [alone[0], alone[0], alone[0]]);
  }
});

test.run();
