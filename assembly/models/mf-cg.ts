// Alternating least squares by conjugate gradients (Takács, Pilászy and Tikk 2011), for explicit ratings. A row starts
// from its previous value, so a few steps suffice, and their cost is linear in the rank. For m ratings (x_j, v_j):
//
//   min Σ_j y_j² + λ m ‖p‖²      y_j = v_j − p·x_j      g = Σ_j y_j x_j − λ m p      t_j = d·x_j for the direction d
//
// The bias is eliminated exactly, by centring y and t. The plan and the part are those of mf-rows.ts.
import { hsum, madd } from '../simd';
import { PartRatings, RowsPlan } from './mf-plan';
import { copyVectors, squares64 } from './mf-rows';
import { dots4, PREFETCH_ROWS, prefetchRows } from './mf-systems';

const MIN_STEPS: i32 = 2;
const MAX_STEPS: i32 = 8;
/** A row takes another step if the last one gained more than this share of its remaining loss. */
const MIN_GAIN: f64 = 0.1;

/** t_j ← d·x_j. `rows` holds the addresses of the x_j in `end` bytes, padded to whole vectors. */
function multiply(end: usize, bytes: usize, rows: usize, d: usize, t: usize): void {
  for (const last = rows + end; rows < last; rows += 16, t += 16) {
    v128.store(t, dots4(bytes, d, load<usize>(rows), load<usize>(rows, 4), load<usize>(rows, 8), load<usize>(rows, 12)));
  }
}

/** g += Σ_j y_j x_j. The padding of y is 0. */
function addTransposed(end: usize, bytes: usize, rows: usize, y: usize, g: usize): void {
  for (const last = rows + end; rows < last; rows += 16, y += 16) {
    const x0 = load<usize>(rows), x1 = load<usize>(rows, 4), x2 = load<usize>(rows, 8), x3 = load<usize>(rows, 12);
    const y0 = v128.load32_splat(y), y1 = v128.load32_splat(y, 4), y2 = v128.load32_splat(y, 8), y3 = v128.load32_splat(y, 12);
    let k: usize = 0;
    do {
      const low = madd(y1, v128.load(x1 + k), f32x4.mul(y0, v128.load(x0 + k)));
      const sum = madd(y3, v128.load(x3 + k), madd(y2, v128.load(x2 + k), low));
      v128.store(g + k, f32x4.add(sum, v128.load(g + k)));
      k += 16;
    } while (k < bytes);
  }
}

/** y ← a x + b y. */
// @ts-ignore: decorator
@inline
function combine(bytes: usize, a: f32, x: usize, b: f32, y: usize): void {
  const u = f32x4.splat(a), v = f32x4.splat(b);
  for (let k: usize = 0; k < bytes; k += 16) v128.store(y + k, madd(u, v128.load(x + k), f32x4.mul(v, v128.load(y + k))));
}

/** Unused factors decay toward 0. This clears them before their products become subnormal, which is slow. */
// @ts-ignore: decorator
@inline
function flushTiny(bytes: usize, p: usize): void {
  const limit = f32x4.splat(1e-18);
  for (const end = p + bytes; p < end; p += 16) v128.store(p, v128.andnot(v128.load(p), f32x4.lt(f32x4.abs(v128.load(p)), limit)));
}

/** Clears the padding of y. With a bias, it subtracts the mean, and returns it. */
function centre(end: usize, hasBias: bool, y: usize): f32 {
  const last = y + ((end - 4) & ~15), mask = i32x4.lt_s(i32x4(0, 4, 8, 12), i32x4.splat(<i32>(y + end - last)));
  let mean: f32 = 0;
  if (hasBias) {
    let sum = v128.and(v128.load(last), mask);
    for (let at = y; at < last; at += 16) sum = f32x4.add(sum, v128.load(at));
    mean = hsum(sum) / <f32>(end >>> 2);
    const means = f32x4.splat(mean);
    for (let at = y; at <= last; at += 16) v128.store(at, f32x4.sub(v128.load(at), means));
  }
  v128.store(last, v128.and(v128.load(last), mask));
  return mean;
}

/** Writes the addresses of the rated rows to `rows`, and the residuals of p to y. */
function openRow(
  end: usize, bytes: usize, rowBytes: usize, ids: usize, values: usize, other: usize, p: usize, rows: usize, y: usize,
): void {
  for (let from: usize = 0; from < end; from += 4 * PREFETCH_ROWS) {
    const to = min(end, from + 4 * PREFETCH_ROWS);
    prefetchRows(from, end, ids, other, rowBytes, y + from);
    for (let j = from; j < ((to + 12) & ~15); j += 4) {
      store<usize>(rows + j, other + <usize>load<u32>(ids + min(j, end - 4)) * rowBytes);
    }
    multiply(to - from, bytes, rows + from, p, y + from);
    for (let j = from; j < to; j += 4) store<f32>(y + j, load<f32>(values + j) - load<f32>(y + j));
  }
}

/**
 * Improves the factors p, whose bias lanes are 0, and updates their residuals y. Returns the change of the bias. Two
 * rows after p are scratch, as is t.
 */
function descend(end: usize, bytes: usize, hasBias: bool, ridge: f32, rows: usize, p: usize, y: usize, t: usize): f32 {
  const g = p + bytes, d = g + bytes, lanes = <i32>(bytes >>> 2), count = <i32>(end >>> 2), padded = (count + 3) & ~3;
  const decay = f32x4.splat(-ridge);
  let shift = centre(end, hasBias, y), previous: f32 = Infinity;
  for (let step = 1; step <= MAX_STEPS; step++) {
    for (let k: usize = 0; k < bytes; k += 16) v128.store(g + k, f32x4.mul(decay, v128.load(p + k)));
    addTransposed(end, bytes, rows, y, g);
    if (hasBias) store<i64>(g, 0);
    const norm = <f32>sqrt<f64>(squares64(lanes, g));
    if (norm < 1e-30) break;
    // d is divided by ‖g‖, which keeps its products in the range of f32.
    const inverse = f32x4.splat(1 / norm), keep = f32x4.splat(norm / previous), old = step == 1 ? g : d;
    let slopes = f32x4.splat(0), squares = slopes;
    for (let k: usize = 0; k < bytes; k += 16) {
      const gradient = v128.load(g + k), direction = madd(inverse, gradient, f32x4.mul(keep, v128.load(old + k)));
      v128.store(d + k, direction);
      slopes = madd(gradient, direction, slopes);
      squares = madd(direction, direction, squares);
    }
    previous = norm;
    multiply(end, bytes, rows, d, t);
    const mean = centre(end, hasBias, t), slope = <f64>hsum(slopes);
    // The last term damps a direction that only imitates the bias: its centred products are rounding errors.
    const curvature = squares64(padded, t) + <f64>ridge * hsum(squares) + 1e-6 * <f64>count * mean * mean;
    if (curvature < 1e-30) break;
    const length = <f32>(slope / curvature);
    combine(bytes, length, d, 1, p);
    combine(end, -length, t, 1, y);
    shift -= length * mean;
    if (step >= MIN_STEPS && slope * length <= MIN_GAIN * (squares64(padded, y) + squares64(lanes, p) * ridge)) break;
  }
  return shift;
}

/**
 * Updates rows [first, last) of a part; only their first `lanes` numbers, a multiple of 4, are not 0. Adds two f64 to
 * `sums`: Σ y² and Σ m ‖p‖².
 */
export function mf_rows_cg(first: i32, last: i32, lanes: i32, plan: usize, part: usize, sums: usize): void {
  const fields = changetype<RowsPlan>(plan);
  const ratings = changetype<PartRatings>(part);
  const bytes = <usize>lanes << 2, rowBytes = <usize>fields.otherBytes, free = fields.free, hasBias = free >= 0;
  const lambda = fields.lambda, omega = fields.omega, p = fields.work, rows = p + 3 * bytes;
  let errors: f64 = 0, penalties: f64 = 0;
  for (let row = <usize>first; row < <usize>last; row++) {
    const start = load<usize>(ratings.starts + (row << 2)) << 2;
    const end = (load<usize>(ratings.ends + (row << 2)) << 2) - start;
    if (end == 0) continue;
    const count = <i32>(end >>> 2), padded = (end + 12) & ~15, before = rows + padded, y = before + padded;
    const own = fields.own + row * rowBytes, biasLanes = load<i64>(own);
    const ids = ratings.ids + start, values = ratings.values + start;
    openRow(end, bytes, rowBytes, ids, values, fields.other, own, rows, before);
    if (hasBias) store<i64>(own, 0);
    copyVectors(y, before, end);
    copyVectors(p, own, bytes);
    const shift = descend(end, bytes, hasBias, lambda * <f32>count, rows, p, y, y + padded);
    combine(bytes, omega, p, 1 - omega, own);
    flushTiny(bytes, own);
    combine(end, 1 - omega, before, omega, y);
    errors += squares64(count, y);
    penalties += squares64(lanes, own) * <f64>count;
    if (!hasBias) continue;
    const bias = own + (<usize>free << 2);
    store<i64>(own, biasLanes);
    store<f32>(bias, load<f32>(bias) + omega * shift);
  }
  store<f64>(sums, load<f64>(sums) + errors);
  store<f64>(sums, load<f64>(sums, 8) + penalties, 8);
}
