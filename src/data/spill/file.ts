// Bytes between files of documents or rows and the shared memory, synchronously: for threads that compute,
// and have nothing else to do until the bytes are there.
import { closeSync, openSync, writeSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { makeOwnFolder } from '../../base/own-folders.ts';
import { SystemError } from '../../base/errors.ts';
import type { Arena } from '../../memory/arena.ts';
import { writeFailure } from '../written/failure.ts';
import { makeFolder } from '../written/file.ts';
import type { SpillFile } from './places.ts';
import { readInto } from '../bytes.ts';

/** Bytes of a file, from `at` on, and where they are in memory. */
export type Extent = { readonly at: number; readonly address: number; readonly bytes: number };

/** A file by its path or, if it has no name any more, by its descriptor. */
type Named = { readonly path: string; readonly descriptor?: number };

export type OpenSpill = {
  /** @throws ERR_DATA when the file ends before. */
  read(extent: Extent): void;
  write(extent: Extent): void;
};

/**
 * Makes the file of a load below `directory`, which may not exist yet. The file has no name, so the system frees its
 * space after any end of the process. Windows keeps the name of an open file; there `closeSpill` removes it.
 */
export async function openSpill(directory: string, rank: number): Promise<SpillFile> {
  try {
    await makeFolder(resolve(directory));
    const path = join(await makeOwnFolder(join(directory, 'perpetuum-')), `rows-${rank}`);
    const descriptor = openSync(path, 'wx+', 0o600);
    await removeFolder({ path }).catch(() => undefined);
    return { path, descriptor, end: new SharedArrayBuffer(8) };
  } catch (error) {
    throw writeFailure(`--spill ${directory}`, error);
  }
}

const removeFolder = ({ path }: Named) =>
  rm(dirname(path), { recursive: true, force: true, maxRetries: 3 });

/** Closes the file of a load, and removes what is left of it. */
export async function closeSpill(file: Named): Promise<void> {
  if (file.descriptor !== undefined) closeSync(file.descriptor);
  await removeFolder(file);
}

const modes = { read: 'r', write: 'r+' } as const;

function refused(path: string, mode: keyof typeof modes, cause: Error): SystemError {
  if (mode === 'write') return writeFailure(`${path}: data`, cause);
  const text = `${path}: data cannot be read back (${cause.message})`;
  return new SystemError('ERR_DATA', `${text}; leave the file alone while the job runs`, { cause });
}

function opened(file: number, path: string, { u8 }: Pick<Arena, 'u8'>): OpenSpill {
  return {
    read({ at, address, bytes }) {
      const got = readInto(file, u8.subarray(address, address + bytes), at);
      if (got < bytes) throw refused(path, 'read', new Error(`it ends at byte ${at + got}`));
    },
    write({ at, address, bytes }) {
      for (let done = 0; done < bytes;) {
        done += writeSync(file, u8, address + done, bytes - done, at + done);
      }
    },
  };
}

/**
 * Runs `body` with the file open. @throws ERR_LIMIT or ERR_CONFIG when it cannot be written, ERR_DATA when it cannot
 * be read.
 */
export function withSpill<R>(
  memory: Pick<Arena, 'u8'>,
  { path, descriptor, mode }: Named & { readonly mode: keyof typeof modes },
  body: (file: OpenSpill) => R,
): R {
  let file: number | undefined;
  try {
    if (descriptor === undefined) file = openSync(path, modes[mode]);
    return body(opened(descriptor ?? file!, path, memory));
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    throw refused(path, mode, error);
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
