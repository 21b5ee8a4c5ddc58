// Gram matrices (second moments of rows) and Cholesky solves with them, to precondition a descent. All matrices are
// f64, n × n, row-major; only the lower triangle is read and written.

/** G += weight · x xᵀ for a row with values in all n columns. */
function addDense(n: i32, values: usize, weight: f64, G: usize): void {
  for (let a: usize = 0, row = G; a < <usize>n << 2; a += 4, row += <usize>n << 3) {
    const x = weight * <f64>load<f32>(values + a), both = f64x2.splat(x);
    let b: usize = 0;
    for (; b < a; b += 8) {
      const cells = row + (b << 1), pair = f64x2.promote_low_f32x4(v128.load64_zero(values + b));
      v128.store(cells, f64x2.add(v128.load(cells), f64x2.mul(both, pair)));
    }
    if (b == a) store<f64>(row + (b << 1), load<f64>(row + (b << 1)) + x * <f64>load<f32>(values + b));
  }
}

/** G += weight · x xᵀ for a row of `count` (column, value) pairs, in ascending order of columns. */
// @ts-ignore: decorator
@inline
export function addOuter(
  count: i32, columns: usize, values: usize, weight: f64, n: i32, G: usize,
): void {
  if (count == n) {
    addDense(n, values, weight, G);
    return;
  }
  for (let a: usize = 0; a < <usize>count << 2; a += 4) {
    const row = G + ((<usize>load<u32>(columns + a) * <usize>n) << 3);
    const x = weight * <f64>load<f32>(values + a);
    for (let b: usize = 0; b <= a; b += 4) {
      const cell = row + (<usize>load<u32>(columns + b) << 3);
      store<f64>(cell, load<f64>(cell) + x * <f64>load<f32>(values + b));
    }
  }
}

/**
 * Turns second moments into correlations, in place. On entry G has (n + 1)² values, and its last row holds Σ w x and
 * Σ w. On return G is the lower triangle of the n × n matrix
 *
 *   (Σ w (x_a − m_a)(x_b − m_b) + ridge δ_ab) / (σ_a σ_b)        σ_a²: the numerator for a = b
 *
 * with `slack` added to the diagonal. If not centred, m = 0.
 */
export function gram_correlate(n: i32, centred: i32, ridge: f64, slack: f64, G: usize): void {
  const bytes = <usize>(n + 1) << 3;
  const sums = G + <usize>n * bytes;
  const total = load<f64>(sums + (<usize>n << 3));
  const inverse = centred && total > 0 ? 1 / total : 0;
  for (let a: usize = 0; a < <usize>n << 3; a += 8) {
    const row = G + (a >>> 3) * bytes;
    const mean = inverse * load<f64>(sums + a);
    for (let b: usize = 0; b <= a; b += 8) {
      store<f64>(row + b, load<f64>(row + b) - mean * load<f64>(sums + b));
    }
  }
  for (let a: usize = 0; a < <usize>n << 3; a += 8) {
    const diagonal = load<f64>(G + (a >>> 3) * bytes + a);
    store<f64>(sums + a, 1 / sqrt(max<f64>(0, diagonal) + ridge));
  }
  // Writing in place is safe: output rows are shorter than input rows, so writes never overtake reads.
  let out = G;
  for (let a: usize = 0; a < <usize>n << 3; a += 8) {
    const row = G + (a >>> 3) * bytes;
    const by = load<f64>(sums + a);
    for (let b: usize = 0; b < a; b += 8) {
      store<f64>(out + b, by * load<f64>(sums + b) * load<f64>(row + b));
    }
    store<f64>(out + a, 1 + slack);
    out += <usize>n << 3;
  }
}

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
 * and give the same bits as one row at a time.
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

/** X ← (L Lᵀ)⁻¹ X for a matrix of n rows, with rowBytes bytes of f64 each, a multiple of 16. */
export function cholesky_solve(n: i32, L: usize, rowBytes: i32, X: usize): void {
  const bytes = <usize>rowBytes;
  // Forward substitution: L y = x.
  for (let i: usize = 0; i < <usize>n; i++) {
    const row = L + ((i * <usize>n) << 3);
    const y = X + i * bytes;
    for (let j: usize = 0; j < i; j++) subtract(bytes, load<f64>(row + (j << 3)), X + j * bytes, y);
    divide(bytes, load<f64>(row + (i << 3)), y);
  }
  // Back substitution: Lᵀ x = y.
  for (let i = <usize>n; i-- > 0; ) {
    const y = X + i * bytes;
    divide(bytes, load<f64>(L + ((i * <usize>n + i) << 3)), y);
    for (let j: usize = 0; j < i; j++) {
      subtract(bytes, load<f64>(L + ((i * <usize>n + j) << 3)), y, X + j * bytes);
    }
  }
}

/**
 * Multiplies column k of X by (L_k L_kᵀ)⁻¹, for K matrices L_k that lie one after the other. X has n rows of rowBytes
 * bytes.
 */
export function cholesky_solve_columns(
  n: i32, K: i32, L: usize, rowBytes: i32, X: usize, work: usize,
): void {
  const matrix = (<usize>n * <usize>n) << 3;
  for (let k: usize = 0; k < <usize>K << 3; k += 8) {
    for (let i: usize = 0; i < <usize>n; i++) {
      store<f64>(work + (i << 3), load<f64>(X + i * <usize>rowBytes + k));
    }
    cholesky_solve_vector(n, L, work);
    for (let i: usize = 0; i < <usize>n; i++) {
      store<f64>(X + i * <usize>rowBytes + k, load<f64>(work + (i << 3)));
    }
    L += matrix;
  }
}

/** y ← y − a·x for vectors of f64. `bytes` is a multiple of 16. */
// @ts-ignore: decorator
@inline
function subtract(bytes: usize, a: f64, x: usize, y: usize): void {
  const av = f64x2.splat(a);
  for (let k: usize = 0; k < bytes; k += 16) {
    v128.store(y + k, f64x2.sub(v128.load(y + k), f64x2.mul(av, v128.load(x + k))));
  }
}

// @ts-ignore: decorator
@inline
function divide(bytes: usize, a: f64, y: usize): void {
  const av = f64x2.splat(a);
  for (let k: usize = 0; k < bytes; k += 16) v128.store(y + k, f64x2.div(v128.load(y + k), av));
}
