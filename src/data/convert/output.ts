// Writes the output file of a conversion in chunks. Stops when disk space runs out or the load is cancelled.
import { closeSync, openSync, statfsSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { advice } from '../../base/platform-advice.ts';
import { SystemError } from '../../base/errors.ts';
import { formatBytes } from '../../base/format.ts';
import { toTempFileError } from '../../base/files/failure.ts';
import { formatCsvRow, padFraction, type Cell } from './tables/cells.ts';
import type { OpenTask } from '../tasks.ts';
import { throwIfCancelled } from '../parse/stream.ts';

const BUFFER_BYTES = 1024 * 1024;
/** Share of the free space that one file may take. */
const FREE_SPACE_SHARE = 0.9;

export type OutputWriter = {
  write(bytes: Uint8Array): void;
  /** Writes text, buffered into larger chunks. */
  text(text: string): void;
  /** Writes a line of comma-separated values. */
  row(cells: readonly Cell[]): void;
};

/** Returns a function that formats a row as a line. The text of a number has one meaning, whatever the column's format. */
export function createLineFormatter({ hasDecimalCommas }: Pick<OpenTask, 'hasDecimalCommas'>) {
  const formatNumber = (cell: number) =>
    Number.isNaN(cell) ? '' : hasDecimalCommas ? padFraction(`${cell}`) : `${cell}`;
  return (cells: readonly Cell[]): string => `${formatCsvRow(cells, formatNumber)}\n`;
}

/**
 * Runs `body` with the task's output file.
 * @throws ERR_LIMIT if the text exceeds the free disk space; ERR_ABORTED at the first write after a cancellation
 */
export async function withOutput<R>(
  { path, to, control, ...task }: Pick<OpenTask, 'path' | 'to' | 'control' | 'hasDecimalCommas'>,
  body: (output: OutputWriter) => R | Promise<R>,
): Promise<R> {
  const { bavail, bsize } = statfsSync(to);
  const capacity = Math.floor(bavail * bsize * FREE_SPACE_SHARE);
  const file = openSync(to, 'w');
  let bytes = 0;
  let pending = '';
  const write = (chunk: Uint8Array) => {
    throwIfCancelled(control);
    bytes += chunk.length;
    if (bytes > capacity) {
      const rule = `${path}: its text needs more than the ${formatBytes(capacity)} available`;
      const remedy = `set the environment variable ${advice.tempVariable} to a folder with more space`;
      throw new SystemError('ERR_LIMIT', `${rule} for temporary files; ${remedy}`);
    }
    try {
      for (let at = 0; at < chunk.length;) at += writeSync(file, chunk, at);
    } catch (cause) {
      throw toTempFileError(dirname(to), cause);
    }
  };
  const text = (more: string) => {
    pending += more;
    if (pending.length < BUFFER_BYTES) return;
    write(Buffer.from(pending));
    pending = '';
  };
  try {
    const formatLine = createLineFormatter(task);
    const result = await body({ write, text, row: (cells) => text(formatLine(cells)) });
    // Write even if the buffer is empty: `write` throws after a cancellation, which leaves the text incomplete.
    write(Buffer.from(pending));
    return result;
  } finally {
    closeSync(file);
  }
}
