// perpetuum/tab, the browser build, uses no Node APIs and trains models that are bit-identical to Node's.
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openAny } from '../../../src/models/anywhere/all-models.ts';
import * as library from '../../../src/index.ts';
import { createHash as createBrowserHash } from '../../../src/apps/tab/node/crypto.ts';
import type * as tab from '../../../src/apps/tab/index.ts';
import { findBrowser, withBrowser } from '../../helpers/browser.ts';
import { packageFolder } from '../../helpers/command.ts';
import { all } from '../../helpers/long.ts';
import { createWebContext } from '../../helpers/web-context.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-tab-'));
test.after(() => {
  rmSync(folder, { recursive: true });
  close();
});

/** An alarm for the file's compressed size: a page loads it before its first model. */
const sizeMax = 1_045_000;
const text = readFileSync(join(packageFolder, 'build/dist/tab.js'), 'utf8');

test(`tab.js has at most ${sizeMax} bytes, compressed`, () => {
  const bytes = gzipSync(text, { level: 9 }).length;
  assert.ok(bytes <= sizeMax, `${bytes} bytes`);
});

const [, names = ''] = /export\{([^}]*)\};?\s*$/.exec(text) ?? [];
const exported = names.replaceAll(/([\w$]+) as ([\w$]+)/g, '$2:$1');
const script = text.replace(/export\{[^}]*\};?\s*$/, () => `globalThis.tab={${exported}};`);
/** `tab` is the library there. */
const { evaluate, close } = createWebContext(script);

const rows = Array.from({ length: 400 }, (_, i) => {
  const [age, city] = [18 + ((i * 37) % 61), ['Oslo', 'Paris', 'Rome'][(i * 7) % 3]!];
  const income = i % 17 === 0 ? null : 20_000 + ((i * 7919) % 60_000);
  const joined = `20${10 + (i % 14)}-03-0${1 + (i % 9)}`;
  const left = age + (city === 'Rome' ? 20 : 0) + ((i * 31) % 23) > 62;
  return { age, city, income, joined, left: left ? 'yes' : 'no' };
});

test('tab: a pipeline with PCA is searched as in Node', async () => {
  const space = { 'step.nComponents': [1, 3] };
  const steps = 'tab.pipeline(new tab.PCA(), new tab.LogisticRegression())';
  const data = `${JSON.stringify(space)}, ${JSON.stringify(rows)}, 'left', { cv: 2 }`;
  const params = await evaluate<object>(`(await tab.gridSearch(${steps}, ${data})).bestParams`);
  const own = library.pipeline(new library.PCA(), new library.LogisticRegression());
  const expected = await library.gridSearch(own, space, rows, 'left', { cv: 2 });
  assert.equal({ ...params }, expected.bestParams);
});

type Name = 'GradientBoostingClassifier' | 'LogisticRegression' | 'RandomForestClassifier';
for (const name of [
  'LogisticRegression',
  'RandomForestClassifier',
  'GradientBoostingClassifier',
] satisfies Name[]) {
  test(`tab: ${name} trains the same model as in Node, and Node loads it`, async () => {
    const options = { consistency: 'bsp' } as const;
    const asked = `new tab.${name}(${JSON.stringify(options)}).fit(${JSON.stringify(rows)}, 'left')`;
    const files = await evaluate<tab.ModelFiles>(`tab.filesOf(await ${asked})`);
    const own = await new library[name](options).fit(rows, 'left');
    const [here, there] = [join(folder, `${name}-node`), join(folder, `${name}-tab`)];
    await own.save(here);
    await own.save(there);
    for (const [file, content] of Object.entries(files)) writeFileSync(join(there, file), content);
    const weights = readFileSync(join(here, 'weights.safetensors'));
    assert.ok(weights.equals(readFileSync(join(there, 'weights.safetensors'))), 'other weights');
    const opened = await library.load(there);
    const some = rows.slice(0, 50);
    assert.equal(await opened.predict(some), await own.predict(some));
    const anywhere = openAny(JSON.parse(files['model.json']) as object, weights);
    assert.is(anywhere.predict(rows[0]!), own.predictOne(rows[0]!));
  });
}

test('tab: auto combines the same members as in Node', async () => {
  const [options, few] = [{ ensemble: true, cv: 2, maxIter: 2 }, rows.slice(0, 100)];
  const fit = `new tab.AutoClassifier(${JSON.stringify(options)}).fit(${JSON.stringify(few)}, 'left')`;
  const found = await evaluate<number>(
    `(await ${fit}).predictProbaOne(${JSON.stringify(few[1])})[0]`,
  );
  const own = await new library.AutoClassifier({ ...options, threads: 1 }).fit(few, 'left');
  assert.ok(Math.abs(found - own.predictProbaOne(few[1]!)[0]!) < 1e-4);
});

test('tab: MatrixFactorization gives the same recommendations as in Node', async () => {
  const ratings = rows
    .slice(0, 90)
    .map((_, i) => ({ customer_id: `u${i % 11}`, movie: `m${i % 13}`, stars: 1 + (i % 5) }));
  const options = { nComponents: 2, threads: 1, consistency: 'bsp' } as const;
  const fit = `new tab.MatrixFactorization(${JSON.stringify(options)}).fit(${JSON.stringify(ratings)})`;
  const found = await evaluate<string>(`JSON.stringify(await (await ${fit}).recommend('u1'))`);
  assert.equal(
    JSON.parse(found),
    await (await new library.MatrixFactorization(options).fit(ratings)).recommend('u1'),
  );
});

/** The code of a refused call. */
const refused = (call: string) =>
  evaluate<string>(`${call}.then(() => 'nothing', ({ code, message }) => code + ': ' + message)`);

test('tab: rejects oversized tables, files and invalid models', async () => {
  const many = "Array.from({ length: 50_001 }, () => ({ a: 1, b: 'x' }))";
  const large = await refused(`new tab.GradientBoostingClassifier().fit(${many}, 'b')`);
  assert.match(large, /^ERR_LIMIT: training in a browser supports up to 50000 rows, got 50001;/);
  const few = JSON.stringify(rows.slice(0, 50));
  const saved = await refused(
    `new tab.LogisticRegression().fit(${few}, 'left').then((m) => m.save('x'))`,
  );
  assert.match(saved, /^ERR_CONFIG: perpetuum\/tab has no files .*; use filesOf to get a model's/);
  assert.match(await refused('tab.filesOf({})'), /^ERR_CONFIG: filesOf takes a model/);
});

test('tab: a failed fit does not affect the next one', async () => {
  const few = JSON.stringify(rows.slice(0, 100));
  const files = `await tab.filesOf(await new tab.LogisticRegression().fit(${few}, 'left'))`;
  const hash = `JSON.parse((${files})['model.json']).modelHash`;
  const first = await evaluate<string>(hash);
  const stop = 'signal: AbortSignal.abort()';
  assert.match(
    await refused(`new tab.GradientBoostingClassifier({ ${stop} }).fit(${few}, 'left')`),
    /^ERR_ABORTED/,
  );
  const wrong = `new tab.LogisticRegression({ onProgress() { throw new Error('mine') } }).fit(${few}, 'left')`;
  assert.match(await refused(wrong), /mine$/);
  assert.is(await evaluate(hash), first);
});

test('tab: exports every estimator class', () => {
  const nodeOnly =
    /^(ClassificationModel|Pipeline|LeaveOneOut|VectorIndex)$|^(Dummy|Polynomial|Voting|Stacking|Calibrated)|^(Lasso|ElasticNet|Ridge|Logistic).*CV$|Split$|KFold|Scaler/;
  const models = Object.entries(library).filter(
    ([name, value]) => /^[A-Z]/.test(name) && !nodeOnly.test(name) && typeof value === 'function',
  );
  const missing = models.filter(([name]) => !exported.includes(`${name}:`)).map(([name]) => name);
  assert.equal(missing, []);
});

const browser = all ? findBrowser() : undefined;
if (browser !== undefined) {
  test('tab: a real browser trains the same models as Node', () =>
    withBrowser(browser, async ({ open: show, evaluate }) => {
      const server = createServer(({ url }, answer) => {
        const type = url === '/tab.js' ? 'text/javascript' : 'text/html';
        answer
          .writeHead(200, { 'content-type': type })
          .end(url === '/tab.js' ? text : '<title>tab');
      });
      await new Promise<void>((ready) => server.listen(0, '127.0.0.1', ready));
      try {
        const { port } = server.address() as AddressInfo;
        await show(`http://127.0.0.1:${port}/`, { width: 800, height: 600 });
        for (const name of [
          'LogisticRegression',
          'RandomForestClassifier',
          'GradientBoostingClassifier',
          'MLPClassifier',
        ] as const) {
          const options = { consistency: 'bsp' } as const;
          const card = await evaluate<string>(`(async () => {
            const tab = await import('./tab.js');
            const model = new tab.${name}(${JSON.stringify(options)});
            const files = await tab.filesOf(await model.fit(${JSON.stringify(rows)}, 'left'));
            return files['model.json'];
          })()`);
          const own = join(folder, `${name}-own`);
          await (await new library[name](options).fit(rows, 'left')).save(own);
          const { modelHash } = JSON.parse(card) as { modelHash: string };
          assert.match(readFileSync(join(own, 'model.json'), 'utf8'), modelHash, name);
        }
      } finally {
        server.close();
      }
    }));
}

test("tab: incremental SHA-256 matches Node's", () => {
  for (let length = 0; length < 200; length += 7) {
    const bytes = Uint8Array.from({ length }, (_, i) => i * 31);
    const hash = createBrowserHash('sha256');
    hash.update(bytes.subarray(0, length / 3)).update(bytes.subarray(length / 3));
    assert.is(hash.digest('hex'), createHash('sha256').update(bytes).digest('hex'));
  }
});

test.run();
