// Loads a bundled script with V8's code cache, because compiling takes longer than a small job. build/bundles/node.mjs
// writes the script: CommonJS wrapped in a function, and a last line with its hash, since V8 checks only its length.
//
// The cache lies beside the script. Its name includes that hash, the V8 version and the kind of process, since V8 rejects
// a cache made with other flags. No cache is written in a read-only or temporary folder.
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  fstatSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Script } from 'node:vm';
import { SystemError } from './errors.ts';
import { makeTempName } from './files/temp-name.ts';

type Compiled<Exports> = {
  readonly exports: Exports;
  /**
   * Writes the code cache if there is none, with all functions that have run. Call it when idle. The first run of each
   * `task`, such as training one model, also adds its functions to an existing cache.
   */
  readonly keep: (task?: string) => void;
};

type BundleFunction = (
  module: { exports: unknown },
  require: (name: string) => object,
  file: string,
  folder: string,
  importModule: (name: string) => Promise<unknown>,
) => void;

/** Matches the temporary folder that a host gets over ssh: see src/jobs/launcher/remote/bootstrap.ts. */
const remoteTempFolder = /[\\/]perpetuum-host-[^\\/]+[\\/]build[\\/]dist[\\/]/;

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
    // Creating the contents takes time, which a read-only installation should not spend.
    accessSync(dirname(path), constants.W_OK);
    const tempPath = makeTempName(path);
    writeFileSync(tempPath, createContents());
    renameSync(tempPath, path);
  } catch {
    // Ignore write errors: a cache only speeds up the next start.
  }
}

/**
 * Reads an ASCII file, and returns the buffer's memory at once. With `readFileSync`, each thread would hold that copy of
 * its script until a full garbage collection.
 */
function readScript(path: string): string {
  const descriptor = openSync(path, 'r');
  try {
    const { size } = fstatSync(descriptor);
    const memory = new ArrayBuffer(size, { maxByteLength: size });
    const bytes = Buffer.from(memory, 0, size);
    if (readSync(descriptor, bytes) < size) return readFileSync(path, 'latin1');
    const text = bytes.toString('latin1');
    memory.resize(0);
    return text;
  } finally {
    closeSync(descriptor);
  }
}

/** @throws ERR_CONFIG if a build or an update has removed the script from under a running program */
function compileScript(path: string, processKind: string) {
  if (!existsSync(path)) {
    const rule = `${path} no longer exists: perpetuum was rebuilt or updated during this run`;
    throw new SystemError('ERR_CONFIG', `${rule}\nrun the command again`);
  }
  const source = readScript(path);
  const hash = source.slice(source.lastIndexOf(' ')).trim();
  const cachePath = `${path}.${hash}.${processKind}.${process.versions.v8}.${process.arch}`;
  const cachedData = existsSync(cachePath) ? readFileSync(cachePath) : undefined;
  const script = new Script(source, { filename: path, ...(cachedData && { cachedData }) });
  return { script, cachePath, isCached: script.cachedDataRejected === false };
}

/** `processKind`: the kind of process or thread that runs the script. */
export function loadCompiled<Exports>(file: URL, processKind: string): Compiled<Exports> {
  const path = fileURLToPath(file);
  const { script, cachePath, isCached } = compileScript(path, processKind);
  const module = { exports: {} };
  const run = script.runInThisContext() as BundleFunction;
  run(module, createLazyRequire(createRequire(file)), path, dirname(path), (name) => import(name));
  return {
    exports: module.exports as Exports,
    keep(task) {
      const marker = task === undefined ? undefined : `${cachePath}.${task}`;
      const isNewTask = marker !== undefined && !existsSync(marker);
      if ((isCached && !isNewTask) || remoteTempFolder.test(path)) return;
      writeCache(cachePath, () => script.createCachedData());
      if (isNewTask) writeCache(marker, () => Buffer.alloc(0));
    },
  };
}
