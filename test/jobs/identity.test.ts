// A checkpoint resumes only a run with the same options and the same file contents.
import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { RemoteFiles } from '../../src/base/files/address.ts';
import { singleHostWorld } from '../../src/base/world.ts';
import {
  diffIdentities,
  prepareIdentity,
  type Identity,
} from '../../src/jobs/checkpoint/identity.ts';
import { withFolder } from '../helpers/command.ts';
import { parseTrainJob } from '../helpers/resumed.ts';
import { fakeWorlds } from '../helpers/worlds.ts';
import { toTexts } from '../helpers/messages.ts';

const listDifferences = (before, now) => toTexts(diffIdentities(before, now));

const { signal } = new AbortController();
const prepare = (line: string, world = singleHostWorld(1), remote: RemoteFiles = new Map()) =>
  prepareIdentity(parseTrainJob(line), { world, kernels: 'plain' }, { signal, remote });
const identify = async (line: string) => (await prepare(line))();

const MiB = 2 ** 20;

test('identity: hosts hash their own shards, and the hash is independent of host count', () =>
  withFolder(async (folder) => {
    const [path, bytes] = [join(folder, 'data.csv'), Buffer.alloc(8 * MiB, '1,23\n')];
    writeFileSync(path, bytes);
    const read: number[][] = [];
    const identifyOn = async (threads: readonly number[], lacking = -1) => {
      const hosts = fakeWorlds(threads.length, { threads }).map((world) => {
        const fetchRange = (...range: number[]) =>
          Promise.resolve(void (read[world.rank] = range.map((at) => at / MiB)));
        const place = world.rank === lacking ? join(folder, 'absent') : path;
        const file = { place, bytes: bytes.length, fetchRange, file: undefined as never };
        return prepare(`kmeans ${path}`, world, new Map([[path, file]]));
      });
      return (await Promise.all(hosts))[0]!();
    };
    const single = await identify(`kmeans ${path}`);
    assert.equal(await identifyOn([1, 2, 1]), single);
    assert.is(read.join(' '), '0,2 2,6 6,8');
    assert.equal(await identifyOn(new Array<number>(11).fill(1), 4), single);
    assert.equal(await identifyOn([1, 1], 1), single);
    const rotated = Buffer.concat([bytes.subarray(MiB), bytes.subarray(0, MiB)]);
    for (const changed of [rotated, Buffer.from(bytes).fill('7', bytes.length - 1)]) {
      writeFileSync(path, changed);
      assert.equal(listDifferences(single, await identifyOn([1, 1, 1])), ['the data has changed']);
    }
  }));

test('identity: a checkpoint with whole-file SHA-256 hashes still detects changed data', () =>
  withFolder(async (folder) => {
    const path = join(folder, 'data.csv');
    writeFileSync(path, '1,2\n');
    const data = [{ bytes: 4, sha256: createHash('sha256').update('1,2\n').digest('hex') }];
    const saved = { ...(await identify(`kmeans ${path}`)), data };
    const compare = async () =>
      listDifferences(saved, await (await prepare(`kmeans ${path}`))(saved));
    assert.equal(await compare(), []);
    writeFileSync(path, '1,3\n');
    assert.equal(await compare(), ['the data has changed']);
  }));

test('identity: hidden and system files are not data, and states that hashed them still fit', () =>
  withFolder(async (folder) => {
    const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
    const sha256 = (text: string) => createHash('sha256').update(text).digest('hex');
    const hashBlock = (name: string, text: string) =>
      BigInt(`0x${sha256(`${name}\0${0}\0${text}`)}`);
    mkdirSync(join(folder, 'a=1'));
    write('a=1/part-0.csv', '1,2\n');
    const line = `kmeans ${folder}`;
    const clean = await identify(line);
    assert.equal(clean.data, [
      { bytes: 4, blockHash: hashBlock('a=1/part-0.csv', '1,2\n').toString(16) },
    ]);
    write('.crc', 'x');
    write('desktop.ini', 'y');
    assert.equal(await identify(line), clean);
    assert.equal(await identify(`${line} ${join(folder, 'desktop.ini')}`), clean);
    const files = Object.entries({
      '.crc': 'x',
      [join('a=1', 'part-0.csv')]: '1,2\n',
      'desktop.ini': 'y',
    });
    const blockHash = files.reduce((all, file) => all ^ hashBlock(...file), 0n).toString(16);
    const list = files.map(([name, text]) => `${sha256(text)} ${sep}${name}\n`).join('');
    const states = [[{ bytes: 6, blockHash }], [{ bytes: 6, sha256: sha256(list) }]].map(
      (data) => ({ ...clean, data }),
    );
    const compare = async (saved: Identity) =>
      listDifferences(saved, await (await prepare(line))(saved));
    for (const saved of states) assert.equal(await compare(saved), []);
    write('a=1/part-0.csv', '1,3\n');
    for (const saved of [clean, ...states])
      assert.equal(await compare(saved), ['the data has changed']);
  }));

test('identity: files given in options are compared by content, not path', () =>
  withFolder(async (folder) => {
    for (const [name, centre] of Object.entries({ a: 1, b: 2 })) {
      mkdirSync(join(folder, name));
      writeFileSync(join(folder, name, 'start.csv'), `x,y\n${centre},1\n3,4\n`);
      writeFileSync(join(folder, name, 'stop.txt'), `word${centre}\n`);
    }
    cpSync(join(folder, 'a', 'start.csv'), join(folder, 'copy.csv'));
    const data = join(folder, 'data.csv');
    writeFileSync(data, 'x,y\n1,2\n');
    const beginWith = (path: string) => identify(`kmeans ${data} --centers ${join(folder, path)}`);
    const first = await beginWith('a/start.csv');
    assert.equal(listDifferences(first, await beginWith('copy.csv')), []);
    const changed = ['the file of --centers has changed'];
    assert.equal(listDifferences(first, await beginWith('b/start.csv')), changed);
    cpSync(join(folder, 'b', 'start.csv'), join(folder, 'a', 'start.csv'));
    assert.equal(listDifferences(first, await beginWith('a/start.csv')), changed);
    assert.match(listDifferences(first, await identify(`kmeans ${data}`)).join(), /--centers was/);

    const without = (path: string) =>
      identify(`lda ${data} --stop-words ${join(folder, path, 'stop.txt')}`);
    const found = listDifferences(await without('a'), await without('b'));
    assert.equal(found, ['the file of --stop-words has changed']);
  }));

test("identity: a program's local imports and kernels count, unless the checkpoint is older", () =>
  withFolder(async (folder) => {
    const files = {
      'main.mjs': `import { rate } from './lib/rate.mjs';
        export const kernels = './kernels.wasm';
        export const program = { name: 'p', tables: () => [], clocks: () => rate, start() {}, push() {} };`,
      'lib/rate.mjs': `export { rate } from '../deep.mjs';`,
      'deep.mjs': 'export const rate = 1;',
      'kernels.wasm': 'first',
    };
    const data = join(folder, 'data.csv');
    writeFileSync(data, 'x,y\n1,2\n');
    const identifyCopy = (name: string, changes = {}) => {
      mkdirSync(join(folder, name, 'lib'), { recursive: true });
      for (const [path, text] of Object.entries({ ...files, ...changes }))
        writeFileSync(join(folder, name, path), text);
      return identify(`${join(folder, name, 'main.mjs')} ${data}`);
    };
    const first = await identifyCopy('first');
    assert.equal(listDifferences(first, await identifyCopy('moved')), []);
    const edited = await identifyCopy('edited', { 'deep.mjs': 'export const rate = 2;' });
    assert.equal(listDifferences(first, edited), ['the program has changed (deep.mjs)']);
    const rebuilt = await identifyCopy('rebuilt', { 'kernels.wasm': 'second' });
    assert.match(listDifferences(first, rebuilt).join(), 'has changed (kernels');
    const { imports: _, ...released } = first;
    assert.equal(listDifferences(released, edited), []);
  }));

test('identity: validation data is compared by content, not path', () =>
  withFolder(async (folder) => {
    const inFolder = (name: string) => join(folder, name);
    for (const name of ['data.csv', 'same.csv', 'copy.csv']) {
      writeFileSync(inFolder(name), 'x,y\n1,a\n2,b\n');
    }
    const stopBy = (name: string) =>
      identify(`boosting ${inFolder('data.csv')} --validation ${inFolder(name)}`);
    const first = await stopBy('same.csv');
    assert.equal(listDifferences(first, await stopBy('copy.csv')), []);
    writeFileSync(inFolder('same.csv'), 'x,y\n1,b\n2,b\n');
    assert.equal(listDifferences(first, await stopBy('same.csv')), ['the data has changed']);
  }));

test('identity: older checkpoints compare option files by name only', () =>
  withFolder(async (folder) => {
    const data = join(folder, 'data.csv');
    writeFileSync(data, 'x,y\n1,2\n');
    writeFileSync(join(folder, 'start.csv'), 'x,y\n1,2\n');
    writeFileSync(join(folder, 'other.csv'), 'x,y\n1,2\n');
    const beginWith = (name: string) => identify(`kmeans ${data} --centers ${join(folder, name)}`);
    const { named: _, ...old } = await beginWith('start.csv');
    assert.equal(listDifferences(old, await beginWith('start.csv')), []);
    const [difference] = listDifferences(old, await beginWith('other.csv'));
    assert.is(difference, '--centers was "start.csv" and is now "other.csv"');
  }));

test.run();
