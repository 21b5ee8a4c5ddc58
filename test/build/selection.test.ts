// Which test files run: what a recorded run finds, what --changed makes of it, and the tier of `npm test`.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createProject, evaluate } from '../helpers/build-project.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-selection-'));
test.after(() => rmSync(folder, { recursive: true }));
const write = createProject(folder, ['tests', 'bundles/examples.mjs']);
const read = (path: string) => readFileSync(join(folder, path), 'utf8');

// In pieces, or the tidy test would look for these files in the real project.
const [src, tests, assembly] = ['src', 'test', 'assembly'];
const shapes = `${src}/shapes.ts`;
const record = `${tests}/coverage.tsv`;
const importShapes = `import * as shapes from '../${shapes}';`;

/** Calls one function in a thread that lacks the probes' variable, and another in a process that is killed. */
const spreading = `${importShapes} import { Worker, isMainThread } from 'node:worker_threads';
  import { spawnSync } from 'node:child_process';
  if (!isMainThread) shapes.inThread();
  else if (process.argv[2] === 'child') { shapes.inChild(); process.kill(process.pid, 'SIGKILL'); }
  else { spawnSync(process.execPath, [__filename, 'child']); delete process.env.TEST_PROBES; new Worker(__filename); }`;

const files = {
  [shapes]: `import { sides } from './sizes.ts'; import { later } from './later.ts';
    // Größen 😀
    export function area(a: number) { return [a].map((b) => b * b)[0]; }
    export const inThread = () => ({ thread: 1 });
    export const inChild = async () => 2;
    export const unused = () => later();
    export class Box { grow() { return 3; } }
    export const model = { train(kernels) { return kernels?.f_sum(sides); }, predict: () => 4 };`,
  [`${src}/sizes.ts`]: 'export const sides = 5; export const corners = 6;',
  [`${src}/corners.ts`]: `import { corners } from './sizes.ts'; export const count = () => corners;`,
  [`${src}/later.ts`]: 'export const later = () => 7;',
  [`${assembly}/index.ts`]: `export { f_sum } from './sum'; export { f_max } from './max';`,
  [`${assembly}/sum.ts`]: `import { add } from './add';\nexport function f_sum(): void {}`,
  [`${assembly}/add.ts`]: 'export function add(): void {}',
  [`${assembly}/max.ts`]: 'export function f_max(): void {}',
  [`${tests}/area.test.ts`]: `${importShapes} shapes.area(2); // 'testdata/tables'`,
  [`${tests}/box.test.ts`]: `${importShapes} import './helpers/aid.ts'; new shapes.Box().grow();`,
  [`${tests}/corners.test.ts`]: `import { count } from '../${src}/corners.ts'; count(); // f_max`,
  [`${tests}/docs/manual.test.ts`]: `// 'docs'`,
  [`${tests}/model.test.ts`]: `${importShapes} shapes.model.train(); // some-program.js`,
  [`${tests}/spread.test.ts`]: spreading,
  [`${tests}/helpers/aid.ts`]: '// aid',
  [`${tests}/programs/some-program.ts`]: '// program',
  [`${tests}/testdata/tables/a.csv`]: 'a',
  'docs/guide.md': 'guide',
  'test/durations.json': '{ "area": 3, "box": 1, "model": 50, "spread": 2, "docs-manual": 99 }',
};

/** Records the tests whose names match, as the runner does. */
function recordTests(pattern: string): void {
  const code = `const probes = (await import('./build/tests/probes.mjs')).createProbes();
    const tests = (await import('./build/tests/files.mjs')).listTests();
    const measured = new Map();
    for (const { name, path } of tests.filter(({ name }) => /${pattern}/.test(name))) {
      const options = { entryPoints: [path], bundle: true, platform: 'node', outfile: 'out.cjs', plugins: [] };
      await (await import('esbuild')).build(probes.addTo(options));
      child_process.execFileSync(process.execPath, ['out.cjs'], { env: { ...process.env, ...probes.start(name) } });
      measured.set(name, probes.read(name));
    }
    fs.rmSync('out.cjs');
    (await import('./build/tests/coverage.mjs')).recordCoverage(tests.map(({ name }) => name), measured);`;
  assert.is(evaluate(folder, code), '');
}

const git = (...words: string[]) =>
  execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@b', ...words], { cwd: folder });

test.before(() => {
  for (const [path, text] of Object.entries(files)) write(path, text);
  recordTests('.');
  git('init', '-q');
  git('add', '.');
  git('commit', '-q', '--no-gpg-sign', '-m', 'First');
});

/** What --changed selects after an edit, with `seconds` to spend. */
function selectAfter(path: string, [from, to]: readonly [string, string], seconds = Infinity) {
  const text = read(path);
  assert.ok(text.includes(from), from);
  write(path, text.replace(from, to));
  const code = `const tests = (await import('./build/tests/files.mjs')).listTests();
    const { selectChanged } = await import('./build/tests/changed.mjs');
    console.log(JSON.stringify(selectChanged(tests, 'HEAD', ${seconds})));`;
  const printed = evaluate(folder, code);
  write(path, text);
  assert.match(printed, /^\{/);
  const { selected, left } = JSON.parse(printed);
  return { selected, left, names: selected.map(({ name }) => name).join(' ') };
}

const wholeFile = 'box spread area model';
const edits = [
  ['a nested function', shapes, ['b * b', 'b ** 2'], 'area'],
  ['a function that ran in a thread', shapes, ['thread: 1', 'thread: 0'], 'spread'],
  ['a function that ran in a killed process', shapes, ['=> 2', '=> 0'], 'spread'],
  ['a method', shapes, ['return 3', 'return 0'], 'box'],
  ['a member of an object', shapes, ['(sides)', '(0)'], 'model'],
  ['types and comments', shapes, ['a: number', 'a: 2 /* two */'], ''],
  ['an unknown function', shapes, ['=> 4', '=> 0'], wholeFile],
  ['an unknown file', `${src}/later.ts`, ['7', '0'], wholeFile],
  ['a constant', `${src}/sizes.ts`, ['6', '0'], 'corners'],
  ['a file that a kernel imports', `${assembly}/add.ts`, ['{}', '{ }'], 'model'],
  ['a kernel that a test calls', `${assembly}/max.ts`, ['{}', '{ }'], 'corners'],
  ['a helper', `${tests}/helpers/aid.ts`, ['aid', 'help'], 'box'],
  ['a program', `${tests}/programs/some-program.ts`, ['program', ''], 'model'],
  ['a fixture', `${tests}/testdata/tables/a.csv`, ['a', 'b'], 'area'],
] as const;

for (const [what, path, edit, expected] of edits) {
  test(`--changed: an edit of ${what} selects ${expected || 'nothing'}`, () =>
    assert.is(selectAfter(path, edit).names, expected));
}

test('--changed: the cheapest files run, and the others are named', () => {
  const { names, left } = selectAfter(shapes, ['=> 4', '=> 0'], 5);
  assert.equal([names, left], ['box spread', ['area', 'model']]);
});

test('--changed: an edited test file or page runs whatever it takes', () => {
  assert.is(selectAfter(`${tests}/model.test.ts`, ['train', 'predict'], 5).names, 'model');
  const [{ name, environment }] = selectAfter('docs/guide.md', ['guide', 'text'], 5).selected;
  assert.equal([name, environment], ['docs-manual', { PERPETUUM_PAGES: 'docs/guide\\.md' }]);
});

test('--record: recording one file leaves the lines of the others alone', () => {
  const before = read(record).split('\n');
  write(`${tests}/box.test.ts`, `${importShapes} shapes.model.predict();`);
  recordTests('box');
  const after = read(record).split('\n');
  const heads = (lines: string[], others: string[]) =>
    lines.filter((line) => !others.includes(line)).map((line) => line.split('\t')[0]);
  assert.equal(heads(before, after), [shapes, 'box']);
  assert.equal(heads(after, before), [shapes, 'box']);
  git('commit', '-qa', '--no-gpg-sign', '-m', 'Second');
  assert.is(selectAfter(shapes, ['=> 4', '=> 0']).names, 'box');
  assert.is(selectAfter(shapes, ['return 3', 'return 0']).names, wholeFile);
});

test('npm test: the same files are quick if all times were recorded on a slower machine', () => {
  const seconds = { 'jobs-end-to-end': 2, a: 0.4, b: 1, c: 1.6, d: 95 };
  for (const factor of [1, 3]) {
    const scaled = Object.entries(seconds).map(([name, time]) => [name, time * factor]);
    write('test/durations.json', JSON.stringify(Object.fromEntries(scaled)));
    const code = `const { listQuick } = await import('./build/tests/tiers.mjs');
      console.log(listQuick(${JSON.stringify(Object.keys(seconds))}).join(' '));`;
    assert.is(evaluate(folder, code), 'jobs-end-to-end a b\n');
  }
});

test.run();
