// A launch's list of files: later loads ignore new arrivals, and a host finds out on its own that its copy differs.
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { singleHostComm } from '../../src/base/collective.ts';
import { singleHostWorld } from '../../src/base/world.ts';
import { listNamedPaths, type PartSources } from '../../src/data/convert/part-files.ts';
import { expandPaths } from '../../src/data/convert/paths.ts';
import {
  compareInputs,
  listInputs,
  pinInputs,
  refuseExtraFiles,
  sampleInputs,
} from '../../src/data/inventory.ts';
import { openRemoteFiles } from '../../src/data/remote/files.ts';
import { hashData } from '../../src/jobs/checkpoint/data-hash.ts';
import { withFolder } from '../helpers/command.ts';
import { createBucketVariables, serveFiles, withVariables } from '../helpers/file-server.ts';

function write(path: string, text = 'a,y\n1,2\n'): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

/** Lists the folder as a first rank 0 does, and then forgets the pins, as another process would not have them. */
async function takeInventory(data: string) {
  pinInputs('');
  const sources = { fileLists: new Map() };
  const listing = await listInputs([[data]], sources, assert.unreachable);
  const samples = await sampleInputs([[data]], sources);
  pinInputs('');
  return { listing, samples };
}

const layouts = {
  table: [['part-0.csv', 'part-1.csv', '_SUCCESS'], ['part-2.csv']],
  'partitioned table': [['day=1/part-0.csv'], ['day=1/part-1.csv', 'day=2/part-0.csv']],
  documents: [
    ['good/a.txt', 'bad/b.txt'],
    ['good/c.txt', 'other/d.txt'],
  ],
  images: [['cat/1.png', 'dog/2.png'], ['dog/3.png']],
} as const;

for (const [name, [first, later]] of Object.entries(layouts)) {
  test(`inventory: a later attempt lists and hashes the ${name} of the first`, () =>
    withFolder(async (data) => {
      for (const file of first) write(join(data, file), file === '_SUCCESS' ? '' : undefined);
      const { listing } = await takeInventory(data);
      const look = async (pins: string) => {
        const access = { fileLists: pinInputs(pins), signal: new AbortController().signal };
        const [list] = await listNamedPaths([data], access);
        const hash = await hashData(
          [data],
          { world: singleHostWorld(1), comm: singleHostComm },
          access,
        );
        const files = (await expandPaths([data])).map(({ path }) => relative(data, path));
        return { parts: list!.parts, hash: await hash(), files };
      };
      const before = await look('');
      for (const file of later) write(join(data, file));
      assert.equal(await look(listing), before);
      assert.not.equal((await look('')).hash, before.hash);
    }));
}

test('inventory: a part that was still being written may be finished and renamed', () =>
  withFolder(async (data) => {
    for (const file of ['part-0.csv', 'part-1.csv', '_SUCCESS', '_temporary/0/part-2.csv'])
      write(join(data, file));
    const { listing } = await takeInventory(data);
    const hash = async () => {
      const access = { fileLists: pinInputs(listing), signal: new AbortController().signal };
      return (
        await hashData([data], { world: singleHostWorld(1), comm: singleHostComm }, access)
      )();
    };
    const before = await hash();
    rmSync(join(data, '_temporary'), { recursive: true });
    write(join(data, 'part-2.csv'));
    assert.equal(await hash(), before);
  }));

test('inventory: under a prefix in a bucket, a new part is left out and a lost one is noticed', async () => {
  const server = await serveFiles({ 'lake/t/part-1.csv': 'a\n1\n', 'lake/t/part-2.csv': 'a\n2\n' });
  const address = 's3://lake/t/';
  const open = async <T>(listing: string, body: (sources: PartSources) => Promise<T>) => {
    const fileLists = pinInputs(listing);
    const { files: remote, close } = await openRemoteFiles([address], new AbortController().signal);
    return body({ remote, fileLists }).finally(close);
  };
  await withVariables(createBucketVariables(server.url), async () => {
    const listing = await open('', (sources) =>
      listInputs([[address]], sources, assert.unreachable),
    );
    const sample = (sources: PartSources) => sampleInputs([[address]], sources);
    const samples = await open('', sample);
    server.files.set('/lake/t/part-0.csv', Buffer.from('a\n0\n'));
    assert.equal([await open(listing, sample), (await open('', sample)).length], [samples, 3]);
    server.files.delete('/lake/t/part-2.csv');
    const checking = open(listing, (sources) =>
      compareInputs(samples, { ...sources, needsAll: false }),
    );
    assert.match(await checking.then(String, String), /part-2\.csv: .* missing here/);
  }).finally(server.close);
});

test('inventory: a copy must have the same bytes, and only rank 0 needs every file', () =>
  withFolder(async (data) => {
    const part = join(data, 'part-1.csv');
    for (const path of [join(data, 'part-0.csv'), part]) write(path);
    const { samples } = await takeInventory(data);
    const check = (needsAll = false) =>
      compareInputs(samples, { needsAll }).then(() => 'fit', String);
    rmSync(part);
    assert.is(await check(), 'fit');
    assert.match(await check(true), /part-1\.csv: .* it is missing here/);
    for (const [text, verdict] of [
      ['a,y\n1,2\n', /^fit$/],
      ['a,y\n1,', /it had 8 bytes on rank 0, and has 6 here/],
      ['a,y\n1,3\n', /same size but different content/],
    ] as const) {
      write(part, text);
      assert.match(await check(), verdict);
    }
  }));

test('inventory: at the start, a further part is a new arrival on a shared disk, and an error in a copy', () =>
  withFolder(async (folder) => {
    const [data, copy] = [join(folder, 'data'), join(folder, 'copy')];
    write(join(data, 'part-0.csv'));
    const inventory = await takeInventory(data);
    write(join(data, 'part-1.csv'));
    await refuseExtraFiles(inventory);
    cpSync(data, copy, { recursive: true });
    rmSync(data, { recursive: true });
    cpSync(copy, data, { recursive: true });
    assert.match(
      await refuseExtraFiles(inventory).then(String, String),
      /part-1\.csv: .*missing on rank 0/,
    );
  }));

test.run();
