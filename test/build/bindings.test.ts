// The TypeScript that the build derives from `@binding` declarations, and the access to structs through it.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { transformSync } from 'esbuild';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Kernels } from '../../src/engine/memory/signatures.ts';
import { viewStruct } from '../../src/engine/memory/struct.ts';
import { bindKernel } from '../../src/models/core/solver/buffers.ts';
import { packageFolder, withFolder } from '../helpers/command.ts';

async function translate(folder: string, source: string) {
  const url = pathToFileURL(join(packageFolder, 'build/kernels/declarations.mjs'));
  const { translateFiles } = await import(url.href);
  writeFileSync(join(folder, 'source.ts'), source);
  const flags = ['--runtime', 'stub', '--use', 'abort='];
  const [text] = await translateFiles(['source.ts'], { baseDir: folder, flags });
  const { code } = transformSync(text, { loader: 'ts' });
  return import(`data:text/javascript,${encodeURIComponent(code)}`);
}

const source = `
  const HEAD: usize = 16;
  @binding const BYTES: usize = HEAD + offsetof<Child>(), LARGE: u32 = 0xffffffff, NONE: i32 = -1;
  @binding const TENTH: f32 = 0.1;
  @unmanaged class Parent { isSet: bool; sum: f64; }
  @binding @unmanaged class Child extends Parent { count: i32; next: Parent; bits: u64; }
  @binding function pad(n: i32): i32 { return n + 7 & ~7; }
  @binding function workBytes(n: i32, isLong: bool): usize {
    if (n == 0) return 0;
    const half = n + 1 >> 1;
    return HEAD + (<usize>pad(n) << 3) * (isLong ? 2 : 1) + max(half, 3) * n / 4 + (n & -4) + offsetof<Child>('next');
  }`;

test('bindings: constants, layouts and sizes are those of the kernels, also beyond 32 bits', () =>
  withFolder(async (folder) => {
    const { BYTES, LARGE, NONE, TENTH, HEAD, Child, workBytes } = await translate(folder, source);
    assert.equal([BYTES, LARGE, NONE, TENTH], [48, 2 ** 32 - 1, -1, Math.fround(0.1)]);
    assert.is(HEAD, undefined, 'only what is marked');
    for (const n of [1, 7, 8, 9, 1001, 2 ** 20 + 3]) {
      const product = Math.floor((Math.max(Math.ceil(n / 2), 3) * n) / 4);
      assert.is(workBytes(n, true), 16 + 128 * Math.ceil(n / 8) + product + (n - (n % 4)) + 20);
    }
    assert.is(workBytes(0, false), 0);

    const buffer = new ArrayBuffer(64);
    const views = {
      u8: new Uint8Array(buffer),
      i32: new Int32Array(buffer),
      u32: new Uint32Array(buffer),
      f32: new Float32Array(buffer),
      f64: new Float64Array(buffer),
    };
    const child = viewStruct(views, Child, 16);
    child.set({ isSet: true, sum: 0.1, count: -2, next: 2 ** 31 });
    const expected = [1, 0.1, -2, 2 ** 31];
    assert.equal([views.u8[16], views.f64[3], views.i32[8], views.u32[9]], expected);
    assert.equal(['isSet', 'sum', 'count', 'next'].map(child.get), expected);
    assert.throws(() => child.set({ other: 1 }), /has every field/);
  }));

for (const expression of ['n & 3', '<i32>(n * 0.5)', 'other(n)']) {
  test(`bindings: a size function cannot return ${expression}`, () =>
    withFolder(async (folder) => {
      const text = `function other(n: i32): i32 { return n; }
        @binding function size(n: i32): i32 { return ${expression}; }`;
      const error = await translate(folder, text).catch((thrown) => thrown);
      assert.match(String(error.message), /source\.ts: (a size function cannot|other needs)/);
    }));
}

test('bindKernel: puts the fixed and the varying arguments in order', () => {
  const calls: number[][] = [];
  const kernels = {
    columns_transpose: (...args: number[]) => calls.push(args),
  } as unknown as Kernels;
  const transpose = bindKernel({ kernels }, 'columns_transpose', {
    fixed: { storage: 1, count: 2, directory: 4, columns: 5, scale: 6, stride: 7 },
    varying: ['x', 'first'],
  });
  assert.equal([transpose(8, 3), transpose(80, 30)], [1, 2]);
  assert.equal(calls, [
    [1, 2, 3, 4, 5, 6, 7, 8],
    [1, 2, 30, 4, 5, 6, 7, 80],
  ]);
});

test.run();
