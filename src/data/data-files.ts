// Identifies the data that a run was trained on, so that a later run, or another host, can detect changes.
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { estimateInputBytes } from '../base/small-files.ts';
import { listNamedPaths, type PartSources } from './convert/part-files.ts';

export { isReadFromFolder } from './folder-inputs.ts';
export { verifyCopies } from './input-copies.ts';

export type DataFile = {
  readonly path: string;
  /** For a folder, the sum of all files in it. Null: a pipe, or an unreadable file. */
  readonly bytes: number | null;
  /** Null until it has been computed, and for data that can be read only once. */
  readonly sha256: string | null;
};

/** The regular files of a path, in an order that does not depend on the system. */
export async function* walkFiles(path: string): AsyncGenerator<{ path: string; bytes: number }> {
  const stats = await stat(path);
  if (stats.isFile()) yield { path, bytes: stats.size };
  if (!stats.isDirectory()) return;
  for (const name of (await readdir(path)).sort()) yield* walkFiles(join(path, name));
}

/** The bytes of the parts that `paths` stand for: unpacked if a local file states that, else as they are stored. */
export async function sumPartBytes(
  paths: readonly string[],
  sources: PartSources,
): Promise<number> {
  let sum = 0;
  for (const { path } of (await listNamedPaths(paths, sources)).flatMap(({ parts }) => parts)) {
    const bytes = sources.remote?.get(path)?.bytes ?? estimateInputBytes([path]);
    sum += Number.isFinite(bytes) ? bytes : (await stat(path)).size;
  }
  return sum;
}

async function hashFile(path: string, signal: AbortSignal): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(path), hash, { signal });
  return hash.digest('hex');
}

/** Computes the size and SHA-256 of `path`. For a folder, it hashes a list with each file's hash and name. */
async function fingerprint(path: string, signal: AbortSignal): Promise<DataFile> {
  let bytes = 0;
  const hashes: string[] = [];
  for await (const file of walkFiles(path)) {
    bytes += file.bytes;
    hashes.push(`${await hashFile(file.path, signal)} ${file.path.slice(path.length)}\n`);
  }
  const [first] = hashes;
  if (first === undefined) return { path, bytes: null, sha256: null };
  const isSingleFile = hashes.length === 1 && first.endsWith(' \n');
  const sha256 = isSingleFile
    ? first.trim()
    : createHash('sha256').update(hashes.join('')).digest('hex');
  return { path, bytes, sha256 };
}

/** Hashes the files one at a time, since the run needs the disk too. */
export async function fingerprintFiles(
  paths: readonly string[],
  signal: AbortSignal,
): Promise<readonly DataFile[]> {
  const files: DataFile[] = [];
  for (const path of paths) {
    files.push(await fingerprint(path, signal).catch(() => ({ path, bytes: null, sha256: null })));
  }
  return files;
}
