// The input files of a launch, as its first rank 0 found them. Later attempts read the same files although a folder grows, and
// a host can check its copies on its own, before it takes part. input-copies.ts compares hosts that have joined.
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gunzipSync, gzip } from 'node:zlib';
import { SystemError } from '../base/errors.ts';
import { isAddress, isS3, type FileList, type FileLists } from '../base/files/address.ts';
import { limits } from '../base/limits.ts';
import { mapConcurrently, sumBy } from '../base/lists.ts';
import { isLeftover } from './convert/leftovers.ts';
import { listNamedPaths, type PartSources } from './convert/part-files.ts';
import { isDataFile } from './convert/part-names.ts';
import { isFolder, listFolder } from './convert/paths.ts';
import { pinFolders, type FolderNames } from './convert/pinned-folders.ts';
import { describeFiles, hashFile } from './input-copies.ts';

/** `hash`: of a local file, or of a share of it. */
type Sample = {
  readonly path: string;
  readonly bytes: number;
  readonly version: string;
  readonly hash: string | null;
};

export type Inventory = {
  /** A compressed `Listing`; empty if it would be too large. */
  readonly listing: string;
  /** All files, or evenly spaced ones. */
  readonly samples: readonly Sample[];
};

/** `lists`: the parts of local tables. Their choice also depends on commit markers, which change. */
type Listing = { readonly folders: FolderNames; readonly lists: readonly [string, FileList][] };

type PathGroups = readonly (readonly string[])[];

const unpack = (listing: string): Listing =>
  listing === ''
    ? { folders: [], lists: [] }
    : (JSON.parse(gunzipSync(Buffer.from(listing, 'base64')).toString()) as Listing);

/** `seen`: the folders around it, since links may form a cycle. */
async function listNames(folder: string, seen: readonly string[] = []): Promise<FolderNames> {
  const { dev, ino } = await stat(folder, { bigint: true });
  if (seen.includes(`${dev} ${ino}`)) return [];
  const entries = await listFolder(folder);
  const inner = entries
    .filter((entry) => entry.isFolder)
    .map(({ name }) => listNames(join(folder, name), [...seen, `${dev} ${ino}`]).catch(() => []));
  return [[folder, entries.map(({ name }) => name)], ...(await Promise.all(inner)).flat()];
}

/** Lists the job's files, and pins them for this process. Returns the `listing` of an inventory. @throws ERR_DATA */
export async function listInputs(
  groups: PathGroups,
  sources: PartSources,
  warn: (text: string) => void,
): Promise<string> {
  const byPath: FolderNames[] = [];
  for (const path of groups.flat()) {
    const parts = sources.remote?.get(path)?.parts;
    if (parts !== undefined) byPath.push([[path, parts.map((part) => part.path)]]);
    else if (await isFolder(path)) byPath.push(await listNames(path).catch(() => []));
  }
  const folders = byPath.flat();
  pinFolders(folders);
  const lists: [string, FileList][] = [];
  for (const paths of groups) {
    for (const [i, { parts, warnings = [] }] of (await listNamedPaths(paths, sources)).entries())
      if (!isAddress(paths[i]!))
        lists.push([paths[i]!, { parts, warnings: warnings.filter(Boolean) }]);
  }
  const packed = await promisify(gzip)(JSON.stringify({ folders, lists }), { level: 1 });
  if (packed.length <= limits.listingBytesMax) return packed.toString('base64');
  warn('the inputs have too many files to be remembered: add none until the run has ended');
  return '';
}

/** Makes this process read the files of a `listing`. Returns the lists for its job. */
export function pinInputs(listing: string): FileLists {
  const { folders, lists } = unpack(listing);
  pinFolders(folders);
  const parts = lists.flatMap(([, list]) => list.parts).filter(({ inner }) => inner !== undefined);
  return new Map([...parts.map(({ path }) => [path, { parts: [{ path }] }] as const), ...lists]);
}

const computeHashedShare = (files: readonly Pick<Sample, 'bytes'>[]) =>
  limits.comparedBytes /
  Math.max(
    1,
    sumBy(files, ({ bytes }) => bytes),
  );

/** The `samples` of an inventory. @throws ERR_DATA */
export async function sampleInputs(groups: PathGroups, sources: PartSources): Promise<Sample[]> {
  const lists: (readonly FileList[])[] = [];
  for (const paths of groups) lists.push(await listNamedPaths(paths, sources));
  const all = await describeFiles(
    lists.flat().flatMap(({ parts }) => parts),
    sources,
  );
  const stride = Math.ceil(all.length / limits.comparedFiles);
  const files = all.filter((_, i) => i % stride === 0);
  const share = computeHashedShare(files);
  return mapConcurrently(files, limits.concurrentFiles, async (file) => {
    const { path, bytes, version } = file;
    return { path, bytes, version, hash: isAddress(path) ? null : await hashFile(file, share, {}) };
  });
}

function differenceError(path: string, actual: string): SystemError {
  const rule = `${path}: the file must be identical on all hosts, and stay as it was at the start`;
  return new SystemError(
    'ERR_DATA',
    `${rule}; ${actual}\ncopy it again, or use a shared disk or a bucket`,
  );
}

/** `needsAll`: this host cannot fetch a missing file from rank 0. @throws ERR_DATA for a file that differs here */
export async function compareInputs(
  samples: readonly Sample[],
  { needsAll, ...sources }: PartSources & { readonly needsAll: boolean },
): Promise<void> {
  const share = computeHashedShare(samples);
  const findDifference = async ({ path, bytes, version, hash }: Sample) => {
    const [copy] = await describeFiles([{ path }], sources);
    if (copy === undefined) return (needsAll || isAddress(path)) && 'it is missing here';
    if (copy.bytes !== bytes) return `it had ${bytes} bytes on rank 0, and has ${copy.bytes} here`;
    if (copy.version === version) return false;
    const isOther = hash === null ? isS3(path) : hash !== (await hashFile(copy, share, {}));
    return isOther && 'it has the same size but different content here';
  };
  const differences = await mapConcurrently(samples, limits.concurrentFiles, findDifference);
  const at = differences.findIndex(Boolean);
  if (at >= 0) throw differenceError(samples[at]!.path, differences[at] as string);
}

/** Call it before `pinInputs`. @throws ERR_DATA if this host has a copy of a folder, with files that rank 0 lacks */
export async function refuseExtraFiles({ listing, samples }: Inventory): Promise<void> {
  for (const [folder, names] of unpack(listing).folders) {
    const known = new Set(names);
    const entries = await listFolder(folder).catch(() => []);
    const added = entries.filter(
      (entry) => !known.has(entry.name) && isDataFile(entry) && !isLeftover(entry.name),
    );
    const files = await describeFiles(
      added.map(({ name }) => ({ path: join(folder, name) })),
      {},
    );
    const extra = files.find(({ bytes }) => bytes > 0);
    if (extra === undefined) continue;
    const sample = samples.find(({ path }) => path.startsWith(join(folder, '/'))) ?? samples[0];
    const [own] = sample ? await describeFiles([sample], {}) : [];
    const isShared = own !== undefined && own.version === sample?.version;
    if (!isShared) throw differenceError(extra.path, 'it is here, and missing on rank 0');
  }
}
