// Products of rows with a matrix, and of their transpose with the result. Models of factors, dictionaries and
// distances consist of such products.
//
//   Z ← X V         X: rows of d columns; V: d × width; Z: rows × width            f32
//   G ← G + Xᵀ Z    G: d × width                                                  f64
//
// width is a multiple of 8. Dense rows are converted to floats, and gemm.ts multiplies them. Sparse rows are
// multiplied here.
import { openRow, rowValues, loadValues4 } from '../data';
import { high64, hsum, low64, madd } from '../simd';

/**
 * Writes scale · x − origin for `count` dense rows x to `to`, as f32. Each row, and `origin`, is padded to a multiple
 * of 4 values.
 */
export function rows_floats(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, origin: usize, to: usize,
): void {
  const by = f32x4.splat(scale), bytes = <usize>((d + 3) & ~3) << 2;
  for (const end = to + <usize>count * bytes; to < end; to += bytes, directory += 16) {
    const x = load<usize>(directory);
    for (let j: usize = 0; j < bytes; j += 16) {
      v128.store(to + j, f32x4.sub(f32x4.mul(by, loadValues4(storage, x, j >>> 2)), v128.load(origin + j)));
    }
  }
}

/** Z ← X V for sparse rows. */
export function sparse_times(count: i32, directory: usize, width: i32, V: usize, Z: usize): void {
  const rowBytes = <usize>width << 2;
  for (const end = Z + <usize>count * rowBytes; Z < end; Z += rowBytes, directory += 16) {
    const columns = load<usize>(directory), values = load<usize>(directory, 4);
    const last = <usize>load<i32>(directory, 8) << 2;
    for (let c: usize = 0; c < rowBytes; c += 32) {
      let low = f32x4.splat(0), high = low;
      for (let j: usize = 0; j < last; j += 4) {
        const row = V + c + <usize>load<u32>(columns + j) * rowBytes, x = v128.load32_splat(values + j);
        low = madd(x, v128.load(row), low);
        high = madd(x, v128.load(row, 16), high);
      }
      v128.store(Z + c, low);
      v128.store(Z + c, high, 16);
    }
  }
}

/** G ← G + Xᵀ Z for sparse rows. */
export function sparse_outer(count: i32, directory: usize, width: i32, Z: usize, G: usize): void {
  const rowBytes = <usize>width << 2;
  for (const end = Z + <usize>count * rowBytes; Z < end; Z += rowBytes, directory += 16) {
    const columns = load<usize>(directory), values = load<usize>(directory, 4);
    for (let j: usize = 0; j < <usize>load<i32>(directory, 8) << 2; j += 4) {
      const x = f64x2.splat(<f64>load<f32>(values + j));
      let cell = G + 2 * <usize>load<u32>(columns + j) * rowBytes;
      for (let c: usize = 0; c < rowBytes; c += 16, cell += 32) {
        const z = v128.load(Z + c);
        v128.store(cell, f64x2.add(v128.load(cell), f64x2.mul(x, low64(z))));
        v128.store(cell, f64x2.add(v128.load(cell, 16), f64x2.mul(x, high64(z))), 16);
      }
    }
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
