// Image augmentation (assembly/nets/augmentation.ts):
// every shift and flip occurs, determined by seed and image index.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { onEveryBuild, type Lab } from '../helpers/lab.ts';

const [width, height, channels, count] = [5, 4, 2, 400];
const size = width * height * channels;
const rowBytes = 4 * size + 16;
const pixels = Array.from({ length: size }, (_, i) => i + 1);

/** The image of `pixels`, moved to the right and down, as text. */
function moved(right: number, down: number, isMirrored: boolean): string {
  return pixels
    .map((_, at) => {
      const [c, x] = [at % channels, (Math.floor(at / channels) % width) - right];
      const y = Math.floor(at / channels / width) - down;
      if (x < 0 || x >= width || y < 0 || y >= height) return 0;
      return pixels[(y * width + (isMirrored ? width - 1 - x : x)) * channels + c];
    })
    .join(' ');
}

function move(lab: Lab, shift: number, flip: number, first: number, images: number) {
  const rows = new Float32Array((images * rowBytes) / 4);
  for (let i = 0; i < images; i++) rows.set(pixels, (i * rowBytes) / 4);
  const [x, work] = [lab.output(rows), lab.output(4 * size)];
  const how = [shift, flip, width, height, channels, rowBytes] as const;
  lab.kernels.net_move(images, 7, first, ...how, x, work);
  lab.check(`shift ${shift}, flip ${flip}`);
  return Array.from({ length: images }, (_, i) => lab.f32(x + i * rowBytes, size).join(' '));
}

onEveryBuild('net_move produces every one-pixel shift and flip of an image', (lab) => {
  const offsets = [-1, 0, 1];
  for (const flip of [0, 1]) {
    const ways = offsets.flatMap((right) =>
      offsets.flatMap((down) =>
        [false, true].slice(0, flip + 1).map((isMirrored) => moved(right, down, isMirrored)),
      ),
    );
    const found = move(lab, 1, flip, 0, count);
    assert.equal([...new Set(found)].sort(), ways.sort());
    assert.equal(move(lab, 1, flip, 100, 20), found.slice(100, 120), 'numbers decide');
    lab.reset();
  }
});

test.run();
