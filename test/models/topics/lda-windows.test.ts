// lda over windows of documents: spilling to disk is bit-identical, and windowing preserves the
// counts and the likelihood.
import { rmSync, truncateSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  chooseWindow,
  resolveLdaOptions,
  type LdaRequest,
} from '../../../src/models/topics/lda/options.ts';
import { upgradeLda } from '../../../src/models/upgrade/topics.ts';
import type { Upgrade } from '../../../src/models/upgrade/upgrade.ts';
import type { Corpus } from '../../../src/engine/dataset/dataset.ts';
import { withHost } from '../../helpers/hosts.ts';
import { withCluster } from '../../helpers/joined-hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { plantTopics } from '../../helpers/lda.ts';
import { fitLda, computeLdaObjective } from '../../helpers/lda-fits.ts';
import { spillCorpus, withFolder } from '../../helpers/spilled.ts';
import { longTest, some } from '../../helpers/long.ts';

const known = plantTopics(createTestPrng(21), { topics: 5, documents: 160, length: 20 });
const tokens = known.documents.flat().length;
const options = { 'n-components': 9, 'optimize-interval': 2, 'evaluate-interval': 2 };
/** The option that makes n windows of the documents. */
const windowOption = (n: number) => ({ window: (tokens * 16) / (n - 0.5) / 2 ** 20 });

test('lda: the window count changes the sampling order, but keeps counts consistent', async () => {
  await withHost(2, async (host) => {
    const hashes = new Set<string>();
    for (const windows of [1, 2, 7, 12]) {
      const fitted = await fitLda(
        host,
        known,
        { ...options, ...windowOption(windows) },
        { maxIter: 5 },
      );
      const want = computeLdaObjective(fitted, known);
      const { objective } = fitted.outcome;
      assert.ok(Math.abs(objective - want) < 1e-10 * Math.abs(want), `${windows}: ${objective}`);
      hashes.add(fitted.hash);
    }
    assert.is(hashes.size, 4);
  });
});

longTest('lda: reaches the same likelihood with and without windows', async () => {
  await withHost(2, async (host) => {
    const means: number[] = [];
    for (const windows of [1, 6]) {
      const found: number[] = [];
      for (const seed of [1, 2, 3]) {
        const fixed = {
          'n-components': 5,
          'doc-topic-prior': 0.5,
          'topic-word-prior': 0.2,
          'evaluate-interval': 4,
        };
        const ask = { maxIter: 64, randomState: seed };
        const { progress } = await fitLda(host, known, { ...fixed, ...windowOption(windows) }, ask);
        const told = progress.flatMap((values) => values['logLikelihood'] ?? []).slice(-8);
        found.push(told.reduce((sum, value) => sum + value, 0) / told.length);
      }
      means.push(Math.max(...found));
    }
    // As between the two roads in models-lda.test.ts: means over 32 passes, the best of 3 chains.
    assert.ok(Math.abs(means[0]! - means[1]!) < 0.03, means.join(' '));
  });
});

test('lda: a tiny window size is clamped to the smallest useful one', async () => {
  await withHost(2, async (host) => {
    const of = (window: number) => fitLda(host, known, { ...options, window }, { maxIter: 3 });
    // 8 parts have 20 documents each; a part's window has 4 bytes for each of 30 words.
    const least = 2 * 8 * 4 * (known.words + 1);
    const [smallest, tiny] = [await of(least / 2 ** 20), await of(1e-9)];
    assert.is(tiny.hash, smallest.hash);
    assert.is.not(tiny.hash, (await of(1)).hash);
  });
});

test('lda: works at addresses above 2 GiB', async () => {
  const run = (above: boolean, filed: boolean) =>
    withFolder((folder) =>
      withHost(2, async (host) => {
        // Untouched memory costs nothing.
        if (above) host.arena.allocate(2 ** 31);
        const keep = (data: Corpus) => (filed ? spillCorpus(host.arena, data, folder) : data);
        const asked = { ...options, ...windowOption(3) };
        const { outcome, progress } = await fitLda(host, known, asked, { maxIter: 3 }, { keep });
        return [outcome.objective, progress];
      }),
    );
  const below = await run(false, false);
  for (const filed of [false, true]) assert.equal(await run(true, filed), below);
});

test('lda: α is fitted to the documents of all windows', async () => {
  const group = (word: number, count: number) =>
    Array.from({ length: count }, (_, d) => [0, 1, 2, 3, 4].map((i) => word + ((d + i) % 6)));
  // The last of four windows has only one of the two topics.
  const documents = [...group(0, 150), ...group(6, 50)];
  await withHost(1, async (host) => {
    const windows = windowOption(4).window * (1000 / tokens);
    const asked = {
      'n-components': 2,
      'doc-topic-prior': 0.5,
      'optimize-interval': 1,
      window: windows,
    };
    const ask = { maxIter: 30, partitions: 1 };
    const { outcome, arrays } = await fitLda(host, { documents, words: 12 }, asked, ask);
    assert.equal([...arrays.get('topic_totals')!].sort(), [250, 750]);
    const { alpha } = outcome.trained.facts as { alpha: number[] };
    const [rare = 0, common = 0] = [...alpha].sort((a, b) => a - b);
    assert.ok(common / rare > 1.5 && common / rare < 6, `α ${alpha.join(' ')}`);
  });
});

test('lda: spilling to disk is bit-identical for any windows and threads', async () => {
  for (const [windows, sampler] of [
    [1, 'exact'],
    [3, 'mh'],
    [12, 'exact'],
  ] as const) {
    const asked = { ...options, ...windowOption(windows), sampler };
    const memory = await withHost(2, (host) => fitLda(host, known, asked, { maxIter: 5 }));
    for (const threads of some([3, 1], 1)) {
      await withFolder((folder) =>
        withHost(threads, async (host) => {
          const spill = (data: Corpus) => spillCorpus(host.arena, data, folder);
          const filed = await fitLda(host, known, asked, { maxIter: 5 }, { keep: spill });
          assert.is(filed.outcome.objective, memory.outcome.objective);
          assert.equal(filed.progress, memory.progress);
          assert.equal(filed.outcome.trained.facts, memory.outcome.trained.facts);
          for (const [name, values] of memory.arrays) {
            const documents = name.startsWith('doc_');
            const want = name === 'doc_starts' ? Int32Array.of(0) : documents ? [] : values;
            assert.equal([...filed.arrays.get(name)!], [...want], `${name}, ${windows} windows`);
          }
        }),
      );
    }
  }
});

longTest('lda: spilling to disk is bit-identical on several hosts', async () => {
  const partitions = 8;
  const ask = { partitions, maxIter: 4, audit: false };
  const asked = { ...options, ...windowOption(5) };
  const train = (threads: readonly number[], filed: boolean) =>
    withCluster(threads, (hosts) =>
      Promise.all(
        hosts.map((host) =>
          withFolder(async (folder) => {
            const keep = (data: Corpus) => (filed ? spillCorpus(host.arena, data, folder) : data);
            const { outcome, progress, arrays } = await fitLda(host, known, asked, ask, { keep });
            const ofWords = [...arrays].filter(([name]) => !name.startsWith('doc_'));
            return JSON.stringify([
              outcome.objective,
              progress,
              ofWords.map(([, all]) => [...all]),
            ]);
          }),
        ),
      ),
    );
  const [alone] = await train([2], false);
  const casts = [
    [1, 2],
    [1, 1, 1],
  ];
  for (const threads of some(casts, 1)) {
    assert.is((await train(threads, true))[0], alone);
  }
});

test('lda: reports a spill file that is truncated or deleted during training', async () => {
  for (const harm of [(file: string) => truncateSync(file, 100), rmSync]) {
    await withFolder((folder) =>
      withHost(1, async (host) => {
        const spill = (data: Corpus) => {
          const spilled = spillCorpus(host.arena, data, folder);
          harm(spilled.spill!.path);
          return spilled;
        };
        try {
          await fitLda(host, known, options, { maxIter: 2 }, { keep: spill });
          assert.unreachable();
        } catch (thrown) {
          const { code, message } = thrown as { code?: string; message: string };
          assert.is(code, 'ERR_DATA');
          assert.match(message, /documents: data cannot be read back .*do not modify the file/);
        }
      }),
    );
  }
});

test('lda: a window has 64 to 256 tokens for each word, unless its size is given', () => {
  const windowsFor = (words: number, window = chooseWindow(words), minWindow?: number) => {
    const data = { words, tokens: 2 ** 26, documents: 2 ** 20 };
    const asked = { data, options: { 'n-components': 10, sampler: 'exact', window, minWindow } };
    return resolveLdaOptions(asked as unknown as LdaRequest, 8).windows;
  };
  const vocabularies = [14, 15, 16, 18, 19].map((bits) => 2 ** bits);
  assert.equal(
    vocabularies.map((words) => windowsFor(words)),
    [16, 8, 4, 4, 2],
  );
  const old = { predates: () => true, peek: () => undefined };
  const upgrade = (words: number) =>
    upgradeLda({} as never, { data: { words }, options: { window: 64 } } as never, old) as Upgrade;
  assert.equal(
    vocabularies.map((words) => windowsFor(words, 64, upgrade(words)['minWindow'] as number)),
    [16, 16, 16, 4, 2],
  );
  assert.equal(
    [32, 64, 128].map((window) => windowsFor(2 ** 18, window)),
    [32, 16, 8],
  );
});

test.run();
