// The coordinate descent of codes.ts for groups of four rows, one row per SIMD lane. With few vectors, each step would
// stall on the previous one, so several groups are interleaved. A row goes through the same operations in the same
// order as in codes.ts, so its codes are bit-identical.
import { madd } from '../simd';

/** LANES: rows per group. GROUPS: maximum number of groups interleaved at once. */
export const LANES: usize = 4;
export const GROUPS: usize = 4;

/** Offsets in a group's scratch: the objective's decrease in this sweep and in the first; mask of active lanes. */
const DECREASE: usize = 0, FIRST: usize = 16, LIVE: usize = 32;
/** Offset of the group's gradients. Its codes follow them. */
export const GRADIENTS: usize = 48;

// @ts-ignore: decorator
@inline
export function groupBytes(bytes: usize): usize {
  return GRADIENTS + 2 * LANES * bytes;
}

/** Transposes four rows of `bytes` bytes into vectors: vector t gets element t of each row, times `sign`. */
// @ts-ignore: decorator
@inline
function gather(bytes: usize, rows: usize, sign: f32, out: usize): void {
  const signs = f32x4.splat(sign);
  for (let t: usize = 0; t < bytes; t += 4) {
    const at = rows + t;
    let vector = v128.load32_zero(at);
    vector = v128.load32_lane(at + bytes, vector, 1);
    vector = v128.load32_lane(at + 2 * bytes, vector, 2);
    vector = v128.load32_lane(at + 3 * bytes, vector, 3);
    v128.store(out + (t << 2), f32x4.mul(signs, vector));
  }
}

/** Transposes vectors back into four rows: element t of each row is a lane of vector t. */
// @ts-ignore: decorator
@inline
function scatter(bytes: usize, vectors: usize, rows: usize): void {
  for (let t: usize = 0; t < bytes; t += 4) {
    const at = rows + t, vector = v128.load(vectors + (t << 2));
    v128.store32_lane(at, vector, 0);
    v128.store32_lane(at + bytes, vector, 1);
    v128.store32_lane(at + 2 * bytes, vector, 2);
    v128.store32_lane(at + 3 * bytes, vector, 3);
  }
}

/** g ← g + a x, where all lanes share the row x. `bytes` is a multiple of 8. */
// @ts-ignore: decorator
@inline
function addShared(bytes: usize, a: v128, x: usize, g: usize): void {
  for (const end = x + bytes; x < end; x += 8, g += 32) {
    v128.store(g, madd(a, v128.load32_splat(x), v128.load(g)));
    v128.store(g, madd(a, v128.load32_splat(x, 4), v128.load(g, 16)), 16);
  }
}

/** Like codes_descend, for `groups` groups. Leaves the gradients of each group's rows in its work memory. */
export function descendGroups(
  groups: usize, k: i32, bytes: usize, G: usize, nonnegative: i32, l1: f32, l2: f32, sweeps: i32, tolerance: f32,
  A: usize, W: usize, work: usize,
): void {
  const zero = f32x4.splat(0), rows = LANES * bytes, stride = groupBytes(bytes), end = work + groups * stride;
  const used = (<usize>(k + 1) & ~1) << 2, penalty = f32x4.splat(l1), tolerances = f32x4.splat(tolerance);
  for (let group = work, from: usize = 0; group < end; group += stride, from += rows) {
    const g = group + GRADIENTS, w = g + rows;
    gather(bytes, A + from, -1, g);
    gather(bytes, W + from, 1, w);
    for (let t: usize = 0, row = G; t < <usize>k << 2; t += 4, row += bytes) {
      const codes = v128.load(w + (t << 2));
      if (v128.any_true(f32x4.ne(codes, zero))) addShared(used, codes, row, g);
    }
    v128.store(group, zero, DECREASE);
    v128.store(group, i32x4.splat(-1), LIVE);
  }
  for (let sweep = 0; sweep < sweeps; sweep++) {
    for (let t: usize = 0, row = G; t < <usize>k << 2; t += 4, row += bytes) {
      const diagonal = load<f32>(row + t), curvature = diagonal + l2;
      // If vector t of V is all zeros, its codes have no effect and are left unchanged.
      if (!(curvature > 0)) continue;
      const curvatures = f32x4.splat(curvature), diagonals = f32x4.splat(diagonal);
      for (let group = work; group < end; group += stride) {
        const live = v128.load(group, LIVE);
        if (!v128.any_true(live)) continue;
        const g = group + GRADIENTS, w = g + rows + (t << 2), code = v128.load(w);
        const free = f32x4.sub(f32x4.mul(diagonals, code), v128.load(g + (t << 2)));
        // pmax and pmin are one instruction each, max and min are eight.
        let to = f32x4.pmax(f32x4.sub(free, penalty), zero);
        if (!nonnegative) {
          to = v128.bitselect(f32x4.pmin(f32x4.add(free, penalty), zero), to, f32x4.lt(free, zero));
        }
        to = v128.bitselect(f32x4.div(to, curvatures), code, live);
        const step = f32x4.sub(to, code);
        if (!v128.any_true(f32x4.ne(step, zero))) continue;
        v128.store(w, to);
        addShared(used, step, row, g);
        v128.store(group, f32x4.add(v128.load(group, DECREASE), f32x4.mul(f32x4.mul(curvatures, step), step)), DECREASE);
      }
    }
    let any = zero;
    for (let group = work; group < end; group += stride) {
      const decrease = v128.load(group, DECREASE);
      if (sweep == 0) v128.store(group, decrease, FIRST);
      const live = v128.andnot(v128.load(group, LIVE), f32x4.le(decrease, f32x4.mul(tolerances, v128.load(group, FIRST))));
      v128.store(group, live, LIVE);
      v128.store(group, zero, DECREASE);
      any = v128.or(any, live);
    }
    if (!v128.any_true(any)) break;
  }
  for (let group = work; group < end; group += stride, W += rows) {
    const g = group + GRADIENTS, w = g + rows;
    scatter(bytes, w, W);
    // The codes are saved in W, so their buffer `w` is free as scratch for transposing the gradients.
    for (let at: usize = 0; at < rows; at += 16) v128.store(w + at, v128.load(g + at));
    scatter(bytes, w, g);
  }
}
