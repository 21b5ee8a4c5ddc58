// Identifies the data that a run was trained on, so that a later run, or another host, can detect changes.
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { toPosixPath } from './convert/paths.ts';
import { createPinTest } from './convert/pinned-folders.ts';
import { isHiddenName } from '../base/files/system-files.ts';
import { estimateInputBytes } from '../base/small-files.ts';
import { listNamedPaths, type PartSources } from './convert/part-files.ts';

export { isReadFromFolder } from './folder-inputs.ts';
export { expandArguments, isPattern } from './convert/wildcards.ts';
export { verifyCopies } from './input-copies.ts';
export {
  compareInputs,
  listInputs,
  pinInputs,
  refuseExtraFiles,
  sampleInputs,
  type Inventory,
} from './inventory.ts';

export type DataFile = {
  readonly path: string;
  /** For a folder, the sum of all files in it. Null: a pipe, or an unreadable file. */
  readonly bytes: number | null;
  /** Null until it has been computed, and for data that can be read only once. */
  readonly sha256: string | null;
};

/**
 * What the hash of a folder covers. `data`: the files that may be read, by names with forward slashes. `all`: also hidden
 * and system files, by this system's names, as in the checkpoints and logs of earlier releases.
 */
export type HashScope = 'data' | 'all';

/** The name of a file within a folder, as it is hashed. */
export const toHashedName = (name: string, scope: HashScope) =>
  scope === 'data' ? toPosixPath(name) : name;

/** The regular files of a path, in an order that does not depend on the system. */
export async function* walkFiles(
  path: string,
  scope: HashScope = 'data',
): AsyncGenerator<{ path: string; bytes: number; mtimeMs: number }> {
  const stats = await stat(path);
  if (stats.isFile()) yield { path, bytes: stats.size, mtimeMs: stats.mtimeMs };
  if (!stats.isDirectory()) return;
  const isPinned = createPinTest(path);
  for (const name of (await readdir(path)).sort())
    if (isHiddenName(name) ? scope === 'all' : isPinned(name))
      yield* walkFiles(join(path, name), scope);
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
async function fingerprint(path: string, signal: AbortSignal, scope: HashScope): Promise<DataFile> {
  let bytes = 0;
  const hashes: string[] = [];
  for await (const file of walkFiles(path, scope)) {
    bytes += file.bytes;
    const name = toHashedName(file.path.slice(path.length), scope);
    hashes.push(`${await hashFile(file.path, signal)} ${name}\n`);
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
  scope: HashScope = 'data',
): Promise<readonly DataFile[]> {
  const files: DataFile[] = [];
  for (const path of paths) {
    files.push(
      await fingerprint(path, signal, scope).catch(() => ({ path, bytes: null, sha256: null })),
    );
  }
  return files;
}
