// Jobs with data, models and results at URLs match jobs with
// local files, and leak no secrets.
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { defineSamples, load, run, train } from '../../src/index.ts';
import { createBreakpoint } from '../helpers/breakpoint.ts';
import {
  lastEvent,
  listLeftovers,
  packageFolder,
  perpetuum,
  withFolder,
} from '../helpers/command.ts';
import { serveFiles, type FileServer } from '../helpers/file-server.ts';
import { computeSignature } from '../oracle/signature.ts';

const example = (name: string) => readFileSync(join(packageFolder, 'examples/data', name));
const customers = example('customers.csv');
const later = example('customers-later.csv');
const secret = 'sec/ret+key';

/** Requests to the bucket are signed as a server of S3 would have them. */
function checkSignatures({ requests }: FileServer): void {
  const signed = requests.filter(({ path }) => path.startsWith('/bucket/'));
  assert.ok(signed.length > 0);
  for (const { method, path, headers } of signed) {
    const expected = `Signature=${computeSignature({ method, path, headers }, secret)}`;
    assert.ok(headers.authorization?.endsWith(expected), `${method} ${path}`);
    assert.not.match(headers.authorization!, 'accept-encoding', 'gateways write it anew');
  }
}

type Served = { readonly server: FileServer; readonly folder: string };

/** A server with files and a bucket, a folder, and the environment of somebody who uses them. */
async function withServer(body: (served: Served) => Promise<void>): Promise<void> {
  const server = await serveFiles({
    'customers.csv': customers,
    'later.csv.gz': gzipSync(later),
    'bucket/a b/customers.csv': customers,
  });
  await withFolder(async (folder) => {
    const home = join(folder, 'home');
    const temporary = join(folder, 'temporary');
    [home, temporary].forEach((path) => mkdirSync(path));
    const own: Readonly<Record<string, string>> = {
      HOME: home,
      TMPDIR: temporary,
      AWS_ENDPOINT_URL_S3: server.url,
      AWS_ACCESS_KEY_ID: 'AKIDEXAMPLE',
      AWS_SECRET_ACCESS_KEY: secret,
      AWS_REGION: 'eu-west-1',
    };
    const before = Object.keys(own).map((name) => [name, process.env[name]] as const);
    Object.assign(process.env, own);
    try {
      await body({ server, folder });
      assert.equal(listLeftovers(temporary), [], 'nothing is left behind');
    } finally {
      for (const [name, value] of before) {
        if (value === undefined) delete process.env[name];
        else process.env[name] = value;
      }
      await server.close();
    }
  });
}

/** All that a run has written and printed. */
function readAllOutput(folder: string): string {
  return readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'latin1'))
    .join('\n');
}

test('training from URLs matches local files and leaks no URL secrets', () =>
  withServer(async ({ server, folder }) => {
    writeFileSync(join(folder, 'customers.csv'), customers);
    writeFileSync(join(folder, 'later.csv'), later);
    const data = `${server.url}/customers.csv?key=SECRET`;
    const trial = `${server.url}/later.csv.gz?key=SECRET`;
    const line = (own: readonly string[]) => ['train', 'mlr', ...own, '--json', '--threads', '1'];
    const [local, remote, hosts] = await Promise.all([
      perpetuum(line(['customers.csv', '--test', 'later.csv']), folder),
      perpetuum(line([data, '--test', trial, '--log', 'log', '--out', 'model']), folder),
      perpetuum(['launch', '--local', '2', '--', ...line([data, '--test', trial])], folder),
    ]);
    assert.is(remote.code, 0, remote.err);
    const [expected, found, shared] = [local, remote, hosts].map(lastEvent);
    assert.is(found?.['modelHash'], expected?.['modelHash']);
    assert.equal(found?.['metrics'], expected?.['metrics']);
    assert.is(shared?.['modelHash'], expected?.['modelHash']);
    const all = [remote.out, remote.err, hosts.out, hosts.err, readAllOutput(folder)].join('\n');
    assert.match(all, `${server.url}/customers.csv`);
    assert.not.match(all, 'SECRET');
  }));

test('data and models are read from a bucket, and models are saved to it', () =>
  withServer(async ({ server, folder }) => {
    const out = 's3://bucket/models/churn';
    const done = await train({ model: 'logistic', data: 's3://bucket/a b/customers.csv', out });
    assert.is(done.out, out);
    const saved = [...server.files].filter(([path]) => path.startsWith('/bucket/models/churn/'));
    const names = saved.map(([path]) => path.split('/').at(-1));
    assert.equal(names.sort(), ['model.json', 'weights.safetensors']);
    checkSignatures(server);
    const ended = await perpetuum(['predict', out, `${server.url}/later.csv.gz`], folder);
    assert.is(ended.out.trim().split('\n').length, 500, ended.err);
    for (const [path, bytes] of saved) server.files.set(path.replace('/bucket/', '/web/'), bytes);
    const loaded = await load(`${server.url}/web/models/churn`);
    await loaded.save('s3://bucket/copy');
    const weights = (name: string) => server.files.get(`/bucket/${name}/weights.safetensors`);
    assert.equal(weights('copy'), weights('models/churn'));
    server.files.set('/bucket/copy/weights.safetensors', Buffer.from('other'));
    const broken = await load('s3://bucket/copy').catch((error: Error) => error.message);
    assert.match(`${broken as string}`, /s3:\/\/bucket\/copy/);
  }));

test('a failed upload leaves the old or the new model intact in the bucket', () =>
  withServer(async ({ server }) => {
    const out = 's3://bucket/models/churn';
    const data = 's3://bucket/a b/customers.csv';
    const save = (lambda: number) => train({ model: 'logistic', data, out, options: { lambda } });
    const refuse = (name: RegExp) => {
      server.fault = ({ method, path }, response) => {
        if (method !== 'PUT' || !name.test(path)) return false;
        response.writeHead(403).end('<Error><Code>AccessDenied</Code></Error>');
        return true;
      };
    };
    /** Hash of the saved model, which a load compares with its weights. */
    const readModelHash = async () => {
      await load(out);
      const card = Buffer.from(server.files.get('/bucket/models/churn/model.json')!).toString();
      return (JSON.parse(card) as { modelHash: string }).modelHash;
    };
    const listNames = () =>
      [...server.files.keys()]
        .filter((path) => path.startsWith('/bucket/models/'))
        .map((path) => path.split('/').at(-1));
    refuse(/\/weights\.safetensors$/);
    const { modelHash } = await save(0.1);
    assert.is(await readModelHash(), modelHash, 'the card names complete weights');
    assert.match(listNames().sort().join(), /^model\.json,weights-[0-9a-f]{16}\.safetensors$/);
    refuse(/\/model\.json$/);
    for (const lambda of [0.1, 0.2]) {
      const failure = await save(lambda).then(
        () => 'none',
        (error: Error) => error.message,
      );
      assert.match(failure, /AccessDenied/);
      assert.is(await readModelHash(), modelHash, 'the old model stays');
    }
    server.fault = undefined;
    const { modelHash: last } = await save(0.2);
    assert.is(await readModelHash(), last);
    assert.equal(listNames().sort(), ['model.json', 'weights.safetensors']);
  }));

test('a killed run resumes from its checkpoint in a bucket', () =>
  withServer(async ({ server, folder }) => {
    const data = join(packageFolder, 'examples/data/digits.csv.gz');
    const line = ['train', 'kmeans', data, '--n-clusters', '30', '--n-init', '20', '--json'];
    const saved = ['--checkpoint', 's3://bucket/state', '--checkpoint-interval', '0.01s'];
    const states = () =>
      [...server.files.keys()].filter((path) => path.startsWith('/bucket/state/'));
    const breakpoint = createBreakpoint(folder, { checkpoints: 1 });
    const { child, ended } = breakpoint.start([...line, ...saved]);
    while (child.exitCode === null && !states().some((path) => path.endsWith('.state'))) {
      await sleep(10);
    }
    child.kill('SIGTERM');
    assert.is((await ended).code, 143);
    assert.ok(states().length <= 3, states().join());
    const other = await perpetuum([...line, ...saved, '--random-state', '7'], folder);
    assert.match(other.err, /bucket\/state is from a different training run: .*--random-state/);
    const [rest, whole] = await Promise.all([
      perpetuum([...line, ...saved], folder),
      perpetuum(line, folder),
    ]);
    assert.match(rest.err, /resuming after pass \d+: checkpoint of .* in s3:\/\/bucket\/state/);
    assert.is(lastEvent(rest)['modelHash'], lastEvent(whole)['modelHash']);
    assert.equal(states(), [], 'a finished training leaves no states');
    checkSignatures(server);
  }));

/** Counts the rows. */
const counted = defineSamples({
  maxIter: 1,
  tables: () => [{ name: 'seen', rows: 1, columns: 1 }],
  push: (ctx) => ctx.sum({ rows: ctx.rows().count }),
});
/** Counts the characters of its file's name. */
const reader = `import { defineRows } from 'perpetuum';
export const program = defineRows({
  maxIter: 1,
  load: (path, { part }) => (part === 0 ? [path] : []),
  tables: () => [{ name: 'seen', rows: 1, columns: 1 }],
  push(ctx) {
    let characters = 0;
    for (const path of ctx.rows()) characters += path.length;
    ctx.sum({ characters });
  },
});`;

test('a custom program receives the rows, or the full URL to fetch itself', () =>
  withServer(async ({ server, folder }) => {
    const data = `${server.url}/customers.csv?key=SECRET`;
    const model = await run(counted, { data, target: 'churned' });
    assert.is(model.sums['rows'], customers.toString().trim().split('\n').length - 1);
    const asked = server.requests.length;
    const place = join(folder, 'node_modules');
    mkdirSync(place);
    symlinkSync(packageFolder, join(place, 'perpetuum'), 'junction');
    const program = join(folder, 'reader.mjs');
    writeFileSync(program, reader);
    const done = await train({ model: program, data, threads: 1 });
    assert.is(done.metrics['characters'], data.length);
    assert.is(server.requests.length, asked);
  }));

test('unsupported model and checkpoint URLs are rejected before training', () =>
  withServer(async ({ server, folder }) => {
    const data = join(folder, 'customers.csv');
    writeFileSync(data, customers);
    const refused = async (own: { readonly out?: string; readonly checkpoint?: string }) => {
      const error = await train({ model: 'logistic', data, ...own }).then(
        () => assert.unreachable('it was trained') as never,
        (thrown: unknown) => thrown as Error & { code: string },
      );
      return `${error.code} ${error.message}`;
    };
    const checkpoint = `${server.url}/state`;
    assert.match(
      await refused({ checkpoint }),
      /^ERR_CONFIG .*state must be on this machine or in a bucket/,
    );
    server.files.set('/bucket/other/model.json', Buffer.from('{"name": "something else"}'));
    assert.match(await refused({ out: 's3://bucket/other' }), /^ERR_CONFIG .* another program/);
    assert.match(
      await refused({ out: `${server.url.replace('http:', 'https:')}/a` }),
      /^ERR_CONFIG .* must be a folder/,
    );
    server.fault = ({ method }, response) => {
      if (method !== 'PUT') return false;
      response.writeHead(403).end('<Error><Code>AccessDenied</Code></Error>');
      return true;
    };
    const denied = await refused({ out: 's3://bucket/closed' });
    assert.match(
      denied,
      /^ERR_CONFIG s3:\/\/bucket\/closed\/.*: the server returned 403 AccessDenied/,
    );
  }));

test.run();
