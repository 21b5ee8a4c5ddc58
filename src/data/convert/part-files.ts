// Expands the paths of a load to files: a folder, a prefix or a wildcard that holds one table stands for its parts.
import { dirname, join, resolve } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { SystemError } from '../../base/errors.ts';
import type { PartFile, RemoteFiles } from '../../base/files/address.ts';
import { readFirstBytes } from '../../base/files/bytes.ts';
import { isCompressed } from '../../base/packed-formats.ts';
import type { LoadNote } from '../tasks.ts';
import { describeLocalLakeTable } from './lake-tables.ts';
import {
  hasPartName,
  isDataFile,
  isMarkerFile,
  isPartFolder,
  isTableFolder,
  lacksExtension,
  sortParts,
} from './part-names.ts';
import { expandPaths, isFolder, listFolder, type NamedFile } from './paths.ts';
import { matchSignature } from './signatures.ts';

/** Bytes that are read of a file without an extension. */
const HEAD_BYTES = 4096;

/** True if files without an extension are tables, not texts or images. The first two decide. */
function lookLikeTables(files: readonly NamedFile[], mayBeDocuments: boolean): boolean {
  const heads = files
    .slice(0, 2)
    .map(({ path }) => attempt(() => readFirstBytes(path, HEAD_BYTES)) ?? Buffer.alloc(0));
  const lines = heads.map((head) => head.toString('latin1').split(/\r?\n/, 1)[0]!);
  if (lines.every((line) => /^(PAR1|ARROW1)/.test(line))) return true;
  if (mayBeDocuments) return false;
  const arePacked = heads
    .map(matchSignature)
    .every((format) => typeof format === 'string' && (format === 'gzip' || isCompressed(format)));
  const [shorter = '', longer = ''] = lines.toSorted((a, b) => a.length - b.length);
  const shareHeader = /^[^\0]*[,;\t|]\S[^\0]*$/.test(shorter) && longer.startsWith(shorter);
  return arePacked || shareHeader || lines.every((line) => line.startsWith('{"'));
}

async function rejectLakeTable(path: string, folders: readonly string[]): Promise<void> {
  const problem = await describeLocalLakeTable(folders);
  if (problem !== undefined) throw new SystemError('ERR_DATA', `${path}: ${problem}`);
}

/**
 * Lists the nonempty parts of the table in the local `folder`; undefined for any other path. `mayBeDocuments`: each
 * file could be a document. @throws ERR_DATA for a folder of a Delta Lake, Iceberg or Hudi table
 */
export async function listPartFiles(
  folder: string,
  mayBeDocuments = false,
): Promise<readonly PartFile[] | undefined> {
  if (!(await isFolder(folder))) return undefined;
  await rejectLakeTable(folder, [folder]);
  const root = resolve(folder);
  const entries = await listFolder(folder);
  // A folder can have a million images: rule it out by its top level, before examining each file.
  const mayBelong = (entry: (typeof entries)[number]) =>
    entry.isFolder ? isPartFolder(join(root, entry.name)) : hasPartName(entry, true);
  if (!entries.filter(isDataFile).every(mayBelong)) return undefined;
  const all = await expandPaths([folder]);
  const parts = sortParts(all.filter((file) => isDataFile(file) && file.bytes > 0));
  const areBareTables = lookLikeTables(parts.filter(lacksExtension), mayBeDocuments);
  if (!isTableFolder(root, all, { mayBeDocuments, areBareTables })) return undefined;
  const folders = parts.map(({ path }) => dirname(path));
  await rejectLakeTable(folder, folders);
  return parts.map(({ path, name }) => ({ path, inner: name }));
}

type PartSources = {
  readonly remote?: RemoteFiles | undefined;
  readonly notify: (note: LoadNote) => void;
};

/**
 * The files that `named` stands for, without markers such as _SUCCESS. Named files of a Delta Lake, Iceberg or Hudi
 * table get a warning, not an error: they may be just its live ones. @throws ERR_DATA as `listPartFiles` does
 */
export async function expandParts(
  named: readonly string[],
  { remote, notify }: PartSources,
): Promise<readonly PartFile[]> {
  const paths = named.every(isMarkerFile) ? named : named.filter((path) => !isMarkerFile(path));
  const expand = async (path: string): Promise<readonly PartFile[]> =>
    remote?.get(path)?.parts ?? (await listPartFiles(path)) ?? [{ path }];
  const parts = (await Promise.all(paths.map(expand))).flat();
  const local = paths.filter((path) => path !== '-' && remote?.has(path) !== true);
  const warnings = [
    await describeLocalLakeTable(local.map((path) => dirname(path))),
    ...paths.map((path) => remote?.get(path)?.warning),
  ];
  for (const text of warnings) if (text !== undefined) notify({ text, doubt: true });
  return parts;
}
