// The coordinate descent of codes.ts for 16 rows at once, one row per SIMD lane. Each step computes its partial
// derivative anew, in registers, instead of updating a gradient in memory. Rows do not influence each other.
//
//   work   │ decrease in this sweep │ in the first │ mask of active rows │ k codes │ k products │      16 f32 each
import { high64, low64, madd } from '../simd';

export const LANES: i32 = 16;
const DECREASE: usize = 0, FIRST: usize = 64, ACTIVE: usize = 128, CODES: usize = 192;

@binding
function descentWorkBytes(width: i32): usize {
  return CODES + <usize>(2 * width * LANES * 4);
}

// @ts-ignore: decorator
@inline
function transpose4(fromBytes: usize, from: usize, toBytes: usize, to: usize): void {
  const v = v128.load(from), w = v128.load(from + fromBytes);
  const x = v128.load(from + 2 * fromBytes), y = v128.load(from + 3 * fromBytes);
  const vw = v128.shuffle<f32>(v, w, 0, 4, 1, 5), xy = v128.shuffle<f32>(x, y, 0, 4, 1, 5);
  const vw2 = v128.shuffle<f32>(v, w, 2, 6, 3, 7), xy2 = v128.shuffle<f32>(x, y, 2, 6, 3, 7);
  v128.store(to, v128.shuffle<f64>(vw, xy, 0, 2));
  v128.store(to + toBytes, v128.shuffle<f64>(vw, xy, 1, 3));
  v128.store(to + 2 * toBytes, v128.shuffle<f64>(vw2, xy2, 0, 2));
  v128.store(to + 3 * toBytes, v128.shuffle<f64>(vw2, xy2, 1, 3));
}

/** B (n × m f32) ← Aᵀ */
function transpose(m: usize, n: usize, aBytes: usize, A: usize, bBytes: usize, B: usize): void {
  const step: usize = (m | n) & 3 ? 1 : 4;
  for (let i: usize = 0; i < m; i += step) {
    for (let j: usize = 0; j < n; j += step) {
      const from = A + i * aBytes + (j << 2), to = B + j * bBytes + (i << 2);
      if (step == 4) transpose4(aBytes, from, bBytes, to);
      else store<f32>(to, load<f32>(from));
    }
  }
}

/** Minimizes over the codes at w of four rows. `sum`: that element of G w. `group`: their place in `work`. */
// @ts-ignore: decorator
@inline
function updateCodes(
  sum: v128, a: usize, w: usize, diagonal: v128, curvature: v128, nonnegative: i32, l1: v128, group: usize,
): void {
  const zero = f32x4.splat(0), code = v128.load(w), free = madd(diagonal, code, f32x4.sub(v128.load(a), sum));
  // pmax and pmin are one instruction each, max and min are eight.
  let to = f32x4.pmax(f32x4.sub(free, l1), zero);
  if (!nonnegative) to = f32x4.add(to, f32x4.pmin(f32x4.add(free, l1), zero));
  to = v128.bitselect(f32x4.div(to, curvature), code, v128.load(group, ACTIVE));
  const step = f32x4.sub(to, code);
  v128.store(w, to);
  v128.store(group, madd(f32x4.mul(curvature, step), step, v128.load(group, DECREASE)), DECREASE);
}

function sweepCodes(k: i32, bytes: usize, G: usize, nonnegative: i32, l1: f32, l2: f32, work: usize): void {
  const codes = work + CODES, end = codes + (<usize>k << 6), penalty = f32x4.splat(l1);
  for (let w = codes, cell = G; w < end; w += 64, G += bytes, cell += bytes + 4) {
    // If a vector of V is all zeros, its codes have no effect and are left unchanged.
    if (!(load<f32>(cell) + l2 > 0)) continue;
    let p = f32x4.splat(0), q = p, r = p, s = p, at = codes, g = G;
    do {
      const x = v128.load32_splat(g);
      p = madd(x, v128.load(at), p);
      q = madd(x, v128.load(at, 16), q);
      r = madd(x, v128.load(at, 32), r);
      s = madd(x, v128.load(at, 48), s);
      g += 4;
    } while ((at += 64) < end);
    const diagonal = v128.load32_splat(cell), curvature = f32x4.add(diagonal, f32x4.splat(l2)), a = w + (bytes << 4);
    updateCodes(p, a, w, diagonal, curvature, nonnegative, penalty, work);
    updateCodes(q, a + 16, w + 16, diagonal, curvature, nonnegative, penalty, work + 16);
    updateCodes(r, a + 32, w + 32, diagonal, curvature, nonnegative, penalty, work + 32);
    updateCodes(s, a + 48, w + 48, diagonal, curvature, nonnegative, penalty, work + 48);
  }
}

/** Adds the terms of one code to the objectives (f64) of four rows. `sum`: its products with the earlier codes. */
// @ts-ignore: decorator
@inline
function addObjectives(sum: v128, a: usize, w: usize, half: v128, l1: v128, out: usize): void {
  const code = v128.load(w);
  const term = madd(l1, f32x4.abs(code), f32x4.mul(code, madd(half, code, f32x4.sub(sum, v128.load(a)))));
  v128.store(out, f64x2.add(v128.load(out), low64(term)));
  v128.store(out, f64x2.add(v128.load(out, 16), high64(term)), 16);
}

function computeObjectives(k: i32, bytes: usize, G: usize, l1: f32, l2: f32, work: usize): void {
  const codes = work + CODES, end = codes + (<usize>k << 6), penalty = f32x4.splat(l1);
  for (let at = work; at < work + 128; at += 16) v128.store(at, f64x2.splat(0));
  for (let w = codes; w < end; w += 64, G += bytes) {
    let p = f32x4.splat(0), q = p, r = p, s = p, g = G;
    for (let at = codes; at < w; at += 64, g += 4) {
      const x = v128.load32_splat(g);
      p = madd(x, v128.load(at), p);
      q = madd(x, v128.load(at, 16), q);
      r = madd(x, v128.load(at, 32), r);
      s = madd(x, v128.load(at, 48), s);
    }
    const half = f32x4.splat((load<f32>(g) + l2) / 2), a = w + (bytes << 4);
    addObjectives(p, a, w, half, penalty, work);
    addObjectives(q, a + 16, w + 16, half, penalty, work + 32);
    addObjectives(r, a + 32, w + 32, half, penalty, work + 64);
    addObjectives(s, a + 48, w + 48, half, penalty, work + 96);
  }
}

/** Like codes_descend, for at most LANES rows. Leaves their objectives (f64) at `work`. */
export function descendLanes(
  rows: i32, k: i32, bytes: usize, G: usize, nonnegative: i32, l1: f32, l2: f32, sweeps: i32, tolerance: f32,
  A: usize, W: usize, work: usize,
): void {
  const codes = work + CODES, columns = <usize>(k + 3 & ~3), zero = f32x4.splat(0);
  if (rows < LANES) memory.fill(codes, 0, bytes << 5);
  transpose(rows, columns, bytes, W, 64, codes);
  transpose(rows, columns, bytes, A, 64, codes + (bytes << 4));
  for (let group = work; group < work + 64; group += 16) {
    v128.store(group, zero, DECREASE);
    v128.store(group, i32x4.splat(-1), ACTIVE);
  }
  for (let sweep = 0; sweep < sweeps; sweep++) {
    sweepCodes(k, bytes, G, nonnegative, l1, l2, work);
    let any = zero;
    for (let group = work; group < work + 64; group += 16) {
      const decrease = v128.load(group, DECREASE);
      if (sweep == 0) v128.store(group, decrease, FIRST);
      const active = f32x4.gt(decrease, f32x4.mul(f32x4.splat(tolerance), v128.load(group, FIRST)));
      v128.store(group, active, ACTIVE);
      v128.store(group, zero, DECREASE);
      any = v128.or(any, active);
    }
    if (!v128.any_true(any)) break;
  }
  transpose(columns, rows, 64, codes, bytes, W);
  computeObjectives(k, bytes, G, l1, l2, work);
}
