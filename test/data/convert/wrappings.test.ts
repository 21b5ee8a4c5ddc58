// A table loads identically from any container format, and unsupported formats are reported with advice.
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { unsupportedFormatError } from '../../../src/data/convert/errors.ts';
import { encryptedZip, createNpy, createWorkbook, createZip } from '../../helpers/archives.ts';
import { captureLoadError, put, loadPlainSamples } from '../../helpers/loading.ts';
import {
  assertShares,
  closeShares,
  getTestHost,
  loadShares,
  values,
} from '../../helpers/shares.ts';
import { closeHosts, host } from '../../helpers/ways.ts';
import type { SamplesOptions } from '../../../src/data/load/sample-options.ts';
import type { LoadNote } from '../../../src/data/tasks.ts';
import { formatMessage } from '../../../src/base/message.ts';

test.after(async () => {
  await closeHosts();
  await closeShares();
});

const plain =
  'height,born,member,city,kind\n1.5,2020-01-05,true,Köln,a\n0.25,2020-02-29,false,Paris,b\n' +
  ',2021-12-31,true,,a\n7,2022-07-04,false,Köln,b\n';

const base64 = (text: string) => Buffer.from(text, 'base64');

const bzip2 = base64(
  'QlpoOTFBWSZTWX5D8NUAADDfjAAQAAd+oAAIQAA/754gAQAIACAAchqhp5CaZNNBiAZBqbSnqQPRqP1NTCNtU0KU8IXwDYrL' +
    '1zsYh8uGebia5IgUkYuCAkqst1xVkFAEFWBLG9C0hqNCIQYcCo3bS8WnbaNo5fR2DR8DwYR09BJGSwhYKoqPxdyRThQkH5D8NUA=',
);
const xz = base64(
  '/Td6WFoAAATm1rRGAgAhARYAAAB0L+Wj4ACFAGtdADQZSXHqpp6uIX8YvB7Qnbx+fCtGAdveOSvqNIp7KTZ/de+oKrml87VL' +
    'IXgfmyWOB5TSy0auEuHFuod5etXAKRFQio53h3trGlbM93XkT3vtPNbqeP9JSST51GdFG5GfUlRSyB80IkjwywAAAAB6JGqu' +
    'qJtDYwABhwGGAQAA3VpwNLHEZ/sCAAAAAARZWg==',
);
const zstd = base64(
  'KLUv/SSGbQMAsgYXHKA5B89VVY2c0ruxXmtdvs2wqX3xWydxjf+1AAbLCavE6r83sZpZoGfKvvdyjqBsh1/kNMXF9Qd2NUeH' +
    'qgw/SU4Pq2x1v/cAsJVE2HiaELF87nmPo4ScJ7PAxwQEAFAgQKpb1WpkBoTaA41PH28=',
);
const parquet = base64(
  'UEFSMRUAFTwVOCwVCBUAFQYVBhwAAAAeGAIAAAADCwAFAQT4PwUHKADQPwAAAAAAABxAFQAVLBUwLBUIFQAVBhUGHAAAABZU' +
    'AgAAAAgBWkcAAJFHAAAwSgAA6UoAABUAFQ4VEiwVCBUAFQYVBhwAAAAHGAIAAAAIAQUVABVCFUQsFQgVABUGFQYcAAAAITgC' +
    'AAAAAwsFAAAAS8O2bG4BCTRQYXJpcwUAAABLw7ZsbhUAFTQVOCwVCBUAFQYVBhwAAAAaZAIAAAAIAQEAAABhAQAAAGIBAAAA' +
    'YQEAAABiFQQZbDUAGAZzY2hlbWEVCgAVCiUCGAZoZWlnaHQAFQIlAhgEYm9ybiUMTGwAAAAVACUCGAZtZW1iZXIAFQwlAhgE' +
    'Y2l0eSUATBwAAAAVDCUCGARraW5kJQBMHAAAABYIGRwZXCYAHBUKGSUGABkYBmhlaWdodBUCFggWYhZeJghJHBUAFQAVAgA8' +
    'KQYZJgIGAAAAJgAcFQIZJQYAGRgEYm9ybhUCFggWUhZWJmZJHBUAFQAVAgA8KQYZJgAIAAAAJgAcFQAZJQYAGRgGbWVtYmVy' +
    'FQIWCBY0FjgmvAFJHBUAFQAVAgA8KQYZJgAIAAAAJgAcFQwZJQYAGRgEY2l0eRUCFggWaBZqJvQBSRwVABUAFQIAPBYeGQYZ' +
    'JgIGAAAAJgAcFQwZJQYAGRgEa2luZBUCFggWWhZeJt4CSRwVABUAFQIAPBYIGQYZJgIGAAAAFqoDFggmCBa0AwAoIHBhcnF1' +
    'ZXQtY3BwLWFycm93IHZlcnNpb24gMjUuMC4xGVwcAAAcAAAcAAAcAAAcAAAAjwEAAFBBUjE=',
);

const records = [
  { height: 1.5, born: '2020-01-05', member: true, city: 'Köln', kind: 'a' },
  { height: 0.25, born: '2020-02-29', member: false, city: 'Paris', kind: 'b' },
  { height: null, born: '2021-12-31', member: true, kind: 'a' },
  { height: 7, born: '2022-07-04', member: false, city: 'Köln', kind: 'b' },
];
const lines = records.map((record) => JSON.stringify(record)).join('\n');

const inline = (text: string) => `<c t="inlineStr"><is><t>${text}</t></is></c>`;
const rows = [
  `<row r="2">${['height', 'born', 'member', 'city', 'kind'].map(inline).join('')}</row>`,
  '<row r="3"><c r="A3"><v>1.5</v></c><c r="B3" s="1"><v>43835</v></c><c t="b"><v>1</v></c>' +
    '<c r="D3" t="s"><v>0</v></c><c r="E3" t="s"><v>1</v></c></row>',
  '<row r="4"><c r="A4"><f>1/4</f><v>0.25</v></c><c r="B4" s="1"><v>43890</v></c><c t="b"><v>0</v></c>' +
    '<c r="D4" t="str"><f>"Paris"</f><v>Paris</v></c><c r="E4" t="s"><v>2</v></c></row>',
  '<row r="5"><c r="A5" t="e"><v>#N/A</v></c><c r="B5" s="1"><v>44561</v></c><c t="b"><v>1</v></c>' +
    '<c r="D5" s="1"/><c r="E5" t="s"><v>1</v></c></row>',
  '<row r="7"><c r="A7"><v>7</v></c><c r="B7" t="d"><v>2022-07-04T00:00:00</v></c><c t="b"><v>0</v></c>' +
    '<c r="D7" t="s"><v>0</v></c><c r="E7" t="s"><v>2</v></c></row>',
].join('');
const texts = ['<r><t>K&#246;</t></r><r><t>ln</t></r><rPh><t>x</t></rPh>', '<t>a</t>', '<t>b</t>'];
const workbook = createWorkbook({ Data: rows, Notes: `<row>${inline('by hand')}</row>` }, texts);

const wrapped: Readonly<Record<string, string | Uint8Array>> = {
  bzip2,
  xz,
  zstd,
  parquet,
  'zip of one file': createZip({
    'data/': '',
    'data/table.csv': plain,
    '__MACOSX/._table.csv': 'x',
  }),
  'stored in a zip': createZip({ 'data/': '', 'table.csv': plain }),
  'zip of gzip of UTF-16': createZip({
    'a.gz': gzipSync(Buffer.from(`\ufeff${plain}`, 'utf16le')),
  }),
  'bzip2 in gzip': gzipSync(bzip2),
  workbook,
  'a workbook in gzip': gzipSync(workbook),
  'JSON lines': `${lines}\n`,
  'JSON lines in gzip': gzipSync(lines),
  'JSON lines with a comment above': `// written by "a" {1}\n# and b\n${lines}\n`,
  'JSON in a code fence': `\`\`\`json\n${JSON.stringify(records)}\n\`\`\`\n`,
  'a JSON array': JSON.stringify(records),
  'a multi-line JSON array': JSON.stringify(records, null, 2),
  'JSON in UTF-16': Buffer.from(`\ufeff${lines}`, 'utf16le'),
};

const loadWithNotes = async (content: string | Uint8Array, options: SamplesOptions = {}) => {
  const notes: string[] = [];
  const onNote = ({ text }: LoadNote) =>
    void notes.push(formatMessage(text).replace(/^.*[/\\]file\d+/, 'FILE'));
  const data = await loadPlainSamples(host(), [put(host(), content)], { ...options, onNote });
  return { data, notes };
};

for (const [name, content] of Object.entries(wrapped)) {
  test(`containers: ${name} loads like the plain file`, async () => {
    const { data } = await loadWithNotes(content);
    // Only some containers tell the type of a label, or an absent field from an empty one.
    const { labelTypes: _, schema, ...rest } = data;
    const features = schema!.features.map(({ optional: __, ...feature }) => feature);
    assert.equal({ ...rest, schema: { ...schema, features } }, (await loadWithNotes(plain)).data);
  });
}

test('a sheet is selected by name or number, and the other sheets are listed', async () => {
  const book = createWorkbook({ Notes: `<row>${inline('by hand')}</row>`, Data: rows }, texts);
  const wanted = (await loadWithNotes(plain)).data.data;
  const named = await loadWithNotes(book, { sheet: 'Data' });
  assert.equal(named.data.data, wanted);
  assert.equal(named.notes, ['FILE: read from the sheet "Data"']);
  assert.equal((await loadWithNotes(book, { sheet: '2' })).data.data, wanted);
  const text = 'FILE: read from the sheet "Data"; other sheets, for --sheet: "Notes"';
  assert.equal((await loadWithNotes(workbook)).notes, [text]);
});

test('workbooks may use the 1904 date system', async () => {
  const row = (born: number, kind: string) =>
    `<row><c s="1"><v>${born}</v></c><c s="2"><v>0.5</v></c>${inline(kind)}</row>`;
  const book = createWorkbook({ a: row(42373, 'a') + row(42428, 'b') }, [], 'date1904="1"');
  const { data } = await loadWithNotes(book);
  assert.equal(
    data.data,
    (await loadWithNotes('2020-01-05,12:00:00,a\n2020-02-29,12:00:00,b\n')).data.data,
  );
});

test('NumPy arrays load in C or Fortran order, with a separate label array', async () => {
  const cells = [1.5, 2, 0, 0.25, 3, 1, 7, -1, 0];
  const wanted = (await loadWithNotes('1.5,2,0\n0.25,3,1\n7,-1,0\n')).data.data;
  const turned = [0, 3, 6, 1, 4, 7, 2, 5, 8].map((i) => cells[i] ?? NaN);
  const x = cells.filter((_, i) => i % 3 < 2);
  const labels = createNpy("'|i1'", [3], Int8Array.of(0, 1, 0));
  const all = [
    createNpy("'<f8'", [3, 3], Float64Array.from(cells)),
    createNpy("'<f4'", [3, 3], Float32Array.from(turned), true),
    createZip({ 'X.npy': createNpy("'<f8'", [3, 2], Float64Array.from(x)), 'y.npy': labels }),
    createZip({ 'X.npy': createNpy("'<f8'", [3, 2, 1], Float64Array.from(x)), 'y.npy': labels }),
  ];
  for (const bytes of all) assert.equal((await loadWithNotes(bytes)).data.data, wanted);
  const structure = createNpy("[('a', '<f4'), ('b', '<i4')]", [2], Int32Array.of(0, 5, 0, 6));
  assert.equal((await loadWithNotes(structure)).data.columnNames, ['a']);
});

test('nested records are flattened, and long integers keep their digits', async () => {
  const wide = [
    '{"size": {"w": 1, "h": 2}, "x": [1, NaN], "id": 12345678901234567890, "y": "a"}',
    '{"size": {"w": 3, "h": 4}, "x": [2, 5], "id": 12345678901234567891, "y": "b \\"{\\" c"}',
  ];
  const { data } = await loadWithNotes(wide.join('\n'), { table: { categorical: ['id'] } });
  assert.equal(data.classes, ['a', 'b "{" c']);
  assert.ok(data.columnNames?.includes('size.w') && data.columnNames.includes('x.0'));
  assert.ok(data.columnNames?.some((name) => name.includes('12345678901234567891')));
});

async function assertRefused(bytes: Uint8Array, rule: RegExp): Promise<void> {
  const { code, message } = await captureLoadError(host(), () => loadWithNotes(bytes));
  assert.ok(/^ERR_DATA file\d+/.test(`${code} ${message}`) && rule.test(message), message);
}

const refused: readonly (readonly [name: string, begins: string, rule: RegExp])[] = [
  ['7z', '7z\xbc\xaf\x27\x1c', /a 7z archive; unpack it: 7z x "?file\d+"?$/],
  ['rar', 'Rar!\x1a\x07\x01', /a rar archive; unpack it: unrar x/],
  ['a legacy workbook', '\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1', /xls.*save it as xlsx or CSV/],
  ['HDF5', '\x89HDF\r\n\x1a\n', /an HDF5 file; .*pandas\.read_hdf\("file\d+"\)/],
  ['a pickle', '\x80\x04\x95\x01\0', /a Python pickle; .*read_pickle/],
  ['Stata 10', 'r\x02\x01\0\x02\0', /a Stata file; .*read_stata/],
  ['a PDF', '%PDF-1.7\n', /a PDF; .*pdftotext/],
  ['tar', `${'a.csv'.padEnd(257, '\0')}ustar\0`, /a tar archive; unpack it: tar xf/],
  ['a web page', '<!DOCTYPE html>\n<html>', /this is HTML or XML/],
  ['unknown bytes', '\x01\x02\x03\x04abc', /binary data of an unknown format/],
];
for (const [name, content, rule] of refused) {
  test(`${name} is rejected with advice`, async () => {
    const bytes = Buffer.from(content, 'latin1');
    for (const file of [bytes, gzipSync(bytes)]) {
      await assertRefused(file, rule);
    }
  });
}

test('advice quotes the path for the shell, or for Python', () => {
  const remedy = 'read("FILE"), or unpack FILE';
  const { message } = unsupportedFormatError('a b\\c', { description: 'odd', remedy });
  const quote = process.platform === 'win32' ? '"' : "'";
  assert.match(message, `read("a b\\\\c"), or unpack ${quote}a b\\c${quote}`);
});

test('rows are found inside a JSON envelope object', async () => {
  const rows = [
    { size: 3, city: 'Oslo', sold: 'no' },
    { size: 4, city: 'Rome', sold: 'yes' },
    { size: 6, city: 'Oslo', sold: 'yes' },
  ];
  const columns = ['size', 'city', 'sold'] as const;
  const cells = (name: (typeof columns)[number]) => rows.map((row) => row[name]);
  const byColumn = (of: (cells: readonly unknown[]) => unknown) =>
    Object.fromEntries(columns.map((name) => [name, of(cells(name))]));
  const wanted = await loadPlainSamples(getTestHost(), [put(getTestHost(), JSON.stringify(rows))]);
  assert.is(wanted.rows, 3);
  for (const object of [
    { count: 3, next: null, results: rows },
    { status: 'ok', response: { facets: { city: 2 }, docs: rows } },
    { schema: { fields: [{ name: 'size' }] }, data: rows },
    byColumn((list) => ({ ...list })),
    byColumn((list) => list),
    { ...rows },
    { columns, index: [0, 1, 2], data: rows.map((row) => Object.values(row)) },
  ]) {
    const got = await loadPlainSamples(getTestHost(), [
      put(getTestHost(), JSON.stringify(object, null, 1)),
    ]);
    assert.equal(
      [got.columnNames, got.data],
      [wanted.columnNames, wanted.data],
      JSON.stringify(object),
    );
  }
});

test('archives that do not contain a table are rejected', async () => {
  const cases: readonly (readonly [Uint8Array, RegExp])[] = [
    [
      createZip({ 'a.csv': plain, 'b.csv': plain }),
      /a zip of 2 files \(a\.csv, b\.csv\); .*(unzip -p|tar -xf)/,
    ],
    [Buffer.from('PARE\x2e\0\0\0abc'), /an encrypted Parquet file/],
    [encryptedZip({ 'a.csv': plain }), /a password-protected zip/],
    [createZip({ 'content.xml': '<x/>' }), /an OpenDocument file.*save it as xlsx or CSV/],
    [createZip({ 'a.npy': createNpy("'|O'", [2], Int8Array.of(1)) }), /an array of Python objects/],
    [createWorkbook({ a: '<row><c r="A1"><f>B1*2</f><v></v></c></row>' }), /cell A1: .*formula/],
    [createWorkbook({ a: '' }), /the sheet "a" has no cells/],
    [createZip({ 'a.csv': plain }).subarray(0, 60), /corrupt or truncated/],
    [xz.subarray(0, 150), /corrupt or truncated/],
    [zstd.subarray(0, 100), /corrupt or truncated/],
    [bzip2.subarray(0, 100), /corrupt or truncated/],
    [
      Buffer.from('{"a": [{"x": 1}], "b": [{"x": 2}]}'),
      /one JSON object, not a list of rows; .*jq/,
    ],
    [Buffer.from('{"a": 1}\n{"a": 1,}\n'), /:2:1: a record must be a JSON object/],
  ];
  for (const [bytes, rule] of cases) {
    await assertRefused(bytes, rule);
  }
});

test('rank 0 converts a workbook, and the other hosts fetch the result', async () => {
  const whole = await loadPlainSamples(getTestHost(), [put(getTestHost(), plain)]);
  const path = put(getTestHost(), workbook);
  const shares = await loadShares([1, 1], () => [path]);
  assertShares(values(shares), whole, [1, 1], 'workbook');
});

test.run();
