// mf with ALS and coordinate descent against float64 references: correct metrics, monotone descent,
// and a near-optimal result.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MatrixFactorization } from '../../../src/index.ts';
import { noisePenalty, penaltyForPass } from '../../../src/models/factors/mf/rows/penalty.ts';
import { withHost } from '../../helpers/hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { close, fit, assertNonIncreasing, plant } from '../../helpers/mf.ts';
import { objective, rmse, type Triple } from '../../oracle/factorization.ts';
import { longTest, some } from '../../helpers/long.ts';

const solvers = ['als', 'ccd'] as const;

for (const solver of some(solvers, 1)) {
  test(`mf ${solver}: reported metrics match the factors, and the objective never increases`, async () => {
    await withHost(2, async (host) => {
      const ratings = plant({ users: 70, items: 40, share: 0.5 }, 1);
      for (const bias of [true, false]) {
        for (const [rank, subspace] of [
          [1, 0],
          [2, 4],
          [6, 4],
          [13, 8],
          [30, 0],
          [30, 12],
        ] as const) {
          const label = `bias ${bias} rank ${rank} subspace ${subspace}`;
          const options = { solver, 'n-components': rank, subspace, bias, lambda: 0.05 };
          const { outcome, factors, objectives } = await fit(host, ratings, options, {
            maxIter: 12,
            tol: 0,
          });
          const { metrics } = outcome;
          close(outcome.objective, objective(factors, ratings.train, 0.05), 1e-6, label);
          close(metrics['trainRmse'], rmse(factors, ratings.train), 1e-6, `${label}: trainRmse`);
          close(metrics['rmse'], rmse(factors, ratings.held), 1e-6, `${label}: rmse`);
          assert.is(objectives.length, 12);
          close(objectives.at(-1), outcome.objective, 1e-5, `${label}: the last pass`);
          assertNonIncreasing(objectives, label);
        }
      }
    });
  });

  test(`mf ${solver}: constant ratings converge with an objective of 0`, async () => {
    await withHost(1, async (host) => {
      const train = Array.from({ length: 60 }, (_, i): Triple => [i % 10, Math.floor(i / 10), 3]);
      const { outcome } = await fit(host, { train, known: { users: 10, items: 6 } }, { solver });
      assert.equal([outcome.converged, outcome.objective], [true, 0]);
    });
  });

  test(`mf ${solver}: results are bit-identical for 1, 2 and 3 threads`, async () => {
    const ratings = plant({ users: 200, items: 90, share: 0.4 }, 4);
    const hashes = new Set<string>();
    for (const threads of [1, 2, 3, 2]) {
      await withHost(threads, async (host) => {
        const options = { solver, 'n-components': 9, subspace: 4, schedule: 'random' };
        hashes.add((await fit(host, ratings, options, { maxIter: 4 })).hash);
      });
    }
    assert.is(hashes.size, 1);
  });

  test(`mf ${solver}: --non-negative keeps every factor at 0 or above`, async () => {
    await withHost(2, async (host) => {
      const ratings = plant({ users: 70, items: 40, share: 0.5 }, 7);
      for (const bias of [true, false]) {
        const options = { solver, 'n-components': 10, bias, lambda: 0.02, 'non-negative': true };
        const ask = { maxIter: 15, tol: 0 };
        const { factors, outcome, objectives } = await fit(host, ratings, options, ask);
        for (const rows of [factors.users, factors.items]) {
          assert.ok(
            rows.every((value) => value >= 0),
            `bias ${bias}`,
          );
          assert.ok(rows.includes(0), 'some are held at 0');
        }
        assertNonIncreasing(objectives, `bias ${bias}`);
        assert.ok(outcome.metrics['trainRmse']! < 0.6, `${outcome.metrics['trainRmse']}`);
      }
    });
  });

  test(`mf ${solver}: trains with 1000 components`, async () => {
    await withHost(2, async (host) => {
      const ratings = plant({ users: 60, items: 50, share: 0.5 }, 8);
      const options = {
        solver,
        'n-components': 1000,
        lambda: 0.01,
        bias: false,
        continuation: false,
      };
      const ask = { maxIter: 3, tol: 0 };
      const { outcome, factors, objectives } = await fit(host, ratings, options, ask);
      close(outcome.objective, objective(factors, ratings.train, 0.01), 1e-6, 'objective');
      assertNonIncreasing(objectives, 'rank 1000');
      assert.ok(outcome.metrics['trainRmse']! < 0.2);
    });
  });

  const triples: readonly (readonly [string, readonly Triple[]])[] = [
    ['one rating', [[0, 0, 4]]],
    ['one user', [1, 2, 3, 4, 5, 5].map((r, i) => [0, i, r] as const)],
    ['one item', [1, 2, 3, 4, 5, 5].map((r, u) => [u, 0, r] as const)],
    ['constant ratings', Array.from({ length: 63 }, (_, k) => [k % 7, k % 9, 4] as const)],
    ['gaps', Array.from({ length: 80 }, (_, k) => [11 * (k % 8), 17 * (k % 10), k % 5] as const)],
    ['large', Array.from({ length: 80 }, (_, k) => [k % 8, k % 10, 1e6 * (k % 5)] as const)],
  ];
  for (const [name, train] of triples) {
    test(`mf ${solver}: fits ${name}, with and without regularization`, async () => {
      await withHost(2, async (host) => {
        for (const bias of [true, false]) {
          for (const lambda of [0, 0.05]) {
            const options = { solver, 'n-components': 5, lambda, bias };
            const { factors, outcome, objectives } = await fit(host, { train }, options);
            const label = `bias ${bias} lambda ${lambda}`;
            const all = [factors.users, factors.items, factors.userBias, factors.itemBias];
            assert.ok(
              all.every((values) => values.every(Number.isFinite)),
              label,
            );
            const want = objective(factors, train, lambda);
            const size = train.reduce((sum, [, , rating]) => sum + rating * rating, 0);
            assert.ok(Math.abs(outcome.objective - want) <= 1e-6 * (want + 1e-6 * size), label);
            assertNonIncreasing(
              objectives.filter((value) => value > 1e-9 * size),
              label,
            );
            if (lambda > 0) continue;
            // Rank 5 and no penalty: these are fitted without a rest, but for rounding.
            const { trainRmse = NaN } = outcome.metrics;
            const unit = Math.sqrt(size / train.length);
            assert.ok(trainRmse < 2e-2 * unit, `${label}: ${trainRmse} of ${unit}`);
          }
        }
      });
    });
  }
}

test('mf: the penalty decays from the noise level to the requested λ', () => {
  close(noisePenalty(Int32Array.of(5, 0, 1, 10)), (0.7 * (2 + 3)) / 16, 1e-12, 'noise');
  const course = (noise: number, lambda: number) =>
    [0, 1, 2, 3, 4, 5].map((pass) => Number(penaltyForPass(pass, noise, lambda).toFixed(6)));
  assert.equal(course(1, 0.3), [1, 0.6, 0.3, 0.3, 0.3, 0.3]);
  assert.equal(course(1, 0), [1, 0.6, 0.36, 0.216, 0, 0], 'it ends, also where λ is 0');
  assert.equal(course(0.04, 0.05), [0.05, 0.05, 0.05, 0.05, 0.05, 0.05]);
  assert.equal(course(0.06, 0.05), [0.05, 0.05, 0.05, 0.05, 0.05, 0.05], 'near is as good');
});

for (const solver of solvers) {
  longTest(
    `mf ${solver}: penalty continuation predicts better early, and reaches the same objective`,
    async () => {
      await withHost(2, async (host) => {
        const { train, held, known } = plant({ users: 300, items: 200, share: 0.3 }, 5);
        const prng = createTestPrng(9);
        const noisy = (triples: readonly Triple[]) =>
          triples.map(([u, i, r]) => [u, i, r + 3 * (prng.uniform() - 0.5)] as const);
        const ratings = { train: noisy(train), held: noisy(held), known };
        const options = { solver, 'n-components': 24, lambda: 0.02, bias: false };
        const after = async (passes: number, continuation: boolean) =>
          (await fit(host, ratings, { ...options, continuation }, { maxIter: passes, tol: 0 }))
            .outcome;
        const without: number[] = [];
        for (let pass = 1; pass <= 6; pass++) {
          without.push((await after(pass, false)).metrics['rmse'] ?? NaN);
        }
        const { metrics } = await after(3, true);
        const best = Math.min(...without);
        assert.ok(metrics['rmse']! < 0.97 * best, `${metrics['rmse']} against ${best}`);
        const [ended, plain] = [await after(60, true), await after(60, false)];
        close(ended.objective, plain.objective, 0.02, 'the objective in the end');
      });
    },
  );
}

test('mf: the default λ follows the noise, and a warm start begins with it', async () => {
  const { train, held } = plant({ users: 200, items: 100, share: 0.4 }, 5);
  const prng = createTestPrng(9);
  const addNoise = (triples: readonly Triple[]) =>
    triples.map(([user, item, r]) => ({ user, item, rating: r + 3 * (prng.uniform() - 0.5) }));
  const [ratings, unseen] = [addNoise(train), addNoise(held)];
  const estimator = new MatrixFactorization({ solver: 'als', nComponents: 16 });
  const model = await estimator.fit(ratings);
  const fixed = await estimator.clone({ lambda: 0.06 }).fit(ratings);
  const [adapted, plain] = [await model.score(unseen), await fixed.score(unseen)];
  assert.ok(adapted.rmse < 0.97 * plain.rmse, `${adapted.rmse} against ${plain.rmse}`);
  const warm = await estimator.clone({ warmStart: model, maxIter: 1 }).fit(ratings);
  close(warm.summary.objective, model.summary.objective, 0.01, 'warm start');
});

test('mf: rank 1 with one item matches the closed-form ridge solution', async () => {
  await withHost(1, async (host) => {
    const train = [4, 2, 5, 1].map((rating, user) => [user, 0, rating] as const);
    const lambda = 0.5;
    for (const solver of solvers) {
      const options = { solver, 'n-components': 1, lambda, bias: false };
      const ask = { maxIter: 200, tol: 0 };
      const { factors } = await fit(host, { train }, options, ask);
      const q = factors.items[0]!;
      for (const [user, , rating] of train) {
        close(factors.users[user], (rating * q) / (q * q + lambda), 1e-4, `${solver} user ${user}`);
      }
      const p = factors.users;
      const top = train.reduce((sum, [user, , rating]) => sum + rating * p[user]!, 0);
      const under = p.reduce((sum, value) => sum + value * value, 0) + lambda * train.length;
      close(q, top / under, 1e-4, `${solver} item`);
    }
  });
});

test('mf: a user or an item without ratings keeps factors and a bias of 0', async () => {
  await withHost(2, async (host) => {
    const { train, known } = plant({ users: 40, items: 30, share: 0.6 }, 3);
    const rated = train.filter(([user, item]) => user !== 7 && item !== 9);
    for (const solver of solvers) {
      const { factors } = await fit(host, { train: rated, known }, { solver, 'n-components': 6 });
      assert.ok(factors.users.slice(42, 48).every((value) => value === 0));
      assert.ok(factors.items.slice(54, 60).every((value) => value === 0));
      assert.is(factors.userBias[7], 0);
      assert.is(factors.itemBias[9], 0);
    }
  });
});

longTest('mf ccd: every schedule ends near the same objective', async () => {
  await withHost(2, async (host) => {
    const ratings = plant({ users: 80, items: 60, share: 0.5 }, 11);
    const ends: number[] = [];
    for (const schedule of ['cyclic', 'static', 'random', 'dynamic']) {
      const options = {
        solver: 'ccd',
        'n-components': 12,
        subspace: 4,
        lambda: 0.1,
        schedule,
        bias: false,
      };
      const ask = { maxIter: 300, tol: 1e-8, audit: true };
      const { outcome, objectives } = await fit(host, ratings, options, ask);
      assertNonIncreasing(objectives, schedule);
      assert.ok((outcome.metrics['auditedPairs'] ?? 0) > 0, 'phases were audited');
      ends.push(outcome.objective);
    }
    for (const end of ends) close(end, Math.min(...ends), 5e-3, ends.join(' '));
  });
});

longTest('mf: results stay correct with a pilot run and recomputed residuals', async () => {
  await withHost(2, async (host) => {
    const ratings = plant({ users: 1000, items: 400, share: 1 }, 12);
    assert.ok(ratings.train.length > 200_000, 'enough for a pilot');
    for (const solver of solvers) {
      const options = { solver, 'n-components': 8, subspace: 4, lambda: 0.05 };
      const ask = { maxIter: 10, tol: 0 };
      const { outcome, factors, objectives } = await fit(host, ratings, options, ask);
      close(outcome.objective, objective(factors, ratings.train, 0.05), 1e-6, solver);
      close(objectives.at(-1), outcome.objective, 1e-5, `${solver}: the last pass`);
      assertNonIncreasing(objectives, solver);
    }
  });
});

test('mf: conflicting options throw ERR_CONFIG with a remedy', async () => {
  await withHost(1, async (host) => {
    const train: Triple[] = [[0, 0, -1]];
    for (const [options, words] of [
      [{ 'non-negative': true }, /--non-negative needs --solver als or ccd, got --solver sgd/],
      [{ implicit: true, solver: 'ccd' }, /--implicit needs --solver als, got --solver ccd/],
      [{ implicit: true, solver: 'als' }, /every rating must be a non-negative count, got -1/],
      [{ solver: 'als', subspace: 6 }, /--subspace must be 0 or a multiple of 4, got 6/],
    ] as const) {
      try {
        await fit(host, { train }, options);
        assert.unreachable(`${words}`);
      } catch (error) {
        const { code, message } = error as { code: string; message: string };
        assert.is(code, 'ERR_CONFIG');
        assert.match(message, words);
      }
    }
  });
});

test('MatrixFactorization: solver, nonNegative and implicit reach the solver', async () => {
  const { train } = plant({ users: 40, items: 30, share: 0.6 }, 6);
  const [users, items, ratings] = [0, 1, 2].map((side) => train.map((triple) => triple[side]!));
  const triples = { users: users!, items: items!, ratings: ratings!.map(Math.abs) };
  const positive = await new MatrixFactorization({
    solver: 'ccd',
    nonNegative: true,
    nComponents: 4,
  }).fit(triples);
  assert.ok(positive.tensor('users')!.every((value) => value >= 0));
  const implicit = await new MatrixFactorization({
    solver: 'als',
    implicit: true,
    confidence: 2,
  }).fit(triples);
  const [score = NaN] = await implicit.predict({ users: [0], items: [0] });
  assert.ok(score >= 0 && score <= 1, `${score}`);
});

test.run();
