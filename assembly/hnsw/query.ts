// Answers the query of a search: by a walk of the graph, or by a scan. Either way the distances are exact.
//
//   hnsw_begin ─▶ hnsw_walk, again while it ASKS ─▶ hnsw_scan, if it GAVE_UP ─▶ hnsw_finish
import { cellAt, distanceOf, keepSmallest, replaceLargest, sortHeap, toKey } from './keys';
import { measureKeys } from './measure';
import { ALLOWED, SCAN_POINTS, Search } from './search';
import { ARRIVED, descend, GAVE_UP, startWalk, walk } from './walk';

@inline
function isAllowed(s: Search, point: i32): bool {
  return !s.filter || <i32>load<u8>(s.filter + <usize>point) == ALLOWED;
}

/** Adds a key to the answer. Returns false if it is too far. */
function offer(s: Search, key: i64): bool {
  const most = <usize>s.k << 3;
  if (!(distanceOf(key) <= s.limit) || (s.foundBytes == most && key > load<i64>(s.found))) return false;
  s.foundBytes = keepSmallest(s.found, s.foundBytes, most, key);
  return true;
}

export function hnsw_begin(search: usize): void {
  const s = changetype<Search>(search);
  s.foundBytes = 0;
  if (s.entry >= 0) startWalk(s, descend(s, 0));
}

/** Returns how the walk has ended. It gives up without a graph, and if it is cut off before it has `ef` nodes. */
export function hnsw_walk(search: usize): i32 {
  const s = changetype<Search>(search);
  const ending = s.entry < 0 ? GAVE_UP : walk(s, 0, s.ef, s.filter != 0);
  if (ending != ARRIVED) return ending;
  const kept = <i32>(s.nearestBytes >> 3), end = s.nearest + (<usize>min(kept, s.k) << 3);
  if (kept < s.ef && s.met < s.nodes) return GAVE_UP;
  sortHeap(s.nearest, s.nearestBytes);
  measureKeys(s, s.nearest, end);
  for (let at = s.nearest; at < end; at += 8) {
    const distance = distanceOf(load<i64>(at));
    for (let point = load<i32>(at); point >= 0; point = cellAt(s.copies, point)) {
      if (isAllowed(s, point) && !offer(s, toKey(distance, point))) break;
    }
  }
  return ARRIVED;
}

/** Measures the allowed ones of `count` points: those that `points` (i32) lists, or the first ones if it is 0. */
export function hnsw_scan(count: i32, points: usize, search: usize): void {
  const s = changetype<Search>(search), full = s.next + (<usize>SCAN_POINTS << 3);
  for (let i = 0; i < count; ) {
    let end = s.next;
    for (; i < count && end < full; i++) {
      const point = points ? cellAt(points, i) : i;
      store<i32>(end, point);
      end += <usize>isAllowed(s, point) << 3;
    }
    measureKeys(s, s.next, end);
    for (let at = s.next; at < end; at += 8) offer(s, load<i64>(at));
  }
}

/** Moves up to `count` of the farthest keys of `found` behind its heap, as finished entries. Returns the number of keys left. */
export function hnsw_finish_farthest(count: i32, search: usize): i32 {
  const s = changetype<Search>(search);
  for (; count > 0 && s.foundBytes > 0; count--) {
    s.foundBytes -= 8;
    const key = load<i64>(s.found), at = s.found + s.foundBytes;
    if (s.foundBytes > 0) replaceLargest(s.found, s.foundBytes, load<i64>(at));
    store<f32>(at, distanceOf(key));
    store<i32>(at, <i32>key, 4);
  }
  return <i32>(s.foundBytes >> 3);
}

/** Turns `found` into a list of entries {rank f32, point i32}, the nearest first. Returns their number. */
export function hnsw_finish(search: usize): i32 {
  const count = <i32>(changetype<Search>(search).foundBytes >> 3);
  hnsw_finish_farthest(count, search);
  return count;
}
