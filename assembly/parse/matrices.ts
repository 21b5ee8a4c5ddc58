// Checks the typed arrays of a program's matrix, and lays out dense rows (src/apps/api/inputs/matrix-copy.ts).

/**
 * Copies packed rows of floats with `size` bytes each (4 or 8) to rows of f32, which are padded with zeros to a multiple
 * of 4. Reads up to 3 values past the end. Returns 1 if all results are finite, or NaN with `allowsNaN`; else 0.
 */
export function rows_import(rows: i32, columns: i32, size: i32, from: usize, to: usize, allowsNaN: i32): i32 {
  const allowed = i32x4.splat(-allowsNaN);
  let invalid = i32x4.splat(0);
  for (let i = 0; i < rows; i++, from += <usize>columns * size) {
    for (let j = 0; j < columns; j += 4, to += 16) {
      const at = from + <usize>j * size;
      let x = v128.load(at);
      if (size == 8) {
        x = v128.shuffle<f32>(f32x4.demote_f64x2_zero(x), f32x4.demote_f64x2_zero(v128.load(at, 16)), 0, 1, 4, 5);
      }
      if (columns - j < 4) x = v128.and(x, i32x4.lt_s(i32x4(0, 1, 2, 3), i32x4.splat(columns - j)));
      v128.store(to, x);
      invalid = v128.or(invalid, v128.andnot(f32x4.sub(x, x), v128.and(allowed, f32x4.ne(x, x))));
    }
  }
  return v128.any_true(invalid) ? 0 : 1;
}

/**
 * Returns 1 if `rowStart` does not descend, each row's indices ascend within [0, columns), and its values are finite;
 * else 0. Reads no entry from rowStart[rows] on.
 */
export function csr_check(rows: i32, columns: i32, rowStart: usize, index: usize, value: usize): i32 {
  const limit = load<i32>(rowStart + (<usize>rows << 2));
  for (let i = 0, at = load<i32>(rowStart); i < rows; i++) {
    const end = load<i32>(rowStart + (<usize>i << 2), 4);
    if (end < at || end > limit) return 0;
    let previous = -1;
    for (; at < end; at++) {
      const column = load<i32>(index + (<usize>at << 2)), x = load<f32>(value + (<usize>at << 2));
      if (column <= previous || x - x != 0) return 0;
      previous = column;
    }
    if (previous >= columns) return 0;
  }
  return 1;
}
