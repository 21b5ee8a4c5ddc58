// `defineRotation`: what its blocks hold, its bits on any hosts, and its errors.
import { writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { defineRotation, run } from '../../src/index.ts';
import { assertSameEverywhere, catchError, withProgramFiles } from '../helpers/model-parallel.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';

/** A few users and items have most of the ratings. Some ids have none, and some pairs are repeated. */
function drawRatings(count, users, items) {
  const { uniform, below } = createPrng(count);
  const draw = (size) => Math.floor(size * uniform() ** 3);
  return Array.from({ length: count }, () => ({
    user: draw(users),
    item: draw(items),
    rating: 1 + below(5),
  }));
}

for (const [count, users, items] of [
  [400, 50, 30],
  [30, 2, 3],
]) {
  test(`an epoch visits each of ${count} ratings of ${users} users once`, async () => {
    const data = drawRatings(count, users, items);
    const program = defineRotation({
      maxIter: 3,
      tables: () => [
        { name: 'users', per: 'user', columns: 1 },
        { name: 'items', per: 'item', columns: 5, type: 'i32' },
        { name: 'total', rows: 2, columns: 1, initial: () => [7] },
      ],
      local: (_, block) => ({ visits: new Uint8Array(block.count).fill(1) }),
      update({ block, table, local, epoch, sum }) {
        for (const { index, user, item, rating } of block) {
          table('users').edit(user)[0] += rating;
          table('items').edit(item)[rating - 1] += 1;
          table('total').edit(1)[0] += rating;
          sum({ rows: 1, late: Number(local.visits[index]++ !== epoch + 1) });
        }
      },
    });
    const model = await run(program, { data });
    const add = (keep, select) =>
      3 * data.filter(keep).reduce((sum, each) => sum + select(each), 0);
    const { tables, userIds, itemIds } = model;
    assert.equal(
      tables.users.map(([sum]) => sum),
      userIds.map((id) =>
        add(
          ({ user }) => user === id,
          ({ rating }) => rating,
        ),
      ),
    );
    assert.equal(
      tables.items.map((row) => row[2]),
      itemIds.map((id) =>
        add(
          ({ item, rating }) => item === id && rating === 3,
          () => 1,
        ),
      ),
    );
    assert.equal(
      tables.total.map(([sum]) => sum),
      [7, 7 + add(Boolean, ({ rating }) => rating)],
    );
    assert.equal([model.sums, model.summary.nIter], [{ rows: count, late: 0 }, 3]);
  });
}

test('an f64 table keeps steps that float32 would lose', async () => {
  const table = { columns: 3, type: 'f64', initial: () => [1, 2, 3] } as const;
  const program = defineRotation({
    tables: () => [
      { name: 'items', per: 'item', ...table },
      { name: 'total', rows: 1, ...table },
    ],
    update({ block, table: open }) {
      for (const { item } of block)
        for (const row of [open('items').edit(item), open('total').edit(0)]) row[2] += 2 ** -30;
    },
  });
  const data = Array.from({ length: 512 }, (_, i) => ({ user: i, item: i % 2, rating: 1 }));
  const { tables } = await run(program, { data, maxIter: 1 });
  assert.equal(Object.keys(tables), ['items', 'total']);
  assert.equal([...tables.items[1], tables.total[0][2]], [1, 2, 3 + 2 ** -22, 3 + 2 ** -21]);
});

// Each is a function without free variables, since its text also becomes a module.
const factorization = () => ({
  tables: () => [
    { name: 'users', per: 'user', columns: 2, initial: { uniform: 0.5 } },
    { name: 'items', per: 'item', columns: 2, type: 'f64', initial: { uniform: 0.5 } },
  ],
  update({ block, table, prng, sum }) {
    for (const { user, item, rating } of block) {
      const [p, q] = [table('users').edit(user), table('items').edit(item)];
      const error = rating - p[0] * q[0] - p[1] * q[1] + prng.uniform() / 100;
      p.forEach((x, k) => {
        p[k] += 0.02 * error * q[k];
        q[k] += 0.02 * error * x;
      });
      sum({ loss: error ** 2, rows: 1 });
    }
  },
  predict: ({ users, items }, { user, item }) =>
    user < 0 || item < 0 ? 0 : users[user][0] * items[item][0] + users[user][1] * items[item][1],
});

/** Collapsed Gibbs sampling of two topics. `wrong` counts negative counts, which a lost change would cause. */
const gibbs = () => ({
  input: 'tokens',
  tables: () => [
    { name: 'documents', per: 'document', columns: 2, type: 'i32' },
    { name: 'words', per: 'word', columns: 2, type: 'i32' },
    { name: 'totals', rows: 1, columns: 2, type: 'i32' },
  ],
  local: (_, { count }) => ({ topics: new Int32Array(count).fill(-1) }),
  update({ block, table, local: { topics }, prng, sum }) {
    for (const { index, document, word } of block) {
      const counts = [
        table('documents').edit(document),
        table('words').edit(word),
        table('totals').edit(0),
      ];
      if (topics[index] >= 0) for (const row of counts) row[topics[index]] -= 1;
      const [a, b] = [0, 1].map(
        (k) => ((counts[0][k] + 0.1) * (counts[1][k] + 0.1)) / (counts[2][k] + 2),
      );
      topics[index] = Number(prng.uniform() * (a + b) > a);
      for (const row of counts) row[topics[index]] += 1;
      sum({ tokens: 1, checksum: document + 100 * word, wrong: Number(!(a > 0 && b > 0)) });
    }
  },
});

test('a factorization is bit-identical on any hosts, and after a resume', () =>
  withProgramFiles(`defineRotation((${String(factorization)})())`, ({ program, data }) => {
    const lines = drawRatings(300, 40, 30).map((row) => `${Object.values(row).join(' ')}\n`);
    writeFileSync(data, lines.join(''));
    return assertSameEverywhere(`"${program}" "${data}" --max-iter 3`);
  }));

test('a Gibbs sampler visits every token, and is bit-identical on any hosts and after a resume', () =>
  withProgramFiles(`defineRotation((${String(gibbs)})())`, async ({ program, data }) => {
    const { below } = createPrng(1);
    const documents = Array.from({ length: 30 }, () =>
      [0, 7, 14].map((first) => [first + below(7), 1 + below(3)]),
    );
    const format = (pairs) =>
      `0 ${pairs.map(([word, count]) => `${word + 1}:${count}`).join(' ')}\n`;
    writeFileSync(data, documents.map(format).join(''));
    const { metrics } = await assertSameEverywhere(`"${program}" "${data}" --max-iter 3`);
    const tokens = documents.flatMap((pairs, document) =>
      pairs.flatMap(([word, count]) => Array(count).fill(document + 100 * word)),
    );
    assert.equal(metrics, {
      tokens: tokens.length,
      checksum: tokens.reduce((a, b) => a + b),
      wrong: 0,
    });
  }));

test('hosts that each hold all texts find the vocabulary and the tokens of one host', () =>
  withProgramFiles(
    `defineRotation({ input: 'tokens', maxIter: 1, tables: () => [],
      update: ({ block, data, sum }) => sum({ words: block.count * data.words, tokens: block.count * data.tokens }) })`,
    async ({ program, data }) => {
      // Word k is in every kth line, so some are too frequent and some too rare.
      const words = Array.from({ length: 26 }, (_, k) => `word${String.fromCharCode(97 + k)}`);
      const lines = Array.from({ length: 24 }, (_, i) =>
        words.filter((_word, k) => (i + 1) % (k + 1) === 0),
      );
      writeFileSync(data, lines.map((line) => `${line.join(' ')}\n`).join(''));
      const job = parseTrainJob(`"${program}" "${data}"`);
      const one = await trainOnSite(job, { threads: [1] }, () => ({}));
      assert.equal((await trainOnSite(job, { threads: [1, 1] }, () => ({}))).metrics, one.metrics);
    },
  ));

test('every host ends with the whole model, and scores the test set with it', () =>
  withProgramFiles(`defineRotation((${String(factorization)})())`, async ({ program, data }) => {
    writeFileSync(
      data,
      drawRatings(300, 40, 30)
        .map((row) => `${Object.values(row).join(' ')}\n`)
        .join(''),
    );
    const job = parseTrainJob(
      `"${program}" "${data}" --max-iter 2 --partitions 3 --test "${data}"`,
    );
    const one = await trainOnSite(job, { threads: [1] }, () => ({}));
    assert.equal((await trainOnSite(job, { threads: [1, 1] }, () => ({}))).metrics, one.metrics);
    const tooMany = () => trainOnSite({ ...job, partitions: 300 }, { threads: [1] }, () => ({}));
    assert.match((await catchError(tooMany)).message, 'at most 256');
  }));

test('stop ends the training, and a warm start continues it', async () => {
  const data = drawRatings(300, 20, 20);
  const program = defineRotation({
    ...factorization(),
    stop: (now, before) => now.loss > 0.95 * before.loss,
  });
  const first = await run(program, { data });
  assert.ok(first.summary.converged && first.summary.nIter > 2 && first.summary.nIter < 100);
  const second = await run(program, { data, warmStart: first, maxIter: 1 });
  assert.ok(second.summary.objective < first.summary.objective);
  assert.is((await second.recommend(0, { top: 3 })).length, 3);
});

test('a warm start gives new users the initial values, and refuses another width', async () => {
  const rate = (user) => [{ user, item: 'x', rating: 1 }];
  const define = (table) =>
    defineRotation({
      maxIter: 1,
      tables: () => [{ name: 'users', per: 'user', columns: 1, ...table }],
      update() {},
    });
  const warmStart = await run(define({ initial: () => [7] }), { data: rate('ann') });
  const fill = ({ first, last, at, rowBytes }, { f32 }) =>
    f32.fill(5, at / 4, (at + (last - first) * rowBytes) / 4);
  for (const [initial, isInitial] of [
    [undefined, (value) => value === 0],
    [(row) => [row + 2], (value) => value === 3],
    [{ uniform: 0.5 }, (value) => value !== 0 && Math.abs(value) <= 0.5],
    [{ fill }, (value) => value === 5],
  ]) {
    const { users } = (await run(define({ initial }), { data: rate('bob'), warmStart })).tables;
    assert.ok(users[0][0] === 7 && isInitial(users[1][0]), users.join());
  }
  const widen = () => run(define({ columns: 2 }), { data: rate('ann'), warmStart });
  assert.match((await catchError(widen)).message, 'has 2 columns, but 1 in the model');
});

test('a sampler names its words, and refuses a warm start, which would count them twice', async () => {
  const program = defineRotation(gibbs());
  const data = ['pear apple pear', 'kiwi pear', 'apple kiwi apple pear'];
  const model = await run(program, { data, maxIter: 1 });
  const counts = model.vocabulary.map((word, row) => {
    const [a, b] = model.tables.words[row];
    return [word, a + b];
  });
  assert.equal(Object.fromEntries(counts), { apple: 3, kiwi: 2, pear: 4 });
  const error = await catchError(() => run(program, { data, warmStart: model }));
  assert.is(error.code, 'ERR_CONFIG');
  assert.match(error.message, 'ctx.local, which a model does not store');
});

test('mistakes in a program are errors that say what to do', async () => {
  const data = drawRatings(100, 20, 20);
  const withTable = (table) => ({ tables: () => [{ name: 't', columns: 1, ...table }] });
  for (const [fields, code, text] of [
    [{ update: undefined }, 'ERR_CONFIG', 'needs the function update'],
    [{ input: 'samples' }, 'ERR_CONFIG', "must be 'ratings' or 'tokens'"],
    [{ batch: 5 }, 'ERR_CONFIG', 'has no field batch'],
    [withTable({}), 'ERR_CONFIG', 'got neither'],
    [withTable({ per: 'word' }), 'ERR_CONFIG', "per: 'user' or per: 'item'"],
    [withTable({ per: 'user', rows: 3 }), 'ERR_CONFIG', 'got both'],
    [withTable({ per: 'user', access: 'rows' }), 'ERR_CONFIG', 'has no field access'],
    [withTable({ per: 'user' }), 'ERR_PROGRAM', 'no table "users"; the program declares t'],
    [{ update: ({ table }) => table('items').edit(0) }, 'ERR_PROGRAM', 'belong to other blocks'],
    [{ local: () => ({ z: [1] }) }, 'ERR_PROGRAM', 'local must return arrays'],
    [{ update: ({ sum }) => sum({ loss: '1' }) }, 'ERR_PROGRAM', 'an object of numbers'],
    [{ update: () => Promise.resolve() }, 'ERR_PROGRAM', 'update must be synchronous'],
    [
      { update: ({ table, block }) => table('items').edit(block.items[0]).fill(NaN) },
      'ERR_NOT_FINITE',
      'table "items", row',
    ],
  ] as const) {
    const error = await catchError(() =>
      run(defineRotation({ ...factorization(), ...fields }), { data }),
    );
    assert.match(error.message, text);
    assert.is(error.code, code, text);
  }
});

test.run();
