// Tables in a bucket: prefixes, wildcards, and the bytes that each host fetches.
import { gzipSync } from 'node:zlib';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import type { RemoteFile, RemoteFiles } from '../../../src/base/files/address.ts';
import { formatMessage } from '../../../src/base/message.ts';
import { openRemoteFiles } from '../../../src/data/remote/files.ts';
import {
  createBucketVariables,
  serveFiles,
  withVariables,
  type FileServer,
} from '../../helpers/file-server.ts';
import { captureLoadError, loadPlainSamples, toDenseRows } from '../../helpers/loading.ts';
import {
  assertShares,
  closeShares,
  getTestHost,
  loadShares,
  values,
} from '../../helpers/shares.ts';
import { fakeWorlds, onAll } from '../../helpers/worlds.ts';

test.after(closeShares);

type Files = Readonly<Record<string, string | Uint8Array>>;

async function withBucket(files: Files, body: (server: FileServer) => Promise<void>) {
  const entries = Object.entries(files).map(([key, file]) => [`lake/${key}`, file] as const);
  const server = await serveFiles(Object.fromEntries(entries));
  server.tag = '"1"';
  await withVariables(createBucketVariables(server.url), () => body(server)).finally(server.close);
}

async function withOpened<T>(address: string, body: (remote: RemoteFiles) => Promise<T>) {
  const { files, close } = await openRemoteFiles([address], new AbortController().signal);
  return body(files).finally(close);
}

const load = (key: string) =>
  withOpened(`s3://lake/${key}`, async (remote) => {
    const notes: string[] = [];
    const onNote = ({ text }) => void notes.push(formatMessage(text));
    const samples = await loadPlainSamples(getTestHost(), [`s3://lake/${key}`], { remote, onNote });
    return { samples, rows: toDenseRows(samples).join(' '), notes: notes.join('\n') };
  });

const refuse = async (key: string) =>
  (await captureLoadError(getTestHost(), () => load(key))).message;

const formatCsv = (...cells: number[]) =>
  `a,y\n${cells.map((a, i) => `${a},${'uv'[i % 2]}\n`).join('')}`;

function formatParquet(cells: number[], { rowGroupSize = 100_000, width = 1 } = {}) {
  const columnData = [
    ...upTo(width).map((i) => ({ name: `a${i || ''}`, data: cells, type: 'DOUBLE' as const })),
    { name: 'y', data: cells.map((_, i) => 'uv'[i % 2]), type: 'STRING' as const },
  ];
  return new Uint8Array(parquetWriteBuffer({ columnData, rowGroupSize }));
}

test('bucket: a prefix or wildcard expands to the matching parts', () =>
  withBucket(
    {
      't/': '',
      't/_SUCCESS': '{}',
      't/_temporary/0/part-1.csv': formatCsv(9, 9),
      't/2026/01/part-0.csv': '',
      't/2026/01/part-10': formatParquet([5, 2]),
      't/2026/01/part-2.csv.gz': gzipSync(formatCsv(7, 3)),
      "t/2026/02/part-1-o'neil&co.parquet": formatParquet([8, 1]),
      'two/a[1].csv': formatCsv(6, 4),
      'two/test.csv': formatCsv(1, 0),
    },
    async () => {
      for (const key of [
        't/',
        't',
        't/2026/',
        't/*',
        't/**/part-*',
        't/2026/0[12]/',
        't/*/{01,02}',
      ])
        assert.is((await load(key)).rows, '7 3 5 2 8 1', key);
      assert.is((await load('t/*/0?/*.parquet')).rows, '8 1');
      assert.is((await load('two/a[1].csv')).rows, '6 4');
      assert.match(await refuse('two/'), /parts of one table; found a\[1\].csv/);
      assert.match(await refuse('t/*.orc'), /no data files were found/);
      assert.match(await refuse('none/'), /no data files were found/);
      assert.match(await refuse('none.csv'), /404/);
      const { samples } = await load('t/');
      await withOpened('s3://lake/t/', async (remote) => {
        const shares = await loadShares([1, 1], () => ['s3://lake/t/'], { remote });
        assertShares(values(shares), samples, [1, 1], 'a prefix');
      });
    },
  ));

const logs = {
  'Delta Lake': '_delta_log/0.json',
  Iceberg: 'metadata/v1.metadata.json',
  Hudi: '.hoodie/hoodie.properties',
};

for (const [format, log] of Object.entries(logs)) {
  test(`bucket: any path in a table of ${format} is recognized`, () =>
    withBucket({ [`t/${log}`]: '{}', 't/data/k=1/0.parquet': formatParquet([5, 2]) }, async () => {
      const message = new RegExp(`s3://lake/t is an? ${format} table.*export its live rows`);
      for (const key of ['', 't', 't/data/', 't/data/k=1'])
        assert.match(await refuse(key), message);
      for (const key of ['t/**/*.parquet', 't/data/k=1/0.parquet'])
        assert.match((await load(key)).notes, message);
    }));
}

/** Loads `key` on four hosts. Returns the bytes that each has fetched. */
async function measureShares(server: FileServer, key: string): Promise<number[]> {
  const [address, cast] = [`s3://lake/${key}`, [1, 1, 1, 1]];
  const { samples } = await load(key);
  const fetched = cast.map(() => new Map<string, Uint8Array>());
  const spillPolicy = { minBytes: 0, choose: () => Promise.resolve(undefined) };
  server.requests.length = 0;
  const shares = await onAll(fakeWorlds(4, { threads: cast }), (world) =>
    withOpened(address, (remote) => {
      const record = ([name, file]: readonly [string, RemoteFile]) => {
        const marks = new Uint8Array(file.bytes);
        fetched[world.rank]!.set(name, marks);
        const fetchRange = (first: number, last: number, until = last) => {
          marks.fill(1, first, until);
          return file.fetchRange(first, last, until);
        };
        return [name, { ...file, fetchRange }] as const;
      };
      const options = { remote: new Map([...remote].map(record)), spillPolicy };
      const host = { ...getTestHost(world.rank), world };
      return loadPlainSamples(host, [address], options);
    }),
  );
  assertShares(values(shares), samples, cast, key);
  const bytes = fetched.map((files) =>
    sumBy([...files.values()], (marks) => marks.reduce((a, b) => a + b)),
  );
  const ranges = server.requests.map(({ range }) => /(\d+)-(\d+)/.exec(range ?? '0-0')!);
  assert.ok(
    sumBy(ranges, ([, from, to]) => Number(to) - Number(from)) <= sumBy(bytes),
    'the server sent no more',
  );
  return bytes;
}

const listCells = (count: number, seed: number) => upTo(count).map((i) => Math.sin(i + seed / 17));
const listParts = (extension: string, format: (cells: number[]) => Uint8Array): Files =>
  Object.fromEntries(
    upTo(20).map((i) => [`t/part-${i}.${extension}`, format(listCells(200 + ((i * 7) % 20), i))]),
  );

const splittable: Readonly<Record<string, () => Files>> = {
  'gzip parts': () => listParts('csv.gz', (cells) => gzipSync(formatCsv(...cells))),
  'Parquet parts': () => listParts('parquet', formatParquet),
  'row groups': () => ({
    't/all.parquet': formatParquet(listCells(8000, 0), { rowGroupSize: 250, width: 24 }),
  }),
};

for (const [kind, createFiles] of Object.entries(splittable)) {
  test(`bucket: each of four hosts fetches at most 35 % of ${kind}`, () =>
    withBucket(createFiles(), async (server) => {
      const total = sumBy([...server.files.values()], ({ length }) => length);
      const shares = (await measureShares(server, 't/')).map((bytes) => bytes / total);
      assert.ok(Math.max(...shares) <= 0.35, shares.join());
    }));
}

test.run();
