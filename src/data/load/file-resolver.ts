// Maps the files of a load to local paths. A file that is at a URL, or on another host, is mirrored in a local sparse
// file. Before a task runs, the bytes that it reads are fetched into that file.
import { stat } from 'node:fs/promises';
import { isError } from '../../base/built-ins.ts';
import type { SparseFile } from '../../base/files/bytes.ts';
import { limits } from '../../base/limits.ts';
import type { HostFile, World } from '../../base/world.ts';
import { createScratchFiles, reserveScratchBytes } from '../convert/scratch.ts';
import {
  toLocalPath,
  type FileLists,
  type RemoteFiles,
  type RemoteFile,
} from '../../base/files/address.ts';
import type { LoaderTask } from '../tasks.ts';
import { runOnSparseFile } from '#node/data/load/sparse-probes';
import { createRangeFetcher, fetchTaskBytes } from '#node/data/load/fetch-ranges';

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
    const code = isError(error) && 'code' in error ? error.code : undefined;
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

/** Makes another host's file readable. Undefined for any other file. */
type Linker = (path: string) => Promise<void> | undefined;

/** Calls a linker once for each file, at its first use. */
function createLinks() {
  let linker: Linker | undefined;
  const started = new Map<string, ReturnType<Linker>>();
  return {
    setLinker(next: Linker | undefined) {
      linker = next;
      started.clear();
    },
    /** Must precede `resolvePath` for any file of a table but the first. */
    async link(path: string) {
      if (linker && !started.has(path)) started.set(path, linker(path));
      await started.get(path);
    },
  };
}

type FileResolverOptions = {
  readonly remote?: RemoteFiles | undefined;
  readonly fileLists?: FileLists | undefined;
  readonly folder?: string | undefined;
};
export type FileResolver = ReturnType<typeof createFileResolver>;

/** `folder`: where temporary files go; by default the system's temporary folder. */
export function createFileResolver(
  world: World,
  { remote, fileLists, folder }: FileResolverOptions,
) {
  const aliases = new Map<string, string>();
  const sparse = new Map<string, MirroredFile>();
  const scratch = createScratchFiles(folder);
  // Remote files are registered on use: a load may be one of many batches of them.
  const originalPath = (path: string) => {
    const file = remote?.get(path);
    if (file !== undefined) sparse.set(file.place, file);
    return toLocalPath(remote, path);
  };
  const resolvePath = (path: string) => aliases.get(path) ?? originalPath(path);
  let shareBytes = Infinity;
  const links = createLinks();

  return {
    ...links,
    remote,
    fileLists,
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
      const place = await scratch.create();
      await reserveScratchBytes(place, bytes);
      sparse.set(place, {
        place,
        bytes,
        remote: from.path,
        fetchRange: createRangeFetcher(world, path, from, place),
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
      await links.link(path);
      const from = sparse.get(resolvePath(path));
      await from?.fetchRange(first, Math.min(from.bytes, bytesMax));
      return from?.place ?? resolvePath(path);
    },
    /** Removes the mirrored files, and all other temporary files of this host. */
    close: scratch.close,
  };
}
