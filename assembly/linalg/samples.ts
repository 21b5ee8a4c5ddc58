// Matrix products in which dense rows of a row index (pixels or floats) serve as op(A) of gemm.ts.
//
//   timesRows      C ← X B          X: count × d, as it is stored; the caller applies the scale of the data set
//   timesColumns   C ← C + Xᵀ B
//
// Strips are packed directly from the rows, and pixels are converted to floats on the way. gemm_pack writes the
// panels of B.
import { STORAGE_U8, loadValues4 } from '../data';
import { addColumn, addRows, closeStrip, DEPTH, HEAD, multiplyStrips, ROWS, STRIP, TILE } from './gemm';

/** Appends 4 columns to a strip, from 4 × 4 bytes in column-major order. */
// @ts-ignore: decorator
@inline
function addFour(at: usize, panelOffset: usize, bytes: v128): usize {
  const low = i16x8.extend_low_i8x16_u(bytes), high = i16x8.extend_high_i8x16_u(bytes);
  at = addColumn(at, panelOffset, f32x4.convert_i32x4_u(i32x4.extend_low_i16x8_u(low)));
  at = addColumn(at, panelOffset + 32, f32x4.convert_i32x4_u(i32x4.extend_high_i16x8_u(low)));
  at = addColumn(at, panelOffset + 64, f32x4.convert_i32x4_u(i32x4.extend_low_i16x8_u(high)));
  return addColumn(at, panelOffset + 96, f32x4.convert_i32x4_u(i32x4.extend_high_i16x8_u(high)));
}

/** addRows for pixels, 16 columns at a time. This may go beyond the last column, as rows are padded with zeros. */
function addPixels(depth: i32, a: usize, b: usize, c: usize, d: usize, at: usize): usize {
  for (let k: usize = 0; k < <usize>depth; k += 16) {
    const v = v128.load(a + k), w = v128.load(b + k), x = v128.load(c + k), y = v128.load(d + k);
    if (!v128.any_true(v128.or(v128.or(v, w), v128.or(x, y)))) continue;
    const vw = i8x16.shuffle(v, w, 0, 16, 1, 17, 2, 18, 3, 19, 4, 20, 5, 21, 6, 22, 7, 23);
    const xy = i8x16.shuffle(x, y, 0, 16, 1, 17, 2, 18, 3, 19, 4, 20, 5, 21, 6, 22, 7, 23);
    const vw2 = i8x16.shuffle(v, w, 8, 24, 9, 25, 10, 26, 11, 27, 12, 28, 13, 29, 14, 30, 15, 31);
    const xy2 = i8x16.shuffle(x, y, 8, 24, 9, 25, 10, 26, 11, 27, 12, 28, 13, 29, 14, 30, 15, 31);
    const panelOffset = k << 5;
    at = addFour(at, panelOffset, v128.shuffle<u16>(vw, xy, 0, 8, 1, 9, 2, 10, 3, 11));
    at = addFour(at, panelOffset + 128, v128.shuffle<u16>(vw, xy, 4, 12, 5, 13, 6, 14, 7, 15));
    at = addFour(at, panelOffset + 256, v128.shuffle<u16>(vw2, xy2, 0, 8, 1, 9, 2, 10, 3, 11));
    at = addFour(at, panelOffset + 384, v128.shuffle<u16>(vw2, xy2, 4, 12, 5, 13, 6, 14, 7, 15));
  }
  return at;
}

/** C ← X B. panels: B (d × n), packed. */
export function timesRows(
  storage: i32, count: i32, directory: usize, d: i32, n: i32, panels: usize, cBytes: usize, C: usize, work: usize,
): void {
  const size: usize = storage == STORAGE_U8 ? 0 : 2;
  for (let first = 0; first < d; first += DEPTH) {
    const depth = min(DEPTH, d - first), offset = <usize>first << size;
    for (let top = 0; top < count; top += ROWS) {
      const rows = min(ROWS, count - top), last = directory + (<usize>(top + rows - 1) << 4);
      let strip = work + TILE;
      for (let entry = directory + (<usize>top << 4); entry <= last; entry += 64, strip += STRIP) {
        // The last row is repeated to fill the last strip; C has no rows for the copies.
        const a = load<usize>(entry) + offset, b = load<usize>(min(entry + 16, last)) + offset;
        const c = load<usize>(min(entry + 32, last)) + offset, e = load<usize>(min(entry + 48, last)) + offset;
        const at = strip + HEAD;
        closeStrip(strip, size ? addRows(depth, a, b, c, e, 0, at) : addPixels(depth, a, b, c, e, at));
      }
      multiplyStrips(rows, n, d, first, i32(first > 0), panels, cBytes, C + <usize>top * cBytes, work);
    }
  }
}

/** C ← C + Xᵀ B. panels: B (count × n), packed. */
export function timesColumns(
  storage: i32, count: i32, directory: usize, d: i32, n: i32, panels: usize, cBytes: usize, C: usize, work: usize,
): void {
  for (let first = 0; first < count; first += DEPTH) {
    const depth = min(DEPTH, count - first), entries = directory + (<usize>first << 4);
    for (let top = 0; top < d; top += ROWS) {
      const rows = min(ROWS, d - top);
      let strip = work + TILE;
      for (let j = top; j < top + rows; j += 4, strip += STRIP) {
        let at = strip + HEAD, entry = entries;
        for (let panelOffset: usize = 0; panelOffset < <usize>depth << 5; panelOffset += 32, entry += 16) {
          at = addColumn(at, panelOffset, loadValues4(storage, load<usize>(entry), <usize>j));
        }
        closeStrip(strip, at);
      }
      multiplyStrips(rows, n, count, first, 1, panels, cBytes, C + <usize>top * cBytes, work);
    }
  }
}
