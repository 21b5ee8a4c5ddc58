// Verifies that the hosts of a job have the same input files.
//
//   rank 0      sends its list: names, sizes and versions
//   each host   compares it with its own, and names the files whose versions differ: they are copies
//   all hosts   hash these files, or samples of them, and compare the hashes with those of rank 0
//
// So nothing is read of files on a shared disk or in a bucket.
import { createHash } from 'node:crypto';
import { open, stat } from 'node:fs/promises';
import type { Communicator } from '../base/collective.ts';
import { SystemError } from '../base/errors.ts';
import { isAddress, toLocalPath, type PartFile } from '../base/files/address.ts';
import { READ_CHUNK_BYTES } from '../base/files/bytes.ts';
import { limits } from '../base/limits.ts';
import { mapConcurrently, sumBy, upTo } from '../base/lists.ts';
import type { Range } from '../base/ranges.ts';
import { isLeftover } from './convert/leftovers.ts';
import { listNamedPaths, type PartSources } from './convert/part-files.ts';
import { isDataFile } from './convert/part-names.ts';
import { expandPaths } from './convert/paths.ts';

/** `key` identifies the file within the path that was named, which may differ between hosts. */
type InputFile = Readonly<Record<'key' | 'path' | 'version', string>> & { readonly bytes: number };

type Context = PartSources & {
  readonly rank: number;
  readonly comm: Communicator;
  /** Each host reads on its own, so it cannot fetch a missing file from rank 0. */
  readonly needsAll: boolean;
  /** Only the files that both hosts have are compared. */
  readonly allowsMissing?: boolean;
};

function differenceError(path: string, actual: string, needsAll = false): SystemError {
  const otherwise = needsAll || isAddress(path) ? '' : ', or exist only on rank 0';
  const rule = `${path}: the file must be identical on all hosts${otherwise}`;
  const remedy = isAddress(path)
    ? 'start again once it is complete'
    : 'copy it again, or use a shared disk or a bucket';
  return new SystemError('ERR_DATA', `${rule}; ${actual}\n${remedy}`);
}

/** `size`: that on the host `rank`; a word if it has no such file. @throws ERR_DATA */
export function requireSameSize(
  { path, bytes }: Pick<InputFile, 'path' | 'bytes'>,
  { rank, size }: { readonly rank: number; readonly size: number | string },
  needsAll = false,
): void {
  if (size === bytes || (typeof size !== 'number' && !needsAll && !isAddress(path))) return;
  const actual = typeof size === 'number' ? size : 'is missing';
  throw differenceError(
    path,
    `it has ${bytes} bytes on rank 0 and ${actual} on rank ${rank}`,
    needsAll,
  );
}

/** Empty for a pipe or a missing file. A folder of documents or images stands for its files. */
export async function describeFiles(
  parts: readonly PartFile[],
  sources: PartSources,
): Promise<InputFile[]> {
  const describe = async ({ path, inner }: PartFile): Promise<InputFile[]> => {
    const remote = sources.remote?.get(path);
    // The matches of a wildcard have no inner path.
    const key = inner === '' ? path : (inner ?? '');
    if (remote) return [{ key, path, bytes: remote.bytes, version: remote.version ?? '' }];
    const stats = await stat(path).catch(() => undefined);
    if (stats?.isFile())
      return [{ key, path, bytes: stats.size, version: `${stats.ino} ${stats.ctimeMs}` }];
    if (!stats?.isDirectory()) return [];
    const files = (await expandPaths([path])).filter(
      (file) => isDataFile(file) && !isLeftover(file.name),
    );
    return describeFiles(
      files.map((file) => ({ path: file.path, inner: file.name })),
      sources,
    );
  };
  return (await mapConcurrently(parts, limits.concurrentFiles, describe)).flat();
}

/** This host's copy of each of rank 0's files of one path. @throws ERR_DATA */
function matchFiles(
  expected: readonly InputFile[],
  own: readonly InputFile[],
  { rank, needsAll, allowsMissing }: Context,
) {
  const others = new Map(own.map((file) => [file.key, file]));
  const copies = expected.map((file) => {
    const copy = others.get(file.key);
    others.delete(file.key);
    if (copy !== undefined || !allowsMissing)
      requireSameSize(file, { rank, size: copy?.bytes ?? 'none' }, needsAll);
    return copy;
  });
  const extra = [...others.values()].find(({ bytes }) => bytes > 0);
  // If rank 0 has nothing at the path, reading it gives the better message.
  if (extra === undefined || expected.length === 0 || allowsMissing) return copies;
  throw differenceError(extra.path, `it is on rank ${rank}, and missing on rank 0`, true);
}

/** The whole file, or evenly spaced blocks that make up this `share` of it, including the first and the last. */
function chooseRanges(bytes: number, share: number): readonly Range[] {
  const size = limits.comparedBlockBytes;
  const count = Math.max(2, Math.ceil((share * bytes) / size));
  if (count * size >= bytes) return [{ first: 0, last: bytes }];
  const starts = upTo(count).map((i) => Math.floor((i / (count - 1)) * (bytes - size)));
  return starts.map((first) => ({ first, last: first + size }));
}

/** Null if the file cannot be opened, which reading it will report. */
export async function hashFile({ path, bytes }: InputFile, share: number, { remote }: PartSources) {
  const download = remote?.get(path);
  // Each block of a large remote file would cost a request.
  const ranges = chooseRanges(bytes, download && share < 1 ? 0 : share);
  for (const { first, last } of ranges) await download?.fetchRange(first, last);
  const file = await open(toLocalPath(remote, path)).catch(() => undefined);
  if (file === undefined) return null;
  const [hash, buffer] = [
    createHash('sha256'),
    Buffer.allocUnsafe(Math.min(bytes, READ_CHUNK_BYTES)),
  ];
  try {
    for (const { first, last } of ranges) {
      for (let at = first, bytesRead = -1; at < last && bytesRead !== 0; at += bytesRead) {
        ({ bytesRead } = await file.read(buffer, 0, Math.min(buffer.length, last - at), at));
        hash.update(buffer.subarray(0, bytesRead));
      }
    }
    return hash.digest('base64');
  } finally {
    await file.close();
  }
}

const fetchFromRoot = <T>({ rank, comm }: Context, value: T) =>
  comm.broadcast(rank === 0 ? { value } : undefined);

type Pair = { readonly file: InputFile; readonly copy: InputFile | undefined };

/** True if every host has every file. It ends with a round, so all hosts fail alike. @throws ERR_DATA */
async function compareContents(all: readonly Pair[], context: Context): Promise<boolean> {
  const stride = Math.ceil(all.length / limits.comparedFiles);
  const sampled = all.filter((_, i) => i % stride === 0);
  const differs = sampled.map(({ file, copy = file }) => copy.version !== file.version);
  const lacksSome = all.some(({ file, copy }) => copy?.path !== file.path);
  const hosts = await context.comm.gather(Uint8Array.from([...differs, lacksSome], Number));
  const haveAll = hosts.every((flags) => flags.at(-1) === 0);
  const pairs = sampled.filter((_, i) => hosts.some((isCopy) => isCopy[i]));
  if (pairs.length === 0) return haveAll;
  const share =
    limits.comparedBytes /
    Math.max(
      1,
      sumBy(pairs, ({ file }) => file.bytes),
    );
  const hashes = await mapConcurrently(pairs, limits.concurrentFiles, async ({ copy }) =>
    copy ? hashFile(copy, share, context) : null,
  );
  const expected = await fetchFromRoot(context, hashes);
  const other = pairs.find((_, i) => hashes[i] && expected[i] && hashes[i] !== expected[i]);
  if (other === undefined) return context.comm.gather(new Uint8Array(0)).then(() => haveAll);
  const actual = `it has the same size but different content on ranks 0 and ${context.rank}`;
  throw differenceError(other.file.path, actual, context.needsAll);
}

/**
 * All hosts call this. `groups`: the paths of each load. True if every host has every file, at the path of rank 0.
 * @throws ERR_DATA for a file that differs, or that rank 0 lacks
 */
export async function verifyCopies(
  groups: readonly (readonly string[])[],
  context: Context,
): Promise<boolean> {
  const own: InputFile[][] = [];
  for (const named of groups) {
    for (const { parts } of await listNamedPaths(named, context))
      own.push(await describeFiles(parts, context));
  }
  const pairs = (await fetchFromRoot(context, own)).flatMap((files, at) =>
    matchFiles(files, own[at] ?? [], context).map((copy, i) => ({ file: files[i]!, copy })),
  );
  return compareContents(pairs, context);
}
