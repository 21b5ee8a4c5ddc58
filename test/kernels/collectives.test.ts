// assembly/wire/collectives.ts and integers.ts against plain arrays.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { createTestPrng, lengths, noise, onEveryBuild, same, type Lab } from '../helpers/lab.ts';

onEveryBuild('f64_add and i64_add add elementwise', (lab) => {
  for (const n of lengths) {
    lab.reset();
    const [x, y] = [noise(n, 1), noise(n, 2)];
    const [term, floatSum, integerSum] = [lab.input(x, 8), lab.output(y), lab.output(y)];
    lab.kernels.f64_add(n, term, floatSum);
    // The bits of the same numbers serve as integers, whose sums carry between their halves.
    lab.kernels.i64_add(n, term, integerSum);
    lab.check(`${n} elements`);
    same(
      lab.f64(floatSum, n),
      y.map((value, i) => value + x[i]!),
      `f64, ${n} elements`,
    );
    const integers = new BigInt64Array(x.buffer);
    const expected = new BigInt64Array(y.buffer).map((value, i) => value + integers[i]!);
    assert.equal([...new BigInt64Array(lab.f64(integerSum, n).buffer)], [...expected]);
  }
});

onEveryBuild('words_pack keeps the nonzero words, and words_unpack restores them', (lab) => {
  for (const n of [...lengths, 64, 200]) {
    for (const density of [0, 0.3, 1]) {
      lab.reset();
      const prng = createTestPrng(n);
      const words = Int32Array.from({ length: n }, () =>
        prng.uniform() < density ? 1 << prng.below(32) : 0,
      );
      const nonzeros = words.filter((word) => word !== 0);
      const length = Math.ceil(n / 32) + nonzeros.length;
      const [packed, restored] = [lab.output(4 * length), lab.output(new Int32Array(n))];
      assert.is(lab.kernels.words_pack(n, lab.input(words, 4), packed), length);
      lab.kernels.words_unpack(n, packed, restored);
      lab.check(`${n} words, density ${density}`);
      same(lab.i32(packed, length).subarray(length - nonzeros.length), nonzeros, 'values');
      same(lab.i32(restored, n), words, `${n} words, density ${density}`);
    }
  }
});

function roundTrip(lab: Lab, words: Int32Array): number {
  const n = words.length;
  lab.reset();
  const [packed, restored] = [lab.output(4 * n + Math.floor(n / 32)), lab.output(4 * n)];
  const bytes = lab.kernels.integers_pack(n, lab.input(words, 4), packed);
  lab.kernels.integers_unpack(n, packed, restored);
  lab.check(`${n} words`);
  same(lab.i32(restored, n), words, `${n} words`);
  return bytes;
}

onEveryBuild('integers_pack gives low and high words their own widths, without loss', (lab) => {
  // prettier-ignore
  const widths = [[0, 0], [127, 1], [-128, 1], [128, 2], [-32_768, 2], [32_768, 3], [-(2 ** 23) - 1, 4], [-(2 ** 31), 4]] as const;
  for (const n of [0, 1, 31, 32, 33, 64, 102]) {
    for (const [low, lowWidth] of widths) {
      for (const [high, highWidth] of widths) {
        const pairs = BigInt64Array.from({ length: n }, (_, i) =>
          i % 16 === n % 16 ? (BigInt(high) << 32n) + BigInt(low) : 0n,
        );
        const bytes = Math.floor(n / 32) * (1 + 16 * (lowWidth + highWidth)) + 4 * (n % 32);
        assert.is(roundTrip(lab, new Int32Array(pairs.buffer, 0, n)), bytes, `${low}, ${high}`);
      }
    }
  }
});

onEveryBuild('integers_unpack restores random words of every width', (lab) => {
  const prng = createPrng(3);
  for (let shift = 0; shift < 32; shift++) {
    const draw = (_: unknown, i: number) => prng.uint32() >> (i % 2 ? shift : 31 - shift);
    roundTrip(lab, Int32Array.from({ length: 100 }, draw));
  }
});

test.run();
