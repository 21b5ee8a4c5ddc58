// Distinct values are numbered as a Map would number them.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { runToCompletion } from '../../src/base/steps.ts';
import { encodeValues } from '../../src/models/splits/equal-keys.ts';

test('typed arrays, lists of numbers and mixed lists get the codes of a Map', () => {
  const prng = createPrng(1);
  const specials = [NaN, 0, -0, Infinity, 2 ** 53, 1e-300];
  for (const distinct of [1, 7, 20_000]) {
    const numbers = upTo(30_000).map(() => specials[prng.below(12)] ?? prng.below(distinct) / 3);
    const mixed = numbers.map((value, row) => [value, `${value}`, null][row % 3]);
    const typed = [Float64Array, Float32Array, Int32Array].map((Kind) => Kind.from(numbers));
    for (const list of [[], numbers, mixed, ...typed]) {
      const expected = new Map([...new Set<unknown>(list)].map((value, code) => [value, code]));
      const { codes, firstRows } = runToCompletion(encodeValues(list));
      const wrong = Array.from(list).findIndex((value, row) => codes[row] !== expected.get(value));
      assert.is(wrong, -1);
      assert.is(firstRows.length, expected.size);
      assert.ok(firstRows.every((row, code) => codes[row] === code && row >= code));
    }
  }
});

test.run();
