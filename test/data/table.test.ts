// Real-world tables: column types, missing values, headers, localized
// numbers and dates, and reuse of the training schema.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { inspectFile } from '../../src/data/inspect.ts';
import {
  captureLoadError,
  put,
  loadPlainSamples,
  startHost,
  withChunks,
  type PlainLoad,
} from '../helpers/loading.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';

const host = startHost(2);
test.after(() => host.close());

const read = (text: string, options: SamplesOptions = {}) =>
  loadPlainSamples(host, [put(host, text)], options);
const listValues = (got: PlainLoad) => got.data.map(({ values }) => values);
const listLabels = (got: PlainLoad) => got.data.map(({ label }) => label);
/** Rows of sparse data with all their columns. */
const wholeRows = (got: PlainLoad) =>
  got.data.map(({ values }) => {
    const row = new Array<number>(got.columns).fill(0);
    if (got.storage !== 'csr') return [...values];
    for (let i = 0; i < values.length; i += 2) row[values[i] ?? 0] = values[i + 1] ?? NaN;
    return row;
  });

const people =
  'id,age,city,member,joined,notes,churned\n' +
  '7,34,Paris,yes,2020-01-02,called twice about the invoice of March,no\n' +
  '8,,Rome,no,2020-01-03,asked for a refund after the second letter,yes\n' +
  '9,50,Paris,yes,,wrote a long and friendly letter about nothing,no\n' +
  '10,36,?,no,2020-01-05,never answered any of the calls that we made,yes\n';

test('columns are typed as numeric, categorical, boolean or date, or are dropped', async () => {
  const got = await read(people);
  assert.equal(got.columnNames, [
    'age',
    'city=Paris',
    'city=Rome',
    'city missing',
    'member',
    'joined',
  ]);
  const day = 18263; // 2020-01-02
  assert.equal(wholeRows(got), [
    [34, 1, 0, 0, 1, day],
    [40, 0, 1, 0, 0, day + 1],
    [50, 1, 0, 0, 1, Math.fround(day + 4 / 3)],
    [36, 0, 0, 1, 0, day + 3],
  ]);
  assert.equal(listLabels(got), ['no', 'yes', 'no', 'yes']);
  assert.match(got.notes?.[0] ?? '', /dropped id: ID-like \(.*\); notes: free text \(/);
});

test('defaulting to the last column warns if another has a target-like name', async () => {
  const lines = (header: string) => `${header}\n1,2,3\n4,5,6\n7,8,9\n`;
  const loadWarnings = async (header: string, options: SamplesOptions = {}) => {
    const { warnings } = await read(lines(header), { labels: 'number', ...options });
    return warnings.map((text) => text.replace(/^.*?: /, ''));
  };
  const question = 'predicting the last column, "glu"; to predict "y" instead, add --label y';
  assert.equal(await loadWarnings('y,age,glu'), [question]);
  assert.equal(await loadWarnings('y,age,glu', { label: 'glu' }), []);
  assert.equal(await loadWarnings('age,glu,y'), []);
  assert.equal(await loadWarnings('y,age,target'), []);
});

test('a table is the same in every chunk size', async () => {
  const rows = Array.from({ length: 300 }, (_, i) => {
    return `${i % 7 === 0 ? '' : i * 1.5},${['north', 'south', 'east', '"we""st"'][i % 4]},${i % 2}`;
  });
  const path = put(host, `x,side,y\n${rows.join('\n')}\n`);
  const { blockRows: _, ...whole } = await loadPlainSamples(host, [path]);
  assert.equal(whole.columnNames, ['x', 'side=east', 'side=north', 'side=south', 'side=we"st']);
  for (const bytes of [7, 64, 1000]) {
    const { blockRows: __, ...got } = await loadPlainSamples(withChunks(host, bytes), [path]);
    assert.equal(got, whole, `chunks of ${bytes}`);
  }
});

const plain = 'size,price,kind\n1.5,1234,a\n22.25,61000.5,b\n3,7,a\n4,8000,b\n';
const written: readonly (readonly [string, string, SamplesOptions?])[] = [
  [
    'semicolons and decimal commas',
    'size;price;kind\n1,5;1234;a\n22,25;61000,5;b\n3;7;a\n4;8000;b\n',
  ],
  [
    'periods as thousands separators',
    'size;price;kind\n1,5;1.234;a\n22,25;61.000,5;b\n3;7;a\n4;8.000;b\n',
  ],
  [
    'commas as thousands separators',
    'size,price,kind\n1.5,"1,234",a\n22.25,"61,000.5",b\n3,7,a\n4,"8,000",b\n',
  ],
  ['tabs', plain.replaceAll(',', '\t')],
  ['bars', plain.replaceAll(',', '|')],
  ['blanks', plain.replaceAll(',', '  ')],
  ['carriage returns', plain.replaceAll('\n', '\r\n')],
  ['quotes', plain.replaceAll(/[^,\n]+/g, '"$&"')],
  ['a sep= line', `sep=,\n${plain}`],
  ['titles above the header', `Sales of March\n\n${plain}`],
  ['comments', `# made by hand\n${plain}`],
  ['units below the header', plain.replace('\n', '\nmm,EUR,\n')],
  ['a commented header', `# ${plain}`],
  [
    'an index without a name',
    plain
      .split('\n')
      .map((line, i) => (line === '' ? '' : `${i === 0 ? '' : i - 1},${line}`))
      .join('\n'),
  ],
  ['an empty last column', plain.replaceAll('\n', ',\n')],
  ['currency symbols', 'size,price,kind\n1.5,$1234,a\n22.25,$61000.5,b\n3,$7,a\n4,$8000,b\n'],
];

for (const [name, text, options] of written) {
  test(`a table loads identically with ${name}`, async () => {
    const want = await read(plain);
    const got = await read(text, options);
    assert.equal(listValues(got), listValues(want));
    assert.equal(listLabels(got), listLabels(want));
    assert.equal([got.storage, got.columnNames], [want.storage, want.columnNames]);
  });
}

for (const [comment, cells] of [
  ['#', ['#N/A', '#NV', '#REF!', '#DIV/0!', '#NAME?']],
  ['//', ['/home', '/']],
] as const) {
  test(`lines starting with ${comment} are comments, but ${cells.join(', ')} are data`, async () => {
    const rows = [...cells, 'x', 'y'].map((cell, i) => `${cell},${i},${i % 2 ? 'a' : 'b'}\n`);
    const head = `${comment} made by hand\nname,size,kind\n`;
    const { data } = await read(`${head}${rows.join(`${comment} and so on\n`)}`);
    assert.is(data.length, rows.length);
  });
}

for (const [name, write] of [
  ['a Unicode minus sign', (size: string) => `\u2212${size}`],
  ['accounting parentheses', (size: string) => `(${size})`],
  ['a trailing minus sign', (size: string) => `${size}-`],
] as const) {
  test(`negative numbers are parsed with ${name}`, async () => {
    const text = (minus: (size: string) => string) =>
      `change,kind\n3,a\n${minus('4.5')},b\n${minus('1234')},a\n0.5,b\n`;
    const want = await read(text((size) => `-${size}`));
    assert.equal(listValues(await read(text(write))), listValues(want));
  });
}

test('titles padded with delimiters, as spreadsheets write them, are left out', async () => {
  const rows = ['tea;3,5;a', 'soup;2,5;b', 'wine;9,5;a', 'milk;1,5;b'];
  const plain = await read(`name;price;kind\n${rows.join('\n')}\n`);
  const padded = await read(`Sales of March;;\n;;\nname;price;kind\n;EUR;\n${rows.join('\n')}\n`);
  assert.equal(listValues(padded), listValues(plain));
  assert.equal(listLabels(padded), listLabels(plain));
  assert.match(
    padded.warnings.join('\n'),
    /2 lines are above the table.*\n.*line 4, which has units/,
  );
});

test('codes with leading zeros are categorical, and near-unique strings are dropped', async () => {
  const codes = ['01067', '80331', '01067', '80331'].map((code, i) => `${code},${i},${i % 2}`);
  const got = await read(`zip,x,y\n${codes.join('\n')}\n`);
  assert.equal(got.columnNames, ['zip=01067', 'zip=80331', 'x']);
  assert.match(got.warnings.join(), /leading zeros.*--numeric/);
  const tickets = Array.from(
    { length: 30 },
    (_, i) => `${i % 3 ? 1000 + i : `A/${i}`},${i},${i % 2}`,
  );
  const left = await read(`ticket,x,y\n${tickets.join('\n')}\n`);
  assert.equal(left.columnNames, ['x']);
});

test('an unnamed index column is dropped, even if it is shuffled', async () => {
  const rows = [17, 4, 92, 8, 33].map((n, i) => `${n},${i % 3},${i % 2 ? 'yes' : 'no'}\n`).join('');
  for (const name of ['', 'Unnamed: 0', 'index']) {
    const got = await read(`${name},size,sold\n${rows}`);
    assert.equal(got.columnNames, ['size'], name);
    assert.match(got.notes?.[0] ?? '', /dropped .*--numeric/);
  }
  assert.equal((await read(`dose,size,sold\n${rows}`)).columnNames, ['dose', 'size']);
});

test('categories that differ only in case or a period raise a warning', async () => {
  const got = await read('city,x,y\nParis,1,a\nPARIS,2,b\nRome,3,a\nParis,4,b\nRome,5,a\n');
  assert.match(got.warnings.join(), /"city" has "PARIS" and "Paris", which count as two/);
  const other = await read('city,x,y\nParis,1,a\nOslo,2,b\nRome,3,a\nParis,4,b\nRome,5,a\n');
  assert.not.match(other.warnings.join(), /count as two/);
});

test('a header of numbers is reported, and --no-header reads it as a row', async () => {
  const text = '0,1,2,3\n5.4,3.6,1.5,0\n5.9,2.4,5.8,2\n5.4,2.7,3.6,0\n';
  const got = await read(text);
  assert.is(got.rows, 3);
  assert.match(got.warnings.join(), /is read as names; use --no-header/);
  assert.is((await read(text, { header: false })).rows, 4);
});

test('missing values get an indicator, drop the row or fail, as configured', async () => {
  const text = 'a,b,y\n1,2,u\n,4,v\n3,6,u\n';
  const marked = await read(text, { table: { missing: 'category' } });
  assert.equal(marked.columnNames, ['a', 'a missing', 'b']);
  assert.equal(listValues(marked)[1], [2, 1, 4]);
  const dropped = await read(text, { table: { missing: 'drop' } });
  assert.equal(listValues(dropped), [
    [1, 2],
    [3, 6],
  ]);
  assert.match(dropped.warnings.join(), /1 rows with missing values/);
  const failure = await captureLoadError(host, () => read(text, { table: { missing: 'error' } }));
  assert.match(failure.message, /:3:1: column "a": the value is missing/);
});

test('a constant column with missing values gets a missing indicator', async () => {
  const text = 'a,b,y\n1,2,u\n,4,v\n1,,u\n';
  const got = await read(text);
  assert.equal(got.columnNames, ['a', 'a missing', 'b']);
  assert.equal(listValues(got)[1], [1, 1, 4]);
  assert.equal((await read(text, { table: { missing: 'mean' } })).columnNames, ['a', 'b']);
});

test('columns are chosen by name or number', async () => {
  const text = 'a,b,c,y\n1,2,5,u\n2,1,6,v\n';
  assert.equal((await read(text, { table: { columns: ['c,a'] } })).columnNames, ['a', 'c']);
  assert.equal((await read(text, { table: { drop: ['1'] } })).columnNames, ['a', 'c']);
  const categories = await read(text, { table: { categorical: ['b'], drop: ['c'] } });
  assert.equal(categories.columnNames, ['a', 'b=1', 'b=2']);
  const asked = await read('id,b,y\n1,2,u\n5,1,v\n', { table: { numeric: ['id'] } });
  assert.equal(asked.columnNames, ['id', 'b']);
  const failure = await captureLoadError(host, () => read(text, { table: { drop: ['d'] } }));
  assert.match(failure.message, /--drop must name columns of the data.*got "d"\nit has a, b, c, y/);
});

test('a non-numeric cell is treated as missing, and its position is reported', async () => {
  const rows = Array.from({ length: 30 }, (_, i) => `${i === 20 ? 'l2.5' : i},${i % 2}`);
  const got = await read(`a,y\n${rows.join('\n')}\n`);
  assert.equal(got.columnNames, ['a']);
  assert.match(
    got.warnings.join(),
    /:22: column "a": 1 cell is not a number and is treated as missing/,
  );
});

test('unlabeled rows are dropped from training', async () => {
  const got = await read('a,b,y\n1,2,u\n2,3,\n3,4,v\n');
  assert.equal(listLabels(got), ['u', 'v']);
  assert.match(got.warnings.join(), /dropped 1 row with no label/);
  for (const text of [
    'a,b,y\n1,2,u\n2,3,NA\n3,4,"NaN"\n3,4,v\n',
    'a,b,y\n1,r,u\n2,s,NA\n3,r,?\n3,s,v\n',
  ]) {
    const some = await read(text);
    assert.equal(listLabels(some), ['u', 'v']);
    assert.match(some.warnings.join(), /2 rows with no label/);
    const all = await read(text, { table: { categorical: ['y'] } });
    assert.is(all.rows, 4, 'asked for');
    assert.is((await read(text, { like: all })).rows, 4, 'a model that knows them');
    assert.equal(
      [
        (await read(text, { like: some })).rows,
        (await read(text, { like: some, compared: true })).rows,
      ],
      [4, 2],
    );
  }
  assert.equal(listLabels(await read('a,y\n1,+\n2,-\n3,+\n')), ['+', '-', '+']);
});

test('new data is matched by column name, and may add columns or omit the label', async () => {
  const train = await read(people);
  const later =
    'city,source,member,joined,age\nRome,web,no,2020-01-03,\nParis,web,yes,2020-01-02,34\nOslo,shop,no,2020-01-05,36\n';
  const got = await read(later, { like: train });
  const day = 18263;
  assert.equal(wholeRows(got), [
    [40, 0, 1, 0, 0, day + 1],
    [34, 1, 0, 0, 1, day],
    [36, 0, 0, 0, 0, day + 3],
  ]);
  assert.match(got.notes?.join() ?? '', /columns that are not in the model: source/);
  assert.match(
    got.warnings.join(),
    /column "city": 1 cell has a value not seen in training, such as "Oslo"/,
  );
  const lacking = await captureLoadError(host, () =>
    read('age,city\n1,Rome\n2,Rome\n', { like: train }),
  );
  assert.match(lacking.message, /the model needs columns "member", "joined"/);
});

test('all-numeric test data may reorder its columns or put the label first', async () => {
  const train = await read('y,a,b\nu,1,20\nv,2,10\n', { label: 'y' });
  assert.is(train.columnNames.join(), 'a,b');
  const moved = await read('b,a\n20,1\n10,2\n', { like: train });
  assert.equal(listValues(moved), listValues(train));
  const bare = await read('y,a,b\nv,2,10\n', { like: train });
  assert.equal([listLabels(bare), listValues(bare)], [['v'], [[2, 10]]]);
});

test('row IDs are read from the ID column', async () => {
  const train = await read(people);
  const later = 'member,id,age,city,joined\nno,A-1,30,Rome,2020-01-03\nno,A-2,31,Rome,2020-01-03\n';
  const got = await read(later, { like: train, ids: true });
  assert.equal(got.ids, { column: 'id', parts: [{ rows: 2, lines: 'A-1\nA-2' }] });
  assert.is(got.unlabelled, true);
});

test('multiple files need the same column order only if names repeat', async () => {
  const paths = ['a,a,b,y\n1,1,2,u\n', 'b,a,a,y\n2,1,1,v\n'].map((text) => put(host, text));
  const failure = await captureLoadError(host, () => loadPlainSamples(host, paths));
  assert.match(failure.message, /the columns must be those of .*, in the same order/);
});

test('labels that differ only by a trailing period are matched', async () => {
  const train = await read('a,y\n1,<=50K\n2,>50K\n');
  const got = await read('a,y\n1,<=50K.\n2,>50K.\n', { like: train });
  assert.equal(listLabels(got), ['<=50K', '>50K']);
});

test('--text counts words and reuses the vocabulary for new data', async () => {
  const text =
    'size,note,y\n1,red wheel and wheel,u\n2,blue door,v\n3,blue wheel,u\n4,red door,v\n5,grey,u\n';
  const train = await read(text, { table: { text: ['note'] } });
  assert.equal(train.columnNames, ['size', 'note:blue', 'note:door', 'note:red', 'note:wheel']);
  assert.equal(wholeRows(train)[0], [1, 0, 0, 1, 2]);
  const got = await read('note,size\n"wheel, unknown, door",7\n', { like: train });
  assert.equal(wholeRows(got), [[7, 0, 1, 0, 1]]);
});

test('--text keeps numbers as tokens', async () => {
  const text = 'note,y\nerror 404,u\n404 again,v\nerror 5,u\n';
  const train = await read(text, { table: { text: ['note'] } });
  assert.equal(train.columnNames, ['note:404', 'note:error']);
});

test('--phrases adds bigram features, including those with stop words', async () => {
  const text =
    'note,y\n"not good, dear",u\ngood and not dear,v\n"so good, not good",u\nnot dear,v\n';
  const table = { text: ['note'], phrases: true };
  const train = await read(text, { table });
  assert.equal(
    train.columnNames,
    ['dear', 'good', 'not dear', 'not good'].map((word) => `note:${word}`),
  );
  assert.equal(wholeRows(train)[0], [1, 1, 0, 1]);
  const got = await read('note\n"NOT a good, not dear"\n', { like: train });
  assert.equal(wholeRows(got), [[1, 1, 1, 1]]);
});

test('--tf-idf upweights rare words and normalizes for length', async () => {
  const text =
    'size,note,y\n1,red wheel and wheel,u\n2,blue red,v\n3,blue red,u\n4,wheel,v\n5,grey,u\n';
  const table = { text: ['note'], tfIdf: true };
  const train = await read(text, { table });
  assert.equal(train.columnNames, ['size', 'note:blue', 'note:red', 'note:wheel']);
  const [red, wheel] = [Math.log(6 / 3), (1 + Math.log(2)) * Math.log(6 / 2)];
  const own = [1, 0, red / Math.hypot(red, wheel), wheel / Math.hypot(red, wheel)];
  wholeRows(train)[0]!.forEach((x, j) => assert.ok(Math.abs(x - own[j]!) < 1e-5, `${x}`));
  const got = await read('note,size\n"blue, unknown, blue",7\n', { like: train });
  assert.equal(wholeRows(got), [[7, 1, 0, 0]]);
  const failure = await captureLoadError(host, () => read(text, { table: { tfIdf: true } }));
  assert.match(failure.message, /but there are none: select them with --text/);
});

test('inspect reports the contents and the role of each column', async () => {
  const found = await inspectFile(put(host, people), {}, host);
  assert.equal([found.format, found.rows, found.delimiter, found.hasHeader], ['csv', 4, ',', true]);
  const [id, age, city, , joined, notes, label] = found.columns ?? [];
  assert.match(id?.use ?? '', /dropped: ID-like \(/);
  assert.equal(
    [age?.kind, age?.missing, age?.range],
    ['numbers', 1, { min: 34, max: 50, mean: 40 }],
  );
  assert.equal([city?.distinct, city?.mostFrequent?.[0]], [2, { value: 'Paris', count: 2 }]);
  assert.equal([joined?.kind, joined?.sample], ['dates', '2020-01-02']);
  assert.equal(joined?.dates, { first: '2020-01-02', last: '2020-01-05' });
  assert.equal([id?.role, joined?.role, label?.role], ['out', 'feature', 'label']);
  assert.match(notes?.use ?? '', /--text/);
  assert.match(label?.use ?? '', /the target/);
});

test('inspect reports date ranges using the detected day/month order', async () => {
  const text = 'when,y\n03/04/2001,1\n05/02/2001,2\n04/01/2001,3\n';
  for (const [dayFirst, first, last] of [
    [true, '2001-01-04', '2001-04-03'],
    [false, '2001-03-04', '2001-05-02'],
  ] as const) {
    const { columns = [] } = await inspectFile(put(host, text), { table: { dayFirst } }, host);
    assert.equal(columns[0]?.dates, { first, last });
  }
});

test('inspect shows YYYYMMDD values as dates', async () => {
  const text = 'date,y\n20090414,1\n20081028,2\n20081231,3\n';
  const { columns = [] } = await inspectFile(put(host, text), {}, host);
  assert.equal(columns[0]?.kind, 'dates');
  assert.equal(columns[0]?.dates, { first: '2008-10-28', last: '2009-04-14' });
  assert.equal(columns[0]?.range, undefined);
});

test('inspect computes ranges from the parsed values of formatted numbers', async () => {
  const inspectRanges = async (text: string) => {
    const { columns = [] } = await inspectFile(put(host, text), {}, host);
    return columns.map(({ range }) => range && [range.min, range.max, range.mean]);
  };
  const german = 'a;b;c\n12,5;1.234;7e-04\n3;2.000,5;0,5\n0,5;3;0,0003\n';
  assert.equal(await inspectRanges(german), [
    [0.5, 12.5, 16 / 3],
    [3, 2000.5, 3237.5 / 3],
    [0.0003, 0.5, 0.501 / 3],
  ]);
  const english = 'a,b\n"$1,234.50",1.5\n$ 3.50,2\n$2,1.234\n';
  assert.equal(await inspectRanges(english), [
    [2, 1234.5, 1240 / 3],
    [1.234, 2, 4.734 / 3],
  ]);
});

test('timestamps are not mistaken for libsvm, and space-delimited fields may be quoted', async () => {
  const times = await read('day,size\n2010/01/01 00:00,39.4\n2010/01/02 12:00,38.9\n', {
    labels: 'number',
  });
  assert.equal(
    [listValues(times), listLabels(times)],
    [[[14610], [14611.5]], [39.4, 38.9].map(Math.fround)],
  );
  const quoted =
    '"size" "first name" "sold"\n"1" 41 "a b" "no"\n"2" 36 "c" "yes"\n"3" 7 "c" "yes"\n';
  const got = await read(quoted);
  assert.equal(got.columnNames, ['size', 'first name=a b', 'first name=c']);
  assert.equal(wholeRows(got)[0], [41, 1, 0]);
});

test('the header of an all-string table is detected when row names contain commas', async () => {
  const rows = ['M1,SF,no', 'M2,BF,yes', 'M1,SF,no', 'M4,BF,yes', 'M2,SF,no'];
  const framed = rows.map((row, i) => `"${i + 1}","${row.replaceAll(',', '","')}"\n`).join('');
  const names = ['Site=M1', 'Site=M2', 'Site=M4', 'Use=BF', 'Use=SF'];
  assert.equal((await read(`"","Site","Use","sold"\n${framed}`)).columnNames, names);
  const blanks = framed.replaceAll('","', '" "');
  assert.equal((await read(`"Site" "Use" "sold"\n${blanks}`)).columnNames, names);
  const people = rows.map((_, i) => `"Allen, M. ${i}" ${i * 3} "${i % 2 ? 'yes' : 'no'}"\n`);
  const got = await read(`"size" "sold"\n${people.join('')}`);
  assert.equal([got.columnNames, got.data.length], [['size'], 5]);
});

test('two-digit years are read year-first only if no other order fits', async () => {
  const day = (text: string) => Date.parse(text) / 864e5;
  const days = async (dates: readonly string[]) => {
    const rows = dates.map((date, i) => `${date},${i % 2}`);
    return wholeRows(await read(`day,y\n${rows.join('\n')}\n`)).map(([x]) => x);
  };
  const first = ['95/01/26', '23/05/12', '04/03/02'];
  assert.equal(await days(first), [day('1995-01-26'), day('2023-05-12'), day('2004-03-02')]);
  const last = ['23/05/12', '04/03/02', '26/01/95'];
  assert.equal(await days(last), [day('2012-05-23'), day('2002-03-04'), day('1995-01-26')]);
});

test('a header is detected above dates with month names, but a date is not a header', async () => {
  const rows = [
    '3. März 2020,Oslo,a',
    '14. Mai 2021,Rome,b',
    '5. Juni 2021,Oslo,a',
    '6. Juli 2022,Rome,b',
  ];
  const named = await read(`when,town,y\n${rows.join('\n')}\n`);
  assert.equal([named.rows, named.warnings], [4, []]);
  assert.is((await read(`${rows.join('\n')}\n`)).rows, 4);
});

test('annotated integers such as ~125 or 140* load without warnings', async () => {
  const rows = ['ca. 120,0', '130,1', '~125,0', '140*,1', '122,0', '128,1'];
  const { warnings } = await read(`size,y\n${rows.join('\n')}\n`);
  assert.equal(warnings, []);
});

test('dropped rows do not contribute to imputation means', async () => {
  for (const wide of [false, true]) {
    const towns = Array.from({ length: 20 }, (_, i) => `t${i}`);
    const lines = ['1,7,a', '1e30,5,', ',3,b', '4,2,a'].map((line, i) => {
      return [line, ...(wide ? towns.map((town) => `${town}${i}`) : [])].join();
    });
    const text = `${['x,w,y', ...(wide ? towns : [])].join()}\n${lines.join('\n')}\n`;
    const table = wide ? { categorical: towns } : {};
    const got = await read(text, { label: 'y', table });
    assert.is(got.storage === 'csr', wide);
    assert.equal([got.rows, wholeRows(got)[1]![0]], [3, 2.5], '(1 + 4) / 2');
    const whole = await read(text, { label: 'y', table: { ...table, missing: 'drop' } });
    const means = whole.schema!.features.flatMap((own) => ('mean' in own ? [own.mean] : []));
    assert.equal([whole.rows, means.slice(0, 2)], [2, [2.5, 4.5]]);
  }
});

test('rows without a label add no category, in any dialect', async () => {
  const lines = [
    'town,y',
    'Rome,a',
    'Oslo,',
    '"Paris",b',
    '',
    'Bonn,"NA"',
    'Rome,b',
    'Riga, ? ',
    'Paris,a',
  ];
  for (const [delimiter, newline] of [
    [',', '\n'],
    [';', '\r\n'],
    ['\t', '\n'],
  ] as const) {
    const got = await read(lines.join(newline).replaceAll(',', delimiter), { label: 'y' });
    assert.equal([got.columnNames, got.rows], [['town=Paris', 'town=Rome'], 4]);
    assert.match(got.warnings.join(), 'dropped 3 rows');
  }
});

test('a plain column gets an offset if float32 rounds it, unless only its first rows are close', async () => {
  const listOffsets = async (step: number) => {
    const lines = Array.from({ length: 3000 }, (_, i) => `${1_750_000_000.5 + i * step},${i % 2}`);
    const { schema } = await read(lines.join('\n'));
    return schema!.features.map(({ offset }) => offset);
  };
  assert.equal([await listOffsets(700), await listOffsets(70_000)], [[1.751e9], [undefined]]);
});

test('missing values are imputed with the weighted mean, for dense and sparse data', async () => {
  const cells = ['1,1,a', ',3,b', '5,3,a', '9,,b', '9,0,a'];
  const towns = 'pqrstuvabcdefg'.split('');
  for (const wide of [false, true]) {
    const others = (i: number) => (wide ? towns.map((town) => `,${town}${i === 1 ? 0 : i}`) : []);
    const header = ['x,w,y', ...(wide ? towns.map((town) => `,${town}`) : [])].join('');
    const lines = cells.map((line, i) => [line, ...others(i)].join(''));
    const table = wide ? { categorical: towns } : {};
    const options = {
      label: 'y',
      rowColumns: { weights: 'w' },
      weightRules: { dropsInvalid: true },
      table,
    };
    const got = await read(`${header}\n${lines.join('\n')}\n`, options);
    assert.is(got.storage, wide ? 'csr' : 'f32');
    assert.is(wholeRows(got)[1]![0], 4, '(1 · 1 + 3 · 5) / 4');
  }
  const plain = { label: 'y', rowColumns: { weights: 'w' } };
  const whole = await read('x,w,y\n1,1,a\n5,3,b\n', plain);
  const later = await read('x,w,y\n,1,a\n', { like: whole });
  assert.is(wholeRows(later)[0]![0], 4);
});

test.run();
