// assembly/parse/words.ts and text.ts: words of texts and their table. data-texts.test.ts tests the definition of
// words over all of Unicode.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { parseErrorCode } from '../../src/data/parse/codes.ts';
import { onEveryBuild, type Lab } from '../helpers/lab.ts';
import { splitTable } from '../helpers/split-table.ts';

const WORDS_MAX = 16;
const TEXT_BYTES = 200;
const JOINER = 0x80000000;
const STATE_BYTES = 4096;
const LABEL_BYTES = 64 + 8192 * 4 + 16 * 64;
const toBytes = (value: string) => new Uint8Array(Buffer.from(value));

/** A table of words over a–z, digits and é, with ' and - as joiners. */
function makeTable(lab: Lab, { stop = '', keep = '', shortest = 1, pairs = false } = {}) {
  const letters = new Uint32Array(0x20000);
  for (const c of 'abcdefghijklmnopqrstuvwxyz0123456789é') {
    letters[c.toUpperCase().charCodeAt(0)] = c.charCodeAt(0);
    letters[c.charCodeAt(0)] = c.charCodeAt(0);
  }
  letters[39] = JOINER + 39;
  letters[45] = JOINER + 45;
  const slots = lab.output(new Int32Array(32));
  const entries = lab.output(WORDS_MAX * 16);
  const texts = lab.output(TEXT_BYTES);
  const lettersAt = lab.input(new Int32Array(letters.buffer));
  const header = [0, 0, 0, 31, slots, entries, WORDS_MAX, texts, TEXT_BYTES, lettersAt];
  const table = lab.output(
    Int32Array.from([...header, 0, shortest, 0, 0, pairs ? 1 : 0, pairs ? 1 : 0, 0]),
  );
  const intern = (words: string) => {
    const bytes = toBytes(words);
    const at = lab.input(bytes);
    lab.kernels.words_intern(at, at + bytes.length, table);
  };
  intern(stop);
  lab.kernels.i32_fill(1, lab.i32(table, 1)[0] ?? 0, table + 40);
  intern(keep);
  lab.kernels.i32_fill(1, keep === '' ? 0 : 1, table + 48);
  const readWord = (entry: number) => {
    const [at = 0, bytes = 0] = lab.u32(entries + 16 * entry, 2);
    return Buffer.from(lab.u8(at, bytes)).toString();
  };
  const countDocuments = (entry: number) => lab.i32(entries + 16 * entry + 12, 1)[0];
  return { table, wordOf: readWord, documentsOf: countDocuments, where: lab.output(WORDS_MAX * 4) };
}

type Table = ReturnType<typeof makeTable>;

/** `word:count …` of one document, and the other results of text_bag. */
function readBag(
  lab: Lab,
  { table, where, wordOf: readWord }: Table,
  content: string,
  capacity = 20,
) {
  const bytes = toBytes(content);
  const at = lab.input(bytes, 3);
  const [word, found] = [lab.output(224), lab.output(new Int32Array(2))];
  const [index, count] = [lab.output(capacity * 4), lab.output(capacity * 4)];
  const end = at + bytes.length;
  const n = lab.kernels.text_bag(
    end - bytes.length,
    end,
    table,
    where,
    word,
    found,
    capacity,
    index,
    count,
  );
  lab.check(content);
  if (n < 0) return { n };
  const entries = [...lab.i32(index, n)];
  const counts = lab.i32(count, n);
  const bag = entries.map((entry, i) => `${readWord(entry)}:${counts[i]}`).join(' ');
  return { bag, entries, index, found: [...lab.i32(found, 2)] };
}

onEveryBuild('text_bag counts words in order of first appearance', (lab) => {
  const table = makeTable(lab);
  assert.is(
    readBag(lab, table, "It's a DOG, a dog-cat -dog' 12 1é").bag,
    "it's:1 a:2 dog:2 dog-cat:1 1é:1",
  );
  assert.is(readBag(lab, table, 'cat dog').bag, 'cat:1 dog:1', 'another document, one word known');
  assert.is(readBag(lab, table, '').bag, '');
  assert.equal(readBag(lab, table, 'dog \u0434 dog').found, [0, 0], 'no letter of this table');
  assert.is(readBag(lab, table, 'dog a cat', 2).n, -1, 'no room for the third word');
});

onEveryBuild('text_bag counts bigrams, including those with stop words', (lab) => {
  const table = makeTable(lab, { stop: 'not\n', shortest: 2, pairs: true });
  assert.is(
    readBag(lab, table, 'not a good, bad not').bag,
    'good:1 not good:1 bad:1 good bad:1 bad not:1',
  );
  assert.is(
    readBag(lab, table, 'Good: not good. bad NOT').bag,
    'good:2 good not:1 not good:1 bad:1 good bad:1 bad not:1',
  );
});

onEveryBuild('text_bag handles invalid and truncated UTF-8', (lab) => {
  const table = makeTable(lab);
  const broken = Uint8Array.of(100, 0xff, 100, 0xc3, 32, 0xe2, 0x82);
  const at = lab.input(broken);
  const [word, found] = [lab.output(224), lab.output(new Int32Array(2))];
  const [index, count] = [lab.output(80), lab.output(80)];
  const { where } = table;
  const end = at + broken.length;
  const n = lab.kernels.text_bag(at, end, table.table, where, word, found, 20, index, count);
  assert.equal([n, ...lab.i32(count, 1), ...lab.i32(found, 2)], [1, 2, 0, 4]);
});

onEveryBuild('text_bag drops stop words and counts out-of-vocabulary words', (lab) => {
  const table = makeTable(lab, { stop: 'the\nof\n', keep: 'dog\nnew_york\ncat\n', shortest: 2 });
  const { bag, entries, found } = readBag(lab, table, 'The cat of the x dog, the cow; of cows');
  assert.equal([bag, entries, found], ['cat:1 dog:1', [4, 2], [2, 0]]);
  assert.is(table.wordOf(3), 'new_york');
});

onEveryBuild('text_bag reports a full vocabulary', (lab) => {
  const table = makeTable(lab);
  const words = Array.from({ length: WORDS_MAX + 3 }, (_, i) => `w${i}`);
  const { entries = [], found } = readBag(lab, table, words.join(' '));
  assert.equal([entries.length, found], [WORDS_MAX, [3, 0]]);
  assert.is(lab.i32(table.table + 8, 1)[0], 1);
  lab.reset();
  const long = makeTable(lab);
  const ten = 'abcdefghij'
    .split('')
    .map((c) => c.repeat(30))
    .join(' ');
  assert.is(readBag(lab, long, ten).entries?.length, Math.floor(TEXT_BYTES / 30));
  assert.is(lab.i32(long.table + 8, 1)[0], 1);
});

onEveryBuild(
  'word_documents counts document frequencies, and word_select filters by them',
  (lab) => {
    const table = makeTable(lab, { stop: 'the\n' });
    for (const document of ['the a b c', 'b c c', 'the c']) {
      const { entries = [], index = 0 } = readBag(lab, table, document);
      lab.kernels.word_documents(entries.length, table.table, index);
    }
    assert.equal([0, 1, 2, 3].map(table.documentsOf), [0, 1, 2, 3]);
    const to = lab.output(WORDS_MAX * 4);
    const select = (least: number, most: number) => {
      const n = lab.kernels.word_select(table.table, least, most, to);
      return [...lab.i32(to, n)].map(table.wordOf).join('');
    };
    assert.equal([select(1, 9), select(2, 9), select(1, 2), select(0, 0)], ['abc', 'bc', 'ab', '']);
    lab.check('select');
  },
);

type Columns = readonly [text: number, label: number, date: number, forms: number, name: number];

function parse(lab: Lab, content: string, columns?: { n: number; of: Columns }, lenient = 0) {
  lab.reset();
  const table = makeTable(lab);
  const bytes = toBytes(content);
  const at = lab.output(bytes);
  const state = lab.output(STATE_BYTES);
  const labels = lab.output(new Uint8Array(LABEL_BYTES));
  const [target, dates, names, rowStart] = [40, 40, 80, 44].map((size) => lab.output(size));
  const [index, count] = [lab.output(80), lab.output(80)];
  assert.ok(target && dates && names && rowStart);
  const words = [table.table, table.where, 10, 20] as const;
  const range = [at, at + bytes.length, state] as const;
  const answer =
    columns === undefined
      ? lab.kernels.parse_text(...range, ...words, target, rowStart, index, count)
      : lab.kernels.parse_documents(
          ...range,
          44,
          columns.n,
          ...columns.of,
          0,
          lenient,
          ...words,
          9,
          9,
          labels,
          target,
          dates,
          names,
          rowStart,
          index,
          count,
        );
  lab.check(content);
  if (answer !== 0) return { answer, at: lab.u32(state + 4, 1)[0]! - at };
  const [rows = 0] = lab.i32(state + 12, 1);
  const starts = lab.i32(rowStart, rows + 1);
  const found = [...lab.i32(index, starts[rows] ?? 0)].map(table.wordOf);
  const spans = lab.u32(names, 2 * rows);
  return {
    state,
    rows: Array.from({ length: rows }, (_, r) => found.slice(starts[r], starts[r + 1]).join(' ')),
    targets: [...lab.i32(target, rows)],
    dates: [...lab.f32(dates, rows)],
    names: Array.from({ length: rows }, (_, r) =>
      content.slice((spans[2 * r] ?? 0) - at, (spans[2 * r + 1] ?? 0) - at),
    ),
  };
}

onEveryBuild('parse_text reads one document per line', (lab) => {
  const { rows, targets } = parse(lab, 'a dog\r\n\n  \nthe a\n');
  assert.equal(
    [rows, targets],
    [
      ['a dog', '', '', 'the a'],
      [-1, -1, -1, -1],
    ],
  );
  assert.equal(parse(lab, '\n'.repeat(11)), { answer: parseErrorCode.OUTPUT_FULL, at: 10 });
  const many = Array.from({ length: 16 }, (_, i) => `w${i}`).join(' ');
  assert.equal(parse(lab, `${many}\nw0 w1 w2 w3 w4\n`), {
    answer: parseErrorCode.OUTPUT_FULL,
    at: many.length + 1,
  });
});

onEveryBuild('parse_documents reads text, label, date and name from delimited fields', (lab) => {
  const columns = { n: 4, of: [1, 3, 0, 1023, 2] as const };
  const content = '1801-07,"a ""b"", c",x y,L\r\n\n-5.5,d,"z",M\n,,,L\n';
  const got = parse(lab, content, columns);
  assert.equal(got.rows, ['a b c', 'd', '']);
  assert.equal(got.targets, [0, 1, 0]);
  assert.equal(got.names, ['x y', 'z', '']);
  assert.equal(got.dates?.map(String), ['1801.5', '-5.5', 'NaN']);
  const none = { n: 2, of: [0, -1, -1, 1023, -1] as const };
  assert.equal(parse(lab, 'a,1\n', none).targets, [-1]);
  const refused = (line: string) => parse(lab, line, columns);
  assert.equal(refused('1,a,b\n'), { answer: parseErrorCode.FEW_FIELDS, at: 5 });
  assert.equal(refused('1,a,b,c,d\n'), { answer: parseErrorCode.MANY_FIELDS, at: 7 });
  assert.equal(refused('1,"a,b,c\n'), { answer: parseErrorCode.OPEN_QUOTE, at: 2 });
  assert.equal(parse(lab, '1,"a"b,c,d\n', columns).rows, ['a b'], 'text goes on behind a quote');
  assert.equal(refused('x,a,b,c\n'), { answer: parseErrorCode.BAD_DATE, at: 0 });
  assert.equal(refused('1,a,b,\n'), { answer: parseErrorCode.EMPTY_FIELD, at: 6 });
  const lenient = parse(lab, 'x,a,b,\n1801,d,e,M\n', columns, 3);
  assert.equal(lenient.targets, [-1, 0], 'an empty label is none');
  assert.equal(lenient.dates?.map(String), ['NaN', '1801'], 'nor is a text a date');
  assert.equal(lab.i32(lenient.state! + 80, 1)[0]! >> 11, 3, 'notes on both');
});

onEveryBuild('table_words builds the vocabulary and document frequencies of one column', (lab) => {
  const { table, where, wordOf: readWord, documentsOf: countDocuments } = makeTable(lab);
  lab.kernels.i32_fill(1, where, table + 52);
  const text = '1,"red, wheel wheel",x\n\n2,red,wheel\n3,,red\n';
  const { rows, columns, state } = splitTable(lab, text, 3, [0, 1, 0]);
  lab.kernels.table_words(rows, columns + 32, state, table, 0, 20, lab.output(80), lab.output(80));
  lab.check('table_words');
  assert.equal(
    [0, 1].map((entry) => `${readWord(entry)}:${countDocuments(entry)}`),
    ['red:2', 'wheel:1'],
  );
});

test.run();
