// gemm (gemm.ts) for an A with scattered zeros, such as pixels, ReLU activations and their gradients. A strip skips a
// column only if 4 rows are 0 in it. Where that leaves many zeros, this kernel lists the nonzero values of each row, and
// multiplies them by 4 panels at a time. Products are added in the same order either way, so results are bit-identical.
//
//   work:   gemm's work │ 32 partial sums per row │ each strip's next column │ the end of each list │ lists
//
// There is a list for each slice of the columns and each row. An entry is a value, and the offset of its row in a panel.
import { madd } from '../simd';
import { COLUMN, DEPTH, GEMM_WORK_BYTES, HEAD, multiplyStrips, packStrips, ROWS, STRIP, TILE } from './gemm';
import { tileRowBytes } from './tile';

/** Columns of a slice, chosen so that their part of 4 panels fits into the L1 cache. */
const SLICE: i32 = 176;
/** With fewer columns in C, listing costs more than it saves. */
const MIN_COLUMNS: i32 = 128;
const SUMS: usize = GEMM_WORK_BYTES;
const CURSORS: usize = SUMS + 128 * ROWS;
const ENDS: usize = CURSORS + ROWS;
const LISTS: usize = ENDS + 16 * ROWS;
/** Rows are listed only if less than 5/8 of their values are nonzero. */
@binding const SPARSE_GEMM_WORK_BYTES: usize = LISTS + ROWS * (DEPTH * 5 / 8) * 8;

/** True if less than 5/8 of the values in the strips are nonzero; 3/8 if wide tiles are the alternative. */
function isSparse(rows: i32, strip: usize): bool {
  let nonzeros = 0, columns = 0;
  for (; rows > 0; rows -= 4, strip += STRIP) {
    for (let at = strip + HEAD, end = at + <usize>load<u32>(strip); at < end; at += COLUMN, columns++) {
      nonzeros += popcnt(i32x4.bitmask(f32x4.ne(v128.load(at), f32x4.splat(0))));
    }
  }
  return 2 * nonzeros < (tileRowBytes() == 64 ? 3 : 5) * columns;
}

/** Converts the strips to lists. */
function listNonzeros(rows: i32, depth: i32, work: usize): void {
  let to = work + LISTS, ends = work + ENDS;
  for (let first = 0; first < depth; first += SLICE) {
    const limit = <u32>(first + SLICE) << 5;
    for (let i = 0, strip = work + TILE; i < rows; i += 4, strip += STRIP) {
      const cursor = work + CURSORS + <usize>i, from = first ? load<usize>(cursor) : strip + HEAD;
      let end = from;
      for (const last = strip + HEAD + <usize>load<u32>(strip); end < last && load<u32>(end, 16) < limit;) end += COLUMN;
      store<usize>(cursor, end);
      for (let lane: usize = 0; lane < <usize>min(4, rows - i) << 2; lane += 4, ends += 4) {
        for (let at = from; at < end; at += COLUMN) {
          const bits = load<u32>(at + lane);
          store<u32>(to, bits);
          store<u32>(to, load<u32>(at, 16), 4);
          to += <usize>(bits << 1 != 0) << 3;
        }
        store<usize>(ends, to);
      }
    }
  }
}

// @ts-ignore: decorator
@inline
function storeSums(add: i32, to: usize, low: v128, high: v128): void {
  if (add) {
    low = f32x4.add(v128.load(to), low);
    high = f32x4.add(v128.load(to, 16), high);
  }
  v128.store(to, low);
  v128.store(to, high, 16);
}

/** Adds the products of a list and 4 panels to the 32 sums at `from`, or to zeros if that is 0. Stores or adds them at `to`. */
function multiplyList(at: usize, end: usize, panel: usize, panelBytes: usize, from: usize, add: i32, to: usize): void {
  let a = f32x4.splat(0), b = a, c = a, d = a, e = a, f = a, g = a, h = a;
  if (from) {
    a = v128.load(from);
    b = v128.load(from, 16);
    c = v128.load(from += 32);
    d = v128.load(from, 16);
    e = v128.load(from += 32);
    f = v128.load(from, 16);
    g = v128.load(from += 32);
    h = v128.load(from, 16);
  }
  if (at < end) {
    let x = a, row = panel;
    // The exit is in the middle, because V8 issues all loads of a basic block first, and would run out of registers.
    while (true) {
      x = v128.load32_splat(at);
      row = panel + <usize>load<u32>(at, 4);
      a = madd(x, v128.load(row), a);
      b = madd(x, v128.load(row, 16), b);
      c = madd(x, v128.load(row += panelBytes), c);
      d = madd(x, v128.load(row, 16), d);
      if ((at += 8) >= end) break;
      e = madd(x, v128.load(row += panelBytes), e);
      f = madd(x, v128.load(row, 16), f);
      g = madd(x, v128.load(row += panelBytes), g);
      h = madd(x, v128.load(row, 16), h);
    }
    e = madd(x, v128.load(row += panelBytes), e);
    f = madd(x, v128.load(row, 16), f);
    g = madd(x, v128.load(row += panelBytes), g);
    h = madd(x, v128.load(row, 16), h);
  }
  storeSums(add, to, a, b);
  storeSums(add, to + 32, c, d);
  storeSums(add, to + 64, e, f);
  storeSums(add, to + 96, g, h);
}

/** Computes 32 columns of C from the lists. */
function multiplyLists(rows: i32, depth: i32, add: i32, panel: usize, panelBytes: usize, cBytes: usize, C: usize, work: usize): void {
  let at = work + LISTS, ends = work + ENDS;
  for (let first = 0; first < depth; first += SLICE) {
    const isLast = first + SLICE >= depth;
    for (let i = 0, sums = work + SUMS, c = C; i < rows; i++, sums += 128, c += cBytes, ends += 4) {
      const end = load<usize>(ends), from = first ? sums : 0;
      if (isLast) multiplyList(at, end, panel, panelBytes, from, add, c);
      else multiplyList(at, end, panel, panelBytes, from, 0, sums);
      at = end;
    }
  }
}

/** Takes the arguments of gemm, with a `work` of sparseGemmWorkBytes. */
export function gemm_sparse(
  transposed: i32, add: i32, m: i32, n: i32, k: i32, aBytes: i32, A: usize, panels: usize, cBytes: i32, C: usize,
  work: usize,
): void {
  const panelBytes = <usize>k << 5;
  for (let first = 0; first == 0 || first < k; first += DEPTH) {
    const depth = min(DEPTH, k - first), adds = add | i32(first > 0);
    for (let top = 0; top < m; top += ROWS) {
      const rows = min(ROWS, m - top);
      let columns = n, panel = panels, c = C + <usize>top * <usize>cBytes;
      packStrips(transposed, top, rows, first, depth, aBytes, A, work);
      if (n >= MIN_COLUMNS && isSparse(rows, work + TILE)) {
        listNonzeros(rows, depth, work);
        for (; columns >= 32; columns -= 32, panel += panelBytes << 2, c += 128) {
          multiplyLists(rows, depth, adds, panel + (<usize>first << 5), panelBytes, cBytes, c, work);
        }
      }
      multiplyStrips(rows, columns, k, first, adds, panel, cBytes, c, work);
    }
  }
}
