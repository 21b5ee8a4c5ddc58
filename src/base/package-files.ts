// Files that the code reads or runs by name: kernels, and the entry points of threads. They are at fixed paths
// relative to the code. A bundler that inlines the library copies none of them, but it does follow imports. So a bundle
// takes them from the module embedded.js, and never from the folders around it.
import { existsSync, readFileSync } from 'node:fs';
import { SystemError } from './errors.ts';

let embedded: Readonly<Record<string, string>> | undefined;
let isInPackage: boolean | undefined;

/** Undefined in a CommonJS bundle. webpack would take `new URL(path, import.meta.url)` for an import. */
const here = import.meta.url as string | undefined;

/** False if this code is part of another program's bundle. */
function hasSiblings(): boolean {
  return (isInPackage ??= here !== undefined && existsSync(new URL('./worker-actor.cjs', here)));
}

/** URL of a file of the package. Undefined if it is not on disk. */
function findSibling(path: string): URL | undefined {
  const url = hasSiblings() ? new URL(path, here) : undefined;
  return url !== undefined && existsSync(url) ? url : undefined;
}

function missingFileError(path: string, cause?: unknown): SystemError {
  const rule = `a file of the perpetuum package is missing: ${path}`;
  const remedy = 'reinstall the package; if you use a bundler, mark perpetuum as external';
  const how =
    'esbuild --external:perpetuum, ssr.external in Vite, externals in webpack, or serverExternalPackages in Next.js';
  return new SystemError('ERR_CONFIG', `${rule}\n${remedy}: ${how}`, { cause });
}

/** Loads embedded.js if the files are not on disk; else returns undefined. @throws ERR_CONFIG if both are missing */
export function findPackageFiles(): Promise<void> | undefined {
  if (embedded !== undefined || hasSiblings()) return undefined;
  return import('./embedded.js').then(
    ({ files }) => {
      embedded = files;
    },
    (error: unknown) => {
      throw missingFileError('embedded.js', error);
    },
  );
}

/** True if the package has this optional file. */
export function hasPackageFile(path: string): boolean {
  return (findSibling(path) ?? embedded?.[path]) !== undefined;
}

/** The contents of a file by its path relative to the code. @throws ERR_CONFIG when it is missing. */
export function readPackageFile(path: string): Buffer {
  const url = findSibling(path);
  if (url !== undefined) return readFileSync(url);
  const compressed = embedded?.[path];
  if (compressed === undefined) throw missingFileError(path);
  // Not imported: only bundles should load zlib.
  const { brotliDecompressSync } = process.getBuiltinModule('node:zlib');
  return brotliDecompressSync(Buffer.from(compressed, 'base64'));
}

/** URL of a file that a process runs, for which a copy in a bundle is of no use. @throws ERR_CONFIG when it is missing. */
export function requirePackageFile(path: string): URL {
  const url = findSibling(path);
  if (url === undefined) throw missingFileError(path);
  return url;
}

/** Code that a thread runs: a file, or a program as text. @throws ERR_CONFIG when it is missing. */
export function threadEntry(role: string): {
  readonly entry: URL | string;
  readonly eval: boolean;
} {
  if (embedded === undefined) {
    return { entry: requirePackageFile(`./${role}-actor.cjs`), eval: false };
  }
  const code = readPackageFile('./threads.cjs').toString();
  return { entry: `${code}module.exports.${role}();`, eval: true };
}
