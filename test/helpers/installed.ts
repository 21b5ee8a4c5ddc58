// Projects that have the packed library installed.
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { packageFolder } from './command.ts';

/** Runs a program to its end; `npm` and the like are scripts on Windows. */
export function run(cwd: string, command: string, ...args: string[]): string {
  const shell = process.platform === 'win32' && command === 'npm';
  const done = spawnSync(command, args, { cwd, shell, encoding: 'utf8', timeout: 1_200_000 });
  assert.is(done.status, 0, `${command} ${args.join(' ')}: ${done.stdout}${done.stderr}`);
  return done.stdout;
}

export const node = (cwd: string, ...args: string[]) => run(cwd, process.execPath, ...args);
export const npmInstall = ['install', '--no-audit', '--no-fund', '--loglevel=error'];

/** Creates a project that has the packed archive and `tools` installed. */
export function installArchive(folder: string, ...tools: string[]): string {
  const project = join(folder, 'project');
  mkdirSync(project);
  writeFileSync(join(project, 'package.json'), '{ "private": true }\n');
  const archive = run(project, 'npm', 'pack', packageFolder, '--ignore-scripts', '--silent');
  run(project, 'npm', ...npmInstall, `./${archive.trim()}`, ...tools);
  return project;
}
