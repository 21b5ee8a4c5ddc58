// Dictionary learning: atoms of norm at most 1, and sparse codes. Rows of V, A, S and W have the layout of codes.ts.
import { dot, madd } from '../simd';

/**
 * Updates V (d × width f32, an atom in each column) to lower ½ tr(V S Vᵀ) − tr(V Aᵀ), subject to ‖v_t‖ ≤ 1, by `sweeps`
 * sweeps of block coordinate descent over the atoms (Mairal et al. 2010). S: Σ c cᵀ; A: Σ x cᵀ. An atom that no code
 * uses is left unchanged.
 */
export function atoms_descend(
  d: i32, k: i32, width: i32, S: usize, nonnegative: i32, sweeps: i32, A: usize, V: usize,
): void {
  const bytes = <usize>width << 2, end = V + <usize>d * bytes;
  for (; sweeps > 0; sweeps--) {
    for (let t: usize = 0; t < <usize>k << 2; t += 4) {
      const s = S + (t >>> 2) * bytes, size = load<f32>(s + t);
      if (!(size > 0)) continue;
      let squares: f64 = 0;
      for (let v = V, a = A + t; v < end; v += bytes, a += bytes) {
        let to = load<f32>(v + t) + (load<f32>(a) - dot(bytes, s, v)) / size;
        if (nonnegative) to = max<f32>(to, 0);
        store<f32>(v + t, to);
        squares += <f64>to * <f64>to;
      }
      if (squares <= 1) continue;
      const factor = <f32>(1 / sqrt(squares));
      for (let v = V; v < end; v += bytes) store<f32>(v + t, factor * load<f32>(v + t));
    }
  }
}

/** W ← A with each number moved towards 0 by l1 (soft threshold). With `nonnegative`, numbers below 0 become 0. */
export function codes_threshold(n: i32, nonnegative: i32, l1: f32, A: usize, W: usize): void {
  for (const end = A + (<usize>n << 2); A < end; A += 4, W += 4) {
    const a = load<f32>(A), excess = max<f32>(abs(a) - l1, 0);
    store<f32>(W, a > 0 ? excess : nonnegative ? 0 : -excess);
  }
}

@binding
function pursuitWorkBytes(width: i32, most: i32): usize {
  return <usize>(8 * (most + 2) * most + 4 * (width + most));
}

/**
 * W ← codes with at most `most` atoms, by orthogonal matching pursuit (Rubinstein et al. 2008). Each step adds the atom
 * most similar to the row's residual, and refits all coefficients.
 * G: V Vᵀ. work: `pursuitWorkBytes`.
 */
export function codes_pursue(
  count: i32, k: i32, width: i32, G: usize, nonnegative: i32, most: i32, A: usize, W: usize, work: usize,
): void {
  const bytes = <usize>width << 2, row = <usize>most << 3;
  const solved = work + row * <usize>most, codes = solved + row, residual = codes + row, chosen = residual + bytes;
  for (const end = W + <usize>count * bytes; W < end; W += bytes, A += bytes) {
    memory.fill(W, 0, bytes);
    memory.copy(residual, A, bytes);
    let size: f32 = 0;
    for (let t: usize = 0; t < bytes; t += 4) size = max(size, abs(load<f32>(A + t)));
    for (let m = 0; m < most; m++) {
      let best: usize = 0, bestScore: f32 = 0;
      for (let t: usize = 0; t < <usize>k << 2; t += 4) {
        const product = load<f32>(residual + t), score = nonnegative ? product : abs(product);
        if (score > bestScore && load<f32>(W + t) == 0) best = t, bestScore = score;
      }
      if (!(bestScore > 1e-5 * size)) break;
      // Computes the new atom's row of L, where L Lᵀ is the part of G for the chosen atoms.
      const g = G + (best >>> 2) * bytes, L = work + <usize>m * row;
      let rest = <f64>load<f32>(g + best);
      for (let i = 0; i < m; i++) {
        const other = work + <usize>i * row;
        let value = <f64>load<f32>(g + <usize>load<u32>(chosen + (<usize>i << 2)));
        for (let j: usize = 0; j < <usize>i << 3; j += 8) value -= load<f64>(L + j) * load<f64>(other + j);
        value /= load<f64>(other + (<usize>i << 3));
        store<f64>(L + (<usize>i << 3), value);
        rest -= value * value;
      }
      // Stops if the new atom is linearly dependent on the chosen ones: it cannot improve the fit.
      if (rest <= 1e-6 * <f64>load<f32>(g + best)) break;
      store<f64>(L + (<usize>m << 3), sqrt(rest));
      store<u32>(chosen + (<usize>m << 2), <u32>best);
      let value = <f64>load<f32>(A + best);
      for (let j: usize = 0; j < <usize>m << 3; j += 8) value -= load<f64>(L + j) * load<f64>(solved + j);
      store<f64>(solved + (<usize>m << 3), value / sqrt(rest));
      memory.copy(residual, A, bytes);
      for (let i = m; i >= 0; i--) {
        let code = load<f64>(solved + (<usize>i << 3));
        for (let j = i + 1; j <= m; j++) {
          code -= load<f64>(work + <usize>j * row + (<usize>i << 3)) * load<f64>(codes + (<usize>j << 3));
        }
        code /= load<f64>(work + <usize>i * row + (<usize>i << 3));
        store<f64>(codes + (<usize>i << 3), code);
        const t = <usize>load<u32>(chosen + (<usize>i << 2)), factor = f32x4.splat(<f32>-code), from = G + (t >>> 2) * bytes;
        store<f32>(W + t, <f32>code);
        for (let at: usize = 0; at < bytes; at += 16) {
          v128.store(residual + at, madd(factor, v128.load(from + at), v128.load(residual + at)));
        }
      }
    }
    for (let t: usize = 0; nonnegative && t < bytes; t += 4) store<f32>(W + t, max<f32>(load<f32>(W + t), 0));
  }
}
