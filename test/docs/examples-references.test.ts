// The example algorithms match independent reference computations.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { program as admm } from '../../examples/07-admm.ts';
import { program as pagerank } from '../../examples/08-pagerank.ts';
import { findNeighbours, getVectors } from '../../examples/09-word2vec.ts';
import { program as factorization } from '../../examples/10-factorization.ts';
import { close, load, run, type SystemError } from '../../src/index.ts';
import { packageFolder, withFolder } from '../helpers/command.ts';
import { createTestPrng } from '../helpers/lab.ts';
import { solveLasso } from '../oracle/lasso.ts';

test.after(close);

test('examples: ADMM matches the reference lasso coefficients', async () => {
  const prng = createTestPrng(3);
  const x = Array.from({ length: 240 }, () =>
    Array.from({ length: 5 }, () => prng.uniform() - 0.5),
  );
  const y = x.map(([a = 0, b = 0, c = 0]) => 2 * a - b + 0.2 * c + prng.uniform() / 5);
  const options = { lambda: 0.02, rho: 0.1 };
  const model = await run(admm, { data: x, target: y, options, maxIter: 400 });
  const units = x[0]!.map((_, j) => x[0]!.map((__, i) => (i === j ? 1 : 0)));
  const { beta } = solveLasso({ x, y, lambda: options.lambda, intercept: false });
  assert.ok(beta.some((weight) => weight === 0) && beta.some((weight) => weight !== 0));
  (await model.predict(units)).forEach((weight, j) => {
    assert.ok(Math.abs(Number(weight) - beta[j]!) < 1e-4, `${j}: ${weight}, ${beta[j]}`);
  });
});

test('examples: PageRank converges to the stationary distribution', () =>
  withFolder(async (folder) => {
    const prng = createTestPrng(5);
    const count = 40;
    // Every fourth node has no links.
    const links = Array.from({ length: count }, (_, i) =>
      Array.from({ length: i % 4 }, () => prng.below(count)),
    );
    const file = join(folder, 'links.txt');
    writeFileSync(file, links.map((to, i) => [`node${i}`, ...to].join(' ')).join('\n'));
    let rank = links.map(() => 1 / count);
    for (let step = 0; step < 300; step++) {
      const lost = links.reduce((sum, to, i) => sum + (to.length === 0 ? rank[i]! : 0), 0);
      const next = links.map(() => (0.15 + 0.85 * lost) / count);
      links.forEach((to, i) => to.forEach((j) => (next[j]! += (0.85 * rank[i]!) / to.length)));
      rank = next;
    }
    // It stops when a step changes less than 1e-6 in all: what is left is at most 0.85 / 0.15 of that.
    const { tables } = await run(pagerank, { data: file });
    rank.forEach((want, i) => assert.ok(Math.abs(tables['rank']![0]![i]! - want) < 1e-5, `${i}`));
  }));

const word2vec = join(packageFolder, 'build/examples/09-word2vec.js');

test('examples: the nearest word vectors belong to the same topic', () =>
  withFolder(async (folder) => {
    const prng = createTestPrng(7);
    // Four subjects with five words each; a text is about one. Words of a subject are never side by side with others.
    const words = Array.from({ length: 20 }, (_, i) => `w${'abcdefghijklmnopqrst'[i]}`);
    const texts = Array.from({ length: 400 }, (_, i) =>
      Array.from({ length: 30 }, () => words[5 * (i % 4) + prng.below(5)]!),
    );
    const file = join(folder, 'texts.txt');
    writeFileSync(file, texts.map((text) => text.join(' ')).join('\n'));
    await (await run(word2vec, { data: file, threads: 2 })).save(join(folder, 'model'));
    const vectors = getVectors(await load(join(folder, 'model'), word2vec));
    words.forEach((word, i) => {
      const subject = words.slice(i - (i % 5), i - (i % 5) + 5).filter((other) => other !== word);
      assert.is(vectors.get(word)!.length, 64);
      assert.equal(findNeighbours(vectors, word, 4).sort(), subject, word);
    });
  }));

test('examples: word2vec refuses an odd size, and a text without frequent words', () =>
  withFolder(async (folder) => {
    const data = join(folder, 'text.txt');
    writeFileSync(data, 'to be or not to be');
    const findCode = (options: Record<string, number>) =>
      run(word2vec, { data, options }).catch((error: SystemError) => error.code);
    assert.is(await findCode({ minCount: 1, size: 10 }), 'ERR_CONFIG');
    assert.is(await findCode({}), 'ERR_DATA');
  }));

test('examples: factorization error is within 2% of the noise floor', async () => {
  const prng = createTestPrng(8);
  // Two directions, and noise whose squares add up to 4 · 0.1² / 3 a row.
  const rows = Array.from({ length: 400 }, () => {
    const [a, b] = [prng.uniform() - 0.5, prng.uniform() - 0.5];
    return [a, b, a + b, a - b, 2 * a, -b].map((v) => 4 * v + 0.2 * (prng.uniform() - 0.5));
  });
  const model = await run(factorization, { data: rows, options: { rank: 2 }, maxIter: 40 });
  const { loss = 0, rows: count = 1 } = model.sums;
  assert.ok(loss / count < 1.02 * ((4 * 0.1 ** 2) / 3), `${loss / count}`);
});

test.run();
