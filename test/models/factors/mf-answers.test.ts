// A recommender's lists and scores: dislikes, returns, filters, new users and items, and updates.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { close, MatrixFactorization } from '../../../src/index.ts';
import { drawPurchases, scoreByHand, spellIds } from '../../helpers/shop-events.ts';

test.after(close);

const create = (options = {}) => new MatrixFactorization({ threads: 1, ...options });
const listItems = (list: readonly { item: unknown }[]) => list.map(({ item }) => item);
const purchases = drawPurchases(2500, { seasons: false });

const scales = {
  stars: {
    low: 2,
    high: 5,
    rate: (likes: boolean, noise: number) => (likes ? 4 : 1) + Number(noise < 0.5),
  },
  'mostly thumbs down': {
    low: 0,
    high: 1,
    rate: (likes: boolean, noise: number) => Number(likes && noise < 0.6),
  },
};

for (const [name, { low, high, rate }] of Object.entries(scales)) {
  for (const solver of ['sgd', 'als'] as const) {
    test(`a low rating counts against similar items (${name}, ${solver})`, async () => {
      const { uniform } = createPrng(3);
      const rateEven = (user: number, rating: number) =>
        upTo(5).map((i) => ({ user, item: 2 * i, rating }));
      const ratings = upTo(500 * 60).flatMap((cell) => {
        const [user, item] = [Math.floor(cell / 60), cell % 60];
        return uniform() < 0.3
          ? { user, item, rating: rate(user % 2 === item % 2, uniform()) }
          : [];
      });
      const model = await create({ solver, nComponents: 8 }).fit([
        ...ratings,
        ...rateEven(500, low),
      ]);
      const updated = await create({ warmStart: model }).fit(rateEven(501, low));
      const countEven = (list: readonly { item: unknown }[]) =>
        list.filter(({ item }) => Number(item) % 2 === 0).length;
      assert.ok(countEven(await model.recommend(rateEven(0, high))) >= 8, 'a new fan');
      assert.ok(countEven(await model.recommend(rateEven(0, low))) <= 2, 'a new user');
      assert.ok(countEven(await model.recommend(500)) <= 2, 'a trained user');
      assert.ok(countEven(await updated.recommend(501)) <= 2, 'a user of an update');
    });
  }
}

test('a user without a positive count gets the list of an unknown one', async () => {
  const returned = [1, -1].map((rating, day) => ({
    user: 'back',
    item: 'i7',
    rating,
    day: 19_800 + day,
  }));
  for (const options of [{}, { time: 'day' }]) {
    const model = await create({ implicit: true }).fit(
      [...spellIds(purchases), ...returned],
      options,
    );
    const popular = listItems(await model.recommend('nobody', { exclude: 'i7' }));
    assert.equal(listItems(await model.recommend('back', { exclude: 'i7' })), popular);
    assert.equal(listItems(await model.recommend(returned)), popular);
  }
});

test('exclude takes an id or a list, and filter holds for every kind of list', async () => {
  const model = await create({ implicit: true }).fit(spellIds(purchases));
  const filter = (item: unknown) => String(item).endsWith('3');
  const calls = [
    (options: object) => model.recommend('u1', options),
    (options: object) => model.recommend('nobody', options),
    (options: object) => model.recommend([{ item: 'i1', rating: 1 }], options),
    (options: object) => model.similarItems('i1', options),
  ];
  for (const call of calls) {
    const all = listItems(await call({ top: 500 }));
    assert.equal(listItems(await call({ exclude: all[0] })), all.slice(1, 11));
    assert.equal(listItems(await call({ exclude: new Set(all.slice(0, 2)) })), all.slice(2, 12));
    assert.equal(listItems(await call({ filter, top: 3 })), all.filter(filter).slice(0, 3));
    const error = await call({ filter: () => Promise.resolve(false) }).catch((thrown) => thrown);
    assert.is(error.code, 'ERR_CONFIG');
  }
  for await (const { user, items } of model.recommendAll({ users: ['u1', 'u2', 'new'], filter }))
    assert.equal(items, await model.recommend(user, { filter }));
});

for (const implicit of [true, false]) {
  test(`ranking metrics count new users and items, whatever their spelling (implicit: ${implicit})`, async () => {
    // New ids lie between the known ones, and beyond them.
    const isNew = ({ user, item }) => user % 7 === 3 || user > 140 || item % 9 === 4 || item > 100;
    for (const spell of [spellIds, (rows) => rows]) {
      const [past, later] = [purchases.slice(0, 2000), spell(purchases.slice(2000))];
      const model = await create({ implicit }).fit(spell(past.filter((row) => !isNew(row))));
      const scores = await model.score(later, { exclude: spell(past) });
      const liked = later.filter(({ rating }) => implicit || rating > 2);
      const tested = implicit ? scores : await model.score(liked, { exclude: spell(past) });
      for (const [name, value] of Object.entries(await scoreByHand(model, liked, spell(past))))
        assert.ok(
          Math.abs(tested[name]! - value) < 1e-12,
          `${name}: ${tested[name]}, want ${value}`,
        );
      assert.is('rmse' in scores, !implicit);
      assert.is('ndcg10' in (await model.score(later)), implicit);
    }
  });
}

test('small updates of implicit feedback help, also with a strong penalty', async () => {
  const events = drawPurchases(3000, { seasons: false, users: 300, seed: 2 });
  const [past, later] = [events.slice(0, 2200), events.slice(2200)];
  for (const lambda of [undefined, 3]) {
    const stale = await create({ implicit: true, lambda, nComponents: 4 }).fit(past.slice(0, 600));
    let model = stale;
    for (let first = 600; first < past.length; first += 100)
      model = await create({ warmStart: model, maxIter: 2 }).fit(past.slice(first, first + 100));
    const [before, after] = [
      await scoreByHand(stale, later, past),
      await scoreByHand(model, later, past),
    ];
    assert.ok(after.ndcg10 > 1.1 * before.ndcg10, `${after.ndcg10}, ${before.ndcg10}`);
  }
});

test('small updates of explicit ratings do not pull the model towards the mean', async () => {
  const { uniform, below } = createPrng(5);
  const ratings = upTo(4000).map(() => {
    const [user, item] = [below(200), below(150)];
    return { user, item, rating: 2 + (user % 2) + (item % 3) + 2 * (uniform() - 0.5) };
  });
  const stale = await create({ nComponents: 2 }).fit(ratings.slice(0, 2000));
  let model = stale;
  for (let first = 2000; first < 3000; first += 100)
    model = await create({ warmStart: model }).fit(ratings.slice(first, first + 100));
  const test = ratings.slice(3000);
  const [before, after] = [await stale.score(test), await model.score(test)];
  assert.ok(after.rmse < before.rmse, `${after.rmse}, ${before.rmse}`);
});

test.run();
