// mf against float64 references: reported metrics match the factors, planted factors are recovered,
// and the objective is near-optimal.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { copyNumbers } from '../../../src/apps/api/estimators/estimator.ts';
import { MatrixFactorization } from '../../../src/index.ts';
import type { ModelOptions } from '../../../src/models/core/options/options.ts';
import { mf } from '../../../src/models/factors/mf/model.ts';
import type { Host } from '../../../src/engine/supervisor/host.ts';
import { withHost } from '../../helpers/hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { close, fit as fitMf } from '../../helpers/mf.ts';
import { objective, predicted, rmse, type Triple } from '../../oracle/factorization.ts';
import { longTest, some } from '../../helpers/long.ts';

type Plant = { users: number; items: number; rank: number; noise: number; share: number };

const normal = (prng: ReturnType<typeof createTestPrng>) =>
  Math.sqrt(-2 * Math.log(1 - prng.uniform())) * Math.cos(2 * Math.PI * prng.uniform());

/** Ratings of planted factors around 3.5; one in five is kept for the test. */
function plant({ users, items, rank, noise, share }: Plant, seed: number) {
  const prng = createTestPrng(seed);
  const factors = (count: number) =>
    Array.from({ length: count }, () => Array.from({ length: rank }, () => normal(prng)));
  const [p, q] = [factors(users), factors(items)];
  const train: Triple[] = [];
  const held: Triple[] = [];
  for (let u = 0; u < users; u++) {
    for (let i = 0; i < items; i++) {
      if (prng.uniform() >= share) continue;
      const score = p[u]!.reduce((sum, value, k) => sum + value * q[i]![k]!, 0);
      const rating = Math.fround(3.5 + score / Math.sqrt(rank) + noise * normal(prng));
      (prng.uniform() < 0.2 ? held : train).push([u, i, rating]);
    }
  }
  return { train, held, known: { users, items } };
}

/** Trains on `train`, then evaluates and predicts `held`. */
async function fit(
  host: Host,
  ratings: Parameters<typeof fitMf>[1],
  options: ModelOptions,
  ask: { maxIter?: number; randomState?: number } = {},
) {
  const { judged, ...fitted } = await fitMf(
    host,
    ratings,
    options,
    ask,
    async (session, trained, held) => {
      const predicted = await mf.predict(session, trained, held(), { probabilities: false });
      const evaluated = await mf.evaluate(session, trained, held());
      return { evaluated, predictions: copyNumbers(predicted) };
    },
  );
  return { ...fitted, ...judged! };
}

const meanRating = (triples: readonly Triple[]) =>
  triples.reduce((sum, [, , rating]) => sum + rating, 0) / triples.length;
/** The printed metrics match the tensors. */
function checkReport(
  fitted: Awaited<ReturnType<typeof fit>>,
  train: readonly Triple[],
  held: readonly Triple[],
  lambda: number,
  label: string,
) {
  const { outcome, factors, evaluated, predictions } = fitted;
  const { metrics } = outcome;
  close(outcome.objective, objective(factors, train, lambda), 1e-6, `${label}: objective`);
  // Predictions are rounded as ratings are, however small the error is.
  const trainRmse = rmse(factors, train);
  const most = Math.max(...train.map(([, , rating]) => Math.abs(rating)));
  const off = Math.abs(metrics['trainRmse']! - trainRmse);
  assert.ok(off <= 1e-6 * trainRmse + 1e-7 * most, `${label}: trainRmse is ${off} off`);
  close(metrics['rmse'], rmse(factors, held), 1e-6, `${label}: rmse`);
  close(evaluated['rmse'], rmse(factors, held), 1e-6, `${label}: evaluate's rmse`);
  const { minimum, maximum } = outcome.trained.facts as { minimum: number; maximum: number };
  predictions.forEach((prediction, k) => {
    const [user, item] = held[k]!;
    const want = Math.min(maximum, Math.max(minimum, predicted(factors, user, item)));
    assert.ok(Math.abs(prediction - want) <= 2e-5 * Math.abs(want), `${label}: line ${k}`);
  });
  assert.is(predictions.length, held.length);
}

for (const bias of some([true, false], 1)) {
  test(`mf: the reported objective and errors match the factors (bias ${bias})`, async () => {
    await withHost(2, async (host) => {
      for (const rank of some([1, 3, 4, 6, 13], 3)) {
        const lambda = 0.01 * rank;
        const shape = { users: 60, items: 40, rank: 3, noise: 0.3, share: 0.5 };
        const ratings = plant(shape, rank);
        const fitted = await fit(host, ratings, { 'n-components': rank, lambda, bias });
        assert.is(fitted.factors.users.length, 60 * rank);
        assert.is(fitted.factors.userBias.length, bias ? 60 : 0);
        const { mean } = fitted.factors;
        close(mean, meanRating(ratings.train), 1e-9, 'the mean stays, with or without biases');
        checkReport(fitted, ratings.train, ratings.held, lambda, `rank ${rank}`);
      }
    });
  });
}

test('mf: recovers planted factors, with a test error near the noise level', async () => {
  await withHost(2, async (host) => {
    const noise = 0.1;
    const ratings = plant({ users: 300, items: 120, rank: 4, noise, share: 0.4 }, 1);
    for (const bias of [true, false]) {
      const options = { 'n-components': bias ? 4 : 5, lambda: 0.002, shrinkage: 0, bias };
      const { outcome } = await fit(host, ratings, options, { maxIter: 80 });
      const { rmse = NaN } = outcome.metrics;
      assert.ok(rmse < 1.3 * noise, `bias ${bias}: ${rmse}, noise ${noise}`);
      assert.ok(rmse > 0.95 * noise, `bias ${bias}: ${rmse} is below the noise`);
    }
  });
});

test('mf: is bit-identical on 1, 2 and 4 threads, and differs by seed', async () => {
  const ratings = plant({ users: 200, items: 90, rank: 3, noise: 0.3, share: 0.4 }, 4);
  for (const bias of [true, false]) {
    const hashes: string[] = [];
    for (const [threads, seed] of [
      [1, 1],
      [2, 1],
      [2, 1],
      [4, 1],
      [2, 7],
    ] as const) {
      await withHost(threads, async (host) => {
        const { hash } = await fit(
          host,
          ratings,
          { 'n-components': 6, bias },
          { randomState: seed, maxIter: 4 },
        );
        hashes.push(hash);
      });
    }
    const other = hashes.pop();
    assert.is(new Set(hashes).size, 1, hashes.join(' '));
    assert.is.not(other, hashes[0]);
  }
});

const cases: readonly (readonly [string, readonly Triple[], readonly Triple[]])[] = [
  ['one user', [1, 2, 3, 4, 5, 5].map((r, i) => [0, i, r] as const), [[0, 2, 3]]],
  ['one item', [1, 2, 3, 4, 5, 5].map((r, u) => [u, 0, r] as const), [[3, 0, 4]]],
  ['one rating', [[0, 0, 4]], [[0, 0, 4.5]]],
  [
    'constant ratings',
    Array.from({ length: 60 }, (_, k) => [k % 7, k % 9, 4] as const),
    [[2, 2, 3.5]],
  ],
  [
    'ids with gaps',
    Array.from({ length: 80 }, (_, k) => [11 * (k % 8), 17 * (k % 10), 1 + (k % 5)] as const),
    [[11, 34, 2]],
  ],
];

for (const [name, train, held] of cases) {
  test(`mf: handles ${name}`, async () => {
    await withHost(2, async (host) => {
      for (const bias of [true, false]) {
        const fitted = await fit(host, { train, held }, { 'n-components': 5, lambda: 0.05, bias });
        checkReport(fitted, train, held, 0.05, `bias ${bias}`);
        for (const name of ['users', 'items', 'userBias', 'itemBias'] as const) {
          assert.ok(Array.from(fitted.factors[name]).every(Number.isFinite), name);
        }
        if (name === 'constant ratings' && bias) {
          assert.ok(Math.abs(fitted.predictions[0]! - 4) < 1e-3, `${fitted.predictions[0]}`);
        }
      }
    });
  });
}

test('mf: predictions for an unknown user or item fall back to the known terms', async () => {
  await withHost(2, async (host) => {
    const { train, known } = plant({ users: 60, items: 40, rank: 2, noise: 0.2, share: 0.5 }, 6);
    const held: Triple[] = [
      [-1, 3, 4],
      [5, -1, 3],
      [-1, -1, 2],
      [5, 3, 3],
    ];
    for (const bias of [true, false]) {
      const options = { 'n-components': 4, lambda: 0.02, bias };
      const fitted = await fit(host, { train, held, known }, options);
      checkReport(fitted, train, held, 0.02, `bias ${bias}`);
      if (!bias) continue;
      const { factors, predictions } = fitted;
      close(predictions[0], factors.mean + factors.itemBias[3]!, 1e-5, 'unknown user');
      close(predictions[1], factors.mean + factors.userBias[5]!, 1e-5, 'unknown item');
      close(predictions[2], factors.mean, 1e-5, 'both unknown');
    }
  });
});

test('mf: an ID without ratings falls back to the mean and the known bias', async () => {
  await withHost(2, async (host) => {
    const all = plant({ users: 60, items: 40, rank: 2, noise: 0.2, share: 0.6 }, 9);
    const train = all.train.filter(([user, item]) => user !== 7 && item !== 9);
    const held: Triple[] = [
      [7, 3, 4],
      [5, 9, 3],
    ];
    const { known } = all;
    for (const shrinkage of [0, 5]) {
      const fitted = await fit(host, { train, held, known }, { 'n-components': 4, shrinkage });
      const { factors, predictions } = fitted;
      const [user, item] = [factors.itemBias[3]!, factors.userBias[5]!];
      close(predictions[0], factors.mean + user, 0.02, 'a user of no ratings');
      close(predictions[1], factors.mean + item, 0.02, 'an item of no ratings');
    }
  });
});

test('mf: the default learning rate is halved until training stops diverging', async () => {
  await withHost(2, async (host) => {
    // One rating is 49 deviations from the others.
    const train = Array.from({ length: 2400 }, (_, k): Triple => {
      return [k % 60, Math.floor(k / 60), k === 7 ? 1e4 : (3 * k) % 5];
    });
    const ratings = { train, held: train.slice(0, 10) };
    const { outcome } = await fit(host, ratings, {});
    assert.ok(Number.isFinite(outcome.objective), `${outcome.objective}`);
    try {
      await fit(host, ratings, { 'learning-rate': 0.12 });
      assert.unreachable();
    } catch (error) {
      assert.is((error as { code?: string }).code, 'ERR_NOT_FINITE');
    }
  });
});

test('mf: adding 100 to the ratings does not change the RMSE, even without biases', async () => {
  await withHost(2, async (host) => {
    const { train, held } = plant({ users: 60, items: 40, rank: 2, noise: 0.2, share: 0.5 }, 6);
    const far = (triples: readonly Triple[]) =>
      triples.map(([user, item, rating]) => [user, item, 100 + rating] as const);
    const options = { 'n-components': 4, bias: false };
    const near = await fit(host, { train, held }, options);
    const { outcome } = await fit(host, { train: far(train), held: far(held) }, options);
    close(outcome.metrics['rmse'], near.outcome.metrics['rmse']!, 1e-3, 'rmse');
  });
});

for (const solver of some(['als', 'sgd', 'ccd'], 1)) {
  test(`mf ${solver}: ratings times ten give predictions times ten`, async () => {
    await withHost(2, async (host) => {
      const { train, held } = plant({ users: 60, items: 40, rank: 2, noise: 0.2, share: 0.5 }, 7);
      const tenfold = (triples: readonly Triple[]) =>
        triples.map(([user, item, rating]) => [user, item, 10 * rating] as const);
      for (const lambda of [undefined, 0.1]) {
        const options = (unit: number) => ({
          solver,
          'n-components': 4,
          ...(lambda !== undefined && { lambda: unit * lambda }),
        });
        const plain = await fit(host, { train, held }, options(1));
        const large = await fit(host, { train: tenfold(train), held: tenfold(held) }, options(10));
        plain.predictions.forEach((prediction, k) => {
          const want = 10 * prediction;
          assert.ok(Math.abs(large.predictions[k]! - want) < 0.02, `line ${k}: ${want}`);
        });
        close(large.outcome.objective, 100 * plain.outcome.objective, 1e-3, 'objective');
      }
    });
  });
}

longTest('mf: matches ALS on a small, low-noise data set', async () => {
  await withHost(2, async (host) => {
    for (const seed of [1, 2, 3]) {
      const ratings = plant({ users: 60, items: 40, rank: 2, noise: 0.3, share: 0.5 }, seed);
      const errors = async (solver: string) =>
        (await fit(host, ratings, { solver })).outcome.metrics;
      const [sgd, als] = [await errors('sgd'), await errors('als')];
      assert.ok(sgd['trainRmse']! < 0.3, `training error ${sgd['trainRmse']}, noise 0.3`);
      assert.ok(sgd['rmse']! < 1.05 * als['rmse']!, `${sgd['rmse']} against ${als['rmse']}`);
    }
  });
});

longTest('mf: the error stays at the noise level for heavily rated items', async () => {
  await withHost(2, async (host) => {
    const prng = createTestPrng(3);
    const shape = { users: 12_000, items: 12, rank: 2, noise: 0, share: 0.9 };
    const { train, held, known } = plant(shape, 3);
    const noisy = (triples: readonly Triple[]) =>
      triples.map(([u, i, rating]) => [u, i, 5 * (rating + 1.2 * normal(prng))] as const);
    const { outcome } = await fit(host, { train: noisy(train), held: noisy(held), known }, {});
    assert.ok(outcome.metrics['rmse']! < 7.2, `${outcome.metrics['rmse']}, noise 6`);
  });
});

test('mf: 130,000 rare items keep their ratings next to one very popular item', async () => {
  const items = 130_000;
  const users = 200_000;
  const makeRating = (item: number) => (item % 2 === 0 ? 1 : 5);
  const train = Array.from({ length: users + items - 1 }, (_, k): Triple => {
    return k < users ? [k, 0, 3] : [k % 1000, k - users + 1, makeRating(k - users + 1)];
  });
  await withHost(1, async (host) => {
    const options = { 'n-components': 1, blocks: 4 };
    const { factors } = await fitMf(host, { train }, options, { maxIter: 1 });
    const wrong = factors.itemBias.filter((bias, item) => item > 0 && bias > 0 !== item % 2 > 0);
    assert.is(wrong.length, 0);
  });
});

test('MatrixFactorization: an excessive learning rate throws ERR_NOT_FINITE with a remedy', async () => {
  const { train } = plant({ users: 60, items: 40, rank: 2, noise: 0.2, share: 0.5 }, 6);
  const [users, items, ratings] = [0, 1, 2].map((side) => train.map((triple) => triple[side]!));
  const triples = { users: users!, items: items!, ratings: ratings! };
  try {
    await new MatrixFactorization({ learningRate: 1e9, threads: 2 }).fit(triples);
    assert.unreachable();
  } catch (error) {
    const { code, message } = error as { code: string; message: string };
    assert.is(code, 'ERR_NOT_FINITE');
    assert.match(message, /learningRate below 1000000000/);
  }
});

test.run();
