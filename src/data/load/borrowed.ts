// Finds the files of a load on this host. A file that only rank 0 has, or that lies at an address, is replaced by a
// sparse file on this host, into which the bytes that a task reads are fetched before the task runs.
import { stat, type FileHandle } from 'node:fs/promises';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { World } from '../../base/world.ts';
import { openScratchFiles } from '../open/scratch.ts';
import type { RemoteFile } from '../remote/file.ts';
import { placeAt, type RemoteFiles } from '../remote/address.ts';
import type { LoaderTask } from '../tasks.ts';

const LINE_FEED = 10;
/** A chunk's last line ends somewhere behind it: its end is searched in pieces of this size. */
const TAIL_BYTES = 64 * 1024;

/** First bytes of a file by which its format is recognised. */
const HEAD_BYTES = limits.lineBytesMax + TAIL_BYTES;

type Borrowed = RemoteFile & {
  /** Place of the file on rank 0. */
  readonly remote?: string;
};

/** Bytes of a file, `'none'` when there is no such file, `'unknown'` when reading will report the reason. */
export async function sizeOf(path: string): Promise<number | 'none' | 'unknown'> {
  try {
    const found = await stat(path);
    return found.isFile() ? found.size : 'unknown';
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    return code === 'ENOENT' ? 'none' : 'unknown';
  }
}

/** Files that a task reads, by their places. */
function placesIn(task: LoaderTask): readonly string[] {
  if ('source' in task) return [task.source.path];
  if ('sources' in task) return task.sources.filter((source) => typeof source === 'string');
  return 'place' in task && task.place !== undefined ? [task.place] : [];
}

/** The bytes [first, last) that a task reads; `lines`: and the rest of the line that `last` cuts. */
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

/** Brings what a task reads into a sparse file. */
async function fetchFor(task: LoaderTask, from: RemoteFile): Promise<void> {
  const { first, last, lines } = rangeOf(task, from.bytes);
  await from.bring(first, last);
  // Totals and notes may stand below a table.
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

/** `folder`: for files of this host; the system's folder for temporary files when absent. */
export function openFiles(world: World, { remote, folder }: Places) {
  const places = new Map<string, string>();
  const sparse = new Map<string, Borrowed>();
  for (const file of remote?.values() ?? []) sparse.set(file.place, file);
  const scratch = openScratchFiles(folder);
  const homeOf = (path: string) => placeAt(remote, path);
  const placeOf = (path: string) => places.get(path) ?? homeOf(path);

  /** Copies a range of a file of rank 0, in pieces. */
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
    /** Place on this host of the file that messages call `path`. */
    placeOf,
    /** Place of the file before `alias` or `borrow` gave it another one. */
    homeOf,
    /** Reads the file at a path of this host from now on. */
    alias: (path: string, own: string) => void places.set(path, own),
    /** Files of this host's own, as long as the load lasts. */
    scratch,
    /** Fetches the file from rank 0 from now on, which has it at `from`. */
    async borrow(path: string, bytes: number, from: string) {
      if (sparse.get(placeOf(path))?.remote === from) return;
      const { place, file } = await scratch.create();
      await file.truncate(bytes);
      sparse.set(place, { place, file, bytes, remote: from, bring: lender(path, from, file) });
      places.set(path, place);
    },
    /** Returns when the bytes that a task reads are here. */
    async bring(task: LoaderTask) {
      for (const place of sparse.size === 0 ? [] : placesIn(task)) {
        const from = sparse.get(place);
        if (from !== undefined) await fetchFor(task, from);
      }
    },
    /** The place of a file, once its bytes are here: all, or the first ones. */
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
