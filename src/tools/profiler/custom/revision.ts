// Sources of a kernel as they are in a commit, read with git.
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { dirname, relative, resolve } from 'node:path';
import { promisify } from 'node:util';
import { SystemError } from '../../../base/errors.ts';
import type { ReadSource } from './compiler.ts';

const run = promisify(execFile);

/** Standard output of git in a folder; undefined if it fails. */
async function git(folder: string, ...args: readonly string[]): Promise<string | undefined> {
  try {
    const { stdout } = await run('git', ['-C', folder, ...args], { maxBuffer: 2 ** 26 });
    return stdout;
  } catch {
    return undefined;
  }
}

/** Returns a reader that takes `file`'s sources from a commit, and installed packages from disk. @throws ERR_CONFIG */
export async function createCommitReader(revision: string, file: string): Promise<ReadSource> {
  const top = dirname(resolve(file));
  const name = ['--verify', '--quiet', '--end-of-options', `${revision}^{commit}`];
  const commit = (await git(top, 'rev-parse', ...name))?.trim();
  if (commit === undefined) {
    const next = 'name a file that ends in .ts, or a commit of the repository that has the kernel';
    throw new SystemError(
      'ERR_CONFIG',
      `--against ${revision} is neither a file nor a commit\n${next}`,
    );
  }
  return async (path, folder) => {
    const absolute = resolve(folder, path);
    if (absolute.includes('node_modules')) return readFile(absolute, 'utf8').catch(() => null);
    const relativePath = relative(top, absolute).replaceAll('\\', '/');
    return (await git(top, 'show', `${commit}:./${relativePath}`)) ?? null;
  };
}
