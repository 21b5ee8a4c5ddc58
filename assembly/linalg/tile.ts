// The register tile of the dense matrix products: C ← A B, or C + A B, for up to 4 rows of C.
//
// A row of a narrow tile has 1 or 2 vectors, and a row of a wide tile has 4. Every element is summed in the order of k,
// so the results of all widths are bit-identical.
//
// The 16 sums of a wide tile fit into the registers only if V8 merges pairs of vectors into 256-bit instructions
// (--experimental-wasm-revectorize). It can, because each pair is loaded and stored at adjacent constant offsets.
// Wide tiles are compiled apart (../tiles), and called through the table.
//
// Types: E, of the elements of A; T, of B and C. They are f32 or f64; or both are i16, in pairs with i32 sums;
// or both are i8, in fours with i32 sums. The bytes of B must be from 0 to 127, so that all machines agree.
// With u8 for T, these products are emulated.
import { low64 } from '../simd';

/** Address of a word that the host sets to 1 if the table has the wide tiles. It lies below the constants of the kernels. */
@binding const WIDE_TILES_AT: usize = 512;

/** Bytes in a row of the widest tile that is in use. */
// @ts-ignore: decorator
@inline
export function tileRowBytes(): usize {
  return load<i32>(WIDE_TILES_AT) ? 64 : 32;
}

// The forms of the operands. In each step a cursor `at` advances by `along`, and B by a row.
/** The 4 elements of A are at a + at, b + at, c + at and d + at. */
export const SEPARATE: i32 = 0;
/** The same, but the cursor points to their offset (u32). */
export const INDEXED: i32 = 1;
/** They are side by side at the cursor. */
export const ADJACENT: i32 = 2;
/** The same, and are followed by the offset (u32) of the row of B that they multiply. */
export const PACKED: i32 = 3;

// @ts-ignore: decorator
@inline
function multiplyAdd<T>(a: v128, b: v128, sums: v128): v128 {
  if (sizeof<T>() == 1) {
    if (ASC_FEATURE_RELAXED_SIMD && isSigned<T>()) return i32x4.relaxed_dot_i8x16_i7x16_add_s(a, b, sums);
    const even = i32x4.dot_i16x8_s(i16x8.shr_s(i16x8.shl(a, 8), 8), v128.and(b, i16x8.splat(0xff)));
    return i32x4.add(sums, i32x4.add(even, i32x4.dot_i16x8_s(i16x8.shr_s(a, 8), i16x8.shr_u(b, 8))));
  }
  if (sizeof<T>() == 2) return i32x4.add(sums, i32x4.dot_i16x8_s(a, b));
  if (ASC_FEATURE_RELAXED_SIMD) return sizeof<T>() == 4 ? f32x4.relaxed_madd(a, b, sums) : f64x2.relaxed_madd(a, b, sums);
  return v128.add<T>(v128.mul<T>(a, b), sums);
}

/** Element i of a column of A, in all lanes. `row`: where its row begins. */
// @ts-ignore: decorator
@inline
function loadElement<E, T>(form: i32, i: i32, row: usize, at: usize): v128 {
  if (form == SEPARATE || form == INDEXED) {
    if (sizeof<E>() == 8) return v128.load64_splat(row + at);
    return sizeof<T>() == 8 ? low64(v128.load32_splat(row + at)) : v128.load32_splat(row + at);
  }
  if (i == 0) return v128.load_splat<E>(at);
  if (i == 1) return v128.load_splat<E>(at, sizeof<E>());
  return i == 2 ? v128.load_splat<E>(at, 2 * sizeof<E>()) : v128.load_splat<E>(at, 3 * sizeof<E>());
}

// @ts-ignore: decorator
@inline
function storeRow(vectors: i32, to: usize, s0: v128, s1: v128, s2: v128, s3: v128): void {
  v128.store(to, s0);
  if (vectors > 1) v128.store(to, s1, 16);
  if (vectors > 2) v128.store(to, s2, 32), v128.store(to, s3, 48);
}

/** The tile, for 1, 2 or 4 `vectors`. Its rows are at Ca, Cb, Cc and Cd; where two coincide, the earlier one is kept. */
// @ts-ignore: decorator
@inline
function multiplyTile<E, T>(
  vectors: i32, form: i32, add: i32, a: usize, b: usize, c: usize, d: usize, first: usize, along: usize, end: usize,
  B: usize, bBytes: usize, panelBytes: usize, Ca: usize, Cb: usize, Cc: usize, Cd: usize,
): void {
  const zero = i32x4.splat(0);
  let a0 = zero, a1 = zero, a2 = zero, a3 = zero;
  let b0 = zero, b1 = zero, b2 = zero, b3 = zero;
  let c0 = zero, c1 = zero, c2 = zero, c3 = zero;
  let d0 = zero, d1 = zero, d2 = zero, d3 = zero;
  let at = first, row = B;
  if (at != end) {
    do {
      const left = form == PACKED ? B + <usize>load<u32>(at, 16) : row, right = left + panelBytes;
      const column = form == INDEXED ? <usize>load<u32>(at) : at;
      const v0 = v128.load(left), v1 = vectors > 1 ? v128.load(left, 16) : zero;
      const v2 = vectors > 2 ? v128.load(right) : zero, v3 = vectors > 2 ? v128.load(right, 16) : zero;
      const xa = loadElement<E, T>(form, 0, a, column);
      a0 = multiplyAdd<T>(xa, v0, a0);
      if (vectors > 1) a1 = multiplyAdd<T>(xa, v1, a1);
      if (vectors > 2) a2 = multiplyAdd<T>(xa, v2, a2), a3 = multiplyAdd<T>(xa, v3, a3);
      const xb = loadElement<E, T>(form, 1, b, column);
      b0 = multiplyAdd<T>(xb, v0, b0);
      if (vectors > 1) b1 = multiplyAdd<T>(xb, v1, b1);
      if (vectors > 2) b2 = multiplyAdd<T>(xb, v2, b2), b3 = multiplyAdd<T>(xb, v3, b3);
      const xc = loadElement<E, T>(form, 2, c, column);
      c0 = multiplyAdd<T>(xc, v0, c0);
      if (vectors > 1) c1 = multiplyAdd<T>(xc, v1, c1);
      if (vectors > 2) c2 = multiplyAdd<T>(xc, v2, c2), c3 = multiplyAdd<T>(xc, v3, c3);
      const xd = loadElement<E, T>(form, 3, d, column);
      d0 = multiplyAdd<T>(xd, v0, d0);
      if (vectors > 1) d1 = multiplyAdd<T>(xd, v1, d1);
      if (vectors > 2) d2 = multiplyAdd<T>(xd, v2, d2), d3 = multiplyAdd<T>(xd, v3, d3);
      row += bBytes;
      at += along;
    } while (at != end);
  }
  if (sizeof<T>() > 2 && add) {
    a0 = v128.add<T>(v128.load(Ca), a0);
    if (vectors > 1) a1 = v128.add<T>(v128.load(Ca, 16), a1);
    if (vectors > 2) a2 = v128.add<T>(v128.load(Ca, 32), a2), a3 = v128.add<T>(v128.load(Ca, 48), a3);
    b0 = v128.add<T>(v128.load(Cb), b0);
    if (vectors > 1) b1 = v128.add<T>(v128.load(Cb, 16), b1);
    if (vectors > 2) b2 = v128.add<T>(v128.load(Cb, 32), b2), b3 = v128.add<T>(v128.load(Cb, 48), b3);
    c0 = v128.add<T>(v128.load(Cc), c0);
    if (vectors > 1) c1 = v128.add<T>(v128.load(Cc, 16), c1);
    if (vectors > 2) c2 = v128.add<T>(v128.load(Cc, 32), c2), c3 = v128.add<T>(v128.load(Cc, 48), c3);
    d0 = v128.add<T>(v128.load(Cd), d0);
    if (vectors > 1) d1 = v128.add<T>(v128.load(Cd, 16), d1);
    if (vectors > 2) d2 = v128.add<T>(v128.load(Cd, 32), d2), d3 = v128.add<T>(v128.load(Cd, 48), d3);
  }
  storeRow(vectors, Cd, d0, d1, d2, d3);
  storeRow(vectors, Cc, c0, c1, c2, c3);
  storeRow(vectors, Cb, b0, b1, b2, b3);
  storeRow(vectors, Ca, a0, a1, a2, a3);
}

/** `multiplyRows` for a multiple of 64 bytes. */
// @ts-ignore: decorator
@inline
export function multiplyWideRows<E, T>(
  form: i32, add: i32, rows: i32, bytes: usize, a: usize, b: usize, c: usize, d: usize, first: usize, along: usize,
  end: usize, B: usize, bBytes: usize, panelBytes: usize, cBytes: usize, C: usize,
): void {
  const second = rows > 1 ? cBytes : 0, third = rows > 2 ? second + cBytes : second, fourth = rows > 3 ? third + cBytes : third;
  for (const last = C + bytes; C < last; C += 64, B += panelBytes << 1) {
    multiplyTile<E, T>(4, form, add, a, b, c, d, first, along, end, B, bBytes, panelBytes, C, C + second, C + third, C + fourth);
  }
}

/** The index of a wide tile in the table, whose first slot is empty. */
// @ts-ignore: decorator
@inline
function findWideSlot<E, T>(form: i32): u32 {
  if (sizeof<T>() == 4) return 1 + form;
  if (sizeof<T>() == 8) return sizeof<E>() == 4 ? 5 : form == SEPARATE ? 6 : 7;
  return sizeof<T>() == 1 ? 10 : form == SEPARATE ? 8 : 9;
}

/**
 * Computes `bytes` bytes, a multiple of 16, of the first min(4, rows) rows of C. Four rows of A are read in any case.
 * The cursor runs from `first` to `end`. The rows of B are `bBytes` apart, and its groups of 32 bytes `panelBytes`: 32
 * for a row-major matrix. `form` must be a constant.
 */
// @ts-ignore: decorator
@inline
export function multiplyRows<E, T>(
  form: i32, add: i32, rows: i32, bytes: usize, a: usize, b: usize, c: usize, d: usize, first: usize, along: usize,
  end: usize, B: usize, bBytes: usize, panelBytes: usize, cBytes: usize, C: usize,
): void {
  const second = rows > 1 ? cBytes : 0, third = rows > 2 ? second + cBytes : second, fourth = rows > 3 ? third + cBytes : third;
  let to = C, panel = B;
  if ((sizeof<T>() > 1 || isSigned<T>()) && bytes >= 64 && tileRowBytes() == 64) {
    call_indirect<void>(findWideSlot<E, T>(form), add, rows, bytes & ~63, a, b, c, d, first, along, end, B, bBytes, panelBytes, cBytes, C);
    to += bytes & ~63;
    panel += (bytes >> 6) * (panelBytes << 1);
  }
  for (const last = C + (bytes & ~31); to < last; to += 32, panel += panelBytes) {
    multiplyTile<E, T>(2, form, add, a, b, c, d, first, along, end, panel, bBytes, 0, to, to + second, to + third, to + fourth);
  }
  if (bytes & 16) {
    multiplyTile<E, T>(1, form, add, a, b, c, d, first, along, end, panel, bBytes, 0, to, to + second, to + third, to + fourth);
  }
}
