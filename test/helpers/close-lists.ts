// Compares lists of numbers, relative to their size.
import * as assert from 'uvu/assert';

export function assertClose(
  actual: ArrayLike<number>,
  expected: ArrayLike<number>,
  tolerance = 1e-5,
) {
  assert.is(actual.length, expected.length);
  for (const [i, x] of Array.from(expected).entries())
    assert.ok(
      Math.abs(actual[i]! - x) <= tolerance * (1 + Math.abs(x)),
      `${i}: ${actual[i]} for ${x}`,
    );
}
