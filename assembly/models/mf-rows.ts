// Least squares for the rows of one side, users or items, with the rows of the other side fixed. The methods are
// alternating least squares, coordinate descent (CCD++), and block descent, which is between the two (like iALS++,
// Rendle et al. 2021). The lanes of a row are cut into blocks of b. A row p has ratings (x_j, v_j), where x_j is the
// other side's row, multiplied by √w_j if ratings have weights. With y_j = v_j − p·x_j, a step for block B is:
//
//   (Σ_j x_jB x_jBᵀ + G_BB + Λ) δ = Σ_j y_j x_jB − (G p)_B − Λ p_B     p_B += ω δ    y_j −= ω δ·x_jB
//
// G is Σ x xᵀ over the other side's rows for implicit feedback, else 0. A zero pivot leaves its lane as it is,
// since any solution of a singular system is a minimum. With ω in (0, 2), no step raises the objective.
//
//   rows          [rows][blocks][b lanes]; padding is 0
//   plan, part    a RowsPlan and a PartRatings: mf-plan.ts
import { high64, hsum64, low64 } from '../simd';
import { dot64 } from './mf';
import { CHUNK, NON_NEGATIVE, PartRatings, PENALTY_PER_RATING, RowsPlan } from './mf-plan';
import {
  addMoments, solveByElimination, gather, gatherBlocks, solveNonNegative, subtractDots, subtractRows,
} from './mf-systems';

/** For a few vectors, this is faster than memory.copy, which calls into the runtime. */
// @ts-ignore: decorator
@inline
export function copyVectors(to: usize, from: usize, bytes: usize): void {
  for (let k: usize = 0; k < bytes; k += 16) v128.store(to + k, v128.load(from + k));
}

/** Clears g, and H from its diagonal tiles to its right-hand side. */
function clearSystem(bytes: usize, H: usize, stride: usize, g: usize): void {
  const zero = f32x4.splat(0);
  for (let i: usize = 0; i < bytes; i += 16, H += stride << 2) {
    v128.store(g + i, zero);
    for (let at = H + i; at <= H + bytes; at += 16) {
      v128.store(at, zero);
      v128.store(at + stride, zero);
      v128.store(at + 2 * stride, zero);
      v128.store(at + 3 * stride, zero);
    }
  }
}

/** Σ of the squares of `count` f32, in f64. */
// @ts-ignore: decorator
@inline
export function squares64(count: i32, y: usize): f64 {
  let s = f64x2.splat(0);
  let j = 0;
  for (; j + 4 <= count; j += 4) {
    const v = v128.load(y);
    const a = low64(v), b = high64(v);
    s = f64x2.add(s, f64x2.add(f64x2.mul(a, a), f64x2.mul(b, b)));
    y += 16;
  }
  let sum = hsum64(s);
  for (; j < count; j++) {
    const v = <f64>load<f32>(y);
    sum += v * v;
    y += 4;
  }
  return sum;
}

/**
 * Implicit feedback: the term that a rating adds to the objective on top of Σ (p·q)². It is (1+w)(1−s)² − s², computed
 * from √w and √w·s, or 0 if w = 0.
 */
// @ts-ignore: decorator
@inline
function implicitLoss(root: f64, scaled: f64): f64 {
  if (root == 0) return 0;
  const w = root * root;
  return 1 + w - (2 * (1 + w) * scaled) / root + scaled * scaled;
}

/**
 * Adds the terms that do not depend on ratings to the system of block B: G for implicit feedback, the penalty, and
 * the constant lane.
 */
function addConstantTerms(b: i32, blocks: i32, B: i32, plan: RowsPlan, ridge: f32): void {
  const fixed = plan.fixed, free = plan.free, base = plan.moments;
  const bytes = <usize>b << 2, lanes = bytes * <usize>blocks, stride = bytes + 16;
  const p = plan.work, H = p + lanes, g = H + <usize>b * stride;
  if (base) subtractDots(b, lanes, base + <usize>(B * b) * lanes, p, g);
  for (let i: usize = 0; i < bytes; i += 4) {
    const target = H + (i >>> 2) * stride;
    let gradient = load<f32>(g + i);
    const at = <usize>B * bytes + i;
    if (base) {
      const square = base + (at >>> 2) * lanes + <usize>B * bytes;
      for (let k = i & ~15; k < bytes; k += 16) {
        v128.store(target + k, f32x4.add(v128.load(target + k), v128.load(square + k)));
      }
    }
    if (<i32>(at >>> 2) != free) {
      gradient -= ridge * load<f32>(p + at);
      store<f32>(target + i, load<f32>(target + i) + ridge);
    }
    store<f32>(target + bytes, gradient);
  }
  if (B > 0 || fixed < 0) return;
  for (let i: usize = 0; i < bytes; i += 4) {
    store<f32>(H + (i >>> 2) * stride + (<usize>fixed << 2), 0);
    store<f32>(H + <usize>fixed * stride + i, 0);
  }
  store<f32>(H + <usize>fixed * stride + bytes, 0);
}

/**
 * Solves blocks [from, to) of rows [first, last) of a part, one after the other. Adds two f64 to `sums`: Σ of the
 * squared errors, or of `implicitLoss`; and Σ ‖p‖², times the number of ratings if the penalty is per rating.
 *
 *   applied ≥ 0   the other side has changed block `applied`. Its deltas are first applied to the stored
 *                 `residuals`. Ratings must be unweighted
 *   applied −1    residuals are recomputed from the values and the whole rows at `other`, and are stored if the
 *                 part has a `residuals` buffer
 */
export function mf_rows(
  first: i32, last: i32, from: i32, to: i32, applied: i32, plan: usize, part: usize, sums: usize,
): void {
  const fields = changetype<RowsPlan>(plan);
  const ratings = changetype<PartRatings>(part);
  const b = fields.b, blocks = fields.blocks;
  const otherBytes = <usize>fields.otherBytes;
  const fixed = fields.fixed, free = fields.free;
  const nonNegative = fields.flags & NON_NEGATIVE, perRating = fields.flags & PENALTY_PER_RATING;
  const gatherBytes = <usize>fields.gatherBytes;
  const lambda = fields.lambda, omega = fields.omega;
  const ownRows = fields.own, other = fields.other;
  const ownDeltas = fields.ownDeltas, otherDeltas = fields.otherDeltas;
  const bytes = <usize>b << 2, lanes = bytes * <usize>blocks;
  const stride = bytes + 16;
  const p = fields.work, H = p + lanes, g = H + <usize>b * stride, d = g + bytes;
  const diagonal = d + bytes, X = diagonal + bytes;
  const Y = X + gatherBytes;
  const weightsAt = ratings.weights, residualsAt = ratings.residuals;
  let errors: f64 = 0, penalties: f64 = 0;
  for (let row = first; row < last; row++) {
    const start = <usize>load<i32>(ratings.starts + (<usize>row << 2));
    const count = load<i32>(ratings.ends + (<usize>row << 2)) - <i32>start;
    if (count == 0) continue;
    const address = ownRows + <usize>row * lanes;
    copyVectors(p, address, lanes);
    const ids = ratings.ids + (start << 2);
    const values = ratings.values + (start << 2);
    const weights = weightsAt ? weightsAt + (start << 2) : 0;
    const y = residualsAt ? residualsAt + (start << 2) : Y;
    const low = applied < 0 ? 0 : from;
    const cached = <usize>count * bytes * <usize>(applied < 0 ? blocks : to - from) <= gatherBytes;
    if (applied < 0) for (let j: usize = 0; j < <usize>count << 2; j += 4) store<f32>(y + j, load<f32>(values + j));
    if (applied < 0 && cached) gatherBlocks(count, bytes, blocks, ids, weights, other, p, y, X);
    else if (applied < 0) {
      for (let B = 0; B < blocks; B++) {
        const rows = other + <usize>B * bytes;
        for (let c = 0; c < count; c += CHUNK) {
          const size = min(CHUNK, count - c), skip = <usize>c << 2;
          gather(size, bytes, otherBytes, ids + skip, weights ? weights + skip : 0, rows, X);
          subtractDots(size, bytes, X, p + <usize>B * bytes, y + skip);
        }
      }
    } else subtractRows(count, bytes, ids, otherDeltas, p + <usize>applied * bytes, y);
    const ridge = perRating ? lambda * <f32>count : lambda;
    for (let B = from; B < to; B++) {
      const rows = other + <usize>B * bytes, pB = p + <usize>B * bytes;
      clearSystem(bytes, H, stride, g);
      for (let c = 0; c < count; c += CHUNK) {
        const size = min(CHUNK, count - c), skip = <usize>c << 2;
        const x = cached ? X + (<usize>(B - low) * <usize>count + <usize>c) * bytes : X;
        if (!cached || applied >= 0) gather(size, bytes, otherBytes, ids + skip, weights ? weights + skip : 0, rows, x);
        addMoments(size, bytes, x, H, stride, y + skip, g);
      }
      addConstantTerms(b, blocks, B, fields, ridge);
      if (nonNegative) solveNonNegative(b, H, stride, pB, d, B == 0 ? free : -1);
      else solveByElimination(b, H, stride, d, diagonal);
      for (let i: usize = 0; i < bytes; i += 16) {
        const step = f32x4.mul(v128.load(d + i), f32x4.splat(omega));
        v128.store(d + i, step);
        v128.store(pB + i, f32x4.add(v128.load(pB + i), step));
      }
      for (let c = 0; c < count; c += CHUNK) {
        const size = min(CHUNK, count - c), skip = <usize>c << 2;
        const x = cached ? X + (<usize>(B - low) * <usize>count + <usize>c) * bytes : X;
        if (!cached) gather(size, bytes, otherBytes, ids + skip, weights ? weights + skip : 0, rows, x);
        subtractDots(size, bytes, x, d, y + skip);
      }
      copyVectors(address + <usize>B * bytes, pB, bytes);
      if (ownDeltas) copyVectors(ownDeltas + <usize>row * bytes, d, bytes);
    }
    if (weights) {
      for (let j: usize = 0; j < <usize>count << 2; j += 4) {
        errors += implicitLoss(<f64>load<f32>(weights + j), <f64>load<f32>(values + j) - <f64>load<f32>(y + j));
      }
    } else errors += squares64(count, y);
    let norm = squares64(<i32>(lanes >>> 2), p);
    for (let lane = 0; lane < 2 && fixed >= 0; lane++) {
      const value = <f64>load<f32>(p + (<usize>lane << 2));
      norm -= value * value;
    }
    penalties += norm * (perRating ? <f64>count : 1);
  }
  store<f64>(sums, load<f64>(sums) + errors);
  store<f64>(sums, load<f64>(sums, 8) + penalties, 8);
}

/** G ← Σ x xᵀ over n rows of rowBytes bytes, both triangles. */
export function mf_moments(n: i32, rowBytes: i32, rows: usize, G: usize): void {
  const bytes = <usize>rowBytes;
  memory.fill(G, 0, (bytes >>> 2) * bytes);
  for (; n > 0; n -= CHUNK, rows += <usize>CHUNK * bytes) addMoments(min(CHUNK, n), bytes, rows, G, bytes, 0, 0);
  for (let i: usize = 0; i < bytes; i += 4) {
    for (let j: usize = 0; j < i; j += 4) {
      store<f32>(G + (i >>> 2) * bytes + j, load<f32>(G + (j >>> 2) * bytes + i));
    }
  }
}

/**
 * Measures the objective in f64, without changing rows, over rows [first, last) of a part. Adds two numbers to the
 * f64 at `sums`: Σ of the squared errors, or of `implicitLoss`; and Σ ‖p‖² over the lanes from `skip` on, multiplied by
 * the number of ratings if `perRating` is set. other = 0: no errors are computed.
 */
export function mf_rows_error(
  first: i32, last: i32, rowBytes: i32, skip: i32, perRating: i32, part: usize, own: usize, other: usize,
  sums: usize,
): void {
  const ratings = changetype<PartRatings>(part);
  let errors: f64 = 0, penalties: f64 = 0;
  for (let row = first; row < last; row++) {
    const start = <usize>load<i32>(ratings.starts + (<usize>row << 2)) << 2;
    const end = <usize>load<i32>(ratings.ends + (<usize>row << 2)) << 2;
    const p = own + <usize>row * <usize>rowBytes;
    for (let j = start; j < end && other != 0; j += 4) {
      const q = other + <usize>load<u32>(ratings.ids + j) * <usize>rowBytes;
      const score = dot64(rowBytes, p, q);
      if (ratings.weights) {
        const root = <f64>load<f32>(ratings.weights + j);
        errors += implicitLoss(root, root * score);
      } else {
        const error = <f64>load<f32>(ratings.values + j) - score;
        errors += error * error;
      }
    }
    let norm: f64 = 0;
    for (let k = <usize>skip << 2; k < <usize>rowBytes; k += 4) {
      norm += <f64>load<f32>(p + k) * <f64>load<f32>(p + k);
    }
    penalties += norm * (perRating ? <f64>((end - start) >>> 2) : 1);
  }
  store<f64>(sums, load<f64>(sums) + errors);
  store<f64>(sums, load<f64>(sums, 8) + penalties, 8);
}
