// The packed library gives the results of plain Node in the real bundlers, frameworks and test runners, with the
// settings that the manual gives. The tools are locked in test/toolchains; the project lies below them, and so finds them.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { once as memoize } from '../../../src/base/once.ts';
import { freePort, packageFolder, withFolder } from '../../helpers/command.ts';
import { installArchive, node } from '../../helpers/installed.ts';
import { longTest } from '../../helpers/long.ts';

const toolchains = join(packageFolder, 'test/toolchains');
const project = join(toolchains, 'project');
const locateTool = (path: string) => join(toolchains, 'node_modules', path);
process.env['NEXT_TELEMETRY_DISABLED'] = '1';

/** The first code span of a tool's row in the manual. */
function readSetting(tool: string): string {
  const manual = readFileSync(join(packageFolder, 'docs/getting-started/installation.md'), 'utf8');
  const row = manual.split('\n').find((line) => line.startsWith(`| ${tool} |`));
  return /`([^`]+)`/.exec(row ?? '')![1]!;
}

function write(path: string, text: string): void {
  mkdirSync(dirname(join(project, path)), { recursive: true });
  writeFileSync(join(project, path), text);
}

/** Uses threads, files, timers, signals and Node's errors. `inputs`: a folder of data. */
const job = `async function job(inputs) {
  const fail = (promise) => promise.then(() => 'no error', ({ code, message }) => [code, message]);
  const rows = Array.from({ length: 200 }, (_, i) => ({ x: i % 7, day: new Date(i * 864e5), y: i % 7 > 3 ? 'a' : 'b' }));
  const forest = await new P.RandomForestClassifier({ nEstimators: 3, nJobs: 2 }).fit(rows, 'y');
  const loaded = await P.load(Buffer.from(await P.toBytes(forest)));
  const out = inputs + '/model';
  const trained = await P.train({ model: 'boosting', data: inputs + '/a9a.t.gz', nJobs: 2, options: { nEstimators: 3 }, out });
  const images = await P.train({ model: 'kmeans', data: inputs + '/images', nJobs: 1, options: { nClusters: 2 } });
  const card = JSON.parse(readFileSync(out + '/model.json', 'utf8'));
  const controller = new AbortController();
  const stopped = fail(new P.MLPClassifier({ maxIter: 1e6 }).fit(rows, 'y', { signal: controller.signal }));
  controller.abort();
  const results = {
    row: loaded.predictOne(rows[5]),
    batch: [...(await forest.predict(rows.slice(0, 9)))],
    hashes: [trained.modelHash, images.modelHash],
    anywhere: open(card, readFileSync(out + '/weights.safetensors')).predict(new Array(122).fill(0)),
    parquet: [...(await P.readTable(inputs + '/pyarrow.parquet'))].slice(0, 2),
    arrow: [...(await P.readTable(inputs + '/polars.arrow'))].slice(0, 2),
    unwritable: await fail(forest.save(inputs + '/a9a.t.gz/model')),
    unreadable: await fail(P.train({ model: 'logistic', data: inputs + '/none.csv' })),
    stopped: (await stopped)[0],
  };
  await P.close();
  return JSON.stringify(results, (_, value) => (typeof value === 'bigint' ? String(value) : value));
}`;

const inputs = JSON.stringify(join(project, 'inputs'));
const asModule = (code: string) => `import { readFileSync } from 'node:fs';
  import * as P from 'perpetuum';
  import { open } from 'perpetuum/anywhere';
  ${job}
  ${code}`;
const asCommonJs = (code: string) => `const { readFileSync } = require('node:fs');
  const P = require('perpetuum');
  const { open } = require('perpetuum/anywhere');
  ${job}
  ${code}`;
const printJob = `job(${inputs}).then(console.log);`;
const trainCustom = `P.train({ model: './custom/program.js', data: 'custom/data.csv', threads: 1 })`;

const removeProject = () => rmSync(project, { recursive: true, force: true });
test.after(removeProject);

/** Creates the project, and returns the results of plain Node. */
const prepare = memoize(() => {
  removeProject();
  installArchive(toolchains);
  for (const [from, to] of [
    ['examples/data/a9a.t.gz', 'inputs/a9a.t.gz'],
    ['test/testdata/logical-types/pyarrow.parquet', 'inputs/pyarrow.parquet'],
    ['test/testdata/logical-types/polars.arrow', 'inputs/polars.arrow'],
    ['test/testdata/images/baseline.jpg', 'inputs/images/a.jpg'],
    ['test/testdata/images/lossless.webp', 'inputs/images/b.webp'],
    ['template/program/program.js', 'custom/program.js'],
    ['template/program/data.csv', 'custom/data.csv'],
  ] as const)
    cpSync(join(packageFolder, from), join(project, to));
  write('custom/package.json', '{ "type": "module" }');
  write('plain.mjs', asModule(printJob));
  return node(project, 'plain.mjs').trim();
});

const testJob = () =>
  `test('job', async () => expect(JSON.parse(await job(${inputs}))).toEqual(${prepare()}), 300000);`;

const jest = [locateTool('jest/bin/jest.js'), '--no-watchman', '--no-cache', '--runInBand'];

for (const environment of ['node', 'jsdom']) {
  longTest(`Jest, CommonJS, ${environment}`, () => {
    prepare();
    write('common.test.js', asCommonJs(testJob()));
    node(project, ...jest, `--env=${environment}`, 'common.test.js');
  });

  longTest(`Jest, ES modules, ${environment}, with a custom algorithm`, () => {
    prepare();
    const custom = `test('custom', () => ${trainCustom}.finally(P.close), 300000);`;
    write('module.test.mjs', asModule(testJob() + custom));
    const setting = readSetting('Jest, ES modules');
    node(project, setting, ...jest, `--env=${environment}`, 'module.test.mjs');
  });
}

longTest('Vitest, jsdom', () => {
  prepare();
  write('vite.test.mjs', asModule(`import { expect, test } from 'vitest'; ${testJob()}`));
  node(project, locateTool('vitest/vitest.mjs'), 'run', '--environment=jsdom', 'vite.test.mjs');
});

longTest('webpack: no warning, and the bundle runs without the package', () =>
  withFolder((folder) => {
    const expected = prepare();
    write('entry.cjs', asCommonJs(printJob));
    write(
      'custom.mjs',
      asModule(`${trainCustom}.then(() => console.log('trained')).finally(P.close);`),
    );
    const settings = `{ ${readSetting('webpack')}, mode: 'production', optimization: { minimize: false },
      entry: { main: './entry.cjs', custom: './custom.mjs' }, output: { path: ${JSON.stringify(folder)} } }`;
    const report = `(error, stats) => console.log(error ?? stats.toString('errors-warnings'))`;
    assert.is(
      node(project, '--eval', `require('webpack')(${settings}, ${report})`).trim(),
      'webpack compiled successfully',
    );
    assert.is(node(project, join(folder, 'custom.js')), 'trained\n');
    const [modules, hidden] = [join(project, 'node_modules'), join(project, 'hidden')];
    renameSync(modules, hidden);
    try {
      assert.is(node(folder, 'main.js').trim(), expected);
    } finally {
      renameSync(hidden, modules);
    }
  }),
);

longTest('a route of Next.js', async () => {
  const expected = prepare();
  // Next.js would take the repository for the root of the project.
  const root = `turbopack: { root: ${JSON.stringify(toolchains)} }`;
  write('next.config.mjs', `export default { ${readSetting('Next.js')}, ${root} };`);
  const route = `export const POST = async () => new Response(await job(${inputs}));`;
  write('app/job/route.js', asModule(route));
  const next = locateTool('next/dist/bin/next');
  node(project, next, 'build');
  const port = String(await freePort());
  const server = spawn(process.execPath, [next, 'start', '-H', '127.0.0.1', '-p', port], {
    cwd: project,
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: 600_000,
  });
  const closed = once(server, 'close');
  try {
    for await (const text of server.stdout.iterator({ destroyOnReturn: false }))
      if (String(text).includes('Ready')) break;
    server.stdout.resume();
    const response = await fetch(`http://127.0.0.1:${port}/job`, { method: 'POST' });
    assert.is(await response.text(), expected);
  } finally {
    server.kill();
    await closed;
  }
});

longTest('TypeScript 5 finds the types of every entry point under module: commonjs', () => {
  prepare();
  const lines = ['', '/anywhere', '/anywhere/nets', '/anywhere/tables', '/tab'].map(
    (path, i) => `export * as entry${i} from 'perpetuum${path}';`,
  );
  write('types.ts', lines.join('\n'));
  const types = ['--typeRoots', join(packageFolder, 'node_modules/@types'), '--types', 'node'];
  const options = ['--noEmit', '--strict', '--target', 'es2022', '--module', 'commonjs', ...types];
  node(project, locateTool('typescript/bin/tsc'), ...options, 'types.ts');
});

test('every subpath of the package has types for the resolution that ignores exports', () => {
  const { exports, typesVersions } = JSON.parse(
    readFileSync(join(packageFolder, 'package.json'), 'utf8'),
  );
  const subpaths = Object.keys(exports).filter((path) => /^\.\/[\w/]+$/.test(path));
  const expected = subpaths.map((path) => [path.slice(2), [exports[path].require.types]]);
  assert.equal(typesVersions['*'], Object.fromEntries(expected));
});

test.run();
