// Synchronous I/O between a spill file and shared memory. It is for compute threads, which have nothing else to do
// while they wait.
import { closeSync, openSync, writeSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { isError } from '../../../base/built-ins.ts';
import { makeTempFolder } from '../../../base/temp-folders.ts';
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Arena } from '../../memory/arena.ts';
import { toWriteError } from '../../../base/files/failure.ts';
import { makeFolder } from '../../../base/files/atomic-file.ts';
import type { SpillFile } from './locations.ts';
import { readInto } from '../../../base/files/bytes.ts';

/** A range of the file, and its `address` in memory. */
export type Extent = {
  readonly fileOffset: number;
  readonly address: number;
  readonly bytes: number;
};

/** A file, identified by its path or, once unlinked, by its descriptor. */
type SpillHandle = { readonly path: string; readonly descriptor?: number };

export type SpillIo = {
  /** Returns the number of bytes read. @throws ERR_DATA if the file has less than `minBytes`, by default all */
  read(extent: Extent, minBytes?: number): number;
  write(extent: Extent): void;
};

/**
 * Creates the spill file under `directory`, which is created if needed. The file is unlinked at once, so the OS frees
 * it however the process ends. Windows cannot unlink an open file; there `closeSpill` removes it.
 */
export async function openSpill(directory: string, rank: number): Promise<SpillFile> {
  try {
    await makeFolder(resolve(directory));
    const path = join(await makeTempFolder('spill', directory), `rows-${rank}`);
    const descriptor = openSync(path, 'wx+', 0o600);
    await removeFolder({ path }).catch(() => undefined);
    return { path, descriptor, end: new SharedArrayBuffer(8) };
  } catch (error) {
    throw toWriteError(msg`--spill ${directory}`, error);
  }
}

const removeFolder = ({ path }: SpillHandle) =>
  rm(dirname(path), { recursive: true, force: true, maxRetries: 3 });

/** Closes a spill file, and removes it if it still exists. */
export async function closeSpill(file: SpillHandle): Promise<void> {
  if (file.descriptor !== undefined) closeSync(file.descriptor);
  await removeFolder(file);
}

const modes = { read: 'r', write: 'r+' } as const;

/** The handle is nested, because V8 promotes `{ ...spill, mode }` to the old generation, which `--memory` has no room for. */
type SpillAccess = { readonly spill: SpillHandle; readonly mode: keyof typeof modes };

function toSpillError(path: string, mode: keyof typeof modes, cause: Error): SystemError {
  if (mode === 'write') return toWriteError(`${path}: data`, cause);
  const text = `${path}: data cannot be read back (${cause.message})`;
  return new SystemError('ERR_DATA', `${text}; do not modify the file while the job runs`, {
    cause,
  });
}

function createSpillIo(file: number, path: string, { u8 }: Pick<Arena, 'u8'>): SpillIo {
  return {
    read({ fileOffset, address, bytes }, minBytes = bytes) {
      const bytesRead = readInto(file, u8.subarray(address, address + bytes), fileOffset);
      if (bytesRead < minBytes)
        throw toSpillError(path, 'read', new Error(`it ends at byte ${fileOffset + bytesRead}`));
      return bytesRead;
    },
    write({ fileOffset, address, bytes }) {
      for (let done = 0; done < bytes;) {
        done += writeSync(file, u8, address + done, bytes - done, fileOffset + done);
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
  { spill: { path, descriptor }, mode }: SpillAccess,
  body: (file: SpillIo) => R,
): R {
  let file: number | undefined;
  try {
    if (descriptor === undefined) file = openSync(path, modes[mode]);
    return body(createSpillIo(descriptor ?? file!, path, memory));
  } catch (error) {
    if (!(isError(error) && 'syscall' in error)) throw error;
    throw toSpillError(path, mode, error);
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
