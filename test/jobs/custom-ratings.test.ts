// Custom algorithms of ratings: pairs, shuffling, ids, recommendations, and the bound on a batch.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { close, defineRatings, run } from '../../src/index.ts';
import { lastEvent, perpetuum, withFolder } from '../helpers/command.ts';
import { linkPackage } from '../helpers/platform.ts';

test.after(() => close());

/** Even users like even items, and odd users odd ones. Each user lacks the likes of one remainder, and all lack item 4. */
const likes = upTo(40).flatMap((user) =>
  upTo(30)
    .filter((item) => item % 2 === user % 2 && item % 5 !== user % 5 && item !== 4)
    .map((item) => ({ user, item })),
);

/** The order in which a pass visits the ratings, and the program's model. */
async function visit(data, fields = {}, randomState = 1) {
  const visited: string[] = [];
  const program = defineRatings({
    maxIter: 1,
    tables: () => [{ name: 'n', rows: 1, columns: 1 }],
    push(ctx) {
      ctx.table('n').inc(0, [1]);
      for (const { user, item, rating } of ctx.ratings()) visited.push(`${user} ${item} ${rating}`);
    },
    ...fields,
  });
  return { visited, model: await run(program, { data, randomState }) };
}

test('ratings program: each line of pairs is a rating of 1, in a file as in memory', () =>
  withFolder(async (folder) => {
    const pairs = ['ann,tea', 'bob,jam', 'ann,tea', 'ann,jam'];
    const path = join(folder, 'likes.csv');
    writeFileSync(path, ['user,item', ...pairs].join('\n'));
    const rows = pairs.map((pair) => ({ user: pair.slice(0, 3), item: pair.slice(4) }));
    for (const data of [path, rows]) {
      const { visited, model } = await visit(data, { predict: (_, { item }) => item });
      assert.equal(visited, ['0 0 1', '1 1 1', '0 0 1', '0 1 1']);
      assert.equal([model.userIds, model.itemIds].join(';'), 'ann,bob;tea,jam');
      assert.equal(await model.predict(data), [0, 1, 0, 1]);
      const [jam, tea] = [
        { item: 'jam', score: 1 },
        { item: 'tea', score: 0 },
      ];
      assert.equal(await model.recommend('bob'), [jam, tea]);
      assert.match(await model.score(path).then(JSON.stringify, String), 'score needs ratings');
      assert.equal(await model.recommend('bob', { exclude: ['jam', 'egg'] }), [tea]);
    }
  }));

test('ratings program: shuffle keeps each rating whole, and follows the seed', async () => {
  const data = likes.map((pair, rating) => ({ ...pair, rating }));
  const { visited: sorted } = await visit(data);
  const orders: string[][] = [];
  for (const seed of [1, 1, 2]) orders.push((await visit(data, { shuffle: true }, seed)).visited);
  assert.equal(orders[0]!.toSorted(), sorted.toSorted());
  assert.equal(orders[0], orders[1]);
  assert.not.equal(orders[0], orders[2]);
  // The first tenth has 4 users in the file's order, and about 28 at random.
  const users = orders[0]!.slice(0, data.length / 10).map((text) => text.split(' ')[0]);
  assert.ok(new Set(users).size > 20);
});

test('program: maxBatchRows bounds every push closely, also while batches grow', async () => {
  for (const access of ['snapshot', 'replicated'] as const) {
    for (const batch of [undefined, 1, 7, 20, 1000]) {
      let [longest, bound] = [0, 0];
      const program = defineRatings({
        maxIter: 2,
        ...(batch && { batch }),
        tables: () => [{ name: 'w', rows: 1, columns: 1, access, initial: () => [1] }],
        start: ({ maxBatchRows }) => maxBatchRows,
        push(ctx) {
          assert.is(ctx.state, ctx.maxBatchRows);
          [longest, bound] = [Math.max(longest, ctx.ratings().count), ctx.maxBatchRows];
        },
      });
      await run(program, { data: likes });
      // Rounding moves each end of a slice by up to a row.
      const place = `${access}, batch ${batch}: ${longest} of ${bound}`;
      assert.ok(longest <= bound && bound <= 1.1 * longest + 2, place);
    }
  }
});

/** Learns the parity of each user. Matching items score highest, and among them the later ones. */
const parity = `import { defineRatings } from 'perpetuum';
export const program = defineRatings({
  maxIter: 1,
  shuffle: true,
  tables: ({ data }) => [{ name: 'users', rows: data.users, columns: 2 }],
  push(ctx) {
    for (const { user, item } of ctx.ratings()) ctx.table('users').incColumns(user, [item % 2], [1]);
  },
  predict: ({ users }, { user, item }) => (users[user][item % 2] > 0 ? 100 : 0) + item,
});`;

test('ratings program: the command line ranks, recommends, and refuses what predict cannot do', () =>
  withFolder(async (folder) => {
    mkdirSync(join(folder, 'node_modules'));
    linkPackage(join(folder, 'node_modules/perpetuum'));
    writeFileSync(join(folder, 'parity.mjs'), parity);
    const write = (name, pairs) =>
      writeFileSync(
        join(folder, name),
        ['user,item', ...pairs.map(({ user, item }) => `${user},${item}`)].join('\n'),
      );
    write('likes.csv', likes);
    write('test.csv', [
      { user: 0, item: 20 },
      { user: 1, item: 11 },
    ]);
    const command = (line) => perpetuum(line.split(' '), folder);
    const trained = await command('train ./parity.mjs likes.csv --test test.csv --out m --json');
    const { ndcg10, recall10, rmse } = lastEvent(trained)['metrics'] as Record<string, number>;
    // The users lack 20, 10, 0 and 21, 11, 1: their test items come first and second.
    assert.equal([recall10, rmse], [1, undefined]);
    assert.ok(Math.abs(ndcg10! - (1 + 1 / Math.log2(3)) / 2) < 1e-6, `${ndcg10}`);
    const repeated = await command('train ./parity.mjs likes.csv --test likes.csv');
    assert.match(repeated.err, 'every test pair also occurs in training');
    const rated = likes.map(({ user, item }, i) => `${user},${item},${1 + (i % 5)}`);
    writeFileSync(join(folder, 'rated.csv'), ['user,item,rating', ...rated].join('\n'));
    const { out } = await command('train ./parity.mjs rated.csv --test 20%');
    assert.match(out, /RMSE +\d[^]*NDCG/);
    const list = async (flags) =>
      (await command(`recommend m --program parity.mjs ${flags} --as csv`)).out.trim();
    const lines = (await list('--all-users --top 4 --exclude-known likes.csv')).split('\n');
    assert.is(lines.length, 1 + 40 * 4);
    const first = ['0,true,1,20,120', '0,true,2,10,110', '0,true,3,0,100', '0,true,4,29,29'];
    assert.equal(lines.slice(1, 5), first);
    assert.not.ok(
      lines.some((line) => line.split(',')[3] === '4'),
      'an id without ratings',
    );
    assert.match(await list('--user stranger --top 1'), /\nstranger,false,1,0,16$/);
    for (const flags of ['--item 1', '--user 0 --ratings likes.csv']) {
      const { code, err } = await command(`recommend m --program parity.mjs ${flags}`);
      assert.is(code, 2, err);
      assert.match(err, /is not supported/);
    }
  }));

test('pairs with unknown users and items are read whole for a model', () =>
  withFolder(async (folder) => {
    const lines = likes.map(({ user, item }) => `${user},${item}`);
    writeFileSync(join(folder, 'likes.csv'), ['user,item', ...lines].join('\n'));
    writeFileSync(
      join(folder, 'new.csv'),
      ['user,item', ...lines, 'ann,1', 'ann,3', 'ann,99'].join('\n'),
    );
    await perpetuum('train mf likes.csv --out m'.split(' '), folder);
    const line = 'recommend m --user ann --ratings new.csv --top 3 --as csv';
    const { out, err } = await perpetuum(line.split(' '), folder);
    assert.not.match(err, /skipped|has not rated/);
    const items = out
      .trim()
      .split('\n')
      .slice(1)
      .map((row) => Number(row.split(',')[3]));
    assert.ok(items.length === 3 && items.every((item) => item % 2 === 1 && item > 3), out);
  }));

test.run();
