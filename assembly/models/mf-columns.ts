// Ratings sorted by the rows of one side, users or items, for solvers that go row by row (mf-rows.ts).
import { approxNormal } from '../math';

/**
 * Prefix sums of `counts`, the number of ratings per row. `starts` (rows + 1) gets the index of each row's first
 * rating, and `cursors` (rows) a copy.
 */
export function mf_row_starts(rows: i32, counts: usize, starts: usize, cursors: usize): void {
  let at = 0;
  for (let i: usize = 0; i < <usize>rows << 2; i += 4) {
    store<i32>(starts + i, at);
    store<i32>(cursors + i, at);
    at += load<i32>(counts + i);
  }
  store<i32>(starts + (<usize>rows << 2), at);
}

/**
 * Appends each rating, as value − mean, at its row's cursor. If `every` > 1, only a subset is written. `which` = 0
 * selects the ratings with otherPart[other] % every = 0, and `which` = 1 selects the rest.
 */
export function mf_place_rows(
  count: i32, firstRow: i32, mean: f64, every: i32, which: i32, row: usize, other: usize, value: usize,
  otherPart: usize, cursors: usize, ids: usize, values: usize,
): void {
  for (let j: usize = 0; j < <usize>count << 2; j += 4) {
    const id = load<i32>(other + j);
    if (every > 1) {
      const rest = load<i32>(otherPart + (<usize>id << 2)) % every;
      if (i32(rest != 0) != which) continue;
    }
    const cursor = cursors + (<usize>(load<i32>(row + j) - firstRow) << 2);
    const at = <usize>load<i32>(cursor) << 2;
    store<i32>(cursor, load<i32>(cursor) + 1);
    store<i32>(ids + at, id);
    store<f32>(values + at, <f32>(<f64>load<f32>(value + j) - mean));
  }
}

/**
 * Adds up the values of equal ids in each of n rows, and moves the rows together. Returns the number of ratings that
 * remain. positions: scratch of an i32 for each id, with any content.
 */
export function mf_merge_rows(n: i32, starts: usize, ids: usize, values: usize, positions: usize): i32 {
  let from: usize = 0, to: usize = 0;
  for (let row: usize = 0; row < <usize>n << 2; row += 4) {
    const first = to, end = <usize>load<i32>(starts + row, 4) << 2;
    for (; from < end; from += 4) {
      const id = load<u32>(ids + from), value = load<f32>(values + from);
      const cell = positions + (<usize>id << 2), at = load<usize>(cell) << 2;
      if (at >= first && at < to && load<u32>(ids + at) == id) {
        store<f32>(values + at, load<f32>(values + at) + value);
        continue;
      }
      store<usize>(cell, to >>> 2);
      store<u32>(ids + to, id);
      store<f32>(values + to, value);
      to += 4;
    }
    store<i32>(starts + row, <i32>(to >>> 2), 4);
  }
  return <i32>(to >>> 2);
}

/**
 * Converts implicit-feedback ratings r, whose confidence is 1 + w with w = a·r. `weights` gets √w, and r in `values` is
 * replaced by the target (1 + w)/√w; both are 0 if r ≤ 0. Then (1+w)(1−s)² − s² = (target − √w·s)² + a constant.
 */
export function mf_confidence(count: i32, a: f64, values: usize, weights: usize): void {
  for (let j: usize = 0; j < <usize>count << 2; j += 4) {
    const w = a * <f64>load<f32>(values + j);
    const root = w > 0 ? sqrt(w) : 0;
    store<f32>(weights + j, <f32>root);
    store<f32>(values + j, root > 0 ? <f32>((1 + w) / root) : 0);
  }
}

/**
 * Initializes n rows of `lanes` lanes. The `nComponents` lanes from `skip` on get level + spread · (roughly N(0, 1)), seeded
 * by the row's id; with `nonNegative`, its absolute value. Rows without ratings get 0 there. Lane `one` is 1, unless
 * `one` is −1. All other lanes are 0. ids: n row ids, then n rating counts.
 */
export function mf_first_rows(
  n: i32, lanes: i32, skip: i32, nComponents: i32, one: i32, nonNegative: i32, seed: u32, level: f32, spread: f32,
  ids: usize, rows: usize,
): void {
  const counts = ids + (<usize>n << 2);
  for (let row: usize = 0; row < <usize>n; row++) {
    const id = load<i32>(ids + (row << 2)), rated = load<i32>(counts + (row << 2)) > 0;
    for (let lane = 0; lane < lanes; lane++) {
      let value: f32 = lane == one ? 1 : 0;
      if (rated && lane >= skip && lane < skip + nComponents) {
        value = level + spread * approxNormal(seed, <u32>id * <u32>nComponents + <u32>lane) * <f32>1.7320508;
        if (nonNegative) value = abs(value);
      }
      store<f32>(rows + ((row * <usize>lanes + <usize>lane) << 2), value);
    }
  }
}
