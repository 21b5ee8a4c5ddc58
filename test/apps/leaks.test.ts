// The canary test: unique strings are planted in unused columns, comments, URLs and credentials, and no route of
// output-routes.ts may pass them on to a file, to standard output, or to a value that it returns.
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { unzipSync, zipSync } from 'fflate';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, train, XGBClassifier, readTable } from '../../src/index.ts';
import { perpetuum } from '../helpers/command.ts';
import { createBucketVariables, serveFiles, type FileServer } from '../helpers/file-server.ts';
import { longTest } from '../helpers/long.ts';
import {
  canaryPrefix,
  createRouteFiles,
  localInputs,
  outputRoutes,
  prepareRouteFolder,
  runRoute,
  type RouteInputs,
} from '../helpers/output-routes.ts';

const files = createRouteFiles();
const canary = new RegExp(`${canaryPrefix}[a-z]*`, 'gi');
/** The form in which hosts use their secret. */
const derivedSecret = createHash('sha256').update(files['secret']!).digest();

/** The canaries in these bytes, also inside base64, gzip and zip. */
function findCanaries(bytes: Buffer): readonly string[] {
  const text = bytes.toString('latin1');
  const inner = [
    ...(text.startsWith('\x1f\x8b') ? [gunzipSync(bytes)] : []),
    ...(text.startsWith('PK\x03\x04') ? Object.values(unzipSync(bytes)) : []),
    ...(text.match(/[A-Za-z\d+/]{16,}/g) ?? []).map((run) => Buffer.from(run, 'base64')),
  ];
  const hasSecret = bytes.includes(derivedSecret) || text.includes(derivedSecret.toString('hex'));
  return [
    ...(text.match(canary) ?? []),
    ...(hasSecret ? ['the secret of the hosts'] : []),
    ...inner.flatMap((part) => findCanaries(Buffer.from(part))),
  ];
}

const folder = fs.mkdtempSync(join(tmpdir(), 'perpetuum-test-'));
const searched = new Set(['node_modules', ...Object.keys(files)].map((name) => join(folder, name)));

/** The files that have appeared since the last call. */
function listNewFiles(directory = folder): readonly string[] {
  return fs.readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (searched.has(path)) return [];
    if (entry.isDirectory()) return listNewFiles(path);
    searched.add(path);
    return entry.isFile() ? [path] : [];
  });
}

const allowed = new Set([
  // A table of predictions names each row by its ID, which is what it is asked for.
  `predicted.parquet: ${canaryPrefix}passport`,
  // The speeches of the demo mention the Canary Islands.
  'demo/model.json: canary',
]);

function assertNoLeak(output: unknown): void {
  const bytes = output instanceof Uint8Array ? output : JSON.stringify(output ?? '');
  const places = [
    ['output', Buffer.from(bytes)] as const,
    ...listNewFiles().map((path) => [relative(folder, path), fs.readFileSync(path)] as const),
  ];
  const leaks = places.flatMap(([name, all]) => findCanaries(all).map((one) => `${name}: ${one}`));
  assert.equal(
    [...new Set(leaks)].filter((leak) => !allowed.has(leak)),
    [],
  );
}

let server: FileServer;
let inputs: RouteInputs;
const sign = (name: string) =>
  `${server.url.replace('//', `//ada:${canaryPrefix}password@`)}/${name}?X-Amz-Signature=${canaryPrefix}query`;

test.before(async () => {
  prepareRouteFolder(folder);
  const table = files[localInputs.table]!;
  server = await serveFiles({
    ...files,
    'lake/ratings.csv': files[localInputs.ratings]!,
    'the table.csv': `# exported by ${canaryPrefix}comment\n${table}`,
    'titled.csv': `Report for ${canaryPrefix}title\n\n${table}\nSigned by ${canaryPrefix}footer\n`,
    'broken.csv': `${table}a,b,1,2,plus,no,${canaryPrefix}line\n${table.replace(/.*\n/, '')}`,
  });
  inputs = {
    table: sign('the table.csv'),
    texts: sign(localInputs.texts),
    ratings: 's3://lake/ratings.csv',
    vectors: sign(localInputs.vectors),
  };
  // The temporary folder has the list of runs, and is searched too.
  const temporary = join(folder, 'temporary');
  fs.mkdirSync(temporary);
  Object.assign(process.env, createBucketVariables(server.url), {
    AWS_ACCESS_KEY_ID: `${canaryPrefix}keyId`,
    AWS_SECRET_ACCESS_KEY: `${canaryPrefix}key`,
    AWS_SESSION_TOKEN: `${canaryPrefix}token`,
    TMPDIR: temporary,
    TEMP: temporary,
  });
});

test.after(async () => {
  await Promise.all([close(), server.close()]);
  fs.rmSync(folder, { recursive: true });
});

test('leaks: the search sees through base64, gzip and zip', () => {
  const zipped = zipSync({ a: gzipSync(`${'a '.repeat(40)}${canaryPrefix}x`.toLowerCase()) });
  const page = Buffer.from(`<p>"${Buffer.from(zipped).toString('base64')}"`);
  assert.ok(findCanaries(page).includes(`${canaryPrefix}x`.toLowerCase()));
  assert.is(findCanaries(Buffer.from(derivedSecret.toString('base64'))).length, 1);
});

for (const route of outputRoutes) {
  (route.isLong ? longTest : test)(`leaks: ${route.name}`, async () => {
    // A recording needs local files.
    const isRecorded = route.writes.some(({ kind }) => kind === 'record');
    const { code, out, err, value } = await runRoute(
      route,
      folder,
      isRecorded ? localInputs : inputs,
    );
    assertNoLeak(value ?? out);
    assert.is(code, 0, err);
    // The terminal may show a cell, but no credential.
    assert.not.match(err, new RegExp(`${canaryPrefix}(password|query|key|token|cluster)`));
    for (const { path, kind } of route.writes)
      assert.ok(kind === 'checkpoint' || fs.existsSync(join(folder, path)), path);
  });
}

const reading = ['--label', 'late', '--drop', 'notes', '--threads', '1', '--json'];

test('leaks: lines around a table are quoted only on the terminal', async () => {
  const line = ['train', 'logistic', sign('titled.csv'), ...reading, '--log', 'titled'];
  const { out, err } = await perpetuum(line, folder);
  assertNoLeak(out);
  for (const kind of ['title', 'footer', 'passport']) assert.match(err, canaryPrefix + kind);
});

test('leaks: so is the line of an error', async () => {
  const { out, err } = await perpetuum(
    ['train', 'logistic', sign('broken.csv'), ...reading],
    folder,
  );
  assertNoLeak(out);
  assert.match(out, 'ERR_DATA');
  assert.match(err, `; found "${canaryPrefix}line`);
});

test('leaks: a custom algorithm that reads its URLs itself', async () => {
  const program = files['program.mjs']!.replace(
    'tables:',
    "options: { source: { default: '', help: '' } }, load: () => [1], tables:",
  );
  fs.writeFileSync(join(folder, 'loads.mjs'), program.replaceAll('defineSamples', 'defineRows'));
  const database = `postgres://ada:${canaryPrefix}password/1@127.0.0.1/shop`;
  const saving = ['--max-iter', '1', '--threads', '1', '--out', 'loads', '--log', 'loads-log'];
  const line = ['train', './loads.mjs', inputs.table, '--set', `source=${database}`, ...saving];
  const { code, out, err } = await perpetuum([...line, '--json'], folder);
  assertNoLeak(out);
  assert.is(code, 0, err);
});

test('leaks: the checkpoints of unfinished trainings', async () => {
  const rows = (await readTable(inputs.table)).toArray();
  // These trainings take seconds, unless they are stopped.
  const options = { nEstimators: 50_000, earlyStoppingRounds: 0, learningRate: 0.0001 };
  const common = { threads: 1, maxIter: 50_000, table: { drop: ['notes'] } };
  const trainings = {
    'job-state': (checkpoint: { directory: string }, stop: AbortController) =>
      train({
        ...common,
        model: 'boosting',
        data: inputs.table,
        options,
        label: 'late',
        checkpoint,
        signal: stop.signal,
      }),
    'class-state': (checkpoint: { directory: string }, { signal }: AbortController) =>
      new XGBClassifier({ ...common, ...options, checkpoint, signal }).fit(rows, 'late'),
  };
  for (const [name, start] of Object.entries(trainings)) {
    const [directory, stop] = [join(folder, name), new AbortController()];
    const hasState = () =>
      fs.existsSync(directory) && fs.readdirSync(directory).some((file) => file.endsWith('.state'));
    const timer = setInterval(() => hasState() && stop.abort(), 5);
    const checkpoint = { directory, intervalSeconds: 0.01 };
    const outcome = await start(checkpoint, stop).then(() => 'finished', String);
    clearInterval(timer);
    assert.ok(hasState(), `${name}: ${outcome}`);
    assertNoLeak('');
  }
});

test.run();
