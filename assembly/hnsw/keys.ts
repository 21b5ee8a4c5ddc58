// A key is a point with its distance, as an i64: the distance's ordered bits above the index. So one comparison ranks
// by distance, which may be negative, and then by index. Keys are kept in binary max-heaps.

/** Maps the bits of an f32 to an i32 of the same order, and back. */
@inline
function flipNegative(bits: i32): i32 {
  return bits ^ (bits >> 31 & 0x7fffffff);
}

/** A distance that has overflowed counts as infinite, whatever its sign. */
@inline
export function toKey(distance: f32, point: i32): i64 {
  return <i64>flipNegative(reinterpret<i32>(abs(distance) < Infinity ? distance : Infinity)) << 32 | <i64><u32>point;
}

@inline
export function distanceOf(key: i64): f32 {
  return reinterpret<f32>(flipNegative(<i32>(key >> 32)));
}

/** Element i of an array of i32. */
@inline
export function cellAt(cells: usize, i: i32): i32 {
  return load<i32>(cells + (<usize>i << 2));
}

/** Adds a key to a heap of `bytes` bytes. */
@inline
export function pushKey(heap: usize, bytes: usize, key: i64): void {
  while (bytes) {
    const parent = (bytes - 8) >> 4 << 3, above = load<i64>(heap + parent);
    if (above >= key) break;
    store<i64>(heap + bytes, above);
    bytes = parent;
  }
  store<i64>(heap + bytes, key);
}

/** Replaces the largest key of a heap. */
@inline
export function replaceLargest(heap: usize, bytes: usize, key: i64): void {
  let at: usize = 0;
  for (let child: usize = 8; child < bytes; child = 2 * at + 8) {
    child += (<usize>(child + 8 < bytes) & <usize>(load<i64>(heap + child, 8) > load<i64>(heap + child))) << 3;
    const larger = load<i64>(heap + child);
    if (larger <= key) break;
    store<i64>(heap + at, larger);
    at = child;
  }
  store<i64>(heap + at, key);
}

/** Adds a key to a heap that keeps the smallest `most` bytes of keys. Returns its new size. */
export function keepSmallest(heap: usize, bytes: usize, most: usize, key: i64): usize {
  if (bytes < most) {
    pushKey(heap, bytes, key);
    return bytes + 8;
  }
  if (key < load<i64>(heap)) replaceLargest(heap, bytes, key);
  return bytes;
}

/** Sorts a heap in ascending order. */
export function sortHeap(heap: usize, bytes: usize): void {
  while (bytes > 8) {
    bytes -= 8;
    const largest = load<i64>(heap);
    replaceLargest(heap, bytes, load<i64>(heap + bytes));
    store<i64>(heap + bytes, largest);
  }
}
