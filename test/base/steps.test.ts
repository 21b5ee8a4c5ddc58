// Incremental computations yield regularly, and match their blocking versions.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { sortInSteps } from '../../src/base/sort-in-steps.ts';
import { runToCompletion } from '../../src/base/steps.ts';

test('sortInSteps matches the built-in sort and yields regularly', () => {
  const prng = createPrng(1);
  const specials = [NaN, Infinity, -Infinity, 1];
  for (const length of [0, 5, 2 ** 15, 2 ** 15 + 1, 100_000, 170_000]) {
    const values = Float64Array.from(
      { length },
      () => specials[prng.below(40)] ?? prng.uniform() - 0.5,
    );
    const expected = values.toSorted();
    const pauses = [...sortInSteps(values)].length;
    assert.ok(pauses >= length / 2 ** 15, `${pauses} pauses`);
    assert.ok(
      values.every((value, i) => Object.is(value, expected[i])),
      `${length} values`,
    );
  }
});

test('sortInSteps: orders any bits like the built-in sort, also in a part of a buffer', () => {
  const prng = createPrng(4);
  const words = Uint32Array.from({ length: 80_002 }, () => prng.below(2 ** 16) * 65_537);
  const values = new Float64Array(words.buffer).subarray(1);
  values.set([0, -0, Infinity, -Infinity, 5e-324, -5e-324]);
  const expected = values.toSorted();
  assert.ok(expected.filter(Number.isNaN).length > 5);
  runToCompletion(sortInSteps(values));
  assert.is(
    values.findIndex((value, i) => !Object.is(value, expected[i])),
    -1,
  );
});

test('sortInSteps: orders short and long runs of numbers that differ only in their last bits', () => {
  const prng = createPrng(5);
  for (const runs of [1, 2, 100, 10_000]) {
    const draw = () => (prng.below(runs) - 0.5) * (1 + prng.uniform() * 2 ** -32);
    const values = Float64Array.from({ length: 90_000 }, draw);
    const expected = values.toSorted();
    runToCompletion(sortInSteps(values));
    assert.is(
      values.findIndex((value, i) => value !== expected[i]),
      -1,
      `${runs} runs`,
    );
  }
});

test.run();
