// Convolutions of 3 × 3 with stride 1 and "same" padding, by Winograd's algorithm F(4 × 4, 3 × 3) (Lavin and Gray 2016).
// A tile of 4 × 4 output pixels takes 36 multiplications per channel and filter instead of 144:
//
//   z = Aᵀ M A        M = Σ_channels V ⊙ U        V = Bᵀ x B: 6 × 6 input pixels        U = G W Gᵀ
//
// Each of the 36 points has a plane in V (tiles × channels), U (channels × filters) and M (tiles × filters), so the sum
// is 36 matrix products. Images are transformed one band, a row of tiles, at a time; a block of bands is multiplied at
// once. Channels and filters are multiples of 8.
//
//   work:   U │ V │ M │ 6 padded rows of a band
import { multiplyStrided } from '../linalg/gemm-strided';
import { copyOrAdd } from './windows';
import { transformFilter, transformFilterBack, transformInput, transformOutput, transformOutputBack } from './winograd-transforms';

/** Tiles of a block, unless one band has more. V and M then stay in the L2 cache. */
const BLOCK_TILES: i32 = 32;

// @ts-ignore: decorator
@binding
@inline
function countTiles(pixels: i32): i32 {
  return (pixels + 3) >> 2;
}

/** Bytes of a plane. The extra cache line keeps the planes out of each other's cache sets. */
// @ts-ignore: decorator
@binding
@inline
function planeBytes(rows: i32, columns: i32): usize {
  return (<usize>((rows + 3) & ~3) * <usize>columns << 2) + 64;
}

@binding
function winogradBytes(width: i32, channels: i32, units: i32): usize {
  const tiles = max(BLOCK_TILES, countTiles(width));
  const planes = planeBytes(channels, units) + planeBytes(tiles, channels) + planeBytes(tiles, units);
  return 36 * planes + <usize>(6 * (4 * countTiles(width) + 2) * 4 * max(channels, units));
}

// @ts-ignore: decorator
@inline
function clear(at: usize, end: usize): void {
  for (; at < end; at += 16) v128.store(at, f32x4.splat(0));
}

/**
 * Transforms the bands [first, last) of the images x into planes. It takes `bytes` of each pixel's `pixelBytes`.
 * `border` is 1 for inputs, whose tiles overlap, and 0 for the gradients of outputs.
 */
function readBands(
  border: i32, first: i32, last: i32, width: i32, height: i32, pixelBytes: usize, bytes: usize, x: usize,
  plane: usize, to: usize, rows: usize,
): void {
  const tiles = countTiles(width), bands = countTiles(height);
  const line = <usize>width * pixelBytes, row = <usize>(4 * tiles + 2) * bytes;
  const inner = rows + <usize>border * bytes, innerBytes = <usize>width * bytes;
  clear(rows, rows + 6 * row);
  for (let band = first; band < last; band++) {
    const image = x + <usize>(band / bands * height) * line, top = band % bands * 4 - border, bottom = top + 4 + 2 * border;
    const isContiguous = top >= 0 && bottom <= height && bytes == pixelBytes;
    for (let y = top, at = inner; !isContiguous && y < bottom; y++, at += row) {
      let pixel = image + <usize>y * line;
      if (y < 0 || y >= height) clear(at, at + innerBytes);
      else if (bytes == pixelBytes) copyOrAdd(0, line, pixel, at);
      else for (let i: usize = 0; i < innerBytes; i += bytes, pixel += pixelBytes) copyOrAdd(0, bytes, pixel, at + i);
    }
    const source = isContiguous ? image + <usize>top * line : inner, step = isContiguous ? line : row;
    if (border) transformInput(innerBytes, source, step, inner, row);
    else transformOutputBack(innerBytes, source, step, inner, row);
    for (let tile = 0; tile < tiles; tile++, to += bytes) {
      for (let i: usize = 0, from = rows + <usize>(4 * tile) * bytes; i < 6; i++, from += row) {
        if (border) transformInput(bytes, from, bytes, to + 6 * i * plane, plane);
        else transformOutputBack(bytes, from, bytes, to + 6 * i * plane, plane);
      }
    }
  }
}

/** Transforms planes into the bands [first, last) of the images z, whose pixels have `bytes`; or adds to them. */
function writeBands(
  add: i32, first: i32, last: i32, width: i32, height: i32, bytes: usize, z: usize, plane: usize, from: usize, rows: usize,
): void {
  const tiles = countTiles(width), bands = countTiles(height), line = <usize>width * bytes, row = <usize>(4 * tiles + 2) * bytes;
  for (let band = first; band < last; band++) {
    for (let tile = 0; tile < tiles; tile++, from += bytes) {
      for (let i: usize = 0, at = rows + <usize>(4 * tile) * bytes; i < 6; i++, at += row) {
        transformOutput(bytes, from + 6 * i * plane, plane, at, bytes);
      }
    }
    const top = band % bands * 4, lines = <usize>min(4, height - top), to = z + <usize>(band / bands * height + top) * line;
    if (!add && lines == 4) {
      transformOutput(line, rows, row, to, line);
      continue;
    }
    transformOutput(line, rows, row, rows, row);
    for (let y: usize = 0; y < lines; y++) copyOrAdd(add, line, rows + y * row, to + y * line);
  }
}

/** U ← G W Gᵀ. With `back`, each filter is first rotated by 180°, and channels and filters change places. */
function transformWeights(back: i32, channels: i32, units: i32, W: usize, plane: usize, U: usize): void {
  const bytes = <usize>(channels * units) << 2;
  for (let tap: usize = 0; tap < 9; tap++) {
    let to = U + (tap / 3 * 6 + tap % 3) * plane;
    if (!back) {
      copyOrAdd(0, bytes, W + tap * bytes, to);
      continue;
    }
    for (let c = 0, from = W + (8 - tap) * bytes; c < channels; c++, from += 4) {
      for (let at = from; at < from + bytes; at += <usize>channels << 2, to += 4) store<f32>(to, load<f32>(at));
    }
  }
  for (let j: usize = 0; j < 3; j++) transformFilter(bytes, U + j * plane, 6 * plane);
  for (let i: usize = 0; i < 6; i++) transformFilter(bytes, U + 6 * i * plane, plane);
}

/**
 * z ← the convolution of `count` images x with the weights W, or z plus that with `add`. x has `channels` values per pixel,
 * and z has `units`. With `back`, x is the gradient of the layer's output, and z gets that of its input.
 */
export function net_winograd(
  back: i32, add: i32, count: i32, width: i32, height: i32, channels: i32, units: i32, x: usize, W: usize, z: usize,
  work: usize,
): void {
  const tiles = countTiles(width), bands = count * countTiles(height), block = max(1, BLOCK_TILES / tiles);
  const uPlane = planeBytes(channels, units), vPlane = planeBytes(block * tiles, channels), mPlane = planeBytes(block * tiles, units);
  const V = work + 36 * uPlane, M = V + 36 * vPlane, rows = M + 36 * mPlane;
  const xBytes = <usize>channels << 2, zBytes = <usize>units << 2;
  transformWeights(back, channels, units, W, uPlane, work);
  for (let first = 0; first < bands; first += block) {
    const last = min(bands, first + block);
    readBands(1, first, last, width, height, xBytes, xBytes, x, vPlane, V, rows);
    for (let p: usize = 0; p < 36; p++) {
      multiplyStrided<f32>(0, (last - first) * tiles, zBytes, channels, xBytes, 4, V + p * vPlane, zBytes, work + p * uPlane, zBytes, M + p * mPlane);
    }
    writeBands(add, first, last, width, height, zBytes, z, mPlane, M, rows);
  }
}

/**
 * G ← the gradients of the weights of `taken` channels, a multiple of 4, summed over `count` images; or G plus these with
 * `add`. x points to the first of these channels. G has `taken` rows for each of the 9 pixels of the window.
 */
export function net_winograd_gradient(
  add: i32, count: i32, width: i32, height: i32, channels: i32, taken: i32, units: i32, x: usize, D: usize, G: usize,
  work: usize,
): void {
  const tiles = countTiles(width), bands = count * countTiles(height), block = max(1, BLOCK_TILES / tiles);
  const uPlane = planeBytes(taken, units), vPlane = planeBytes(block * tiles, taken), mPlane = planeBytes(block * tiles, units);
  const V = work + 36 * uPlane, M = V + 36 * vPlane, rows = M + 36 * mPlane;
  const xBytes = <usize>taken << 2, zBytes = <usize>units << 2, bytes = <usize>taken * zBytes;
  for (let first = 0; first < bands; first += block) {
    const last = min(bands, first + block);
    readBands(1, first, last, width, height, <usize>channels << 2, xBytes, x, vPlane, V, rows);
    readBands(0, first, last, width, height, zBytes, zBytes, D, mPlane, M, rows);
    for (let p: usize = 0; p < 36; p++) {
      const depth = (last - first) * tiles;
      multiplyStrided<f32>(i32(first > 0), taken, zBytes, depth, 4, xBytes, V + p * vPlane, zBytes, M + p * mPlane, zBytes, work + p * uPlane);
    }
  }
  for (let i: usize = 0; i < 6; i++) transformFilterBack(bytes, work + 6 * i * uPlane, uPlane);
  for (let j: usize = 0; j < 3; j++) transformFilterBack(bytes, work + j * uPlane, 6 * uPlane);
  for (let tap: usize = 0; tap < 9; tap++) copyOrAdd(add, bytes, work + (tap / 3 * 6 + tap % 3) * uPlane, G + tap * bytes);
}
