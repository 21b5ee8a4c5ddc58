// perpetuum new after a real installation: the package is packed and installed into an empty folder, and the
// project that it writes there trains, is tested, checked and profiled by its own scripts.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageFolder } from '../../helpers/command.ts';
import { all, longTest } from '../../helpers/long.ts';
import { linkPackage } from '../../helpers/platform.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-new-'));
test.after(() => rmSync(folder, { recursive: true }));
const home = join(folder, 'projects');

/** Runs npm without a network; its scripts are shell scripts on Windows. */
function npm(cwd: string, ...args: string[]) {
  const settings = { npm_config_cache: join(folder, 'npm'), npm_config_offline: 'true' };
  const quiet = { npm_config_update_notifier: 'false', npm_config_audit: 'false', NO_COLOR: '1' };
  const env = { ...process.env, ...settings, ...quiet };
  const shell = process.platform === 'win32';
  const done = spawnSync('npm', args, { cwd, env, shell, encoding: 'utf8', timeout: 120_000 });
  return { code: done.status, said: done.stdout + done.stderr };
}

function works(cwd: string, ...args: string[]): string {
  const { code, said } = npm(cwd, ...args);
  assert.is(code, 0, `npm ${args.join(' ')}\n${said}`);
  return said;
}

/** The command in another folder: as npm has installed it, or without npm, which takes seconds. */
function perpetuumIn(cwd: string, ...args: string[]) {
  if (all) return npm(cwd, 'exec', '--', 'perpetuum', ...args);
  const command = join(packageFolder, 'build/perpetuum.mjs');
  const done = spawnSync(process.execPath, [command, ...args], { cwd, encoding: 'utf8' });
  return { code: done.status, said: done.stdout + done.stderr };
}
const perpetuum = (...args: string[]) => perpetuumIn(home, ...args);

test.before(() => {
  mkdirSync(join(home, 'node_modules'), { recursive: true });
  if (!all) return linkPackage(join(home, 'node_modules/perpetuum'));
  works(packageFolder, 'pack', '--ignore-scripts', '--pack-destination', folder);
  const [tarball = ''] = readdirSync(folder).filter((name) => name.endsWith('.tgz'));
  writeFileSync(join(home, 'package.json'), '{ "private": true }\n');
  works(home, 'install', join(folder, tarball));
});

const project = join(home, 'Weather 2');

test('new: a project trains', () => {
  const { code, said } = perpetuum('new', 'Weather 2');
  assert.is(code, 0, said);
  assert.match(said, 'npm install');
  const about = readFileSync(join(project, 'package.json'), 'utf8');
  const { name, scripts } = JSON.parse(about) as { name: string; scripts: { train: string } };
  assert.is(name, 'weather-2');
  assert.ok(readdirSync(project).includes('.gitignore'), readdirSync(project).join(' '));
  const trained = perpetuumIn(project, ...scripts.train.split(' ').slice(1));
  assert.match(trained.said, /objective +0\.[0-4]/);
});

longTest('new: a project is installed, its scripts work, and it passes its test', () => {
  assert.match(readFileSync(join(project, 'package.json'), 'utf8'), /"perpetuum": "file:.*\.tgz"/);
  works(project, 'install');
  assert.match(works(project, 'run', 'train'), /objective +0\.[0-4]/);
  assert.match(works(project, 'run', 'predict'), /\n(yes|no)\n/);
  assert.match(works(project, 'test'), /pass 2\b/);
  works(project, 'run', 'profile');
  assert.match(readdirSync(join(project, 'profile')).join(' '), '.cpuprofile');
});

longTest('new --kernel: the kernel is compiled, checked and trained', () => {
  const compiler = join(packageFolder, 'node_modules/assemblyscript');
  symlinkSync(compiler, join(home, 'node_modules/assemblyscript'), 'junction');
  assert.is(perpetuum('new', 'fast', '--kernel').code, 0);
  const project = join(home, 'fast');
  const said = works(project, 'run', 'check');
  assert.match(said, 'compiled program.kernel.wasm');
  assert.match(said, /objective +0\.[0-4]/);
  const source = readFileSync(join(project, 'program.kernel.ts'), 'utf8');
  writeFileSync(
    join(project, 'program.kernel.ts'),
    `let calls = 0;\n${source.replace('let loss: f64 = 0;', 'let loss: f64 = 0; calls++;')}`,
  );
  const { code, said: refused } = npm(project, 'run', 'build');
  assert.is(code, 2, refused);
  assert.match(refused, 'has a mutable global: pass state as an argument');
});

test('new --typescript: generates a TypeScript program and file names', () => {
  assert.is(perpetuum('new', 'typed', '--typescript').code, 0);
  const files = readdirSync(join(home, 'typed'));
  assert.ok(files.includes('program.ts') && !files.includes('program.js'), files.join(' '));
  const about = readFileSync(join(home, 'typed/package.json'), 'utf8');
  assert.match(about, '"train": "perpetuum train program.ts data.csv');
  assert.match(about, /"typescript": "\d/);
});

test('new: never overwrites existing files', () => {
  mkdirSync(join(home, 'mine'));
  writeFileSync(join(home, 'mine/notes.txt'), 'mine');
  const { code, said } = perpetuum('new', 'mine');
  assert.is(code, 2);
  assert.match(said, 'must be empty or new, but contains notes.txt');
  assert.equal(readdirSync(join(home, 'mine')), ['notes.txt']);
  const below = perpetuum('new', 'mine/notes.txt/more');
  assert.is(below.code, 2);
  assert.match(below.said, 'cannot be written: a part of its path is a file');
});

longTest('the package has the examples, and runs them', () => {
  const own = 'node_modules/perpetuum';
  assert.ok(readdirSync(join(home, own, 'examples')).includes('svm.kernel.ts'));
  const program = `${own}/build/examples/04-own-program.js`;
  const { code, said } = perpetuum('train', program, `${own}/examples/data/a9a.gz`);
  assert.is(code, 0, said);
});

test.run();
