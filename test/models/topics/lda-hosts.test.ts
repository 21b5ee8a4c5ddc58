// lda on several in-process hosts: documents stay local, word blocks rotate, and the result is
// bit-identical to one host's.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { splitRange, type Range } from '../../../src/base/ranges.ts';
import { hostPartitionRange } from '../../../src/base/world.ts';
import { formatMessage } from '../../../src/base/message.ts';
import type { Corpus } from '../../../src/engine/dataset/dataset.ts';
import type { Arena } from '../../../src/engine/memory/arena.ts';
import type { ModelOptions } from '../../../src/models/core/options/options.ts';
import { hashModel } from '../../../src/models/store/weights.ts';
import { lda } from '../../../src/models/topics/lda/model.ts';
import { measureTraffic } from '../../helpers/fit-cluster.ts';
import { withHost } from '../../helpers/hosts.ts';
import { withCluster } from '../../helpers/joined-hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import type { TestCorpus } from '../../helpers/lda-fits.ts';
import { placeCorpus, plantTopics, samplers } from '../../helpers/lda.ts';
import {
  hashTensors,
  hashClusterTensors,
  createTrainRequest,
  createTestSession,
} from '../../helpers/models.ts';
import { some } from '../../helpers/long.ts';

const partitions = 8;
const shared = { 'n-components': 9, 'optimize-interval': 2, 'evaluate-interval': 2 };
const runOptions = { maxIter: 5, audit: false };
const documentYear = (d: number) => (d % 7 === 0 ? NaN : 1900 + (d % 40));

/** Documents [first, last) of all, as a loader would place them on their host. */
function placePart(
  arena: Arena,
  { documents, words, isDated }: TestCorpus & { readonly isDated: boolean },
  { first, last }: Range,
): Corpus {
  const here = placeCorpus(arena, documents.slice(first, last), { words });
  const dates = Float64Array.from({ length: last - first }, (_, i) => documentYear(first + i));
  const tokens = documents.flat().length;
  return { ...here, first, documents: documents.length, tokens, ...(isDated && { dates }) };
}

for (const [sampler, isDated] of [
  ...some(samplers, 1).map((name) => [name, true] as const),
  ['exact', false] as const,
]) {
  test(`lda: results are bit-identical on one host and on several (${sampler}, ${isDated ? 'dated' : 'undated'})`, async () => {
    const options = { ...shared, sampler };
    const known = {
      ...plantTopics(createTestPrng(3), { topics: 5, documents: 90, length: 18 }),
      isDated,
    };
    const held = {
      ...known,
      ...plantTopics(createTestPrng(4), { topics: 5, documents: 30, length: 18 }),
    };
    const alone = await withHost(2, async (host) => {
      const whole = (of: typeof known) =>
        placePart(host.arena, of, { first: 0, last: of.documents.length });
      const request = createTrainRequest('lda', whole(known), options, {
        ...runOptions,
        test: whole(held),
      });
      const outcome = await lda.train(createTestSession(host), request);
      const { objective, topics } = outcome;
      return { hash: hashTensors(host, outcome), objective, topics };
    });
    const casts = [
      [1, 1],
      [1, 2, 1],
      [1, 1, 1, 1],
    ];
    for (const threads of some(casts, 1)) {
      await withCluster(threads, async (hosts) => {
        const fitted = await Promise.all(
          hosts.map(async (host) => {
            const { world, arena } = host;
            const mine = (of: typeof known) => {
              const own = hostPartitionRange(world, partitions, world.rank);
              const { first } = splitRange(of.documents.length, partitions, own.first);
              const { last } = splitRange(of.documents.length, partitions, own.last - 1);
              return placePart(arena, of, { first, last });
            };
            const request = createTrainRequest('lda', mine(known), options, {
              ...runOptions,
              test: mine(held),
            });
            const outcome = await lda.train({ ...createTestSession(host), world }, request);
            const topics = world.rank === 0 ? alone.topics : undefined;
            assert.equal(outcome.topics, topics, 'its table');
            assert.ok(outcome.metrics['perplexity']! > 1);
            return { host, outcome };
          }),
        );
        const said = fitted.map(({ outcome: { objective, metrics, trained } }) => {
          return { objective, metrics, facts: trained.facts };
        });
        for (const one of said) assert.equal(one, said[0], 'all have the result');
        const where = `hosts of ${threads.join(', ')} threads`;
        assert.is(said[0]!.objective, alone.objective, where);
        assert.is(hashClusterTensors(fitted), alone.hash, where);
      });
    }
  });
}

test('lda: a model too large for one host trains, but skips perplexity and the timeline', async () => {
  const known = { ...plantTopics(createTestPrng(3), { topics: 5, documents: 96, length: 18 }) };
  await withCluster([1, 1], async (hosts) => {
    const said: string[] = [];
    const outcomes = await Promise.all(
      hosts.map(async (host) => {
        const { world, arena, loaders } = host;
        const range = splitRange(96, 2, world.rank);
        const data = placePart(arena, { ...known, isDated: true }, range);
        const request = createTrainRequest('lda', data, shared, { ...runOptions, test: data });
        // Once the model is trained, loaders take the memory of one host.
        const arrived = () => {
          if (world.rank === 1) Object.assign(host, { loaders: 1e6 });
          return Promise.resolve();
        };
        const warn = (text) => void said.push(formatMessage(text));
        const session = { ...createTestSession(host), world, arrived, warn };
        return lda.train(session, request).finally(() => Object.assign(host, { loaders }));
      }),
    );
    const [{ topics, metrics, objective }] = outcomes as [(typeof outcomes)[0]];
    assert.ok(Number.isFinite(objective));
    assert.equal([topics?.rows.length, topics?.years], [9, undefined]);
    assert.not('perplexity' in metrics);
    assert.match(said.join('\n'), /the table has no dates: .*\n[^]*--test is not scored: /);
  });
});

test('lda: each host holds and saves its own shard of words and documents', async () => {
  const known = { ...plantTopics(createTestPrng(3), { topics: 5, documents: 96, length: 18 }) };
  /** Trains on hosts of a thread each; returns the hash of the model in parts, and the share of each tensor by host. */
  const train = (size: number) =>
    withCluster(Array<number>(size).fill(1), (hosts) =>
      Promise.all(
        hosts.map(async (host) => {
          const { world, arena } = host;
          const range = splitRange(96, size, world.rank);
          const data = placePart(arena, { ...known, isDated: false }, range);
          const request = createTrainRequest('lda', data, shared, runOptions);
          const { trained } = await lda.train({ ...createTestSession(host), world }, request);
          const shares = trained.tensors.flatMap(({ own, shape }) =>
            own ? [(own.last - own.first) / shape[0]!] : [],
          );
          return { hash: await hashModel(arena, trained, world), shares };
        }),
      ),
    );
  const { partBytes } = limits;
  Object.assign(limits, { partBytes: 1000 });
  try {
    const [[alone], both] = [await train(1), await train(2)];
    assert.is(both[0]!.hash, alone!.hash);
    assert.is(both[0]!.shares.length, 6);
    both[0]!.shares.forEach((share, i) => {
      assert.ok(share > 0.3 && share < 0.7, String(share));
      assert.ok(Math.abs(share + both[1]!.shares[i]! - 1) < 1e-9);
    });
  } finally {
    Object.assign(limits, { partBytes });
  }
});

/** Trains on hosts of a thread each, with a part each, or with all parts on one host. */
const trainParts = (
  known: TestCorpus,
  { hosts, parts, maxIter }: Readonly<Record<'hosts' | 'parts' | 'maxIter', number>>,
  options: ModelOptions,
) =>
  withCluster(Array<number>(hosts).fill(1), async (cluster) => {
    const fitted = await Promise.all(
      cluster.map(async (host) => {
        const { world, arena } = host;
        const range = splitRange(known.documents.length, hosts, world.rank);
        const data = placePart(arena, { ...known, isDated: false }, range);
        const asked = { maxIter, partitions: parts, audit: false };
        const request = createTrainRequest('lda', data, options, asked);
        const train = () => lda.train({ ...createTestSession(host), world }, request);
        const { result: outcome, sent } = await measureTraffic(host, train);
        return { host, outcome, sent };
      }),
    );
    const { outcome } = fitted[0]!;
    return { outcome, hash: hashClusterTensors(fitted), sent: fitted.map(({ sent }) => sent) };
  });

test('lda: blocks sent in chunks arrive intact, at about 2 bytes per count', async () => {
  // A block of a part has about 70,000 tokens: two ranges. Word 0 has counts that are too large for a code.
  const prng = createTestPrng(5);
  const [words, passes] = [4000, 4];
  const documents = Array.from({ length: 2100 }, () =>
    Array.from({ length: 300 }, (_, i) => (i < 30 ? 0 : prng.below(words))),
  );
  const train = (hosts: number) =>
    trainParts({ documents, words }, { hosts, parts: 3, maxIter: passes }, { 'n-components': 20 });
  const [alone, three] = [await train(1), await train(3)];
  assert.is(three.hash, alone.hash);
  // Three clocks prepare, one enters the window, and four measure and export. A pass has three strata, and measures its drift.
  assert.is(three.outcome.clocks, 4 + (3 + 1) * passes + 4);
  const tableBytes = 2 * words * (20 + 1);
  const countBytes = 2 * 4 * words;
  for (const sent of three.sent)
    assert.ok(sent < 1.05 * passes * tableBytes + countBytes, `${sent}`);
});

test('lda: distributed topic coherence matches that of a single host', async () => {
  const known = plantTopics(createTestPrng(3), { topics: 5, documents: 30, length: 18 });
  const train = (hosts: number) =>
    trainParts(known, { hosts, parts: 3, maxIter: 6 }, { 'n-components': 'auto' });
  const [alone, three] = [await train(1), await train(3)];
  assert.is(alone.outcome.optionSearch?.values.length, 2);
  assert.equal(three.outcome.optionSearch, alone.outcome.optionSearch);
});

test.run();
