// Text corpora: tokenization against a reference tokenizer, and word counts.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { formatMessage } from '../../src/base/message.ts';
import { loadPlainCorpus } from '../helpers/corpus.ts';
import { captureLoadError, put, withChunks } from '../helpers/loading.ts';
import { closeHosts, everyWay, host } from '../helpers/ways.ts';
import type { CorpusOptions } from '../../src/data/corpus/options.ts';

test.after(closeHosts);

const all: CorpusOptions = { format: 'text', stopWords: 'none', minDf: 1, minLength: 1 };

/** Words of a text by regular expressions. */
function tokenize(text: string, shortest = 1): string[] {
  const seen = text
    .normalize('NFC')
    .replaceAll(/<[a-z/!][^<>]*>|&[#a-z\d]{1,9};/gi, ' ')
    .replaceAll(/\u00ad|\ufe0f/g, '')
    .replaceAll('ﬁ', 'fi');
  const word = /[\p{L}\p{M}\p{N}]+(?:['’\-‐][\p{L}\p{M}\p{N}]+)*/u.source;
  const sign = /(?<![0-9])(?:\+\+|#(?![\p{L}\p{M}\p{N}]))/u.source;
  const found = seen.match(new RegExp(`${word}(?:${sign})?|😀|❤`, 'gu')) ?? [];
  const lower = (c: string) => String.fromCodePoint(c.toLowerCase().codePointAt(0) ?? 0);
  return found
    .map((word) => [...word.replaceAll('’', "'").replaceAll('‐', '-')].map(lower).join(''))
    .filter((word) => /[^0-9'-]/.test(word))
    .filter((word) => /[😀❤]/u.test(word) || [...word].length >= shortest)
    .filter((word) => Buffer.byteLength(word) <= 64);
}

/** Documents as `word word …`, words in the order of the vocabulary. */
function readable(got: Awaited<ReturnType<typeof loadPlainCorpus>>): string[] {
  return got.data.map(({ bag }) =>
    bag
      .flatMap((word, i) => {
        const name = got.vocabulary[word] ?? '?';
        return i % 2 === 0 ? Array.from({ length: bag[i + 1] ?? 0 }, () => name) : [];
      })
      .join(' '),
  );
}

const sorted = (words: readonly string[]) => [...words].sort().join(' ');

const alphabet = [
  'a',
  'B',
  'ç',
  'Œ',
  'ß',
  'я',
  'Ж',
  'Ω',
  'ქ',
  '𝒳',
  '𐐀',
  'é',
  '7',
  '0',
  'İ',
  'e\u0301',
  'ﬁ',
  '\u00ad',
];
const between = [
  ' ',
  ' ',
  ', ',
  "'",
  '’',
  '-',
  '--',
  '\t',
  '…',
  '‐',
  '\u00a0',
  '"',
  '. ',
  '',
  '😀',
  '❤\ufe0f',
  '++',
  '<br class="x">',
  '&#39;',
  ' < ',
  '# ',
  '+',
  "'s ",
];

function randomText(seed: number, lines: number): string {
  const prng = createPrng(seed);
  const pick = (list: readonly string[]) => list[prng.below(list.length)] ?? '';
  const word = () => Array.from({ length: 1 + prng.below(5) }, () => pick(alphabet)).join('');
  const line = () => Array.from({ length: prng.below(9) }, () => word() + pick(between)).join('');
  return Array.from({ length: lines }, () => line() + '\n').join('');
}

test('texts: tokenization matches a reference regular expression in any script', async () => {
  for (const seed of [1, 2, 3]) {
    const text = randomText(seed, 150);
    const got = await loadPlainCorpus(host(), [put(host(), text)], all);
    assert.equal(
      readable(got),
      text
        .split('\n')
        .slice(0, -1)
        .map((line) => sorted(tokenize(line))),
    );
  }
});

test('texts: the corpus does not depend on chunks, threads or compression', async () => {
  const text = randomText(4, 60);
  await everyWay(text, (at, path) => loadPlainCorpus(at, [path], { ...all, minDf: 2 }));
});

test('texts: tokenizes apostrophes, hyphens, digits, symbols, emoji and PDF artifacts', async () => {
  const text =
    "Don't — the ‘well-known’ rock-'n'-roll of 1984, R2D2 and 10-20; it’s -here-\n" +
    '<p class="text">C++ and C#,&nbsp;a+b</p> HTTP 404 👍👍🏽 ❤️ for the ﬁne of\u00adﬁce\n';
  const got = await loadPlainCorpus(host(), [put(host(), text)], { ...all, minLength: 2 });
  assert.equal(readable(got), [
    "and don't here it's of r2d2 rock roll the well-known",
    'and c# c++ fine for http office the ❤ 👍 👍',
  ]);
});

test('texts: stop words follow the detected or specified language', async () => {
  const texts = {
    german: 'Der Zug ist nicht an dem Gleis und die Suppe auch nicht',
    french: 'Le train est dans la gare et la soupe est sur une table',
    spanish: 'El tren está en la estación y la sopa no está en el plato',
    english: 'The train is at the station and the soup is not on the table',
  };
  const load = (text: string, stopWords?: string) =>
    loadPlainCorpus(host(), [put(host(), `${text}\n${text}\n`)], {
      ...(stopWords && { stopWords }),
    });
  for (const [language, text] of Object.entries(texts)) {
    const { vocabulary } = await load(text);
    assert.equal(vocabulary, (await load(text, language)).vocabulary, language);
    assert.ok(vocabulary.length <= 4, vocabulary.join());
  }
  assert.ok((await load(texts.german, 'english')).vocabulary.includes('nicht'));
});

test('texts: filters stop words and short, rare and frequent words', async () => {
  const text = 'The house of cards\nA house, a garden\nhouse and cards are my x\n';
  const load = async (options: CorpusOptions) => {
    const got = await loadPlainCorpus(host(), [put(host(), text)], { format: 'text', ...options });
    assert.equal(
      got.warnings.filter((warning) => /tokens/.test(warning)),
      [],
    );
    return got.vocabulary.join(' ');
  };
  assert.is(await load({}), 'cards house');
  assert.is(await load({ minDf: 1 }), 'cards garden house');
  assert.is(await load({ minDf: 1, minLength: 1 }), 'cards garden house x');
  assert.is(await load({ maxDf: 0.7 }), 'cards');
  assert.is(await load({ maxDf: 2 }), 'cards');
  assert.is(await load({ minDf: 0.9 }), 'house');
  assert.is(await load({ minDf: 1, minLength: 6 }), 'garden');
  const own = put(host(), 'house\nof\n');
  assert.is(await load({ stopWords: own, minDf: 1 }), 'and are cards garden my the');
});

test('texts: stop words and vocabularies are spelled as the texts are', async () => {
  const entries = ['Acme Ltd.', 'DON’T', 'café'.normalize('NFD'), 'ﬁne', 'acme', ' ΟΔΟΣ '];
  const text = put(host(), "Acme Ltd: don't pay, fine Café ΟΔΟΣ river\n");
  const load = async (options: CorpusOptions) =>
    (await loadPlainCorpus(host(), [text], { ...all, ...options })).vocabulary.join(' ');
  const lines = `# pay\n${entries.join('\r\n')}\n\nacme | river\n`;
  for (const stopWords of [
    entries,
    put(host(), lines),
    put(host(), Buffer.from(`\ufeff${lines}`, 'utf16le')),
  ])
    assert.is(await load({ stopWords }), 'pay river');
  assert.is(await load({ vocabulary: put(host(), 'River\n\nDon’t\nriver\n') }), "river don't");
  const counts = put(host(), 'Acme,river,acme_ltd\n1,2,1\n0,1,1\n');
  const got = await loadPlainCorpus(host(), [counts], { stopWords: ['ACME', 'river_bank'] });
  assert.equal(got.vocabulary, ['river', 'acme_ltd']);
});

test('texts: elided articles are dropped in French and Italian, as they were in training', async () => {
  const load = (text: string, options: CorpusOptions = {}) =>
    loadPlainCorpus(host(), [put(host(), `${text}\n`)], { format: 'text', minDf: 1, ...options });
  const french = "L’eau et le manque d'eau dans la ville, jusqu'à aujourd'hui, pour chaque eau";
  const like = await load(french);
  assert.equal([like.vocabulary, like.tokens], [["aujourd'hui", 'eau', 'manque', 'ville'], 6]);
  assert.is((await load("l'eau", { like })).tokens, 1);
  const italian = await load("Il colore dell'acqua e della terra non è per un'isola");
  assert.equal(italian.vocabulary, ['acqua', 'colore', 'isola', 'terra']);
  assert.equal((await load("d'Artagnan is here")).vocabulary, ["d'artagnan"]);
  const { textRules: _, ...released } = await load(french, { keepsRawWords: true });
  assert.ok(released.vocabulary.includes("l'eau"));
  const later = await load(french, { like: released, extend: true });
  assert.equal([later.vocabulary, later.data], [released.vocabulary, released.data]);
});

test('texts: an update keeps the filters of its model', async () => {
  const load = (text: string, options: CorpusOptions) =>
    loadPlainCorpus(host(), [put(host(), `${text}\n${text}\n`)], { format: 'text', ...options });
  const like = await load('acme river ox', { stopWords: ['acme'], minLength: 3 });
  const updated = await load('acme river ox bridge', { like, extend: true });
  assert.equal(updated.vocabulary, ['river', 'bridge']);
  const german = await load('Der Zug ist nicht an dem Gleis', {});
  const next = await load('der Zug', { like: german, extend: true });
  assert.equal(next.vocabulary, german.vocabulary);
});

test('texts: an empty line is an empty document, and the final newline is optional', async () => {
  const got = await loadPlainCorpus(host(), [put(host(), 'one two\n\n \nthree')], all);
  assert.equal(readable(got), ['one two', '', '', 'three']);
  assert.is(got.empty, 2);
  assert.equal(got.warnings, ['2 of 4 documents have no words; keeping them as empty documents']);
});

test('texts: in a folder, a byte order mark overrides the encoding', async () => {
  const folder = join(host().folder, 'pages');
  mkdirSync(folder);
  const texts: readonly (readonly [string, BufferEncoding])[] = [
    ['une crème brûlée très sucrée à la crème', 'latin1'],
    ['\ufeffune crème brûlée très sucrée à la crème'.normalize('NFD'), 'utf8'],
    ['\ufeffune crème brûlée très sucrée à la crème', 'utf16le'],
  ];
  texts.forEach(([text, encoding], i) => writeFileSync(join(folder, `${i}`), text, encoding));
  const refused = await captureLoadError(host(), () => loadPlainCorpus(host(), [folder], all));
  assert.match(refused.message, /0:1: this line is not valid UTF-8/);
  const named = { ...all, encoding: 'windows-1252' };
  const got = await loadPlainCorpus(host(), [folder], named);
  assert.is(new Set(readable(got)).size, 1);
  assert.ok(got.vocabulary.includes('brûlée'));
  writeFileSync(join(folder, '3'), '%PDF-1.7\n');
  const { message } = await captureLoadError(host(), () =>
    loadPlainCorpus(host(), [folder], named),
  );
  assert.match(message, /a PDF; extract its text/);
});

test('texts: a word has at most 64 bytes', async () => {
  const text = `${'x'.repeat(64)} ${'y'.repeat(65)} ${'é'.repeat(32)} ${'é'.repeat(33)} z\n`;
  const got = await loadPlainCorpus(host(), [put(host(), text)], all);
  assert.equal(readable(got), [sorted(tokenize(text))]);
});

const train = 'apples and pears\nred apples\nred pears, ripe pears\n';

test('texts: test documents use the training vocabulary', async () => {
  const known = await loadPlainCorpus(host(), [put(host(), train)], { format: 'text' });
  assert.equal(known.vocabulary, ['apples', 'pears', 'red']);
  const path = put(host(), 'Apples of the blue tree, red red\nnothing here\n');
  const got = await loadPlainCorpus(withChunks(host(), 7), [path], { format: 'text', like: known });
  assert.equal(
    got.data.map(({ bag }) => bag),
    [[0, 1, 2, 2], []],
  );
  assert.equal(got.warnings, [
    'dropped 2 out-of-vocabulary tokens',
    '1 of 2 documents have no words; keeping them as empty documents',
  ]);
  assert.equal([got.words, got.vocabulary], [3, known.vocabulary]);
});

test('texts: a vocabulary file is used exactly, including its stop words', async () => {
  const vocabulary = put(host(), 'the\npears\nnew_york\napples\n');
  const text = put(host(), 'The apples, the pears and a plum\n');
  const got = await loadPlainCorpus(host(), [text], { format: 'text', vocabulary });
  assert.equal(
    got.data.map(({ bag }) => bag),
    [[0, 2, 1, 1, 3, 1]],
  );
  assert.is(got.words, 4);
});

function folder(name: string, files: Readonly<Record<string, string | Uint8Array>>): string {
  const root = join(host().folder, name);
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(join(root, path, '..'), { recursive: true });
    put(host(), text, join(name, path));
  }
  return root;
}

test('texts: each file of a folder, or of several files, is a document', async () => {
  const root = folder('letters', {
    'b/2.txt': 'red\npears\n',
    'a.txt': 'red apples',
    'b/1.txt.gz': gzipSync('green pears'),
    '.hidden': 'nobody reads this',
    'b/empty': '',
    'b/photo.JPG': '\xff\xd8\xff',
  });
  for (const chunkBytes of [7, 1 << 20]) {
    const said: string[] = [];
    const onNote = ({ text }) => void said.push(formatMessage(text));
    const options = { minDf: 1, onNote };
    const got = await loadPlainCorpus(withChunks(host(), chunkBytes), [root], options);
    assert.equal(said, ['skipped files that are not text: b/photo.JPG']);
    assert.equal(got.names, ['a.txt', 'b/1.txt.gz', 'b/2.txt', 'b/empty']);
    assert.equal(readable(got), ['apples red', 'green pears', 'pears red', '']);
  }
  const files = ['b/2.txt', 'a.txt'].map((name) => join(root, name));
  const two = await loadPlainCorpus(host(), files, { format: 'text', minDf: 1 });
  assert.equal(readable(two), ['pears red', 'apples red']);
  const lines = await loadPlainCorpus(host(), files, {
    documents: 'lines',
    minDf: 1,
    format: 'text',
  });
  assert.equal(readable(lines), ['red', 'pears', 'apples red']);
});

const csv =
  'year,title,text,label\n1790,"Washington, first","Fellow ""citizens"" of, the Senate",x\n' +
  '1801-07,,citizens and senate,y\n,third,,x\n1801-07-16,Jefferson,"senate",y\n';

test('texts: documents load from a CSV column with dates, names and labels', async () => {
  const options = { minDf: 1 };
  await everyWay(csv, (at, path) => loadPlainCorpus(at, [path], options));
  const got = await loadPlainCorpus(host(), [put(host(), csv)], options);
  assert.is(got.format, 'csv');
  assert.equal(readable(got), ['citizens fellow senate', 'citizens senate', '', 'senate']);
  assert.equal(got.names, ['Washington, first', '', 'third', 'Jefferson']);
  assert.equal(
    got.data.map(({ label }) => label),
    ['x', 'y', 'x', 'y'],
  );
  assert.equal(got.dates, [1790, 1801.5, null, Math.fround(1801.5 + 15 / 372)]);
});

test('texts: CSV columns are selected by name or index, with any delimiter', async () => {
  const text = 'when\tspeech\tby\n1790\tthe senate\tW\n1791\ta senate\tJ\n';
  const options = { textColumn: 'speech', dateColumn: '0', nameColumn: 'by', minDf: 1 };
  const got = await loadPlainCorpus(host(), [put(host(), text)], options);
  assert.equal(
    [readable(got), got.names, got.dates],
    [
      ['senate', 'senate'],
      ['W', 'J'],
      [1790, 1791],
    ],
  );
});

test('texts: a column named label with too many values is left out, unless an option names it', async () => {
  const rows = Array.from({ length: 5000 }, (_, i) => `${i},the river and the boat\n`).join('');
  for (const chunk of [20_000, 1 << 20]) {
    const read = (options: CorpusOptions) => {
      const here = withChunks(host(), chunk);
      return loadPlainCorpus(here, [put(host(), `label,text\n${rows}`)], options);
    };
    const got = await read({});
    assert.equal([got.documents, got.classes], [5000, []]);
    assert.ok(got.data.every(({ label }) => label === null));
    assert.equal(got.warnings, [
      'column "label": dropped, because more than 4096 distinct values are too many for classes',
    ]);
    const { message } = await captureLoadError(host(), () => read({ label: 'label' }));
    assert.match(message, /at most 4096 classes are supported/);
  }
});

test('texts: a file of stop words is decoded like the data', async () => {
  const stopWords = put(host(), Buffer.from('und\nfür\n', 'latin1'));
  const load = (encoding?: string) =>
    loadPlainCorpus(host(), [put(host(), '\ufeffgrüße für köln\n')], {
      ...all,
      stopWords,
      encoding,
    });
  assert.match((await captureLoadError(host(), load)).message, /:2: this line is not valid UTF-8/);
  assert.equal((await load('windows-1252')).vocabulary.toSorted(), ['grüße', 'köln']);
});

test.run();
