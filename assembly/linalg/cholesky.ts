// Cholesky factors of small matrices, and solves with them. All matrices are f64, n × n, row-major; only the lower
// triangle is read and written.

/**
 * row[j] − Σ_{k<j} row[k] · other[k], with j given in bytes. `sum` holds the products of all complete pairs; a leftover
 * product is subtracted here.
 */
// @ts-ignore: decorator
@inline
function subtractProducts(row: usize, other: usize, j: usize, sum: v128): f64 {
  const value = load<f64>(row + j) - f64x2.extract_lane(sum, 0) - f64x2.extract_lane(sum, 1);
  return j & 8 ? value - load<f64>(row + j - 8) * load<f64>(other + j - 8) : value;
}

/**
 * Computes L up to byte `end` in the four rows starting at `a`. Four rows at once hide the latency of the additions,
 * and are bit-identical to one row at a time.
 */
function choleskyFour(bytes: usize, end: usize, other: usize, a: usize): void {
  const b = a + bytes, c = b + bytes, d = c + bytes;
  for (let j: usize = 0; j < end; j += 8, other += bytes) {
    let e = f64x2.splat(0), f = e, g = e, h = e;
    for (let k: usize = 0; k + 16 <= j; k += 16) {
      const x = v128.load(other + k);
      e = f64x2.add(e, f64x2.mul(v128.load(a + k), x));
      f = f64x2.add(f, f64x2.mul(v128.load(b + k), x));
      g = f64x2.add(g, f64x2.mul(v128.load(c + k), x));
      h = f64x2.add(h, f64x2.mul(v128.load(d + k), x));
    }
    const pivot = load<f64>(other + j);
    store<f64>(a + j, subtractProducts(a, other, j, e) / pivot);
    store<f64>(b + j, subtractProducts(b, other, j, f) / pivot);
    store<f64>(c + j, subtractProducts(c, other, j, g) / pivot);
    store<f64>(d + j, subtractProducts(d, other, j, h) / pivot);
  }
}

/** A ← L with L Lᵀ = A. Returns 0, or 1 + the number of the row whose pivot is not positive. */
export function cholesky(n: i32, A: usize): i32 {
  const bytes = <usize>n << 3;
  for (let i: usize = 0, done: usize = 0; i < bytes; i += 8) {
    const row = A + i * <usize>n;
    if (i % 32 == 0) {
      done = i + 32 <= bytes ? i : 0;
      choleskyFour(bytes, done, A, row);
    }
    for (let j = done; j <= i; j += 8) {
      const other = A + j * <usize>n;
      let sum = f64x2.splat(0);
      for (let k: usize = 0; k + 16 <= j; k += 16) {
        sum = f64x2.add(sum, f64x2.mul(v128.load(row + k), v128.load(other + k)));
      }
      const value = subtractProducts(row, other, j, sum);
      if (j < i) store<f64>(row + j, value / load<f64>(other + j));
      else if (value > 0) store<f64>(row + i, sqrt(value));
      else return 1 + <i32>(i >>> 3);
    }
  }
  return 0;
}

/** x ← (L Lᵀ)⁻¹ x for a vector of n f64. */
export function cholesky_solve_vector(n: i32, L: usize, x: usize): void {
  const bytes = <usize>n << 3;
  for (let i: usize = 0; i < bytes; i += 8) {
    const row = L + i * <usize>n;
    let a: f64 = 0, b: f64 = 0;
    let j: usize = 0;
    for (; j + 16 <= i; j += 16) {
      a += load<f64>(row + j) * load<f64>(x + j);
      b += load<f64>(row + j, 8) * load<f64>(x + j, 8);
    }
    if (j < i) a += load<f64>(row + j) * load<f64>(x + j);
    store<f64>(x + i, (load<f64>(x + i) - a - b) / load<f64>(row + i));
  }
  for (let i = bytes; i > 0; ) {
    i -= 8;
    const row = L + i * <usize>n;
    const value = load<f64>(x + i) / load<f64>(row + i);
    store<f64>(x + i, value);
    for (let j: usize = 0; j < i; j += 8) store<f64>(x + j, load<f64>(x + j) - value * load<f64>(row + j));
  }
}
