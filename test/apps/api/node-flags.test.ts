// The library under Node's own options: the permission model, with the flags of the deployment guide, and --watch.
import { mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { packageFolder, startScript, withFolder } from '../../helpers/command.ts';
import { serveFiles } from '../../helpers/file-server.ts';

const library = pathToFileURL(join(packageFolder, 'build/dist/index.js')).href;
const table = `a,y\n${upTo(40)
  .map((i) => `${i},${i % 7}\n`)
  .join('')}`;

/** Writes a program that prints the outcome of each call. It may use the folder `own`, and only that as `TMPDIR`. */
function writeProgram(folder: string, calls: readonly string[], preamble = ''): string {
  const own = join(folder, 'own');
  mkdirSync(own);
  for (const place of [folder, own]) writeFileSync(join(place, 'a.csv'), table);
  writeFileSync(join(own, 'a.csv.gz'), gzipSync(table));
  const program = `process.env.TMPDIR = process.env.TEMP = ${JSON.stringify(own)};
    ${preamble}
    const P = await import('${library}');
    const train = (more) => P.train({ model: 'lasso', data: 'a.csv', label: 'y', threads: 1, ...more });
    for (const call of [${calls.map((call) => `async () => ${call}`).join()}])
      console.log(await call().then(() => 'done', (error) => error.code + ' ' + /--allow-[a-z-]+/.exec(error.message)));
    await P.close();`;
  writeFileSync(join(own, 'program.mjs'), program);
  return own;
}

/** `expected`: the outcome of each call. */
const checkRestricted = (
  flags: readonly string[],
  expected: Readonly<Record<string, string>>,
  preamble?: string,
) =>
  withFolder(async (folder) => {
    const own = writeProgram(realpathSync(folder), Object.keys(expected), preamble);
    const files = [
      `--allow-fs-read=${packageFolder}`,
      `--allow-fs-read=${own}`,
      `--allow-fs-write=${own}`,
    ];
    const { out, err } = await startScript('--permission', [...files, ...flags, 'program.mjs'], own)
      .ended;
    assert.equal(out.trim().split('\n'), Object.values(expected), `${out}${err}`);
  });

async function withTableUrl(body: (url: string) => Promise<void>): Promise<void> {
  const server = await serveFiles({ 'a.csv': table });
  await body(`${server.url}/a.csv`).finally(() => server.close());
}

test('--permission: the flags of the deployment guide are enough', () => {
  const guide = readFileSync(join(packageFolder, 'docs/guide/deployment.md'), 'utf8');
  const flags = new Set(guide.match(/--allow-(?!fs)[a-z-]+/g));
  return withTableUrl((url) =>
    checkRestricted([...flags], {
      "train({ out: 'model', checkpoint: 'state', log: 'log' })": 'done',
      "(await P.load('model')).save('model')": 'done',
      "P.readTable('a.csv.gz')": 'done',
      [`P.readTable('${url}')`]: 'done',
      'train({ hosts: 2 })': 'done',
    }),
  );
});

test('--permission: a refused call names its flag', async () => {
  await checkRestricted([], { 'train()': 'ERR_CONFIG --allow-worker' });
  await withTableUrl((url) =>
    checkRestricted(['--allow-worker'], {
      [`P.readTable('${url}')`]: 'ERR_CONFIG --allow-net',
      [`P.load('${url.replace('127.0.0.1', 'localhost')}')`]: 'ERR_CONFIG --allow-net',
      "P.readTable('../a.csv')": 'ERR_CONFIG --allow-fs-read',
      "P.readTable('../*.csv')": 'ERR_CONFIG --allow-fs-read',
      "P.load('../model')": 'ERR_CONFIG --allow-fs-read',
      "P.convert('../model', 'model.onnx')": 'ERR_CONFIG --allow-fs-read',
      "train({ warmStart: '../model' })": 'ERR_CONFIG --allow-fs-read',
      "train({ out: '../model' })": 'ERR_CONFIG --allow-fs-write',
      'train({ hosts: 2 })': 'ERR_CONFIG --allow-child-process',
    }),
  );
});

test('--permission: the memory limit of a container still counts', () =>
  withFolder(async (folder) => {
    const container = join(folder, 'container.cjs');
    writeFileSync(container, 'process.constrainedMemory = () => 600e6;');
    const flags = [packageFolder, folder].map((path) => `--allow-fs-read=${path}`);
    const command = ['--require', container, join(packageFolder, 'build/perpetuum.mjs'), 'doctor'];
    const { out, err } = await startScript('--permission', [
      ...flags,
      '--allow-worker',
      '--allow-child-process',
      ...command,
    ]).ended;
    assert.match(out + err, /memory +600\.0 MB/);
  }));

test('--watch: hosts train, also if a preloaded module uses their channel', () =>
  withFolder(async (folder) => {
    const own = writeProgram(folder, ['train({ hosts: 2 })']);
    writeFileSync(
      join(own, 'agent.cjs'),
      "if (process.argv[1]?.includes('host')) process.send?.({ metric: 1 });",
    );
    const run = startScript('--watch', ['--require', './agent.cjs', 'program.mjs'], own);
    await run.waitForText(/Completed running|Failed running/);
    run.child.kill();
    const { out, err } = await run.ended;
    assert.match(out, /^done$/m, err);
  }));

test.run();
