// Sparse rows, restricted to some active columns. One pass over them both updates the residuals and multiplies them
// with the columns, while a row is in the cache. Stored by column, that takes two passes.
//
//   entries   8 bytes each: 8 × the column's position among the active ones (i32), and the value (f32)
//   ends      for each row, the address after its last entry

/** offsets[list[k]] ← 8 (k + 1). `offsets` has an i32 for each column, which must be 0 on entry. */
export function active_number(count: i32, list: usize, offsets: usize): void {
  for (let k: usize = 0; k < <usize>count; k++) {
    store<u32>(offsets + (<usize>load<u32>(list + (k << 2)) << 2), <u32>(k + 1) << 3);
  }
}

/**
 * Copies the active entries of a directory's rows to `out`, and writes `ends`. `offsets`: see `active_number`. Returns
 * 1, or 0 if a whole row might not fit before the address `limit`.
 */
export function active_select(
  count: i32, directory: usize, offsets: usize, out: usize, limit: usize, ends: usize,
): i32 {
  for (let i: usize = 0; i < <usize>count; i++, directory += 16) {
    let column = load<usize>(directory), x = load<usize>(directory, 4);
    const length = <usize>load<u32>(directory, 8);
    if (length > (limit - out) >> 3) return 0;
    // Every entry is written, and an inactive one is overwritten by the next: a branch would be unpredictable.
    for (const end = column + (length << 2); column < end; column += 4, x += 4) {
      const offset = load<u32>(offsets + (<usize>load<u32>(column) << 2));
      store<u32>(out, offset - 8);
      store<u32>(out, load<u32>(x), 4);
      out += <usize>(offset != 0) << 3;
    }
    store<usize>(ends + (i << 2), out);
  }
  return 1;
}

// @ts-ignore: decorator
@inline
function term(entry: usize, a: usize, skip: usize): f64 {
  return <f64>load<f32>(entry + skip, 4) * load<f64>(a + <usize>load<u32>(entry + skip));
}

// @ts-ignore: decorator
@inline
function accumulate(entry: usize, z: f64, out: usize, skip: usize): void {
  const cell = out + <usize>load<u32>(entry + skip);
  store<f64>(cell, load<f64>(cell) + z * <f64>load<f32>(entry + skip, 4));
}

/**
 * v_i ← v_i + x_i'a + shift, and then out ← out + w_i v_i x_i, for `count` rows whose first entry is at `entries`. a and
 * out have an f64 for each active column, v and w for each row. `w` may be 0, for weights of 1.
 */
export function active_gradient(
  count: i32, entries: usize, ends: usize, a: usize, shift: f64, w: usize, v: usize, out: usize,
): void {
  for (let i: usize = 0; i < <usize>count; i++) {
    const end = load<usize>(ends + (i << 2));
    const body = entries + ((end - entries) & ~31);
    let p: f64 = 0, q: f64 = 0, r: f64 = 0, s: f64 = 0;
    let at = entries;
    for (; at < body; at += 32) {
      p += term(at, a, 0);
      q += term(at, a, 8);
      r += term(at, a, 16);
      s += term(at, a, 24);
    }
    for (; at < end; at += 8) p += term(at, a, 0);
    const residual = load<f64>(v + (i << 3)) + (p + q + (r + s)) + shift;
    store<f64>(v + (i << 3), residual);
    const z = w ? load<f64>(w + (i << 3)) * residual : residual;
    for (at = entries; at < body; at += 32) {
      accumulate(at, z, out, 0);
      accumulate(at, z, out, 8);
      accumulate(at, z, out, 16);
      accumulate(at, z, out, 24);
    }
    for (; at < end; at += 8) accumulate(at, z, out, 0);
    entries = end;
  }
}
