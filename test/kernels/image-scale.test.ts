// assembly/parse/images.ts against the formula at its top, in float64.
import { test } from 'uvu';
import { onEveryBuild, close, integers, createTestPrng } from '../helpers/lab.ts';

/** Weights of the `from` source pixels for pixel i of `to`; their sum is 1. */
function weights(from: number, to: number, i: number): number[] {
  const ratio = from / to;
  const reach = Math.max(1, ratio);
  const all = Array.from({ length: from }, (_, x) => {
    return Math.max(0, 1 - Math.abs(x + 0.5 - (i + 0.5) * ratio) / reach);
  });
  const sum = all.reduce((total, one) => total + one, 0);
  return all.map((one) => one / sum);
}

const sizes = [
  [1, 1, 1, 1],
  [5, 4, 5, 4],
  [7, 9, 3, 2],
  [3, 2, 7, 9],
  [1, 6, 4, 1],
  [40, 3, 6, 3],
  [33, 31, 10, 8],
] as const;

const depths = [
  { Pixels: Uint8Array, white: 255, names: 'image_add, image_bytes' },
  { Pixels: Uint16Array, white: 65535, names: 'image_add_wide, image_floats' },
] as const;

for (const { Pixels, white, names } of depths)
  onEveryBuild(`${names}: resize by averaging pixels over a white background`, (lab) => {
    const isWide = white > 255;
    const { image_bytes, image_floats } = lab.kernels;
    const add = isWide ? lab.kernels.image_add_wide : lab.kernels.image_add;
    for (const [width, height, toWidth, toHeight] of sizes) {
      for (const channels of [1, 3]) {
        lab.reset();
        const bytes = Pixels.from(
          integers(width * height * 4, white + 1, createTestPrng(width * height)),
        );
        bytes.forEach((_, i) => i % 12 === 3 && (bytes[i] = white));
        const pixels = lab.input(bytes);
        const line = lab.output(toWidth * 16);
        const sums = lab.output(new Float32Array(toWidth * toHeight * 4));
        const count = toWidth * toHeight * channels;
        const to = lab.output(isWide ? new Float32Array(count) : count);
        // In two pieces, as large images come.
        const first = height >> 1;
        const size = [toWidth, toHeight] as const;
        add(width, height, 0, first, ...size, pixels, line, sums);
        const rest = pixels + first * width * 4 * bytes.BYTES_PER_ELEMENT;
        add(width, height, first, height - first, ...size, rest, line, sums);
        if (isWide) image_floats(toWidth * toHeight, channels, white, sums, to);
        else image_bytes(toWidth * toHeight, channels, sums, to);
        const label = `${width} × ${height} to ${toWidth} × ${toHeight}, ${channels} channels`;
        lab.check(label);
        const got = isWide ? lab.f32(to, count) : lab.u8(to, count);
        for (let j = 0; j < toHeight; j++) {
          const down = weights(height, toHeight, j);
          for (let i = 0; i < toWidth; i++) {
            const across = weights(width, toWidth, i);
            const colours = [0, 1, 2].map((c) => {
              let sum = 0;
              for (let y = 0; y < height; y++) {
                for (let x = 0; x < width; x++) {
                  const at = (y * width + x) * 4;
                  const alpha = bytes[at + 3]! / white;
                  sum += down[y]! * across[x]! * (bytes[at + c]! * alpha + white * (1 - alpha));
                }
              }
              return sum;
            });
            const [red = 0, green = 0, blue = 0] = colours;
            const want = channels === 3 ? colours : [0.299 * red + 0.587 * green + 0.114 * blue];
            // Half a step of a byte, and the rounding of some hundred sums in f32.
            const [unit, bound] = isWide ? [white, 2 ** -16] : [1, 0.501];
            const at = (j * toWidth + i) * channels;
            want.forEach((value, c) =>
              close(got[at + c]!, value / unit, bound, `${label} at ${i}, ${j}`),
            );
          }
        }
      }
    }
  });

test.run();
