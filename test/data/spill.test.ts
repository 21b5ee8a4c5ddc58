// Corpora that spill to disk match those in memory in
// every format, and use bounded memory.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../src/base/limits.ts';
import { createPrng } from '../../src/base/prng.ts';
import {
  comparable,
  loadPlainCorpus,
  loadSpilledCorpus,
  type PlainCorpus,
} from '../helpers/corpus.ts';
import {
  captureLoadError,
  gzipMembers,
  put,
  withChunks,
  type TestHost,
} from '../helpers/loading.ts';
import { closeHosts, everyWay, host } from '../helpers/ways.ts';
import { longTest, some } from '../helpers/long.ts';
import type { CorpusOptions } from '../../src/data/corpus/options.ts';

test.after(closeHosts);

/** Holds that documents in a file are those in memory, in every way of reading. */
async function sameEveryWay(text: string, options: CorpusOptions = {}) {
  const wanted = await loadPlainCorpus(host(), [put(host(), text)], options);
  let got: PlainCorpus | undefined;
  await everyWay(text, async (at: TestHost, path: string) => {
    return (got = await loadSpilledCorpus(at, [path], options));
  });
  assert.ok(got);
  assert.equal(comparable(got), comparable(wanted));
  return got;
}

function randomLines(seed: number, documents: number, head: (d: number, pairs: number) => string) {
  const prng = createPrng(seed);
  return Array.from({ length: documents }, (_, d) => {
    const words = [...new Set(Array.from({ length: prng.below(7) }, () => prng.below(40)))];
    const pairs = words.map((word) => `${word}:${1 + prng.below(9)}`).join(' ');
    return `${head(d, words.length)}${pairs}\n`;
  }).join('');
}

const counts: readonly (readonly [name: string, text: string])[] = [
  ['libsvm', randomLines(1, 90, () => '')],
  ['libsvm with labels', randomLines(2, 90, (d) => `${'201'[d % 3]} `)],
  ['lda-c', randomLines(3, 90, (_, pairs) => `${pairs} `)],
];

for (const [name, text] of counts) {
  test(`spill: documents on disk match those in memory (${name})`, async () => {
    await sameEveryWay(text);
  });
}

/** Documents as entries, `gaps` empty ones between them; the words of some in any order. */
function toEntries(text: string, gaps: (d: number) => number) {
  let document = 0;
  const entries = text.split('\n').flatMap((line, d) => {
    document += 1 + gaps(d);
    return (line.match(/\d+:\d+/g) ?? []).map((pair) => {
      const [w = '', n = ''] = pair.split(':');
      return `${document} ${Number(w) + 1} ${n}\n`;
    });
  });
  return { documents: document + 3, entries };
}

const bow = (text: string, gaps: (d: number) => number = () => 0) => {
  const { documents, entries } = toEntries(text, gaps);
  return `${documents}\n40\n${entries.length}\n${entries.join('')}`;
};

longTest('spill: documents may span chunks or be empty', async () => {
  await sameEveryWay(bow(counts[0]![1]));
  const prng = createPrng(8);
  await sameEveryWay(bow(counts[1]![1], () => prng.below(4)));
  const long = `${'1:1 2:2 39:1 '.repeat(60)}\n3:1\n\n${'5:1 '.repeat(200)}\n${'7:1 '.repeat(30)}\n`;
  await sameEveryWay(bow(long));
  await sameEveryWay(`%%MatrixMarket matrix coordinate pattern general\n9 3 2\n4 1\n4 3\n`);
});

longTest('spill: long runs of empty documents are split into bounded blocks', async () => {
  const many = 300_000;
  const text = `${2 * many}\n3\n3\n1 1 1\n${many} 2 5\n${many} 3 1\n`;
  const got = await loadSpilledCorpus(host(), [put(host(), text)]);
  assert.equal([got.documents, got.empty], [2 * many, 2 * many - 2]);
  assert.ok(got.blockRows.every((documents) => documents <= 1 << 17));
  assert.equal(
    [got.data[0], got.data[many - 1]].map((d) => d?.bag),
    [
      [0, 1],
      [1, 5, 2, 1],
    ],
  );
  const small = await loadSpilledCorpus(withChunks(host(), 7), [put(host(), text)]);
  assert.equal(comparable(small), comparable(got));
});

test('spill: out-of-order entries are rejected at the first offending line', async () => {
  const refused = async (text: string, words: RegExp) => {
    for (const chunkBytes of some([7, 12, 20, 1 << 20], 2)) {
      for (const content of [text, gzipMembers(text, 2)]) {
        const at = withChunks(host(), chunkBytes);
        const load = () => loadSpilledCorpus(at, [put(host(), content, 'bad')]);
        const { code, message } = await captureLoadError(host(), load);
        assert.is(code, 'ERR_DATA', message);
        assert.match(message, words);
      }
    }
  };
  const order =
    /^bad:6:2: document numbers must ascend when the data is kept on disk; the previous one is 3: sort/;
  await refused('4\n4\n3\n1 1 1\n3 1 1\n 2 1 1\n', order);
  await refused('4\n4\n4\n1 1 1\n3 1 1\n 2 1 1\n4 9 1\n', order);
  await refused('4\n4\n5\n1 1 1\n3 1 1\n\n4 1 -1\n2 1 1\n3 1 1\n', /^bad:7:5: a count must be/);
  await refused('4\n4\n3\n1 1 1\n3 1 1\n4 1 1\n2 1 1\n', /^bad:7:1: .* declares 3 entries/);
  await refused('4\n4\n5\n1 1 1\n3 1 1\n4 1 1\n', /^bad:7:1: .* declares 5 entries/);
});

test('spill: entries: a document with too many entries is refused', async () => {
  const most = limits.documentEntriesMax;
  const text = (n: number) => `2\n1\n${n + 1}\n${'1 1 1\n'.repeat(n)}2 1 1\n`;
  const got = await loadSpilledCorpus(host(), [put(host(), text(most))]);
  assert.equal(
    got.data.map(({ bag }) => bag),
    [
      [0, most],
      [0, 1],
    ],
  );
  const load = () => loadSpilledCorpus(host(), [put(host(), text(most + 1), 'long')]);
  const { code, message } = await captureLoadError(host(), load);
  assert.is(code, 'ERR_LIMIT');
  assert.match(message, /^long: a document .* at most 2097152 entries; .* document 1 has 2097153$/);
});

const vocabulary = () =>
  put(host(), Array.from({ length: 41 }, (_, w) => `${w % 5 === 0 ? 'stop' : 'w'}${w}\n`).join(''));
const stopWords = () =>
  put(host(), [0, 5, 10, 15, 20, 25, 30, 35, 40].map((w) => `stop${w}\n`).join(''));

test('spill: counts are filtered by stop words and the training vocabulary', async () => {
  const text = randomLines(4, 60, (d) => `${d % 3} `);
  await sameEveryWay(text, { vocabulary: vocabulary(), stopWords: stopWords() });
  const words = put(
    host(),
    Array.from({ length: 40 }, (_, w) => `${w % 5 ? 'w' : 'stop'}${w}\n`).join(''),
  );
  await sameEveryWay(bow(text), { vocabulary: words, stopWords: stopWords() });
  await sameEveryWay(bow(text), { like: { words: 9, vocabulary: [], base: 1, classes: [] } });
  const like = { words: 20, vocabulary: [], base: 0, classes: ['1', '2'] };
  const got = await sameEveryWay(text, { like });
  assert.match(got.warnings.join(), /labels not in the training set: 0.*out-of-vocabulary tokens/);
});

const word = (prng: ReturnType<typeof createPrng>) => `word${prng.below(30)}`;

test('spill: rare and frequent words are filtered from text', async () => {
  const prng = createPrng(5);
  const line = () => Array.from({ length: prng.below(9) }, () => word(prng)).join(' ');
  const text = Array.from({ length: 80 }, () => `${line()} always\n`).join('');
  const got = await sameEveryWay(text, { format: 'text', minDf: 3, maxDf: 0.5 });
  assert.not(got.vocabulary.includes('always'));
  assert.ok(got.words > 10);
});

test('spill: CSV labels are kept, but names and dates are dropped', async () => {
  const prng = createPrng(6);
  const line = (d: number) => `${1790 + d},name ${d},${word(prng)} ${word(prng)},${'xy'[d % 2]}\n`;
  const lines = Array.from({ length: 50 }, (_, d) => line(d)).join('');
  const got = await sameEveryWay(`year,name,text,label\n${lines}`);
  assert.equal([got.names, got.dates, got.classes], [[], undefined, ['x', 'y']]);
  assert.ok(got.warnings.includes('names and dates are dropped for documents kept on disk'));
});

test('spill: each file is a document', async () => {
  const folder = join(host().folder, 'documents');
  mkdirSync(folder);
  for (let d = 0; d < 40; d++) put(host(), d === 7 ? '' : `w${d % 5} w${d % 3}`, `documents/${d}`);
  const wanted = await loadPlainCorpus(host(), [folder]);
  for (const chunkBytes of some([7, 64, 1 << 20], 2)) {
    for (const threads of [1, 4]) {
      const at = { ...host(threads), pool: { ...host(threads).pool, chunkBytes } };
      const got = await loadSpilledCorpus(at, [folder]);
      assert.equal(comparable(got), comparable(wanted));
      assert.ok(got.warnings.includes('names are dropped for documents kept on disk'));
    }
  }
});

test.run();
