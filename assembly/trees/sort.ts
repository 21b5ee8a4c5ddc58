// Sorts the sampled values of a column, from which bins.ts computes its cuts.

/** Converts a float's bits to a key that sorts like the float, with NaN last. */
// @ts-ignore: decorator
@inline
export function toSortKey(bits: i32): u32 {
  return <u32>bits ^ (<u32>(bits >> 31) | 0x80000000);
}

// @ts-ignore: decorator
@inline
export function fromSortKey(key: u32): f32 {
  return reinterpret<f32>(key ^ (<u32>(<i32>~key >> 31) | 0x80000000));
}

/** Up to this many keys, insertion sort is faster than clearing the counters of a radix sort. */
const INSERTION_MAX: i32 = 48;

function sortByInsertion(keys: usize, end: usize): void {
  for (let next = keys + 4; next < end; next += 4) {
    const key = load<u32>(next);
    let at = next;
    for (; at > keys && load<u32>(at - 4) > key; at -= 4) store<u32>(at, load<u32>(at - 4));
    store<u32>(at, key);
  }
}

/** A stable counting sort by the digit of `bits` bits from `shift` on. */
function sortByDigit(keys: usize, end: usize, shift: u32, bits: u32, to: usize, counts: usize): void {
  const mask = (<u32>1 << bits) - 1, countBytes = <usize>4 << bits;
  memory.fill(counts, 0, countBytes);
  for (let at = keys; at < end; at += 4) {
    const cell = counts + (<usize>(load<u32>(at) >> shift & mask) << 2);
    store<u32>(cell, load<u32>(cell) + 4);
  }
  for (let cell = counts; cell < counts + countBytes; cell += 4) {
    const bucketBytes = load<u32>(cell);
    store<usize>(cell, to);
    to += bucketBytes;
  }
  for (; keys < end; keys += 4) {
    const key = load<u32>(keys), cell = counts + (<usize>(key >> shift & mask) << 2), at = load<usize>(cell);
    store<u32>(at, key);
    store<usize>(cell, at + 4);
  }
}

/**
 * Replaces f32 values by keys, and sorts these. Returns their address: `values`, or `other`, which has the same size.
 * counts: 8 KiB.
 */
export function sortValues(count: i32, values: usize, other: usize, counts: usize): usize {
  const bytes = <usize>count << 2;
  let usedBits = 0;
  for (let at = values; at < values + bytes; at += 4) {
    usedBits |= load<i32>(at);
    store<u32>(at, toSortKey(load<i32>(at)));
  }
  if (count <= INSERTION_MAX) {
    sortByInsertion(values, values + bytes);
    return values;
  }
  // Wide digits save a pass, which pays only if the keys outnumber the counters.
  const bits: u32 = count > 2048 ? 11 : 8;
  // The low bits of small integers are all 0, and need no pass.
  for (let shift = <u32>ctz(usedBits); shift < 32; shift += bits) {
    sortByDigit(values, values + bytes, shift, bits, other, counts);
    const sorted = other;
    other = values;
    values = sorted;
  }
  return values;
}
