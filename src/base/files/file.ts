// Atomic file writes: the content goes to a temporary file next to the target, is flushed to disk, and is renamed into
// place. The previous file stays intact until then.
import { fsync, rmSync, type Stats } from 'node:fs';
import { mkdir, open, realpath, rename, rm, stat, type FileHandle } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { promisify } from 'node:util';
import { refuseAddress } from './address.ts';
import { writeFailure } from './failure.ts';

type Piece = string | Uint8Array;

export type WholeFile = {
  write(piece: Piece): Promise<void>;
  /** Renames the file to its target path, or to `place` in the same folder. */
  finish(place?: string): Promise<void>;
  /** Deletes the temporary file. Does nothing after `finish`. */
  discard(): Promise<void>;
};

/** Cleanup callbacks to run when this process exits. */
const unfinished = new Set<() => void>();
let listening = false;

/** Registers `remove` to run at process exit. Returns a function that cancels it. */
export function onEarlyExit(remove: () => void): () => void {
  if (!listening) process.once('exit', () => unfinished.forEach((one) => one()));
  listening = true;
  unfinished.add(remove);
  return () => unfinished.delete(remove);
}

async function writeAll(file: FileHandle, piece: Piece): Promise<void> {
  const bytes = typeof piece === 'string' ? Buffer.from(piece) : piece;
  for (let done = 0; done < bytes.length;) {
    // On a nearly full disk a write is partial, and only the next write reports the error.
    done += (await file.write(bytes, done, bytes.length - done)).bytesWritten;
  }
}

/** Used instead of `FileHandle.sync`, which does not work under Yarn Plug'n'Play. */
const sync = promisify(fsync);

/** Flush errors to ignore: some file systems cannot flush, and Node's permission model never allows it. */
const unflushed = new Set(['EINVAL', 'ENOTSUP', 'ENOSYS', 'EPERM', 'ERR_ACCESS_DENIED']);

async function flush({ fd }: FileHandle): Promise<void> {
  await sync(fd).catch((error: NodeJS.ErrnoException) => {
    if (!unflushed.has(error.code ?? '')) throw error;
  });
}

/** A rename is durable only once the folder is flushed. Windows cannot open folders, so it skips this. */
async function flushFolder(path: string): Promise<void> {
  const folder = await open(path, 'r').catch(() => undefined);
  if (folder === undefined) return;
  await flush(folder).catch(() => undefined);
  await folder.close();
}

const busyMs = 2_000;

/** Renames over an existing file. Retries on Windows, which refuses while a reader or virus scanner has it open. */
export async function replaceFile(from: string, to: string): Promise<void> {
  const giveUpMs = performance.now() + busyMs;
  for (;;) {
    try {
      return await rename(from, to);
    } catch (error) {
      const busy = ['EPERM', 'EACCES', 'EBUSY'].includes(
        (error as NodeJS.ErrnoException).code ?? '',
      );
      if (!busy || process.platform !== 'win32' || performance.now() > giveUpMs) throw error;
      await new Promise((done) => setTimeout(done, 50));
    }
  }
}

/** Writes in place, not atomically: for a device, a pipe, or a file in a folder that is not writable. */
function openInPlace(file: FileHandle): WholeFile {
  return {
    write: (piece) => writeAll(file, piece),
    async finish() {
      await flush(file);
      await file.close();
    },
    discard: () => file.close().catch(() => undefined),
  };
}

let count = 0;

async function openBeside(target: string, old: Stats | undefined): Promise<WholeFile> {
  count += 1;
  const path = `${target}.new-${process.pid}-${count}`;
  const file = await open(path, 'wx');
  const done = onEarlyExit(() => rmSync(path, { force: true }));
  if (old !== undefined) {
    // Keeps the file's permissions, as far as this process may set them.
    await file.chown(old.uid, old.gid).catch(() => undefined);
    await file.chmod(old.mode & 0o7777).catch(() => undefined);
  }
  return {
    write: (piece) => writeAll(file, piece),
    async finish(place = target) {
      await flush(file);
      await file.close();
      await replaceFile(path, place);
      done();
      await flushFolder(dirname(place));
    },
    async discard() {
      await file.close().catch(() => undefined);
      await rm(path, { force: true }).catch(() => undefined);
      done();
    },
  };
}

async function openAt(path: string): Promise<WholeFile> {
  // Follows a symbolic link, so that its target is replaced and the link stays.
  const target = await realpath(path).catch(() => resolve(path));
  const old = await stat(target).catch(() => undefined);
  if (old !== undefined && !old.isFile()) return openInPlace(await open(target, 'w'));
  try {
    return await openBeside(target, old);
  } catch (error) {
    const closed = ['EACCES', 'EPERM', 'EROFS'].includes(
      (error as NodeJS.ErrnoException).code ?? '',
    );
    if (old === undefined || !closed) throw error;
    return openInPlace(await open(target, 'w'));
  }
}

/** Opens a file for an atomic write. `what` names it in error messages. @throws ERR_CONFIG, ERR_LIMIT */
export async function openWhole(path: string, what: string): Promise<WholeFile> {
  refuseAddress(path, what, 'write a file, and copy it: aws s3 cp FILE ADDRESS');
  const told = <T>(work: Promise<T>) =>
    work.catch((cause: unknown) => {
      throw writeFailure(what, cause);
    });
  const file = await told(openAt(path));
  return {
    write: (piece) => told(file.write(piece)),
    finish: (place) => told(file.finish(place)),
    discard: () => file.discard(),
  };
}

/** Writes all of `pieces` or nothing. @throws ERR_CONFIG, ERR_LIMIT, and whatever the iterator throws */
export async function writeWhole(
  path: string,
  what: string,
  pieces: Iterable<Piece>,
): Promise<void> {
  const file = await openWhole(path, what);
  try {
    for (const piece of pieces) await file.write(piece);
    await file.finish();
  } finally {
    await file.discard();
  }
}

/**
 * Creates a folder and its parents, and returns the first one created. Avoids mkdir's `recursive`, which reports a
 * read-only file system as "no such file" and loops forever under /proc.
 */
export async function makeFolder(path: string): Promise<string | undefined> {
  const isThere = async () => (await stat(path).catch(() => undefined))?.isDirectory() === true;
  try {
    await mkdir(path);
    return path;
  } catch (error) {
    if (await isThere()) return undefined;
    const parent = dirname(path);
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || parent === path) throw error;
    const first = await makeFolder(parent);
    // Another process, such as another host of the run, may create the same folder at the same time.
    const isOurs = await mkdir(path).then(
      () => true,
      async (late: unknown) => {
        if (await isThere()) return false;
        throw late;
      },
    );
    return first ?? (isOurs ? path : undefined);
  }
}
