// Unfinished work never replaces finished work. The result of a run that was stopped early is written beside the older
// one: to model.unfinished or topics.unfinished.html, or with a number if that name is taken.
import { lstat, stat } from 'node:fs/promises';
import { basename, dirname, extname, join, resolve } from 'node:path';
import type { Message } from '../message.ts';
import { withAtomicFile } from './atomic-file.ts';
import { isOwnResult } from './own-signatures.ts';
import { readPermissions } from './permissions.ts';

type Reuse = (path: string) => boolean | Promise<boolean>;

/** The first of STEM, STEM-2, … with this ending that is free, or that `mayReuse` accepts. */
async function findName(stem: string, ending: string, mayReuse: Reuse): Promise<string> {
  for (let number = 1; ; number++) {
    const path = `${stem}${number === 1 ? '' : `-${number}`}${ending}`;
    const stats = await lstat(path).catch(() => undefined);
    if (stats === undefined || (!stats.isSymbolicLink() && (await mayReuse(path)))) return path;
  }
}

/** The name of an unfinished result that cannot lie beside the finished one. */
export const unfinishedName = 'unfinished';

/** A folder beside `directory`, or with `isInside` in it. */
export function findUnfinishedFolder(
  directory: string,
  { isInside, mayReuse }: { readonly isInside: boolean; readonly mayReuse: Reuse },
): Promise<string> {
  const named = /^\.*$/.test(basename(directory)) ? resolve(directory) : directory;
  const sibling = join(dirname(named), `${basename(named)}.${unfinishedName}`);
  return findName(isInside ? join(directory, unfinishedName) : sibling, '', mayReuse);
}

/** Writes a file to `path`, or beside it if a file is there. Returns the path that it has used. @throws ERR_CONFIG, ERR_LIMIT */
export async function writeUnfinishedFile(path: string, what: Message, text: string) {
  const isTaken = (await stat(path).catch(() => undefined))?.isFile() && !path.startsWith('/dev/');
  const ending = extname(path);
  const stem = `${path.slice(0, path.length - ending.length)}.${unfinishedName}`;
  const free = isTaken ? await findName(stem, ending, isOwnResult) : path;
  const permissions = isTaken ? await readPermissions([path, free]) : undefined;
  await withAtomicFile(free, { what, permissions }, (file) => file.write(text));
  return free;
}
