// The library works when installed and when bundled into an application. Each test starts in an empty folder.
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { installArchive, node, npmInstall, run } from '../../helpers/installed.ts';
import { packageFolder, startScript, withFolder } from '../../helpers/command.ts';
import { all } from '../../helpers/long.ts';

const program = `
import { Lasso, load, train } from ${JSON.stringify(join(packageFolder, 'build/dist/index.js'))};
const [, , data, out] = process.argv;
async function main() {
  if (out !== undefined) {
    const { objective } = await train({ model: 'logistic', data, threads: 1 });
    const model = await new Lasso({ threads: 1 }).fit([{ a: 1, b: 1 }, { a: 2, b: 2 }], 'b');
    await model.save(out);
    console.log(objective > 0);
  } else {
    const model = await load(data);
    console.log(typeof model.predictOne({ a: 1 }));
  }
}
main();
`;

for (const format of ['esm', 'cjs'] as const) {
  test(`a bundle uses only its embedded kernels and worker code (${format})`, async () => {
    await withFolder(async (folder) => {
      // Where the package has its kernels, relative to its code.
      mkdirSync(join(folder, 'wasm'));
      for (const variant of ['release', 'relaxed']) {
        writeFileSync(join(folder, `wasm/kernels.${variant}.wasm`), 'not a kernel');
      }
      const outfile = join(folder, 'app', format === 'esm' ? 'program.mjs' : 'program.cjs');
      const stdin = { contents: program, resolveDir: folder };
      const { warnings } = await build({
        stdin,
        outfile,
        format,
        bundle: true,
        platform: 'node',
        logLevel: 'silent',
      });
      assert.equal(
        warnings.filter(({ id }) => id !== 'empty-import-meta'),
        [],
      );
      const data = join(folder, 'data.csv');
      const text = Array.from({ length: 40 }, (_, i) => `${i % 7},${i % 2}\n`).join('');
      // Threads load the files that read this when they need them.
      writeFileSync(data, `\ufeff${text}`, 'utf16le');
      const model = join(folder, 'model');
      const trained = await startScript(outfile, [data, model], folder).ended;
      assert.equal([trained.code, trained.out, trained.err], [0, 'true\n', '']);
      const loaded = await startScript(outfile, [model], folder).ended;
      assert.equal([loaded.code, loaded.out, loaded.err], [0, 'number\n', '']);
    });
  });
}

test('a bundle without the embedded files suggests marking the package external', async () => {
  await withFolder(async (folder) => {
    const outfile = join(folder, 'program.mjs');
    const stdin = { contents: program, resolveDir: folder };
    const external = ['./embedded.js'];
    await build({ stdin, outfile, external, format: 'esm', bundle: true, platform: 'node' });
    const { code, err } = await startScript(outfile, ['model'], folder).ended;
    assert.is(code, 1);
    assert.match(err, 'SystemError: a file of the perpetuum package is missing');
    assert.match(err, '--external:perpetuum');
  });
});

test('the shipped files replace those of an earlier release, and a run adds only code caches', () =>
  withFolder((folder) => {
    const listing = run(packageFolder, 'npm', 'pack', '--dry-run', '--json', '--ignore-scripts');
    const [{ files }] = JSON.parse(listing) as [{ files: { path: string }[] }];
    for (const path of ['wasm/kernels.debug.wasm', 'dist/program.cjs', 'dist/threads.cjs']) {
      cpSync(join(packageFolder, 'LICENSE'), join(folder, 'build', path));
    }
    for (const { path } of files) cpSync(join(packageFolder, path), join(folder, path));
    const listCode = () =>
      readdirSync(join(folder, 'build/dist')).filter((name) => !name.includes(process.versions.v8));
    const shipped = listCode();
    const train = (cwd: string) => {
      const line = 'train logistic examples/data/a9a.t.gz --n-jobs 2 --check --json';
      const events = node(cwd, 'build/perpetuum.mjs', ...line.split(' '));
      return /"event":"done".*"objective":([^,]+)/.exec(events)![1];
    };
    const expected = train(packageFolder);
    assert.is(train(folder), expected);
    assert.equal(listCode(), shipped);
  }));

test('every entry point is CommonJS for a loader that cannot require ES modules', () => {
  const script = `for (const name of ['tab', 'anywhere/nets', 'anywhere/tables']) require('perpetuum/' + name);
    const { LinearRegression } = require('perpetuum');
    new LinearRegression().fit([[0], [1], [2]], [0, 2, 4]).then(({ coef }) =>
      console.log(typeof require('perpetuum/anywhere').open, coef[0].toFixed(2)))`;
  const flags = ['--no-experimental-require-module', '--eval'];
  assert.is(node(packageFolder, ...flags, script), 'function 2.00\n');
});

test('require and import share one instance of the library', () => {
  const script = `import('perpetuum').then(({ Ridge }) => console.log(Ridge === require('perpetuum').Ridge))`;
  assert.is(node(packageFolder, '--eval', script), 'true\n');
});

test('the shipped code contains no path of the machine that built it', () => {
  const dist = join(packageFolder, 'build/dist');
  const hasPath = (name: string) =>
    /\.c?js$/.test(name) && readFileSync(join(dist, name)).includes(join(packageFolder, 'src'));
  assert.equal(readdirSync(dist).filter(hasPath), []);
});

test('the built library keeps the names of its functions and classes', () => {
  const script = `const { KMeans, PipelineModel, trainTestSplit } = require('perpetuum');
    console.log(KMeans.name, PipelineModel.name, trainTestSplit.name)`;
  assert.match(node(packageFolder, '--eval', script), /^KMeans _*PipelineModel trainTestSplit/);
  // A local function, which a minifier would rename.
  assert.ok(readFileSync(join(packageFolder, 'build/dist/threads.cjs')).includes('runThenSave'));
});

const typed = `
import { Lasso, type RegressionModel } from 'perpetuum';
async function main(): Promise<void> {
  const model: RegressionModel = await new Lasso({ alpha: 0.01, threads: 1 }).fit([[1], [2]], [1, 2]);
  console.log(String((await model.predict([[1]])).length)); // Deno colours numbers
}
void main();
`;

/** Copies the examples out of the package, and runs each as its header says. */
function testExamples(folder: string): void {
  const project = installArchive(folder);
  const installed = join(project, 'node_modules/perpetuum');
  run(project, 'npm', 'pkg', 'set', 'type=module');
  for (const path of ['examples', 'build/examples']) {
    cpSync(join(installed, path), join(project, path), { recursive: true });
  }
  const names = readdirSync(join(project, 'build/examples'));
  assert.ok(names.length > 10, names.join());
  for (const name of names) {
    const source = readFileSync(join(project, 'examples', name.replace('.js', '.ts')), 'utf8');
    const args = /^\/\/ +perpetuum (train .*)$/m.exec(source)?.[1]?.split(' ');
    if (args === undefined) {
      assert.match(source, `Prints "${node(project, `build/examples/${name}`).trim()}"`, name);
    } else {
      const command = join(installed, 'build/perpetuum.mjs');
      assert.match(node(project, command, ...args, '--max-iter', '1'), 'objective', name);
    }
  }
}

/** Minutes: the tools come from the registry. */
function testInstalled(): Promise<void> {
  return withFolder((folder) => {
    const project = installArchive(folder, 'tsx@4', 'vite@8');

    const command = join(project, 'node_modules/perpetuum/build/perpetuum.mjs');
    const data = join(project, 'node_modules/perpetuum/examples/data/a9a.gz');
    const trained = node(project, command, 'train', 'mlr', data, '--max-iter', '2', '--json');
    assert.match(trained, '"event":"done"');

    const javascript = typed.replace(/, type \w+|: [\w<>]+(?= =|\))|: Promise<void>/g, '');
    writeFileSync(join(project, 'program.mjs'), javascript);
    const required = javascript.replace(/import (.*) from (.*);/, 'const $1 = require($2);');
    writeFileSync(join(project, 'program.cjs'), required);
    for (const name of ['program.mts', 'program.cts']) writeFileSync(join(project, name), typed);
    for (const name of ['program.mjs', 'program.cjs']) assert.is(node(project, name), '1\n', name);
    const types = ['--typeRoots', join(packageFolder, 'node_modules/@types'), '--types', 'node'];
    const checks = ['--noEmit', '--strict', '--target', 'es2022', '--module', 'nodenext', ...types];
    const compiler = join(packageFolder, 'node_modules/typescript/bin/tsc');
    node(project, compiler, ...checks, 'program.mts', 'program.cts');
    assert.is(node(project, 'node_modules/tsx/dist/cli.mjs', 'program.mts'), '1\n', 'tsx');

    run(project, 'npm', ...npmInstall, 'deno@2', 'bun@1');
    for (const [name, ...how] of [['deno', 'run', '--allow-all'], ['bun']] as const) {
      const runtime = join(project, 'node_modules/.bin', name);
      assert.is(run(project, runtime, ...how, 'program.mjs'), '1\n', name);
    }

    const settings = { ssr: { noExternal: true }, build: { ssr: 'program.mjs' }, logLevel: 'warn' };
    const text = `export default ${JSON.stringify(settings)};\n`;
    writeFileSync(join(project, 'vite.config.mjs'), text);
    node(project, 'node_modules/vite/bin/vite.js', 'build');
    const empty = join(folder, 'empty');
    renameSync(join(project, 'dist'), empty);
    const [bundle = ''] = ['program.mjs', 'program.js'].filter((name) =>
      existsSync(join(empty, name)),
    );
    assert.is(node(empty, bundle), '1\n', 'vite');
  });
}

if (all) {
  test('every example runs against an installed copy', () => withFolder(testExamples));
  test(
    'the installed tarball works with the CLI, ESM, CommonJS, tsx, Deno, Bun and Vite',
    testInstalled,
  );
}

test.run();
