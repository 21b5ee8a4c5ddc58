// Inferring the arguments and data sizes of a custom kernel from its source.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  growthFactor,
  evaluateScalars,
  findSize,
} from '../../../src/tools/profiler/custom/inputs.ts';
import {
  evaluateAmount,
  resolveArguments,
  parseDeclarations,
} from '../../../src/tools/profiler/custom/annotations.ts';

const inferArgs = (source: string, given?: ReadonlyMap<string, string>) =>
  resolveArguments(parseDeclarations(source)[0]!, given).args;

test('profile kernel: infers arguments from annotations, then from their names', () => {
  const args = inferArgs(
    '/** @profile k=3 ids=i32[n*k]<n */ export function f(n: i32, k: i32, ids: usize, w: usize): void {}',
  );
  assert.equal(args, [
    { name: 'n', kind: 'size' },
    { name: 'k', kind: 'number', value: '3' },
    { name: 'ids', kind: 'array', element: 'i32', length: 'n*k', below: 'n' },
    { name: 'w', kind: 'array', element: 'f32', length: 'k' },
  ]);
  const sparse = 'export function f(rows: i32, rowStart: usize, index: usize): void {}';
  assert.equal(inferArgs(sparse)[1], {
    name: 'rowStart',
    kind: 'array',
    element: 'i32',
    length: 'rows+1',
    step: '32',
  });
  assert.equal(inferArgs(sparse, new Map([['rows', '7']]))[0], {
    name: 'rows',
    kind: 'number',
    value: '7',
  });
  assert.is(evaluateAmount('2*n+1', new Map([['n', 5]])), 11);
});

test('profile kernel: reports unspecified arguments and invalid annotations', () => {
  const unknown = 'export function f(n: i32, mode: i32, x: usize): void {}';
  assert.throws(
    () => inferArgs(unknown),
    /no value is specified for argument mode of f\nadd @profile mode=1/,
  );
  const wrong = '/** @profile x=4 */ export function f(x: usize): void {}';
  assert.throws(() => inferArgs(wrong), /x of f must be an array such as f32\[rows\].*got "4"/);
  assert.throws(
    () => evaluateAmount('m', new Map([['n', 5]])),
    /"m" in "m" is not a number; arguments are n/,
  );
});

test('profile kernel: annotations accept scientific notation', () => {
  const source = 'export function f(n: i32, l1: f64, l2: f64, x: usize): void {}';
  const notes = new Map([
    ['l1', '1e-3'],
    ['l2', '-2.5E+2'],
  ]);
  const numbers = evaluateScalars(inferArgs(source, notes), 8);
  assert.equal([...numbers.values()], [8, 1e-3, -250]);
});

test('profile kernel: vectors and square matrices are sized to the requested bytes', () => {
  const row = inferArgs('export function f(n: i32, x: usize, y: usize): void {}');
  assert.is(findSize(row, 2 ** 14), 2 ** 11);
  const square = inferArgs(
    '/** @profile A=f32[n*n] */ export function f(n: i32, A: usize): void {}',
  );
  assert.is(findSize(square, 2 ** 14), 64);
  assert.is(findSize(square, 2 ** 26), 4096);
  // The work is counted on little data.
  assert.is(growthFactor(row, 8, 64), 8);
  assert.is(growthFactor(square, 64, 4096), 4096);
});

test('profile kernel: an annotated number that is not an argument is a constant', () => {
  const source = `/** @profile columns=100 v=f32[columns*rank] */
    export function f(rows: i32, rank: i32, rowStart: usize, index: usize, v: usize): void {}`;
  assert.equal(inferArgs(source).slice(3), [
    { name: 'index', kind: 'array', element: 'i32', length: 'rows*32', below: '100' },
    { name: 'v', kind: 'array', element: 'f32', length: '100*rank' },
  ]);
  const vector = 'export function f(n: i32, x: usize): void {}';
  assert.equal(inferArgs(vector, new Map([['columns', '7']])), inferArgs(vector));
});

test.run();
