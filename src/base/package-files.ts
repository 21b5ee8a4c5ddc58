// Files that the code reads or runs by name: kernels, and the entry points of threads. They are at fixed paths
// relative to the code; an installed package has its kernels in an archive instead. A bundler that inlines the library
// copies neither, but it does follow imports. So the fallback is a module with archives of both, embedded.js.
import { existsSync, readFileSync } from 'node:fs';
import { SystemError } from './errors.ts';
import { openPackageArchive, type PackageArchive } from './package-archive.ts';

let embedded: readonly PackageArchive[] | undefined;
let kernels: PackageArchive | undefined;

const openBase64 = (text: string) => openPackageArchive(Buffer.from(text, 'base64'));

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
    ({ archives }) => {
      embedded = archives.map(openBase64);
    },
    (error: unknown) => {
      throw missingFileError('embedded.js', error);
    },
  );
}

/** The archive that contains a file. */
function findArchive(path: string): PackageArchive | undefined {
  if (embedded !== undefined) return embedded.find((archive) => archive.has(path));
  // This module is one string literal. It is read as text, because callers cannot wait for an import.
  const url = findSibling('./kernel-archive.js');
  if (url !== undefined) kernels ??= openBase64(readFileSync(url, 'latin1').split("'")[1]!);
  return kernels?.has(path) === true ? kernels : undefined;
}

/** True if the package has this optional file. */
export function hasPackageFile(path: string): boolean {
  return (findSibling(path) ?? findArchive(path)) !== undefined;
}

/** The contents of a file by its path relative to the code. @throws ERR_CONFIG when it is missing. */
export function readPackageFile(path: string): Buffer {
  const url = findSibling(path);
  const contents = url === undefined ? findArchive(path)?.read(path) : readFileSync(url);
  if (contents === undefined) throw missingFileError(path);
  return contents;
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
  return { entry: readPackageFile(path).toString(), eval: true };
}
