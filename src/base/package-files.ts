// Files that the code reads or runs by name: kernels, and the entry points of threads. They are at fixed paths
// relative to the code. A bundler that inlines the library does not copy these files, but it does follow imports. So
// the fallback is a module with copies of them, embedded.js.
import { existsSync, readFileSync } from 'node:fs';
import { brotliDecompressSync } from 'node:zlib';
import { SystemError } from './errors.ts';

type Embedded = typeof import('./embedded.js');

let embedded: Embedded | undefined;

/** URL of a file beside this code. Undefined if it is missing, or in a CommonJS bundle, which has no import.meta. */
function findSibling(path: string): URL | undefined {
  const here = import.meta.url as string | undefined;
  const url = here === undefined ? undefined : new URL(path, here);
  return url !== undefined && existsSync(url) ? url : undefined;
}

function missingFileError(path: string, cause?: unknown): SystemError {
  const rule = `a file of the perpetuum package is missing: ${path}`;
  const remedy = 'reinstall the package; if you use a bundler, mark perpetuum as external';
  const how = 'esbuild --external:perpetuum, or ssr.external in the Vite config';
  return new SystemError('ERR_CONFIG', `${rule}\n${remedy}: ${how}`, { cause });
}

/** Loads embedded.js if the files are not on disk; else returns undefined. @throws ERR_CONFIG if both are missing */
export function findPackageFiles(): Promise<void> | undefined {
  if (embedded !== undefined || findSibling('./worker-actor.cjs') !== undefined) return undefined;
  return import('./embedded.js').then(
    (loaded) => {
      embedded = loaded;
    },
    (error: unknown) => {
      throw missingFileError('embedded.js', error);
    },
  );
}

function readEmbedded(path: string): Buffer {
  const copy = embedded?.read(path);
  if (copy === undefined) throw missingFileError(path);
  return copy;
}

/** Files that few runs need are compressed in the package. */
const findCompressed = (path: string) => findSibling(`${path}.br`);

/** True if the package has this optional file. */
export function hasPackageFile(path: string): boolean {
  return (findSibling(path) ?? findCompressed(path)) !== undefined || embedded?.has(path) === true;
}

/** The contents of a file by its path relative to the code. @throws ERR_CONFIG when it is missing. */
export function readPackageFile(path: string): Buffer {
  const url = findSibling(path);
  if (url !== undefined) return readFileSync(url);
  const compressed = findCompressed(path);
  return compressed === undefined
    ? readEmbedded(path)
    : brotliDecompressSync(readFileSync(compressed));
}

/** URL of a file that a process runs, for which a copy in a bundle is of no use. @throws ERR_CONFIG when it is missing. */
export function requirePackageFile(path: string): URL {
  const url = findSibling(path);
  if (url === undefined) throw missingFileError(path);
  return url;
}

/** Code that a thread runs: a file, or a program as text. @throws ERR_CONFIG when it is missing. */
export function threadEntry(path: string): {
  readonly entry: URL | string;
  readonly eval: boolean;
} {
  const url = findSibling(path);
  if (url !== undefined) return { entry: url, eval: false };
  return { entry: readEmbedded(path).toString(), eval: true };
}
