// Spreadsheets: merged cells, multi-row headers, times and durations.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorkbook } from '../../helpers/archives.ts';
import { openAsText } from '../../helpers/opened.ts';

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

test('workbook: reads times of day and durations', async () => {
  const formats = ['h:mm', '[h]:mm:ss', 'mm:ss.0', 'h:mm AM/PM'];
  const cells = [0.34375, 1.25, 0.34375 + 44_000, 1.5 / 86_400, 30 / 24];
  const styles = [3, 4, 3, 5, 6];
  const row = cells.map((cell, i) => `<c s="${styles[i]}"><v>${cell}</v></c>`).join('');
  const book = createWorkbook({ a: `<row>${row}</row>` }, [], '', formats);
  const { lines } = await openAsText(book, { wrapping: 'zip' });
  assert.equal(lines, ['08:15:00,30:00:00,08:15:00,00:00:01.500,06:00:00']);
});

test.run();
