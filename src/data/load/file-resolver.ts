// Maps the files of a load to local paths. A file that is at a URL, or on another host, is mirrored in a local sparse
// file. Before a task runs, the bytes that it reads are fetched into that file.
import { stat, type FileHandle } from 'node:fs/promises';
import { SystemError } from '../../base/errors.ts';
import { withBytes, type SparseFile } from '../../base/files/bytes.ts';
import { limits } from '../../base/limits.ts';
import type { HostFile, World } from '../../base/world.ts';
import { createScratchFiles } from '../convert/scratch.ts';
import { toLocalPath, type RemoteFiles, type RemoteFile } from '../../base/files/address.ts';
import type { LoaderTask } from '../tasks.ts';
import { runOnSparseFile } from './sparse-probes.ts';

const LINE_FEED = 10;
/** The last line of a chunk may run past the chunk. Its end is searched for in steps of this size. */
const TAIL_BYTES = 64 * 1024;

/** The tasks whose reads are not known in advance, and the leading bytes to prefetch for them. */
const probedHeadBytes: Partial<Record<LoaderTask['kind'], number>> = {
  probe: limits.remotePartBytes,
  typed: Infinity,
  excerpt: 0,
};

type MirroredFile = RemoteFile & {
  /** Path of the file on its host. */
  readonly remote?: string;
};

/** File size in bytes; `'none'` if the file is missing; `'unknown'` for other problems, which reading will report. */
export async function statFileSize(path: string): Promise<number | 'none' | 'unknown'> {
  try {
    const stats = await stat(path);
    return stats.isFile() ? stats.size : 'unknown';
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    return code === 'ENOENT' ? 'none' : 'unknown';
  }
}

/** Local paths of the files that a task reads. */
function listTaskPaths(task: LoaderTask): readonly string[] {
  if ('source' in task) return [task.source.path];
  if (task.kind === 'measure' || task.kind === 'decode')
    return task.sources.filter((source) => typeof source === 'string');
  return 'place' in task && task.place !== undefined ? [task.place] : [];
}

/** The byte range [first, last) that a task reads. `lines`: it also reads on to the end of the last line. */
function computeTaskRange(task: LoaderTask, bytes: number) {
  const whole = { first: 0, last: bytes, lines: false };
  if (task.kind === 'parse') {
    const { chunkBytes, typed } = task.source;
    const extent = typed?.chunk.extent;
    if (extent) return { first: extent.first, last: Math.min(extent.last, bytes), lines: false };
    const first = Math.max(task.chunk * chunkBytes - 1, 0);
    return { first, last: Math.min((task.chunk + 1) * chunkBytes, bytes), lines: true };
  }
  if (task.kind !== 'images') return whole;
  const first = task.source.dataAt + task.firstRow * task.rowBytes;
  return { first, last: Math.min(first + task.rows * task.rowBytes, bytes), lines: false };
}

const readRange = ({ place }: RemoteFile, first: number, last: number): Buffer =>
  withBytes(place, ({ read }) => read(first, last - first));

/** For each task, the byte up to which it and the tasks behind it read their file without skipping a chunk. */
export function planReadAhead(tasks: readonly LoaderTask[]): readonly number[] {
  const ends = tasks.map((task) => computeTaskRange(task, Infinity).last);
  for (let i = tasks.length - 2; i >= 0; i--) {
    const [task, next] = [tasks[i]!, tasks[i + 1]!];
    const isSameFile =
      'source' in task && 'source' in next && task.source.path === next.source.path;
    if (isSameFile && computeTaskRange(next, Infinity).first <= ends[i]!)
      ends[i] = Math.max(ends[i]!, ends[i + 1]!);
  }
  return ends;
}

/** Fetches the bytes that a task reads into the sparse file. */
async function fetchTaskBytes(task: LoaderTask, from: RemoteFile, until: number): Promise<void> {
  const typed = task.kind === 'parse' ? task.source.typed : undefined;
  for (const range of [
    typed?.metadata ?? [],
    typed?.chunk.recordBatches?.dictionaries ?? [],
  ].flat())
    await from.fetchRange(range.first, Math.min(range.last, from.bytes));
  const { first, last, lines } = computeTaskRange(task, from.bytes);
  await from.fetchRange(first, last, Math.max(last, Math.min(until, from.bytes)));
  if (!lines || last === first) return;
  const end = Math.min(last + limits.lineBytesMax + TAIL_BYTES, from.bytes);
  let ended = readRange(from, last - 1, last)[0] === LINE_FEED;
  for (let at = last; !ended && at < end; at += TAIL_BYTES) {
    const next = Math.min(at + TAIL_BYTES, end);
    await from.fetchRange(at, next);
    ended = readRange(from, at, next).includes(LINE_FEED);
  }
}

/** Returns a function that copies a byte range from another host's file into `file`. Each range is copied once. */
function createRangeFetcher(
  world: World,
  path: string,
  source: HostFile,
  file: FileHandle,
): RemoteFile['fetchRange'] {
  const copy = async (first: number, last: number) => {
    for (let from = first; from < last; from += limits.chunkBytes) {
      const bytes = Math.min(limits.chunkBytes, last - from);
      const chunk = await world.readRemote(source, from, bytes);
      if (chunk.length !== bytes) {
        const rule = `${path}: the file changed while it was being read`;
        throw new SystemError('ERR_DATA', `${rule}; found ${chunk.length} bytes at ${from}`);
      }
      await file.write(chunk, 0, chunk.length, from);
    }
  };
  const fetched = new Map<string, Promise<void>>();
  return (first, last) => {
    const key = `${first}-${last}`;
    const pending = fetched.get(key) ?? copy(first, last);
    fetched.set(key, pending);
    return pending;
  };
}

type FileResolverOptions = {
  readonly remote?: RemoteFiles | undefined;
  readonly folder?: string | undefined;
};
export type FileResolver = ReturnType<typeof createFileResolver>;

/** `folder`: where temporary files go; by default the system's temporary folder. */
export function createFileResolver(world: World, { remote, folder }: FileResolverOptions) {
  const aliases = new Map<string, string>();
  const sparse = new Map<string, MirroredFile>();
  for (const file of remote?.values() ?? []) sparse.set(file.place, file);
  const scratch = createScratchFiles(folder);
  const originalPath = (path: string) => toLocalPath(remote, path);
  const resolvePath = (path: string) => aliases.get(path) ?? originalPath(path);
  let shareBytes = Infinity;

  return {
    remote,
    /** Local path of the file that messages call `path`. */
    resolvePath,
    /** Original local path of the file, ignoring `alias` and `mirror`. */
    originalPath,
    /** Redirects later reads of `path` to the local file `localPath`. */
    alias: (path: string, localPath: string) => void aliases.set(path, localPath),
    /** Temporary files of this host, kept until the load ends. */
    scratch,
    /** Redirects later reads of `path` to another host's file. */
    async mirror(path: string, bytes: number, from: HostFile) {
      if (sparse.get(resolvePath(path))?.remote === from.path) return;
      const { place, file } = await scratch.create();
      await file.truncate(bytes);
      sparse.set(place, {
        place,
        bytes,
        remote: from.path,
        fetchRange: createRangeFetcher(world, path, from, file),
      });
      aliases.set(path, place);
    },
    /** Tells about how many bytes this host will parse. A probe prefetches no more of a file. */
    setShareBytes: (bytes: number) => void (shareBytes = bytes),
    /** Calls `run` once the bytes that a task reads have been fetched. `until`: see `planReadAhead`. */
    async runFetched<T extends LoaderTask, R>(task: T, run: (task: T) => Promise<R>, until = 0) {
      for (const localPath of sparse.size === 0 ? [] : listTaskPaths(task)) {
        const from = sparse.get(localPath);
        if (from === undefined) continue;
        const headBytes = probedHeadBytes[task.kind];
        if (headBytes !== undefined) {
          const probe = (file: SparseFile) => run({ ...task, sparse: file });
          return runOnSparseFile(from, Math.min(headBytes, shareBytes), probe);
        }
        await fetchTaskBytes(task, from, until);
      }
      return run(task);
    },
    /** Fetches a file, or its bytes [first, bytesMax), and returns its local path. */
    async fetchFile(path: string, bytesMax = Infinity, first = 0) {
      const localPath = resolvePath(path);
      const from = sparse.get(localPath);
      await from?.fetchRange(first, Math.min(from.bytes, bytesMax));
      return localPath;
    },
    /** Removes the mirrored files, and all other temporary files of this host. */
    close: scratch.close,
  };
}
