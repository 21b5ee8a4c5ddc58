// What tests must know of the system that they run on.
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import { attempt } from '../../src/base/attempt.ts';
import { packageFolder } from './command.ts';

export const isWindows = process.platform === 'win32';

/** A test that needs signals, a POSIX shell or its devices. Windows counts it as skipped. */
export const posixTest = isWindows ? test.skip : test;

/** Windows needs a privilege for symbolic links, and Wine only pretends to make them. */
export function canMakeSymlinks(): boolean {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-test-'));
  try {
    symlinkSync('.', join(folder, 'link'));
    return existsSync(join(folder, 'link'));
  } catch {
    return false;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Makes the built package appear at `path`. Wine has no junctions, and gets a copy of the files that run. */
export function linkPackage(path: string): void {
  try {
    symlinkSync(packageFolder, path, 'junction');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOTSUP') throw error;
    for (const name of ['package.json', 'build/dist', 'build/wasm'])
      cpSync(join(packageFolder, name), join(path, name), { recursive: true });
  }
}

/** The files below `folder` that this process has open. Only Linux tells; Windows refuses to remove the folder. */
export function listOpenFiles(folder: string): readonly string[] {
  if (process.platform !== 'linux') return [];
  return readdirSync('/proc/self/fd')
    .map((name) => attempt(() => readlinkSync(`/proc/self/fd/${name}`)) ?? '')
    .filter((path) => path.startsWith(folder));
}

/** An expected text with the quotes of this system's shells. `text` has single quotes. */
export const withShellQuotes = (text: string) => (isWindows ? text.replaceAll("'", '"') : text);
