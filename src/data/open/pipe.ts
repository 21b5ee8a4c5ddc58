// Copies a pipe or standard input to a temporary file, because the parsers read their input more than once.
import { closeSync, constants, openSync, readSync, type Stats } from 'node:fs';
import { Socket } from 'node:net';
import { dirname } from 'node:path';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { isCancelled, aborted } from '../parse/stream.ts';
import { temporaryFailure } from '../../base/files/failure.ts';
import type { ScratchFile } from '../../base/files/address.ts';
import type { Note } from '../tasks.ts';

const TICK_MS = 100;
const FIRST_BYTES = 64 * 1024;
/** After this long without data, the user is told what the run is waiting for. */
const TOLD_MS = 3_000;

type Receiving = {
  readonly to: ScratchFile;
  readonly control: SharedArrayBuffer;
  tell(note: Note): void;
};

const isStandardInput = (path: string) => /^(-|\/dev\/(stdin|fd\/0))$/.test(path);

/** True for a source that can be read only once. */
export function isPipe(path: string, found: Stats | undefined): boolean {
  return path === '-' || found?.isFIFO() === true || (isStandardInput(path) && found !== undefined);
}

/** Opens a pipe without blocking, and polls until it has a writer. Until then, reads return end-of-file. */
async function openPipe(path: string, control: SharedArrayBuffer): Promise<Readable> {
  const begunMs = performance.now();
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  const first = Buffer.alloc(FIRST_BYTES);
  for (;;) {
    const bytes = readNow(fd, first);
    if (bytes !== 0) {
      const pipe = new Socket({ fd, readable: true, writable: false });
      if (bytes !== undefined) pipe.unshift(first.subarray(0, bytes));
      return pipe;
    }
    const isOver = isCancelled(control);
    if (isOver || performance.now() - begunMs > limits.pipeOpenMs) {
      closeSync(fd);
      if (isOver) throw aborted();
      const next = 'start what writes to it first, or name a file';
      throw new SystemError('ERR_DATA', `${path}: this is a pipe and nobody writes to it; ${next}`);
    }
    await sleep(TICK_MS);
  }
}

/** Non-blocking read. Returns the byte count: 0 if there is no writer, undefined if it has sent nothing yet. */
function readNow(fd: number, into: Buffer): number | undefined {
  try {
    return readSync(fd, into);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'EAGAIN') return undefined;
    throw error;
  }
}

function standardInput(path: string): Readable {
  if (!isatty(0)) return process.stdin;
  const rule = `${path}: standard input is the terminal`;
  const next = 'pipe the data in: unzip -p data.zip a.csv | perpetuum train mlr -';
  throw new SystemError('ERR_DATA', `${rule}; ${next}`);
}

/** @throws ERR_DATA when the pipe has no writer, or stays empty */
export async function receive(path: string, { to, control, tell }: Receiving): Promise<void> {
  const input = isStandardInput(path) ? standardInput(path) : await openPipe(path, control);
  let heardMs = performance.now();
  let told = false;
  const timer = setInterval(() => {
    const silentMs = performance.now() - heardMs;
    if (isCancelled(control)) input.destroy(aborted());
    if (silentMs > TOLD_MS && !told) {
      told = true;
      tell({ text: `${path}: waiting for data to come through the pipe`, doubt: true });
    }
    if (silentMs < limits.pipeSilenceMs) return;
    const rule = `${path}: nothing came through the pipe for ${limits.pipeSilenceMs / 1000} s`;
    input.destroy(new SystemError('ERR_DATA', `${rule}; write the data into a file first`));
  }, TICK_MS);
  let bytes = 0;
  try {
    for await (const piece of input as AsyncIterable<Buffer>) {
      await to.file.appendFile(piece).catch((cause: unknown) => {
        throw temporaryFailure(dirname(to.place), cause);
      });
      bytes += piece.length;
      heardMs = performance.now();
    }
  } finally {
    clearInterval(timer);
  }
  if (bytes > 0) return;
  const next = 'standard input can be read once; name a file to read it again';
  throw new SystemError('ERR_DATA', `${path}: no data came; ${next}`);
}
