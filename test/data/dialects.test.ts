// Detects the dialect of text tables from their first lines: separator, header lines, and first row.
import { rmSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { probeFile } from '../../src/data/probe/probe.ts';
import type { CsvShape, Probe } from '../../src/data/probe/shapes.ts';
import type { ProbeTask } from '../../src/data/tasks.ts';
import { toTexts } from '../helpers/messages.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-dialects-'));
test.after(() => rmSync(folder, { recursive: true }));

type ProbeOptions = Partial<ProbeTask>;

function detectDialect(lines: readonly string[] | string | Buffer, said: ProbeOptions = {}) {
  const path = join(folder, 'table');
  writeFileSync(path, Array.isArray(lines) ? `${lines.join('\n')}\n` : (lines as string | Buffer));
  const result = probeFile({ kind: 'probe', purpose: 'samples', path, ...said });
  assert.is(result.kind, 'probe', JSON.stringify(result));
  const found = (result as { readonly probe: Probe }).probe;
  const { fields, names, doubts, delimiter } = found.shape as CsvShape;
  const warnings = [...toTexts(found.tidying!.notes), ...toTexts(doubts)];
  return {
    fields,
    names,
    row: found.dataLine,
    doubts: warnings,
    delimiter: String.fromCharCode(delimiter),
  };
}

const model = { names: ['town', 'price'], columns: [2, 1] };
const single: readonly (readonly [
  string,
  readonly string[],
  names: readonly string[],
  ProbeOptions?,
])[] = [
  ['towns', ['town', 'New York', 'Paris', 'San Francisco'], ['town']],
  ['two-word town names', ['town', 'New York', 'Los Angeles', 'San Francisco'], ['town']],
  ['towns without a header', ['New York', 'Paris', 'San Francisco', 'Rome'], []],
  ['headerless towns at prediction time', ['New York', 'Los Angeles', 'San Francisco'], [], model],
  ['towns with a header known to the model', ['Town', 'Rome', 'Oslo', 'Bonn'], ['Town'], model],
  ['texts in quotes', ['review', '"good, cheap"', '"bad, slow, dear"', '"fine"'], ['review']],
  ['texts with commas', ['review', 'good, cheap', 'bad, slow', 'never, ever', 'no'], ['review']],
  [
    'quoted strings with an explicit comma delimiter',
    ['"a, b"', '"c, d"', 'e', 'f g'],
    [],
    { delimiter: ',' },
  ],
  [
    'strings with commas and a header',
    ['My words', 'a, b', 'c', 'd, e, f'],
    ['My words'],
    { header: true },
  ],
  ['times', ['when', '2024-03-04 01:00:00+01:00', '2024-03-05 02:00:00+01:00'], ['when']],
  ['times without a header', ['2024-03-04 01:00', '2024-03-05 02:00', '2024-03-06 02:00'], []],
  ['dates in words', ['4 Mar 2021', '5 Mar 2021', '16 April 2021'], []],
  ['dates with commas', ['Mon, 4 Mar 2024', 'Tue, 5 Mar 2024', 'Wed, 6 Mar 2024'], []],
  ['decimal commas', ['price', '3,50', '4,25', '7'], ['price']],
  ['thousands', ['price', '1 250', '3 400', '12 000'], ['price']],
  ['weights', ['8.2 kg', '9.1 kg', '7 kg'], []],
  ['numbers', ['x', '1', '2', '3'], ['x']],
  ['numbers without a header', ['1', '2', '3'], []],
];

for (const [name, lines, names, said] of single) {
  test(`detects a single column: ${name}`, () => {
    const found = detectDialect(lines, said);
    assert.equal([found.fields, found.names, found.row], [1, names, names.length + 1]);
  });
}

const several: readonly (readonly [
  string,
  readonly string[],
  names: readonly string[],
  row: number,
  ProbeOptions?,
])[] = [
  [
    'a title above texts',
    ['Sales', 'name,town', 'Bob,Rome', 'Ann,Oslo', 'Eve,Rome'],
    ['name', 'town'],
    3,
  ],
  ['a title above numbers', ['Data', '1.5 2.5', '2 3', '4 5'], [], 2],
  ['rows with names and one column', ['"x"', '"1" 0.5', '"2" 0.7'], ['', 'x'], 2],
  [
    'rows that end with a delimiter',
    ['a,b,c', '1,2,3,', '4,5,6,', '7,8,9,'],
    ['a', 'b', 'c', ''],
    2,
  ],
  [
    'space-delimited dates and times',
    ['2024-03-04 01:00 1.5', '2024-03-05 02:00 2.5', '2024-03-06 02:30 7'],
    [],
    1,
  ],
  ['a spreadsheet error in the first cell', ['a,b', '#DIV/0!,1', '2,3', '4,5'], ['a', 'b'], 2],
  [
    'values that start with a comment character',
    ['tag,count', '#ai,5', '#ml,3', 'bob,3', 'eve,4', 'joe,5'],
    ['tag', 'count'],
    2,
  ],
  [
    'a comment below the header',
    ['tag,count', '# made by hand', 'bob,3', 'eve,4', 'joe,5'],
    ['tag', 'count'],
    3,
  ],
  [
    'one column with a trailing delimiter',
    ['town,', 'Rome,', 'New York,', 'Oslo,'],
    ['town', ''],
    2,
  ],
  ['two words a line', ['big red', 'small red', 'big blue', 'small blue'], [], 1],
  [
    'years as column names',
    ['country,1990,1991,1992', 'Chad,1.5,2,3', 'Peru,4,5.25,6'],
    ['country', '1990', '1991', '1992'],
    2,
  ],
  [
    'dates as column names',
    ['Region,Lat,1/22/20,1/23/20,1/24/20', 'Hubei,30.9,0,2,17', 'Ohio,40.3,1,1,5'],
    ['Region', 'Lat', '1/22/20', '1/23/20', '1/24/20'],
    2,
  ],
  ['rows of years', ['Ann,1990,1991,1992', 'Bob,1991,1992,1993', 'Cem,1980,1990,2000'], [], 1],
  [
    'column names known to the model',
    ['price|town', 'a b|c d', 'e f|g h'],
    ['price', 'town'],
    2,
    model,
  ],
  [
    'groups above the names',
    ['2019,,2020,,', 'q1,q2,q1,q2,y', '1,2,3,4,0', '5,6,7,8,1', '9,1,2,3,0'],
    ['2019 q1', '2019 q2', '2020 q1', '2020 q2', 'y'],
    3,
  ],
  [
    'years below groups',
    ['id,costs,,sales,', ',2019,2020,2019,2020', 'a,1,2,3,4', 'b,5,6,7,8', 'c,9,1,2,3'],
    ['id', 'costs 2019', 'costs 2020', 'sales 2019', 'sales 2020'],
    3,
  ],
  [
    'groups in two lines, the second the same throughout',
    ['2021,,2022,', 'Q1,Q1,Q1,Q1', 'sold,cost,sold,cost', '1,2,3,4', '5,6,7,8', '9,1,2,3'],
    ['2021 Q1 sold', '2021 Q1 cost', '2022 Q1 sold', '2022 Q1 cost'],
    4,
  ],
  [
    'groups that are not needed',
    ['who,,what,', 'age,size,price,count', '1,2,3,4', '5,6,7,8', '9,1,2,3'],
    ['age', 'size', 'price', 'count'],
    3,
  ],
  [
    'groups, names and units',
    ['a;a;b;b', 'x;y;x;y', 'kg;cm;kg;cm', '1;2;3;4', '5;6;7;8', '9;1;2;3'],
    ['a x', 'a y', 'b x', 'b y'],
    4,
  ],
  [
    'units',
    ['weight,size,price', 'kg,cm,€', '1,2,3', '4,5,6', '7,8,9'],
    ['weight', 'size', 'price'],
    3,
  ],
  [
    'questions and their ids, as Qualtrics writes them',
    [
      'Duration,Q1,Q2',
      'Duration (in seconds),How easy was it?,How was the visit?',
      '"{""ImportId"":""duration""}","{""ImportId"":""QID1""}","{""ImportId"":""QID2""}"',
      '173,2,Unhappy',
      '562,4,Happy',
      '98,5,Happy',
    ],
    ['Duration', 'Q1', 'Q2'],
    4,
  ],
  [
    'Orange type and role rows',
    ['diagnosis\tmarker\tdose', 'd\tc\td', 'class\t\t', 'pos\t5.54\tlo', 'neg\t3.7\thi'],
    ['diagnosis', 'marker', 'dose'],
    4,
  ],
  ['digits of another script', ['size,price', '۱۲۳,۴۵۶', '۷۸,۹۱', '۲۳,۱۴۵'], ['size', 'price'], 2],
  [
    'lists between quotes',
    ['id,body', ...[1, 2, 3, 4].map((i) => `${i},"deck; tide; rope; captain ${i}; sail"`)],
    ['id', 'body'],
    2,
  ],
  [
    'an HTML entity before the closing quote',
    ['id,body', ...[1, 2, 3, 4].map((i) => `${i},"tide&nbsp;&amp; ${i}&#39;s rope&nbsp;"`)],
    ['id', 'body'],
    2,
  ],
  [
    'a first row with a text among its values',
    ['name,age', 'Bob,unknown', 'Ann,34', 'Eve,50', 'Joe,7'],
    ['name', 'age'],
    2,
  ],
];

for (const [name, lines, names, row, said] of several) {
  test(`detects the header and first row: ${name}`, () => {
    const found = detectDialect(lines, said);
    assert.equal([found.names, found.row], [names, row]);
    assert.ok(found.fields > 1 && [0, found.fields].includes(names.length));
  });
}

for (const [name, by] of [
  ['tabs', '\t'],
  ['commas', ','],
  ['semicolons', ';'],
  ['blanks', ' '],
] as const) {
  test(`detects R output with quoted headers and unnamed row names (${name})`, () => {
    const rows = [
      ['"east"', '"north"', 4],
      ['NA', '"south"', 3],
      [1.5, '"a b"', 7],
    ];
    const lines = [
      ['"height"', '"my region"', '"dose"'].join(by),
      ...rows.map((row, i) => [`"${i + 1}"`, ...row].join(by)),
    ];
    const { delimiter, names, row } = detectDialect(lines);
    assert.equal([delimiter, names, row], [by, ['', 'height', 'my region', 'dose'], 2]);
  });
}

test('in a single column, a blank line ends a title, and later ones are missing values', () => {
  for (const gap of ['', '""']) {
    const towns = ['town', 'New York', 'Rome', 'Paris', 'Oslo'];
    const titled = detectDialect(['Towns of March', gap, ...towns]);
    assert.equal([titled.names, titled.row], [['town'], 4]);
    assert.match(titled.doubts.join(), /above the table/);
    const gaps = detectDialect([...towns, gap, 'Rome', gap, 'Paris']);
    assert.equal([gaps.names, gaps.row], [['town'], 2]);
    const first = detectDialect(['town', gap, ...towns.slice(1)]);
    assert.equal([first.names, first.doubts.length], [['town'], 1]);
    assert.is(detectDialect(['New York', gap, ...towns.slice(2)]).row, 1);
  }
});

test('multi-line fields are detected and marked for rewriting', () => {
  const path = join(folder, 'wrapped');
  const rows = Array.from({ length: 8 }, (_, i) => `"good\n\n, number ${i}\nreally"`);
  for (const [lines, delimiter] of [
    [['review', ...rows], '\t'],
    [['review,mood', ...rows.map((row) => `${row},good`)], ','],
  ] as const) {
    writeFileSync(path, lines.join('\n'));
    const found = probeFile({ kind: 'probe', purpose: 'samples', path });
    const wrapped = { kind: 'wrapped', wrapping: 'text' };
    assert.equal(found, { ...wrapped, delimiter: delimiter.charCodeAt(0) });
  }
});

test('wide tables are detected with any delimiter and line ending', () => {
  for (const columns of [4000, 12_000]) {
    const names = Array.from({ length: columns }, (_, i) => `GENE_${i}_of_many`);
    for (const [by, end] of [
      [',', '\n'],
      ['\t', '\r\n'],
    ] as const) {
      // Cells of different lengths: no two lines have the same fields in the same characters.
      const rows = [1, 22, 333].map((value) => names.map(() => value * 1.5).join(by));
      const found = detectDialect([names.join(by), ...rows].join(end));
      assert.equal([found.delimiter, found.fields, found.row], [by, columns, 2]);
      const bare = detectDialect(rows.join(end));
      assert.equal([bare.delimiter, bare.fields, bare.names], [by, columns, []]);
    }
  }
});

const foreign = [
  ['1 |a x:1 y |b z', '-1 |a x:2'],
  ['1 1.0 tag|f x y:2', "2 0.5 'tag|f z:3"],
  ['1 |text great movie', '-1 |text bad film'],
  ['1|f a:1 b:2', '0|f a:2 c:1'],
  ['1 |a x y', '0 |b z w'],
  ['1,3 |f a:1 b', '2 |f c:2 d'],
  ['shared |user a b', '0:1:0.5 |action x', '|action y'],
];
for (const lines of foreign) {
  test(`Vowpal Wabbit format is recognized and rejected: ${lines[0]}`, () => {
    const rule = /table:1:1: this is Vowpal Wabbit's format.*libsvm.*; found "/;
    assert.throws(() => detectDialect(lines), rule);
  });
}

test('libffm is rejected with a conversion, but times of day are a table', () => {
  for (const line of ['1 0:3:1 1:12:0.5', '0:3:1 1:12:1', '-1,0:3:1,1:12:1', '1\t0:3:1'])
    assert.throws(
      () => detectDialect([line, line]),
      /libffm's format.*(sed -E|removing each)/,
      line,
    );
  assert.throws(() => detectDialect(['1 user:3:1 ad:9:1', '0 age:4 ad:8']), /named features/);
  assert.is(detectDialect(['1,08:15:00,9:30:10', '0,12:00:59,13:01:00']).fields, 3);
});

test('a cell of several lines may end with a comma, in any column', () => {
  // To a file with commas, the end of these notes would open a cell.
  const sentence = (_: unknown, i: number) => `${'one, two '.repeat(i % 4)}three four.`;
  const note = (row: number) => `"${Array.from({ length: 9 + (row % 5) }, sentence).join('\n')},"`;
  for (const delimiter of [';', '\t', '|'])
    for (const at of [0, 1, 2]) {
      const format = (cells: string[], cell: string) =>
        cells.toSpliced(at, 0, cell).join(delimiter);
      const rows = Array.from({ length: 30 }, (_, i) => format([`${i}`, 'north'], note(i)));
      const path = join(folder, 'table');
      writeFileSync(path, `${[format(['count', 'shop'], 'note'), ...rows].join('\n')}\n`);
      // Such a file is rewritten first, with the delimiter that was found.
      const expected = { kind: 'wrapped', wrapping: 'text', delimiter: delimiter.charCodeAt(0) };
      assert.equal(probeFile({ kind: 'probe', purpose: 'samples', path }), expected);
    }
});

test.run();
