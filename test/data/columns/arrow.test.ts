// Arrow files and streams as typed columns. test/data/logical-types.test.ts compares their predictions with other sources.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { tableFromArrays, tableToIPC, dictionary, utf8 } from '@uwdata/flechette';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { SystemError } from '../../../src/base/errors.ts';
import { upTo } from '../../../src/base/lists.ts';
import { readZonedCell } from '../../../src/data/columns/cells.ts';
import { withColumnReader } from '../../../src/data/columns/read.ts';
import { formatCsvRow } from '../../../src/data/convert/tables/cells.ts';
import { loadPlainSamples, put } from '../../helpers/loading.ts';
import { typesFolder } from '../../helpers/logical-types.ts';
import { closeShares, getTestHost, loadShares, values } from '../../helpers/shares.ts';

test.after(closeShares);

const readFixture = (name: string) => readFileSync(join(typesFolder, name));

function readLines(name: string, bytes: Uint8Array = readFixture(name)): Promise<string[]> {
  const place = new SharedArrayBuffer(bytes.length);
  new Uint8Array(place).set(bytes);
  const format = name.endsWith('.parquet') ? 'parquet' : 'arrow';
  return withColumnReader({ path: name, place }, { format }, async (reader) => {
    const lines = [reader.headings!.join()];
    for (const chunk of reader.describe().chunks) {
      for await (const { rows, columns } of reader.read(chunk, () => true)) {
        for (const row of upTo(rows))
          lines.push(formatCsvRow(columns.map((column) => readZonedCell(column!, row))));
      }
    }
    return lines;
  });
}

test('arrow: files and streams match Parquet for every writer and compression', async () => {
  const expected = await readLines('pyarrow.parquet');
  const others = [
    'lz4.feather',
    'plain.arrows',
    'zstd.arrows',
    'polars.arrow',
    'plain.parquet',
    'duckdb.parquet',
    'polars.parquet',
  ];
  for (const name of others) {
    const lines = await readLines(name);
    for (const i of upTo(expected.length + 1)) assert.is(lines[i], expected[i], name);
  }
});

test('arrow: reads unions, run-end encoding, views, intervals and changing dictionaries', async () => {
  const rows = [...'abacde'].map((word, i) =>
    i % 2 === 0
      ? `,1.5,01:00:00.500,1.5,2.5,768:00:01,100,${word}`
      : `,x,01:00:00.500,0.5,,,-300,${word}`,
  );
  assert.equal(await readLines('rare.arrows'), [
    'none,union,runs,view.0,view.1,interval,hundreds,word',
    ...rows,
  ]);
});

test('arrow: an LZ4 block may refer to earlier blocks', async () => {
  assert.equal(await readLines('blocks.feather'), ['x', ...upTo(30_000).map((i) => `${i % 97}`)]);
});

test('arrow: a named pandas index is the first column, as in Parquet', async () => {
  for (const name of ['indexed.feather', 'indexed.parquet'])
    assert.equal(await readLines(name), ['store,weight', 'a,1.5', 'b,2.5']);
});

test('arrow: a truncated file and a wrong checksum are refused', async () => {
  const capture = (bytes: Uint8Array) =>
    readLines('bad', bytes).then(String, ({ code, message }: SystemError) => `${code} ${message}`);
  assert.match(
    await capture(readFixture('lz4.feather').subarray(0, -20)),
    /^ERR_DATA bad: .*no footer/,
  );
  assert.match(
    await capture(readFixture('plain.arrows').subarray(0, -20)),
    /^ERR_DATA bad: .*it is truncated/,
  );
  const bytes = readFixture('polars.arrow');
  bytes[bytes.indexOf('long name')]! ^= 1;
  assert.match(await capture(bytes), /^ERR_DATA bad: .*checksum/);
});

test('arrow: a damaged byte gives rows or ERR_DATA', async () => {
  for (let at = 0; at < readFixture('rare.arrows').length; at += 19) {
    const bytes = readFixture('rare.arrows');
    bytes[at]! ^= 0x41;
    await readLines('bad', bytes).catch(({ code }: SystemError) => assert.is(code, 'ERR_DATA'));
  }
});

test('arrow: gzip, and a host that lacks the file, give the same rows', async () => {
  const host = getTestHost();
  const columns = {
    x: upTo(60).map((i) => (i % 7) / 2),
    city: upTo(60).map((i) => 'abc'[i % 3]),
    y: upTo(60).map((i) => i % 2),
  };
  const table = tableFromArrays(columns, { maxBatchRows: 8, types: { city: dictionary(utf8()) } });
  const csv = [
    'x,city,y',
    ...upTo(60).map((i) =>
      Object.values(columns)
        .map((list) => list[i])
        .join(),
    ),
  ].join('\n');
  const { data } = await loadPlainSamples(host, [put(host, csv)]);
  for (const format of ['file', 'stream'] as const) {
    const bytes = tableToIPC(table, { format })!;
    assert.equal((await loadPlainSamples(host, [put(host, gzipSync(bytes))])).data, data);
    const paths = [put(host, bytes), join(host.folder, 'absent')];
    const shares = values(await loadShares([2, 1], (rank) => [paths[rank]!], { partitions: 3 }));
    assert.equal(shares[1]!.data, data.slice(40));
  }
});

test.run();
