// Documents in tables: text column detection, date
// formats and document-term matrices.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRandom } from '../../bench/quality/random.ts';
import { upTo } from '../../src/base/lists.ts';
import { loadPlainCorpus, type PlainCorpus } from '../helpers/corpus.ts';
import { captureLoadError, put } from '../helpers/loading.ts';
import { closeHosts, everyWay, host } from '../helpers/ways.ts';
import type { CorpusOptions } from '../../src/data/corpus/options.ts';

test.after(closeHosts);

const all: CorpusOptions = { stopWords: 'none', minDf: 1 };
const load = (text: string, options: CorpusOptions = all) =>
  loadPlainCorpus(host(), [put(host(), text)], options);

const texts = ['the old river', 'a river in spring', 'old trees, old walls'];
const words = ['in old river spring the trees walls'];

/** Words of the corpus, and its years without the share of the year. */
const summarize = ({ vocabulary, dates = [] }: PlainCorpus) => ({
  words: vocabulary.join(' '),
  years: dates.map((date) => (date === null ? null : Math.floor(date))),
});

function refused(text: string, options = all) {
  const path = put(host(), text, 'table');
  return captureLoadError(host(), () => loadPlainCorpus(host(), [path], options)).then(
    ({ code, message }) => `${code} ${message}`,
  );
}

const dated: readonly (readonly [form: string, dates: readonly string[], said?: RegExp])[] = [
  ['years', ['2001', '2009', '2021']],
  ['ISO dates', ['2001-03-04', '2009-05-06', '2021-07-08']],
  ['ISO dates with times', ['2001-03-04T10:00:00Z', '2009-05-06 11:30', '2021-07-08 12:00+02:00']],
  ['months', ['2001-03', '2009-05', '2021-07']],
  ['compact dates', ['20010304', '20090506', '20210708']],
  ['spreadsheet serial dates', ['36954', '39939', '44385'], /read as spreadsheet/],
  ['seconds', ['983664000', '1241568000', '1625702400'], /read as Unix timestamps/],
  ['milliseconds', ['983664000000', '1241568000000', '1625702400000'], /Unix timestamps/],
  ['names of months', ['4 Mar 2001', 'May 6 2009', 'Thu Jul 08 12:00:00 +0000 2021']],
  ['the day first', ['04/03/2001', '06/05/2009', '28/07/2021']],
  ['the month first', ['03/04/2001', '05/06/2009', '07/28/2021']],
  ['ambiguous day/month order', ['03/04/2001', '05/06/2009', '07/08/2021'], /read day first/],
  ['dots', ['4.3.2001', '6.5.2009', '8.7.2021']],
];

for (const [form, dates, said] of dated) {
  test(`document dates are parsed: ${form}`, async () => {
    const text = `date,text\n${texts.map((words, i) => `${dates[i]},"${words}"\n`).join('')}`;
    const got = await load(text);
    assert.equal(summarize(got), { words: words.join(), years: [2001, 2009, 2021] });
    assert.match(got.warnings.join('|'), said ?? /^$/);
    await everyWay(text, (at, path) => loadPlainCorpus(at, [path], all));
  });
}

test('documents: footer notes and delimiter-only lines are skipped', async () => {
  const rows = Array.from({ length: 9 }, (_, i) => `${i},"${texts[i % 3]}",${i % 2}\n`).join('');
  for (const below of [',,\n,,\n', '```\n', 'Source: our shops,,\n']) {
    const got = await load(`id,text,stars\n${rows}${below}`);
    assert.is(got.documents, 9, below);
    assert.match(got.warnings.join(), below.startsWith(',') ? /^$/ : /1 line is below the table/);
    if (below.startsWith('`')) continue;
    const path = put(host(), `id,text,stars\n${rows}${below}`);
    const later = await loadPlainCorpus(host(), [path], { ...all, like: got });
    assert.is(later.documents, 9 + below.split('\n').length - 1, 'a prediction for each line');
  }
});

test('documents: invalid dates and labels in auto-detected columns become missing', async () => {
  const text =
    'date,label,text\n2001-03-04,a,the old river\nsoon,,a river in spring\n2009-05-06,b,old trees\n';
  const got = await load(text);
  assert.equal(summarize(got).years, [2001, null, 2009]);
  assert.equal([got.classes, got.documents], [['a', 'b'], 3]);
  const said = got.warnings.join('\n');
  assert.match(said, /"date".* not dates.*--date-column date/);
  assert.match(said, /"label".* not labels.*--label label/);
  await everyWay(text, (at, path) => loadPlainCorpus(at, [path], all));
  assert.match(
    await refused(text, { ...all, dateColumn: 'date' }),
    /:3:1: column "date": .*"soon"/,
  );
  assert.match(await refused(text, { ...all, label: 'label' }), /:3:6: column "label": .*missing/);
  assert.match(await refused(text, { ...all, folderClasses: true }), /column "label": .*missing/);
});

test('an unambiguous month-first date decides how ambiguous dates are read', async () => {
  const got = await load('date,text\n02/01/2001,a river\n12/31/2001,the river\n');
  assert.equal(got.dates, [Math.fround(2001 + 1 / 12), Math.fround(2001 + 11 / 12 + 30 / 372)]);
  assert.equal(got.warnings, []);
  const mixed = await load('date,text\n02/01/2001,a river\n12/31/2001,x\n31/12/2001,x\n');
  assert.match(mixed.warnings.join(), /some dates are day first, others month/);
});

test('empty document dates are missing, and mixed date units are rejected', async () => {
  const none = ['', 'NA', 'null', '?', '-', 'None', 'nan', 'n/a'];
  const got = await load(`date,text\n1990,river\n${none.map((word) => `${word},x\n`).join('')}`);
  assert.equal(got.dates, [1990, ...none.map(() => null)]);
  assert.match(
    await refused('date,text\n2001,the river\n983664000,old trees\n'),
    /^ERR_DATA table:3:1: column "date": .* years and Unix timestamps .*; found "983664000"/,
  );
  assert.match(
    await refused('date,text\n2001,x\n2001-02-30,x\n', { ...all, dateColumn: 'date' }),
    /^ERR_DATA table:3:1: column "date"/,
  );
});

test('texts: a single-column table has one document per cell', async () => {
  const comments = [
    'the old river',
    'a "new" river, in spring',
    'old trees\nby the river',
    'walls',
  ];
  const quoted = comments.map((text) => `"${text.replaceAll('"', '""')}"\n`);
  for (const [text, documents] of [
    [`comment\n${quoted.join('')}`, 4],
    [quoted.join(''), 4],
    [`sep=,\ncomment\n${quoted.join('')}`, 4],
    ['comment\nold trees by the river\nthe old walls\nin spring\n', 3],
  ] as const) {
    const got = await load(text);
    assert.equal([got.documents, got.vocabulary.includes('comment')], [documents, false], text);
    await everyWay(text, (at, path) => loadPlainCorpus(at, [path], all));
  }
});

test('texts: the text column is chosen by name, or by length with a warning', async () => {
  const rows = texts.map((text, i) => ['ham', 'spam', 'ham'][i] + '\t' + text);
  const wanted = words.join();
  const named = await load(`kind\tmessage\n${rows.join('\n')}\n`);
  assert.equal([named.vocabulary.join(' '), named.warnings], [wanted, []]);
  const bare = await load(`${rows.join('\n')}\n`);
  assert.equal(bare.vocabulary.join(' '), wanted);
  assert.match(
    bare.warnings[0] ?? '',
    /^using column 1 \(counted from 0\), which has the longest text/,
  );
  const other = await load(`kind\tsaid\n${rows.join('\n')}\n`, { ...all, header: true });
  assert.equal(other.vocabulary.join(' '), wanted);
  assert.match(
    other.warnings[0] ?? '',
    /^using column said, which has the longest text; override with --text-col/,
  );
  const numbered = await load(texts.map((text, i) => `${i},"${text}"\n`).join(''));
  assert.equal(numbered.vocabulary.join(' '), wanted);
});

const nouns = 'river bridge meadow harbour orchard tower valley forest'.split(' ');

/** A table whose other columns have no word of `nouns`, with any names, separator and cells of several lines. */
function drawTable(seed: number) {
  const random = createRandom(seed, 0);
  const sentence = () => upTo(3 + random.below(8)).map(() => random.pick(nouns));
  const lines = random.pick([1, 1, 10, 80]);
  const cells = upTo(30).map(() => upTo(lines).map(() => sentence().join(' ')));
  const others = {
    id: (row: number) => `${row + 1}`,
    ticket: (row: number) => `T-${row}`,
    stars: () => `${1 + random.below(5)}`,
    review: () => `${random.below(10)}`,
    mood: () => random.pick(['good', 'bad']),
    product: () => random.pick(['Big red kettle with a lid', 'Small grey toaster for two slices']),
    link: (row: number) =>
      `https://shop.example/a/very/long/path/to/some/page/${'x'.repeat(60)}${row}`,
  };
  const name = random.pick(['review_text', 'avis', 'Yorum', 'body']);
  const write = (row: number) => (lines > 1 ? `"${cells[row]!.join('\n')}"` : cells[row]![0]!);
  const picked = random.shuffle(Object.entries(others)).slice(0, 1 + random.below(4));
  const columns = random.shuffle([...picked, [name, write] as const]);
  const separator = random.pick([',', ';', '|']);
  const header = columns.map(([heading]) => heading).join(separator);
  const rows = cells.map((_, row) => columns.map(([, cell]) => cell(row)).join(separator));
  if (random.chance(0.3)) rows.splice(20, 0, header);
  if (random.chance(0.3)) rows.splice(9, 0, '# exported later');
  const tokens = cells.flat().join(' ').split(' ').length;
  return { text: `${[header, ...rows].join('\n')}\n`, tokens };
}

test('texts: a drawn table has a document for each row, with the words of its text column', async () => {
  for (const seed of upTo(60)) {
    const { text, tokens } = drawTable(seed);
    const got = await load(text);
    const found = [got.documents, got.tokens, got.vocabulary];
    assert.equal(found, [30, tokens, nouns.toSorted()], `${seed}: ${text.slice(0, 200)}`);
  }
});

test('texts: later tables are read by the text column of the training', async () => {
  const table =
    'question,answer\nold river,a long way to the river\nnew river,the long walls\nold,in spring\n';
  const like = await load(table, { ...all, textColumn: 'question' });
  assert.equal((await load(table, { like })).data, like.data);
  assert.equal((await load(table, { like, extend: true })).vocabulary, like.vocabulary);
  const one = await load('Answer,Question,by\nthe long walls,old river,me\n', { like });
  assert.equal([one.data, one.warnings], [like.data.slice(0, 1), []]);
});

test('texts: uneven rows below a header are an error, as in any table', async () => {
  const rows = upTo(9).map((i) => `good,${texts[i % 3]}\n`);
  assert.match(await refused(`mood,said\n${rows.join('')}`), /^ERR_DATA table:4:\d+: 2 fields/);
});

test('a document-term matrix may have titles of several words', async () => {
  const rows = ['The old mill,1,0,0,0,2', 'A new bridge,0,0,3,0,0', 'Two rivers,0,1,0,0,0'];
  const got = await load(`heading,${nouns.slice(0, 5).join()}\n${rows.join('\n')}\n`);
  assert.equal([got.vocabulary, got.names[0]], [nouns.slice(0, 5), 'The old mill']);
});

test('texts: prose with commas is not mistaken for CSV', async () => {
  const text = 'Hello, river\nSpring, winter\nold, new\n';
  const got = await load(text);
  assert.equal([got.format, got.warnings], ['text', []]);
  assert.is(got.vocabulary.join(' '), 'hello new old river spring winter');
  const clauses = upTo(20).map((i) => `${texts[i % 2]} ${i}a, ${texts[(i + 1) % 2]} ${i}b\n`);
  assert.is((await load(clauses.join(''))).format, 'text');
  const tags = await load('river\tspring\ttrees\nold\tnew\twalls\n');
  assert.equal([tags.format, tags.words], ['text', 6]);
});

const bags = [[0, 2, 2, 1], [], [1, 3, 2, 12]];

test('a document-term matrix takes its vocabulary from the header', async () => {
  const forms = [
    'river,old,spring\n2,0,1\n0,0,0\n0,3,12\n',
    ',river,old,spring\n0,2,0,1\n1,0,0,0\n2,0,3,12\n',
    'doc\triver\told\tspring\na\t2\t\t1\nb\t\t\t\nc\t\t3\t12\n',
    '"name";"river";"old";"spring"\r\n"a";2.0;0.0;1.0\r\n"b";0;0;0\r\n"c";0;"3";12\r\n',
  ];
  for (const [i, text] of forms.entries()) {
    const got = await load(text);
    assert.equal(
      [got.format, got.documents, got.vocabulary],
      ['csv', 3, ['river', 'old', 'spring']],
    );
    assert.equal(
      got.data.map(({ bag }) => bag),
      bags,
    );
    assert.equal(got.names, [[], ['0', '1', '2'], ['a', 'b', 'c'], ['a', 'b', 'c']][i]);
    await everyWay(text, (at, path) => loadPlainCorpus(at, [path], all));
  }
  const labelled = await load('doc,kind,river,old\na,x,2,0\nb,y,0,1\n');
  assert.equal(
    labelled.data.map(({ label }) => label),
    ['x', 'y'],
  );
  const like = await load(forms[0]!);
  const other = await load('old,new,river\n1,5,2\n', { like });
  assert.equal(other.data[0]?.bag, [0, 2, 1, 1]);
  assert.match(other.warnings.join(), /5 out-of-vocabulary tokens/);
});

test('a document-term matrix may lack a header and have a label column', async () => {
  const text = 'x,2,0,5\ny,0,1,1\nx,3,0,1\n';
  const plain = await load(text);
  assert.equal([plain.documents, plain.vocabulary, plain.classes], [3, [], []]);
  const labelled = await load(text, { label: '0' });
  assert.equal(
    labelled.data.map(({ label }) => label),
    ['x', 'y', 'x'],
  );
  const both = await load('kind,doc,river,old\nx,a,2,0\ny,b,0,1\n', { label: 'kind' });
  assert.equal(
    [both.names, both.classes],
    [
      ['a', 'b'],
      ['x', 'y'],
    ],
  );
});

test('a document-term matrix rejects fractional counts and ragged rows', async () => {
  const weights = await refused('river,old,spring\n0.2,0,1\n0,1,0.5\n');
  assert.match(weights, /^ERR_DATA table:2:1: column "river": a count .* weights such as tf-idf/);
  const short = await refused(`river,old,spring\n${'0,1,1\n'.repeat(9)}0,1\n`);
  assert.match(short, /^ERR_DATA table:11:4: 3 fields expected/);
});

test('texts: the empty-vocabulary error names the filter options', async () => {
  const one = await refused('the quick brown fox jumps\n', {});
  assert.match(
    one,
    /all words of the corpus were filtered out; found 1 document, 4 tokens; --min-df \(2\)/,
  );
  assert.match(one, /the input is a single document/);
  assert.match(
    await refused('a b\nof the\n', {}),
    /no words; .* --min-length \(2\) and --stop-words/,
  );
});

test.run();
