// A small project with copies of the build's scripts, for tests of their decisions.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { packageFolder } from './command.ts';

/** Runs a module in `cwd`, and returns all that it prints. */
export function evaluate(cwd: string, code: string): string {
  const env = { ...process.env, PERPETUUM_BUILD_CACHE: join(cwd, 'cache') };
  const { stdout, stderr } = spawnSync(process.execPath, ['--eval', `(async () => {${code}})()`], {
    cwd,
    env,
    encoding: 'utf8',
  });
  return stdout + stderr;
}

/** Copies the common scripts and the `further` ones to `folder`, and returns a function that writes a file there. */
export function createProject(folder: string, further: readonly string[] = []) {
  for (const name of ['setup.mjs', 'incremental.mjs', 'imports.mjs', '../package.json', ...further])
    cpSync(join(packageFolder, 'build', name), join(folder, 'build', name), { recursive: true });
  symlinkSync(join(packageFolder, 'node_modules'), join(folder, 'node_modules'), 'junction');
  return (path: string, text: string) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  };
}
