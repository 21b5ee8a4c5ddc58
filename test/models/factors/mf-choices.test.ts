// Recommendations rank by what people choose and like, with the default options.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { MatrixFactorization, type Rating } from '../../../src/index.ts';
import { withHost } from '../../helpers/hosts.ts';
import { fit } from '../../helpers/mf.ts';
import { readTensor } from '../../helpers/models.ts';
import type { Triple } from '../../oracle/factorization.ts';
import { choiceScores } from '../../oracle/choices.ts';

type Shape = {
  /** Chances that somebody rates an item of their own group, and another one. */
  readonly own: number;
  readonly other: number;
  rating(isOwn: boolean, noise: number): number;
};

/** Users and items in four groups; one in five ratings is held back. */
function split({ own, other, rating }: Shape, seed: number) {
  const prng = createPrng(seed);
  const [train, held]: [Rating[], Rating[]] = [[], []];
  for (let u = 0; u < 120; u++) {
    for (let i = 0; i < 80; i++) {
      const isOwn = u % 4 === i % 4;
      if (prng.uniform() >= (isOwn ? own : other)) continue;
      const one = { user: `u${u}`, item: `i${i}`, rating: rating(isOwn, prng.uniform()) };
      (prng.uniform() < 0.2 ? held : train).push(one);
    }
  }
  return { train, held };
}

const shapes: Readonly<Record<string, Shape>> = {
  'sparse, uninformative ratings': {
    own: 0.5,
    other: 0.03,
    rating: (_, noise) => 1 + Math.floor(5 * noise),
  },
  'nearly complete ratings': {
    own: 0.8,
    other: 0.8,
    rating: (isOwn, noise) => (isOwn ? 3 : -3) + 8 * (noise - 0.5),
  },
};

for (const [name, shape] of Object.entries(shapes)) {
  for (const solver of ['sgd', 'als', 'ccd'] as const) {
    test(`recommendations beat the popularity baseline: ${name} (${solver})`, async () => {
      const { train, held } = split(shape, 7);
      const model = await new MatrixFactorization({ threads: 2, solver }).fit(train);
      let right = 0;
      for (let u = 0; u < 20; u++) {
        const exclude = train.filter(({ user }) => user === `u${u}`).map(({ item }) => item);
        const found = await model.recommend(`u${u}`, { top: 4, exclude });
        right += found.filter(({ item }) => Number(String(item).slice(1)) % 4 === u % 4).length;
      }
      // Three in four; of popular items it is one.
      assert.ok(right >= 60, `${right} of 80`);
      const { ndcg10 = 0, popularNdcg10 = 1 } = await model.score(held, { exclude: train });
      assert.ok(ndcg10 > 1.5 * popularNdcg10, `${ndcg10}, ${popularNdcg10}`);
      const own = train.filter(({ user }) => user === 'u3');
      const exclude = own.map(({ item }) => item);
      const fresh = await model.recommend(own, { top: 5 });
      const trained = await model.recommend('u3', { top: 5, exclude });
      assert.equal(
        fresh.map(({ item }) => item),
        trained.map(({ item }) => item),
      );
    });
  }
}

test('ranking scores match a float64 reference on any number of threads', async () => {
  const { train } = split({ own: 0.7, other: 0.1, rating: (isOwn) => (isOwn ? 4 : 2) }, 3);
  const triples = train.map(({ user, item, rating }): Triple => {
    return [Number(String(user).slice(1)), Number(String(item).slice(1)), rating];
  });
  const shape = { users: 120, items: 80, rank: 3 };
  const wanted = choiceScores(shape, triples);
  const hashes = new Set<string>();
  for (const threads of [1, 3]) {
    await withHost(threads, async (host) => {
      const { hash } = await fit(
        host,
        { train: triples },
        { 'n-components': 3 },
        {},
        (_, trained) => {
          const [p, q] = ['userChoices', 'itemChoices'].map((name) =>
            readTensor(host, { trained }, name),
          );
          for (let user = 0; user < shape.users; user++) {
            for (let item = 0; item < shape.items; item++) {
              let score = 0;
              for (let k = 0; k < 3; k++) score += p![user * 3 + k]! * q![item * 3 + k]!;
              const want = wanted[user]![item]!;
              assert.ok(Math.abs(score - want) < 0.02, `${user}, ${item}: ${score}, want ${want}`);
            }
          }
          return Promise.resolve();
        },
      );
      hashes.add(hash);
    });
  }
  assert.is(hashes.size, 1);
});

test.run();
