// The product of dense f32 matrices. Each thread can compute some rows of C.
//
//   gemm_pack   panels ← op(B)                          op(B): k × n, 8 columns side by side in a panel
//   gemm        C ← op(A) op(B), or C + op(A) op(B)     op(A): m × k; op transposes or does nothing
//
//   const panels = arena.allocate(panelBytes(k, n)), work = arena.allocate(GEMM_WORK_BYTES);
//   kernels.gemm_pack(0, k, n, bBytes, B, panels);
//   kernels.gemm(0, 0, m, n, k, aBytes, A, panels, cBytes, C, work);
//
// Matrices are row-major; a row of A begins every `aBytes` bytes, and so on. To compute rows [i, …) of C, a thread
// passes A + i · aBytes, or A + 4 i if A is transposed, and its own `work`. To pack columns [j, …), where j is a
// multiple of 8, a thread passes panels + 4 k j. Each element of C is summed in the order of k, 512 products at a
// time, however the work is divided.
//
// A is packed in strips of 4 rows. A strip leaves out columns in which all 4 values are 0. So sparse rows, pixels and
// categories cost only their nonzero values. In a skipped column, 0 · ∞ counts as 0.
import { multiplyRows, PACKED } from './tile';

/** Rows of op(B) multiplied at once, chosen so that a strip stays in the L1 cache. */
@binding export const DEPTH: i32 = 512;
/** Rows of op(A) packed at once, chosen so that their strips fit into the L2 cache. */
@binding export const ROWS: i32 = 64;
/**
 * Bytes of a strip's header, which holds the total byte length of the columns. Each column has 4 values, then the
 * offset (u32) of the panel row that they are multiplied by.
 */
export const HEAD: usize = 16;
export const COLUMN: usize = 20;
export const STRIP: usize = HEAD + COLUMN * DEPTH;
/** Bytes of a tile of 4 × 8 elements. */
export const TILE: usize = 128;
/** Work memory of a thread: a tile, and the strips. */
@binding export const GEMM_WORK_BYTES: usize = TILE + STRIP * (ROWS / 4);

/** Bytes of the panels that hold op(B), a k × n matrix. */
@binding
@inline
export function panelBytes(k: i32, n: i32): usize {
  return 32 * <usize>k * <usize>((n + 7) >> 3);
}

/** Appends a column to a strip, unless all 4 values are 0. Returns the address for the next column. */
// @ts-ignore: decorator
@inline
export function addColumn(at: usize, panelOffset: usize, column: v128): usize {
  v128.store(at, column);
  store<u32>(at, <u32>panelOffset, 16);
  return at + select<usize>(COLUMN, 0, v128.any_true(column));
}

// @ts-ignore: decorator
@inline
export function closeStrip(strip: usize, end: usize): void {
  store<i32>(strip, <i32>(end - strip - HEAD));
}

/**
 * Appends the columns of 4 rows to a strip at `at`. `first`: offset of the first column's row in a panel. Returns the
 * address for the next column.
 */
export function addRows(depth: i32, a: usize, b: usize, c: usize, d: usize, first: usize, at: usize): usize {
  let k: usize = 0;
  for (const end = <usize>(depth & ~3) << 2; k < end; k += 16) {
    const v = v128.load(a + k), w = v128.load(b + k), x = v128.load(c + k), y = v128.load(d + k);
    const vw = v128.shuffle<f32>(v, w, 0, 4, 1, 5), xy = v128.shuffle<f32>(x, y, 0, 4, 1, 5);
    const vw2 = v128.shuffle<f32>(v, w, 2, 6, 3, 7), xy2 = v128.shuffle<f32>(x, y, 2, 6, 3, 7);
    const panelOffset = first + (k << 3);
    at = addColumn(at, panelOffset, v128.shuffle<f32>(vw, xy, 0, 1, 4, 5));
    at = addColumn(at, panelOffset + 32, v128.shuffle<f32>(vw, xy, 2, 3, 6, 7));
    at = addColumn(at, panelOffset + 64, v128.shuffle<f32>(vw2, xy2, 0, 1, 4, 5));
    at = addColumn(at, panelOffset + 96, v128.shuffle<f32>(vw2, xy2, 2, 3, 6, 7));
  }
  for (const end = <usize>depth << 2; k < end; k += 4) {
    let column = v128.load32_zero(a + k);
    column = v128.load_lane<f32>(b + k, column, 1);
    column = v128.load_lane<f32>(c + k, column, 2);
    column = v128.load_lane<f32>(d + k, column, 3);
    at = addColumn(at, first + (k << 3), column);
  }
  return at;
}

/** Packs 4 rows of A as a strip. */
function packRows(depth: i32, aBytes: usize, a: usize, strip: usize): void {
  const b = a + aBytes, c = b + aBytes;
  closeStrip(strip, addRows(depth, a, b, c, c + aBytes, 0, strip + HEAD));
}

/** Packs 4 columns of A as a strip. */
function packColumns(depth: i32, aBytes: usize, a: usize, strip: usize): void {
  let at = strip + HEAD;
  for (let panelOffset: usize = 0; panelOffset < <usize>depth << 5; panelOffset += 32) {
    at = addColumn(at, panelOffset, v128.load(a));
    a += aBytes;
  }
  closeStrip(strip, at);
}

/**
 * Packs the last rows, fewer than 4, as a strip with zeros for the missing rows. `across`: bytes between rows of
 * op(A); `along`: between its columns.
 */
function packRest(rows: i32, depth: i32, across: usize, along: usize, a: usize, strip: usize): void {
  let at = strip + HEAD;
  for (let panelOffset: usize = 0; panelOffset < <usize>depth << 5; panelOffset += 32) {
    let column = v128.load32_zero(a);
    if (rows > 1) column = v128.load_lane<f32>(a + across, column, 1);
    if (rows > 2) column = v128.load_lane<f32>(a + 2 * across, column, 2);
    at = addColumn(at, panelOffset, column);
    a += along;
  }
  closeStrip(strip, at);
}

/** Computes `bytes` bytes of up to 4 rows of C, from a strip and the panels from `panel` on. */
function multiplyStrip(add: i32, rows: i32, bytes: usize, strip: usize, panel: usize, panelBytes: usize, cBytes: usize, C: usize): void {
  const first = strip + HEAD, end = first + <usize>load<u32>(strip);
  multiplyRows<f32, f32>(PACKED, add, rows, bytes, 0, 0, 0, 0, first, COLUMN, end, panel, 0, panelBytes, cBytes, C);
}

/** Computes the last columns of C, fewer than 8, in the buffer `scratch`, and copies them to C. */
function multiplyEdge(
  add: i32, rows: i32, bytes: usize, strip: usize, panel: usize, cBytes: usize, C: usize, scratch: usize,
): void {
  multiplyStrip(0, 4, bytes + 15 & ~15, strip, panel, 0, 32, scratch);
  for (let i = 0; i < min(4, rows); i++, scratch += 32, C += cBytes) {
    for (let j: usize = 0; j < bytes; j += 4) {
      const value = load<f32>(scratch + j);
      store<f32>(C + j, add ? load<f32>(C + j) + value : value);
    }
  }
}

/** Transposes 4 × 4 elements; the rows of the result are 32 bytes apart. */
// @ts-ignore: decorator
@inline
function transpose4(v: v128, w: v128, x: v128, y: v128, to: usize): void {
  const vw = v128.shuffle<f32>(v, w, 0, 4, 1, 5), xy = v128.shuffle<f32>(x, y, 0, 4, 1, 5);
  const vw2 = v128.shuffle<f32>(v, w, 2, 6, 3, 7), xy2 = v128.shuffle<f32>(x, y, 2, 6, 3, 7);
  v128.store(to, v128.shuffle<f32>(vw, xy, 0, 1, 4, 5));
  v128.store(to, v128.shuffle<f32>(vw, xy, 2, 3, 6, 7), 32);
  v128.store(to, v128.shuffle<f32>(vw2, xy2, 0, 1, 4, 5), 64);
  v128.store(to, v128.shuffle<f32>(vw2, xy2, 2, 3, 6, 7), 96);
}

/** Packs 8 rows of B, which is transposed, as a panel, 4 columns at a time. Returns the number of packed columns. */
function packTransposed(k: i32, bBytes: usize, B: usize, panel: usize): i32 {
  const b = B + bBytes, c = b + bBytes, d = c + bBytes, below = bBytes << 2;
  for (let j: usize = 0; j < <usize>(k & ~3) << 2; j += 16, panel += 128) {
    transpose4(v128.load(B + j), v128.load(b + j), v128.load(c + j), v128.load(d + j), panel);
    const e = B + below + j, f = b + below + j, g = c + below + j, h = d + below + j;
    transpose4(v128.load(e), v128.load(f), v128.load(g), v128.load(h), panel + 16);
  }
  return k & ~3;
}

/** Packs rows [first, k) of up to 8 columns as a panel, one element at a time. Missing columns are 0. */
function packElements(first: i32, k: i32, columns: i32, across: usize, along: usize, B: usize, panel: usize): void {
  let from = B + <usize>first * along;
  for (let to = panel + (<usize>first << 5), end = panel + (<usize>k << 5); to < end; to += 32, from += along) {
    for (let i = 0; i < 8; i++) store<f32>(to + (<usize>i << 2), i < columns ? load<f32>(from + <usize>i * across) : <f32>0);
  }
}

/** Copies rows into 1 or 2 panels. Two use a whole cache line of B. */
// @ts-ignore: decorator
@inline
function copyPanels(panels: i32, rows: i32, k: i32, bBytes: usize, from: usize, to: usize): void {
  for (const end = to + (<usize>rows << 5); to < end; to += 32, from += bBytes) {
    v128.store(to, v128.load(from));
    v128.store(to, v128.load(from, 16), 16);
    if (panels == 1) continue;
    v128.store(to + (<usize>k << 5), v128.load(from, 32));
    v128.store(to + (<usize>k << 5), v128.load(from, 48), 16);
  }
}

/** Rows of B that are packed into all panels before the next: more would evict each other if they are 2ⁿ bytes apart. */
const PACKED_ROWS: i32 = 8;

/** Packs `rows` of the k rows of B, which is not transposed. For rows [i, …) pass B + i · bBytes and panels + 32 i. */
export function gemm_pack_rows(rows: i32, k: i32, n: i32, bBytes: i32, B: usize, panels: usize): void {
  for (; rows > 0; rows -= PACKED_ROWS, B += PACKED_ROWS * bBytes, panels += PACKED_ROWS * 32) {
    const count = min(rows, PACKED_ROWS);
    let left = B, panel = panels;
    for (const last = B + (<usize>(n & ~15) << 2); left < last; left += 64, panel += <usize>k << 6) {
      copyPanels(2, count, k, bBytes, left, panel);
    }
    if (n & 8) copyPanels(1, count, k, bBytes, left, panel), left += 32, panel += <usize>k << 5;
    if (n & 7) packElements(0, count, n & 7, 4, bBytes, left, panel);
  }
}

/** panels ← op(B), with 32 · k bytes for each 8 columns. The last panel is padded with zeros. */
export function gemm_pack(transposed: i32, k: i32, n: i32, bBytes: i32, B: usize, panels: usize): void {
  if (!transposed) {
    gemm_pack_rows(k, k, n, bBytes, B, panels);
    return;
  }
  for (let j = 0; j < n; j += 8, B += 8 * <usize>bBytes, panels += <usize>k << 5) {
    const columns = min(8, n - j);
    packElements(columns == 8 ? packTransposed(k, bBytes, B, panels) : 0, k, columns, bBytes, 4, B, panels);
  }
}

/** Packs `rows` rows of op(A) from `top` on, and `depth` columns from `first` on, as strips in `work`. */
export function packStrips(transposed: i32, top: i32, rows: i32, first: i32, depth: i32, aBytes: i32, A: usize, work: usize): void {
  const across = <usize>(transposed ? <i32>4 : aBytes), along = <usize>(transposed ? aBytes : <i32>4);
  for (let i = 0, strip = work + TILE; i < rows; i += 4, strip += STRIP) {
    const a = A + <usize>(top + i) * across + <usize>first * along;
    if (rows - i < 4) packRest(rows - i, depth, across, along, a, strip);
    else if (transposed) packColumns(depth, aBytes, a, strip);
    else packRows(depth, aBytes, a, strip);
  }
}

/** Bytes of a row of C that a strip computes at once, chosen so that their panels stay in the L2 cache. */
const BLOCK_BYTES: usize = 512;

/** Multiplies the strips in `work` (some rows of op(A), from column `first` on) by the panels of op(B), k × n. */
export function multiplyStrips(
  rows: i32, n: i32, k: i32, first: i32, add: i32, panels: usize, cBytes: usize, C: usize, work: usize,
): void {
  const panelBytes = <usize>k << 5, rowBytes = <usize>n << 2, wholePanels = rowBytes & ~31;
  for (let j: usize = 0, bytes: usize = 0; j < rowBytes; j += bytes) {
    bytes = j < wholePanels ? min(BLOCK_BYTES, wholePanels - j) : rowBytes - j;
    const panel = panels + j * <usize>k + (<usize>first << 5);
    let c = C + j, strip = work + TILE;
    for (let i = 0; i < rows; i += 4, strip += STRIP, c += cBytes << 2) {
      if (bytes & 15) multiplyEdge(add, rows - i, bytes, strip, panel, cBytes, c, work);
      else multiplyStrip(add, rows - i, bytes, strip, panel, panelBytes, cBytes, c);
    }
  }
}

/** C ← op(A) op(B), or C + op(A) op(B) if `add` is set. gemm_pack has written the panels of B. */
export function gemm(
  transposed: i32, add: i32, m: i32, n: i32, k: i32, aBytes: i32, A: usize, panels: usize, cBytes: i32, C: usize,
  work: usize,
): void {
  for (let first = 0; first == 0 || first < k; first += DEPTH) {
    const depth = min(DEPTH, k - first), adds = add | i32(first > 0);
    for (let top = 0; top < m; top += ROWS) {
      const rows = min(ROWS, m - top);
      packStrips(transposed, top, rows, first, depth, aBytes, A, work);
      multiplyStrips(rows, n, k, first, adds, panels, cBytes, C + <usize>top * <usize>cBytes, work);
    }
  }
}
