// lda trained in the test's own process: planted topics come back, printed values are the formula at the saved
// counts, and the same seed makes the same model on any threads.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { drawLda } from '../../../bench/quality/families/topics.ts';
import { createRandom } from '../../../bench/quality/random.ts';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { close as closeLibrary, LatentDirichletAllocation } from '../../../src/index.ts';
import * as library from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { withHost } from '../../helpers/hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { placeCorpus, plantTopics, samplers } from '../../helpers/lda.ts';
import { fitLda, computeLdaObjective, type Fitted } from '../../helpers/lda-fits.ts';
import { some } from '../../helpers/long.ts';

test('lda: the reported likelihood matches the saved counts, and no count is lost', async () => {
  await withHost(2, async (host) => {
    const ways = [
      [2, 1, 0, 'auto'],
      [5, 4, 0, 'exact'],
      [6, 8, 2, 'exact'],
      [300, 8, 3, 'exact'],
      [2, 1, 0, 'mh'],
      [6, 8, 2, 'mh'],
      [300, 8, 3, 'mh'],
    ] as const;
    for (const [topics, partitions, optimize, sampler] of some(ways, 3)) {
      const known = plantTopics(createTestPrng(topics), { topics: 4, documents: 120, length: 15 });
      const intervals = { 'optimize-interval': optimize, 'evaluate-interval': 2 };
      const options = { 'n-components': topics, sampler, ...intervals };
      const fitted = await fitLda(host, known, options, { maxIter: 8, partitions });
      const label = `${sampler} K=${topics} G=${partitions}`;
      const want = computeLdaObjective(fitted, known);
      const { objective } = fitted.outcome;
      assert.ok(
        Math.abs(objective - want) < 1e-10 * Math.abs(want),
        `${label}: ${objective} ${want}`,
      );
      const likelihoods = fitted.progress.map((values) => values['logLikelihood']);
      assert.is(fitted.progress.length, 8);
      assert.equal(
        likelihoods.map((value) => value !== undefined),
        [false, true, false, true, false, true, false, true],
      );
      assert.is(likelihoods.at(-1), objective);
      const drift = fitted.progress.map((values) => values['drift']!);
      // One part sees all changes; copies of several are off, by at most 2.
      if (partitions === 1) assert.ok(drift.every((value) => value === 0));
      else assert.ok(drift.some((value) => value > 0) && drift.every((value) => value <= 2));
    }
  });
});

for (const sampler of some(samplers, 1)) {
  test(`lda: recovers planted topics (${sampler})`, async () => {
    await withHost(2, async (host) => {
      const topics = 8;
      const known = plantTopics(createTestPrng(11), { topics, documents: 400, length: 30 });
      const options = {
        'n-components': topics,
        'doc-topic-prior': 0.5,
        'topic-word-prior': 0.2,
        sampler,
      };
      // A chain may stay where one topic is two and two are one: the best of some.
      const runs: Fitted[] = [];
      for (const seed of [1, 2, 3]) {
        runs.push(
          await fitLda(host, known, options, {
            maxIter: sampler === 'mh' ? 120 : 60,
            randomState: seed,
          }),
        );
      }
      const [{ arrays }] = runs.sort((a, b) => b.outcome.objective - a.outcome.objective) as [
        Fitted,
      ];
      // For each planted topic, the share of its words' tokens that are in one found topic.
      const found = new Set<number>();
      for (let planted = 0; planted < topics; planted++) {
        const inTopic = new Array<number>(topics).fill(0);
        for (let i = 0; i < known.wordsOfTopic; i++) {
          const word = planted * known.wordsOfTopic + i;
          const [from, to] = [0, 1].map((next) => arrays.get('word_starts')![word + next]!);
          for (let j = from!; j < to!; j++) {
            inTopic[arrays.get('word_topics')![j]!]! += arrays.get('word_counts')![j]!;
          }
        }
        const most = Math.max(...inTopic);
        assert.ok(
          most > 0.9 * inTopic.reduce((all, n) => all + n, 0),
          `topic ${planted}: ${inTopic.join(' ')}`,
        );
        found.add(inTopic.indexOf(most));
      }
      assert.is(found.size, topics);
    });
  });
}

for (const sampler of samplers) {
  test(`lda: a seed gives bit-identical results on 1, 2 and 3 threads (${sampler})`, async () => {
    const known = plantTopics(createTestPrng(5), { topics: 6, documents: 150, length: 20 });
    const hashes = new Set<string>();
    const options = { 'n-components': 10, 'optimize-interval': 2, sampler };
    for (const threads of [1, 2, 3, 2]) {
      await withHost(threads, async (host) => {
        hashes.add((await fitLda(host, known, options, { maxIter: 5 })).hash);
      });
    }
    assert.is(hashes.size, 1);
    await withHost(2, async (host) => {
      hashes.add((await fitLda(host, known, options, { maxIter: 5, randomState: 2 })).hash);
      hashes.add((await fitLda(host, known, options, { maxIter: 5, partitions: 3 })).hash);
    });
    assert.is(hashes.size, 3);
  });
}

test('lda: fitting the priors raises the likelihood, and gives rare topics a smaller α', async () => {
  await withHost(2, async (host) => {
    const known = plantTopics(createTestPrng(7), { topics: 3, documents: 300, length: 25 });
    const options = { 'n-components': 6, 'doc-topic-prior': 2, 'topic-word-prior': 0.5 };
    const fixed = await fitLda(host, known, options, { maxIter: 40 });
    const fitted = await fitLda(
      host,
      known,
      { ...options, 'optimize-interval': 2 },
      { maxIter: 40 },
    );
    assert.ok(fitted.outcome.objective > fixed.outcome.objective + 0.05);
    const { alpha, beta } = fitted.outcome.trained.facts as { alpha: number[]; beta: number };
    assert.ok(beta < 0.5, `beta ${beta}`);
    const totals = [...fitted.arrays.get('topic_totals')!];
    const [rare, common] = [Math.min(...totals), Math.max(...totals)].map((n) => totals.indexOf(n));
    assert.ok(alpha[rare!]! < alpha[common!]!, `alpha ${alpha.join(' ')}`);
  });
});

test('lda: auto uses Metropolis-Hastings only for long documents with many topics', async () => {
  const long = plantTopics(createTestPrng(3), { topics: 30, documents: 2, length: 3000 });
  const short = plantTopics(createTestPrng(3), { topics: 30, documents: 60, length: 60 });
  await withHost(1, async (host) => {
    for (const [known, topics, alpha, sampler] of [
      [long, 2000, 1, 'mh'],
      [long, 2000, 0.001, 'exact'],
      [long, 20, 1, 'exact'],
      [short, 2000, 1, 'exact'],
    ] as const) {
      const hashes = new Map<string, string>();
      for (const name of ['auto', ...samplers]) {
        const { hash } = await fitLda(
          host,
          known,
          { 'n-components': topics, 'doc-topic-prior': alpha, sampler: name },
          { maxIter: 3 },
        );
        hashes.set(name, hash);
      }
      assert.is.not(hashes.get('exact'), hashes.get('mh'));
      assert.is(hashes.get('auto'), hashes.get(sampler), `K=${topics} α=${alpha}`);
    }
  });
});

/** Documents of two topics each; topics share their words: each word is in two of them. */
function plantShared(seed: number, sizes: { readonly documents: number; readonly topics: number }) {
  const prng = createTestPrng(seed);
  const words = 12 * sizes.topics;
  const documents = Array.from({ length: sizes.documents }, () => {
    const own = [prng.below(sizes.topics), prng.below(sizes.topics)];
    return Array.from({ length: 20 + prng.below(40) }, () => {
      const topic = own[prng.uniform() < 0.8 ? 0 : 1]!;
      return (topic * 12 + prng.below(24)) % words;
    });
  });
  return { documents, words };
}

for (const sampler of samplers) {
  test(`lda: the first pass does not tie a word to one topic (${sampler})`, async () => {
    await withHost(2, async (host) => {
      const topics = 10;
      const known = plantShared(5, { documents: 600, topics });
      const held = plantShared(99, { documents: 100, topics });
      const test = placeCorpus(host.arena, held.documents, { words: held.words });
      for (const seed of [1, 2]) {
        const options = { 'n-components': topics, sampler, 'doc-topic-prior': 0.1 };
        const { outcome } = await fitLda(host, known, options, {
          maxIter: 40,
          randomState: seed,
          test,
        });
        const { perplexity } = outcome.metrics;
        // Around 40; where words begin in one topic each, it stays at 48 and more.
        assert.ok(perplexity! < 44, `seed ${seed}: perplexity ${perplexity}`);
      }
    });
  });
}

test('lda: refuses documents without words', async () => {
  await withHost(1, async (host) => {
    try {
      await fitLda(host, { documents: [[], []], words: 3 }, { 'n-components': 2 });
      assert.unreachable();
    } catch (thrown) {
      assert.is((thrown as { code?: string }).code, 'ERR_DATA');
    }
  });
});

test('lda: computes test perplexity, and outputs one topic mixture per line', async () => {
  await withHost(2, async (host) => {
    const sizes = { topics: 4, documents: 200, length: 25 };
    const known = plantTopics(createTestPrng(9), sizes);
    const held = plantTopics(createTestPrng(10), { ...sizes, documents: 40 });
    const test = placeCorpus(host.arena, held.documents, { words: held.words });
    const { outcome } = await fitLda(
      host,
      known,
      { 'n-components': 4, 'doc-topic-prior': 0.1 },
      { maxIter: 50, test },
    );
    const { perplexity } = outcome.metrics;
    // A document has words of two topics at most, nearly: 12 of the 24.
    assert.ok(perplexity! > 6 && perplexity! < 15, `perplexity ${perplexity}`);
  });
});

test('lda: a partition indexes only its own words', () =>
  withHost(1, async (host) => {
    const known = plantTopics(createTestPrng(1), { topics: 4, documents: 40, length: 15 });
    const words = 1_000_000;
    const before = host.arena.mark();
    let taken = 0;
    const onProgress = () => (taken = (host.arena.mark() - before) / words);
    await fitLda(host, { ...known, words }, { 'n-components': 5 }, { maxIter: 1 }, { onProgress });
    // 8 parts would have 4 bytes for each word.
    assert.ok(taken > 0 && taken < 50, `${taken} bytes for each word`);
  }));

test('lda: by default, topics of short texts predict better than fixed priors', async () => {
  const random = createRandom(1, 0);
  const topics = upTo(8).map(() => random.shuffle(upTo(400)));
  const draw = (count: number) =>
    upTo(count).map(() => {
      const topic = random.pick(topics);
      return upTo(10)
        .map(() => `w${topic[random.zipf(400)]}`)
        .join(' ');
    });
  const [texts, later] = [draw(600), draw(300)];
  const measure = async (options: object) => {
    const model = await new LatentDirichletAllocation({
      nComponents: 8,
      threads: 1,
      ...options,
    }).fit(texts);
    return model.perplexity(later);
  };
  const [usual, fixed] = [await measure({}), await measure({ optimizeInterval: 0 })];
  await closeLibrary();
  assert.ok(usual < 0.9 * fixed, `${usual} against ${fixed}`);
});

test('lda: by default, the topics of 200 texts predict better than the frequencies of their words', async () => {
  const { rows, call, score, baseline } = drawLda(createRandom(1, 18), 200);
  const column = Object.keys(rows[0]!).find((name) => /text|Kommentar|body/.test(name))!;
  const estimator = new LatentDirichletAllocation({ ...call.options, threads: 1 });
  await withFolder(async (folder) => {
    await (await estimator.fit(rows.map((row) => String(row[column])))).save(folder);
    const [ours, frequencies] = [sumBy(await score(library, folder, rows)), sumBy(baseline())];
    assert.ok(ours < frequencies, `${ours} against ${frequencies}`);
  });
  await closeLibrary();
});

test.run();
