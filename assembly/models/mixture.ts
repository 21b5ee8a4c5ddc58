// The E-step of a Gaussian mixture, in f64:
//
//   ln (π_k N(x | μ_k, Σ_k)) = c_k − ½ ‖W_k (x − μ_k)‖²        W_kᵀ W_k = Σ_k⁻¹;  responsibilities r_k ∝ π_k N(x | μ_k, Σ_k)
//
// W_k is lower triangular (d × d f32), or diagonal (d f32). The moments of a component are taken about its current mean,
// so that little cancels in the M-step (mixture-update.ts). With δ = x − μ_k, and rows padded to `paddedColumns`:
//
//   moments   Σ w r │ padding │ Σ w r δ │ Σ w r δ δᵀ, of which the lower triangle counts; or Σ w r δ²
//
// Products read their operands as panels, which are contiguous: four rows, column after column, or four columns, row
// after row. A panel of f32 has eight columns.
import { row_dense, STORAGE_F32 } from '../data';
import { multiplyStrided } from '../linalg/gemm-strided';
import { ADJACENT, multiplyRows } from '../linalg/tile';
import { exp64x2, log64x2 } from '../math';
import { high64, low64, madd64 } from '../simd';

/** The most rows of a call. */
@binding const MIXTURE_ROWS: i32 = 64;
/** Bytes of a number for each of these rows. */
export const LINE: usize = <usize>MIXTURE_ROWS << 3;
/** A row with a smaller responsibility is left out of a component's moments. Most are, once components are apart. */
export const MIN_RESPONSIBILITY: f64 = 1e-12;
/** The same for f32 products. They follow an E-step in f32, whose responsibilities are off by more than this. */
const MIN_FLOAT_RESPONSIBILITY: f64 = 1e-7;

@binding
@inline
export function paddedColumns(d: i32): i32 {
  return d + 3 & ~3;
}

@binding
@inline
export function countMomentCells(d: i32, isFull: i32): i32 {
  if (isFull) return 2 + paddedColumns(d) * (1 + paddedColumns(d));
  return 2 + 2 * paddedColumns(d);
}

/** The rows; their panels; their differences from a mean; 4 lines of products; a row, a panel of W, or a mean and 4 rows of f32. */
@binding
function mixtureScratchBytes(d: i32): usize {
  return LINE * <usize>(3 * paddedColumns(d) + 4) + 32 * <usize>paddedColumns(d);
}

/** Bytes of the results of mixture_expect: a line for each component, and one for the log densities. */
@binding
function mixtureResultBytes(K: i32): usize {
  return LINE * <usize>(K + 1);
}

/** out ← ‖w (x − μ)‖², for as many rows as fill `bytes` of it. */
function measureDiagonal(bytes: usize, d: i32, panels: usize, mean: usize, factor: usize, out: usize): void {
  for (let at: usize = 0, panelBytes = <usize>d << 5; at < bytes; at += 64) {
    let a = f64x2.splat(0), b = a, c = a, e = a;
    for (let j: usize = 0, x = panels + at * <usize>d; j < <usize>d << 2; j += 4, x += 32) {
      const centre = low64(v128.load32_splat(mean + j)), w = low64(v128.load32_splat(factor + j)), y = x + panelBytes;
      const p = f64x2.mul(w, f64x2.sub(v128.load(x), centre)), q = f64x2.mul(w, f64x2.sub(v128.load(x, 16), centre));
      const r = f64x2.mul(w, f64x2.sub(v128.load(y), centre)), s = f64x2.mul(w, f64x2.sub(v128.load(y, 16), centre));
      a = madd64(p, p, a), b = madd64(q, q, b), c = madd64(r, r, c), e = madd64(s, s, e);
    }
    v128.store(out + at, a), v128.store(out + at, b, 16), v128.store(out + at, c, 32), v128.store(out + at, e, 48);
  }
}

/** out ← ‖W (x − μ)‖², four rows of W at a time, each up to its diagonal. */
function measureFull(bytes: usize, d: i32, panels: usize, mean: usize, factor: usize, differences: usize, products: usize, out: usize): void {
  for (let at: usize = 0; at < bytes * <usize>d; ) {
    for (let j: usize = 0; j < <usize>d << 2; j += 4, at += 32) {
      const centre = low64(v128.load32_splat(mean + j));
      v128.store(differences + at, f64x2.sub(v128.load(panels + at), centre));
      v128.store(differences + at, f64x2.sub(v128.load(panels + at, 16), centre), 16);
    }
  }
  const panel = products + 4 * LINE;
  for (let top = 0, across = <usize>d << 2; top < d; top += 4, factor += across << 2) {
    const rows = min(4, d - top), b = rows > 1 ? factor + across : factor, c = rows > 2 ? b + across : b, e = rows > 3 ? c + across : c;
    const panelEnd = panel + (<usize>(top + rows) << 5);
    for (let j: usize = 0, to = panel; to < panelEnd; j += 4, to += 32) {
      v128.store(to, low64(v128.load32_lane(b + j, v128.load32_zero(factor + j), 1)));
      v128.store(to, low64(v128.load32_lane(e + j, v128.load32_zero(c + j), 1)), 16);
    }
    multiplyRows<f64, f64>(ADJACENT, 0, rows, bytes, 0, 0, 0, 0, panel, 32, panelEnd, differences, 32, <usize>d << 5, LINE, products);
    for (let at: usize = 0; at < bytes; at += 16) {
      let sum = top ? v128.load(out + at) : f64x2.splat(0);
      for (let y = products + at, end = y + <usize>rows * LINE; y < end; y += LINE) sum = madd64(v128.load(y), v128.load(y), sum);
      v128.store(out + at, sum);
    }
  }
}

/** measureFull with f32 products, at twice the speed. Their errors are like those from rounding W. */
function measureFullFloats(bytes: usize, d: i32, panels: usize, mean: usize, factor: usize, differences: usize, products: usize, out: usize): void {
  const across = <usize>d << 2, floatBytes = bytes >> 1;
  for (let at: usize = 0; at < floatBytes; at += 16) {
    for (let j: usize = 0, to = differences + at; j < across; j += 4, panels += 32, to += floatBytes) {
      const x = v128.shuffle<f64>(f32x4.demote_f64x2_zero(v128.load(panels)), f32x4.demote_f64x2_zero(v128.load(panels, 16)), 0, 2);
      v128.store(to, f32x4.sub(x, v128.load32_splat(mean + j)));
    }
  }
  memory.fill(out, 0, bytes);
  for (let top = 0; top < d; top += 4, factor += across << 2) {
    const rows = min(4, d - top);
    multiplyStrided<f32>(0, rows, floatBytes, top + rows, across, 4, factor, floatBytes, differences, LINE, products);
    for (let at: usize = 0; at < bytes; at += 32) {
      let low = v128.load(out + at), high = v128.load(out + at, 16);
      for (let y = products + (at >> 1), end = y + <usize>rows * LINE; y < end; y += LINE) {
        const a = low64(v128.load(y)), b = high64(v128.load(y));
        low = madd64(a, a, low), high = madd64(b, b, high);
      }
      v128.store(out + at, low), v128.store(out + at, high, 16);
    }
  }
}

/** Turns K lines of squared distances into responsibilities, and writes the log densities after them. */
export function normalizeLines(bytes: usize, K: i32, constants: usize, lines: usize): void {
  const size = <usize>K * LINE;
  for (let first = lines; first < lines + bytes; first += 16) {
    let highest = f64x2.splat(-Infinity), sum = f64x2.splat(0);
    for (let at = first, c = constants; at < first + size; at += LINE, c += 8) {
      const score = f64x2.sub(v128.load64_splat(c), f64x2.mul(f64x2.splat(0.5), v128.load(at)));
      v128.store(at, score);
      highest = f64x2.pmax(highest, score);
    }
    for (let at = first; at < first + size; at += LINE) {
      // The floor keeps subnormal numbers, which are slow, out of the moments.
      const e = exp64x2(f64x2.pmax(f64x2.sub(v128.load(at), highest), f64x2.splat(-300)));
      v128.store(at, e);
      sum = f64x2.add(sum, e);
    }
    for (let at = first; at < first + size; at += LINE) v128.store(at, f64x2.div(v128.load(at), sum));
    v128.store(first + size, f64x2.add(highest, log64x2(sum)));
  }
}

/**
 * Writes the responsibilities and log densities of up to MIXTURE_ROWS rows to `lines`. constants: c_k (f64).
 * usesFloats: the products with a full W are f32. `scratch` keeps the rows for mixture_add_moments. work: `rowWorkBytes`.
 */
export function mixture_expect(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, isFull: i32, usesFloats: i32, means: usize,
  factors: usize, constants: usize, lines: usize, scratch: usize, work: usize,
): void {
  const padded = <usize>paddedColumns(d), block = padded * LINE, bytes = <usize>(count + 7 & ~7) << 3;
  const panels = scratch + block, differences = panels + block, products = differences + block;
  for (let i: usize = 0, row = products + 4 * LINE; i < bytes >> 3; i++) {
    const entry = directory + (min(i, <usize>count - 1) << 4);
    if (storage == STORAGE_F32 && scale == 1) row = load<usize>(entry);
    else row_dense(storage, entry, d, scale, row, work);
    const to = scratch + (i * padded << 3), lane = panels + ((i & ~3) * <usize>d + (i & 3) << 3);
    for (let j: usize = 0; j < <usize>d; j++) {
      const x = <f64>load<f32>(row + (j << 2));
      store<f64>(to + (j << 3), x);
      store<f64>(lane + (j << 5), x);
    }
    for (let j = <usize>d; j < padded; j++) store<f64>(to + (j << 3), 0);
  }
  for (let k: usize = 0, meanBytes = <usize>d << 2; k < <usize>K; k++, means += meanBytes) {
    const factor = factors + k * meanBytes * (isFull ? <usize>d : 1), line = lines + k * LINE;
    if (!isFull) measureDiagonal(bytes, d, panels, means, factor, line);
    else if (usesFloats) measureFullFloats(bytes, d, panels, means, factor, differences, products, line);
    else measureFull(bytes, d, panels, means, factor, differences, products, line);
  }
  normalizeLines(bytes, K, constants, lines);
}

/** Writes each row's likeliest component (i32), its responsibilities (f32) unless that address is 0, and its log density. */
export function mixture_read_lines(count: i32, K: i32, lines: usize, best: usize, probabilities: usize, densities: usize): void {
  for (let i: usize = 0; i < <usize>count; i++, lines += 8) {
    let top: usize = 0;
    for (let k: usize = 0; k < <usize>K; k++) {
      const r = load<f64>(lines + k * LINE);
      if (r > load<f64>(lines + top * LINE)) top = k;
      if (probabilities) store<f32>(probabilities + (i * <usize>K + k << 2), <f32>r);
    }
    store<usize>(best + (i << 2), top);
    store<f64>(densities + (i << 3), load<f64>(lines + <usize>K * LINE));
  }
}

/** Gives each row entirely to its likeliest component. */
export function mixture_harden(count: i32, K: i32, lines: usize): void {
  for (const end = lines + (<usize>count << 3); lines < end; lines += 8) {
    let top = lines, highest: f64 = 0;
    for (let at = lines; at < lines + <usize>K * LINE; at += LINE) {
      if (load<f64>(at) > highest) top = at, highest = load<f64>(at);
      store<f64>(at, 0);
    }
    store<f64>(top, 1);
  }
}

/** Σ w ln p(x) over the rows of the last mixture_expect. weights: f64, or 0. */
export function mixture_sum_densities(count: i32, K: i32, weights: usize, lines: usize): f64 {
  let sum: f64 = 0;
  for (let at: usize = 0; at < <usize>count << 3; at += 8) sum += (weights ? load<f64>(weights + at) : 1) * load<f64>(lines + <usize>K * LINE + at);
  return sum;
}

/** Adds Σ z zᵀ over `count` rows z in panels of f32 to the lower triangle of `sums`. strip: scratch for 4 rows of f32. */
function addFloatProducts(count: i32, padded: usize, panels: usize, panelBytes: usize, strip: usize, sums: usize): void {
  for (let top: usize = 0, stripBytes = padded << 2; top < padded; top += 4) {
    const first = panels + (top >> 3) * panelBytes + ((top & 4) << 2), bytes = top + 4 << 2;
    multiplyRows<f32, f32>(ADJACENT, 0, 4, bytes, 0, 0, 0, 0, first, 32, first + (<usize>count << 5), panels, 32, panelBytes, stripBytes, strip);
    for (let row = strip; row < strip + 4 * stripBytes; row += stripBytes, sums += padded << 3) {
      for (let at = row, to = sums; at < row + bytes; at += 16, to += 32) {
        v128.store(to, f64x2.add(v128.load(to), low64(v128.load64_zero(at))));
        v128.store(to, f64x2.add(v128.load(to, 16), low64(v128.load64_zero(at, 8))), 16);
      }
    }
  }
}

/**
 * Adds the rows of the last mixture_expect to the `moments` of all components. usesFloats: the products δ δᵀ of this call
 * are summed in f32; mixture_conditioning tells whether that was accurate enough.
 */
export function mixture_add_moments(
  count: i32, d: i32, K: i32, isFull: i32, usesFloats: i32, weights: usize, means: usize, lines: usize, scratch: usize,
  moments: usize,
): void {
  const padded = paddedColumns(d), rowBytes = <usize>padded << 3, block = <usize>padded * LINE;
  const scaled = scratch + 2 * block, mean = scaled + block + 4 * LINE, panelBytes = <usize>count << 5;
  const hasFloats = isFull && usesFloats, least = hasFloats ? MIN_FLOAT_RESPONSIBILITY : MIN_RESPONSIBILITY;
  for (; K > 0; K--, means += <usize>d << 2, lines += LINE, moments += <usize>countMomentCells(d, isFull) << 3) {
    for (let j = 0; j < padded; j++) store<f64>(mean + (<usize>j << 3), j < d ? <f64>load<f32>(means + (<usize>j << 2)) : 0);
    const first = moments + 16, second = first + rowBytes;
    let kept = 0;
    for (let i: usize = 0, x = scratch; i < <usize>count << 3; i += 8, x += rowBytes) {
      if (load<f64>(lines + i) < least) continue;
      const weight = load<f64>(lines + i) * (weights ? load<f64>(weights + i) : 1), w = f64x2.splat(weight), root = f64x2.sqrt(w);
      store<f64>(moments, load<f64>(moments) + weight);
      for (let at: usize = 0, to = scaled + (<usize>kept << 5); at < rowBytes; at += 32) {
        const low = f64x2.sub(v128.load(x + at), v128.load(mean + at)), high = f64x2.sub(v128.load(x + at, 16), v128.load(mean + at, 16));
        const weightedLow = f64x2.mul(w, low), weightedHigh = f64x2.mul(w, high);
        v128.store(first + at, f64x2.add(v128.load(first + at), weightedLow));
        v128.store(first + at, f64x2.add(v128.load(first + at, 16), weightedHigh), 16);
        if (hasFloats) {
          v128.store(to, v128.shuffle<f64>(f32x4.demote_f64x2_zero(f64x2.mul(root, low)), f32x4.demote_f64x2_zero(f64x2.mul(root, high)), 0, 2));
          to += at & 32 ? panelBytes - 16 : 16;
        } else if (isFull) {
          v128.store(to, f64x2.mul(root, low));
          v128.store(to, f64x2.mul(root, high), 16);
          to += panelBytes;
        } else {
          v128.store(second + at, madd64(weightedLow, low, v128.load(second + at)));
          v128.store(second + at, madd64(weightedHigh, high, v128.load(second + at, 16)), 16);
        }
      }
      kept++;
    }
    if (!isFull || kept == 0) continue;
    if (hasFloats) {
      addFloatProducts(kept, padded, scaled, panelBytes, mean + rowBytes, second);
      continue;
    }
    for (let top: usize = 0, panel = scaled; top < rowBytes; top += 32, panel += panelBytes) {
      const end = panel + (<usize>kept << 5), sums = second + top * <usize>padded;
      multiplyRows<f64, f64>(ADJACENT, 1, 4, top + 32, 0, 0, 0, 0, panel, 32, end, scaled, 32, panelBytes, rowBytes, sums);
    }
  }
}
