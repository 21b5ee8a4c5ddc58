// Kernels that another compiler has written: their arguments as C, Rust and Zig declare them, and a profile.
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { listDeclarations } from '../../../src/tools/profiler/custom/declarations.ts';
import { resolveArguments } from '../../../src/tools/profiler/custom/annotations.ts';
import { profileFile } from '../../../src/tools/profiler/custom/profile-file.ts';
import { packageFolder } from '../../helpers/command.ts';
import { kernelInC } from '../../helpers/kernel-in-c.ts';
import { smallModule } from '../../helpers/module.ts';

const hinge = smallModule([{ name: 'hinge', takes: 'iiiii', gives: '', code: [] }]);
const map = { version: 3, file: '', sources: [], names: [], mappings: '', sourceRoot: '' };
const inferArgs = (...sourcesContent: string[]) =>
  resolveArguments(listDeclarations({ bytes: hinge, map: { ...map, sourcesContent } })[0]!).args;

const languages = [
  'void hinge(int rows, int columns, const float *x, const double y[], unsigned char* out) {',
  'pub unsafe extern "C" fn hinge(rows: i32, columns: i32, x: *const f32, y: *const f64, out: *mut u8) {',
  'export fn hinge(rows: i32, columns: i32, x: [*]const f32, y: [*]const f64, out: [*]u8) void {',
];

for (const declaration of languages) {
  test(`profile kernel: infers the arguments of ${declaration.slice(0, 24)}…`, () => {
    const source = `int hinge;\n\n// @profile y=f64[rows]\n${declaration}\n  hinge(1);\n}`;
    assert.equal(inferArgs(source), [
      { name: 'rows', kind: 'size' },
      { name: 'columns', kind: 'number', value: '64' },
      { name: 'x', kind: 'array', element: 'f32', length: 'rows*columns' },
      { name: 'y', kind: 'array', element: 'f64', length: 'rows' },
      { name: 'out', kind: 'array', element: 'u8', length: 'columns' },
    ]);
  });
}

test('profile kernel: asks for --set when no source declares the arguments', () => {
  assert.throws(
    () => inferArgs(),
    /argument p1 of hinge\n.*--set p1=1, or an array such as p1=f32\[p0\]/,
  );
});

test('profile kernel: shows the source lines of a C kernel', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-foreign-'));
  try {
    const file = join(folder, 'dot.wasm');
    writeFileSync(file, kernelInC(4));
    copyFileSync(join(packageFolder, 'test/testdata/kernels/dot.c'), join(folder, 'dot.c'));
    const asked = { file, names: [], columns: 100, annotations: new Map<string, string>() };
    const { text } = await profileFile(asked, new Map());
    assert.match(text, /^dot, n 4096$/m);
    assert.match(text, /\d+% +11 +sum \+= x\[i\] \* y\[i\];/);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test.run();
