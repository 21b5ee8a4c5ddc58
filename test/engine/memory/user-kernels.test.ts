// Custom kernel modules compiled with other flags than those of `perpetuum kernel build`.
import asc from 'assemblyscript/asc';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { userVariants } from '../../../build/kernels/compile.mjs';
import { instantiateUserKernels } from '../../../src/engine/memory/user-kernels.ts';
import { loadUserKernels } from '../../../src/engine/supervisor/user-kernels.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-kernels-'));
test.after(() => rmSync(folder, { recursive: true }));

/** Table look-ups are constants in memory. */
const source = `const table = memory.data<u8>([7, 8, 9]);
export function at(i: i32): i32 { return load<u8>(table + i); }`;

async function compile(flags: readonly string[]): Promise<string> {
  const path = join(folder, `${flags.length}.wasm`);
  const { error } = await asc.main(['in.ts', '-o', 'out.wasm', ...flags], {
    readFile: (name: string) => (name === 'in.ts' ? source : null),
    writeFile: (name: string, content: string | Uint8Array) => {
      if (name === 'out.wasm') writeFileSync(path, content);
    },
    listFiles: () => [],
  });
  if (error) throw error;
  return pathToFileURL(path).href;
}

async function open(flags: readonly string[]) {
  const memory = new WebAssembly.Memory({ initial: 16, maximum: 65536, shared: true });
  return instantiateUserKernels(await loadUserKernels(await compile(flags)), memory);
}

test('user kernels: a module of `perpetuum kernel build` works', async () => {
  const kernels = await open(userVariants.release);
  assert.is(kernels['at']!(1), 8);
  assert.throws(() => kernels['ta'], /no kernel "ta"; the program's kernel module exports at/);
});

test('user kernels: a module that defines its own memory is given the shared memory', async () => {
  const kernels = await open(['--runtime', 'stub', '--memoryBase', '32768']);
  assert.is(kernels['at']!(2), 9);
});

test('user kernels: a module whose constants overlap the built-in ones is rejected', async () => {
  const base = userVariants.release.indexOf('--memoryBase');
  const error = await open(userVariants.release.slice(0, base)).catch((thrown: Error) => thrown);
  assert.match((error as Error).message, /constants.* are at \d+.*\n.*kernel build/);
});

test.run();
