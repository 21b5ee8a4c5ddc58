// Recommendations against the definition: of all items that a user does not have, the likeliest choices
// (mf-choices.test.ts says how good they are); for unknown users, the items that most users like.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { loadRatings } from '../../../src/apps/api/inputs/ratings.ts';
import { limits } from '../../../src/base/limits.ts';
import {
  MatrixFactorization,
  type Id,
  type MatrixFactorizationModel,
  type Rating,
} from '../../../src/index.ts';
import {
  openModel,
  predictsByRows,
  recommendsByRows,
} from '../../../src/jobs/apply/saved-model.ts';
import type { NumberPredictions } from '../../../src/models/core/predict/predictions.ts';
import { copyTensor } from '../../../src/models/store/windows.ts';
import { readIdMaps } from '../../../src/models/factors/mf/ids.ts';
import { mf } from '../../../src/models/factors/mf/model.ts';
import { evaluateRanking } from '../../../src/models/factors/mf/evaluate-ranking.ts';
import { recommend } from '../../../src/models/factors/mf/recommend.ts';
import { withFolder } from '../../helpers/command.ts';
import { withHost } from '../../helpers/hosts.ts';
import { createTestSession } from '../../helpers/models.ts';

const users = 60;
const items = 400;

/** Groups of users like groups of items; every item has some ratings. */
function ratings(seed: number): Rating[] {
  const prng = createPrng(seed);
  return Array.from({ length: 6000 }, (_, k) => {
    const [u, i] = [prng.below(users), k < items ? k : Math.floor(items * prng.uniform() ** 2)];
    const rating = 3 + (u % 3 === i % 3 ? 1 : -1) + prng.below(3) / 2 - 0.5;
    return { user: `u${u}`, item: `i${i}`, rating };
  });
}

/** All items without those in `known`, and their predicted ratings: by what people choose, or of counts by prediction. */
async function rankItems(model: MatrixFactorizationModel, user: string, known: ReadonlySet<Id>) {
  const all = Array.from({ length: items }, (_, i) => `i${i}`);
  const scores = await model.predict(all.map((item) => ({ user, item })));
  const [p, q] = [model.tensor('userChoices'), model.tensor('itemChoices')];
  const rankingScore = (item: string): number | undefined => {
    const rank = q && q.length / items;
    const row = (factors: Float32Array, at: number) => factors.slice(at * rank!, (at + 1) * rank!);
    const own = p && row(p, model.rowOf('users', user));
    return own && row(q!, model.rowOf('items', item)).reduce((sum, f, k) => sum + f * own[k]!, 0);
  };
  const offered = all.map((item, i) => {
    return { item, score: scores[i]!, order: rankingScore(item) ?? scores[i]! };
  });
  return offered.filter(({ item }) => !known.has(item)).sort((a, b) => b.order - a.order);
}

test("recommend: returns a user's top-scoring items, minus the excluded ones", async () => {
  const data = ratings(3);
  for (const options of [
    { nComponents: 6 },
    { nComponents: 5, bias: false },
    { solver: 'als' },
  ] as const) {
    const model = await new MatrixFactorization({ ...options, threads: 2 }).fit(data);
    for (const user of ['u0', 'u17']) {
      const known = new Set(data.filter((one) => one.user === user).map(({ item }) => item));
      const wanted = (await rankItems(model, user, known)).slice(0, 25);
      const found = await model.recommend(user, { top: 25, exclude: known });
      assert.equal(
        found,
        wanted.map(({ item, score }) => ({ item, score })),
      );
    }
  }
});

test('recommend: an unknown user gets widely liked items, not niche favorites', async () => {
  const data = ratings(4);
  const few = ['u1', 'u2', 'u3'].map((user) => ({ user, item: 'rare', rating: 4.5 }));
  const many = ['loved', 'liked'].flatMap((item, i) =>
    Array.from({ length: 50 }, (_, u) => ({ user: `u${u}`, item, rating: 4.4 - i / 5 })),
  );
  for (const solver of ['sgd', 'als'] as const) {
    const model = await new MatrixFactorization({ nComponents: 4, solver }).fit([
      ...data,
      ...few,
      ...many,
    ]);
    const [first] = await model.recommend('nobody', { top: 1 });
    assert.is(first?.item, 'loved', solver);
    const [next] = await model.recommend('nobody', { top: 1, exclude: ['loved', 'unheard of'] });
    assert.is(next?.item, 'liked', solver);
    const often = await model.recommend('u5', { top: 500, minRatings: 4 });
    assert.is(
      often.length,
      new Set(data.map(({ item }) => item)).size + 2 - countRareItems(data),
      solver,
    );
  }
});

/** Items with fewer than four ratings. */
function countRareItems(data: readonly Rating[]): number {
  const counts = new Map<string, number>();
  for (const { item } of data) counts.set(String(item), (counts.get(String(item)) ?? 0) + 1);
  return [...counts.values()].filter((n) => n < 4).length;
}

test('recommend: unused integer IDs are neither recommended nor treated as known', async () => {
  const prng = createPrng(8);
  const data = Array.from({ length: 900 }, () => {
    return { user: 5 * prng.below(20), item: 7 * prng.below(30), rating: 1 + prng.below(3) };
  });
  const model = await new MatrixFactorization({ nComponents: 3 }).fit(data);
  const all = await model.recommend(5, { top: 1000 });
  assert.is(all.length, 30);
  assert.ok(all.every(({ item }) => Number(item) % 7 === 0));
  assert.equal(await model.recommend(6, { top: 3 }), await model.recommend(10 ** 9, { top: 3 }));
});

test('recommend: works with implicit feedback', async () => {
  const data = ratings(5).filter(({ rating }) => rating > 3);
  const model = await new MatrixFactorization({
    solver: 'als',
    implicit: true,
    nComponents: 6,
  }).fit(data);
  const wanted = await rankItems(model, 'u4', new Set());
  const [best] = await model.recommend('u4', { top: 1 });
  assert.is(best?.score, wanted[0]?.score);
  assert.is(Number(String(best?.item).slice(1)) % 3, 4 % 3);
});

/** Fans of even items, and of odd ones. */
function fans(): Rating[] {
  const prng = createPrng(6);
  return Array.from({ length: 40 * 30 }, (_, k) => [k % 40, Math.floor(k / 40)] as const)
    .filter(() => prng.below(10) < 6)
    .map(([u, i]) => ({ user: `u${u}`, item: `i${i}`, rating: u % 2 === i % 2 ? 5 : 1 }));
}

const itemParity = ({ item }: { readonly item: Id }) => Number(String(item).slice(1)) % 2;

test('finds similar items, and recommends to a new user from their ratings', async () => {
  const data = fans();
  const likes = data.filter(({ rating }) => rating > 3);
  for (const options of [{}, { solver: 'als' }, { solver: 'als', implicit: true }] as const) {
    const implicit = 'implicit' in options;
    const model = await new MatrixFactorization({ ...options, nComponents: 4, threads: 2 }).fit(
      implicit ? likes : data,
    );
    const near = await model.similarItems('i3', { top: 5 });
    assert.equal(near.map(itemParity), [1, 1, 1, 1, 1]);
    assert.ok(near.every(({ item, score }) => item !== 'i3' && score > 0 && score < 1.0001));
    const own = [1, 3, 5].map((i) => ({ item: `i${i}`, rating: 5 }));
    const others = implicit ? [] : [0, 2].map((i) => ({ item: `i${i}`, rating: 1 }));
    const found = await model.recommend([...own, ...others, { item: 'unheard of', rating: 3 }], {
      top: 8,
    });
    assert.equal(found.map(itemParity), [1, 1, 1, 1, 1, 1, 1, 1], JSON.stringify(options));
    assert.not(found.some(({ item }) => own.some((one) => one.item === item)));
  }
});

test("folding in a known user's ratings reproduces their trained scores", async () => {
  const likes = fans().filter(({ rating }) => rating > 3);
  const model = await new MatrixFactorization({
    solver: 'als',
    implicit: true,
    nComponents: 3,
    maxIter: 60,
  }).fit(likes);
  const own = likes.filter(({ user }) => user === 'u7');
  const trained = await model.recommend('u7', { exclude: own.map(({ item }) => item) });
  const stepped = await model.recommend(own.map(({ item, rating }) => ({ item, rating })));
  const scores = (list: typeof trained) => new Map(list.map(({ item, score }) => [item, score]));
  const again = scores(stepped);
  for (const [item, score] of scores(trained)) {
    assert.ok(
      Math.abs((again.get(item) ?? 0) - score) < 0.01,
      `${item}: ${again.get(item)}, ${score}`,
    );
  }
});

test('MatrixFactorization: repeated implicit events are equivalent to their counts', async () => {
  const counts = fans();
  const events = counts.flatMap((one) =>
    Array.from({ length: one.rating }, () => ({ ...one, rating: 1 })),
  );
  const fit = (data: readonly Rating[]) =>
    new MatrixFactorization({ solver: 'als', implicit: true, nComponents: 3, threads: 1 }).fit(
      data,
    );
  assert.is((await fit(events)).summary.objective, (await fit(counts)).summary.objective);
});

test('MatrixFactorization: string, large integer and small integer IDs are equivalent', async () => {
  const prng = createPrng(2);
  const rows = Array.from({ length: 500 }, () => [prng.below(20), prng.below(30), prng.below(5)]);
  const fit = (id: (n: number) => number | string) =>
    new MatrixFactorization({ nComponents: 2, threads: 1 }).fit(
      // In order, so that every form numbers them alike.
      [...rows.keys()].map((k) => {
        const [u = 0, i = 0, rating = 0] = k < 30 ? [k % 20, k, 3] : rows[k]!;
        return { user: id(u), item: id(i), rating };
      }),
    );
  const small = await fit((n) => n);
  const scores = await small.predict([{ user: 3, item: 4 }]);
  for (const id of [(n: number) => `n${n}`, (n: number) => 104_000_100_037 + n]) {
    const model = await fit(id);
    assert.equal(model.summary.metrics, small.summary.metrics);
    assert.equal(await model.predict({ users: [id(3)], items: [id(4)] }), scores);
    assert.equal([model.rowOf('users', id(3)), model.rowOf('items', 'x')], [3, -1]);
  }
  assert.equal(await small.predict([{ user: '3', item: '4' }]), scores);
});

const wrong: readonly (readonly [unknown, RegExp])[] = [
  [{ user: null, item: 1, rating: 1 }, /users\[0\] must be a string or an integer >= 0, got null/],
  [{ user: '', item: 1, rating: 1 }, /users\[0\] must be .* got ""/],
  [{ user: 'a', item: 1.5, rating: 1 }, /items\[0\] must be .* got 1.5/],
  [{ user: 'a', item: 1, rating: null }, /ratings\[0\] must be a finite number, got null/],
];
for (const [rating, message] of wrong) {
  test(`MatrixFactorization: ${JSON.stringify(rating)} is refused`, async () => {
    const failed = await new MatrixFactorization().fit([rating as Rating]).then(
      () => '',
      (error: Error) => error.message,
    );
    assert.match(failed, message);
  });
}

test('MatrixFactorization: ids in typed arrays are mapped and checked like those in lists', async () => {
  const { below } = createPrng(1);
  const draw = (limit: number) => Array.from({ length: 3000 }, () => below(limit));
  const lists = { users: draw(200), items: draw(100), ratings: draw(5) };
  const typed = {
    ...lists,
    users: Int32Array.from(lists.users),
    items: Float64Array.from(lists.items),
  };
  const estimator = new MatrixFactorization({ nComponents: 4, maxIter: 2 });
  const [expected, model] = [await estimator.fit(lists), await estimator.fit(typed)];
  assert.equal(model.tensor('users'), expected.tensor('users'));
  typed.users[2500] = lists.users[2500] = 200;
  assert.equal(await model.predict(typed), await expected.predict(lists), 'an unknown user');
  for (const id of [1.5, -1, NaN]) {
    typed.items[2500] = id;
    assert.match(await estimator.fit(typed).then(() => '', String), 'items[2500] must be');
  }
});

test('recommend: many unknown users take no more memory than one', async () => {
  const model = await new MatrixFactorization({ nComponents: 4 }).fit(ratings(5));
  await withFolder(async (folder) => {
    await model.save(folder);
    await withHost(1, async (host) => {
      const { trained } = await openModel(folder, { arena: host.arena, onEvent() {} });
      const bytesFor = async (count: number) => {
        const before = host.arena.mark();
        const asked = Array.from({ length: count }, () => ({ user: -1, known: [] }));
        const request = { users: asked, top: 5, leastRatings: 1 };
        const found = await recommend(createTestSession(host), trained, request);
        assert.equal(found.at(-1), found[0]);
        return host.arena.mark() - before;
      };
      // The first call computes the average user, which later calls reuse.
      await bytesFor(1);
      assert.is(await bytesFor(200), await bytesFor(1));
    });
  });
});

test('recommend, predict, evaluate: rows are read from the files of a large model', async () => {
  const model = await new MatrixFactorization({ nComponents: 4 }).fit(ratings(5));
  await withFolder(async (folder) => {
    await model.save(folder);
    await withHost(2, async (host) => {
      const session = createTestSession(host);
      const answers = async (readsRows?: typeof predictsByRows) => {
        const { trained } = await openModel(folder, { arena: host.arena, readsRows, onEvent() {} });
        const filed = trained.tensors.flatMap(({ name, files }) => (files ? [name] : []));
        const { data } = await loadRatings(
          session,
          {
            users: ['u3', 'u5', 'nobody', 'u3'],
            items: ['i1', 'i2', 'i3', 'new'],
            ratings: [1, 2, 3, 4],
          },
          {
            known: readIdMaps({
              facts: trained.facts,
              tensors: trained.tensors.flatMap((tensor) =>
                tensor.name.endsWith('Ids')
                  ? [{ name: tensor.name, values: copyTensor(host.arena, tensor) }]
                  : [],
              ),
            }),
          },
        );
        const asked = [7, -1, 0].map((user) => ({ user, known: [3] }));
        const request = { users: asked, top: 5, leastRatings: 1 };
        const isFiled = filed.includes('items');
        const found = isFiled ? undefined : await recommend(session, trained, request);
        const { values } = (await mf.predict(session, trained, data, {
          probabilities: false,
        })) as NumberPredictions;
        const errors = await mf.evaluate(session, trained, data);
        const ranked = await evaluateRanking(session, trained, { data, seen: data, top: 10 });
        return { filed: filed.sort(), found, answers: { values: [...values], errors, ranked } };
      };
      const { residentBytes } = limits;
      Object.assign(limits, { residentBytes: 0 });
      try {
        const whole = await answers();
        assert.equal(whole.filed, []);
        const byUser = await answers(recommendsByRows);
        assert.equal(byUser, { ...whole, filed: ['userBias', 'userChoices', 'users'] });
        const byRow = await answers(predictsByRows);
        assert.is(byRow.filed.length, 6);
        assert.equal(byRow.answers, whole.answers);
      } finally {
        Object.assign(limits, { residentBytes });
      }
    });
  });
});

test.run();
