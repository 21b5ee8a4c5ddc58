// WebP, BMP, GIF and TIFF files as pixels. Pillow 12.3 wrote the files of test/testdata/images, except tiles and
// planes, which it does not write. Pixel (x, y) is (28 x, 36 y, 15 (x + y)); a grey pixel is 15 (x + y).
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { decodeImage } from '../../src/data/images/decode.ts';
import { readImageShape } from '../../src/data/images/header.ts';
import { createTestPrng } from '../helpers/lab.ts';

const folder = 'test/testdata/images';
const [width, height] = [9, 7];
const positions = Array.from({ length: width * height }, (_, i) => [
  i % width,
  Math.floor(i / width),
]);
const grey = (x: number, y: number) => [15 * (x + y), 15 * (x + y), 15 * (x + y)];
const colour = (x: number, y: number) => [28 * x, 36 * y, 15 * (x + y)];

const readShape = (bytes: Buffer) =>
  readImageShape((at, length) => bytes.subarray(at, at + length));

const files = [
  ['lossless.webp', colour, 3],
  ['colours.bmp', colour, 3],
  ['palette.bmp', colour, 3],
  ['grey.bmp', grey, 1],
  ['interlaced.gif', colour, 3],
  ['grey.gif', grey, 1],
  ['differences.tif', colour, 3],
  ['runs.tif', colour, 3],
  ['planes.tif', colour, 3],
  ['grey.tif', grey, 1],
] as const;

for (const [name, pixel, channels] of files) {
  test(`images: decodes ${name}`, async () => {
    const bytes = readFileSync(join(folder, name));
    assert.equal(readShape(bytes), { width, height, channels });
    const found = await decodeImage(bytes, false);
    assert.ok(typeof found !== 'string', `${name} is read`);
    assert.equal(
      [...found.data],
      positions.flatMap(([x = 0, y = 0]) => [...pixel(x, y), 255]),
    );
  });
}

test('images: 16-bit TIFF keeps its depth on request', async () => {
  const bytes = readFileSync(join(folder, 'deep.tif'));
  assert.equal(readShape(bytes), { width, height, channels: 1, depth: 16 });
  const found = await decodeImage(bytes, true);
  assert.ok(typeof found !== 'string' && found.data instanceof Uint16Array, 'two bytes a channel');
  const values = found.data.filter((_, i) => i % 4 === 0);
  assert.equal(
    [...values],
    Array.from({ length: width * height }, (_, i) => 16 * i),
  );
});

test('images: decoding a corrupt file never throws or returns a wrong size', async () => {
  const prng = createTestPrng(6);
  for (const [name] of files) {
    const whole = readFileSync(join(folder, name));
    for (let turn = 0; turn < 60; turn++) {
      const bytes = Buffer.from(
        whole.subarray(0, turn % 3 ? whole.length : prng.below(whole.length)),
      );
      for (let i = 0; i < turn % 3; i++) bytes[prng.below(bytes.length)] = prng.below(256);
      const shape = readShape(bytes);
      if (shape === undefined || shape.width * shape.height > 1e6) continue;
      const found = await decodeImage(bytes, false);
      if (typeof found === 'string') continue;
      assert.equal([found.width, found.height], [shape.width, shape.height], `${name}, ${turn}`);
      assert.is(found.data.length, 4 * shape.width * shape.height);
    }
  }
});

test.run();
