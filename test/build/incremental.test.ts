// The build's decisions: which steps run again, and which tests a change selects.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageFolder, withFolder } from '../helpers/command.ts';

/** Runs a module in `cwd`, and returns all that it prints. */
function evaluate(cwd: string, code: string): string {
  const env = { ...process.env, PERPETUUM_BUILD_CACHE: join(cwd, 'cache') };
  const { stdout, stderr } = spawnSync(process.execPath, ['--eval', `(async () => {${code}})()`], {
    cwd,
    env,
    encoding: 'utf8',
  });
  return stdout + stderr;
}

/** Copies the build scripts to `folder`, and returns a function that writes a file there. */
function createProject(folder: string) {
  for (const name of [
    'setup.mjs',
    'incremental.mjs',
    'imports.mjs',
    'kernels',
    '../package.json',
  ]) {
    cpSync(join(packageFolder, 'build', name), join(folder, 'build', name), { recursive: true });
  }
  symlinkSync(join(packageFolder, 'node_modules'), join(folder, 'node_modules'), 'junction');
  return (path: string, text: string) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  };
}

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
    const write = createProject(folder);
    mkdirSync(join(folder, 'src/engine/memory'), { recursive: true });
    for (const path of [
      'assembly/profile/limits.ts',
      'assembly/pages/index.ts',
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

test('build: --changed selects the tests that are close to a file', () => {
  const cases = [
    ['src/models/trees/boosting/constraints.ts', 'models-trees-boosting'],
    ['src/models/trees/boosting/constraints.ts', 'models-oracles-trees'],
    ['src/engine/transport/session.ts', 'engine-transport-session'],
    ['assembly/math.ts', 'kernels-math'],
    ['test/helpers/source-tree.ts', 'tidy'],
    ['test/programs/ring-writer.ts', 'engine-memory-ring'],
    ['README.md', 'docs-manual'],
  ];
  const code = `const { selectRelatedTests } = await import('./build/tests/changed.mjs');
    const tests = (await import('./build/tests/files.mjs')).listTests();
    for (const [file] of ${JSON.stringify(cases)})
      console.log(selectRelatedTests([file], tests).map(({ name }) => name).join());`;
  const selections = evaluate(packageFolder, code).split('\n');
  cases.forEach(([file, expected], i) => {
    const names = selections[i]!.split(',');
    assert.ok(names.includes(expected!), `${file}: ${selections[i]}`);
    assert.not(names.includes('data-fuzz'), file);
  });
});

test.run();
