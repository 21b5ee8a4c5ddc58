// Resizes images with a triangle filter. Pixel i of an output line is the mean of the source pixels x, weighted by
//
//   max(0, 1 − |x + ½ − c| / s)        c = (i + ½) · from / to,  s = max(1, from / to)
//
// Lines are combined in the same way. This interpolates if an image is enlarged, and uses every source pixel if it is
// reduced. Sums are f32, four for each pixel: red, green, blue, and one that is not used.

/** The weight of source pixel x in pixel i of the result. */
@inline
function weight(x: i32, i: i32, ratio: f32, radius: f32): f32 {
  return max<f32>(0, 1 - abs((<f32>x + 0.5) - (<f32>i + 0.5) * ratio) / radius);
}

/** The first source pixel with a weight in pixel i; `lastSource` returns the last one. */
@inline
function firstSource(i: i32, ratio: f32, radius: f32): i32 {
  return max<i32>(0, <i32>ceil((<f32>i + 0.5) * ratio - radius - 0.5));
}
@inline
function lastSource(i: i32, size: i32, ratio: f32, radius: f32): i32 {
  return min<i32>(size - 1, <i32>floor((<f32>i + 0.5) * ratio + radius - 0.5));
}

/** Sum of the weights of all source pixels in pixel i. */
function sumWeights(i: i32, size: i32, ratio: f32, radius: f32): f32 {
  let sum: f32 = 0;
  for (let x = firstSource(i, ratio, radius), last = lastSource(i, size, ratio, radius); x <= last; x++) {
    sum += weight(x, i, ratio, radius);
  }
  return sum;
}

/** Composites an RGBA pixel with 16-bit channels onto a white background. */
@inline
function wideOnWhite(at: usize): v128 {
  const colours = f32x4.convert_i32x4_u(i32x4.extend_low_i16x8_u(v128.load64_zero(at)));
  const alpha = <i32>load<u16>(at, 6);
  if (alpha == 65535) return colours;
  const white = f32x4.splat(65535);
  return f32x4.add(white, f32x4.mul(f32x4.sub(colours, white), f32x4.splat(<f32>alpha / 65535)));
}

/** Like wideOnWhite, for 8-bit channels. */
@inline
function onWhite(at: usize): v128 {
  const bytes = v128.load32_zero(at);
  const colours = f32x4.convert_i32x4_u(i32x4.extend_low_i16x8_u(i16x8.extend_low_i8x16_u(bytes)));
  const alpha = <i32>load<u8>(at, 3);
  if (alpha == 255) return colours;
  const white = f32x4.splat(255);
  return f32x4.add(white, f32x4.mul(f32x4.sub(colours, white), f32x4.splat(<f32>alpha / 255)));
}

/** Adds lines of pixels, whose four channels are of type T. */
@inline
function addLines<T>(
  width: i32, height: i32, first: i32, rows: i32, toWidth: i32, toHeight: i32, pixels: usize, line: usize, sums: usize,
): void {
  const ratioX = <f32>width / <f32>toWidth, radiusX = max<f32>(1, ratioX);
  const ratioY = <f32>height / <f32>toHeight, radiusY = max<f32>(1, ratioY);
  for (let y = first; y < first + rows; y++, pixels += <usize>width * 4 * sizeof<T>()) {
    for (let i = 0; i < toWidth; i++) {
      let sum = f32x4.splat(0);
      let weights: f32 = 0;
      for (let x = firstSource(i, ratioX, radiusX), last = lastSource(i, width, ratioX, radiusX); x <= last; x++) {
        const weightX = weight(x, i, ratioX, radiusX);
        weights += weightX;
        const at = pixels + <usize>x * 4 * sizeof<T>();
        const colours = sizeof<T>() == 2 ? wideOnWhite(at) : onWhite(at);
        sum = f32x4.add(sum, f32x4.mul(f32x4.splat(weightX), colours));
      }
      v128.store(line + (<usize>i << 4), f32x4.div(sum, f32x4.splat(weights)));
    }
    // The output lines to which this line contributes.
    const from = max<i32>(0, <i32>floor((<f32>y + 0.5 - radiusY) / ratioY - 0.5));
    const to = min<i32>(toHeight - 1, <i32>ceil((<f32>y + 0.5 + radiusY) / ratioY - 0.5));
    for (let j = from; j <= to; j++) {
      const weightY = weight(y, j, ratioY, radiusY);
      if (weightY == 0) continue;
      const share = f32x4.splat(weightY / sumWeights(j, height, ratioY, radiusY));
      let at = sums + <usize>j * (<usize>toWidth << 4);
      for (let i: usize = 0; i < <usize>toWidth << 4; i += 16, at += 16) {
        v128.store(at, f32x4.add(v128.load(at), f32x4.mul(share, v128.load(line + i))));
      }
    }
  }
}

/**
 * Adds `rows` lines of a width × height RGBA image, from line `first` on, to the sums of a toWidth × toHeight image.
 * line: scratch of toWidth × 16 bytes.
 */
@binding
export function image_add(
  width: i32, height: i32, first: i32, rows: i32, toWidth: i32, toHeight: i32, pixels: usize, line: usize, sums: usize,
): void {
  addLines<u8>(width, height, first, rows, toWidth, toHeight, pixels, line, sums);
}

/** Like image_add, for pixels of eight bytes, two for each channel. */
@binding
export function image_add_wide(
  width: i32, height: i32, first: i32, rows: i32, toWidth: i32, toHeight: i32, pixels: usize, line: usize, sums: usize,
): void {
  addLines<u16>(width, height, first, rows, toWidth, toHeight, pixels, line, sums);
}

/** Converts the sums of n pixels to f32, divided by `white`. image_bytes describes the channels. */
export function image_floats(n: i32, channels: i32, white: f32, sums: usize, to: usize): void {
  for (const end = sums + (<usize>n << 4); sums < end; sums += 16, to += <usize>channels << 2) {
    const red = load<f32>(sums), green = load<f32>(sums, 4), blue = load<f32>(sums, 8);
    if (channels == 1) {
      store<f32>(to, (0.299 * red + 0.587 * green + 0.114 * blue) / white);
      continue;
    }
    store<f32>(to, red / white);
    store<f32>(to, green / white, 4);
    store<f32>(to, blue / white, 8);
  }
}

/** Converts the sums of n pixels to bytes: red, green and blue, or with one channel the brightness (ITU-R BT.601). */
export function image_bytes(n: i32, channels: i32, sums: usize, to: usize): void {
  for (const end = sums + (<usize>n << 4); sums < end; sums += 16, to += channels) {
    const red = load<f32>(sums), green = load<f32>(sums, 4), blue = load<f32>(sums, 8);
    if (channels == 1) {
      store<u8>(to, <u8>min<f32>(255, 0.299 * red + 0.587 * green + 0.114 * blue + 0.5));
      continue;
    }
    store<u8>(to, <u8>min<f32>(255, red + 0.5));
    store<u8>(to, <u8>min<f32>(255, green + 0.5), 1);
    store<u8>(to, <u8>min<f32>(255, blue + 0.5), 2);
  }
}
