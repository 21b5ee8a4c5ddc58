// Compiles the kernels of the package and of users' programs: three variants of one source.
//
//   release   what runs: no asserts, plain 128-bit SIMD, bit-reproducible on every machine
//   relaxed   the same with fused multiply-add; chosen at start where the machine has it
//   debug     asserts trap; the kernel tests run on all three, and `--check` takes it
//
// A module is instantiated by every thread over ONE shared memory, so it must own nothing: no start function, no
// allocator, no mutable global, no data segment that code writes. `checkModule` refuses a module that breaks this,
// of the package or of a user (two instances would corrupt each other).
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';

const memory = ['--importMemory', '--sharedMemory', '--initialMemory', '16'];
const common = [
  ...memory,
  '--maximumMemory',
  '65536',
  '--runtime',
  'stub',
  '--use',
  'abort=',
  '--zeroFilledMemory',
  '--enable',
  'threads',
  '--enable',
  'simd',
  '--debug',
];
const optimized = ['--noAssert', '-O3', '--uncheckedBehavior', 'always'];
export const variants = {
  release: [...common, ...optimized],
  relaxed: [...common, ...optimized, '--enable', 'relaxed-simd'],
  debug: [...common, '-O2'],
};
/** The release variant without optimization: larger, with the same results, and compiled in a fraction of the time. */
export const unoptimized = [...common, '--noAssert', '-O0', '--uncheckedBehavior', 'always'];

/** The package's kernels have their constants below 32 KiB, and users' kernels above. */
const userMemoryBase = ['--memoryBase', String(32 * 1024)];
export const userVariants = {
  release: [...variants.release, ...userMemoryBase],
  debug: [...variants.debug, ...userMemoryBase],
};

/** Compiles an AssemblyScript file to `output` and its text beside it; rejects a module that fails the check. */
export async function compileWith(asc, { source, output, flags, cwd }) {
  const text = output.replace(/\.wasm$/, '.wat');
  const code = await new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [asc, source, '-o', output, '-t', text, ...flags], {
      cwd,
      stdio: ['ignore', 'inherit', 'inherit'],
    });
    child.on('error', reject);
    child.on('exit', resolve);
  });
  if (code !== 0) throw new Error(`${source}: the kernel compiler failed`);
  checkModule(readFileSync(text, 'utf8'), source);
}

/** Throws when a module could not be shared by several instances over one memory. */
export function checkModule(wat, name) {
  const rules = [
    [/^\s*\(start /m, 'has a start function: remove top-level statements'],
    [/^\s*\(global [^\n]*\(mut /m, 'has a mutable global: pass state as an argument'],
    [/\(import (?!"env" "memory")/, 'imports something besides the memory: no trace, no seed'],
  ];
  for (const [pattern, problem] of rules) {
    if (pattern.test(wat)) throw new Error(`${name}: the kernel module ${problem}`);
  }
}
