// The LDA estimator finds topics, lists their top words, and infers the topics of new texts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, LatentDirichletAllocation } from '../../../src/index.ts';
import { createPrng } from '../../../src/base/prng.ts';

const subjects = [
  ['river', 'bridge', 'water', 'boat', 'harbour', 'fish'],
  ['engine', 'wheel', 'road', 'petrol', 'driver', 'brake'],
] as const;

function texts(count: number): string[] {
  const prng = createPrng(11);
  return Array.from({ length: count }, (_, i) => {
    const words = Array.from({ length: 20 }, () => subjects[i % 2]![prng.below(6)]!);
    return i === 4 ? '' : `${words.slice(0, 10).join(' ')},\n"${words.slice(10).join(' ')}"`;
  });
}

test('LatentDirichletAllocation: separates two subjects in both training and new texts', async () => {
  const model = await new LatentDirichletAllocation({
    nComponents: 2,
    docTopicPrior: 0.1,
    maxIter: 50,
    threads: 2,
  }).fit(texts(60));
  assert.is(model.topics.length, 2);
  const found = model.topics.map(({ words }) => [...words].sort().join());
  assert.equal(found.sort(), subjects.map((words) => [...words].sort().join()).sort());
  const share = model.topics.reduce((sum, topic) => sum + topic.share, 0);
  assert.ok(Math.abs(share - 1) < 1e-6, `${share}`);
  const rivers = model.topics.find(({ words }) => words.includes('river'))!.topic;
  const [wet = [], dry = [], none = []] = await model.transform([
    'Water, boat: harbour',
    'wheel',
    '',
  ]);
  assert.ok(wet[rivers]! > 0.8, `${wet.join()}`);
  assert.ok(dry[rivers]! < 0.2, `${dry.join()}`);
  for (const shares of [wet, dry, none]) {
    assert.is(shares.length, 2);
    assert.ok(Math.abs(shares.reduce((a, b) => a + b) - 1) < 1e-5, `${shares.join()}`);
  }
});

test('LatentDirichletAllocation: auto selects a number of topics with high coherence', async () => {
  const prng = createPrng(3);
  const texts = Array.from({ length: 300 }, (_, i) =>
    Array.from({ length: 15 }, () => `word${i % 10}x${prng.below(10)}`).join(' '),
  );
  const model = await new LatentDirichletAllocation({
    nComponents: 'auto',
    docTopicPrior: 0.1,
    maxIter: 40,
  }).fit(texts);
  // Five topics would each have the words of two subjects, which never meet.
  assert.ok(model.topics.length >= 10, `${model.topics.length}`);
  const { coherence = NaN, perplexity = NaN } = await model.score(texts);
  const few = await new LatentDirichletAllocation({
    nComponents: 5,
    docTopicPrior: 0.1,
    maxIter: 40,
  }).fit(texts);
  assert.ok((await few.score(texts))['coherence'] < coherence / 2);
  assert.ok(coherence > 0.5, `${coherence}`);
  assert.ok(perplexity > 8 && perplexity < 15, `ten words a topic: ${perplexity}`);
});

test('LatentDirichletAllocation: a text with no known words gets the prior topic distribution', async () => {
  const model = await new LatentDirichletAllocation({ nComponents: 2, maxIter: 5, threads: 1 }).fit(
    texts(20),
  );
  assert.equal(await model.transform(['unheard-of']), [[0.5, 0.5]]);
});

test('LatentDirichletAllocation: rejects non-strings and texts without words', async () => {
  const refused = async (given: unknown) => {
    try {
      await new LatentDirichletAllocation({ nComponents: 2 }).fit(given as string[]);
    } catch (error) {
      return `${(error as { code: string }).code} ${(error as Error).message}`;
    }
    return 'nothing';
  };
  assert.is(await refused(['a', null]), 'ERR_CONFIG texts[1] must be a string, got null');
  assert.match(await refused(['', '']), /^ERR_DATA /);
});

test.after(close);
test.run();
