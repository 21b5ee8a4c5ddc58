// URLs load the same data as local files, and fetch only the bytes that are needed.
import { readFileSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { singleHostWorld } from '../../../src/base/world.ts';
import { createFileResolver } from '../../../src/data/load/file-resolver.ts';
import { openRemoteFiles } from '../../../src/data/remote/files.ts';
import { CONTROL_BYTES } from '../../../src/data/tasks.ts';
import { idxFile } from '../../helpers/data-oracle.ts';
import { ARRAY, MTX } from '../../helpers/data-violations.ts';
import { serveFiles } from '../../helpers/file-server.ts';
import {
  gzipMembers,
  put,
  loadPlainRatings,
  loadPlainSamples,
  withChunks,
} from '../../helpers/loading.ts';
import {
  assertShares,
  closeShares,
  getTestHost,
  loadShares,
  values,
} from '../../helpers/shares.ts';
import type { RemoteFile } from '../../../src/base/files/address.ts';

test.after(closeShares);

const text = '1 1:1 7:0.25\n-1 2:1 3:1 4:-0.5\n2 5:1\n'.repeat(40);

/** Runs `body` with addresses in the place of files of these contents. */
async function withServed<T>(
  contents: readonly (string | Uint8Array)[],
  body: (
    paths: readonly string[],
    load: { names: string[]; remote: Map<string, RemoteFile> },
  ) => Promise<T>,
): Promise<T> {
  const paths = contents.map((content) => put(getTestHost(), content));
  const server = await serveFiles(
    Object.fromEntries(paths.map((path) => [basename(path), readFileSync(path)])),
  );
  const addresses = paths.map((path) => `${server.url}/${basename(path)}?key=SECRET`);
  const { files, names, close } = await openRemoteFiles(addresses, new AbortController().signal);
  try {
    return await body(paths, {
      names: addresses.map((address) => names.get(address)!),
      remote: new Map(files),
    });
  } finally {
    await close();
    await server.close();
  }
}

const cells = Array.from({ length: 30 }, (_, i) => `${i + 1} ${(i % 4) + 1} 1\n`).join('');
const numbers = Array.from({ length: 30 }, (_, i) => `${i % 2}\n`).join('');
const pixels = Uint8Array.from({ length: 40 * 6 }, (_, i) => i);
const table = 'name;age;label\n' + 'é;1,5;a\n"b\nc";2;b\n'.repeat(30);

const kinds: Readonly<Record<string, readonly (string | Uint8Array)[]>> = {
  text: [text, text],
  'compressed text': [gzipMembers(text, 3)],
  'a table with line breaks in quotes': [table],
  'a table in UTF-16': [Buffer.from(`\ufeff${table}`, 'utf16le')],
  'JSON records': [JSON.stringify([...pixels].map((x) => ({ x, y: x % 2 ? 'odd' : 'even' })))],
  'Matrix Market': [`${MTX}30 4 30\n${cells}`, `${ARRAY}30 1\n${numbers}`],
  idx: [idxFile([40, 2, 3], pixels), idxFile([40], pixels.map((x) => x % 10).slice(0, 40))],
};

for (const [kind, contents] of Object.entries(kinds)) {
  test(`URLs load like local files on one host and on two: ${kind}`, () =>
    withServed(contents, async (paths, { names, remote }) => {
      const host = withChunks(getTestHost(), 100);
      const whole = await loadPlainSamples(host, paths);
      assert.equal(await loadPlainSamples(host, names, { remote }), whole);
      const shares = await loadShares([1, 1], () => names, { remote }, { chunkBytes: 100 });
      assertShares(values(shares), whole, [1, 1], kind);
    }));
}

test('the footer of a large remote table is detected', () => {
  const words = 'x'.repeat(60_000);
  const rows = Array.from({ length: 150 }, (_, i) => `${i},${words},${i % 2 ? 'a' : 'b'}\n`);
  return withServed([`size,words,kind\n${rows.join('')}\nMade by hand\n`], async (paths, asked) => {
    const whole = await loadPlainSamples(getTestHost(), paths);
    const got = await loadPlainSamples(getTestHost(), asked.names, { remote: asked.remote });
    assert.equal([whole.rows, got.rows], [rows.length, rows.length]);
    assert.equal(got.data, whole.data);
  });
});

test('remote ratings load like local ones', () => {
  const rated = 'user,item,rating\n' + 'ada,tea,5\nbob,ink,3\n'.repeat(30);
  return withServed([rated], async (paths, { names, remote }) => {
    const read = await loadPlainRatings(getTestHost(), names, { remote });
    assert.equal(read, await loadPlainRatings(getTestHost(), paths));
  });
});

test('a task fetches only its chunk and the rest of its last line', async () => {
  const place = put(getTestHost(), text);
  const packed = put(getTestHost(), gzipMembers(text, 1));
  const brought: string[] = [];
  const remote = new Map<string, RemoteFile>();
  for (const [name, path] of Object.entries({ plain: place, packed })) {
    const fetchRange = (first: number, last: number) => {
      brought.push(`${name} ${first}-${last}`);
      return Promise.resolve();
    };
    remote.set(name, { place: path, bytes: statSync(path).size, fetchRange });
  }
  const files = createFileResolver(singleHostWorld(1), { remote });
  const control = new SharedArrayBuffer(CONTROL_BYTES);
  const run = () => Promise.resolve();
  const parse = (path: string, chunk: number) => {
    const place = { path: files.resolvePath(path), dataAt: 0, endsAt: Infinity };
    const source = { ...place, chunkBytes: 20, control };
    const rules = { kind: 'libsvm', integers: false } as never;
    return files.runFetched({ kind: 'parse', source, chunk, rules, sink: { kind: 'none' } }, run);
  };
  const bytes = text.length;
  await parse('plain', 2);
  assert.equal(brought.splice(0), ['plain 39-60', `plain 60-${bytes}`]);
  const packing = { path: 'packed', place: files.resolvePath('packed'), wrapping: 'gzip' } as const;
  await files.runFetched({ kind: 'open', ...packing, to: '', control }, run);
  const size = statSync(packed).size;
  assert.equal(brought.splice(0), [`packed 0-${size}`]);
  await files.runFetched({ kind: 'steps', control, steps: [] }, run);
  assert.equal(brought, []);
  await files.close();
});

test.run();
