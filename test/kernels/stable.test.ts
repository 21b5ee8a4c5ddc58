// `ctx.kernels` of custom programs: the kernels, their declarations and the manual agree, and never change.
import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readSignatures } from '../../build/kernels/signatures.mjs';
import { stableKernelNames } from '../../src/engine/memory/stable-kernels.ts';

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

/** Never change or remove a line. */
const released = [
  'f32_add(n: i32, x: usize, y: usize): void',
  'f32_axpy(n: i32, a: f32, x: usize, y: usize): void',
  'f32_dot(n: i32, x: usize, y: usize): f32',
  'f32_dot_wide(n: i32, x: usize, y: usize): f64',
  'f32_finite(n: i32, x: usize): i32',
  'f32_scale(n: i32, a: f32, x: usize): void',
  'f32_sum_squares(n: i32, x: usize): f64',
  'f32_widen(n: i32, x: usize, out: usize): void',
  'f64_add(n: i32, x: usize, y: usize): void',
  'f64_axpy(n: i32, a: f64, x: usize, y: usize): void',
  'f64_divide(n: i32, x: usize, y: usize, out: usize): void',
  'f64_dot(n: i32, x: usize, y: usize): f64',
  'f64_max_abs(n: i32, x: usize): f64',
  'f64_shift(n: i32, a: f64, x: usize): void',
  'f64_sum(n: i32, x: usize): f64',
  'f64_sum_abs(n: i32, x: usize): f64',
  'f64_xpay(n: i32, a: f64, x: usize, y: usize): void',
  'i32_add(n: i32, x: usize, y: usize): void',
];
const calls = released.map((text) => text.replaceAll(/: \w+/g, ''));

test('stable kernels: each has its released signature', () => {
  const current = readSignatures((path) => read(`assembly/${path}.ts`));
  const stable = current.filter(({ name }) => stableKernelNames.includes(name));
  assert.equal(stable.map(({ text }) => text).sort(), released);
});

test('stable kernels: the declarations and the manual list them', () => {
  const declared = Array.from(
    read('src/engine/memory/stable-kernels.ts').matchAll(/readonly (\w+): (\(.*\)) =>/g),
    ([, name, list]) => name + list!.replaceAll(': number', ''),
  );
  assert.equal(declared.sort(), calls);
  assert.equal(
    read('docs/kernels/writing.md')
      .match(/(?<=`)[fi]\d\d_\w+\(.*?\)/g)
      ?.sort(),
    calls,
  );
});

test.run();
