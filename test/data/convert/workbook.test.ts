// Spreadsheets: merged cells, multi-row headers, cell types, number formats, and the parts of the archive.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { classifyFormat } from '../../../src/data/convert/tables/formats.ts';
import { readLinesOrText } from '../../../src/models/anywhere/page/read-table.ts';
import { createWorkbook, createZip, listWorkbookFiles } from '../../helpers/archives.ts';
import { openAsText, openFailure } from '../../helpers/opened.ts';

const letters = 'ABCDEFGH';

/** Rows of cells, null where one is left out, and the merged ones as `B1:C1`. */
function createSheet(
  rows: readonly (readonly (string | number | null)[])[],
  merges: readonly string[],
) {
  const xml = rows.map((cells, row) => {
    const all = cells.map((cell, i) => {
      const place = `r="${letters[i]}${row + 1}"`;
      if (cell === null) return `<c ${place}/>`;
      if (typeof cell === 'number') return `<c ${place}><v>${cell}</v></c>`;
      return `<c ${place} t="inlineStr"><is><t>${cell}</t></is></c>`;
    });
    return `<row r="${row + 1}">${all.join('')}</row>`;
  });
  const merged = merges.map((ref) => `<mergeCell ref="${ref}"/>`).join('');
  return `${xml.join('')}</sheetData><mergeCells>${merged}</mergeCells><sheetData>`;
}

const readLines = async (sheet: string) =>
  (await openAsText(createWorkbook({ a: sheet }), { wrapping: 'zip' })).lines;

const body = [
  ['North', 1, 2, 'yes'],
  ['South', 3, 4, 'no'],
] as const;
const written = ['North,1,2,yes', 'South,3,4,no'];

const headers: readonly (readonly [
  what: string,
  rows: readonly (readonly (string | number | null)[])[],
  merges: readonly string[],
  lines: readonly string[],
])[] = [
  [
    'two rows, with vertical and horizontal merges',
    [
      ['Region', 'Sales', null, 'Paid'],
      [null, 'Q1', 'Q2', null],
    ],
    ['A1:A2', 'B1:C1', 'D1:D2'],
    ['', 'Region,Sales Q1,Sales Q2,Paid'],
  ],
  [
    'two rows, years below, a title above',
    [
      ['Our sales', null, null, null],
      [null, 'Sales', null, null],
      ['Region', 2019, 2020, 'Paid'],
    ],
    ['A1:D1', 'B2:C2'],
    ['Our sales,,,', '', 'Region,Sales 2019,Sales 2020,Paid'],
  ],
  [
    'three rows',
    [
      ['Region', 'Shop', null, null],
      [null, 'Sales', null, 'Paid'],
      [null, 'Q1', 'Q2', null],
    ],
    ['A1:A3', 'B1:D1', 'B2:C2', 'D2:D3'],
    ['', '', 'Region,Shop Sales Q1,Shop Sales Q2,Shop Paid'],
  ],
  [
    'two rows, and the name of the index in a third one',
    [
      [null, 'Sales', null, 'Paid'],
      [null, 'Q1', 'Q2', 'late'],
      ['Region', null, null, null],
    ],
    ['B1:C1'],
    ['', '', 'Region,Sales Q1,Sales Q2,Paid late'],
  ],
  ['one row', [['Region', 'Sales', null, 'Paid']], ['B1:C1'], ['Region,Sales 1,Sales 2,Paid']],
];
for (const [what, rows, merges, lines] of headers) {
  test(`workbook: reads merged headers in ${what}`, async () => {
    assert.equal(await readLines(createSheet([...rows, ...body], merges)), [...lines, ...written]);
  });
}

test('workbook: merged cells fill their range, except for titles', async () => {
  const rows = [
    ['region', 'a', 'b', 'paid'],
    ['North', 1, 2, 'yes'],
    [null, 5, null, 'no'],
    ['All of the south', null, null, null],
    ['South', 3, 4, 'no'],
  ];
  assert.equal(await readLines(createSheet(rows, ['A2:A3', 'B3:C3', 'A4:D4', 'F1:H9'])), [
    'region,a,b,paid',
    'North,1,2,yes',
    'North,5,5,no',
    'All of the south,,,',
    'South,3,4,no',
  ]);
});

const formats = ['h:mm AM/PM', '[h]:mm:ss', 'mm:ss.0'];
const styles = { number: 0, date: 1, time: 3, elapsed: 4, span: 5 };

/** Each case is a row of its own, with a number beside it so that an empty cell keeps its line. */
async function assertCells(
  cases: readonly (readonly [xml: string, text: string])[],
  properties = '',
) {
  const rows = cases.map(([xml]) => `<row>${xml}<c><v>1</v></c></row>`).join('');
  const texts = ['<t>first</t>', '<r><t>a_x005F_x0041_</t></r><r><t>_x0042__X0043_</t></r>'];
  const book = createWorkbook({ a: rows }, texts, properties, formats);
  const { lines } = await openAsText(book, { wrapping: 'zip' });
  assert.equal(
    cases.map(([xml], i) => [xml, lines[i]!.slice(0, -2)]),
    cases,
  );
}

const typed = (type: string, value: string | number, style = 0) =>
  `<c t="${type}" s="${style}"><v>${value}</v></c>`;

test('workbook: a cell without a value is missing, whatever its type', () =>
  assertCells([
    [typed('s', 0), 'first'],
    ...['b', 'd', 'e', 'inlineStr', 'n', 's', 'str'].flatMap((type) =>
      ['', '<v/>', '<v> </v>', '<is/>'].map((xml) => [`<c t="${type}">${xml}</c>`, ''] as const),
    ),
  ]));

test('workbook: reads every type of cell, and keeps the spelling of a value of another type', () =>
  assertCells([
    [typed('b', ' true\n'), 'TRUE'],
    [typed('b', 'False'), 'FALSE'],
    [typed('b', 1), 'TRUE'],
    [typed('b', 0), 'FALSE'],
    [typed('b', 'maybe'), 'maybe'],
    [typed('n', ' 1.5E-3 '), '0.0015'],
    [typed('n', '9007199254740993'), '9007199254740993'],
    [typed('n', '0x10'), '0x10'],
    [typed('n', '1,5'), '"1,5"'],
    [typed('e', '#N/A'), ''],
    [typed('s', ' 1 '), 'a_x0041_B_X0043_'],
    ['<c t="str"><f>A1</f><v>x_x0041_</v></c>', 'xA'],
    ['<c t="str"><f>""</f><v/></c>', ''],
    ['<c><f t="shared" si="0"/><v>7</v></c>', '7'],
    ['<c t="inlineStr"><v>0</v><is><r><t>a</t></r><r><t>b</t></r></is></c>', 'ab'],
    ['<c t="inlineStr"><is><t>東京</t><rPh><t>トウキョウ</t></rPh></is></c>', '東京'],
    ['<c t="inlineStr"><v>a</v></c>', 'a'],
    ['<c><is><t>a</t></is></c>', 'a'],
    ['<x:c xmlns:x="x" xmlns:t="y"><x:v>2.50</x:v></x:c>', '2.5'],
  ]));

test('workbook: a serial number and its ISO 8601 form give the same text', () => {
  const cases = [
    ['date', 46_085, '2026-03-04T00:00:00.000Z', '2026-03-04'],
    ['date', 46_085.5 + 0.1 / 86_400, '2026-03-04T12:00:00.0999998', '2026-03-04 12:00:00.100'],
    ['date', -18_260, '1850-01-01', '1850-01-01'],
    ['date', -0.25, '1899-12-29T18:00', '1899-12-29 18:00:00'],
    ['date', 1, '1900-01-01', '1900-01-01'],
    ['date', 61, '1900-03-01', '1900-03-01'],
    ['time', 0.34375, '08:15:00.000', '08:15:00'],
    ['time', 1.25, '1899-12-31T06:00:00', '06:00:00'],
    ['time', 44_000.34375, '2020-06-18T08:15:00', '2020-06-18 08:15:00'],
    ['span', 1.5 / 86_400, 'T00:00:01.5', '00:00:01.500'],
    ['span', 1.25, 'P1DT6H', '30:00:00'],
    ['span', -18_259.5, '1850-01-01T12:00:00', '1850-01-01 12:00:00'],
    ['elapsed', 1.25, 'PT30H0M0.000S', '30:00:00'],
    ['elapsed', -1 / 48, '-PT30M', '-00:30:00'],
    ['elapsed', 2000, 'PT48000H', '48000:00:00'],
  ] as const;
  return assertCells([
    ...cases.flatMap(([display, days, iso, text]) => [
      [typed('n', days, styles[display]), text] as const,
      [typed('d', iso, styles[display]), text] as const,
    ]),
    [typed('n', 20_260_304, styles.date), '20260304'],
    [typed('d', '2026-03-04'), '2026-03-04'],
    [typed('d', '2026-02-30'), '2026-02-30'],
    [typed('d', '2026-03-04T12:00:00+02:00'), '2026-03-04T12:00:00+02:00'],
  ]);
});

test('workbook: the 1904 system has no 29 February 1900', () =>
  assertCells(
    [
      [typed('n', 1, styles.date), '1904-01-02'],
      [typed('n', -1, styles.date), '1903-12-31'],
      [typed('d', '1904-01-02T06:00:00', styles.elapsed), '30:00:00'],
    ],
    'date1904="true"',
  ));

const displays = {
  number: [
    ...[0, 4, 11, 37, 44, 48, 49, 59, 70, 200],
    ...['General', 'GENERAL" days"', 'G/標準', '@', ';;;', '0.00E+00', '# ?/?', '0.0 days', '0\\h'],
    ...['[Red]0;[Magenta]-0', '#,##0 [$USD-409]', '0 "d;y"', '_(* #,##0_s', '[<3000]0;yyyy'],
  ],
  date: [
    ...[14, 17, 22, 27, 31, 36, 50, 54, 58, 71, 74, 77, 81],
    ...['D.M.YY', 'mmm', 'mm', 'dddd', '[$-F800]dddd\\,\\ mmmm', '[$-411]ggge"年"', 'bbbb', 'aaa'],
    ...['ว/ด/ปปปป', 'yyyy-mm-dd"T"hh:mm:ss.000+00:00', '[=0]"-";dd/mm', '"a;b"d/m;@'],
  ],
  time: [18, 21, 32, 35, 52, 56, 75, 76, 'H:MM', '[$-409]h AM/PM', 'ช:นน', '[<1]h:mm;d/m/yy'],
  span: [45, 47, 78, 80, 'mm:ss.000', 'ss,00', 'd "days" h:mm', '[Blue]m:ss'],
  elapsed: [46, 79, '[h]', '[MM]:SS', '[ss].00', '[ช]:นน', '[<1]h:mm;[h]:mm', '[Red][hh]:mm'],
};
for (const [display, cases] of Object.entries(displays)) {
  test(`workbook: built-in formats and patterns of the kind ${display}`, () => {
    const classify = (one: string | number) =>
      typeof one === 'number' ? classifyFormat(one, undefined) : classifyFormat(14, one);
    assert.equal(
      cases.filter((one) => classify(one) !== display),
      [],
    );
  });
}

test('workbook: references may be absent, absolute or out of order', async () => {
  const cell = (reference: string, value: number) => `<c ${reference}><v>${value}</v></c>`;
  const rows = [
    cell('r="C1"', 3) + cell('r="$A$1"', 1) + cell('', 2),
    cell('r="b3"', 5),
    cell('', 4),
  ];
  const sheet = rows.map((row) => `<row>${row}</row>`).join('');
  assert.equal(await readLines(sheet), ['1,2,3', '', ',5,', '4,,']);
});

const sample = listWorkbookFiles(
  { a: `<row>${typed('s', 0)}${typed('n', 46_085, 1)}</row>`, b: `<row>${typed('n', 7)}</row>` },
  ['<t>é</t>'],
);
const mapFiles = (change: (name: string, xml: string) => readonly [string, string | Buffer]) =>
  createZip(Object.fromEntries(Object.entries(sample).map(([name, xml]) => change(name, xml))));
const replaceXml = (from: string | RegExp, to: string) =>
  mapFiles((name, xml) => [name, xml.replace(from, to)]);

const packages = {
  'backslashes in names': mapFiles((name, xml) => [name.replaceAll('/', '\\'), xml]),
  'absolute names in capitals': mapFiles((name, xml) => [`/${name.toUpperCase()}`, xml]),
  'targets with dots': replaceXml('"worksheets/', '"../xl/./worksheets\\'),
  'escaped targets': mapFiles((name, xml) => [
    name.replace('sheet0', 'a é'),
    xml.replace('sheet0', 'a%20%C3%A9'),
  ]),
  'no relationship to its strings': replaceXml(/<Relationship Id="t"[^>]*>/, ''),
  'another name for its main part': createZip({
    ...Object.fromEntries(
      Object.entries(sample).map(([name, xml]) => [name.replace('workbook', 'main'), xml]),
    ),
    '_rels/.rels': '<Relationship Type="http://x/officeDocument" Target="xl/main.xml"/>',
  }),
  'UTF-16': mapFiles((name, xml) => [name, Buffer.from(`\ufeff${xml}`, 'utf16le').swap16()]),
  'alternate styles': replaceXml(
    '<xf numFmtId="0"/>',
    '<mc:AlternateContent><mc:Choice>$&</mc:Choice><mc:Fallback>$&</mc:Fallback></mc:AlternateContent>',
  ),
  'a line break after it': Buffer.concat([createZip(sample), Buffer.from('\r\n')]),
  'a web page after it': Buffer.concat([createZip(sample), Buffer.from('<p>'.repeat(50_000))]),
};
for (const [what, bytes] of Object.entries(packages)) {
  test(`workbook: Node and pages read a file with ${what}`, async () => {
    assert.equal((await openAsText(bytes, { wrapping: 'zip' })).lines, ['é,2026-03-04']);
    assert.equal(await readLinesOrText({ name: 'a.xlsx', bytes }), [['é', '2026-03-04']]);
  });
}

test('workbook: a missing text, value or sheet is an error, and is not replaced', async () => {
  const cases = [
    [replaceXml('<v>0</v>', '<v>1</v>'), /cell A1: the workbook lacks the text/],
    [replaceXml('<v>46085</v>', '<f>NOW()</f>'), /cell B1: .* no cached value/],
    [replaceXml('sheet0.xml', 'lost.xml'), /it lacks the sheet "a"/],
    [replaceXml('<c ', '<c r="AAAAAAA1" '), /outside its sheet/],
    [replaceXml('<row>', '<row r="9999999999">'), /outside its sheet/],
    [createZip(sample).subarray(0, -1), /truncated/],
  ] as const;
  for (const [bytes, rule] of cases) {
    const failure = await openFailure(bytes, { wrapping: 'zip' });
    assert.match(failure, /^ERR_DATA FILE: /);
    assert.match(failure, rule);
  }
});

test.run();
