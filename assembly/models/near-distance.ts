// The distance that ranks neighbours, and the lists of the nearest points. All searches of neighbours.ts end here, so
// they find the same points.
import { hsum, madd } from '../simd';
import { Ball, BALL_MARKER, visitBall } from './near-ball';
import { cannotShorten, Link, LINK_MARKER, visitLink } from './span-link';

/** Rounding error of a squared distance per column, relative to ‖x‖² + ‖y‖². */
export const ROUNDING: f32 = 2.5e-7;

/** The largest squared distance in a list of k entries {squared distance f32, index i32}, sorted nearest first. */
// @ts-ignore: decorator
@inline
export function worstDistance(list: usize, k: i32): f32 {
  return load<f32>(list + (<usize>(k - 1) << 3));
}

// @ts-ignore: decorator
@inline
function readMarker(list: usize, k: i32): i32 {
  return load<i32>(list + (<usize>(k - 1) << 3), 4);
}

/** True if a radius search has put a ball, or a link, in the place of the list. */
// @ts-ignore: decorator
@inline
export function isBall(list: usize, k: i32): bool {
  return readMarker(list, k) <= BALL_MARKER;
}

/** True if a point need not be measured, because a link has no use for it. */
// @ts-ignore: decorator
@inline
export function isRuledOut(list: usize, k: i32, point: i32): bool {
  return readMarker(list, k) == LINK_MARKER && cannotShorten(changetype<Link>(list), point);
}

/** True for a ball that has found enough points. */
@inline
export function isFinished(list: usize, k: i32): bool {
  return worstDistance(list, k) < 0;
}

/** Inserts a point into a list, and returns false if it is too far. Ties go to the lower index. */
export function insertNeighbour(list: usize, k: i32, distance: f32, point: i32): bool {
  const key = <u64>reinterpret<u32>(distance) << 32 | <u64>point;
  let at = list + (<usize>(k - 1) << 3);
  if (!(distance < Infinity) || rotl<u64>(load<u64>(at), 32) < key) return false;
  if (isBall(list, k)) {
    if (readMarker(list, k) == BALL_MARKER) return visitBall(changetype<Ball>(list), point);
    visitLink(changetype<Link>(list), distance, point);
    return true;
  }
  for (; at >= list + 32 && load<f32>(at - 32) > distance; at -= 32) {
    v128.store(at - 8, v128.load(at - 16));
    v128.store(at - 24, v128.load(at - 32));
  }
  for (; at > list && rotl<u64>(load<u64>(at - 8), 32) > key; at -= 8) store<u64>(at, load<u64>(at - 8));
  store<u64>(at, rotl<u64>(key, 32));
  return true;
}

export function squaredNorm(d: i32, x: usize): f32 {
  let sums = f32x4.splat(0), j: usize = 0;
  for (; j < <usize>(d & ~3) << 2; j += 16) {
    const value = v128.load(x + j);
    sums = madd(value, value, sums);
  }
  let sum = hsum(sums);
  for (; j < <usize>d << 2; j += 4) sum += load<f32>(x + j) * load<f32>(x + j);
  return sum;
}

/**
 * sum + x², rounded after each operation. A fused multiply-add could rank points differently from
 * src/models/neighbours/one-row.ts.
 */
// @ts-ignore: decorator
@inline
export function addSquare(sum: v128, x: v128): v128 {
  return f32x4.add(sum, f32x4.mul(x, x));
}

/** True if any of the next eight values of x or y is nonzero. */
// @ts-ignore: decorator
@inline
function hasAny(x: usize, y: usize): bool {
  return v128.any_true(v128.or(v128.or(v128.load(x), v128.load(x, 16)), v128.or(v128.load(y), v128.load(y, 16))));
}

/** ‖x − y‖², added up column by column. Columns in which both are 0 are skipped. */
export function squaredDistance(d: i32, x: usize, y: usize): f32 {
  let sum = f32x4.splat(0);
  for (const end = x + (<usize>d << 2); x < end; ) {
    const chunkEnd = min(end, x + 32);
    if (chunkEnd == x + 32 && !hasAny(x, y)) {
      x += 32;
      y += 32;
      continue;
    }
    for (; x < chunkEnd; x += 4, y += 4) {
      const difference = f32x4.sub(v128.load32_splat(x), v128.load32_splat(y));
      sum = addSquare(sum, difference);
    }
  }
  return f32x4.extract_lane(sum, 0);
}
