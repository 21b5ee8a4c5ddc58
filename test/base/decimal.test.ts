// Rounded and printed numbers against toPrecision.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createNumberWriter, maxNumberBytes, roundToDigits } from '../../src/base/decimal.ts';
import { createPrng } from '../../src/base/prng.ts';

test('numbers are rounded and printed like toPrecision, also near ties and powers of ten', () => {
  const prng = createPrng(1);
  const values = [0, 5e-324, Number.MAX_VALUE, Infinity, NaN];
  for (let exponent = -70; exponent <= 25; exponent++) {
    const drawn = Array.from({ length: 10 }, () => 1 + 9 * prng.uniform());
    for (const mantissa of [1, 2.5, 1.2345, 1.234565, 9.999995, 9.9999994, 9.999999995, ...drawn]) {
      const x = Number(`${mantissa}e${exponent}`);
      values.push(x, Math.fround(x), x * (1 - 2 ** -52), x * (1 + 2 ** -52));
    }
  }
  const bytes = Buffer.alloc(maxNumberBytes + 1);
  for (const digits of [1, 4, 6, 9, 15]) {
    const writers = [true, false].map((isPadded) => createNumberWriter({ digits, isPadded }));
    for (const x of values.flatMap((value) => [value, -value])) {
      const text = x.toPrecision(digits);
      const written = writers.map((write) => bytes.toString('ascii', 1, write(x, bytes, 1)));
      assert.is(`${written.join()},${roundToDigits(x, digits)}`, `${text},${+text},${+text}`);
    }
  }
});

test.run();
