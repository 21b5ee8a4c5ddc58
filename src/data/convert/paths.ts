// Expands paths to files: a folder stands for all files under it.
import { readdir, realpath, stat } from 'node:fs/promises';
import { join, relative, sep } from 'node:path';
import { pushAll } from '../../base/lists.ts';
import { dropSystemPaths, isHiddenName } from '../../base/files/system-files.ts';
import { createPinTest } from './pinned-folders.ts';

/** A file that was named directly, or found in a named folder. */
export type NamedFile = {
  readonly path: string;
  readonly bytes: number;
  /** The path relative to the named folder; for a file that was named directly, the path as given. */
  readonly name: string;
  /** The folder that was named. */
  readonly folder?: string;
};

export const compareText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

/** Uses forward slashes, so that names and their order are the same on every system. */
export const toPosixPath = (path: string) => (sep === '/' ? path : path.replaceAll(sep, '/'));

/** True for a folder. False if `stat` fails; reading the path will report that error. */
export async function isFolder(path: string): Promise<boolean> {
  return stat(path).then(
    (stats) => stats.isDirectory(),
    () => false,
  );
}

type Entry = { readonly name: string; readonly isFolder: boolean };

/** Entries of a folder without hidden and system files. A link to a folder counts as a folder. */
export async function listFolder(folder: string): Promise<readonly Entry[]> {
  const entries = await readdir(folder, { withFileTypes: true });
  const isPinned = createPinTest(folder);
  return Promise.all(
    entries
      .filter(({ name }) => !isHiddenName(name) && isPinned(name))
      .map(async (entry) => {
        const isLinked = entry.isSymbolicLink() && (await isFolder(join(folder, entry.name)));
        return { name: entry.name, isFolder: isLinked || entry.isDirectory() };
      }),
  );
}

/** All files under a folder, sorted by path. `ancestors`: real paths of its ancestors. */
async function listFilesRecursively(
  folder: string,
  ancestors: readonly string[] = [],
): Promise<string[]> {
  const realPath = await realpath(folder);
  // Guard against symlink cycles.
  if (ancestors.includes(realPath)) return [];
  const lists = await Promise.all(
    (await listFolder(folder)).map(async ({ name, isFolder: hasFiles }) => {
      const path = join(folder, name);
      return hasFiles ? await listFilesRecursively(path, [...ancestors, realPath]) : [path];
    }),
  );
  return lists.flat().sort((a, b) => compareText(toPosixPath(a), toPosixPath(b)));
}

/** Maximum number of concurrent `stat` calls. */
const STAT_BATCH = 256;

/**
 * Expands `paths` to files, in the given order; the files of a folder are sorted by path. `resolvePath` maps a path to
 * where the file is actually stored.
 */
export async function expandPaths(
  paths: readonly string[],
  resolvePath = (path: string) => path,
): Promise<readonly NamedFile[]> {
  const named: Omit<NamedFile, 'bytes'>[] = [];
  for (const path of dropSystemPaths(paths)) {
    const folder = await isFolder(path);
    const files = folder ? await listFilesRecursively(path) : [path];
    for (const file of files) {
      if (folder) named.push({ path: file, name: toPosixPath(relative(path, file)), folder: path });
      else named.push({ path: file, name: path });
    }
  }
  const files: NamedFile[] = [];
  for (let at = 0; at < named.length; at += STAT_BATCH) {
    const batch = named.slice(at, at + STAT_BATCH).map(async (file) => {
      const bytes = await stat(resolvePath(file.path)).then(
        ({ size }) => size,
        () => 0,
      );
      return { ...file, bytes };
    });
    pushAll(files, await Promise.all(batch));
  }
  return files;
}
