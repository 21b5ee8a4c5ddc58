// Which steps of the build run again.
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createProject, evaluate } from '../helpers/build-project.ts';
import { withFolder } from '../helpers/command.ts';

test('build: a step runs again only if an input has other contents, or an output was changed', () =>
  withFolder((folder) => {
    const write = createProject(folder);
    const step = `const { hashInputs, runStep } = await import('./build/incremental.mjs');
      await runStep('copy', hashInputs(['in']), () => (fs.cpSync('in/a', 'out'), console.log('built'), ['out']));`;
    const changes = [
      ['the first build', () => write('in/a', '1'), 'built\n'],
      ['the same contents', () => write('in/a', '1'), ''],
      ['other contents', () => write('in/a', '2'), 'built\n'],
      ['a new input', () => write('in/b', ''), 'built\n'],
      ['an edited output', () => write('out', 'edited'), 'built\n'],
      ['a deleted output', () => rmSync(join(folder, 'out')), 'built\n'],
    ] as const;
    for (const [name, change, expected] of changes) {
      change();
      assert.is(evaluate(folder, step), expected, name);
    }
  }));

test('build: kernels follow the files that they import, and a full build replaces unoptimized ones', () =>
  withFolder((folder) => {
    const write = createProject(folder, ['kernels']);
    mkdirSync(join(folder, 'src/engine/memory'), { recursive: true });
    for (const path of [
      'assembly/profile/limits.ts',
      'assembly/pages/index.ts',
      'assembly/tiles/index.ts',
      'assembly/distances/index.ts',
    ])
      write(path, '');
    const build = (value: number, optimize: boolean) => {
      write(
        'assembly/math.ts',
        `export function f_value(): i32 { const a = ${value}; let b = a; return b; }`,
      );
      const code = `await (await import('./build/kernels/modules.mjs')).buildKernels({ optimize: ${optimize} })`;
      const printed = evaluate(folder, code);
      const bytes = readFileSync(join(folder, 'build/wasm/kernels.release.wasm'));
      const memory = new WebAssembly.Memory({ initial: 16, maximum: 65536, shared: true });
      const { exports } = new WebAssembly.Instance(new WebAssembly.Module(bytes), {
        env: { memory },
      });
      assert.is((exports['f_value'] as () => number)(), value, printed);
      return { printed, size: bytes.length };
    };
    const optimized = build(1, true);
    assert.ok(build(2, false).size > optimized.size);
    assert.equal(build(2, true), optimized);
    assert.equal(build(1, false), { ...optimized, printed: '' }, 'from the cache');
  }));

test.run();
