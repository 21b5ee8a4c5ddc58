// Bag-of-words files load identically when their size header is missing or zero.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { comparable, loadPlainCorpus, loadSpilledCorpus } from '../helpers/corpus.ts';
import { captureLoadError, put } from '../helpers/loading.ts';
import { closeHosts, everyWay, host } from '../helpers/ways.ts';
import type { CorpusOptions } from '../../src/data/corpus/options.ts';

test.after(closeHosts);

const DOCUMENTS = 40;
const WORDS = 30;

/** Entries `document word count` from 1; the last document and word occur. */
const entries = (() => {
  const prng = createPrng(5);
  const all = Array.from({ length: DOCUMENTS }, (_, d) => {
    const words = Array.from({ length: WORDS }, (_, w) => w).filter(() => prng.below(6) === 0);
    return (d === DOCUMENTS - 1 ? [WORDS - 1] : words).map((w) => [
      d + 1,
      w + 1,
      1 + prng.below(5),
    ]);
  });
  return all.flat();
})();

const text = (rows: readonly (readonly number[])[], separator = ' ') =>
  rows.map((row) => row.join(separator) + '\n').join('');
const sized = `${DOCUMENTS}\n${WORDS}\n${entries.length}\n${text(entries)}`;

async function load(content: string, options: CorpusOptions = {}) {
  const { warnings: _, ...got } = comparable(
    await loadPlainCorpus(host(), [put(host(), content)], options),
  );
  return got;
}

const forms = [
  ['without sizes', text(entries)],
  ['with sizes of 0', `0\n0\n0\n${text(entries)}`],
  ['with the sizes on one line', `${DOCUMENTS} ${WORDS} ${entries.length}\n${text(entries)}`],
  ['with commas and a header', `docId,wordId,count\n${text(entries, ',')}`],
  ['with counts of 0', `${text(entries)}1 ${WORDS} 0\n`],
  ['with 0-based document numbers', text(entries.map(([d = 0, w = 0, n = 0]) => [d - 1, w, n]))],
] as const;

for (const [name, content] of forms) {
  test(`entries ${name} load as the same corpus`, async () => {
    const wanted = await load(sized);
    assert.equal([wanted.documents, wanted.words], [DOCUMENTS, WORDS]);
    assert.equal(await load(content), wanted);
    await everyWay(content, (at, path) => loadPlainCorpus(at, [path]));
    if (name === 'with counts of 0') return;
    const spilled = comparable(await loadSpilledCorpus(host(), [put(host(), content)]));
    assert.equal(spilled.data, wanted.data);
  });
}

test('entries: words may be numbered from 0, also in documents to be scored', async () => {
  const content = text(entries.map(([d = 0, w = 0, n = 0]) => [d, w - 1, n]));
  const wanted = await load(sized);
  const got = await load(content);
  assert.equal(got, { ...wanted, base: 0 });
  const few = await load('1 3 2\n2 5 1\n', { like: got });
  assert.equal(
    few.data.map(({ bag }) => bag),
    [
      [3, 2],
      [5, 1],
    ],
  );
  const sameFromOne = await load('1 3 2\n2 5 1\n', { like: wanted });
  assert.equal(sameFromOne.data[0]?.bag, [2, 2]);
});

test('entries: document numbers with large gaps are refused before memory is filled', async () => {
  const path = put(host(), '1 1 1\n900000000 2 1\n', 'gaps');
  const { code, message } = await captureLoadError(host(), () => loadPlainCorpus(host(), [path]));
  assert.match(
    `${code} ${message}`,
    /^ERR_DATA gaps: documents must be numbered from 1.*900000000/,
  );
});

test('entries: a vocabulary may contain unused words', async () => {
  const vocabulary = put(host(), ['a', 'b', 'c', 'd'].join('\n'));
  const got = await load('1 1 2\n2 3 1\n', { vocabulary });
  assert.equal([got.words, got.vocabulary], [4, ['a', 'b', 'c', 'd']]);
  const path = put(host(), '1 1 2\n2 5 1\n', 'much');
  const { message } = await captureLoadError(host(), () =>
    loadPlainCorpus(host(), [path], { vocabulary }),
  );
  assert.match(message, /the vocabulary must have the 5 words .*; found 4/);
});

test.run();
