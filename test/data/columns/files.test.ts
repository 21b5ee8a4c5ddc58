// Parquet and NumPy files are read as typed columns, and give the data set that their CSV file gives.
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import type { SamplesOptions } from '../../../src/data/load/sample-options.ts';
import type { LoaderPool } from '../../../src/data/loader-pool.ts';
import { createNpy } from '../../helpers/archives.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { captureLoadError, loadPlainSamples, put, toDenseRows } from '../../helpers/loading.ts';
import {
  assertShares,
  closeShares,
  getTestHost,
  loadShares,
  values,
} from '../../helpers/shares.ts';

test.after(closeShares);

/**
 * The table `csv`, written by PyArrow. `dictionary`: two row groups, Snappy. `plain`: small pages of version 2, zstd.
 * `rare`: other encodings, INT96, gzip, and the column "city" first.
 */
const readParquet = (name: 'dictionary' | 'plain' | 'rare') =>
  readFileSync(`test/testdata/parquet/${name}.parquet`);

const formatRow = (i: number) =>
  [
    i % 7 === 0 ? '' : ((i * 37) % 101) / 4,
    ((i * 5) % 11) / 2,
    i % 9 === 0 ? '' : ((i * 11) % 23) - 5,
    4e9 + ((i * 13) % 29) * 1000,
    ((i * 17) % 50) / 4,
    i === 3 ? '' : i % 5 === 0,
    new Date((18_000 + ((i * 31) % 400)) * 864e5).toISOString().slice(0, 10),
    new Date((1.6e9 + ((i * 7919) % 1000) * 25_201) * 1000).toISOString().slice(0, 19),
    i % 13 === 0 ? '' : ['Rome', 'Zürich', 'Oslo'][i % 3],
    i % 2,
  ].join();
const header = 'price,half,count,big,amount,member,day,at,city,y';
const csv = [header, ...upTo(60).map(formatRow)].join('\n');

/** Loads files under fixed names, and counts the conversions. */
async function loadFiles(files: readonly (string | Uint8Array)[], options: SamplesOptions = {}) {
  const host = getTestHost();
  const paths = files.map((content, i) => put(host, content, `table${i}`));
  let conversions = 0;
  const run: LoaderPool['run'] = (task) => {
    conversions += Number(task.kind === 'open');
    return host.pool.run(task);
  };
  const samples = await loadPlainSamples({ ...host, pool: { ...host.pool, run } }, paths, options);
  // Addresses depend on the blocks.
  const targets = samples.targets?.map(({ name, classes }) => ({ name, classes }));
  // CSV has no types of labels.
  const { labelTypes: _, ...untyped } = samples;
  return {
    samples,
    summary: JSON.stringify({ ...untyped, blockRows: [], targets, conversions }, null, 1),
  };
}

const load = async (...args: Parameters<typeof loadFiles>) => (await loadFiles(...args)).summary;

const optionSets: readonly SamplesOptions[] = [
  {},
  { coded: true, label: 'price', labels: 'number', ids: true },
  { table: { missing: 'drop', categorical: ['count', 'day'] } },
  { table: { missingValues: [6, '2019-05-15'], text: ['city'], missing: 'category' } },
  { rowColumns: { weights: 'half' }, table: { drop: ['at'] } },
  { several: ['amount', 'member'], group: 'y' },
];

test('parquet: every encoding loads directly and matches CSV', async () => {
  for (const options of optionSets) {
    const wanted = await load([csv], options);
    assert.equal(await load([readParquet('dictionary')], options), wanted);
    assert.equal(await load([readParquet('plain')], options), wanted);
  }
});

test('parquet: a CSV-trained model reads one file, or parts with reordered columns', async () => {
  const like = { ...(await loadFiles([csv])).samples, blocks: [] };
  const options = { like, compared: true };
  assert.equal(await load([readParquet('rare')], options), await load([csv], options));
  assert.equal(await load([csv, readParquet('rare')]), await load([csv, csv]));
});

test('parquet: partition columns come from the paths', async () => {
  const host = getTestHost();
  for (const shop of ['east', 'west']) {
    mkdirSync(join(host.folder, 'sales', `shop=${shop}`), { recursive: true });
    put(host, readParquet('plain'), `sales/shop=${shop}/part-0.parquet`);
  }
  const samples = await loadPlainSamples(host, [join(host.folder, 'sales')], { coded: true });
  const shops = toDenseRows(samples).map((row) => row.at(-1));
  assert.equal(
    [samples.columnNames.at(-1), shops],
    ['shop', upTo(120).map((i) => Number(i >= 60))],
  );
});

test('parquet: hosts share the row groups', async () => {
  const paths = (['dictionary', 'plain'] as const).map((name) =>
    put(getTestHost(), readParquet(name)),
  );
  const whole = await loadPlainSamples(getTestHost(), paths);
  assertShares(values(await loadShares([1, 1], () => paths)), whole, [1, 1], 'parquet');
});

test('parquet: a host that lacks the file fetches the footer and its own row group', async () => {
  const path = put(getTestHost(), readParquet('dictionary'));
  const starts = new Set<number>();
  const onRead = (_: string, from: number) => void starts.add(from);
  const paths = (rank: number) => [rank === 0 ? path : join(getTestHost().folder, 'absent')];
  const shares = values(await loadShares([2, 1], paths, { partitions: 3 }, { onRead }));
  const { data } = await loadPlainSamples(getTestHost(), [path]);
  assert.equal(shares[1]!.data, data.slice(40));
  // The first row group begins at byte 4.
  assert.equal([starts.size, starts.has(4)], [2, false]);
});

test('parquet: an error names the row and the column', async () => {
  const refused = () =>
    load([readParquet('plain')], { table: { missing: 'error', drop: ['price'] } });
  const { message } = await captureLoadError(getTestHost(), refused);
  assert.match(message, /^table0:2:3: column .*count.*: the value is missing/);
});

test('parquet: a damaged byte gives a data error, or a table', async () => {
  const codes = new Set<string>();
  for (const name of ['dictionary', 'plain'] as const) {
    for (let at = 4; at < readParquet(name).length; at += 97) {
      const file = readParquet(name);
      file[at]! ^= 0xd5;
      codes.add((await captureLoadError(getTestHost(), () => load([file]))).code);
    }
  }
  assert.equal([...codes].sort(), ['ERR_DATA', 'none']);
});

test('npy: C-order and Fortran-order arrays load directly and match CSV', async () => {
  const rows = upTo(40).map((i) => [((i * 7) % 13) / 4, i === 30 ? NaN : (i * 5) % 17, i % 2]);
  const text = rows.map((row) => row.join().replace('NaN', '')).join('\n');
  for (const [count, order] of [
    [30, 'False'],
    [40, 'True'],
  ] as const) {
    const part = rows.slice(0, count);
    const cells =
      order === 'True' ? upTo(3).flatMap((at) => part.map((row) => row[at]!)) : part.flat();
    const head = `{'descr': '<f4', 'fortran_order': ${order}, 'shape': (${count}, 3), }`.padEnd(
      118,
    );
    const start = Buffer.from(`\x93NUMPY\x01\x00\x76\x00${head}`, 'latin1');
    const file = Buffer.concat([start, Buffer.from(Float32Array.from(cells).buffer)]);
    assert.equal(await load([file]), await load([text.split('\n', count).join('\n')]));
  }
});

test('NumPy: a matrix of 60,000 columns is not converted to text', async () => {
  const cells = Float32Array.from({ length: 2 * 60_000 }, (_, i) => i % 7);
  const { samples, summary } = await loadFiles([createNpy("'<f4'", [2, 60_000], cells)], {
    labels: 'none',
  });
  assert.equal([samples.columns, JSON.parse(summary).conversions], [60_000, 0]);
});

test('NumPy: a row-major matrix of floats loads like a column-major one', async () => {
  const [rows, width] = [61, 5];
  const plain = (i: number, j: number) =>
    [((i * 37) % 101) / 4, i % 3, -(i % 7), (i * 5) % 11, i % 2][j]!;
  const gaps = (i: number, j: number) =>
    j === 0 && i % 20 === 9 ? [NaN, Infinity][(i % 3) % 2]! : plain(i, j);
  const sets: readonly SamplesOptions[] = [
    {},
    { label: '3', labels: 'number' },
    { rowColumns: { weights: '1' }, table: { drop: ['2'] } },
    { table: { missingValues: [6], categorical: ['1'] } },
    { table: { missing: 'error' } },
  ];
  for (const [type, Type] of [
    ["'<f4'", Float32Array],
    ["'<f8'", Float64Array],
  ] as const) {
    for (const cell of [plain, gaps]) {
      const byRow = upTo(rows * width).map((k) => cell(Math.floor(k / width), k % width));
      const byColumn = upTo(rows * width).map((k) => cell(k % rows, Math.floor(k / rows)));
      for (const options of sets) {
        const read = (cells: number[]) =>
          load(
            [createNpy(type, [rows, width], new Type(cells), cells === byColumn)],
            options,
          ).catch(String);
        const found = await read(byRow);
        assert.is(found, await read(byColumn));
        assert.is(found.startsWith('{'), cell === plain || options !== sets.at(-1), found);
      }
    }
  }
});

test('NumPy: in a wide matrix, two close first values do not give a column an offset', async () => {
  const [rows, width, { uniform }] = [12, 20_000, createTestPrng(1)];
  const cells = new Float64Array(rows * width).map(() => uniform());
  for (let i = 0; i < rows; i++)
    cells.set([0.5 + (i < 2 ? i * 1e-5 : (-1) ** i * (i >> 1)), 1.7e9 + 9 * uniform()], i * width);
  const { samples } = await loadFiles([createNpy("'<f8'", [rows, width], cells)], {
    labels: 'none',
  });
  assert.equal(
    samples.schema!.features.filter((feature) => 'offset' in feature).map(({ at }) => at),
    [1],
  );
});

test.run();
