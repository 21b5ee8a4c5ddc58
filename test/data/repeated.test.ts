// Ratings of the same user and item that occur several times, and lines that cannot be read.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  captureLoadError,
  put,
  loadPlainRatings,
  startHost,
  withChunks,
  type TestHost,
} from '../helpers/loading.ts';
import { closeShares, loadRatingShares, values } from '../helpers/shares.ts';
import type { RatingsOptions } from '../../src/data/load/rating-options.ts';

let host: TestHost;
test.before(() => void (host = startHost(2)));
test.after(async () => {
  await closeShares();
  await host.close();
});

const read = (text: string, options: RatingsOptions, chunkBytes = 1 << 20) =>
  loadPlainRatings(withChunks(host, chunkBytes), [put(host, text)], options);

const plays = [
  ['ann', 'Dune', 3],
  ['bob', 'Dune', 1],
  ['ann', 'Emma', 2],
  ['cid', 'Emma', 4],
  ['bob', 'Ulysses', 5],
] as const;
const counts = plays.map((line) => `${line.join(',')}\n`).join('');
const events = plays.map(([user, item, n]) => `${user},${item}\n`.repeat(n)).join('');

test('an event log loads like its aggregated counts, with any chunk size', async () => {
  const options = { values: 'optional', repeated: 'sum' } as const;
  const right = await read(`user,item,plays\n${counts}`, options);
  assert.equal([right.count, right.mean, right.notes], [5, 3, []]);
  for (const chunkBytes of [9, 40, 1 << 20]) {
    const got = await read(`user,item\n${events}`, options, chunkBytes);
    assert.equal(
      [got.data, got.userNames, got.itemNames],
      [right.data, right.userNames, right.itemNames],
    );
    assert.equal([got.mean, got.minimum, got.maximum], [3, 1, 5]);
    assert.equal(got.notes, ['10 ratings repeat a user-item pair: their values are summed']);
  }
});

test('duplicate ratings resolve to the latest, or to the mean without timestamps', async () => {
  const forms = [
    ['user,item,rating,timestamp', '1110000000', '1100000000', '1120000000'],
    ['user,item,rating,date', '2005-03-05', '2004-11-09', '2005-06-28'],
    ['user,item,rating,rated_at', '2005-03-05 10:00', '2005-03-05 09:59', '2005-03-05 10:01'],
    ['', '1110000000', '1100000000', '1120000000'],
  ] as const;
  for (const [names, first, second, third] of forms) {
    const lines = [`7,3,1,${third}`, `7,4,2,${first}`, `7,3,5,${second}`, `8,3,4,${first}`];
    const text = [...(names === '' ? [] : [names]), ...lines].join('\n');
    const got = await read(text, { repeated: 'latest' }, 25);
    assert.equal(
      got.data.map(([, , rating]) => rating),
      [1, 2, 4],
      names,
    );
    assert.match(got.notes[0] ?? '', /^1 rating repeats .* the latest rating is used$/);
  }
  const got = await read('7,3,1\n7,4,2\n7,3,4\n', { repeated: 'latest' });
  assert.equal(got.data, [
    [0, 0, 2.5],
    [0, 1, 2],
  ]);
  assert.match(got.notes[0] ?? '', /their ratings are averaged$/);
  assert.is((await read('7,3,1\n7,3,4\n', {})).count, 2);
});

test('ratings on disk are merged in user batches and match those in memory', async () => {
  const text = (names: boolean) => {
    const lines = Array.from({ length: 900 }, (_, k) => {
      const [user, item] = [(k * 7) % 31, (k * k) % 23];
      return `${names ? 'u' : ''}${user},${item},${(k % 9) + 1},${1110000000 + ((k * 311) % 5000)}`;
    });
    return `user,item,rating,timestamp\n${lines.join('\n')}\n`;
  };
  for (const names of [true, false]) {
    const path = put(host, text(names));
    for (const repeated of [undefined, 'latest', 'sum'] as const) {
      const options = repeated === undefined ? {} : { repeated };
      const right = await loadPlainRatings(withChunks(host, 700), [path], options);
      assert.is(right.count === 900, repeated === undefined);
      // Arrays for a single user, for some, and for all.
      for (const budgetBytes of [1, 3000, Infinity]) {
        const choose = () => Promise.resolve({ directory: host.folder, kept: 0, budgetBytes });
        const spillPolicy = { minBytes: 0, choose };
        const chunked = withChunks(host, 700);
        assert.equal(await loadPlainRatings(chunked, [path], { ...options, spillPolicy }), right);
      }
    }
  }
});

test('several hosts merge the same ratings as one', async () => {
  const options = { values: 'optional', repeated: 'sum' } as const;
  const right = await read(events, { ...options, header: false }, 30);
  const path = put(host, events);
  const shares = await loadRatingShares(
    [1, 2],
    [path],
    { ...options, header: false },
    { chunkBytes: 30 },
  );
  const data = values(shares).flatMap((share) => share.data);
  for (const { count, userNames } of values(shares)) {
    assert.equal([data, count, userNames], [right.data, right.count, right.userNames]);
  }
});

test('invalid lines are dropped with a warning, and over 1% is an error', async () => {
  const lines = Array.from({ length: 300 }, (_, k) => `u${k % 17},i${k % 13},${1 + (k % 5)}`);
  const withBad = (bad: readonly (readonly [number, string])[]) => {
    const changed = new Map(bad);
    return `user,item,rating\n${lines.map((line, k) => changed.get(k) ?? line).join('\n')}\n`;
  };
  const few = withBad([
    [40, 'nobody,i1,good'],
    [90, 'u1,i2,'],
  ]);
  for (const chunkBytes of [100, 1 << 20]) {
    const got = await read(few, {}, chunkBytes);
    assert.is(got.count, 298);
    assert.not(got.userNames.includes('nobody'));
    assert.match(
      got.warnings.join(),
      /: dropped 1 line: a user, an item or a rating is missing,dropped 1 line: \S+:42:11: a value must be/,
    );
  }
  const many = withBad([40, 50, 60, 70].map((k) => [k, 'u1,i1,good'] as const));
  const { code, message } = await captureLoadError(host, () => read(many, {}));
  assert.is(code, 'ERR_DATA');
  assert.match(message, /:42:7: a value must be a decimal number; found "good"/);
  const nameless = few.replace('nobody,i1', ',i1');
  assert.is((await read(nameless, { values: 'ignored' })).count, 299);
  // A prediction for each line is wanted.
  const each = { values: 'ignored', everyLine: true } as const;
  assert.is((await captureLoadError(host, () => read(nameless, each))).code, 'ERR_DATA');
});

test.run();
