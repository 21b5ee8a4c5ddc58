// Predicts the items a user chooses. Subspace iteration over the ratings finds item factors a_i, whose dot products
// tell which items are chosen together.
//
//   x_ui = ½ + v / (1 + 2 |v|)        u's preference for i, from the normalized rating v; 0 if not chosen
//   min ½ ‖X − X A Aᵀ‖² + λ ‖A‖²      its minimum: A = V √(1 − λ/w), w the largest eigenvalues of XᵀX, V their vectors
//
//   score of item i for user u  =  p_u·s_i     p_u = Σ_j y_uj a_j     s_i = a_i / (1 − ‖a_i‖²)
//   y_ui = min(x_ui, max(DISLIKE, 1 + slope · v))     a low rating counts against similar items
//
// The first direction is that of popular items, and takes |y|: dislikes do not ask for obscure ones. While the
// directions are searched, `slope` is 0, so y = x.
// The divisor compensates for the product of an item with itself, like zeros on the diagonal of A Aᵀ (Steck 2019).
import { loadValues4 } from './mf';
import { PREFETCH_ROWS, prefetchRows } from './mf-systems';
import { hsum, madd } from '../simd';
import { PartRatings } from './mf-plan';

/** The lowest y. On MovieLens a lower one ranks worse: people also choose much that they do not like. */
@binding const DISLIKE: f32 = -0.05;

/** y for four normalized ratings v. */
// @ts-ignore: decorator
@inline
function choices4(v: v128, slope: f32): v128 {
  const one = f32x4.splat(1);
  const denominator = f32x4.add(one, f32x4.mul(f32x4.splat(2), f32x4.abs(v)));
  const x = f32x4.add(f32x4.splat(0.5), f32x4.div(v, denominator));
  return f32x4.pmin(x, f32x4.pmax(f32x4.splat(DISLIKE), f32x4.add(one, f32x4.mul(f32x4.splat(slope), v))));
}

/** Turns the y of four rows into |y| in the first direction of p, to which they have been added. */
// @ts-ignore: decorator
@inline
function reflectFirst(p: usize, y: v128, z0: usize, z1: usize, z2: usize, z3: usize): void {
  const firsts = f32x4(load<f32>(z0), load<f32>(z1), load<f32>(z2), load<f32>(z3));
  store<f32>(p, load<f32>(p) + hsum(f32x4.mul(f32x4.sub(f32x4.abs(y), y), firsts)));
}

/** Keeps the first `remaining` of four lanes, and sets the others to 0. */
// @ts-ignore: decorator
@inline
function maskTail(x: v128, remaining: i32): v128 {
  return remaining >= 4 ? x : v128.and(x, i32x4.lt_s(i32x4(0, 1, 2, 3), i32x4.splat(remaining)));
}

/** Address of the item row of rating j. Past the last rating it falls back to rating 0; x is 0 there. */
// @ts-ignore: decorator
@inline
function itemRowAddress(items: usize, bytes: usize, ix: usize, j: i32, remaining: i32): usize {
  return items + <usize>load<u16>(ix + (j < remaining ? <usize>j << 1 : 0)) * bytes;
}

/** For all ratings of a block, adds y_ui q_i to p_u, or with `toItems` x_ui p_u to q_i. */
// @ts-ignore: decorator
@inline
function addChoices(
  toItems: bool, runCount: i32, end: i32, rowBytes: i32, runs: usize, ix: usize, values: usize, users: usize,
  items: usize, code: usize, slope: f32,
): void {
  const bytes = <usize>rowBytes, valueBytes: usize = code ? 1 : 4;
  for (; runCount > 0 && load<i32>(runs) < end; runCount--, runs += 8) {
    const p = users + <usize>load<u32>(runs) * bytes;
    for (let remaining = load<i32>(runs, 4); remaining > 0; remaining -= 4) {
      const x = maskTail(choices4(loadValues4(code, values), slope), remaining);
      const q0 = itemRowAddress(items, bytes, ix, 0, remaining), q1 = itemRowAddress(items, bytes, ix, 1, remaining);
      const q2 = itemRowAddress(items, bytes, ix, 2, remaining), q3 = itemRowAddress(items, bytes, ix, 3, remaining);
      const x0 = v128.shuffle<f32>(x, x, 0, 0, 0, 0), x1 = v128.shuffle<f32>(x, x, 1, 1, 1, 1);
      const x2 = v128.shuffle<f32>(x, x, 2, 2, 2, 2), x3 = v128.shuffle<f32>(x, x, 3, 3, 3, 3);
      for (let at: usize = 0; at < bytes; at += 16) {
        const y = v128.load(p + at);
        if (toItems) {
          // Each row is stored before the next is loaded: in an incomplete batch, q0 … q3 can be the same row.
          v128.store(q0 + at, madd(x0, y, v128.load(q0 + at)));
          v128.store(q1 + at, madd(x1, y, v128.load(q1 + at)));
          v128.store(q2 + at, madd(x2, y, v128.load(q2 + at)));
          v128.store(q3 + at, madd(x3, y, v128.load(q3 + at)));
        } else {
          const low = madd(x0, v128.load(q0 + at), f32x4.mul(x1, v128.load(q1 + at)));
          const high = madd(x2, v128.load(q2 + at), f32x4.mul(x3, v128.load(q3 + at)));
          v128.store(p + at, f32x4.add(y, f32x4.add(low, high)));
        }
      }
      if (slope != 0) reflectFirst(p, x, q0, q1, q2, q3);
      const consumed = <usize>min(remaining, 4);
      ix += consumed << 1;
      values += consumed * valueBytes;
    }
  }
}

/** p_u += Σ_i y_ui q_i, for the runs of users before `end` in a block with the layout of mf_block. */
export function mf_choice_users(
  runCount: i32, end: i32, rowBytes: i32, runs: usize, ix: usize, values: usize, users: usize, items: usize, code: usize,
  slope: f32,
): void {
  addChoices(false, runCount, end, rowBytes, runs, ix, values, users, items, code, slope);
}

/** q_i += Σ_u x_ui p_u, for the same runs as mf_choice_users. */
export function mf_choice_items(
  runCount: i32, end: i32, rowBytes: i32, runs: usize, ix: usize, values: usize, users: usize, items: usize, code: usize,
): void {
  addChoices(true, runCount, end, rowBytes, runs, ix, values, users, items, code, 0);
}

/**
 * own ← Σ_j y_j z_j for the n rows of a part with the layout of mf-rows.ts; v = (value − middle) / unit. z_j is row j of
 * `others`. With `areScores`, `others` holds s_j, which is converted back to z_j = a_j.
 */
export function mf_choice_rows(
  n: i32, rowBytes: i32, middle: f32, unit: f32, areScores: i32, part: usize, own: usize, others: usize, slope: f32,
): void {
  const ratings = changetype<PartRatings>(part);
  const bytes = <usize>rowBytes, ids = ratings.ids, values = ratings.values;
  for (let row = 0; row < n; row++) {
    const start = <usize>load<i32>(ratings.starts + (<usize>row << 2)) << 2;
    const end = <usize>load<i32>(ratings.ends + (<usize>row << 2)) << 2;
    const y = own + <usize>row * bytes;
    for (let j = start; j < end; j += 4 * PREFETCH_ROWS) prefetchRows(0, end - j, ids + j, others, bytes, y);
    memory.fill(y, 0, bytes);
    for (let j = start; j < end; j += 16) {
      // The last rating fills an incomplete group of four, with x = 0.
      const j1 = min(j + 4, end - 4), j2 = min(j + 8, end - 4), j3 = min(j + 12, end - 4);
      const z0 = others + <usize>load<u32>(ids + j) * bytes, z1 = others + <usize>load<u32>(ids + j1) * bytes;
      const z2 = others + <usize>load<u32>(ids + j2) * bytes, z3 = others + <usize>load<u32>(ids + j3) * bytes;
      const v = f32x4(load<f32>(values + j), load<f32>(values + j1), load<f32>(values + j2), load<f32>(values + j3));
      let x = maskTail(choices4(f32x4.div(f32x4.sub(v, f32x4.splat(middle)), f32x4.splat(unit)), slope), <i32>((end - j) >>> 2));
      if (areScores) x = f32x4.mul(x, f32x4(unscore(z0, bytes), unscore(z1, bytes), unscore(z2, bytes), unscore(z3, bytes)));
      const x0 = v128.shuffle<f32>(x, x, 0, 0, 0, 0), x1 = v128.shuffle<f32>(x, x, 1, 1, 1, 1);
      const x2 = v128.shuffle<f32>(x, x, 2, 2, 2, 2), x3 = v128.shuffle<f32>(x, x, 3, 3, 3, 3);
      for (let at: usize = 0; at < bytes; at += 16) {
        const sum = madd(x1, v128.load(z1 + at), madd(x0, v128.load(z0 + at), v128.load(y + at)));
        v128.store(y + at, madd(x3, v128.load(z3 + at), madd(x2, v128.load(z2 + at), sum)));
      }
      if (slope != 0) reflectFirst(y, x, z0, z1, z2, z3);
    }
  }
}

/** The factor that converts a row s_i back to a_i. */
function unscore(row: usize, bytes: usize): f32 {
  return 2 / (1 + sqrt<f32>(1 + 4 * sumSquares(row, bytes)));
}

// @ts-ignore: decorator
@inline
function sumSquares(row: usize, bytes: usize): f32 {
  let sum = f32x4.splat(0);
  for (let at: usize = 0; at < bytes; at += 16) sum = madd(v128.load(row + at), v128.load(row + at), sum);
  return hsum(sum);
}

/** q ← Tᵀ q for n rows. turn: the matrix T; work: scratch for one row. */
export function mf_choice_turn(n: i32, rowBytes: i32, rows: usize, turn: usize, work: usize): void {
  const bytes = <usize>rowBytes;
  for (let q = rows; n > 0; n--, q += bytes) {
    memory.copy(work, q, bytes);
    for (let at: usize = 0; at < bytes; at += 16) {
      let sum = f32x4.splat(0), column = turn + at;
      for (let k: usize = 0; k < bytes; k += 4, column += bytes) {
        sum = madd(v128.load32_splat(work + k), v128.load(column), sum);
      }
      v128.store(q + at, sum);
    }
  }
}

/** Replaces n rows a_i by s_i. */
export function mf_choice_scores(n: i32, rowBytes: i32, rows: usize): void {
  const bytes = <usize>rowBytes;
  for (let q = rows; n > 0; n--, q += bytes) {
    // In theory ‖a_i‖ < 1. The lower bound keeps the divisor positive despite rounding errors.
    const factor = f32x4.splat(1 / max<f32>(1 - sumSquares(q, bytes), 1e-3));
    for (let at: usize = 0; at < bytes; at += 16) v128.store(q + at, f32x4.mul(factor, v128.load(q + at)));
  }
}
