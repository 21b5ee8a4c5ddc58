// Document excerpts are re-read from their source files, and are identical in every format.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadExcerpts } from '../../src/data/load-corpus.ts';
import { createExcerpt } from '../../src/data/corpus/excerpts.ts';
import { put, type TestHost } from '../helpers/loading.ts';
import { closeHosts, everyWay, host } from '../helpers/ways.ts';
import type { CorpusOptions } from '../../src/data/corpus/options.ts';

test.after(closeHosts);

const family = '👨‍👩‍👧‍👦';
const accented = 'e\u0323\u0302'; // ệ in three parts
const long = 'a sentence that goes on '.repeat(40);
const texts = [
  'She said "no", twice; </script><b>x</b> & more',
  'שלום עולם, and then left to right',
  '',
  family.repeat(300),
  `${accented.normalize('NFC').repeat(200)}!`,
  'x'.repeat(200),
  '我们在海边看见了很多鸟。',
  long,
  'the last one',
];
const expectedTexts = [
  ...texts.slice(0, 3),
  `${family.repeat(200)}…`,
  `${accented.normalize('NFC').repeat(200)}…`,
  ...texts.slice(5, 7),
  `${long.slice(0, 200).trimEnd()}…`,
  texts[8]!,
];
/** In another order, without one of them. */
const requested = [8, 3, 0, 1, 2, 4, 5, 7];

const read = async (at: TestHost, path: string, options: CorpusOptions = {}) =>
  Object.fromEntries(await loadExcerpts([path], options, requested, at));
const expected = Object.fromEntries(
  requested.map((document) => [document, expectedTexts[document]!]),
);

const quoted = (text: string) => `"${text.replaceAll('"', '""')}"`;
const table = (lines: readonly string[]) =>
  ['stars,text', ...lines.map((text) => `5,${quoted(text)}`), ''].join('\n');

test('excerpts of rows and lines do not depend on chunk size or compression', async () => {
  const forms: readonly (readonly [string, CorpusOptions])[] = [
    [table(texts), {}],
    [`${texts.join('\n')}\n`, { format: 'text' }],
  ];
  for (const [text, options] of forms) {
    assert.equal(await read(host(), put(host(), text), options), expected);
    await everyWay(text, (at, path) => read(at, path, options));
  }
});

test('excerpts are the same for files that need conversion', async () => {
  // An empty line is no row of a table, and one in quotes is a blank.
  const broken = table(texts.with(0, `She said\n\n"no"`)).replace('\n5', '\n\n5');
  const { 0: first, ...others } = await read(host(), put(host(), broken));
  assert.is(first, 'She said "no"');
  const { 0: _, ...same } = expected;
  assert.equal(others, same);
  const utf16 = Buffer.from(`\ufeff${table(texts)}`, 'utf16le');
  assert.equal(await read(host(), put(host(), utf16)), expected);
  const records = texts.map((text) => JSON.stringify({ stars: 5, text })).join('\n');
  assert.equal(await read(host(), put(host(), records)), expected);
});

test('excerpts are read from folders and multiple files, but not from count files', async () => {
  const folder = join(put(host(), ''), '..', 'folder');
  mkdirSync(folder);
  const paths = texts.map((text, i) => {
    const path = join(folder, `${i}.txt`);
    writeFileSync(path, text);
    return path;
  });
  assert.equal(await read(host(), folder), expected);
  const parts = [texts.slice(0, 4), texts.slice(4)].map((part) => put(host(), table(part)));
  assert.equal(Object.fromEntries(await loadExcerpts(parts, {}, requested, host())), expected);
  assert.is((await loadExcerpts(paths.slice(0, 2), {}, [1], host())).get(1), texts[1]);
  const bags = put(host(), '0 1:2 5:1\n1 2:3\n');
  assert.is((await loadExcerpts([bags], {}, [0], host())).size, 0);
});

test('excerpts drop a truncated multi-byte character', () => {
  assert.is(createExcerpt('one two thr\ufffd', false), 'one two thr…');
  assert.is(createExcerpt(' one \n\t two ', true), 'one two');
});

test.run();
