// Nested Parquet columns, page checksums, unused columns and duplicate names. PyArrow wrote the files.
import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withBytes } from '../../../src/base/files/bytes.ts';
import { upTo } from '../../../src/base/lists.ts';
import { readColumnCell } from '../../../src/data/columns/cells.ts';
import { withColumnReader } from '../../../src/data/columns/read.ts';
import { createLeafCursor } from '../../../src/data/convert/tables/parquet-cursor.ts';
import { PageDecoder } from '../../../src/data/convert/tables/parquet-decoder.ts';
import { splitVectors } from '../../../src/data/convert/tables/parquet-lists.ts';
import type { ColumnChunk } from '../../../src/data/convert/tables/parquet-pages.ts';
import { loadPlainSamples, put, startHost, toDenseRows } from '../../helpers/loading.ts';
import { openAsText, openFailure } from '../../helpers/opened.ts';

const host = startHost(1);
test.after(() => host.close());

const locate = (name: string) => `test/testdata/parquet/${name}.parquet`;
const asParquet = { wrapping: 'parquet', purpose: 'samples' } as const;
const readLines = async (name: string, options = {}) =>
  (await openAsText(readFileSync(locate(name)), { ...asParquet, ...options })).lines;

/** `nested-v1`: two row groups, dictionaries, and small pages. `nested-v2`: rare encodings. */
const records = upTo(40).map((i) => ({
  vector:
    i % 11 === 10 ? null : upTo(5 - (i % 6)).map((k) => ((i + k) % 13 === 12 ? null : i + k / 4)),
  ids: upTo(i % 4).map((k) => (i + k) % 9),
  words: ['red', 'dark blue', 'grün'].slice(i % 4),
  size: i % 7 === 6 ? null : { width: i, box: { open: i % 2 === 0, sides: [i + 0.5, 1] } },
  events: upTo(1 + (i % 3)).map((k) => ({ at: upTo(k).map(() => k), kind: k === 1 ? null : 'a' })),
  counts: { a: i, ...(i % 2 === 0 && { b: 1 }) },
  spark: i < 30 ? [i, 0.5, 2] : [0, 0, 0].with(i % 3, 1.5),
  cost: i + 0.125,
  y: i % 2,
}));

for (const name of ['nested-v1', 'nested-v2']) {
  test(`${name}: columns match the same records in JSON`, async () => {
    const json = records.map((record) => JSON.stringify(record)).join('\n');
    const { lines } = await openAsText(json, { ...asParquet, wrapping: 'json' });
    assert.equal(await readLines(name), lines);
  });

  test(`${name}: a row that is read alone has the same cells`, () =>
    withColumnReader({ path: name, place: locate(name) }, { format: 'parquet' }, async (reader) => {
      const read = async (chunks: readonly { first: number; last: number }[]) => {
        const lines: string[] = [];
        for (const chunk of chunks) {
          for await (const { rows, columns } of reader.read(chunk, () => true))
            lines.push(
              ...upTo(rows).map((row) =>
                columns
                  .map((column) => readColumnCell(column!, row))
                  .join()
                  .replaceAll('NaN', ''),
              ),
            );
        }
        return lines;
      };
      assert.equal(
        await read(upTo(40).map((first) => ({ first, last: first + 1 }))),
        await read(reader.describe().chunks),
      );
    }));

  test(`${name}: a flipped bit in a page with a checksum is an error`, async () => {
    const [file, lines] = [readFileSync(locate(name)), await readLines(name)];
    let errors = '';
    for (let at = 4; at < file.length - 8 - file.readUInt32LE(file.length - 8); at += 61) {
      await openAsText(file.with(at, file[at]! ^ 4), asParquet).then(
        (text) => assert.equal(text.lines, lines, `byte ${at}`),
        (error: Error) => (errors += error.message),
      );
    }
    assert.match(
      errors,
      /the page of "vector.list.element" at byte \d+ does not match its checksum/,
    );
  });
}

test('an unsupported codec is reported only if its column is used', async () => {
  const file = readFileSync(locate('nested-v2'));
  // In the footer, the codec follows the path. 6 is the zigzag code of LZO.
  file[file.lastIndexOf('width\x15') + 6] = 6;
  assert.match(
    await openFailure(file, asParquet),
    /^ERR_DATA FILE: this is a Parquet file with LZO compression in "size.width"/,
  );
  const paths = [put(host, file)];
  for (const table of [{ drop: ['size.width'] }, { drop: ['size'] }, { columns: ['vector'] }]) {
    const like = await loadPlainSamples(host, [locate('nested-v2')], { label: 'y', table });
    for (const options of [{ label: 'y', table }, { like }])
      assert.equal(toDenseRows(await loadPlainSamples(host, paths, options)), toDenseRows(like));
  }
});

/** An uncompressed page of at most 7 repeated INT32 values. `starts`: those that begin a row. */
function createPage(values: readonly number[], starts: readonly number[]): number[] {
  const repetitions = values.reduce(
    (bits, value, i) => bits | (Number(!starts.includes(value)) << i),
    0,
  );
  const body = [
    2,
    0,
    0,
    0,
    3,
    repetitions,
    2,
    0,
    0,
    0,
    3,
    255,
    ...values.flatMap((value) => [value, 0, 0, 0]),
  ];
  const toThrift = (...fields: number[]) => fields.flatMap((field) => [0x15, 2 * field]);
  return [
    ...toThrift(0, body.length, body.length),
    0x2c,
    ...toThrift(values.length, 0, 3, 3),
    0,
    0,
    ...body,
  ];
}

test('a list may continue on later pages, as older writers allow', () => {
  const pages = [[1, 2, 3], [4], [5, 6], [7, 8], [9]].flatMap((values) =>
    createPage(values, [1, 3, 6, 7]),
  );
  const element = { name: 'x', type: 'INT32', repetition_type: 'REPEATED' } as const;
  const leaf = {
    element,
    path: ['x'],
    children: [],
    definition: 1,
    repetition: 1,
    column: 0,
    isInVariant: false,
  };
  const metadata = {
    codec: 'UNCOMPRESSED',
    num_values: 9n,
    data_page_offset: 0n,
    total_compressed_size: BigInt(pages.length),
  } as ColumnChunk['metadata'];
  const [decoder, lists] = [new PageDecoder(), ['1,2,NaN', '3,4,5', '6,NaN,NaN', '7,8,9']];
  withBytes(put(host, Buffer.from(pages)), (file) => {
    for (const cuts of [
      [0, 4],
      [0, 1, 2, 3, 4],
      [1, 2],
      [2, 3],
      [3, 4],
    ]) {
      const cursor = createLeafCursor(
        { file, metadata, leaf, decoder, rows: 4 },
        Math.max(...cuts),
      );
      const found = cuts.slice(1).flatMap((last, i) => {
        const columns = splitVectors(
          cursor({ first: cuts[i]!, last }),
          [0, 1, 2],
          decoder.allocate,
        );
        return upTo(last - cuts[i]!).map((row) =>
          columns.map((column) => readColumnCell(column, row)).join(),
        );
      });
      assert.equal(found, lists.slice(cuts[0], cuts.at(-1)));
    }
  });
});

test('columns with duplicate names are all kept', async () => {
  const samples = await loadPlainSamples(host, [locate('duplicates')]);
  assert.equal(samples.columnNames, ['a', 'a.1', 's.b', 's.b.1']);
  assert.equal(toDenseRows(samples).map(String), ['1,3,5,7', '2,4,6,8']);
});

test('models and checkpoints of earlier versions keep their columns', async () => {
  for (const knownColumns of [undefined, ['a', 's.b', 'y']])
    assert.equal(await readLines('duplicates', { legacyTypes: true, knownColumns }), [
      'a,s.b,y',
      '3,7,0',
      '4,8,1',
    ]);
  assert.equal(await readLines('ragged'), ['v.0,v.1,t,y', '0.5,,a,0', ',,,1', '1.5,2.5,,0']);
  assert.equal(await readLines('ragged', { legacyTypes: true }), [
    'v.0,t,t.0,v.1,y',
    '0.5,a,,,0',
    ',,,,1',
    '1.5,,,2.5,0',
  ]);
});

test.run();
