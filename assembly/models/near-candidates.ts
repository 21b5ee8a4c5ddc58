// The candidates for a row's k nearest points. Products give each point a lower and an upper bound for its squared
// distance. The k least upper bounds rule out most points, so exact distances wait until the search ends or the buffer
// is full. About k of them are then needed, instead of k ln(n / k).
//
//   candidates   header │ max-heap of k upper bounds (f32), and a sentinel │ entries {lower bound f32, point i32}
import { insertNeighbour, isBall, worstDistance } from './near-distance';

const HEADER_BYTES: usize = 28;

@unmanaged
export class Candidates {
  /** No farther point is among the k nearest. */
  limit: f32;
  /** The largest difference between the two bounds of an entry. */
  width: f32;
  k: i32;
  /** The row's list of measured neighbours. */
  list: usize;
  /** Addresses of the first entry, of the first unused one, and of the end of the buffer. */
  begin: usize;
  free: usize;
  end: usize;
}

/** Bytes of a row's candidates. */
// @ts-ignore: decorator
@binding
@inline
export function candidateBytes(k: i32): usize {
  return HEADER_BYTES + (<usize>(k + 1) << 2) + (<usize>(3 * k + 64) << 3);
}

// @ts-ignore: decorator
@inline
export function locateCandidates(all: usize, k: i32, row: usize): Candidates {
  return changetype<Candidates>(all + row * candidateBytes(k));
}

export function clearCandidates(count: i32, k: i32, lists: usize, all: usize): void {
  for (let i: usize = 0; i < <usize>count; i++) {
    const row = locateCandidates(all, k, i), heap = changetype<usize>(row) + HEADER_BYTES, sentinel = heap + (<usize>k << 2);
    for (let at = heap; at < sentinel; at += 4) store<f32>(at, Infinity);
    store<f32>(sentinel, 0);
    row.width = 0;
    row.k = k;
    row.list = lists + i * (<usize>k << 3);
    row.limit = worstDistance(row.list, k);
    row.begin = sentinel + 4;
    row.free = row.begin;
    row.end = changetype<usize>(row) + candidateBytes(k);
  }
}

/** Replaces the largest of k non-negative f32, which are compared as integers. */
function replaceMaximum(heap: usize, k: i32, value: u32): void {
  let at: usize = 0;
  for (let child: usize = 4; child < <usize>k << 2; child = 2 * at + 4) {
    child += <usize>(load<u32>(heap + child, 4) > load<u32>(heap + child)) << 2;
    const larger = load<u32>(heap + child);
    if (larger <= value) break;
    store<u32>(heap + at, larger);
    at = child;
  }
  store<u32>(heap + at, value);
}

/** Drops the entries that are beyond the limit. */
export function pruneCandidates(row: Candidates): void {
  const limit = row.limit, end = row.free;
  let to = row.begin;
  for (let at = to; at < end; at += 8) {
    store<u64>(to, load<u64>(at));
    to += <usize>!(load<f32>(at) > limit) << 3;
  }
  row.free = to;
}

/** Takes note of a point's upper bound. One that overflowed is negative or NaN, and rules out nothing. */
// @ts-ignore: decorator
@inline
export function tightenLimit(row: Candidates, upper: f32): void {
  if (!(upper > 0 && upper < row.limit) || isBall(row.list, row.k)) return;
  const heap = changetype<usize>(row) + HEADER_BYTES;
  replaceMaximum(heap, row.k, reinterpret<u32>(upper));
  if (load<f32>(heap) < row.limit) row.limit = load<f32>(heap);
}

/** Adds a point. Returns true if the candidates must be measured now. */
// @ts-ignore: decorator
@inline
export function addCandidate(row: Candidates, point: i32, lower: f32, width: f32): bool {
  tightenLimit(row, lower + width);
  if (!(lower + width >= 0)) width = Infinity;
  if (width > row.width) row.width = width;
  store<f32>(row.free, lower);
  store<i32>(row.free, point, 4);
  row.free += 8;
  if (row.free < row.end) return false;
  pruneCandidates(row);
  return (row.end - row.free) * 4 < row.end - row.begin;
}

/**
 * Moves the entries that are certainly among the `voters` nearest, and certainly not among the `ranked` nearest, to the
 * list without measuring them. Their lower bounds stand for their distances. Needs ranked < voters < k.
 */
export function acceptCertainVoters(row: Candidates, ranked: i32, voters: i32): void {
  const list = row.list, k = row.k, end = row.free;
  if (load<i32>(list, 4) >= 0) return;
  // The empty list sorts the lower bounds.
  const empty = load<u64>(list);
  for (let at = row.begin; at < end; at += 8) insertNeighbour(list, k, max<f32>(load<f32>(at), 0), load<i32>(at, 4));
  const from: f32 = ranked ? worstDistance(list, ranked) + row.width : 0, to = worstDistance(list, voters + 1) - row.width;
  for (let i: usize = 0; i < <usize>k; i++) store<u64>(list + (i << 3), empty);
  row.free = row.begin;
  for (let at = row.begin; at < end; at += 8) {
    store<u64>(row.free, load<u64>(at));
    if (load<f32>(at) > from && load<f32>(at) < to) insertNeighbour(list, k, load<f32>(at), load<i32>(at, 4));
    else row.free += 8;
  }
}

/**
 * Moves the entries with the least lower bounds, at least k of them, to the end, and returns their address. That is all
 * entries if few would remain.
 */
export function putLikeliestLast(row: Candidates): usize {
  const begin = row.begin, end = row.free, wanted = <usize>(row.k + 7 & -8);
  if (end - begin <= wanted + 8 << 3) return begin;
  let low = <f32>Infinity, high = -low;
  for (let at = begin; at < end; at += 8) low = min(low, load<f32>(at)), high = max(high, load<f32>(at));
  if (!(high - low < Infinity)) return begin;
  for (let step = 0; step < 6; step++) {
    const middle = low + (high - low) / 2;
    let count: usize = 0;
    for (let at = begin; at < end; at += 8) count += <usize>(load<f32>(at) <= middle);
    if (count < wanted) low = middle;
    else high = middle;
  }
  let from = end;
  for (let at = end - 8; at >= begin; at -= 8) {
    if (load<f32>(at) > high) continue;
    const entry = load<u64>(at);
    store<u64>(at, load<u64>(from -= 8));
    store<u64>(from, entry);
  }
  return from;
}

/** Drops the entries from the address `from` on, after their points were measured. */
export function markMeasured(row: Candidates, from: usize): void {
  row.free = from;
  row.limit = min(row.limit, worstDistance(row.list, row.k));
}
