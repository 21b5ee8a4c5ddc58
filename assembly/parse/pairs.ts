// Helpers of the loops that read the f64 cells of a column two at a time.

/** The two values at `at`. Beyond `end`, the second is NaN. */
@inline
export function loadPair(at: usize, end: usize): v128 {
  return at + 8 < end ? v128.load(at) : f64x2(load<f64>(at), NaN);
}

/** The sum of two i64 counts. */
@inline
export function sumLanes(counts: v128): i32 {
  return i32x4.extract_lane(counts, 0) + i32x4.extract_lane(counts, 2);
}

@inline
export function minLane(x: v128): f64 {
  return min(f64x2.extract_lane(x, 0), f64x2.extract_lane(x, 1));
}

@inline
export function maxLane(x: v128): f64 {
  return max(f64x2.extract_lane(x, 0), f64x2.extract_lane(x, 1));
}
