// The decoder of Parquet's runs, and the reusable memory that it fills.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { upTo } from '../../../src/base/lists.ts';
import { borrowBuffer } from '../../../src/data/columns/buffers.ts';
import { decodeHybrid, isRunOfOnes } from '../../../src/data/convert/tables/parquet-values.ts';

/** One bit-packed run of at most 504 values. */
function packRun(values: readonly number[], width: number): Uint8Array {
  const groups = Math.ceil(values.length / 8);
  const bits = values.reduceRight((all, value) => (all << BigInt(width)) | BigInt(value), 0n);
  const bytes = upTo(groups * width).map((i) => Number((bits >> BigInt(8 * i)) & 255n));
  return Uint8Array.of(2 * groups + 1, ...bytes);
}

test('packed runs of every width and length overwrite all values, and must be below their limit', () => {
  for (let width = 1; width <= 24; width++) {
    for (const count of [1, 2, 7, 8, 9, 33, 64]) {
      const values = upTo(count).map((i) => ((i + 1) * 2_654_435_761) % 2 ** width);
      for (const padding of [0, 4]) {
        const bytes = Uint8Array.of(...packRun(values, width), ...new Uint8Array(padding));
        const decode = (limit: number) =>
          decodeHybrid(bytes, width, limit, new Int32Array(count).fill(-7));
        assert.equal([...decode(Math.max(...values) + 1)], values, `${count} of ${width} bits`);
        assert.throws(() => decode(Math.max(...values)), /out of range/);
      }
    }
  }
});

test('only a long enough repetition of 1 means that a page has no nulls', () => {
  const runs = [
    [20, 1],
    [18, 1, 2, 0],
    [20, 0],
    [21, 1],
  ];
  const found = runs.map((bytes) => isRunOfOnes(Uint8Array.from(bytes), 10));
  assert.equal(found, [true, false, false, false]);
});

test('a buffer is reused after its release, and never by two readers at once', () => {
  const first = borrowBuffer();
  const [bytes, numbers] = [first.allocate(Uint8Array, 3), first.allocate(Float64Array, 2)];
  assert.equal([numbers.buffer === bytes.buffer, numbers.byteOffset], [true, 8]);
  assert.is.not(first.allocate(Uint8Array, limits.decodingBufferBytes).buffer, bytes.buffer);
  first.release();
  assert.is(borrowBuffer().allocate(Uint8Array, 3).buffer, bytes.buffer);
  assert.is.not(borrowBuffer().allocate(Uint8Array, 3).buffer, bytes.buffer);
});

test.run();
