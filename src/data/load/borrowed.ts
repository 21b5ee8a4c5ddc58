// Maps the files of a load to local paths. A file that is at a URL, or only on rank 0, is mirrored in a local sparse
// file. Before a task runs, the bytes that it reads are fetched into that file.
import { stat, type FileHandle } from 'node:fs/promises';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { World } from '../../base/world.ts';
import { openScratchFiles } from '../open/scratch.ts';
import { placeAt, type RemoteFiles, type RemoteFile } from '../../base/files/address.ts';
import type { LoaderTask } from '../tasks.ts';

const LINE_FEED = 10;
/** The last line of a chunk may run past the chunk. Its end is searched for in steps of this size. */
const TAIL_BYTES = 64 * 1024;

/** Number of leading bytes fetched to detect the format. */
const HEAD_BYTES = limits.lineBytesMax + TAIL_BYTES;

type Borrowed = RemoteFile & {
  /** Path of the file on rank 0. */
  readonly remote?: string;
};

/** File size in bytes; `'none'` if the file is missing; `'unknown'` for other problems, which reading will report. */
export async function sizeOf(path: string): Promise<number | 'none' | 'unknown'> {
  try {
    const found = await stat(path);
    return found.isFile() ? found.size : 'unknown';
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    return code === 'ENOENT' ? 'none' : 'unknown';
  }
}

/** Local paths of the files that a task reads. */
function placesIn(task: LoaderTask): readonly string[] {
  if ('source' in task) return [task.source.path];
  if ('sources' in task) return task.sources.filter((source) => typeof source === 'string');
  return 'place' in task && task.place !== undefined ? [task.place] : [];
}

/** The byte range [first, last) that a task reads. `lines`: it also reads on to the end of the last line. */
function rangeOf(task: LoaderTask, bytes: number) {
  const whole = { first: 0, last: bytes, lines: false };
  if (task.kind === 'probe') return { ...whole, last: Math.min(HEAD_BYTES, bytes) };
  if (task.kind === 'parse') {
    const { chunkBytes } = task.source;
    const first = Math.max(task.chunk * chunkBytes - 1, 0);
    return { first, last: Math.min((task.chunk + 1) * chunkBytes, bytes), lines: true };
  }
  if (task.kind !== 'images') return whole;
  const first = task.source.dataAt + task.firstRow * task.rowBytes;
  return { first, last: Math.min(first + task.rows * task.rowBytes, bytes), lines: false };
}

async function readAt({ file }: RemoteFile, first: number, last: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(last - first), 0, last - first, first);
  return buffer.subarray(0, bytesRead);
}

/** Fetches the bytes that a task reads into the sparse file. */
async function fetchFor(task: LoaderTask, from: RemoteFile): Promise<void> {
  const { first, last, lines } = rangeOf(task, from.bytes);
  await from.bring(first, last);
  // A probe also reads the tail, where a table may have totals and notes.
  if (task.kind === 'probe' && last < from.bytes) {
    await from.bring(Math.max(last, from.bytes - TAIL_BYTES), from.bytes);
  }
  if (!lines || last === first) return;
  const end = Math.min(last + limits.lineBytesMax + TAIL_BYTES, from.bytes);
  let ended = (await readAt(from, last - 1, last))[0] === LINE_FEED;
  for (let at = last; !ended && at < end; at += TAIL_BYTES) {
    const next = Math.min(at + TAIL_BYTES, end);
    await from.bring(at, next);
    ended = (await readAt(from, at, next)).includes(LINE_FEED);
  }
}

type Places = { readonly remote?: RemoteFiles | undefined; readonly folder?: string | undefined };
export type Files = ReturnType<typeof openFiles>;

/** `folder`: where temporary files go; by default the system's temporary folder. */
export function openFiles(world: World, { remote, folder }: Places) {
  const places = new Map<string, string>();
  const sparse = new Map<string, Borrowed>();
  for (const file of remote?.values() ?? []) sparse.set(file.place, file);
  const scratch = openScratchFiles(folder);
  const homeOf = (path: string) => placeAt(remote, path);
  const placeOf = (path: string) => places.get(path) ?? homeOf(path);

  /** Returns a function that copies a byte range from rank 0's file into `file`. Each range is copied once. */
  function lender(path: string, at: string, file: FileHandle): RemoteFile['bring'] {
    const copy = async (first: number, last: number) => {
      for (let from = first; from < last; from += limits.chunkBytes) {
        const bytes = Math.min(limits.chunkBytes, last - from);
        const piece = await world.readRemote(at, from, bytes);
        if (piece.length !== bytes) {
          const rule = `${path}: the file changed while it was read`;
          throw new SystemError('ERR_DATA', `${rule}; found ${piece.length} bytes at ${from}`);
        }
        await file.write(piece, 0, piece.length, from);
      }
    };
    const fetched = new Map<string, Promise<void>>();
    return (first, last) => {
      const key = `${first}-${last}`;
      const coming = fetched.get(key) ?? copy(first, last);
      fetched.set(key, coming);
      return coming;
    };
  }

  return {
    /** Local path of the file that messages call `path`. */
    placeOf,
    /** Original local path of the file, ignoring `alias` and `borrow`. */
    homeOf,
    /** Redirects later reads of `path` to the local file `own`. */
    alias: (path: string, own: string) => void places.set(path, own),
    /** Temporary files of this host, kept until the load ends. */
    scratch,
    /** Redirects later reads of `path` to the file `from` on rank 0. */
    async borrow(path: string, bytes: number, from: string) {
      if (sparse.get(placeOf(path))?.remote === from) return;
      const { place, file } = await scratch.create();
      await file.truncate(bytes);
      sparse.set(place, { place, file, bytes, remote: from, bring: lender(path, from, file) });
      places.set(path, place);
    },
    /** Resolves once the bytes that a task reads have been fetched. */
    async bring(task: LoaderTask) {
      for (const place of sparse.size === 0 ? [] : placesIn(task)) {
        const from = sparse.get(place);
        if (from !== undefined) await fetchFor(task, from);
      }
    },
    /** Fetches a file, or its first `bytesMax` bytes, and returns its local path. */
    async fetched(path: string, bytesMax = Infinity) {
      const place = placeOf(path);
      const from = sparse.get(place);
      await from?.bring(0, Math.min(from.bytes, bytesMax));
      return place;
    },
    /** Removes the borrowed files, and all other temporary files of this host. */
    close: scratch.close,
  };
}
