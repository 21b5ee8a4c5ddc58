// Data augmentation: shifts and mirrors images at random before a network reads them.
import { mix } from '../math';

/**
 * Shifts each image by up to `shift` pixels horizontally and vertically, and mirrors half of the images if `flip` is 1.
 * Uncovered pixels become 0. The result depends only on the seed and the image's index, which starts at `first`.
 * work: scratch for one image.
 */
@binding
export function net_move(
  count: i32, seed: i32, first: i32, shift: i32, flip: i32, width: i32, height: i32, channels: i32, rowBytes: i32, x: usize,
  work: usize,
): void {
  const pixel = <usize>channels << 2, lineBytes = <usize>width * pixel, shiftRange = <u32>(2 * shift + 1);
  for (; count > 0; count--, first++, x += rowBytes) {
    const random = mix(<u32>seed, <u32>first);
    const right = <i32>(random % shiftRange) - shift, down = <i32>((random >> 11) % shiftRange) - shift;
    const mirrored = flip & <i32>(random >> 31);
    memory.copy(work, x, <usize>height * lineBytes);
    let to = x;
    for (let y = -down; y < height - down; y++) {
      for (let i = -right; i < width - right; i++, to += pixel) {
        const isInside = y >= 0 && y < height && i >= 0 && i < width;
        const from = work + <usize>y * lineBytes + <usize>(mirrored ? width - 1 - i : i) * pixel;
        for (let c: usize = 0; c < pixel; c += 4) store<f32>(to + c, isInside ? load<f32>(from + c) : 0);
      }
    }
  }
}
