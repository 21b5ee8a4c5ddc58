// Expands the paths of a load to files: a folder, a prefix or a wildcard that holds one table stands for its parts.
import { readdir, readFile, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { dropSystemFiles, isSystemFile } from '../../base/files/system-files.ts';
import { SystemError } from '../../base/errors.ts';
import type { FileList, FileLists, PartFile, RemoteFiles } from '../../base/files/address.ts';
import { imageNamePattern } from '../images/header.ts';
import type { LoadNote } from '../tasks.ts';
import type { Store } from './commit-logs.ts';
import { selectCommitted } from './commits.ts';
import { describeLocalLakeTable } from './lake-tables.ts';
import { isLeftover } from './leftovers.ts';
import {
  arePartsOfTable,
  isDataFile,
  isMarkerFile,
  isPartFolder,
  isTableFolder,
  sortParts,
} from './part-names.ts';
import { expandPaths, isFolder, listFolder } from './paths.ts';

async function rejectLakeTable(path: string, folders: readonly string[]): Promise<void> {
  const problem = await describeLocalLakeTable(folders);
  if (problem !== undefined) throw new SystemError('ERR_DATA', `${path}: ${problem}`);
}

const disk: Store = {
  list: (folder) =>
    readdir(folder).then(dropSystemFiles, ({ code, message }: NodeJS.ErrnoException) =>
      code === 'ENOENT' || code === 'ENOTDIR' ? [] : { refusal: message },
    ),
  read: (path) => readFile(path, 'utf8').catch(({ message }: Error) => ({ refusal: message })),
};

/**
 * Lists the nonempty parts of the table in the local `folder`; undefined for any other path. `mayBeDocuments`: each
 * file could be a document.
 * @throws ERR_DATA for a folder of a Delta Lake, Iceberg or Hudi table, and as `selectCommitted` does
 */
export async function listPartFiles(
  folder: string,
  mayBeDocuments = false,
): Promise<FileList | undefined> {
  if (!(await isFolder(folder))) return undefined;
  await rejectLakeTable(folder, [folder]);
  const root = resolve(folder);
  const entries = await listFolder(folder);
  // A folder can have a million images: rule it out by its top level, before examining each file.
  const mayBelong = (entry: (typeof entries)[number]) =>
    entry.isFolder ? isPartFolder(join(root, entry.name)) : !imageNamePattern.test(entry.name);
  if (!entries.filter(isDataFile).every(mayBelong)) return undefined;
  const all = await expandPaths([folder]);
  const candidates = sortParts(all.filter((file) => isDataFile(file) && file.bytes > 0));
  const { files, warning } = await selectCommitted(candidates, disk, join(folder, '.'));
  const isTable = (areBareTables: boolean) =>
    isTableFolder(root, { all, files }, { mayBeDocuments, areBareTables });
  if (!isTable(false)) {
    if (!isTable(true)) return undefined;
    const { holdRecords } = await import('#node-lazy/data/convert/part-contents');
    if (!holdRecords(files, mayBeDocuments)) return undefined;
  }
  // A link to a part that is gone is listed like an empty part.
  for (const { path } of all.filter((file) => isDataFile(file) && file.bytes === 0))
    await stat(path).catch((error: Error) => {
      throw new SystemError(
        'ERR_DATA',
        `${path}: this part cannot be read (${error.message})\nrestore it, or name the other parts`,
      );
    });
  await rejectLakeTable(
    folder,
    files.map(({ path }) => dirname(path)),
  );
  return { parts: files.map(({ path, name }) => ({ path, inner: name })), warnings: [warning] };
}

/** Applies the rules of a folder to local files that were named one by one, as by a shell's wildcard. `isMatch`: the wildcard, if it is known. */
export async function listNamedFiles(
  paths: readonly string[],
  isMatch?: (path: string) => boolean,
): Promise<FileList> {
  const named = paths.map((path) => ({ path }));
  const whole = named.filter(({ path }) => !isLeftover(path));
  // The markers in a folder such as Downloads say nothing about its other files.
  const areParts =
    paths.some((path) => basename(path).startsWith('part-')) ||
    (whole.length > 1 && arePartsOfTable(whole));
  const store = areParts ? disk : { ...disk, list: () => Promise.resolve([]) };
  const { files, warning } = await selectCommitted(named, store, isMatch);
  const lake = await describeLocalLakeTable(paths.map((path) => dirname(path)));
  return { parts: files, warnings: [warning, lake] };
}

export type PartSources = {
  readonly remote?: RemoteFiles | undefined;
  readonly fileLists?: FileLists | undefined;
};

/** What each path of `named` stands for. @throws ERR_DATA as `listPartFiles` does */
export async function listNamedPaths(
  named: readonly string[],
  { remote, fileLists = new Map() }: PartSources,
): Promise<readonly FileList[]> {
  const isSkipped = (path: string) => isMarkerFile(path) || isSystemFile(path);
  const skipsMarkers = !named.every(isSkipped);
  const expand = async (path: string): Promise<FileList | undefined> => {
    if (skipsMarkers && isSkipped(path)) return { parts: [] };
    const file = remote?.get(path);
    if (file === undefined && path !== '-') return listPartFiles(path);
    return { parts: file?.parts ?? [{ path }], warnings: [file?.warning] };
  };
  const paths = named.filter((path) => !fileLists.has(path));
  const lists = await Promise.all(paths.map(expand));
  const single = await listNamedFiles(paths.filter((_, i) => lists[i] === undefined));
  const kept = new Set(single.parts.map(({ path }) => path));
  // A job may go on to read its parts a few at a time.
  for (const { path } of lists.flatMap((list) => list?.parts ?? []))
    fileLists.set(path, { parts: [{ path }] });
  for (const [i, path] of paths.entries())
    fileLists.set(path, lists[i] ?? { ...single, parts: kept.has(path) ? [{ path }] : [] });
  return named.map((path) => fileLists.get(path)!);
}

/**
 * The files that `named` stands for, without markers, leftovers and uncommitted parts. Named files of a Delta Lake,
 * Iceberg or Hudi table get a warning, not an error: they may be just its live ones.
 * @throws ERR_DATA as `listPartFiles` does
 */
export async function expandParts(
  named: readonly string[],
  { notify, ...sources }: PartSources & { readonly notify: (note: LoadNote) => void },
): Promise<readonly PartFile[]> {
  const lists = await listNamedPaths(named, sources);
  for (const text of new Set(lists.flatMap(({ warnings }) => warnings)))
    if (text !== undefined) notify({ text, doubt: true });
  const parts = lists.flatMap((list) => list.parts);
  // A file that was skipped among others is read if it is also named on its own.
  return parts.length > 0 ? parts : named.map((path) => ({ path }));
}
