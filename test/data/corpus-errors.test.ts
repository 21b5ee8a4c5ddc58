// Errors in a corpus are reported with file, line, column, rule and text, on one host and on several.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadPlainCorpus } from '../helpers/corpus.ts';
import { captureLoadError, gzipMembers, put, withChunks } from '../helpers/loading.ts';
import { closeShares, getTestHost, reasons } from '../helpers/shares.ts';
import { fakeWorlds, onAll } from '../helpers/worlds.ts';
import { some } from '../helpers/long.ts';
import type { CorpusOptions } from '../../src/data/corpus/options.ts';

test.after(closeShares);

type Case = readonly [
  name: string,
  text: string,
  place: string,
  words: string,
  found: string,
  options?: CorpusOptions,
];

const libsvm = { format: 'libsvm' } as const;
const ldac = { format: 'lda-c' } as const;
const bow = { format: 'bow' } as const;
const MTX = '%%MatrixMarket matrix coordinate integer general\n';
const csv = 'year,text\n';
// Columns that no option names may have cells that are no dates or labels.
const dated = { dateColumn: 'year' } as const;
const labelled = { label: 'label' } as const;

const cases: readonly Case[] = [
  ['a count is negative', '1:1 2:-3\n', '1:7', 'a positive integer', '"-3"', libsvm],
  [
    'a count is fractional',
    '1:1\n2:1.5\n',
    '2:3',
    'weights such as tf-idf are not counts',
    '"1.5"',
    libsvm,
  ],
  ['a count is not a number', '1:1\n2:x\n', '2:3', 'a positive integer', '"x"', libsvm],
  ['a count is too large', '1:16777217\n', '1:3', 'at most 16777216', '"16777217"', libsvm],
  ['a word index is not a number', '1:1 dog:2\n', '1:5', 'index:value expected', '"dog:2"', libsvm],
  ['a word has no colon', '1:1 2 3:1\n', '1:5', 'the colon is missing', '"2"', libsvm],
  ['lda-c: too few pairs', '2 0:1 1:1\n3 0:1 1:2\n', '2:1', 'the pairs here are 2', '"3"', ldac],
  ['lda-c: missing pair count', '0:1 1:1\n', '1:1', 'M word:count', '"0:1"', ldac],
  ['bow: no sizes', '3\n4\nx\n', '3:1', 'begins with D, W and NNZ', '"x"', bow],
  ['bow: sizes are missing', '3\n4\n', '3:1', 'begins with D, W and NNZ', 'the end', bow],
  ['bow: no documents', '0\n4\n0\n', '1:1', 'documents D is an integer from 1', '"0"', bow],
  ['bow: fewer entries', '2\n4\n3\n1 1 1\n2 1 1\n', '6:1', 'declares 3 entries', 'the end', bow],
  ['bow: more entries', '2\n4\n1\n1 1 1\n2 1 1\n', '5:1', 'declares 1 entries', '"2"', bow],
  [
    'bow: a word index is out of range',
    '2\n4\n1\n1 5 1\n',
    '4:3',
    'the word must be between 1',
    '"5"',
    bow,
  ],
  ['bow: document 0', '2\n4\n1\n0 1 1\n', '4:1', 'the document must be between 1', '"0"', bow],
  [
    'bow: a fractional word index without a size header',
    '1 1 1\n2 1.5 2\n',
    '2:3',
    'must be integers',
    '"1.5"',
    bow,
  ],
  ['bow: a count is fractional', '2\n4\n1\n1 1 .5\n', '4:5', 'a positive integer', '".5"', bow],
  ['mtx: a count is negative', `${MTX}1 2 1\n1 1 -1\n`, '3:5', 'a positive integer', '"-1"'],
  ['csv: too few fields', `${csv}1790,a\n1791\n`, '3:5', '2 fields expected', 'the end'],
  ['csv: too many fields', `${csv}1790,a\n1791,b,c\n`, '3:7', 'there are more', '","'],
  ['csv: an open quote', `${csv}1790,"a\n`, '2:6', 'is not closed', '"\\"a"'],
  [
    'csv: an invalid date',
    `${csv}1790,a\nlong ago,b\n`,
    '3:1',
    'a date must be a year',
    '"long ago"',
    dated,
  ],
  ['csv: month 13', `${csv}1790,a\n1790-13-01,b\n`, '3:1', 'YYYY-MM-DD', '"1790-13-01"', dated],
  ['csv: no label', 'label,text\n1,a\n,b\n', '3:1', 'the value is missing', '","', labelled],
];

for (const [name, text, place, words, found, options = {}] of cases) {
  test(`corpus: ${name}: refused at ${place}`, async () => {
    for (const chunkBytes of some([7, 64, 1 << 20], 2)) {
      for (const content of some([text, gzipMembers(text, 2)], 1)) {
        const path = put(getTestHost(), content, 'bad.data');
        const small = withChunks(getTestHost(), chunkBytes);
        const { code, message } = await captureLoadError(getTestHost(), () =>
          loadPlainCorpus(small, [path], options),
        );
        assert.is(code, 'ERR_DATA', message);
        assert.ok(message.startsWith(`bad.data:${place}: `), message);
        assert.ok(message.includes(words) && message.includes(`; found ${found}`), message);
      }
      const path = put(getTestHost(), text, 'bad.data');
      const alone = await captureLoadError(getTestHost(), () =>
        loadPlainCorpus(withChunks(getTestHost(), chunkBytes), [path], options),
      );
      const all = await onAll(fakeWorlds(2), (world) =>
        loadPlainCorpus(
          { ...withChunks(getTestHost(world.rank), chunkBytes), world },
          [path],
          options,
        ),
      );
      const wanted = `${alone.code} ${alone.message}`;
      assert.equal(await reasons(all), [wanted, wanted]);
    }
  });
}

const failed = async (text: string, options: CorpusOptions, name = 'data') => {
  const path = put(getTestHost(), text, name);
  const { code, message } = await captureLoadError(getTestHost(), () =>
    loadPlainCorpus(getTestHost(), [path], options),
  );
  return `${code} ${message}`;
};

test('corpus: out-of-vocabulary indices are rejected, whether 0-based or 1-based', async () => {
  const vocabulary = put(getTestHost(), 'one\ntwo\nthree\n');
  const options = { ...libsvm, vocabulary };
  assert.match(
    await failed('1:1 2:1\n2:1 4:1\n', options),
    /data:2:5: a word is at most 3: .* 3 words/,
  );
  assert.match(await failed('1:1 3:1\n0:1\n', options), /data:1:5: a word is at most 2: .*"3:1"/);
  const good = await loadPlainCorpus(getTestHost(), [put(getTestHost(), '1:1 3:1\n')], options);
  assert.equal([good.words, good.base, good.vocabulary], [3, 1, ['one', 'two', 'three']]);
  assert.match(
    await failed('2\n4\n1\n1 1 1\n', { vocabulary }),
    /must have the 4 words .*; found 3/,
  );
});

test('corpus: malformed vocabulary files are rejected', async () => {
  const load = (content: string) => {
    const vocabulary = put(getTestHost(), content, 'words');
    return failed('0:1\n', { vocabulary });
  };
  assert.match(await load('a\nb\na\n'), /words:3:1: duplicate word.*line 1; found "a"/);
  assert.match(await load('a\n\nb\n'), /words:2:1: a vocabulary must have one word per line/);
  assert.match(await load('\n'), /words:1:1: the vocabulary is empty/);
  const missing = await failed('0:1\n', { vocabulary: join(getTestHost().folder, 'nowhere') });
  assert.match(missing, /^ERR_DATA nowhere: no such file$/);
});

test('corpus: empty corpora are refused', async () => {
  assert.match(await failed('', {}), /ERR_DATA data:1:1: the file has no data/);
  assert.match(await failed('\n\n', libsvm), /ERR_DATA data: the corpus has no words; found 2 doc/);
  assert.match(
    await failed('of the\n', {}),
    /the corpus has no words; found 1 document, 0 tokens; --min-length \(2\) and --stop-words filter/,
  );
  assert.match(
    await failed('cat\ndog\n', {}),
    /all words of the corpus were filtered out; found 2 .*, 2 tokens; --min-df \(2\) and --max-df/,
  );
  const folder = join(getTestHost().folder, 'empty');
  mkdirSync(folder);
  const { message } = await captureLoadError(getTestHost(), () =>
    loadPlainCorpus(getTestHost(), [folder]),
  );
  assert.match(message, /the folder has no text files/);
});

test('corpus: options that do not fit the files are refused', async () => {
  const no = await failed('0:1\n', { format: 'ratings' });
  assert.match(no, /ERR_CONFIG format: corpora are read from bow, lda-c, libsvm, mtx, text, csv/);
  const column = await failed('a,text\nx,y\n', { dateColumn: 'when' });
  assert.match(column, /ERR_CONFIG .*got "when"\nit has a, text/);
  const like = { words: 3, vocabulary: [], base: 0, classes: [] };
  assert.match(
    await failed('some text\n', { like }),
    /ERR_CONFIG raw text needs the training vocabulary, but/,
  );
});

test('corpus: a document that is too long is refused', async () => {
  const long = await failed('word '.repeat(1_700_000), { documents: 'files' });
  assert.match(
    long,
    /data:1:1: a document can have at most 8388608 bytes; split it; found 8500000 bytes/,
  );
  const line = await failed('word '.repeat(1_700_000), { format: 'text' });
  assert.match(line, /data:1:1: a line can have at most 8388608 bytes/);
});

test.run();
