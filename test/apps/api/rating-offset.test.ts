// Ratings far from zero give the same model as ratings near it, in every method of the library.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, MatrixFactorization } from '../../../src/index.ts';

test.after(() => close());

/** Predictions, metrics and recommendation scores of a model and of its update, without the offset. */
async function collectResults(offset: number): Promise<number[]> {
  const ratings = Array.from({ length: 120 }, (_, i) => {
    const [user, item] = [i % 11, i % 13];
    return { user, item, rating: offset + 1 + (user % 3) + ((user % 2) * item) / 8 };
  });
  const options = { nComponents: 2, solver: 'als', threads: 1 } as const;
  const first = await new MatrixFactorization(options).fit(ratings.slice(0, 100));
  const updated = await new MatrixFactorization({ ...options, warmStart: first }).fit(
    ratings.slice(100),
  );
  const results: number[] = [];
  for (const model of [first, updated]) {
    const scores = await model.predict(ratings);
    for (const user of [3, 99, ratings.slice(0, 4)]) {
      scores.push(...(await model.recommend(user, { top: 3 })).map(({ score }) => score));
    }
    results.push((await model.score(ratings)).rmse, ...scores.map((score) => score - offset));
  }
  return results;
}

test('mf: adding 1e9 to the ratings adds it to the results', async () => {
  const [near, far] = [await collectResults(0), await collectResults(1e9)];
  near.forEach((x, i) => assert.ok(Math.abs(far[i]! - x) < 1e-3, `${i}: ${far[i]} is not ${x}`));
});

test.run();
