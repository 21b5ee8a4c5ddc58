// Bounds of the entries at each position of sparse rows, from which src/models/linear/solvers/primal/fields.ts finds
// one-hot fields.

/** Widens the intervals [low[i], high[i]] to contain x[i], for n i32. `high` lies `distance` bytes after `low`. */
// @ts-ignore: decorator
@inline
function widenBounds(n: i32, x: usize, low: usize, distance: usize): void {
  const bytes = <usize>n << 2, high = low + distance;
  let at: usize = 0;
  for (; at + 16 <= bytes; at += 16) {
    const four = v128.load(x + at);
    v128.store(low + at, i32x4.min_s(v128.load(low + at), four));
    v128.store(high + at, i32x4.max_s(v128.load(high + at), four));
  }
  for (; at < bytes; at += 4) {
    store<i32>(low + at, min(load<i32>(low + at), load<i32>(x + at)));
    store<i32>(high + at, max(load<i32>(high + at), load<i32>(x + at)));
  }
}

// @ts-ignore: decorator
@binding
@inline
function countBounds(size: i32): i32 {
  return 4 * size + 1;
}

/**
 * Widens `bounds` by `count` rows. Returns 0 at the first row with more than `size` entries, else 1. Both halves of
 * `bounds`, the minima and then the maxima, are `countBounds` i32:
 *
 *   columns │ bits of values │ columns │ bits of values │ length of a row
 *   rows aligned at the start  rows aligned at the end
 */
export function fields_bound(count: i32, size: i32, directory: usize, bounds: usize): i32 {
  const line = <usize>size << 2, distance = <usize>countBounds(size) << 2;
  for (let i = 0; i < count; i++, directory += 16) {
    const columns = load<usize>(directory), values = load<usize>(directory, 4), n = load<i32>(directory, 8);
    if (n > size) return 0;
    const aligned = bounds + line * 3 - (<usize>n << 2);
    widenBounds(n, columns, bounds, distance);
    widenBounds(n, values, bounds + line, distance);
    widenBounds(n, columns, aligned, distance);
    widenBounds(n, values, aligned + line, distance);
    widenBounds(1, directory + 8, bounds + (line << 2), distance);
  }
  return 1;
}
