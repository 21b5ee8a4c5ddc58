// Builds the kernel modules of the package and of the examples into build/wasm. A module is compiled only if the cache
// has none for its sources and flags.
import { mkdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { basename, join } from 'node:path';
import { collectImports } from '../imports.mjs';
import { hashInputs, listFiles, runStep, writeIfChanged } from '../incremental.mjs';
import { root } from '../setup.mjs';
import { writeKernelArguments } from './arguments.mjs';
import { writeBindings } from './bindings.mjs';
import { readCached, writeCached } from './cache.mjs';
import { unoptimized, userVariants, variants } from './compile.mjs';
import { writeKernelEntry } from './entry.mjs';

const out = join(root, 'build/wasm');
const mainSource = 'assembly/index.ts';
const compilerFiles = [
  'node_modules/assemblyscript/package.json',
  'build/kernels/compile.mjs',
  'build/kernels/compile-task.mjs',
];

function defineModule(name, source, flags) {
  const key = hashInputs([...compilerFiles, ...collectImports([source])], flags);
  return { name, source, flags, key };
}

const defineVariants = (name, source, names, flags = []) =>
  names.map((variant) =>
    defineModule(`${name}.${variant}`, source, [...variants[variant], ...flags]),
  );

/** The host adds the wide tiles to the table of the main module. */
const mainFlags = ['--exportTable'];

/** For a memory that is not shared, and may start with one page. */
const privateMemoryFlags = variants.release
  .filter((flag) => flag !== '--sharedMemory')
  .map((flag, i, flags) => (flags[i - 1] === '--initialMemory' ? '1' : flag));

/** The modules for training and prediction, for `perpetuum profile`, for Parquet files, for synchronous calls, and of the examples. */
const listModules = () => [
  ...defineVariants('kernels', mainSource, Object.keys(variants), mainFlags),
  ...defineVariants('tiles', 'assembly/tiles/index.ts', ['release', 'relaxed']),
  ...defineVariants('limits', 'assembly/profile/limits.ts', ['release', 'relaxed']),
  ...defineVariants('pages', 'assembly/pages/index.ts', ['release']),
  defineModule('distances.release', 'assembly/distances/index.ts', privateMemoryFlags),
  ...listFiles('examples')
    .filter((path) => path.endsWith('.kernel.ts'))
    .map((path) => defineModule(basename(path, '.ts'), path, userVariants.release)),
];

async function startCompilers() {
  console.error('compiling kernels …');
  const { Piscina } = await import('piscina');
  return new Piscina({
    filename: new URL('./compile-task.mjs', import.meta.url).href,
    name: 'compileModule',
    minThreads: 0,
    maxThreads: Math.min(availableParallelism(), 4),
    idleTimeout: 1000,
    atomics: 'disabled',
  });
}

let compilers;
const compilations = new Map();

async function compile(module) {
  const files = await (await (compilers ??= startCompilers())).run(module);
  writeCached(module.key, files);
  return files;
}

function loadModule(module) {
  const { key } = module;
  if (!compilations.has(key)) compilations.set(key, readCached(key) ?? compile(module));
  return compilations.get(key);
}

const writeModule = (module) =>
  runStep(module.name, module.key, async () =>
    Object.entries(await loadModule(module)).map(([extension, contents]) => {
      const path = `build/wasm/${module.name}.${extension}`;
      writeIfChanged(join(root, path), contents);
      return path;
    }),
  );

/**
 * `optimize: false` does not wait for the optimizer: one unoptimized module, which gives the results of the release
 * variant, stands in for the variants that are not in the cache. The next full build replaces it.
 */
export async function buildKernels({ optimize = true } = {}) {
  writeKernelEntry();
  writeKernelArguments();
  await writeBindings();
  mkdirSync(out, { recursive: true });
  const modules = listModules().map((module) =>
    optimize || module.source !== mainSource || readCached(module.key) !== undefined
      ? module
      : defineModule(module.name, mainSource, [...unoptimized, ...mainFlags]),
  );
  await Promise.all(modules.map(writeModule));
}
