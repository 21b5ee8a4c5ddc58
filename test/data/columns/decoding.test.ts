// The decoders of Parquet pages, and the reusable memory that they fill.
import { readFileSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { attempt } from '../../../src/base/attempt.ts';
import { limits } from '../../../src/base/limits.ts';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { PageDecoder } from '../../../src/data/convert/tables/parquet-decoder.ts';
import { startsWithRleRun } from '../../../src/data/convert/tables/parquet-values.ts';

const decoder = new PageDecoder();
const prng = createPrng(1);

/** One bit-packed run of at most 504 values. */
function packRun(values: readonly number[], width: number): Uint8Array {
  const groups = Math.ceil(values.length / 8);
  const bits = values.reduceRight((all, value) => (all << BigInt(width)) | BigInt(value), 0n);
  const bytes = upTo(groups * width).map((i) => Number((bits >> BigInt(8 * i)) & 255n));
  return Uint8Array.of(2 * groups + 1, ...bytes);
}

test('bit-packed runs of any width must be complete and within range', () => {
  for (let width = 1; width <= 32; width++) {
    for (const count of [1, 2, 7, 8, 9, 33, 64]) {
      const values = upTo(count).map((i) => ((i + 1) * 2_654_435_761) % 2 ** width);
      const [size, limit] = [1 + Math.ceil((count * width) / 8), Math.max(...values) + 1];
      const decode = (end: number, below: number) =>
        decoder.decodeHybrid(packRun(values, width).subarray(0, end), {
          width,
          count,
          limit: below,
        });
      assert.equal([...new Uint32Array(decode(size, limit))], values, `${count} of ${width} bits`);
      assert.throws(() => decode(size, limit - 1), /out of range/);
      assert.throws(() => decode(size - 1, limit), /cannot be decoded/);
    }
  }
});

test('a page is null-free only if a run of 1s covers all its definition levels', () => {
  const runs = [
    [20, 1],
    [18, 1, 2, 0],
    [20, 0],
    [21, 1],
  ];
  const found = runs.map((bytes) => startsWithRleRun(1, Uint8Array.from(bytes), 10));
  assert.equal(found, [true, false, false, false]);
});

test('nulls become NaN, also when the reusable memory is full', () => {
  const full = new PageDecoder();
  full.allocate(Uint8Array, limits.decodingBufferBytes - 32);
  for (const one of [decoder, full]) {
    const { count, positions } = one.locateValues(Uint8Array.of(4, 1, 3, 0b010), 6, 1);
    const values = one.gatherNumbers(Float64Array.of(7, 8, 9), positions!)!;
    assert.equal([count, ...values], [3, 7, 8, NaN, 9, NaN, NaN]);
  }
});

/** Random literals and matches of every form, as a Snappy block of over 16 KiB. */
function createSnappyBlock() {
  const [packed, page]: [number[], number[]] = [[], []];
  while (page.length < 20_000) {
    const kind = page.length === 0 ? 0 : prng.below(4);
    const length = kind === 1 ? 4 + prng.below(8) : 1 + prng.below(64);
    const distance = 1 + prng.below(Math.min(page.length || 1, prng.below(2) === 0 ? 20 : 2000));
    const drawByte = (): number => (kind === 0 ? prng.below(256) : (page.at(-distance) ?? 0));
    for (let i = 0; i < length; i++) page.push(drawByte());
    const tag = 4 * (length - 1) + kind;
    if (kind === 0)
      packed.push(...(length > 60 ? [244, length - 1, 0] : [tag]), ...page.slice(-length));
    else if (kind === 1) packed.push(32 * (distance >> 8) + tag - 12, distance);
    else packed.push(tag, distance, distance >> 8, ...(kind === 3 ? [0, 0] : []));
  }
  const size = [page.length | 128, (page.length >> 7) | 128, page.length >> 14];
  return { packed: Uint8Array.from([...size, ...packed]), page: Uint8Array.from(page) };
}

/** Frames that the zstd program made of random, constant, skewed and repetitive bytes, at levels 1, 3 and 17. */
function readZstdFrames() {
  const frames = readFileSync(new URL('../../test/testdata/parquet/frames.zst', import.meta.url));
  const skippable = [0x53, 0x2a, 0x4d, 0x18, 1, 0, 0, 0, 9];
  const page = decoder.unpack('ZSTD', frames, new Uint8Array(912_528));
  assert.is(crc32(page), 0x5cc306dd, 'the output of zstd -d');
  return { packed: Uint8Array.from([...skippable, ...frames]), page };
}

for (const codec of ['SNAPPY', 'ZSTD'] as const) {
  const { packed, page } = codec === 'SNAPPY' ? createSnappyBlock() : readZstdFrames();

  test(`${codec}: a page decompresses, and must have its declared size`, () => {
    const unpack = (bytes: Uint8Array, size: number) =>
      decoder.unpack(codec, bytes, new Uint8Array(size));
    assert.is(Buffer.compare(unpack(packed, page.length), page), 0);
    assert.throws(() => unpack(packed, page.length - 1), /cannot be decoded/);
    assert.throws(() => unpack(packed, page.length + 1), /cannot be decoded/);
    assert.throws(
      () => unpack(packed.subarray(0, -1), page.length),
      /cannot be decoded|unexpected end/,
    );
  });

  test(`${codec}: a corrupt page does not affect other arrays or later pages`, () => {
    const [before, output, after] = [64, page.length, 64].map((size) =>
      decoder.allocate(Uint8Array, size).fill(9),
    );
    for (let i = 0; i < 300; i++) {
      const damaged = packed.with(prng.below(packed.length), prng.below(256));
      attempt(() => decoder.unpack(codec, damaged, output!));
    }
    assert.equal(new Set([...before!, ...after!]), new Set([9]));
    assert.is(Buffer.compare(decoder.unpack(codec, packed, output!), page), 0);
  });
}

test('a decoder is reused after its release, and never by two readers at once', () => {
  const first = PageDecoder.borrow();
  const [bytes, numbers] = [first.allocate(Uint8Array, 3), first.allocate(Float64Array, 2)];
  assert.is(numbers.buffer, bytes.buffer);
  assert.is.not(first.allocate(Uint8Array, limits.decodingBufferBytes).buffer, bytes.buffer);
  first.release();
  assert.is(PageDecoder.borrow().allocate(Uint8Array, 3).buffer, bytes.buffer);
  assert.is.not(PageDecoder.borrow().allocate(Uint8Array, 3).buffer, bytes.buffer);
});

test.run();
