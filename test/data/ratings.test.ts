// Ratings in common formats: users and items by any id, columns in any order, separators of every kind. All forms
// give the same data.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import {
  captureLoadError,
  gzipMembers,
  put,
  loadPlainRatings,
  startHost,
  withChunks,
  type TestHost,
} from '../helpers/loading.ts';
import type { RatingsOptions } from '../../src/data/load/rating-options.ts';

let host: TestHost;
test.before(() => void (host = startHost(2)));
test.after(() => host.close());

const read = (text: string, options: RatingsOptions = {}, where = host) =>
  loadPlainRatings(where, [put(host, text)], options);

type Line = readonly [user: string, item: string, rating: number];

/** In the order in which they first stand in the lines. */
const inOrder = (texts: readonly string[]) => [...new Set(texts)];

function expectedRatings(lines: readonly Line[]) {
  const users = inOrder(lines.map(([user]) => user));
  const items = inOrder(lines.map(([, item]) => item));
  const data = lines.map(([user, item, rating]) => {
    return [users.indexOf(user), items.indexOf(item), rating];
  });
  return { users, items, data };
}

test('IDs are indexed in order of appearance for any chunks, threads and compression', async () => {
  const prng = createPrng(11);
  const kinds = [
    (n: number) => `user${n}@example.org`,
    (n: number) => String(104_000_100_037 + n * 37),
    (n: number) => `"Dune, part ""${n}"""`,
    (n: number) => `00${n}X`,
    (n: number) => `Ärzte ${n} 東京`,
  ];
  const id = (most: number) => kinds[prng.below(kinds.length)]!(prng.below(most));
  const lines = Array.from({ length: 400 }, (): Line => [id(60), id(30), prng.below(10) / 2]);
  const text = lines.map((line) => line.join(',')).join('\n');
  const plain = (quoted: string) => quoted.replace(/^"|"$/g, '').replaceAll('""', '"');
  const { users, items, data } = expectedRatings(lines.map(([u, i, r]) => [plain(u), plain(i), r]));
  for (const chunkBytes of [40, 999, 1 << 20]) {
    for (const content of [text, gzipMembers(text, 3)]) {
      const got = await loadPlainRatings(withChunks(host, chunkBytes), [put(host, content)]);
      assert.equal(got.userNames, users);
      assert.equal(got.itemNames, items);
      assert.equal(got.data, data);
      assert.equal([got.users, got.items], [users.length, items.length]);
    }
  }
});

test('the ID table grows to 30,000 users and stays consistent across chunks', async () => {
  const lines = Array.from({ length: 60_000 }, (_, k): Line => {
    return [`u${(k * 7919) % 30_000}`, `i${k % 7}`, (k % 9) + 1];
  });
  const text = lines.map((line) => line.join('\t')).join('\n');
  const { data, userNames } = await read(text, {}, withChunks(host, 1 << 19));
  const first = new Map(userNames.map((name, i) => [name, i]));
  assert.is(userNames.length, 30_000);
  assert.ok(lines.every(([user], k) => first.get(user) === data[k]?.[0]));
});

test('small integer IDs load identically in every format', async () => {
  const prng = createPrng(5);
  const rows = Array.from({ length: 90 }, () => {
    return [3 + prng.below(40), 7 + prng.below(30), 1 + prng.below(9) / 2, 978_300_760];
  });
  type Row = readonly (string | number)[];
  const write = (separator: string, change = (row: Row) => row) =>
    rows.map((row) => change(row).join(separator)).join('\n');
  const plain = await read(write(','));
  const quoted = (row: Row): Row => row.map((cell) => `"${cell}"`);
  const german = (row: Row): Row => row.map((cell) => String(cell).replace('.', ','));
  const turned = (row: Row): Row => [...row].reverse();
  const float = ([u, i, ...rest]: Row): Row => [`${u}.0`, `${i}.0`, ...rest];
  const names = 'userId,movieId,rating,timestamp';
  const forms: Readonly<Record<string, string>> = {
    tabs: write('\t'),
    'aligned by tabs': write('\t\t'),
    semicolons: write(';'),
    pipes: write('|'),
    colons: write('::'),
    blanks: write('  '),
    'comma and blank': write(', '),
    quotes: write(',', quoted),
    'decimal commas': write(';', german),
    'decimal commas and tabs': write('\t', german),
    'decimal commas in quotes': write(',', (row) => quoted(german(row))),
    names: `${names}\n${write(',')}`,
    'names in quotes': `${quoted(names.split(',')).join(';')}\n${write(';')}`,
    'columns turned': `timestamp\tscore\tItem-ID\tUser_Id\n${write('\t', turned)}`,
    'of a data frame': `,user,item,rating\n${rows.map((row, k) => [k, ...row.slice(0, 3)].join(',')).join('\n')}`,
    floats: write(',', float),
    'CR LF': write(',').replaceAll('\n', '\r\n'),
    'empty lines': write(',').replaceAll('\n', '\n\n'),
    comments: `# from the shop\n# in March\n${write(',')}`,
  };
  for (const [name, text] of Object.entries(forms)) {
    const got = await read(text, {}, withChunks(host, 300));
    assert.equal(got.data, plain.data, name);
    assert.equal([got.userBase, got.itemBase], [plain.userBase, plain.itemBase], name);
    assert.equal(got.userNames, [], name);
    assert.match(
      got.warnings.join('\n'),
      name === 'comments' ? /^.*skipped comment lines.*$/ : /^$/,
      name,
    );
  }
});

test('one non-numeric ISBN makes all item IDs strings, keeping leading zeros', async () => {
  const isbns = Array.from({ length: 50 }, (_, k) => `0345${String(451_000 + k * 7)}`);
  const lines = [...isbns, '034545111X'].map((isbn, k): Line => [String(9 - (k % 5)), isbn, 1]);
  const got = await read(lines.map((line) => line.join(';')).join('\n'));
  assert.equal([got.users, got.userBase, got.userNames], [5, 5, []]);
  assert.equal(got.itemNames, [...isbns, '034545111X']);
  assert.equal(
    got.data.map(([user]) => user),
    lines.map(([user]) => Number(user) - 5),
  );
  // Begins like a file of integers, but continues with other ids.
  const late = `${'7 8 3\n'.repeat(400)}7 eight 3\n`;
  assert.equal((await read(late)).itemNames, ['8', 'eight']);
});

test('sparse integer IDs are remapped to dense indices', async () => {
  for (const far of [600_000_000, 2_000_000]) {
    const got = await read(`1,${far},3\n2,5,4\n1,5,2\n`);
    assert.equal([got.items, got.itemNames], [2, [String(far), '5']]);
    assert.equal([got.users, got.userBase, got.userNames], [2, 1, []]);
  }
  // Ids as MovieLens has them: 190,000 apart, a tenth in use.
  const near = await read('1,193609,3\n2,1,4\n');
  assert.equal([near.items, near.itemNames], [193_609, []]);
});

test('columns are identified by header, then by options and position', async () => {
  const of = async (names: string, options: RatingsOptions = {}) => {
    const { data, columns, warnings } = await read(`${names}\na,b,3\na,c,4\n`, options);
    return { first: data[0], columns, warnings: warnings.length };
  };
  const columns = { user: 'Kunde', item: 'Titel', rating: 'Sterne' };
  assert.equal(await of('Kunde,Titel,Sterne'), { first: [0, 0, 3], columns, warnings: 0 });
  assert.is((await of('who,what,how')).warnings, 1);
  assert.equal((await of('who,isbn,how')).columns, { user: 'who', item: 'isbn', rating: 'how' });
  assert.is((await of('user,channel,plays')).columns?.item, 'channel');
  const asked = { user: 'reader', item: '1' };
  assert.equal((await of('reader,customer,stars', { columns: asked })).columns?.item, 'customer');
  const { message } = await captureLoadError(host, () => of('a,b,c', { columns: { user: 'd' } }));
  assert.match(message, /--user must be the name of a column.*got "d"\n.*a, b, c/, message);
  const turned = await read('3 x u\n4 y u\n', { columns: { rating: '0', item: '1' } });
  assert.equal(
    [turned.userNames, turned.itemNames, turned.data[1]],
    [['u'], ['x', 'y'], [0, 1, 4]],
  );
});

test('a first rating is not mistaken for a header, and unrated lines load as pairs', async () => {
  const counting = await read('1,2,3\n4,5,1\n4,2,2\n');
  assert.is(counting.count, 3);
  const pairs = await read('alice,Dune\nbob,Solaris\n', { values: 'optional' });
  assert.equal([pairs.count, pairs.userNames], [2, ['alice', 'bob']]);
  assert.equal([pairs.minimum, pairs.maximum], [1, 1]);
  assert.is((await read('user,item\nalice,Dune\n', { values: 'optional' })).count, 1);
});

test('a test set uses the ID mapping of the training set', async () => {
  const { arena, pool } = host;
  const { loadRatings } = await import('../../src/data/load-ratings.ts');
  const load = (text: string, options: RatingsOptions = {}) =>
    loadRatings([put(host, text)], options, { arena, pool });
  const mark = arena.mark();
  try {
    const train = await load('who;rating;what\n7;3;Dune\n9;4;Solaris\n', {
      columns: { user: 'who', item: 'what' },
    });
    const like = { ...train, userIds: undefined };
    assert.is(like.userIds, undefined);
    for (const facts of [train, { ...train, itemIds: { ...train.itemIds!, table: 0 } }]) {
      const text = 'what,who,rating\nSolaris,7,1\nSolaris,8,2\nNone,9,3\nDune,x,4\nDune,007,5\n';
      const path = put(host, text);
      const got = await loadPlainRatings(host, [path], { like: facts });
      const found = [
        [0, 1, 1],
        [1, 1, 2],
        [2, -1, 3],
        [-1, 0, 4],
        [0, 0, 5],
      ];
      // An unknown id has a negative number.
      assert.equal(
        got.data.map((row) => row.map((cell) => Math.max(-1, cell))),
        found,
      );
      assert.match(got.warnings.join(), /1 ratings have a user and 1 an item not in the training/);
      const pairs = await loadPlainRatings(host, [put(host, 'who,what\n7,Solaris\n')], {
        like: facts,
        values: 'ignored',
      });
      assert.equal(pairs.data, [[0, 1, 1]]);
    }
  } finally {
    arena.release(mark);
  }
});

test('a Matrix Market file with an inflated size line is rejected before allocating', async () => {
  const text = '%%MatrixMarket matrix coordinate real general\n90000000 90000000 2\n1 1 1\n2 2 3\n';
  const before = host.arena.mark();
  const { code, message } = await captureLoadError(host, () => read(text));
  assert.equal([code, host.arena.mark()], ['ERR_DATA', before]);
  assert.match(
    message,
    /:2:1: the size line declares 90000000 rows, but at most 2 of them have an entry/,
  );
});

test('timestamps are no ratings, unless their column is named as that', async () => {
  const text = '1 2 978300760\n1 3 978300761\n';
  const { code, message } = await captureLoadError(host, () => read(text));
  assert.is(code, 'ERR_DATA');
  assert.match(message, /look like timestamps; choose the column with --rating/);
  const { warnings } = await read(text, { columns: { rating: '2' } });
  assert.match(warnings.join(), /look like timestamps/);
  assert.equal((await read(`user item timestamp\n${text}`, { values: 'optional' })).warnings, []);
});

test.run();
