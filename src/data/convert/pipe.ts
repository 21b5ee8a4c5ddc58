// Copies a pipe or standard input to a temporary file, because the parsers read their input more than once.
import { closeSync, constants, openSync, readSync, type Stats } from 'node:fs';
import { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { advice } from '../../base/platform-advice.ts';
import { isError } from '../../base/built-ins.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { isCancelled, abortedError } from '../parse/stream.ts';
import type { LoadNote } from '../tasks.ts';
import { writeScratchBytes } from './scratch.ts';

const TICK_MS = 100;
const FIRST_BYTES = 64 * 1024;
/** After this long without data, the user is told what the run is waiting for. */
const NOTICE_MS = 3_000;

type ReceiveOptions = {
  readonly to: string;
  readonly control: SharedArrayBuffer;
  notify(note: LoadNote): void;
};

const isStandardInput = (path: string) => /^(-|\/dev\/(stdin|fd\/0))$/.test(path);

/** True for a source that can be read only once. */
export function isPipe(path: string, stats: Stats | undefined): boolean {
  return path === '-' || stats?.isFIFO() === true || (isStandardInput(path) && stats !== undefined);
}

/** Opens a pipe without blocking, and polls until it has a writer. Until then, reads return end-of-file. */
async function openPipe(path: string, control: SharedArrayBuffer): Promise<Readable> {
  const startMs = performance.now();
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  const first = Buffer.alloc(FIRST_BYTES);
  for (;;) {
    const bytes = readNow(fd, first);
    if (bytes !== 0) {
      const pipe = new Socket({ fd, readable: true, writable: false });
      if (bytes !== undefined) pipe.unshift(first.subarray(0, bytes));
      return pipe;
    }
    const isAborted = isCancelled(control);
    if (isAborted || performance.now() - startMs > limits.pipeOpenMs) {
      closeSync(fd);
      if (isAborted) throw abortedError();
      const remedy = 'start the writing process first, or pass a file';
      throw new SystemError('ERR_DATA', `${path}: this pipe has no writer; ${remedy}`);
    }
    await sleep(TICK_MS);
  }
}

/** Non-blocking read. Returns the byte count: 0 if there is no writer, undefined if it has sent nothing yet. */
function readNow(fd: number, into: Buffer): number | undefined {
  try {
    return readSync(fd, into);
  } catch (error) {
    if (isError(error) && 'code' in error && error.code === 'EAGAIN') return undefined;
    throw error;
  }
}

function openStandardInput(path: string): Readable {
  if (!isatty(0)) return process.stdin;
  const rule = `${path}: standard input is the terminal`;
  const remedy = `pipe the data in: ${advice.pipeData}`;
  throw new SystemError('ERR_DATA', `${rule}; ${remedy}`);
}

/** @throws ERR_DATA when the pipe has no writer, or stays empty */
export async function copyPipe(
  path: string,
  { to, control, notify }: ReceiveOptions,
): Promise<void> {
  const input = isStandardInput(path) ? openStandardInput(path) : await openPipe(path, control);
  let lastDataMs = performance.now();
  let notified = false;
  const timer = setInterval(() => {
    const silentMs = performance.now() - lastDataMs;
    if (isCancelled(control)) input.destroy(abortedError());
    if (silentMs > NOTICE_MS && !notified) {
      notified = true;
      notify({ text: `${path}: waiting for data to come through the pipe`, doubt: true });
    }
    if (silentMs < limits.pipeSilenceMs) return;
    const rule = `${path}: no data arrived through the pipe for ${limits.pipeSilenceMs / 1000} s`;
    input.destroy(new SystemError('ERR_DATA', `${rule}; write the data into a file first`));
  }, TICK_MS);
  let bytes = 0;
  try {
    for await (const chunk of input as AsyncIterable<Buffer>) {
      await writeScratchBytes(to, chunk, bytes);
      bytes += chunk.length;
      lastDataMs = performance.now();
    }
  } finally {
    clearInterval(timer);
  }
  if (bytes > 0) return;
  const remedy = 'standard input can only be read once; pass a file to read it again';
  throw new SystemError('ERR_DATA', `${path}: no data received; ${remedy}`);
}
