// E-commerce data as ratings: sessions, baskets, invoices with returns, and verbal ratings.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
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

const events = { values: 'optional', repeated: 'sum' } as const;

/** Ratings as `user item value`, sorted. */
async function read(text: string, options: RatingsOptions = {}) {
  const found = await loadPlainRatings(host, [put(host, text)], options);
  const { data, userNames, itemNames, userBase, itemBase } = found;
  const lines = data.map(([u, i, value]) => {
    return `${userNames[u] ?? u + userBase} ${itemNames[i] ?? i + itemBase} ${value}`;
  });
  return { ...found, lines: lines.toSorted() };
}

const goods = ['pot', 'seeds', 'spade', 'whisk', 'ladle', 'kettle', 'rake', 'bulbs'];

test('human-readable ratings are parsed as numbers', async () => {
  const scores = [1, 2, 3, 4, 5, 3, 5, 1];
  const write = (form: (score: number) => string) =>
    `user,book,rating\n${scores.map((score, i) => `u${i % 4},${goods[i]},${form(score)}\n`).join('')}`;
  const all = await read(write(String));
  const forms: readonly ((score: number) => string)[] = [
    (score) => '★'.repeat(score) + '☆'.repeat(5 - score),
    (score) => '⭐'.repeat(score),
    (score) => `${score}/5`,
    (score) => `${score} ${score === 1 ? 'star' : 'stars'}`,
    (score) => String.fromCharCode(0xff10 + score),
  ];
  for (const form of forms) assert.equal((await read(write(form))).lines, all.lines, form(4));
  const words = ['Very bad', 'Bad', 'Average', 'Good', 'Very good'];
  const told = await read(write((score) => words[score - 1]!));
  assert.equal(
    told.data.map(([, , value]) => value),
    scores.map((score) => score - 3),
  );
  const mixed = write((score) => (score > 3 ? `${2 * score}/10` : `${score}/5`));
  assert.match(
    (await captureLoadError(host, () => read(mixed))).message,
    /decimal number/,
    'two scales',
  );
});

test('half-point ratings in full-width digits are parsed', async () => {
  const cells = ['１．５', '４', '３．０', '５', '２．５', '１'];
  const lines = cells.map((cell, i) => `u${i % 3},${goods[i]},${cell}\n`).join('');
  const { data } = await read(`user,book,rating\n${lines}`);
  assert.equal(
    data.map(([, , value]) => value),
    [1.5, 4, 3, 5, 2.5, 1],
  );
});

test('a quantity in a basket is not part of the item name', async () => {
  const cells = ['2x pot, seeds', 'pot, 3 x seeds', 'seeds x2, pot', 'pot (2), seeds'];
  const lines = Array.from({ length: 12 }, (_, i) => `c${i};"${cells[i % 4]}"\n`);
  const { itemNames, data } = await read(`customer;items\n${lines.join('')}`, events);
  assert.equal(itemNames.toSorted(), ['pot', 'seeds']);
  assert.is(
    data.reduce((sum, [, , value]) => sum + value, 0),
    3 * (3 + 4 + 3 + 3),
  );
});

test('the prefix of "3XL hoodie" is not parsed as a quantity', async () => {
  const cells = ['3XL hoodie, seeds', 'pot, 3XL hoodie', '2× pot, seeds'];
  const lines = Array.from({ length: 12 }, (_, i) => `c${i};"${cells[i % 3]}"\n`);
  const { itemNames } = await read(`customer;items\n${lines.join('')}`, events);
  assert.equal(itemNames.toSorted(), ['3XL hoodie', 'pot', 'seeds']);
});

/** Baskets of 2 to 5 goods. */
function baskets(seed: number, count = 40): string[][] {
  const prng = createPrng(seed);
  return Array.from({ length: count }, () => {
    const first = prng.below(goods.length);
    return Array.from({ length: 2 + prng.below(4) }, (_, i) => goods[(first + i) % goods.length]!);
  });
}

const listPairs = (all: readonly (readonly string[])[], idOf: (i: number) => string | number) =>
  all.flatMap((items, i) => items.map((item) => `${idOf(i)} ${item} 1`)).toSorted();

test('baskets are read from lines or cells, ignoring other columns', async () => {
  for (const seed of [1, 2, 3]) {
    const all = baskets(seed);
    const numbered = listPairs(all, (i) => i + 1);
    const named = listPairs(all, (i) => `c${i}`);
    const wide = all.map((items) => [...items, '', '', ''].slice(0, 5));
    const lists = all.map((items) => JSON.stringify(items).replaceAll('"', "'"));
    const files: readonly (readonly [string, string, readonly string[]])[] = [
      ['commas', all.map((items) => items.join(',')).join('\n'), numbered],
      ['semicolons', all.map((items) => items.join(';')).join('\n'), numbered],
      ['names', all.map((items, i) => `c${i},${items.join()}`).join('\n'), named],
      [
        'counts and names',
        `n,Item 1,Item 2,Item 3,Item 4,Item 5\n${wide.map((row, i) => `${all[i]!.length},${row.join()}`).join('\n')}`,
        numbered,
      ],
      [
        'a cell',
        `customer,items\n${all.map((items, i) => `c${i},"${items.join(', ')}"`).join('\n')}`,
        named,
      ],
      [
        'a list',
        `order_id;date;products\n${lists.map((list, i) => `c${i};2024-03-0${1 + (i % 9)};${list}`).join('\n')}`,
        named,
      ],
    ];
    const titled = `Orders of March,\n,\n${files[4]![1]}`;
    assert.equal((await read(`${titled}\n`, events)).lines, named, `title, seed ${seed}`);
    const cells = `items\n${all.map((items) => `"${items.join(', ')}"`).join('\n')}`;
    for (const [name, text, wanted] of [...files, ['one column', cells, numbered] as const]) {
      assert.equal((await read(`${text}\n`, events)).lines, wanted, `${name}, seed ${seed}`);
    }
  }
  const numbers = baskets(5).map((items) => items.map((item) => 30 + goods.indexOf(item)));
  const got = await read(`${numbers.map((items) => items.join(' ')).join('\n')}\n`, events);
  assert.is(got.lines.length, numbers.flat().length);
});

test('in clickstream logs, sessions are users and categories are not items', async () => {
  const lines = Array.from({ length: 30 }, (_, k) => [(k % 7) * 9, 500 + (k % 5) * 8] as const);
  const wanted = [...new Set(lines.map(([u, i]) => `${u} ${i}`))].toSorted();
  const forms = [
    ['session_id,item_id,date', (u: number, i: number) => `${u},${i},2024-03-04`],
    ['order_id,product_id,add_to_cart_order,reordered', (u: number, i: number) => `${u},${i},3,1`],
    [
      'event_time,event_type,product_id,category_id,category_code,brand,price,user_id,user_session',
      (u: number, i: number) => `2026-03-01 00:16:00 UTC,view,${i},20,kitchen.tools,,1.5,${u},s8g`,
    ],
    ['liked_at,user_id,post_id', (u: number, i: number) => `2024-03-04 10:11,${u},${i}`],
    ['Rechnungsnr;Artikel;Kategorie', (u: number, i: number) => `${u};${i};Garten`],
  ] as const;
  for (const [names, line] of forms) {
    const text = `${names}\n${lines.map(([u, i]) => line(u, i)).join('\n')}\n`;
    const got = await read(text, events);
    assert.equal(
      got.lines.map((one) => one.split(' ').slice(0, 2).join(' ')),
      wanted,
      names,
    );
    assert.equal(got.seen, { users: 7, items: 5 }, 'those in the file, not the span of their ids');
  }
});

test('title and cart position columns are not mistaken for ratings', async () => {
  const plays = Array.from(
    { length: 12 },
    (_, k) => `u${k % 3}\ti${k % 4}\tBand ${k % 4}\t${k + 5}`,
  );
  assert.equal((await read(plays.join('\n'))).lines.slice(0, 2), ['u0 i0 5', 'u0 i1 14']);
  const orders = Array.from({ length: 12 }, (_, k) => `${k % 3},${40 + (k % 4)},${(k % 4) + 1}`);
  const text = `order_id,product_id,add_to_cart_order\n${orders.join('\n')}`;
  assert.is((await read(text, events)).lines[0], '0 40 1');
});

test('in order lines, the customer is the user and quantities suggest --implicit', async () => {
  for (const names of [
    'Beleg-Nr.;Kd.-Nr.;Artikel;Menge',
    'N° facture;N° client;Article;Quantité',
  ]) {
    const rows = Array.from({ length: 30 }, (_, k) => `B${k};${k % 7};w${k % 5};${1 + (k % 3)}`);
    const text = `${names}\n${rows.join('\n')}\n`;
    const [, user, item, rating] = names.split(';');
    const found = await read(text);
    assert.equal(found.columns, { user, item, rating });
    assert.match(found.warnings.join(), /counts of purchases or visits.*add --implicit/);
    assert.equal((await read(text, events)).warnings, []);
    assert.equal(
      (await read(text, { keepsEvents: true })).warnings,
      [],
      'a program has no such flag',
    );
  }
});

test('invoices: returns are subtracted, and lines without a customer are dropped', async () => {
  const text = [
    'InvoiceNo,StockCode,Description,Quantity,CustomerID',
    '1,a,POT,3,12.0',
    '1,b,RAKE,2,',
    '2,b,RAKE,5,13.0',
    'C3,a,POT,-3,12.0',
    '4,c,SPADE,1,12.0',
    '5,c,SPADE,2,12.0',
    '6,a,POT,-1,14.0',
    '7,b,RAKE,1,12.0',
  ].join('\n');
  const { lines, warnings, notes, minimum, count } = await read(`${text}\n`, events);
  assert.equal(lines, ['12 b 1', '12 c 3', '13 b 5']);
  assert.equal([minimum, count], [1, 3]);
  assert.match(warnings.join(), /dropped 1 line: a user, an item or a rating is missing/);
  assert.match(notes.join(), /2 pairs are dropped: all purchases were returned/);
});

test('verbal likes and dislikes map to ratings of 1, 0 and -1', async () => {
  const forms = [
    ['like', 'dislike'],
    ['👍', '👎'],
    ['Gefällt mir', 'Gefällt mir nicht'],
    ['Thumbs Up', 'Thumbs Down'],
    ['yes', 'no'],
  ];
  for (const [like, dislike] of forms) {
    for (const names of ['user,video,reaction\n', 'user,video,rating\n', '']) {
      const text = `${names}ann,Emma,${like}\nbob,Emma,${dislike}\nann,Dune,${dislike}\nbob,Kim,\neve,Kim,${like}\n`;
      const { lines } = await read(text);
      assert.equal(lines, ['ann Dune -1', 'ann Emma 1', 'bob Emma -1', 'eve Kim 1'], text);
    }
  }
  const { code, message } = await captureLoadError(host, () =>
    read('user,item,rating\na,b,fine\nc,b,so\n'),
  );
  assert.is(code, 'ERR_DATA');
  assert.match(message, /decimal number; .*found "fine"/);
});

test('"not rated" codes raise a warning, and drop their lines once declared', async () => {
  const ratings = [8, 0, 7, 10, 0, 9, 0, 5, 6, 0];
  const text = `user,book,rating\n${ratings.map((r, k) => `u${k % 3},b${k},${r}`).join('\n')}\n`;
  const all = await read(text);
  assert.is(all.count, 10);
  assert.match(all.warnings.join(), /40% of the first ratings are 0, .* --missing-values 0/);
  const rated = await read(text, { unknown: ['0'] });
  assert.equal([rated.count, rated.minimum, rated.warnings], [6, 5, []]);
  const negative = await read(text.replaceAll(',0\n', ',-1\n'), { unknown: ['-1'] });
  assert.equal([negative.count, negative.minimum], [6, 5]);
});

const opinions = ['ann', 'bob', 'cem', 'dee', 'eve', 'fay'].flatMap((user, u) =>
  goods.flatMap((item, i) =>
    (u + i) % 3 === 0 ? [] : [{ user, item, score: 1 + ((u + 2 * i) % 5) }],
  ),
);
type Opinion = (typeof opinions)[number];
const write = (names: string, lineOf: (opinion: Opinion) => string) =>
  `${names === '' ? '' : `${names}\n`}${opinions.map(lineOf).join('\n')}\n`;
const expectedBy = (valueOf: (score: number) => number) =>
  opinions.map(({ user, item, score }) => `${user} ${item} ${valueOf(score)}`).toSorted();
const expected = expectedBy(Number);
const users = [...new Set(opinions.map(({ user }) => user))];
const findScore = (user: string, item: string) =>
  opinions.find((one) => one.user === user && one.item === item)?.score ?? '';

for (const names of [
  'оценка,товар,пользователь',
  '评分,电影,用户',
  '評価,商品,ユーザー',
  'ocena,produkt,klient',
  'puan,ürün,kullanıcı',
  'Score (0-5),Beer,Name',
]) {
  test(`columns are found by their names: ${names}`, async () => {
    const text = write(names, ({ user, item, score }) => [score, item, user].join());
    assert.equal((await read(text)).lines, expected);
  });
}

test('ratings are parsed from "4.0 out of 5 stars", grades and hearts', async () => {
  const by = (form: (score: number) => string, between = ',') =>
    read(
      write(['user', 'item', 'rating'].join(between), ({ user, item, score }) =>
        [user, item, form(score)].join(between),
      ),
    );
  assert.equal((await by((score) => `${score}.0 out of 5 stars`)).lines, expected);
  assert.equal((await by((score) => `${score},0 von 5 Sternen`, ';')).lines, expected);
  assert.equal(
    (await by((score) => 'FDCBA'[score - 1]!)).lines,
    expectedBy((score) => score - 1),
  );
  const hearts = await by((score) => (score > 2 ? '❤️' : '💔'));
  assert.equal(
    hearts.lines,
    expectedBy((score) => (score > 2 ? 1 : -1)),
  );
});

test('in a headerless file, text columns may precede the rating', async () => {
  const plays = write('', ({ user, item, score }) => [user, item, 'play', score].join('\t'));
  assert.equal((await read(plays, events)).lines, expected);
});

test('the customer is forward-filled from the first line of an order', async () => {
  const lines = users.map((user) =>
    goods
      .filter((item) => findScore(user, item) !== '')
      .map((item, i) => `${i === 0 ? user : ''},${item},${findScore(user, item)}`),
  );
  const text = `customer,article,quantity\n${lines.flat().join('\n')}\n`;
  assert.equal((await read(text, events)).lines, expected);
});

test('user-item matrices may have a timestamp column and totals', async () => {
  const listCells = (user: string) => goods.map((item) => findScore(user, item));
  const answers = users.map(
    (user, i) => `2024/03/0${1 + i} 9:15:00 AM GMT+1,${user},${listCells(user).join()}\n`,
  );
  assert.equal(
    (await read(`Timestamp,Your name,${goods.join()}\n${answers.join('')}`)).lines,
    expected,
  );
  const add = (cells: readonly unknown[]) =>
    cells.reduce((sum: number, cell) => sum + Number(cell), 0);
  const sums = goods.map((item) => add(users.map((user) => findScore(user, item))));
  const rows = users.map((user) => `${user},${listCells(user).join()},${add(listCells(user))}\n`);
  const total = `Grand Total,${sums.join()},${add(sums)}\n`;
  const pivot = `Row Labels,${goods.join()},Grand Total\n${rows.join('')}${total}`;
  assert.equal((await read(pivot, events)).lines, expected);
});

test('JSON records may list items whose names contain spaces', async () => {
  const orders = users.map((customer) => {
    const items = goods
      .filter((item) => findScore(customer, item) !== '')
      .map((item) => `old ${item}`);
    return JSON.stringify({ customer, items });
  });
  const old = expectedBy(() => 1).map((line) => line.replace(' ', ' old '));
  assert.equal((await read(`${orders.join('\n')}\n`, events)).lines, old);
});

test.run();
