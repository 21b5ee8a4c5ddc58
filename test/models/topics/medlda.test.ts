// medlda trained in the test's own process: classes are told apart, printed values are the formula at the saved
// model, and the same seed makes the same model on any threads.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Corpus } from '../../../src/engine/dataset/dataset.ts';
import type { Metrics, ModelOptions } from '../../../src/models/core/options/options.ts';
import { medlda } from '../../../src/models/topics/medlda/model.ts';
import type { TrainRequest } from '../../../src/models/core/model.ts';
import type { Host } from '../../../src/engine/supervisor/host.ts';
import { withHost } from '../../helpers/hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { placeClasses, plantClasses } from '../../helpers/medlda.ts';
import {
  hashTensors,
  createTrainRequest,
  createTestSession,
  readTensor,
} from '../../helpers/models.ts';
import { logGamma } from '../../oracle/lda.ts';

type Known = ReturnType<typeof plantClasses>;
const classes = 3;
const sizes = { classes, documents: 150, length: 12 };
const rise = (a: number, n: number) => logGamma(a + n) - logGamma(a);

async function fit(
  host: Host,
  known: Known,
  options: ModelOptions,
  ask: Partial<TrainRequest<Corpus>> = {},
) {
  const progress: Metrics[] = [];
  const session = {
    ...createTestSession(host),
    onEvent(event: { kind: string; values?: Metrics }) {
      if (event.kind === 'progress') progress.push(event.values ?? {});
    },
  };
  const data = placeClasses(host.arena, known, classes);
  const outcome = await medlda.train(session, createTrainRequest('medlda', data, options, ask));
  const weights = readTensor(host, outcome, 'class_weights');
  const arrays = new Map(
    outcome.trained.tensors.map(({ name, shape, at }) => [
      name,
      host.arena.i32.slice(at / 4, at / 4 + shape[0]!),
    ]),
  );
  return { outcome, weights, arrays, hash: hashTensors(host, outcome), progress, session };
}
type Fitted = Awaited<ReturnType<typeof fit>>;

/** The formula of the model's header at the saved model; the sums of the counts are checked. */
function computeObjective(
  { outcome, arrays, weights }: Fitted,
  known: Known,
  [cost, margin]: number[],
) {
  const { alpha, beta } = outcome.trained.facts as { alpha: number[]; beta: number };
  const get = (name: string) => arrays.get(name)!;
  const { documents, words, targets } = known;
  const topics = alpha.length;
  const byDocument = alpha.map(() => 0);
  const byWord = alpha.map(() => 0);
  let sum = 0;
  documents.forEach((tokens, d) => {
    const scores = new Array<number>(classes).fill(0);
    let left = tokens.length;
    for (let i = get('doc_starts')[d]!; i < get('doc_starts')[d + 1]!; i++) {
      const [k, n] = [get('doc_topics')[i]!, get('doc_counts')[i]!];
      left -= n;
      byDocument[k]! += n;
      sum += rise(alpha[k]!, n);
      scores.forEach((_, t) => (scores[t]! += (weights[t * topics + k]! * n) / tokens.length));
    }
    assert.is(left, 0, 'Σ_k n_dk = N_d');
    sum -= rise(alpha[0]! * topics, tokens.length);
    if (targets[d]! < 0) return;
    scores.forEach((score, t) => {
      sum -= 2 * cost! * Math.max(0, margin! - (t === targets[d] ? score : -score));
    });
  });
  const counts = new Array<number>(words).fill(0);
  for (const word of documents.flat()) counts[word]! += 1;
  for (let w = 0; w < words; w++) {
    for (let i = get('word_starts')[w]!; i < get('word_starts')[w + 1]!; i++) {
      const [k, n] = [get('word_topics')[i]!, get('word_counts')[i]!];
      counts[w]! -= n;
      byWord[k]! += n;
      sum += rise(beta, n);
    }
  }
  assert.ok(
    counts.every((left) => left === 0),
    'Σ_k n_kw = N_w',
  );
  const { samples } = outcome.trained.facts as { samples: number };
  for (let w = 0; w < words; w++) {
    const [from, to] = [0, 1].map((next) => get('mean_starts')[w + next]);
    const all = get('mean_counts').slice(from, to);
    const want = samples * documents.flat().filter((word) => word === w).length;
    assert.is(
      all.reduce((total, n) => total + n, 0),
      want,
      'Σ_k of the summed n_kw',
    );
  }
  const means = byWord.map((_, k) =>
    get('mean_counts').reduce((all, n, i) => (get('mean_topics')[i] === k ? all + n : all), 0),
  );
  assert.equal(means, [...get('mean_totals')], 'Σ_w of the summed n_kw');
  const totals = [...get('topic_totals')];
  assert.equal(byDocument, totals, 'Σ_d n_dk = n_k');
  assert.equal(byWord, totals, 'Σ_w n_kw = n_k');
  for (const n of totals) sum -= rise(words * beta, n);
  for (const weight of weights) sum -= weight ** 2 / 2;
  return sum / documents.flat().length;
}

test('medlda: the reported objective matches the saved model, and no count is lost', async () => {
  await withHost(2, async (host) => {
    for (const [topics, partitions, cost, margin] of [
      [2, 1, 1.6, 64],
      [9, 8, 0.5, 3],
      [40, 3, 2, 10],
    ] as const) {
      const known = plantClasses(createTestPrng(topics), sizes);
      const options = { 'n-components': topics, cost, margin, samples: 2 };
      const fitted = await fit(host, known, options, { maxIter: 6, partitions });
      const want = computeObjective(fitted, known, [cost, margin]);
      const { objective } = fitted.outcome;
      const label = `K=${topics}: ${objective} ${want}`;
      assert.ok(Math.abs(objective - want) < 1e-5 * Math.abs(want), label);
      assert.is(fitted.progress.length, 6);
      const drift = fitted.progress.map((values) => values['drift']!);
      if (partitions === 1) assert.ok(drift.every((value) => value === 0));
      else assert.ok(drift.every((value) => value > 0 && value <= 2));
    }
  });
});

test('medlda: classifies unseen documents with planted classes', async () => {
  await withHost(2, async (host) => {
    const known = plantClasses(createTestPrng(21), { ...sizes, documents: 400 });
    const held = plantClasses(createTestPrng(22), sizes);
    const test = placeClasses(host.arena, held, classes);
    const fitted = await fit(host, known, { 'n-components': 6, 'doc-topic-prior': 0.5 }, { test });
    const { metrics, trained } = fitted.outcome;
    // A document has some three words of its class' topic, and 1 of 20 has none.
    assert.ok(metrics['trainAccuracy']! > 0.9, `train ${metrics['trainAccuracy']}`);
    assert.ok(metrics['accuracy']! > 0.85, `test ${metrics['accuracy']}`);
    const scored = await medlda.evaluate(fitted.session, trained, test);
    assert.is(scored['accuracy'], metrics['accuracy']);
    assert.ok(scored['perplexity']! < held.words);
    const ask = { probabilities: false };
    const predictions = await medlda.predict(fitted.session, trained, test, ask);
    if (predictions.kind !== 'classes') return assert.unreachable('it predicts classes');
    const { best, classes: names } = predictions;
    const right = best.filter((t, d) => names[t] === `class${held.targets[d]}`).length;
    assert.is(right / held.targets.length, metrics['accuracy']);
  });
});

test('medlda: unpredictable labels do not leak into the accuracy', async () => {
  await withHost(2, async (host) => {
    const prng = createTestPrng(27);
    const planted = plantClasses(createTestPrng(28), { ...sizes, documents: 300 });
    const known = { ...planted, targets: planted.targets.map(() => prng.below(classes)) };
    const { outcome, session } = await fit(host, known, { 'n-components': 20 });
    const { trainAccuracy = 1 } = outcome.metrics;
    assert.ok(trainAccuracy < 0.7, `train ${trainAccuracy}`);
    const again = placeClasses(host.arena, known, classes);
    const { accuracy } = await medlda.evaluate(session, outcome.trained, again);
    assert.is(accuracy, trainAccuracy, 'the same documents in a later file');
  });
});

test('medlda: also uses unlabeled documents', async () => {
  await withHost(2, async (host) => {
    const planted = plantClasses(createTestPrng(23), { ...sizes, documents: 400 });
    const targets = planted.targets.map((target, d) => (d % 3 === 0 ? -1 : target));
    const test = placeClasses(host.arena, plantClasses(createTestPrng(24), sizes), classes);
    const fitted = await fit(
      host,
      { ...planted, targets },
      { 'n-components': 6, 'doc-topic-prior': 0.5 },
      { test },
    );
    assert.ok(fitted.outcome.metrics['accuracy']! > 0.8);
    computeObjective(fitted, { ...planted, targets }, [1.6, 64]);
  });
});

test('medlda: a seed gives bit-identical results on 1, 2 and 3 threads', async () => {
  const known = plantClasses(createTestPrng(25), sizes);
  const hashes = new Set<string>();
  for (const threads of [1, 2, 3, 2]) {
    await withHost(threads, async (host) => {
      hashes.add((await fit(host, known, { 'n-components': 5 }, { maxIter: 5 })).hash);
    });
  }
  assert.is(hashes.size, 1);
  await withHost(2, async (host) => {
    hashes.add(
      (await fit(host, known, { 'n-components': 5 }, { maxIter: 5, randomState: 2 })).hash,
    );
    hashes.add((await fit(host, known, { 'n-components': 5 }, { maxIter: 5, partitions: 3 })).hash);
  });
  assert.is(hashes.size, 3);
});

test('medlda: rejects an empty corpus, and fewer than two classes', async () => {
  await withHost(1, async (host) => {
    const known = plantClasses(createTestPrng(26), sizes);
    const data = placeClasses(host.arena, known, classes);
    const session = createTestSession(host);
    for (const [corpus, text] of [
      [{ ...data, classes: [] }, /no labels/],
      [{ ...data, classes: ['a'] }, /one class/],
      [{ ...data, tokens: 0 }, /words/],
    ] as const) {
      try {
        await medlda.train(session, createTrainRequest('medlda', corpus, {}));
        assert.unreachable();
      } catch (thrown) {
        assert.is((thrown as { code?: string }).code, 'ERR_DATA');
        assert.match(String(thrown), text);
      }
    }
  });
});

test.run();
