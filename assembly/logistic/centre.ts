// A preconditioner that takes the means of the columns into account. If means are far from 0, as for ages and years,
// the steps of the columns and of the intercept undo each other, and a diagonal preconditioner does not help.
//
// The intercept b is replaced by b' = b + m·w, where m_j is the mean of column j, weighted by the rows' curvatures s.
// This change of variables centres the columns, and decouples the intercept from them. M is the diagonal of the
// curvature matrix in the new variables:
//
//   D_j = Σ s (x_j − m_j)² + l2   of column j      S = Σ s   of b'
//   M⁻¹ r:  y_j = (r_j − m_j r_b) / D_j            y_b = r_b / S − m·y

/** Lower bound of D_j, as a fraction of Σ s x_j². A smaller D_j would be lost in rounding errors. */
const MIN_FRACTION: f64 = 1e-7;

/** Replaces Σ s x_j in `means` with m_j, and Σ s x_j² + l2 in `diagonal` with D_j. means[d] holds S and is kept. */
export function logistic_centre(d: i32, means: usize, diagonal: usize): void {
  const last: usize = <usize>d << 3, total = load<f64>(means + last);
  for (let j: usize = 0; j < last; j += 8) {
    const sum = load<f64>(means + j), mean = sum / total, square = load<f64>(diagonal + j);
    store<f64>(means + j, mean);
    store<f64>(diagonal + j, max(square - mean * sum, MIN_FRACTION * square));
  }
}

/** out ← M⁻¹ r. */
export function logistic_precondition(d: i32, means: usize, diagonal: usize, r: usize, out: usize): void {
  const last: usize = <usize>d << 3, interceptResidual = load<f64>(r + last);
  let shift: f64 = 0;
  for (let j: usize = 0; j < last; j += 8) {
    const mean = load<f64>(means + j), y = (load<f64>(r + j) - mean * interceptResidual) / load<f64>(diagonal + j);
    store<f64>(out + j, y);
    shift += mean * y;
  }
  store<f64>(out + last, interceptResidual / load<f64>(means + last) - shift);
}

/**
 * Like logistic_centre, for several outputs. Each column has `width` numbers, an even number, and each output has an
 * intercept. d: columns × width.
 */
export function softmax_centre(d: i32, width: i32, means: usize, diagonal: usize): void {
  const last: usize = <usize>d << 3, row: usize = <usize>width << 3, minFraction = f64x2.splat(MIN_FRACTION);
  for (let first: usize = 0; first < last; first += row) {
    for (let k: usize = 0; k < row; k += 16) {
      const j = first + k, sum = v128.load(means + j), square = v128.load(diagonal + j);
      const mean = f64x2.div(sum, v128.load(means + last + k));
      v128.store(means + j, mean);
      const centred = f64x2.sub(square, f64x2.mul(mean, sum));
      v128.store(diagonal + j, f64x2.max(centred, f64x2.mul(minFraction, square)));
    }
  }
}

/** Like logistic_precondition, for several outputs. */
export function softmax_precondition(
  d: i32, width: i32, means: usize, diagonal: usize, r: usize, out: usize,
): void {
  const last: usize = <usize>d << 3, row: usize = <usize>width << 3;
  memory.fill(out + last, 0, row);
  for (let first: usize = 0; first < last; first += row) {
    for (let k: usize = 0; k < row; k += 16) {
      const j = first + k, end = last + k, mean = v128.load(means + j);
      const centred = f64x2.sub(v128.load(r + j), f64x2.mul(mean, v128.load(r + end)));
      const y = f64x2.div(centred, v128.load(diagonal + j));
      v128.store(out + j, y);
      v128.store(out + end, f64x2.sub(v128.load(out + end), f64x2.mul(mean, y)));
    }
  }
  for (let k = last; k < last + row; k += 8) {
    store<f64>(out + k, load<f64>(r + k) / load<f64>(means + k) + load<f64>(out + k));
  }
}
