// mf of implicit feedback against the dense form in float64, and the recommendations for its users.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { rankedUserLimit } from '../../../src/models/factors/mf/test-users.ts';
import type { TrainedModel } from '../../../src/models/core/model.ts';
import type { Host } from '../../../src/engine/supervisor/host.ts';
import { MatrixFactorization } from '../../../src/index.ts';
import { withHost } from '../../helpers/hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { fit } from '../../helpers/mf.ts';
import { readTensor } from '../../helpers/models.ts';
import { predicted, type Factors, type Triple } from '../../oracle/factorization.ts';
import { longTest } from '../../helpers/long.ts';

longTest(
  'mf: recommendations are scored against liked items, with a popularity baseline',
  async () => {
    const known = { users: 60, items: 30 };
    const prng = createTestPrng(9);
    // Users like the items of their own third; a tenth of that is held back.
    const train: Triple[] = [];
    const held: Triple[] = [];
    for (let u = 0; u < 60; u++) {
      for (let i = u % 3; i < 30; i += 3) {
        (prng.uniform() < 0.1 ? held : train).push([u, i, 1 + prng.below(3)]);
      }
    }
    held.push([-1, 3, 1], [4, -1, 1], [5, 7, 0], train[0]!);
    for (const [implicit, solver] of [
      [true, 'als'],
      [false, 'ccd'],
      [false, 'sgd'],
    ] as const) {
      const found: string[] = [];
      for (const threads of [1, 3]) {
        await withHost(threads, async (host) => {
          const options = { solver, implicit, 'n-components': 3, lambda: 0.1 };
          const { outcome, factors, judged } = await fit(
            host,
            { train, held, known },
            options,
            {},
            (_, trained) => Promise.resolve(readChoiceFactors(host, trained)),
          );
          const { metrics } = outcome;
          const names = ['ndcg10', 'precision10', 'recall10'];
          const popular = ['popularNdcg10', 'popularPrecision10', 'popularRecall10'];
          const shown = (list: readonly string[]) => list.map((name) => metrics[name]!.toFixed(9));
          const liked = filterLiked(held, implicit ? 1e-9 : meanRating(train));
          const ratings = (_: number, item: number) => train.filter(([, i]) => i === item).length;
          // A new user is an average one.
          const score = (user: number, item: number): number =>
            user < 0
              ? sumBy(upTo(known.users), (other) => score(other, item))
              : predicted({ ...factors, ...judged, mean: 0 }, user, item);
          assert.equal(shown(names), offered(known, { train, liked, score }));
          assert.equal(shown(popular), offered(known, { train, liked, score: ratings }));
          if (implicit) assert.ok(metrics['recall10']! > 0.95, `${metrics['recall10']}`);
          assert.is('rmse' in metrics, !implicit);
          found.push(shown(names).join(' '));
        });
      }
      assert.is(new Set(found).size, 1);
    }
  },
);

test('mf: ranking metrics sample fewer users if there are many items', () => {
  assert.equal(
    [1000, 100_000, 500_000, 3_000_000].map((items) => rankedUserLimit(items, false)),
    [10_000, 10_000, 2000, 1000],
  );
  assert.equal(
    [1000, 2_000_000].map((items) => rankedUserLimit(items, true)),
    [1_000_000, 1000],
  );
});

test('MatrixFactorization: pairs without ratings are implicit feedback, as objects or arrays', async () => {
  const loans = Array.from({ length: 60 }, (_, k) => {
    return { user: `u${k % 12}`, item: `i${((k % 12) % 2) * 4 + ((k * 7) % 5)}` };
  });
  const arrays = { users: loans.map(({ user }) => user), items: loans.map(({ item }) => item) };
  const rated = loans.map((pair) => ({ ...pair, rating: 1 }));
  const wanted = await (
    await new MatrixFactorization({ implicit: true }).fit(rated)
  ).recommend('u1');
  for (const given of [loans, arrays]) {
    assert.equal(await (await new MatrixFactorization().fit(given)).recommend('u1'), wanted);
  }
});

test('mf --implicit: the default rank is low for few items, and a warm start keeps its rank', async () => {
  const prng = createTestPrng(3);
  const cells = (users: number, items: number) =>
    Array.from({ length: 6 * users }, (_, i): Triple => [i % users, prng.below(items), 1]);
  const options = { solver: 'als', implicit: true };
  await withHost(1, async (host) => {
    const chooseRank = async (items: number, more: object = {}, ask: object = {}) => {
      const known = { users: 50, items };
      const { outcome } = await fit(
        host,
        { train: cells(50, items), known },
        { ...options, ...more },
        ask,
      );
      return outcome.trained;
    };
    const ranks: unknown[] = [];
    for (const items of [20, 600, 9000]) ranks.push((await chooseRank(items)).facts['nComponents']);
    assert.equal(ranks, [4, 8, 32]);
    const first = await chooseRank(20, { 'n-components': 5 });
    assert.is((await chooseRank(20, {}, { from: first })).facts['nComponents'], 5);
  });
});

/** The factors that rank, where they are not those of ratings. */
function readChoiceFactors(host: Host, trained: TrainedModel): Partial<Factors> {
  const choices = trained.facts['choices'] as { readonly nComponents: number } | undefined;
  if (choices === undefined) return {};
  const [users, items] = ['userChoices', 'itemChoices'].map((name) =>
    readTensor(host, { trained }, name),
  );
  const none = new Float32Array(0);
  return {
    rank: choices.nComponents,
    users: users!,
    items: items!,
    userBias: none,
    itemBias: none,
  };
}

const meanRating = (ratings: readonly Triple[]) =>
  ratings.reduce((sum, [, , rating]) => sum + rating, 0) / ratings.length;

const filterLiked = (held: readonly Triple[], least: number) =>
  held.filter(([, , rating]) => rating >= least);

/** NDCG, precision and recall of the first ten, computed independently. User −1 and item −1 are new, and count too. */
function offered(
  { users: count, items }: { readonly users: number; readonly items: number },
  {
    train,
    liked: allLiked,
    score,
  }: {
    readonly train: readonly Triple[];
    readonly liked: readonly Triple[];
    score(user: number, item: number): number;
  },
): string[] {
  const sums = [0, 0, 0];
  let users = 0;
  for (let user = -1; user < count; user++) {
    const had = new Set(train.filter(([u]) => u === user).map(([, item]) => item));
    const own = allLiked.filter(([u, item]) => u === user && !had.has(item));
    const liked = new Set(own.map(([, item]) => item));
    if (liked.size === 0) continue;
    users += 1;
    const top = Array.from({ length: items }, (_, item) => item)
      .filter((item) => !had.has(item))
      .sort((a, b) => score(user, b) - score(user, a))
      .slice(0, 10);
    const gain = (place: number) => Math.LN2 / Math.log(place + 2);
    const most = [...liked].slice(0, 10).reduce((sum, _, place) => sum + gain(place), 0);
    const hits = top.filter((item) => liked.has(item)).length;
    const got = top.reduce((sum, item, place) => sum + (liked.has(item) ? gain(place) : 0), 0);
    sums[0]! += got / most;
    sums[1]! += hits / 10;
    sums[2]! += hits / liked.size;
  }
  return sums.map((sum) => (sum / users).toFixed(9));
}

test.run();
