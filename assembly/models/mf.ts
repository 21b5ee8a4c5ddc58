// Matrix factorization by SGD, block by block (assembly/models/mf-grid.ts makes the blocks).
//
//   row of user u   p_u = [b_u, 1, f…]      row of item i   q_i = [1, b_i, f…]      K f32, K % 4 = 0
//
// So p_u·q_i = b_u + b_i + Σ f f, and biases need no code of their own. Without biases, all lanes are factors. A lane
// that must stay 1 is masked out of every update.
//
// A batch has up to 4 ratings of one user. p is loaded and stored once for all of them, and their four horizontal
// sums need only one transposition. All ratings of a batch see the same old p and q (a mini-batch of 4 ratings). In
// measurements this cost no accuracy, and was 1.7 times as fast as one rating after the other.
import { hsum64, high64, low64, madd, sums4 } from '../simd';

/**
 * Four normalized values. If `code` is 0 they are f32. Otherwise they are bytes k that stand for scale·k + base, the
 * two f32 at `code`. In this way, ratings on a scale of at most 256 steps take a quarter of the memory.
 */
// @ts-ignore: decorator
@inline
export function loadValues4(code: usize, values: usize): v128 {
  if (!code) return v128.load(values);
  const bytes = v128.load32_zero(values);
  const k = f32x4.convert_i32x4_u(i32x4.extend_low_i16x8_u(i16x8.extend_low_i8x16_u(bytes)));
  return f32x4.add(f32x4.mul(k, v128.load32_splat(code)), v128.load32_splat(code, 4));
}

/** One value, in the same form as for values4. */
// @ts-ignore: decorator
@inline
export function loadValue(code: usize, values: usize): f32 {
  if (!code) return load<f32>(values);
  return <f32>load<u8>(values) * load<f32>(code) + load<f32>(code, 4);
}

/**
 * Mask of the trainable lanes in the first SIMD vector of a user's row. With biases it excludes the constant 1, which
 * is lane 1 of p (and lane 0 of q).
 */
// @ts-ignore: decorator
@inline
function userLaneMask(bias: i32): v128 {
  return bias ? i32x4(-1, 0, -1, -1) : i32x4(-1, -1, -1, -1);
}

// @ts-ignore: decorator
@inline
function itemLaneMask(bias: i32): v128 {
  return bias ? i32x4(0, -1, -1, -1) : i32x4(-1, -1, -1, -1);
}

/**
 * One step on m ≤ 4 ratings of one user. Returns their errors; lanes from m on are 0.
 *
 *   e_j = v_j − p·q_j     p ← p (1 − decay) + Σ_j ηu e_j q_j     q_j ← q_j + η base_j e_j p_old
 *
 * keep: 1 − decay for each lane of vector 0, since the bias has a smaller decay; keepRest: 1 − decay for all other
 * vectors.
 */
// @ts-ignore: decorator
@inline
function stepBatch(
  m: i32, bytes: usize, p: usize, items: usize, ix: usize, v4: v128, bases: usize,
  eta: f32, etaUser: f32, keep: v128, keepRest: v128, userLanes: v128, itemLanes: v128,
): v128 {
  const i0 = <usize>load<u16>(ix), i1 = m > 1 ? <usize>load<u16>(ix, 2) : i0;
  const i2 = m > 2 ? <usize>load<u16>(ix, 4) : i0, i3 = m > 3 ? <usize>load<u16>(ix, 6) : i0;
  const q0 = items + i0 * bytes, q1 = items + i1 * bytes;
  const q2 = items + i2 * bytes, q3 = items + i3 * bytes;
  let x = v128.load(p);
  let a = f32x4.mul(x, v128.load(q0)), b = a, c = a, d = a;
  if (m > 1) b = f32x4.mul(x, v128.load(q1));
  if (m > 2) c = f32x4.mul(x, v128.load(q2));
  if (m > 3) d = f32x4.mul(x, v128.load(q3));
  for (let at: usize = 16; at < bytes; at += 16) {
    x = v128.load(p + at);
    a = madd(x, v128.load(q0 + at), a);
    if (m > 1) b = madd(x, v128.load(q1 + at), b);
    if (m > 2) c = madd(x, v128.load(q2 + at), c);
    if (m > 3) d = madd(x, v128.load(q3 + at), d);
  }
  let e = f32x4.sub(v4, sums4(a, b, c, d));
  if (m == 1) e = v128.and(e, i32x4(-1, 0, 0, 0));
  if (m == 2) e = v128.and(e, i32x4(-1, -1, 0, 0));
  if (m == 3) e = v128.and(e, i32x4(-1, -1, -1, 0));
  const u = f32x4.mul(e, f32x4.splat(etaUser));
  const v = f32x4.mul(e, f32x4.splat(eta));
  const u0 = v128.shuffle<f32>(u, u, 0, 0, 0, 0), u1 = v128.shuffle<f32>(u, u, 1, 1, 1, 1);
  const u2 = v128.shuffle<f32>(u, u, 2, 2, 2, 2), u3 = v128.shuffle<f32>(u, u, 3, 3, 3, 3);
  const v0 = f32x4.mul(v128.shuffle<f32>(v, v, 0, 0, 0, 0), v128.load32_splat(bases + (i0 << 2)));
  const v1 = f32x4.mul(v128.shuffle<f32>(v, v, 1, 1, 1, 1), v128.load32_splat(bases + (i1 << 2)));
  const v2 = f32x4.mul(v128.shuffle<f32>(v, v, 2, 2, 2, 2), v128.load32_splat(bases + (i2 << 2)));
  const v3 = f32x4.mul(v128.shuffle<f32>(v, v, 3, 3, 3, 3), v128.load32_splat(bases + (i3 << 2)));

  // The first SIMD vector is handled separately: only it can hold the constant 1, which must be masked out.
  x = v128.load(p);
  const learned = v128.and(x, itemLanes);
  let y = v128.load(q0);
  let s = f32x4.mul(u0, y);
  v128.store(q0, madd(v0, learned, y));
  if (m > 1) { y = v128.load(q1); s = madd(u1, y, s); v128.store(q1, madd(v1, learned, y)); }
  if (m > 2) { y = v128.load(q2); s = madd(u2, y, s); v128.store(q2, madd(v2, learned, y)); }
  if (m > 3) { y = v128.load(q3); s = madd(u3, y, s); v128.store(q3, madd(v3, learned, y)); }
  v128.store(p, v128.bitselect(madd(x, keep, s), x, userLanes));
  for (let at: usize = 16; at < bytes; at += 16) {
    x = v128.load(p + at);
    y = v128.load(q0 + at);
    s = f32x4.mul(u0, y);
    v128.store(q0 + at, madd(v0, x, y));
    if (m > 1) { y = v128.load(q1 + at); s = madd(u1, y, s); v128.store(q1 + at, madd(v1, x, y)); }
    if (m > 2) { y = v128.load(q2 + at); s = madd(u2, y, s); v128.store(q2 + at, madd(v2, x, y)); }
    if (m > 3) { y = v128.load(q3 + at); s = madd(u3, y, s); v128.store(q3 + at, madd(v3, x, y)); }
    v128.store(p + at, madd(x, keepRest, s));
  }
  return e;
}

/** q ← q / (1 + η x_i), which applies the decay for all of an item's ratings in this slice at once. */
// @ts-ignore: decorator
@inline
function decayItems(
  count: i32, bytes: usize, items: usize, decay: usize, prior: usize, weight: f32, eta: f32, bias: i32,
): void {
  const lanes = itemLaneMask(bias);
  for (let i = 0; i < count; i++) {
    const c = weight * load<f32>(prior + (<usize>i << 2));
    const rest = <f32>1 / (<f32>1 + eta * (c + load<f32>(decay + (<usize>i << 2))));
    const first = <f32>1 / (<f32>1 + eta * c);
    const factor = f32x4.splat(rest);
    let head = factor;
    if (bias) head = f32x4.replace_lane(factor, 1, first);
    const y = v128.load(items);
    v128.store(items, v128.bitselect(f32x4.mul(y, head), y, lanes));
    for (let at: usize = 16; at < bytes; at += 16) {
      v128.store(items + at, f32x4.mul(v128.load(items + at), factor));
    }
    items += bytes;
  }
}

/**
 * SGD over one block. Returns Σ e², with the errors before each step.
 *
 *   runs           runCount × {user: u32, length: u32}
 *   ix, values     the ratings in the order of the runs: the item (u16, counted from the block's first item), and
 *                  the normalized value (f32, or coded: see values4)
 *   users, items   rows of the users' part, and of the block's itemCount items
 *   base           step size of each item
 *
 * Factors decay by decay + weight·prior, and biases by weight·prior (mf_rates). A user's row decays with each rating,
 * an item's row before each of the block's `slices`. The kernel reads and ignores up to 12 bytes after `values`, so
 * this array must not be at the end of the memory.
 */
export function mf_block(
  runCount: i32, rowBytes: i32, slices: i32, bias: i32, itemCount: i32, eta: f32, weight: f32,
  runs: usize, ix: usize, values: usize, users: usize, items: usize,
  userDecay: usize, userPrior: usize, base: usize, decay: usize, prior: usize, code: usize,
): f64 {
  const bytes = <usize>rowBytes;
  const valueBytes: usize = code ? 1 : 4;
  const userLanes = userLaneMask(bias), itemLanes = itemLaneMask(bias);
  let loss = f64x2.splat(0);
  let run = 0;
  for (let slice = 1; slice <= slices; slice++) {
    decayItems(itemCount, bytes, items, decay, prior, weight, eta, bias);
    const end = <i32>((<i64>runCount * slice) / slices);
    for (; run < end; run++) {
      const user = <usize>load<u32>(runs);
      let remaining = load<i32>(runs, 4);
      runs += 8;
      const p = users + user * bytes;
      const yb = eta * (weight * load<f32>(userPrior + (user << 2)));
      const y = yb + eta * load<f32>(userDecay + (user << 2));
      let squares = f32x4.splat(0);
      const rest4 = f32x4.splat(1 - 4 * y);
      let keep4 = rest4;
      if (bias) keep4 = f32x4.replace_lane(rest4, 0, 1 - 4 * yb);
      for (; remaining >= 4; remaining -= 4) {
        const e = stepBatch(4, bytes, p, items, ix, loadValues4(code, values), base, eta, eta, keep4, rest4, userLanes, itemLanes);
        squares = madd(e, e, squares);
        ix += 8;
        values += valueBytes << 2;
      }
      if (remaining > 0) {
        const rest = f32x4.splat(1 - <f32>remaining * y);
        let keep = rest;
        if (bias) keep = f32x4.replace_lane(rest, 0, 1 - <f32>remaining * yb);
        const v4 = loadValues4(code, values);
        let e = squares;
        if (remaining == 3) e = stepBatch(3, bytes, p, items, ix, v4, base, eta, eta, keep, rest, userLanes, itemLanes);
        else if (remaining == 2) e = stepBatch(2, bytes, p, items, ix, v4, base, eta, eta, keep, rest, userLanes, itemLanes);
        else e = stepBatch(1, bytes, p, items, ix, v4, base, eta, eta, keep, rest, userLanes, itemLanes);
        squares = madd(e, e, squares);
        ix += <usize>remaining << 1;
        values += <usize>remaining * valueBytes;
      }
      loss = f64x2.add(loss, f64x2.add(low64(squares), high64(squares)));
    }
  }
  return hsum64(loss);
}

/** p·q for rows of `bytes` bytes, multiplied and added up in f64. */
// @ts-ignore: decorator
@inline
export function dot64(bytes: usize, p: usize, q: usize): f64 {
  let low = f64x2.splat(0), high = low;
  for (let at: usize = 0; at < bytes; at += 16) {
    const x = v128.load(p + at), y = v128.load(q + at);
    low = f64x2.add(low, f64x2.mul(low64(x), low64(y)));
    high = f64x2.add(high, f64x2.mul(high64(x), high64(y)));
  }
  return hsum64(f64x2.add(low, high));
}

/** The training error Σ (v − p·q)² of a block, in f64. Changes no row. Arguments: as in mf_block. */
export function mf_block_error(
  runCount: i32, rowBytes: i32, runs: usize, ix: usize, values: usize, users: usize, items: usize,
  code: usize,
): f64 {
  const bytes = <usize>rowBytes;
  const valueBytes: usize = code ? 1 : 4;
  let sum: f64 = 0;
  for (let run = 0; run < runCount; run++) {
    const p = users + <usize>load<u32>(runs) * bytes;
    const length = load<i32>(runs, 4);
    runs += 8;
    for (let j = 0; j < length; j++) {
      const error = <f64>loadValue(code, values) - dot64(bytes, p, items + <usize>load<u16>(ix) * bytes);
      sum += error * error;
      ix += 2;
      values += valueBytes;
    }
  }
  return sum;
}

/** The row index of an id; 0 for an unknown id. */
// @ts-ignore: decorator
@inline
function resolveRow(id: i32, rows: usize): usize {
  if (id < 0) return 0;
  return rows ? <usize>load<u32>(rows + (<usize>id << 2)) : <usize>id;
}

/**
 * Predicts `count` ratings: out[j] ← mean + scale · p·q (f32), clamped to [low, high]. Adds Σ (value − prediction)² and
 * Σ |value − prediction| to the two f64 at `sums`. `out` or `sums` may be 0. userRow, itemRow: map ids to row indices,
 * or are 0 if ids are row indices. An id of −1 is an unknown user or item: then only the bias of the known side counts.
 */
export function mf_predict(
  count: i32, rowBytes: i32, bias: i32, mean: f64, scale: f64, low: f64, high: f64,
  user: usize, item: usize, value: usize, userRow: usize, itemRow: usize,
  users: usize, items: usize, out: usize, sums: usize,
): void {
  const bytes = <usize>rowBytes;
  let squares: f64 = 0, absolutes: f64 = 0;
  for (let j = 0; j < count; j++) {
    const u = load<i32>(user + (<usize>j << 2)), i = load<i32>(item + (<usize>j << 2));
    let score: f64 = 0;
    const p = users + resolveRow(u, userRow) * bytes, q = items + resolveRow(i, itemRow) * bytes;
    if (u >= 0 && i >= 0) score = dot64(bytes, p, q);
    else if (bias && u >= 0) score = <f64>load<f32>(p);
    else if (bias && i >= 0) score = <f64>load<f32>(q, 4);
    const prediction = min(max(mean + scale * score, low), high);
    if (out) store<f32>(out + (<usize>j << 2), <f32>prediction);
    if (sums) {
      const error = <f64>load<f32>(value + (<usize>j << 2)) - prediction;
      squares += error * error;
      absolutes += abs(error);
    }
  }
  if (sums) {
    store<f64>(sums, load<f64>(sums) + squares);
    store<f64>(sums, load<f64>(sums, 8) + absolutes, 8);
  }
}
