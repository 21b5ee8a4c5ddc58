// Atomic file writes: the content goes to a temporary file next to the target, is flushed to disk, and is renamed into
// place. The previous file stays intact until then, and passes its permissions on. One rename needs no lock.
import { createReadStream, fsync, rmSync, type Stats } from 'node:fs';
import {
  mkdir,
  open,
  realpath,
  rename,
  rm,
  stat,
  truncate,
  writeFile,
  type FileHandle,
} from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { requireLocalPath } from './address.ts';
import { toWriteError } from './failure.ts';
import {
  applyPermissions,
  readPermissions,
  restrictGroup,
  type Permissions,
} from './permissions.ts';
import { makeTempFolder } from '../temp-folders.ts';
import { makeTempName } from './temp-name.ts';
import type { Message } from '../message.ts';

type Chunk = string | Uint8Array;

export type AtomicFile = {
  write(chunk: Chunk): Promise<void>;
  /**
   * Renames the file to its target path, or to `destination` in the same folder. A `destination` with the same content
   * is left in place, because Windows cannot replace it while a reader has it open.
   */
  finish(destination?: string): Promise<void>;
  /** Deletes the temporary file. Does nothing after `finish`. */
  discard(): Promise<void>;
};

/** Cleanup callbacks to run when this process exits. */
const exitCallbacks = new Set<() => void>();
let listening = false;

/** Registers `remove` to run at process exit. Returns a function that cancels it. */
export function onEarlyExit(remove: () => void): () => void {
  if (!listening) process.once('exit', () => exitCallbacks.forEach((callback) => callback()));
  listening = true;
  exitCallbacks.add(remove);
  return () => exitCallbacks.delete(remove);
}

async function writeAll(file: FileHandle, chunk: Chunk): Promise<void> {
  const bytes = typeof chunk === 'string' ? Buffer.from(chunk) : chunk;
  for (let done = 0; done < bytes.length;) {
    // On a nearly full disk a write is partial, and only the next write reports the error.
    done += (await file.write(bytes, done, bytes.length - done)).bytesWritten;
  }
}

/** Used instead of `FileHandle.sync`, which does not work under Yarn Plug'n'Play. */
const sync = promisify(fsync);

/** Flush errors to ignore: some file systems cannot flush, and Node's permission model never allows it. */
const ignoredFlushErrors = new Set(['EINVAL', 'ENOTSUP', 'ENOSYS', 'EPERM', 'ERR_ACCESS_DENIED']);

async function flush({ fd }: FileHandle): Promise<void> {
  await sync(fd).catch((error: NodeJS.ErrnoException) => {
    if (!ignoredFlushErrors.has(error.code ?? '')) throw error;
  });
}

/** A rename is durable only once the folder is flushed. Windows cannot open folders, so it skips this. */
async function flushFolder(path: string): Promise<void> {
  const folder = await open(path, 'r').catch(() => undefined);
  if (folder === undefined) return;
  await flush(folder).catch(() => undefined);
  await folder.close();
}

const busyTimeoutMs = 2_000;

/** Renames over an existing file. Retries on Windows, which refuses while a reader or virus scanner has it open. */
export async function replaceFile(from: string, to: string): Promise<void> {
  const deadlineMs = performance.now() + busyTimeoutMs;
  for (;;) {
    try {
      return await rename(from, to);
    } catch (error) {
      const busy = ['EPERM', 'EACCES', 'EBUSY'].includes(
        (error as NodeJS.ErrnoException).code ?? '',
      );
      if (!busy || process.platform !== 'win32' || performance.now() > deadlineMs) throw error;
      await new Promise((done) => setTimeout(done, 50));
    }
  }
}

/** Writes in place, not atomically: for a device or a pipe. */
function writeInPlace(file: FileHandle): AtomicFile {
  return {
    write: (chunk) => writeAll(file, chunk),
    async finish() {
      await flush(file);
      await file.close();
    },
    discard: () => file.close().catch(() => undefined),
  };
}

const compareBytes = 1 << 20;

/** False if the files differ, or one of them cannot be read. */
async function haveSameBytes(paths: readonly [string, string]): Promise<boolean> {
  const files: FileHandle[] = [];
  try {
    for (const path of paths) files.push(await open(path, 'r'));
    const buffers = files.map(() => Buffer.alloc(compareBytes));
    for (;;) {
      const reads = await Promise.all(files.map((file, i) => file.read(buffers[i]!)));
      const [a, b] = reads.map(({ buffer, bytesRead }) => buffer.subarray(0, bytesRead));
      if (!a!.equals(b!)) return false;
      if (a!.length === 0) return true;
    }
  } catch {
    return false;
  } finally {
    for (const file of files) await file.close();
  }
}

async function openTempSibling(target: string, permissions?: Permissions): Promise<AtomicFile> {
  const path = makeTempName(target);
  // Whoever opens a file may go on reading it, so it must be private from the start.
  const file = await open(path, 'wx', permissions && restrictGroup(permissions.mode) & 0o777);
  const cancelCleanup = onEarlyExit(() => rmSync(path, { force: true }));
  if (permissions !== undefined) await applyPermissions(file, permissions);
  return {
    write: (chunk) => writeAll(file, chunk),
    async finish(destination = target) {
      await flush(file);
      await file.close();
      const isThere = destination !== target && (await haveSameBytes([destination, path]));
      await (isThere ? rm(path) : replaceFile(path, destination));
      cancelCleanup();
      await flushFolder(dirname(destination));
    },
    async discard() {
      await file.close().catch(() => undefined);
      await rm(path, { force: true }).catch(() => undefined);
      cancelCleanup();
    },
  };
}

/**
 * For a file in a folder that is not writable. The content is collected elsewhere. Its end is copied first, so a full
 * disk shows before an old byte is replaced.
 */
async function openStagedCopy(target: string, { size }: Stats): Promise<AtomicFile> {
  await (await open(target, 'r+')).close();
  const folder = await makeTempFolder('output');
  const path = join(folder, 'staged');
  const staged = await open(path, 'wx', 0o600);
  const cancelCleanup = onEarlyExit(() => rmSync(folder, { recursive: true, force: true }));
  const copyFrom = (start: number) =>
    writeFile(target, createReadStream(path, { start }), { flag: start > 0 ? 'a' : 'r+' });
  const discard = async () => {
    await staged.close();
    await rm(folder, { recursive: true, force: true });
    cancelCleanup();
  };
  return {
    write: (chunk) => writeAll(staged, chunk),
    async finish() {
      await copyFrom(size).catch(async (error: unknown) => {
        await truncate(target, size);
        throw error;
      });
      await copyFrom(0);
      await truncate(target, (await staged.stat()).size);
      await discard();
    },
    discard,
  };
}

export type FileOptions = {
  /** By default those of the file at the same path. */
  readonly permissions?: Permissions | undefined;
  /** The file belongs with others in its folder. So a link is replaced, not followed into another result. */
  readonly isEntry?: boolean;
};

async function openTarget(path: string, { permissions, isEntry }: FileOptions) {
  if (isEntry) return openTempSibling(resolve(path), permissions);
  // The shell has opened this file, perhaps to append to it.
  if (/^\/dev\/(stdout|stderr|fd\/\d+)$/.test(path)) return writeInPlace(await open(path, 'a'));
  // Follows a symbolic link, so that its target is replaced and the link stays.
  const target = await realpath(path).catch(() => resolve(path));
  const old = await stat(target).catch(() => undefined);
  if (old !== undefined && !old.isFile()) return writeInPlace(await open(target, 'w'));
  try {
    return await openTempSibling(target, permissions ?? (await readPermissions([target])));
  } catch (error) {
    const isDenied = ['EACCES', 'EPERM', 'EROFS'].includes(
      (error as NodeJS.ErrnoException).code ?? '',
    );
    if (old === undefined || !isDenied) throw error;
    return openStagedCopy(target, old);
  }
}

/** Opens a file for an atomic write. `what` names it in error messages. @throws ERR_CONFIG, ERR_LIMIT */
export async function openAtomicFile(
  path: string,
  what: Message,
  options: FileOptions = {},
): Promise<AtomicFile> {
  requireLocalPath(path, what, 'write a file, and copy it: aws s3 cp FILE ADDRESS');
  const mapErrors = <T>(work: Promise<T>) =>
    work.catch((cause: unknown) => {
      throw toWriteError(what, cause);
    });
  const file = await mapErrors(openTarget(path, options));
  return {
    write: (chunk) => mapErrors(file.write(chunk)),
    finish: (destination) => mapErrors(file.finish(destination)),
    discard: () => file.discard(),
  };
}

/** Replaces the file by what `body` writes, if that succeeds. @throws ERR_CONFIG, ERR_LIMIT, and what `body` throws */
export async function withAtomicFile<T>(
  path: string,
  { what, ...options }: FileOptions & { readonly what: Message },
  body: (file: Pick<AtomicFile, 'write'>) => Promise<T>,
): Promise<T> {
  const file = await openAtomicFile(path, what, options);
  try {
    const result = await body(file);
    await file.finish();
    return result;
  } finally {
    await file.discard();
  }
}

/** Replaces files that belong together, once all are written. @throws as `writeFileAtomic` */
export async function writeFilesAtomic(
  what: Message,
  contents: readonly (readonly [path: string, chunks: Iterable<Chunk>])[],
): Promise<void> {
  const files: AtomicFile[] = [];
  try {
    for (const [path, chunks] of contents) {
      files.push(await openAtomicFile(path, what));
      for (const chunk of chunks) await files.at(-1)!.write(chunk);
    }
    for (const file of files) await file.finish();
  } finally {
    for (const file of files) await file.discard();
  }
}

/** Writes all of `chunks` or nothing. @throws ERR_CONFIG, ERR_LIMIT, and whatever the iterator throws */
export const writeFileAtomic = (
  path: string,
  what: Message,
  chunks: Iterable<Chunk>,
): Promise<void> => writeFilesAtomic(what, [[path, chunks]]);

/**
 * Creates a folder and its parents, and returns the first one created. Avoids mkdir's `recursive`, which reports a
 * read-only file system as "no such file" and loops forever under /proc.
 */
export async function makeFolder(path: string): Promise<string | undefined> {
  const exists = async () => (await stat(path).catch(() => undefined))?.isDirectory() === true;
  try {
    await mkdir(path);
    return path;
  } catch (error) {
    if (await exists()) return undefined;
    const parent = dirname(path);
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || parent === path) throw error;
    const first = await makeFolder(parent);
    // Another process, such as another host of the run, may create the same folder at the same time.
    const isOurs = await mkdir(path).then(
      () => true,
      async (late: unknown) => {
        if (await exists()) return false;
        throw late;
      },
    );
    return first ?? (isOurs ? path : undefined);
  }
}
