// The kernel modules as such: their exports, and that threads can share them.
import asc from 'assemblyscript/asc';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { instantiateKernels } from '../../src/engine/memory/kernels.ts';
import { kernelArguments } from '../../src/engine/memory/kernel-arguments.ts';
import { checkModule } from '../../build/kernels/compile.mjs';
import { variants } from '../helpers/lab.ts';

const helper = (name: string) => `helpers/${name}`;
const wasmUrl = (name: string) => new URL(`../wasm/${name}`, import.meta.url);

for (const variant of variants) {
  test(`kernel module: exports exactly the declared kernels (${variant})`, () => {
    const module = new WebAssembly.Module(readFileSync(wasmUrl(`kernels.${variant}.wasm`)));
    const exported = WebAssembly.Module.exports(module).map(({ name, kind }) => `${kind} ${name}`);
    const wanted = Object.keys(kernelArguments).map((name) => `function ${name}`);
    assert.equal(
      exported.filter((name) => name.startsWith('function')).sort(),
      wanted.sort(),
      'the build reads names and arguments from the exported sources',
    );
    const memory = new WebAssembly.Memory({ initial: 16, maximum: 65536, shared: true });
    const kernels: Record<string, unknown> = { ...instantiateKernels({ main: module }, memory) };
    for (const [name, parameters] of Object.entries(kernelArguments)) {
      const kernel = kernels[name] as (...values: number[]) => number;
      assert.is(kernel.length, parameters.length, `${name} takes ${parameters.join(', ')}`);
    }
  });

  test(`kernel module: has no start function or state, and imports only memory (${variant})`, () => {
    const text = readFileSync(wasmUrl(`kernels.${variant}.wat`), 'utf8');
    checkModule(text, variant);
    assert.not.match(text, /\(func \$~lib\/rt/, 'no allocator');
  });
}

/** Files of the models that a test imports: a network's layers call their kernels for it. */
const importedBy = (text: string) =>
  [...text.matchAll(/'\.\.\/\.\.\/(src\/models\/nets\/\w+\.ts)'/g)].map(([, path]) => `../${path}`);

test('kernel module: every kernel is called by a kernel test, or by a helper of one', () => {
  const folder = new URL('../../test/', import.meta.url);
  const names = readdirSync(new URL('kernels/', folder)).map((name) => `kernels/${name}`);
  const helpers = readdirSync(new URL('helpers/', folder)).filter((name) => name.includes('.'));
  names.push('data/kernels.test.ts', ...helpers.map(helper));
  const read = (name: string) => readFileSync(new URL(name, folder), 'utf8');
  const tests = names.map(read).join('\n');
  const text = [tests, ...importedBy(tests).map(read)].join('\n');
  // By its name, with named arguments, or taken out of the kernels to be called by another.
  const called = (name: string) =>
    new RegExp(`\\b${name}\\(|call(Kernel)?\\((lab|args), '${name}'|kernels\\.${name}\\b`).test(
      text,
    );
  const untested = Object.keys(kernelArguments).filter((name) => !called(name));
  assert.equal(untested, [], 'no exceptions: a kernel without a test has no oracle');
});

/** The text that the kernel compiler makes of a source. */
async function compile(source: string): Promise<string> {
  const flags = ['--runtime', 'stub', '--use', 'abort=', '-O3', '--importMemory', '-t', 'out.wat'];
  let text = '';
  const { error } = await asc.main(['in.ts', ...flags], {
    readFile: (name: string) => (name === 'in.ts' ? source : null),
    writeFile: (name: string, content: string | Uint8Array) => {
      if (name === 'out.wat') text = String(content);
    },
    listFiles: () => [],
  });
  if (error) throw error;
  return text;
}

const clean = 'export function f(at: usize): f32 { return load<f32>(at); }';
const broken = [
  ['state', 'let n: i32 = 0; export function f(): i32 { return ++n; }', 'mutable global'],
  [
    'start',
    'store<i32>(8, load<i32>(16)); export function f(): i32 { return load<i32>(8); }',
    'start function',
  ],
  ['a clock', 'export function f(): f64 { return Date.now() as f64; }', 'imports something'],
  [
    'a foreign function',
    '@external("host", "now") declare function now(): f64; export function f(): f64 { return now(); }',
    'imports something',
  ],
] as const;

test('checkModule: accepts a plain function over memory', async () => {
  checkModule(await compile(clean), 'clean');
});

for (const [name, source, problem] of broken) {
  test(`checkModule: refuses a module with ${name}`, async () => {
    const text = await compile(source);
    assert.throws(() => checkModule(text, `${name}.ts`), new RegExp(`${name}.ts: .*${problem}`));
  });
}

test.run();
