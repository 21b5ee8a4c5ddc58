// The main jobs on each version of Node that the package supports. The versions come from the registry, which takes a
// while: by default only the Node that runs this test is checked.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { built, packageFolder } from '../../helpers/command.ts';
import { all } from '../../helpers/long.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-nodes-'));
test.after(() => rmSync(folder, { recursive: true }));

/** Installs Node and answers its program. */
function installNode(major: number): string {
  const isWindows = process.platform === 'win32';
  const name = `node-${isWindows ? 'win' : process.platform}-${process.arch}`;
  writeFileSync(join(folder, 'package.json'), '{ "private": true }\n');
  const options = ['--no-audit', '--no-fund', '--loglevel=error'];
  const done = spawnSync('npm', ['install', ...options, `node${major}@npm:${name}@${major}`], {
    cwd: folder,
    encoding: 'utf8',
    shell: isWindows,
  });
  assert.is(done.status, 0, done.stderr);
  const paths = ['bin/node', 'bin/node.exe'].map((path) =>
    join(folder, 'node_modules', `node${major}`, path),
  );
  return paths.find((path) => existsSync(path)) ?? '';
}

function run(node: string, ...args: readonly string[]): string {
  // Warnings of Node would be on standard error, like those of Perpetuum.
  const done = spawnSync(node, args, { cwd: folder, encoding: 'utf8', timeout: 120_000 });
  assert.equal([done.status, done.signal], [0, null], `${args.join(' ')}\n${done.stderr}`);
  assert.not.match(done.stderr, /Warning/);
  return done.stdout;
}

const data = join(packageFolder, 'examples/data/a9a.gz');

/** Runs the main jobs; returns the results that must be the same on every version of Node. */
function mainJobs(node: string): readonly string[] {
  const perpetuum = (...args: readonly string[]) => run(node, built('cli.js'), ...args);
  const done = (text: string) =>
    JSON.parse(text.trimEnd().split('\n').at(-1) ?? '') as Record<string, string>;
  const train = ['train', 'mlr', data, '--max-iter', '2', '--threads', '2', '--json'];

  perpetuum('doctor');
  const model = join(folder, 'model');
  const alone = done(perpetuum(...train, '--consistency', 'bsp', '--out', model));
  const together = done(perpetuum('launch', '--local', '2', '--', ...train));
  assert.is(together['hosts'], 2);
  const predictions = join(folder, 'predictions.csv');
  perpetuum('predict', model, data, '--out', predictions);
  const scored = done(perpetuum('evaluate', model, data, '--json'));

  const program = join(folder, 'program.mjs');
  const lines = [
    `import { Lasso } from '${pathToFileURL(built('index.js')).href}';`,
    "const model = await new Lasso({ alpha: 0.1, consistency: 'bsp' }).fit([[1], [2]], [1, 2]);",
    'console.log(await model.predict([[3]]));',
  ];
  writeFileSync(program, lines.join('\n'));
  const metrics = JSON.stringify(scored['metrics']);
  rmSync(model, { recursive: true });
  return [alone['modelHash']!, metrics, readFileSync(predictions, 'utf8'), run(node, program)];
}

test(`doctor accepts the current Node version, ${process.version}`, () => {
  assert.match(run(process.execPath, built('cli.js'), 'doctor'), /^ok +Node/m);
});

if (all) {
  const expected = mainJobs(process.execPath);
  for (const major of [20, 22, 24, 26]) {
    test(`Node ${major} gives the same models and predictions for the main jobs`, () => {
      const node = installNode(major);
      assert.match(run(node, '--version'), `v${major}.`);
      assert.equal(mainJobs(node), expected);
    });
  }
}

test.run();
