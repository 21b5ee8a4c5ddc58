// Builds the kernels of the package and of the examples. compile-kernel.mjs explains and checks that a module owns no
// state.
import { copyFileSync, existsSync, mkdirSync, readdirSync, renameSync, statSync, utimesSync } from 'node:fs';
import { basename, join } from 'node:path';
import {
  compileUnchecked,
  compileWith,
  unoptimized,
  userVariants,
  variants,
} from './compile.mjs';
import { writeKernelArguments } from './arguments.mjs';
import { root } from '../setup.mjs';

/** Ignores the subfolder `frozen`, which shares no source with the other modules. */
function newestMtime(folder) {
  return Math.max(
    ...readdirSync(folder, { recursive: true })
      .filter((name) => !name.startsWith('frozen'))
      .map((name) => statSync(join(folder, name)).mtimeMs),
  );
}

const asc = join(root, 'node_modules/assemblyscript/bin/asc.js');

/** Compiles with the packages of the project. */
export const compile = (source, output, flags) =>
  compileWith(asc, { source, output, flags, cwd: root });

const out = join(root, 'build/wasm');
const isNewer = (output, since) => existsSync(output) && statSync(output).mtimeMs > since;

/** Kernel modules: for training and prediction, for `perpetuum profile`, and for Parquet files. */
const modules = {
  kernels: { file: 'assembly/index.ts', builds: Object.keys(variants) },
  limits: { file: 'assembly/profile/limits.ts', builds: ['release', 'relaxed'] },
  pages: { file: 'assembly/pages/index.ts', builds: ['release'] },
};

/** Files of the one variant that runs everywhere: without fused multiply-add, and without assertions. */
export const isPlain = (file) => !/\.(relaxed|debug)\./.test(file);

/**
 * Compiles the kernels of runs for the first training in a clone. The file counts as older than its sources, so the next
 * build replaces it by an optimized and checked one.
 */
export async function buildFirstKernels() {
  writeKernelArguments();
  mkdirSync(out, { recursive: true });
  const releasePath = join(out, 'kernels.release.wasm');
  if (isNewer(releasePath, newestMtime(join(root, 'assembly')))) return;
  console.error('compiling the kernels …');
  const source = join(root, modules.kernels.file);
  const output = join(out, 'kernels.first.wasm');
  await compileUnchecked(asc, { source, output, flags: unoptimized, cwd: root });
  utimesSync(output, 0, 0);
  renameSync(output, releasePath);
}

/**
 * Builds the kernels of the package and of the examples, or some files; skips outputs that are newer than their source.
 */
export async function buildKernels(isSelected = () => true) {
  writeKernelArguments();
  mkdirSync(out, { recursive: true });
  const changed = newestMtime(join(root, 'assembly'));
  const jobs = [];
  const isDone = (output, since) => !isSelected(basename(output)) || isNewer(output, since);
  for (const [variant, flags] of Object.entries(variants)) {
    for (const [name, { file, builds }] of Object.entries(modules)) {
      const output = join(out, `${name}.${variant}.wasm`);
      if (!builds.includes(variant) || isDone(output, changed)) continue;
      jobs.push(() => compile(join(root, file), output, flags));
    }
  }
  copyFileSync(join(root, 'build/kernels/frozen.wasm'), join(out, 'frozen.release.wasm'));
  const examples = join(root, 'examples');
  // Git keeps no empty folder: a clone may have no examples.
  const sources = existsSync(examples) ? readdirSync(examples) : [];
  for (const name of sources.filter((file) => file.endsWith('.kernel.ts'))) {
    const input = join(examples, name);
    const output = join(out, basename(name, '.ts') + '.wasm');
    if (isDone(output, statSync(input).mtimeMs)) continue;
    jobs.push(() => compile(input, output, userVariants.release));
  }
  const countText = `${jobs.length} kernel ${jobs.length === 1 ? 'module' : 'modules'}`;
  if (jobs.length > 0) console.error(`compiling ${countText} …`);
  await Promise.all(jobs.map((job) => job()));
}
