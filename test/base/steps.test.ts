// Incremental computations yield regularly, and match their blocking versions.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { sortInSteps } from '../../src/base/steps.ts';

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

test.run();
