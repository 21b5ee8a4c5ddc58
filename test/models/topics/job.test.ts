// Topics at the end of jobs: the table and the page of a training, perplexity of held-out documents
// by either estimator, coherence in an evaluation.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { limits } from '../../../src/base/limits.ts';
import { formatMessage } from '../../../src/base/message.ts';
import { evaluateJob } from '../../../src/jobs/predict/predict.ts';
import type { JobDone, JobEvent, TopicsJob } from '../../../src/jobs/job.ts';
import { createResultEvents, formatResult } from '../../../src/apps/cli/result.ts';
import { topicsJob } from '../../../src/jobs/apply/topics.ts';
import type { PageData } from '../../../src/models/topics/shared/page/types.ts';
import type { TopicPredictions } from '../../../src/models/core/predict/predictions.ts';
import { loadModel } from '../../../src/models/store/saved.ts';
import { lda } from '../../../src/models/topics/lda/model.ts';
import { withHost } from '../../helpers/hosts.ts';
import { placeCorpus } from '../../helpers/lda.ts';
import { createTestSession, trainOn } from '../../helpers/models.ts';
import { plantedDocuments } from '../../helpers/topics.ts';

const topics = 6;
const folder = mkdtempSync(join(tmpdir(), 'perpetuum-topics-'));
test.after(() => rmSync(folder, { recursive: true, force: true }));

/** Planted documents as libsvm counts: words from 1, and labels in turns. */
function writeDocuments(name: string, documents: number, seed: number, labels = 1): string {
  const rows = plantedDocuments(documents, topics, seed);
  const line = (row: (typeof rows)[0], d: number) =>
    [d % labels, ...row.map(([w, n]) => `${w + 1}:${n}`)].join(' ');
  const path = join(folder, name);
  writeFileSync(path, rows.map((row, d) => `${line(row, d)}\n`).join(''));
  return path;
}

const data = writeDocuments('train.svm', 300, 1);
const holdoutFile = writeDocuments('test.svm', 60, 2);
const options = { 'n-components': topics, 'doc-topic-prior': 0.1 };

test('train lda: outputs a topic table, a page and both perplexity estimates', async () => {
  const page = join(folder, 'new', 'topics.html');
  const out = join(folder, 'model');
  const train = (particles: number) =>
    trainOn('lda', {
      data,
      test: holdoutFile,
      maxIter: 200,
      out,
      options: { ...options, particles, ...(particles > 0 && { page }) },
    });
  const completed = await train(0);
  assert.not(existsSync(page));
  const done = await train(5);
  assert.is(done.topics?.page, page);
  assert.is(done.topics?.rows.length, topics);
  // A planted topic's words are five neighbours. Sampling may leave two topics in one.
  const planted = done.topics!.rows.filter(({ words }) => {
    const [one, other] = words.map((word) => Math.floor((Number(word.slice(5)) - 1) / 5));
    return one === other;
  });
  assert.ok(planted.length >= topics - 2, done.topics!.rows.map(({ words }) => words[1]).join());
  assert.match(readFileSync(page, 'utf8'), /^<!doctype html>[\s\S]*"documentCount":300,/);
  // Any of 30 words: 30. Given two topics of entropy 2 bits and a little noise: about 9.
  const both = [completed.metrics['perplexity']!, done.metrics['perplexity']!];
  for (const perplexity of both) assert.ok(perplexity > 7 && perplexity < 15, `${perplexity}`);
  // Left to right also scores the tokens that completion gets to see.
  assert.ok(both[1]! > both[0]!, both.join(' '));
  const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
  const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
  const scored = await evaluateJob(
    { command: 'evaluate', modelDirectory: out, data: [holdoutFile], threads: 1, input },
    hooks,
  );
  const { metrics } = scored as { metrics: Record<string, number> };
  assert.is(metrics['perplexity'], both[1], 'evaluate says what --test said');
  assert.ok(metrics['coherence']! > -1 && metrics['coherence']! < 1);
});

test('predict: loads only the words that it needs from a large model', async () => {
  const out = join(folder, 'large');
  await trainOn('lda', { data, maxIter: 20, out, options: { ...options, particles: 0 } });
  const { residentBytes } = limits;
  await withHost(1, async (host) => {
    const { arena } = host;
    const { trained: whole } = await loadModel(out, arena);
    Object.assign(limits, { residentBytes: 100 });
    const { trained: filed } = await loadModel(out, arena, () => true);
    assert.ok(filed.tensors.filter(({ files }) => files !== undefined).length >= 4);
    const documents = [[0, 1, 1, 2, 2], [7, 29, 8, 8], []];
    const asked = placeCorpus(arena, documents, { words: whole.facts['words'] as number });
    const predicted: unknown[] = [];
    for (const trained of [whole, filed]) {
      const found = await lda.predict(createTestSession(host), trained, asked, {
        probabilities: true,
      });
      predicted.push(documents.map((_, d) => (found as TopicPredictions).of(d)));
    }
    assert.equal(predicted[1], predicted[0]);
  }).finally(() => Object.assign(limits, { residentBytes }));
});

for (const model of ['lda', 'medlda']) {
  test(`topics, evaluate: a large ${model} model is read from disk in chunks`, async () => {
    const modelDirectory = join(folder, `${model}-in-files`);
    const labelled = writeDocuments('labelled.svm', 120, 3, 2);
    await trainOn(model, {
      data: labelled,
      maxIter: 12,
      out: modelDirectory,
      options: { 'n-components': topics },
    });
    const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
    const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
    const common = { modelDirectory, threads: 1, input, data: [labelled] };
    const ask = { by: 'lift', show: 99, words: 7, topic: undefined, coherence: true } as const;
    const page = { file: join(folder, 'in-files.html'), title: model };
    const say = async () => {
      const found = [
        await topicsJob({ command: 'topics', ask, page, ...common }, hooks),
        await evaluateJob({ command: 'evaluate', ...common }, hooks),
      ];
      return { found, page: readFileSync(page.file, 'utf8') };
    };
    const { residentBytes, saveBatchBytes } = limits;
    const whole = await say();
    try {
      // Parts of 5 entries.
      Object.assign(limits, { residentBytes: 0, saveBatchBytes: 20 });
      assert.equal(await say(), whole);
    } finally {
      Object.assign(limits, { residentBytes, saveBatchBytes });
    }
  });
}

test('topics: scores match the saved counts', async () => {
  const out = join(folder, 'shown');
  await trainOn('lda', { data, maxIter: 60, out, options: { ...options, particles: 0 } });
  const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
  const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
  const base = { command: 'topics', modelDirectory: out, threads: 1, input } as const;
  const ask = { by: 'relevance', show: 4, words: 6, topic: undefined } as const;
  const show = async (more: Partial<TopicsJob>) => {
    const done = await topicsJob({ ...base, data: [], ask, page: undefined, ...more }, hooks);
    assert.is(done.command, 'topics');
    return (done as Extract<JobDone, { command: 'topics' }>).listing;
  };
  const { rows, details } = await show({});
  assert.equal(
    rows.map(({ topic }) => topic),
    details.map(({ topic }) => topic),
  );
  assert.is(details.length, 4);
  const counts = await withHost(1, async ({ arena }) => {
    const { trained } = await loadModel(out, arena);
    return new Map(
      trained.tensors.map(({ name, shape, at }) => [
        name,
        [...arena.i32.subarray(at / 4, at / 4 + shape[0]!)],
      ]),
    );
  });
  const [starts, topicOf, count, totals] = ['starts', 'topics', 'counts']
    .map((name) => counts.get(`word_${name}`)!)
    .concat([counts.get('topic_totals')!]) as [number[], number[], number[], number[]];
  const tokens = totals.reduce((sum, n) => sum + n, 0);
  const V = starts.length - 1;
  for (const { topic, share, words, nearest } of details) {
    assert.is(share, totals[topic]! / tokens);
    assert.is(words.length, 6);
    for (const { word, weight, lift, relevance } of words) {
      const w = Number(word.slice(5)) - 1;
      const own = Array.from({ length: starts[w + 1]! - starts[w]! }, (_, i) => starts[w]! + i);
      const n = own.reduce((sum, i) => sum + (topicOf[i] === topic ? count[i]! : 0), 0);
      const all = own.reduce((sum, i) => sum + count[i]!, 0);
      const phi = (n + 0.01) / (totals[topic]! + V * 0.01);
      const near1 = (a: number, b: number) => assert.ok(Math.abs(a - b) < 1e-9 * Math.abs(b));
      near1(weight, phi);
      near1(lift, phi / (all / tokens));
      near1(relevance, 0.6 * Math.log(phi) + 0.4 * Math.log(lift));
    }
    const scores = words.map(({ relevance }) => relevance);
    assert.equal(
      scores,
      [...scores].sort((a, b) => b - a),
    );
    assert.is(nearest.length, 5);
    assert.not(nearest.some((other) => other.topic === topic));
    for (let i = 1; i < 5; i++) assert.ok(nearest[i]!.distance >= nearest[i - 1]!.distance);
  }
  // By weight and by lift: other words first, in the order of that score.
  for (const by of ['weight', 'lift'] as const) {
    for (const { words } of (await show({ ask: { ...ask, by } })).details) {
      const scores = words.map((word) => word[by]);
      assert.equal(
        scores,
        [...scores].sort((a, b) => b - a),
        by,
      );
    }
  }
  const page = join(folder, 'again.html');
  const one = await show({ ask: { ...ask, topic: 2 }, page: { file: page, title: 'Again' } });
  assert.equal([one.rows.length, one.details.length, one.details[0]?.topic], [0, 1, 2]);
  assert.match(readFileSync(page, 'utf8'), /<title>Again/);
  assert.match(one.details[0]!.documents[0]!.document, /^document \d+$/);
  for (const [more, said] of [
    [{ ask: { ...ask, topic: topics } }, /--topic must be from 0 to 5, got 6/],
    [{ data: [holdoutFile] }, /the 300 documents that the model was trained on, got 60/],
  ] as const) {
    try {
      await show(more);
      assert.unreachable();
    } catch (thrown) {
      assert.match((thrown as Error).message, said);
    }
  }
});

test('topics: per-topic and overall coherence match evaluate', async () => {
  const modelDirectory = join(folder, 'judged');
  await trainOn('lda', {
    data,
    maxIter: 40,
    out: modelDirectory,
    options: { 'n-components': 'auto' },
  });
  const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
  const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
  const common = { modelDirectory, threads: 1, input, data: [data] };
  const evaluated = await evaluateJob({ command: 'evaluate', ...common }, hooks);
  const ask = { by: 'relevance', show: 99, words: 5, topic: undefined, coherence: true } as const;
  const job = { command: 'topics', ask, page: undefined, ...common } as const;
  const done = await topicsJob(job, hooks);
  assert.ok(done.command === 'topics' && evaluated.command === 'evaluate');
  const { rows, coherence = NaN } = done.listing;
  const own = rows.flatMap((row) => row.coherence ?? []);
  const mean = own.reduce((sum, x) => sum + x, 0) / own.length;
  assert.ok(Math.abs(mean - coherence) < 1e-9, `${mean}, not ${coherence}`);
  assert.is(coherence, evaluated.metrics['coherence']);
  assert.match(
    formatResult(done, job),
    /share +coherence +words[^]*Mean coherence \(NPMI\): 0\.\d/,
  );
  const without = await topicsJob({ ...job, data: [] }, hooks).catch(
    (error: Error) => error.message,
  );
  assert.match(typeof without === 'string' ? without : '', /--coherence needs DATA/);
});

test('topics: prints document names and dates, as text and as JSON', async () => {
  const named = join(folder, 'named.csv');
  const rows = plantedDocuments(80, topics, 3).map((row, d) => {
    const text = row.flatMap(([w, n]) => new Array<string>(n).fill(`word${w}`)).join(' ');
    return `"${text}",speech ${d},${1900 + d}`;
  });
  writeFileSync(named, ['text,name,year', ...rows, ''].join('\n'));
  const out = join(folder, 'named');
  await trainOn('lda', { data: named, maxIter: 30, out, options });
  const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
  const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
  const ask = { by: 'weight', show: 3, words: 4, topic: undefined } as const;
  const base = { command: 'topics', modelDirectory: out, threads: 1, input } as const;
  const job = { ...base, data: [named], ask, page: undefined };
  const done = await topicsJob(job, hooks);
  const lines = formatResult(done, job).split('\n');
  assert.match(lines[0]!, /^ +share +1900 ─+ 1975 +words$/, lines.join('|'));
  assert.is(lines.length, 5);
  assert.match(lines[1]!, /^ +\d +\d+\.\d% +[▁-█ ]{16} +word\d+ word\d+ word\d+ word\d+$/);
  const [first, , , last] = createResultEvents(done) as [
    { overTime: number[]; documents: { document: string; share: number }[] },
    ...unknown[],
  ];
  assert.is(first.overTime.length, 16);
  assert.is(first.documents.length, 5);
  // The documents with most of the topic are those whose text is about it.
  for (const { document } of first.documents) assert.match(document, /^speech \d+$/);
  const rowCounts = { read: 80, used: 80, skipped: {} };
  assert.equal(last, { event: 'done', model: 'lda', years: [1900, 1975], rowCounts });
  const alone = { ...job, ask: { ...ask, topic: 1 } };
  const text = formatResult(await topicsJob(alone, hooks), alone);
  assert.match(text, /^topic 1, \d+\.?\d*% of all tokens\n +word +weight +lift +relevance\n/);
  assert.match(text, /\nnearest topics \(distance\): \d \(0\.\d+\), /);
  assert.match(text, /\nmost representative documents .*\n +\d+\.?\d*% {2}speech \d+\n/);
});

test('the topics page has document excerpts, also when training with a holdout', async () => {
  const texts = join(folder, 'texts.txt');
  const bodies = plantedDocuments(80, topics, 3).map((row, d) => {
    return `Text ${d}: ${row.flatMap(([w, n]) => new Array<string>(n).fill(`word${w}`)).join(' ')}`;
  });
  writeFileSync(texts, [...bodies, ''].join('\n'));
  const page = join(folder, 'texts.html');
  const shown = () => {
    const json = /id="data">(.*?)<\/script>/s.exec(readFileSync(page, 'utf8'))![1]!;
    const { documentCount, documents } = JSON.parse(json) as PageData;
    assert.is(documentCount, 80);
    for (const [name, , excerpt = ''] of documents) {
      const number = Number(name.replace('document ', '')) - 1;
      assert.ok(bodies[number]!.startsWith(excerpt.replace(/…$/, '')), name);
      assert.ok(excerpt.startsWith(`Text ${number}: word`), excerpt);
    }
    return documents.length;
  };
  const out = join(folder, 'texts');
  const holdout = { share: 0.2, asked: true };
  const done = await trainOn('lda', {
    data: texts,
    maxIter: 5,
    out,
    options: { ...options, page },
    holdout,
  });
  assert.is(done.topics?.quoted, shown());
  const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
  const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
  const ask = { by: 'weight', show: 3, words: 4, topic: undefined } as const;
  const base = { command: 'topics', modelDirectory: out, threads: 1, input, ask } as const;
  const again = { ...base, data: [texts], page: { file: page, title: 'Again' } };
  const text = formatResult(await topicsJob(again, hooks), again);
  assert.match(text, `in a browser; it contains excerpts of ${shown()} documents\n`);
  const without = { ...again, data: [] };
  assert.match(formatResult(await topicsJob(without, hooks), without), /in a browser\n$/);
});

test('train lda: an unwritable page causes a warning, and the model is still saved', async () => {
  const events: JobEvent[] = [];
  const out = join(folder, 'second');
  const done = await trainOn('lda', {
    data,
    maxIter: 2,
    out,
    options: { ...options, particles: 0, page: folder },
    onEvent: (event) => events.push(event),
  });
  assert.is(done.topics?.page, undefined);
  assert.ok(existsSync(join(out, 'model.json')));
  const warnings = events
    .filter((event) => event.kind === 'warning')
    .map(({ text }) => formatMessage(text));
  assert.ok(warnings.some((text) => text.startsWith(`--page ${folder} cannot be written`)));
});

test.run();
