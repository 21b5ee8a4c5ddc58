// The installation page and the quickstart, as a reader follows them: the package is installed in an empty folder, from an archive
// and, in the long suite, from a git URL.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageFolder, withFolder } from '../helpers/command.ts';
import { longTest } from '../helpers/long.ts';
import { findCommands, findPrograms, readPages } from '../helpers/manual.ts';

const findPage = (name: string) =>
  readPages().find(({ path }) => path === `docs/getting-started/${name}.md`)!;
const [installation, page] = [findPage('installation'), findPage('quickstart')];
const [, block = ''] = /^```sh\n([^]*?)\n```$/m.exec(installation.text) ?? [];
const [pack = '', install = '', copy] = block.split('\n');
const [, fromGit = ''] = /`(npm install .*)git\+https:\/\/…`/.exec(installation.text) ?? [];

/** Runs a command to its end, and returns what it prints. */
type Run = (program: string, ...words: readonly string[]) => string;

function createRunner(cwd: string, settings: Readonly<Record<string, string>>): Run {
  const env = { ...process.env, ...settings, npm_config_update_notifier: 'false' };
  return (program, ...words) => {
    // npm and npx are scripts on Windows.
    const shell = process.platform === 'win32' && /^np[mx]$/.test(program);
    const done = spawnSync(program, words, { cwd, env, shell, encoding: 'utf8' });
    assert.is(done.status, 0, `${program} ${words.join(' ')}: ${done.stderr}`);
    return done.stdout;
  };
}

const maskSeconds = (text: string) => text.replaceAll(/[\d.]+ s\b/g, '# s');

/** Carries out the page in `folder`, where the package is installed. */
function follow(folder: string, run: Run): void {
  assert.is(copy, 'cp -r node_modules/perpetuum/examples .');
  const examples = join(folder, 'node_modules/perpetuum/examples');
  cpSync(examples, join(folder, 'examples'), { recursive: true });

  const commands = findCommands(page).inBlocks;
  assert.is(commands.length, 3);
  for (const { words, prints } of commands) {
    const printed = run('npx', 'perpetuum', ...words);
    const [first = ''] = prints.split('\n');
    assert.ok(maskSeconds(printed).includes(maskSeconds(first)), `${words.join(' ')}: ${printed}`);
  }
  const [code = ''] = findPrograms(page).others;
  writeFileSync(
    join(folder, 'program.mjs'),
    `${code.replace('model.predictOne', 'console.log(model.predictOne').replace('); //', ')); //')}`,
  );
  assert.is(run(process.execPath, 'program.mjs'), 'yes\n');
}

test('the quickstart works after installing from a tarball', () =>
  withFolder((home) => {
    const folder = join(home, 'shop');
    mkdirSync(folder);
    symlinkSync(packageFolder, join(home, 'perpetuum'), 'junction');
    const offline = { npm_config_cache: join(home, 'cache'), npm_config_offline: 'true' };
    // The suite has built what the archive gets.
    const run = createRunner(folder, { ...offline, npm_config_ignore_scripts: 'true' });
    for (const command of [pack, install]) run('npm', ...command.split(' ').slice(1));
    follow(folder, run);
  }));

/** A repository with one commit: the package as it lies here. */
function commitPackage(repository: string): void {
  const run = createRunner(packageFolder, {});
  run('git', 'init', '--quiet', '--bare', repository);
  const git = (...words: readonly string[]) =>
    run('git', '--git-dir', repository, '--work-tree', packageFolder, ...words);
  git('add', '--all');
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];
  git(...author, 'commit', '--quiet', '--message=all');
}

// Minutes: npm fetches the tools, and the package is built where it is installed.
longTest('the quickstart works after installing from a git URL', () =>
  withFolder((home) => {
    const [repository, folder] = [join(home, 'perpetuum.git'), join(home, 'shop')];
    commitPackage(repository);
    mkdirSync(folder);
    const run = createRunner(folder, {});
    const words = fromGit.trimEnd().split(' ').slice(1);
    run('npm', ...words, `git+${pathToFileURL(repository).href}`);
    follow(folder, run);
  }),
);

test.run();
