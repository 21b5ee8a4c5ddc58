// Loads the bundled program with V8's code cache, because compiling takes longer than a small job. build/bundles/parts.mjs
// writes the bundle as CommonJS wrapped in functions. Dynamically imported parts are loaded on demand.
//
// Each file has its cache beside it. The cache's name includes the source hash, the V8 version and the kind of process,
// since V8 rejects a cache made with other flags. No cache is written in a read-only or temporary folder.
//
// An installed package has the files in one archive. Each is cached when it is first extracted, so later starts
// decompress nothing.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Script } from 'node:vm';
import { SystemError } from './errors.ts';
import { makeTempName } from './files/temp-name.ts';
import { openPackageArchive, type PackageArchive } from './package-archive.ts';

type Compiled<Exports> = {
  readonly exports: Exports;
  /** Writes the code caches, including all functions that have run since loading. Call it when idle. */
  readonly keep: () => void;
};

type BundleFunction = (
  exports: object,
  require: (name: string) => object,
  file: string,
  importLazily: (name: string) => Promise<unknown>,
  part: (name: string) => unknown,
) => BundleExports;

type BundleExports = {
  readonly parts: Readonly<Record<string, () => object>>;
  /** Maps a part to the file that contains it, where their names differ. Only the entry file has this map. */
  readonly partFiles?: Readonly<Record<string, string>>;
};

/** Matches the temporary folder that a host gets over ssh: see src/jobs/launcher/remote/bootstrap.ts. */
const remoteTempFolder = /[\\/]perpetuum-host-[^\\/]+[\\/]build[\\/]dist[\\/]/;

/** The name of a part contains the hash of its text. */
const isPart = (name: string) => name.startsWith('./part.');

/** Modules that Node has already loaded at startup. */
const loadedByNode = /^node:(fs|path|url|events|buffer)$/;

/** `require` for the bundled code. It loads most Node modules lazily: few runs need them, and some are slow to load. */
const createLazyRequire = (require: NodeJS.Require) => (name: string) => {
  if (!name.startsWith('node:') || loadedByNode.test(name)) return require(name) as object;
  let loaded: typeof import('node:assert') | undefined;
  const module = () => (loaded ??= require(name) as typeof import('node:assert'));
  // `node:assert` is a function itself.
  return new Proxy(() => undefined, {
    get: (_, key) => Reflect.get(module(), key) as unknown,
    apply: (_, self, args) => Reflect.apply(module(), self, args) as unknown,
  });
};

function writeCache(path: string, createContents: () => Buffer): void {
  try {
    const tempPath = makeTempName(path);
    writeFileSync(tempPath, createContents());
    renameSync(tempPath, path);
  } catch {
    // Ignore write errors: a cache only speeds up the next start.
  }
}

/** Reads the files of a bundle. @throws ERR_CONFIG if a build or an update has removed one from under a running program */
function createSourceReader(archiveUrl: URL): (path: string, version: string) => string {
  let archive: PackageArchive | undefined;
  return (path, version) => {
    if (existsSync(path)) return readFileSync(path, 'latin1');
    const cachePath = `${path}.${version}source`;
    const cached = existsSync(cachePath) ? readFileSync(cachePath, 'latin1') : '';
    // A power loss can leave the cache incomplete. A whole file ends with the link to its source map.
    if (cached.endsWith('.map\n')) return cached;
    if (existsSync(archiveUrl)) archive ??= openPackageArchive(readFileSync(archiveUrl));
    const source = archive?.read(basename(path));
    if (source === undefined) {
      const rule = `${path} no longer exists: perpetuum was rebuilt or updated during this run`;
      throw new SystemError('ERR_CONFIG', `${rule}\nrun the command again`);
    }
    writeCache(cachePath, () => source);
    return source.toString('latin1');
  };
}

/** `hash`: hash of the source, since V8 itself checks only its length. `processKind`: the kind of process that runs it. */
export function loadCompiled<Exports>(
  file: URL,
  hash: string,
  processKind = 'job',
): Compiled<Exports> {
  const require = createRequire(file);
  const lazyRequire = createLazyRequire(require);
  const readSource = createSourceReader(new URL('./code.archive', file));
  const uncached: { readonly cachePath: string; readonly script: Script }[] = [];
  const run = (path: string, version: string) => {
    const cachePath = `${path}.${version}${processKind}.${process.versions.v8}.${process.arch}`;
    const cachedData = existsSync(cachePath) ? readFileSync(cachePath) : undefined;
    const script = new Script(readSource(path, version), {
      filename: path,
      ...(cachedData && { cachedData }),
    });
    const isCached = cachedData !== undefined && script.cachedDataRejected !== true;
    if (!isCached && !remoteTempFolder.test(path)) uncached.push({ cachePath, script });
    return (script.runInThisContext() as BundleFunction)({}, lazyRequire, path, importLazily, part);
  };
  const files = new Map<string, BundleExports>();
  let entry: BundleExports | undefined;
  const part = (name: string): unknown => {
    const start = entry?.parts[name];
    if (start !== undefined) return start();
    const fileName = entry?.partFiles?.[name] ?? name;
    const bundle = files.get(fileName) ?? run(fileURLToPath(new URL(fileName, file)), '');
    files.set(fileName, bundle);
    return bundle.parts[name]?.();
  };
  const importLazily = (name: string): Promise<unknown> =>
    isPart(name) ? new Promise((resolve) => resolve(part(name))) : import(name);
  const exports = run(fileURLToPath(file), `${hash}.`) as Exports & BundleExports;
  entry = exports;
  return {
    exports,
    keep() {
      for (const { cachePath, script } of uncached) {
        writeCache(cachePath, () => script.createCachedData());
      }
    },
  };
}
