// Jest and jsdom run code in realms that have their own Error, Date and typed arrays. The library gives the same results
// when it is in such a realm, and when the caller's values are.
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { join } from 'node:path';
import {
  compileFunction,
  constants,
  createContext,
  runInContext,
  runInThisContext,
  type Context,
} from 'node:vm';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type * as anywhere from '../../../src/models/anywhere/index.ts';
import { packageFolder, withFolder } from '../../helpers/command.ts';

const entry = join(packageFolder, 'build/dist/index.cjs');
const require = createRequire(entry);

const hiddenByJsdom = /^(Text..coder|structuredClone|\w+Channel|\w+Immediate|\w+Storage)$/;

/** A realm that borrows most of Node's globals, as Jest's does. */
function createRealm(): Context {
  // With an ordinary global object, on which names are found quickly.
  const realm = createContext(constants.DONT_CONTEXTIFY);
  const own = new Set<string>(runInContext('Object.getOwnPropertyNames(globalThis)', realm));
  for (const name of Object.getOwnPropertyNames(globalThis)) {
    if (!own.has(name) && !hiddenByJsdom.test(name)) realm[name] = Reflect.get(globalThis, name);
  }
  return realm;
}

function requireInRealm(path: string, parsingContext: Context): unknown {
  const module = { exports: {} };
  const load = (name: string) =>
    isBuiltin(name) ? require(name) : requireInRealm(require.resolve(name), parsingContext);
  const names = ['module', 'require', '__filename', '__dirname'];
  const run = compileFunction(readFileSync(path, 'utf8'), names, { parsingContext });
  run(module, load, path, join(path, '..'));
  return module.exports;
}

/** The text of a function, so that each realm makes its own values. */
const program = `async (P, { folder, parquet }) => {
  const fail = (promise) => promise.then(() => 'no error', (error) => error.message);
  const rows = Array.from({ length: 40 }, (_, i) => ({ größe: i % 7, day: new Date(i * 864e5), y: i }));
  const model = await new P.Ridge({ nJobs: 1 }).fit(rows, 'y');
  await model.save(folder + '/model');
  const bytes = await P.toBytes(model);
  const copies = [Buffer.from(bytes), new Uint8Array(bytes), new Uint8Array(bytes).buffer];
  const X = { data: Float32Array.from(rows, ({ größe }) => größe), shape: [40, 1] };
  const labels = Int32Array.from(rows, ({ größe }) => Number(größe > 3));
  const forest = await new P.RandomForestClassifier({ nEstimators: 2, nJobs: 1 }).fit(X, labels);
  const search = new P.GridSearchCV(new P.Ridge({ nJobs: 1 }), { alpha: new Set([1, 2]) }, { cv: 2 });
  const results = {
    row: model.predictOne(rows[3]),
    batch: [...(await model.predict(rows))],
    loaded: await Promise.all(copies.map(async (copy) => (await P.load(copy)).predictOne(rows[3]))),
    forest: [...(await forest.predict(X))],
    best: (await search.fit(X, Float64Array.from(labels))).bestParams,
    table: [...(await P.readTable(parquet))].slice(0, 3),
    unwritable: await fail(model.save(folder + '/file/model')),
    unreadable: await fail(P.readTable(folder + '/none.csv')),
  };
  return JSON.stringify(results, (_, value) => (typeof value === 'bigint' ? String(value) : value));
}`;

test('realms: results do not depend on the realm of the library or of the values', () =>
  withFolder(async (folder) => {
    writeFileSync(join(folder, 'file'), '');
    const parquet = join(packageFolder, 'test/testdata/logical-types/pyarrow.parquet');
    const run = async (library: unknown, realm?: Context) => {
      const main = realm ? runInContext(program, realm) : runInThisContext(program);
      return JSON.parse(await main(library, { folder, parquet }));
    };
    const expected = await run(require(entry));
    assert.match(expected.unwritable, 'not a folder');
    const realm = createRealm();
    assert.equal(await run(require(entry), realm), expected, 'values of another realm');
    assert.equal(await run(requireInRealm(entry, realm), realm), expected, 'as in Jest');
    const { open } = requireInRealm(require.resolve('./anywhere.cjs'), realm) as typeof anywhere;
    const read = (name: string) => readFileSync(join(folder, 'model', name));
    const model = open<number>(JSON.parse(String(read('model.json'))), read('weights.safetensors'));
    assert.is(model.predict({ größe: 3, day: new Date(3 * 864e5) }), expected.row);
  }));

test('calls end under fake timers that were installed before the library was loaded', () => {
  const code = `
    for (const timers of [globalThis, require('node:timers'), require('node:timers/promises')])
      timers.setImmediate = timers.setTimeout = () => Object.assign(new Promise(() => {}), { unref() {} });
    const P = require(${JSON.stringify(entry)});
    const rows = Array.from({ length: 30000 }, (_, i) => ({ x: i % 97, kind: 'k' + (i % 5), y: i % 7 }));
    (async () => {
      const model = await new P.Ridge({ nJobs: 1 }).fit(rows, 'y');
      const copy = await P.load(await P.toBytes(model));
      console.log((await copy.predict(rows)).length);
    })();`;
  const run = spawnSync(process.execPath, ['-e', code], { encoding: 'utf8', timeout: 60_000 });
  assert.is(run.stdout.trim(), '30000', run.stderr);
});

test.run();
