// Layers that read images through a window: convolutions, by the matrix product of gemm.ts, and pooling.
//
//   z[q] = Σ_t W[t] x[q + t]        q: an output pixel, and its window's start; t: a pixel and channel of the window
//
// Images are stored row by row, channels last. A convolution copies a few images at a time into scratch memory, with a
// zero border and no padding between pixels. In this copy, each of a window's `down` rows is contiguous, with
// across · channels values. The matrix product reads them directly, so no im2col matrix is written.
import { addColumn, addRows, closeStrip, DEPTH, gemm, gemm_pack, HEAD, multiplyStrips, ROWS, STRIP, TILE } from '../linalg/gemm';
import { INDEXED, multiplyRows } from '../linalg/tile';

/** The kernels' argument `window`. */
@binding
@unmanaged
class WindowShape {
  /** The input image: values per pixel, pixel stride and sample stride in bytes, width and height. */
  channels: usize;
  pixelBytes: usize;
  sampleBytes: usize;
  width: usize;
  height: usize;
  /** The window: its size, its stride, and the padding at the image's left and top edge. */
  across: usize;
  down: usize;
  stride: usize;
  left: usize;
  top: usize;
  /** Size of the output image, and number of samples that are copied at once. */
  outWidth: usize;
  outHeight: usize;
  imagesPerCopy: usize;
  /** Offsets into `work`: the windows' offsets, the products per window, the panels and the image copies. */
  offsets: usize;
  products: usize;
  panels: usize;
  images: usize;
}

@binding const OFFSETS_BYTES: usize = 4 * <usize>(DEPTH + 4);

/** Bytes of the products of windows with so many weights. */
@binding
function windowProductsBytes(weights: i32): usize {
  return <usize>(ROWS * 4 * ((weights + 7) & ~7));
}

/** Bytes of a row of a copied image. */
// @ts-ignore: decorator
@inline
function copyRowBytes(shape: WindowShape): usize {
  return ((shape.outWidth - 1) * shape.stride + shape.across) * shape.channels << 2;
}

// @ts-ignore: decorator
@inline
function copyRowCount(shape: WindowShape): usize {
  return (shape.outHeight - 1) * shape.stride + shape.down;
}

// @ts-ignore: decorator
@inline
function outputPixels(shape: WindowShape): i32 {
  return <i32>(shape.outWidth * shape.outHeight);
}

/** to ← from, or to ← to + from if `add` is set. */
// @ts-ignore: decorator
@inline
export function copyOrAdd(add: i32, bytes: usize, from: usize, to: usize): void {
  let at: usize = 0;
  for (const end = bytes & ~15; at < end; at += 16) {
    const value = v128.load(from + at);
    v128.store(to + at, add ? f32x4.add(v128.load(to + at), value) : value);
  }
  for (; at < bytes; at += 4) {
    const value = load<f32>(from + at);
    store<f32>(to + at, add ? load<f32>(to + at) + value : value);
  }
}

/**
 * Copies `count` samples of x to `images`, with a zero border. With `back`, adds the images to x instead. Pixels beyond
 * the last window are skipped.
 */
function copyImages(shape: WindowShape, count: i32, back: i32, x: usize, images: usize): void {
  const channels = shape.channels << 2, pixel = shape.pixelBytes, width = shape.width;
  const left = shape.left, top = shape.top, row = copyRowBytes(shape), rows = copyRowCount(shape);
  const columns = min(width, row / channels - left), last = min(shape.height, rows - top);
  if (!back) memory.fill(images, 0, <usize>count * rows * row);
  for (; count > 0; count--, x += shape.sampleBytes, images += rows * row) {
    let outer = x, inner = images + top * row + left * channels;
    for (let y: usize = 0; y < last; y++, outer += width * pixel, inner += row) {
      if (pixel == channels) {
        if (back) copyOrAdd(1, columns * channels, inner, outer);
        else copyOrAdd(0, columns * channels, outer, inner);
        continue;
      }
      for (let i: usize = 0; i < columns; i++) {
        if (back) copyOrAdd(1, channels, inner + i * channels, outer + i * pixel);
        else copyOrAdd(0, channels, outer + i * pixel, inner + i * channels);
      }
    }
  }
}

/**
 * Writes the byte offsets of the windows of `count` output pixels, from pixel `first` on. The last offset is repeated
 * three times, to fill the last strip.
 */
function findWindows(shape: WindowShape, first: i32, count: i32, to: usize): void {
  const width = <i32>shape.outWidth, height = <i32>shape.outHeight;
  const row = copyRowBytes(shape), step = shape.stride * shape.channels << 2;
  const lineBytes = shape.stride * row, imageBytes = copyRowCount(shape) * row;
  let x = first % width, y = first / width % height, image = <usize>(first / width / height) * imageBytes;
  while (count > 0) {
    const pixels = min(count, width - x);
    let at = image + <usize>y * lineBytes + <usize>x * step;
    for (const end = to + (<usize>pixels << 2); to < end; to += 4, at += step) store<u32>(to, <u32>at);
    count -= pixels;
    x = 0;
    if (++y < height) continue;
    y = 0;
    image += imageBytes;
  }
  for (let i: usize = 0; i < 12; i += 4) store<u32>(to + i, load<u32>(to - 4));
}

/** With more filters than this, packing the windows costs less than it saves by skipping zeros. */
const MAX_UNPACKED_FILTERS: i32 = 32;

/**
 * Computes `rows` output pixels without packing their windows, for a multiple of 4 filters. `taps`: the offset in a window
 * of each of the at most DEPTH weights. The products are added in the same order as by gemm.
 */
function convolveUnpacked(
  rows: i32, offsets: usize, images: usize, weightCount: i32, taps: usize, units: i32, panels: usize, zBytes: usize, z: usize,
): void {
  const end = taps + (<usize>weightCount << 2), panelBytes = <usize>weightCount << 5;
  for (; rows > 0; rows -= 4, offsets += 16, z += zBytes << 2) {
    const a = images + <usize>load<u32>(offsets), b = images + <usize>load<u32>(offsets, 4);
    const c = images + <usize>load<u32>(offsets, 8), d = images + <usize>load<u32>(offsets, 12);
    multiplyRows<f32, f32>(INDEXED, 0, rows, <usize>units << 2, a, b, c, d, taps, 4, end, panels, 32, panelBytes, zBytes, z);
  }
}

/** z ← the weighted sums over the windows of x. `panels` has the weights. */
export function net_conv(
  window: usize, count: i32, x: usize, units: i32, panels: usize, rowBytes: i32, z: usize, work: usize,
): void {
  const shape = changetype<WindowShape>(window);
  const images = work + shape.images, offsets = work + shape.offsets, pixels = outputPixels(shape);
  const run = <i32>(shape.across * shape.channels), weightCount = run * <i32>shape.down, rowStride = copyRowBytes(shape);
  const imagesPerCopy = <i32>shape.imagesPerCopy;
  const isNarrow = units <= MAX_UNPACKED_FILTERS && units % 4 == 0 && weightCount <= DEPTH;
  for (let i = 0; isNarrow && i < weightCount; i++) {
    store<usize>(work + (<usize>i << 2), <usize>(i / run) * rowStride + (<usize>(i % run) << 2));
  }
  for (; count > 0; count -= imagesPerCopy, x += <usize>imagesPerCopy * shape.sampleBytes) {
    const samples = min(count, imagesPerCopy), last = samples * pixels;
    copyImages(shape, samples, 0, x, images);
    for (let first = 0; first < last; first += ROWS) {
      const rows = min(ROWS, last - first);
      findWindows(shape, first, rows, offsets);
      if (isNarrow) {
        convolveUnpacked(rows, offsets, images, weightCount, work, units, panels, rowBytes, z + <usize>first * <usize>rowBytes);
        continue;
      }
      for (let k = 0; k < weightCount; k += DEPTH) {
        const depth = min(DEPTH, weightCount - k);
        let strip = work + TILE;
        for (let cursor = offsets, end = offsets + (<usize>rows << 2); cursor < end; cursor += 16, strip += STRIP) {
          const a = images + <usize>load<u32>(cursor), b = images + <usize>load<u32>(cursor, 4);
          const c = images + <usize>load<u32>(cursor, 8), d = images + <usize>load<u32>(cursor, 12);
          let at = strip + HEAD;
          for (let i = k, rest = depth; rest > 0;) {
            const column = i % run, size = min(rest, run - column);
            const off = <usize>(i / run) * rowStride + (<usize>column << 2);
            at = addRows(size, a + off, b + off, c + off, d + off, <usize>(i - k) << 5, at);
            i += size;
            rest -= size;
          }
          closeStrip(strip, at);
        }
        multiplyStrips(rows, units, weightCount, k, i32(k > 0), panels, rowBytes, z + <usize>first * <usize>rowBytes, work);
      }
    }
    z += <usize>last * <usize>rowBytes;
  }
}

/** Adds the gradient with respect to x to G. D: the gradient with respect to z. panels: Wᵀ, packed. */
export function net_conv_back(
  window: usize, count: i32, units: i32, rowBytes: i32, D: usize, panels: usize, G: usize, work: usize,
): void {
  const shape = changetype<WindowShape>(window);
  const images = work + shape.images, offsets = work + shape.offsets, products = work + shape.products;
  const run = shape.across * shape.channels << 2, down = shape.down, rowStride = copyRowBytes(shape);
  // The number of columns is rounded up to whole panels. The columns after the last weight are 0.
  const columns = (<i32>(run * down >> 2) + 7) & ~7, width = <usize>columns << 2, pixels = outputPixels(shape);
  const imagesPerCopy = <i32>shape.imagesPerCopy;
  for (; count > 0; count -= imagesPerCopy, G += <usize>imagesPerCopy * shape.sampleBytes) {
    const samples = min(count, imagesPerCopy), last = samples * pixels;
    memory.fill(images, 0, <usize>samples * copyRowCount(shape) * rowStride);
    for (let first = 0; first < last; first += ROWS) {
      const rows = min(ROWS, last - first);
      gemm(0, 0, rows, columns, units, rowBytes, D, panels, <i32>width, products, work);
      findWindows(shape, first, rows, offsets);
      for (let i: usize = 0; i < <usize>rows; i++) {
        let from = products + i * width, to = images + <usize>load<u32>(offsets + (i << 2));
        for (let y: usize = 0; y < down; y++, from += run, to += rowStride) copyOrAdd(1, run, from, to);
      }
      D += <usize>rows * <usize>rowBytes;
    }
    copyImages(shape, samples, 1, G, images);
  }
}

/** Packs a gemm strip: for each of `depth` windows, the input values under the weights [first, first + count). */
function packWeights(
  run: i32, rowStride: usize, first: i32, count: i32, depth: i32, offsets: usize, images: usize, strip: usize,
): void {
  const b = first + min(1, count - 1), c = first + min(2, count - 1), d = first + min(3, count - 1);
  const offA = images + <usize>(first / run) * rowStride + (<usize>(first % run) << 2);
  const offB = images + <usize>(b / run) * rowStride + (<usize>(b % run) << 2);
  const offC = images + <usize>(c / run) * rowStride + (<usize>(c % run) << 2);
  const offD = images + <usize>(d / run) * rowStride + (<usize>(d % run) << 2);
  let at = strip + HEAD;
  const end = <usize>depth << 5;
  if (offD == offA + 12) {
    for (let offset: usize = 0; offset < end; offset += 32, offsets += 4) {
      at = addColumn(at, offset, v128.load(offA + <usize>load<u32>(offsets)));
    }
  } else {
    for (let offset: usize = 0; offset < end; offset += 32, offsets += 4) {
      const from = <usize>load<u32>(offsets);
      let column = v128.load32_zero(offA + from);
      column = v128.load_lane<f32>(offB + from, column, 1);
      column = v128.load_lane<f32>(offC + from, column, 2);
      at = addColumn(at, offset, v128.load_lane<f32>(offD + from, column, 3));
    }
  }
  closeStrip(strip, at);
}

/**
 * G ← the gradients of the weights [first, last), one row each, summed over all windows of `count` samples. With `add`,
 * they are added to G.
 */
export function net_conv_gradient(
  window: usize, add: i32, count: i32, first: i32, last: i32, x: usize, units: i32, rowBytes: i32, D: usize, G: usize,
  work: usize,
): void {
  const shape = changetype<WindowShape>(window);
  const images = work + shape.images, offsets = work + shape.offsets, panels = work + shape.panels;
  const run = <i32>(shape.across * shape.channels), rowStride = copyRowBytes(shape), pixels = outputPixels(shape);
  const imagesPerCopy = <i32>shape.imagesPerCopy;
  for (; count > 0; count -= imagesPerCopy, x += <usize>imagesPerCopy * shape.sampleBytes) {
    const samples = min(count, imagesPerCopy), pixelCount = samples * pixels;
    copyImages(shape, samples, 0, x, images);
    for (let pixel = 0; pixel < pixelCount; pixel += DEPTH) {
      const depth = min(DEPTH, pixelCount - pixel);
      findWindows(shape, pixel, depth, offsets);
      gemm_pack(0, depth, units, rowBytes, D, panels);
      D += <usize>depth * <usize>rowBytes;
      for (let top = first; top < last; top += ROWS) {
        const rows = min(ROWS, last - top);
        let strip = work + TILE;
        for (let i = 0; i < rows; i += 4, strip += STRIP) {
          packWeights(run, rowStride, top + i, min(4, rows - i), depth, offsets, images, strip);
        }
        multiplyStrips(rows, units, depth, 0, add, panels, rowBytes, G + <usize>(top - first) * <usize>rowBytes, work);
      }
      add = 1;
    }
  }
}

// @ts-ignore: decorator
@inline
function isTwoByTwo(shape: WindowShape): bool {
  return shape.across == 2 && shape.down == 2;
}

/** Max pooling with a window of 2 × 2, the usual one, for a line of `count` output pixels. */
function maxPoolLine(count: usize, step: usize, pixel: usize, row: usize, rowBytes: usize, x: usize, z: usize): void {
  for (; count > 0; count--, x += step) {
    for (let at = x, end = x + rowBytes; at < end; at += 16, z += 16) {
      const upper = f32x4.pmax(v128.load(at), v128.load(at + pixel));
      v128.store(z, f32x4.pmax(upper, f32x4.pmax(v128.load(at + row), v128.load(at + row + pixel))));
    }
  }
}

/** Stores or adds `gradient` at `to` in the lanes of `isMax`. Returns the other lanes. */
// @ts-ignore: decorator
@inline
function routeGradient(add: i32, gradient: v128, isMax: v128, to: usize): v128 {
  const routed = v128.and(gradient, isMax);
  v128.store(to, add ? f32x4.add(v128.load(to), routed) : routed);
  return v128.andnot(gradient, isMax);
}

/** The backward pass of maxPoolLine. */
function maxPoolLineBack(
  count: usize, step: usize, pixel: usize, row: usize, rowBytes: usize, x: usize, D: usize, G: usize,
): void {
  const toGradient = G - x;
  for (; count > 0; count--, x += step) {
    for (let at = x, end = x + rowBytes; at < end; at += 16, D += 16) {
      const a = v128.load(at), b = v128.load(at + pixel), c = v128.load(at + row), d = v128.load(at + row + pixel);
      const maximum = f32x4.pmax(f32x4.pmax(a, b), f32x4.pmax(c, d)), to = at + toGradient;
      let rest = routeGradient(1, v128.load(D), f32x4.eq(a, maximum), to);
      rest = routeGradient(1, rest, f32x4.eq(b, maximum), to + pixel);
      rest = routeGradient(1, rest, f32x4.eq(c, maximum), to + row);
      routeGradient(1, rest, f32x4.eq(d, maximum), to + row + pixel);
    }
  }
}

/** z ← the mean or the maximum of each channel in the window of each output pixel. Windows lie within the image. */
export function net_pool(mean: i32, window: usize, count: i32, x: usize, rowBytes: i32, z: usize): void {
  const shape = changetype<WindowShape>(window);
  const pixel = shape.pixelBytes, row = shape.width * pixel, stride = shape.stride;
  const across = shape.across * pixel, down = shape.down * row;
  const share = f32x4.splat(<f32>1 / <f32>(shape.across * shape.down));
  for (; count > 0; count--, x += shape.sampleBytes) {
    for (let y: usize = 0; y < shape.outHeight; y++) {
      let from = x + y * stride * row;
      if (!mean && isTwoByTwo(shape)) {
        maxPoolLine(shape.outWidth, stride * pixel, pixel, row, rowBytes, from, z);
        z += shape.outWidth * <usize>rowBytes;
        continue;
      }
      for (let i = shape.outWidth; i > 0; i--, from += stride * pixel, z += rowBytes) {
        for (let at: usize = 0; at < <usize>rowBytes; at += 16) {
          poolVector(mean, from + at, across, pixel, down, row, share, z + at);
        }
      }
    }
  }
}

// @ts-ignore: decorator
@inline
function poolVector(
  mean: i32, from: usize, across: usize, pixel: usize, down: usize, row: usize, share: v128, z: usize,
): void {
  let value = mean ? f32x4.splat(0) : v128.load(from);
  for (let line = from; line < from + down; line += row) {
    for (let at = line; at < line + across; at += pixel) {
      const input = v128.load(at);
      value = mean ? f32x4.add(value, input) : f32x4.pmax(value, input);
    }
  }
  v128.store(z, mean ? f32x4.mul(value, share) : value);
}

/**
 * Adds the gradient with respect to x to G. D: the gradient with respect to z. In max pooling it goes to the first
 * pixel that has the maximum.
 */
export function net_pool_back(
  mean: i32, window: usize, count: i32, x: usize, rowBytes: i32, D: usize, G: usize,
): void {
  const shape = changetype<WindowShape>(window);
  const pixel = shape.pixelBytes, row = shape.width * pixel, stride = shape.stride;
  const across = shape.across * pixel, down = shape.down * row;
  const share = f32x4.splat(<f32>1 / <f32>(shape.across * shape.down));
  for (; count > 0; count--, x += shape.sampleBytes, G += shape.sampleBytes) {
    for (let y: usize = 0; y < shape.outHeight; y++) {
      let off = y * stride * row;
      if (!mean && isTwoByTwo(shape)) {
        maxPoolLineBack(shape.outWidth, stride * pixel, pixel, row, rowBytes, x + off, D, G + off);
        D += shape.outWidth * <usize>rowBytes;
        continue;
      }
      for (let i = shape.outWidth; i > 0; i--, off += stride * pixel, D += rowBytes) {
        for (let at: usize = 0; at < <usize>rowBytes; at += 16) {
          const from = x + off + at, to = G + off + at;
          let rest = v128.load(D + at), maximum = v128.load(from);
          if (mean) rest = f32x4.mul(rest, share);
          else {
            for (let line = from; line < from + down; line += row) {
              for (let p = line; p < line + across; p += pixel) maximum = f32x4.pmax(maximum, v128.load(p));
            }
          }
          for (let line: usize = 0; line < down; line += row) {
            for (let p = line; p < line + across; p += pixel) {
              let gradient = rest;
              if (!mean) {
                const isMax = f32x4.eq(v128.load(from + p), maximum);
                gradient = v128.and(rest, isMax);
                rest = v128.andnot(rest, isMax);
              }
              v128.store(to + p, f32x4.add(v128.load(to + p), gradient));
            }
          }
        }
      }
    }
  }
}

/**
 * net_pool_back for max pooling of 2 × 2 with stride 2, in place: replaces x by its gradient. A last odd row or column is
 * in no window, and gets zeros.
 */
export function net_unpool(count: i32, width: i32, height: i32, rowBytes: i32, D: usize, x: usize): void {
  const pixel = <usize>rowBytes, row = <usize>width * pixel;
  for (; count > 0; count--) {
    for (let y = 1; y < height; y += 2, x += row) {
      for (let i = 1; i < width; i += 2, x += pixel) {
        for (const end = x + pixel; x < end; x += 16, D += 16) {
          const a = v128.load(x), b = v128.load(x + pixel), c = v128.load(x + row), d = v128.load(x + row + pixel);
          const maximum = f32x4.pmax(f32x4.pmax(a, b), f32x4.pmax(c, d));
          let rest = routeGradient(0, v128.load(D), f32x4.eq(a, maximum), x);
          rest = routeGradient(0, rest, f32x4.eq(b, maximum), x + pixel);
          rest = routeGradient(0, rest, f32x4.eq(c, maximum), x + row);
          v128.store(x + row + pixel, rest);
        }
      }
      if (width % 2 == 0) continue;
      memory.fill(x, 0, pixel);
      memory.fill(x + row, 0, pixel);
      x += pixel;
    }
    if (height % 2 == 0) continue;
    memory.fill(x, 0, row);
    x += row;
  }
}
