// A table with a row for each user and a column for each item gives the same ratings as a line for each rating.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  captureLoadError,
  put,
  loadPlainRatings,
  startHost,
  type TestHost,
} from '../helpers/loading.ts';
import type { RatingsOptions } from '../../src/data/load/rating-options.ts';

let host: TestHost;
test.before(() => void (host = startHost(2)));
test.after(() => host.close());

const users = ['ann', 'bob', 'cid', 'dot', 'eve'];
const items = ['Dune', 'Game', 'Emma', 'Book', 'Ulysses', 'It', 'Ivanhoe', 'She', 'Kim'];
/** Undefined: not rated. */
const makeRating = (u: number, i: number) =>
  (u + 2 * i) % 4 === 0 ? undefined : 1 + ((u * i) % 5);

function table(cell: (u: number, i: number) => string, ids: readonly string[], between = ',') {
  return users.map((_, u) => {
    const own = items.map((_, i) => cell(u, i));
    return [...(ids.length > 0 ? [ids[u]] : []), ...own].join(between);
  });
}

const blank = (u: number, i: number) => String(makeRating(u, i) ?? '');

async function triples(text: string, options: RatingsOptions = {}) {
  const { data, userNames, itemNames, userBase, itemBase } = await loadPlainRatings(
    host,
    [put(host, text)],
    options,
  );
  return data.map(([u, i, rating]) => {
    return [userNames[u] ?? String(u + userBase), itemNames[i] ?? String(i + itemBase), rating];
  });
}

const expectedRatings = (userOf: (u: number) => string, itemOf: (i: number) => string) =>
  users.flatMap((_, u) =>
    items.flatMap((_, i) => {
      const rating = makeRating(u, i);
      return rating === undefined ? [] : [[userOf(u), itemOf(i), rating]];
    }),
  );

test('a user-item matrix loads as ratings, with or without names', async () => {
  const named = expectedRatings(
    (u) => users[u]!,
    (i) => items[i]!,
  );
  const lines = table(blank, users);
  assert.equal(await triples(`user,${items.join()}\n${lines.join('\n')}\n`), named);
  assert.equal(
    await triples(`,${items.join()}\n${lines.join('\n')}\n`),
    named,
    'no name over the users',
  );
  const numbers = items.map((_, i) => String(3 * i + 2));
  const numbered = await triples(`name,${numbers.join()}\n${lines.join('\n')}\n`);
  assert.equal(
    numbered,
    expectedRatings(
      (u) => users[u]!,
      (i) => numbers[i]!,
    ),
  );
  const commas = table((u, i) => blank(u, i).replace(/$/, blank(u, i) && ',5'), users, ';');
  const german = await triples(`Kunde;${items.join(';')}\n${commas.join('\n')}\n`);
  assert.equal(
    german,
    named.map(([u, i, rating]) => [u, i, Number(rating) + 0.5]),
  );
  const turned = items.map((item, i) => [item, ...users.map((_, u) => blank(u, i))].join());
  const byItem = await triples(`movie,${users.join()}\n${turned.join('\n')}\n`);
  assert.equal(byItem.toSorted(), named.toSorted());
});

test('the Jester format loads: no header, a count column and 99 for unrated', async () => {
  const counts = users.map((_, u) => String(items.filter((_, i) => makeRating(u, i)).length));
  const lines = table((u, i) => String(makeRating(u, i) ?? 99), counts);
  const numbers = expectedRatings(
    (u) => String(u + 1),
    (i) => String(i + 1),
  );
  assert.equal(await triples(`${lines.join('\n')}\n`), numbers);
});

test('zeros in a full user-item matrix are rejected unless an option defines them', async () => {
  const lines = table((u, i) => String(makeRating(u, i) ?? 0), users);
  const text = `user,${items.join()}\n${lines.join('\n')}\n`;
  const named = expectedRatings(
    (u) => users[u]!,
    (i) => items[i]!,
  );
  const { code, message } = await captureLoadError(host, () => triples(text));
  assert.is(code, 'ERR_DATA');
  assert.match(
    message,
    /this user-item matrix.* \d\d% of its cells are 0; use --missing-values 0 .*--user, --item and --rating/,
  );
  assert.equal(await triples(text, { unknown: ['0'] }), named);
  assert.is((await triples(text, { unknown: ['none'] })).length, users.length * items.length);
  assert.equal(await triples(text, { repeated: 'sum', values: 'optional' }), named, 'implicit');
});

test('a non-numeric cell in a user-item matrix fails with ERR_DATA', async () => {
  const lines = table((u, i) => (u === 2 && i === 3 ? 'great' : blank(u, i)), users);
  const { code, message } = await captureLoadError(host, () =>
    triples(`user,${items.join()}\n${lines.join('\n')}\n`),
  );
  assert.is(code, 'ERR_DATA', message);
});

test('all-numeric rating rows are not mistaken for a user-item matrix', async () => {
  for (const names of ['userId,movieId,rating,timestamp,age', 'user,item,x,y,z']) {
    const rows = users.map((_, u) => `${u + 1},${u + 7},4,${u},30`);
    const got = await triples(
      `${names}\n${rows.join('\n')}\n`,
      names.includes('x') ? { values: 'optional' } : {},
    );
    assert.is(got.length, users.length, names);
  }
});

test.run();
