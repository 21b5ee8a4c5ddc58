// Products of rows with a matrix, and of their transpose with the result. Models of factors, dictionaries and
// distances consist of such products.
//
//   Z ← X V         X: rows of d columns; V: d × width; Z: rows × width            f32
//   G ← G + Xᵀ Z    G: d × width                                                  f64
//
// width is a multiple of 8. Dense rows are converted to floats, and gemm.ts multiplies them. Sparse rows are
// multiplied here.
import { openRow, rowValues, loadValues4 } from '../data';
import { high64, hsum, low64, madd, madd64 } from '../simd';

/**
 * Writes scale · x − origin for `count` dense rows x to `to`, as f32. Each row, and `origin`, is padded to a multiple
 * of 4 values. `origin` may be 0 for none.
 */
export function rows_floats(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, origin: usize, to: usize,
): void {
  const by = f32x4.splat(scale), bytes = <usize>((d + 3) & ~3) << 2;
  for (const end = to + <usize>count * bytes; to < end; to += bytes, directory += 16) {
    const x = load<usize>(directory);
    for (let j: usize = 0; j < bytes; j += 16) {
      const values = f32x4.mul(by, loadValues4(storage, x, j >>> 2));
      v128.store(to + j, origin ? f32x4.sub(values, v128.load(origin + j)) : values);
    }
  }
}

/** The distance in bytes between `count` dense rows, or 0 if it is not constant. */
export function rows_stride(count: i32, directory: usize): i32 {
  const first = load<i32>(directory), stride = count > 1 ? load<i32>(directory, 16) - first : 0;
  for (let i = 2; i < count; i++) if (load<i32>(directory + (i << 4)) != first + i * stride) return 0;
  return stride;
}

/** y_j ← a s_j² x_j for d f32; s is f64, because its square may be out of the range of f32. */
export function row_scale_twice(d: i32, a: f64, s: usize, x: usize, y: usize): void {
  for (const by = f64x2.splat(a); d > 0; d -= 2, s += 16, x += 8, y += 8) {
    const scales = v128.load(s), factors = f64x2.mul(by, f64x2.mul(scales, scales));
    const pair = f32x4.demote_f64x2_zero(f64x2.mul(factors, low64(v128.load64_zero(x))));
    if (d > 1) v128.store64_lane(y, pair, 0);
    else v128.store32_lane(y, pair, 0);
  }
}

/** Copies the lower triangle of A (n × n f32) to the upper one. */
export function f32_mirror(n: i32, aBytes: i32, A: usize): void {
  for (let i = 1; i < n; i++) {
    for (let j = 0; j < i; j++) store<f32>(A + j * aBytes + (i << 2), load<f32>(A + i * aBytes + (j << 2)));
  }
}

/** `vectors` SIMD vectors of x V, for the sparse row x of a directory entry. */
// @ts-ignore: decorator
@inline
function multiplySparse(vectors: i32, entry: usize, rowBytes: usize, V: usize, z: usize): void {
  const columns = load<usize>(entry), values = load<usize>(entry, 4), last = load<usize>(entry, 8) << 2;
  let a = f32x4.splat(0), b = a, c = a, d = a;
  for (let j: usize = 0; j < last; j += 4) {
    const row = V + load<usize>(columns + j) * rowBytes, x = v128.load32_splat(values + j);
    a = madd(x, v128.load(row), a);
    if (vectors > 1) b = madd(x, v128.load(row, 16), b);
    if (vectors > 2) c = madd(x, v128.load(row, 32), c), d = madd(x, v128.load(row, 48), d);
  }
  v128.store(z, a);
  if (vectors > 1) v128.store(z, b, 16);
  if (vectors > 2) v128.store(z, c, 32), v128.store(z, d, 48);
}

/** Z ← X V for sparse rows. width is a multiple of 4. */
export function sparse_times(count: i32, directory: usize, width: i32, V: usize, Z: usize): void {
  const rowBytes = <usize>width << 2;
  for (const end = Z + <usize>count * rowBytes; Z < end; Z += rowBytes, directory += 16) {
    let c: usize = 0;
    for (; c + 64 <= rowBytes; c += 64) multiplySparse(4, directory, rowBytes, V + c, Z + c);
    if (width & 8) multiplySparse(2, directory, rowBytes, V + c, Z + c), c += 32;
    if (width & 4) multiplySparse(1, directory, rowBytes, V + c, Z + c);
  }
}

/** Adds x zᵀ to G, for 4 or 8 elements of z, which stay in registers. */
// @ts-ignore: decorator
@inline
function addOuter(elements: i32, entry: usize, z: usize, gBytes: usize, G: usize): void {
  const columns = load<usize>(entry), values = load<usize>(entry, 4), last = load<usize>(entry, 8) << 2;
  const low = v128.load(z), high = elements > 4 ? v128.load(z, 16) : low;
  if (!v128.any_true(v128.or(low, high))) return;
  const a = low64(low), b = high64(low), c = low64(high), d = high64(high);
  for (let j: usize = 0; j < last; j += 4) {
    const cell = G + load<usize>(columns + j) * gBytes, x = low64(v128.load32_splat(values + j));
    v128.store(cell, madd64(x, a, v128.load(cell)));
    v128.store(cell, madd64(x, b, v128.load(cell, 16)), 16);
    if (elements == 4) continue;
    v128.store(cell, madd64(x, c, v128.load(cell, 32)), 32);
    v128.store(cell, madd64(x, d, v128.load(cell, 48)), 48);
  }
}

/** G ← G + Xᵀ Z for sparse rows. width is a multiple of 4. */
export function sparse_outer(count: i32, directory: usize, width: i32, Z: usize, G: usize): void {
  const rowBytes = <usize>width << 2;
  for (const end = Z + <usize>count * rowBytes; Z < end; Z += rowBytes, directory += 16) {
    let c: usize = 0;
    for (; c + 32 <= rowBytes; c += 32) addOuter(8, directory, Z + c, 2 * rowBytes, G + 2 * c);
    if (width & 4) addOuter(4, directory, Z + c, 2 * rowBytes, G + 2 * c);
  }
}

/**
 * Replaces each row z of Z by w (z − c), and adds the new z to `totals` (f64). `weights` holds w, one f64 per row, or
 * is 0 for w = 1.
 */
export function rows_shift(count: i32, width: i32, c: usize, weights: usize, Z: usize, totals: usize): void {
  const rowBytes = <usize>width << 2;
  for (let i: usize = 0; i < <usize>count; i++, Z += rowBytes) {
    const by = f32x4.splat(weights ? <f32>load<f64>(weights + (i << 3)) : 1);
    for (let j: usize = 0; j < rowBytes; j += 16) {
      const z = f32x4.mul(by, f32x4.sub(v128.load(Z + j), v128.load(c + j))), cell = totals + (j << 1);
      v128.store(Z + j, z);
      v128.store(cell, f64x2.add(v128.load(cell), low64(z)));
      v128.store(cell, f64x2.add(v128.load(cell, 16), high64(z)), 16);
    }
  }
}

/** y (f64) ← y + x (f32); n is a multiple of 4. */
export function f64_add_floats(n: i32, x: usize, y: usize): void {
  for (const end = x + (<usize>n << 2); x < end; x += 16, y += 32) {
    const values = v128.load(x);
    v128.store(y, f64x2.add(v128.load(y), low64(values)));
    v128.store(y, f64x2.add(v128.load(y, 16), high64(values)), 16);
  }
}

/**
 * Writes the `count` rows of `vectors` as columns of V (d × width). Row j of V is multiplied by s_j; further columns
 * are 0.
 */
export function factor_columns(count: i32, d: i32, s: usize, vectors: usize, width: i32, V: usize): void {
  for (let j: usize = 0; j < <usize>d << 2; j += 4) {
    const by = load<f32>(s + j);
    let from = vectors + j;
    for (let t = 0; t < width; t++, V += 4, from += <usize>d << 2) {
      store<f32>(V, t < count ? by * load<f32>(from) : 0);
    }
  }
}

/** Writes the first `count` columns of V as rows of `vectors`, the inverse of factor_columns for s_j = 1. */
export function factor_rows(count: i32, d: i32, width: i32, V: usize, vectors: usize): void {
  for (let t: usize = 0; t < <usize>count << 2; t += 4) {
    let from = V + t;
    for (const end = vectors + (<usize>d << 2); vectors < end; vectors += 4, from += <usize>width << 2) {
      store<f32>(vectors, load<f32>(from));
    }
  }
}

/**
 * Adds five f64 to `sums`: Σ w x², Σ w x, the count of x < 0, the count of missing x (NaN), and Σ w of the missing x.
 * `weights` holds w, one f64 per row, or is 0 for w = 1. work: 2 (d + 16) · 4 bytes.
 */
export function rows_extent(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, weights: usize, sums: usize, work: usize,
): void {
  let squares = load<f64>(sums), total = load<f64>(sums, 8), below: f64 = 0, missing: f64 = 0, absent: f64 = 0;
  for (let i: usize = 0; i < <usize>count; i++, directory += 16) {
    const c: f64 = weights ? load<f64>(weights + (i << 3)) : 1;
    const n = openRow(storage, directory, d, scale, work), values = rowValues(storage, directory, d, work);
    for (let j: usize = 0; j < <usize>n << 2; j += 4) {
      const x = <f64>load<f32>(values + j);
      if (x == x) {
        squares += c * x * x;
        total += c * x;
        below += <f64>i32(x < 0);
      } else {
        missing += 1;
        absent += c;
      }
    }
  }
  store<f64>(sums, squares);
  store<f64>(sums, total, 8);
  store<f64>(sums, load<f64>(sums, 16) + below, 16);
  store<f64>(sums, load<f64>(sums, 24) + missing, 24);
  store<f64>(sums, load<f64>(sums, 32) + absent, 32);
}

/** Replaces NaN in dense rows x with the matching entries of Z Vᵀ. Each row is padded to a multiple of 4 f32. */
export function rows_complete(count: i32, d: i32, x: usize, width: i32, Z: usize, V: usize): void {
  const rowBytes = <usize>width << 2, bytes = <usize>((d + 3) & ~3) << 2;
  for (const end = x + <usize>count * bytes; x < end; x += bytes, Z += rowBytes) {
    for (let j: usize = 0; j < bytes; j += 16) {
      const values = v128.load(x + j);
      let missing = i32x4.bitmask(f32x4.ne(values, values));
      for (; missing; missing &= missing - 1) {
        const at = j + (<usize>ctz(missing) << 2), v = V + (at >>> 2) * rowBytes;
        let sum = f32x4.splat(0);
        for (let t: usize = 0; t < rowBytes; t += 16) sum = madd(v128.load(Z + t), v128.load(v + t), sum);
        store<f32>(x + at, hsum(sum));
      }
    }
  }
}
