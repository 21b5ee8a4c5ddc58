// The process's own streams and its exit. Pipes are asynchronous in Node: at the exit, output may still be unsent.
import { fstatSync, writeSync } from 'node:fs';
import { isatty } from 'node:tty';
import { exitCodeOf, toFault } from '../../base/errors.ts';
import { brokenPipeCode } from '../../base/signals.ts';
import { toWriteError } from '../../base/files/failure.ts';
import { formatFailure } from './render.ts';

export type Streams = {
  readonly out: NodeJS.WriteStream;
  readonly err: NodeJS.WriteStream;
  /** The write error of standard output, if any. A reader that closes the pipe (`| head`) does not count. */
  readonly writeError: () => Error | undefined;
};

/** Time that a stopped run waits for a slow reader. */
const flushMs = 100;

const closedPipeCodes = new Set(['EPIPE', 'EOF', 'ECONNRESET', 'ERR_STREAM_DESTROYED']);

function writeAll(file: number, bytes: Uint8Array): Error | null {
  try {
    for (let done = 0; done < bytes.length;) done += writeSync(file, bytes, done);
    return null;
  } catch (error) {
    return error as Error;
  }
}

/** True if the descriptor is a regular file, or a character device other than a terminal. */
function isFile(file: number): boolean {
  try {
    const kind = fstatSync(file);
    return kind.isFile() || (kind.isCharacterDevice() && !isatty(file));
  } catch {
    return false;
  }
}

/** Standard output and error, where closed pipes cause no crash. */
export function createSafeStreams(): Streams {
  const { stdout, stderr } = process;
  let firstError: Error | undefined;
  const failed = (error: NodeJS.ErrnoException) => {
    if (!closedPipeCodes.has(error.code ?? '')) firstError ??= error;
  };
  // Without an error listener, EPIPE would crash the process with a stack trace. The monitor adds its own, too.
  stdout.on('error', failed);
  stderr.on('error', () => undefined);
  if (isFile(stdout.fd)) {
    // Replace Node's `_write`, which writes only once and ignores a short write on a full disk.
    stdout._write = (chunk: Uint8Array, _, done) => {
      const error = writeAll(stdout.fd, chunk);
      if (error !== null) failed(error);
      done(error);
    };
  }
  return { out: stdout, err: stderr, writeError: () => firstError };
}

/**
 * Ends the process with `code`. After a normal run, all output is flushed first. After a deadline (124) or a signal
 * (128 + n) it exits almost at once, because whoever stopped it is waiting. It always calls `process.exit`, since Node
 * takes 10 ms to end by itself.
 */
export function endProcess(code: number, { out, err, writeError }: Streams): void {
  process.exitCode = code;
  const exit = () => {
    const error = writeError();
    // The failure of standard output is reported only if the run has no other failure.
    if (error === undefined || ![0, brokenPipeCode].includes(code)) return process.exit(code);
    const fault = toFault(toWriteError('standard output', error));
    err.write(formatFailure(fault, { verbose: false, color: false }), () =>
      process.exit(exitCodeOf(fault.code)),
    );
  };
  const waiting = code < 124 ? [out, err] : [out];
  const unwritten = waiting.filter(({ writableLength }) => writableLength > 0);
  if (unwritten.length === 0) return exit();
  if (code >= 124) setTimeout(exit, flushMs);
  let left = unwritten.length;
  const written = () => {
    left -= 1;
    if (left === 0) exit();
  };
  for (const stream of unwritten) stream.write('', written);
}
