// Writes the output file of a conversion in pieces. Stops when disk space runs out or the load is cancelled.
import { closeSync, openSync, statfsSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import { bytesText } from '../../base/format.ts';
import { temporaryFailure } from '../../base/files/failure.ts';
import { lineText, type Cell } from './tables/cells.ts';
import type { OpenTask } from '../tasks.ts';
import { goOn } from '../parse/stream.ts';

const PIECE_BYTES = 1024 * 1024;
/** Share of the free space that one file may take. */
const SHARE = 0.9;

export type Output = {
  write(bytes: Uint8Array): void;
  /** Writes text, buffered into larger pieces. */
  text(text: string): void;
  /** Writes a line of comma-separated values. */
  row(cells: readonly Cell[]): void;
};

/**
 * Runs `body` with the task's output file.
 * @throws ERR_LIMIT if the text exceeds the free disk space; ERR_ABORTED at the first write after a cancellation
 */
export async function withOutput<R>(
  { path, to, control }: Pick<OpenTask, 'path' | 'to' | 'control'>,
  body: (output: Output) => R | Promise<R>,
): Promise<R> {
  const { bavail, bsize } = statfsSync(to);
  const room = Math.floor(bavail * bsize * SHARE);
  const file = openSync(to, 'w');
  let bytes = 0;
  let waiting = '';
  const write = (piece: Uint8Array) => {
    goOn(control);
    bytes += piece.length;
    if (bytes > room) {
      const rule = `${path}: its text needs more than the ${bytesText(room)} that are free`;
      const remedy = 'name a folder with more room in the environment variable TMPDIR';
      throw new SystemError('ERR_LIMIT', `${rule} for temporary files; ${remedy}`);
    }
    try {
      for (let at = 0; at < piece.length;) at += writeSync(file, piece, at);
    } catch (cause) {
      throw temporaryFailure(dirname(to), cause);
    }
  };
  const text = (more: string) => {
    waiting += more;
    if (waiting.length < PIECE_BYTES) return;
    write(Buffer.from(waiting));
    waiting = '';
  };
  try {
    const result = await body({ write, text, row: (cells) => text(`${lineText(cells)}\n`) });
    // Write even if the buffer is empty: `write` throws after a cancellation, which leaves the text incomplete.
    write(Buffer.from(waiting));
    return result;
  } finally {
    closeSync(file);
  }
}
