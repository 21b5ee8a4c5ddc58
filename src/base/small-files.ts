// Measures input files, to detect jobs so small that they finish faster than a process or a thread starts.
import { closeSync, openSync, readdirSync, readSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { dropSystemFiles } from './files/system-files.ts';
import { limits } from './limits.ts';
import { isGzip, detectPackedFormat } from './packed-formats.ts';

/**
 * Minimum compression ratio assumed for a gzip file. The file may have several members, and its trailer gives the size
 * of the last member only.
 */
const gzipRatio = 3;

/** Unpacked size of a file; Infinity if the format does not state it. */
function estimateUnpackedBytes(path: string, size: number): number {
  const file = openSync(path, 'r');
  try {
    const bytes = Buffer.alloc(10);
    const head = bytes.toString('latin1', 0, readSync(file, bytes));
    if (detectPackedFormat(head) !== undefined) return Infinity;
    if (!isGzip(bytes) || size < bytes.length) return size;
    readSync(file, bytes, 0, 4, size - 4);
    return Math.max(bytes.readUInt32LE(0), gzipRatio * size);
  } finally {
    closeSync(file);
  }
}

/** The file itself, or a folder's files: at most `smallJobFiles` + 1, enough to see that there are too many. */
function listFiles(path: string): readonly string[] {
  if (!statSync(path).isDirectory()) return [path];
  return dropSystemFiles(readdirSync(path))
    .slice(0, limits.smallJobFiles + 1)
    .map((name) => join(path, name));
}

/**
 * Total unpacked size of files, including the files in folders. Infinity if there are more than `smallJobFiles`, or if
 * a file's size is unknown or cannot be read.
 */
export function estimateInputBytes(paths: readonly string[]): number {
  try {
    const files = paths.flatMap(listFiles);
    if (files.length > limits.smallJobFiles) return Infinity;
    let bytes = 0;
    for (const path of files) {
      const stats = statSync(path);
      if (!stats.isFile()) return Infinity;
      bytes += estimateUnpackedBytes(path, stats.size);
    }
    return bytes;
  } catch {
    return Infinity;
  }
}

/** True if files have at most this many bytes in total. */
export const isInputSmall = (paths: readonly string[], maxBytes: number): boolean =>
  estimateInputBytes(paths) <= maxBytes;
