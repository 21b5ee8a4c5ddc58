// Finds equal points. As nodes they would fill each other's lists, and cut themselves off from the graph.
import { cellAt } from './keys';
import { aimAt, readFactor, Search } from './search';

@inline
function countValueBytes(s: Search): usize {
  return s.starts ? s.xBytes : <usize>s.d << 2;
}

/** Writes a hash (u32) of each point of [first, last). */
export function hnsw_hash(first: i32, last: i32, hashes: usize, search: usize): void {
  const s = changetype<Search>(search);
  for (; first < last; first++) {
    aimAt(s, first);
    const factor = readFactor(s, first);
    let hash: u64 = 0;
    for (let at: usize = 0, bytes = countValueBytes(s); at < bytes; at += 4) {
      // Adding 0 turns −0 into 0.
      const cell = <u64>reinterpret<u32>(load<f32>(s.x + at) * factor + 0) | (s.starts ? <u64>load<u32>(s.xColumns + at) << 32 : 0);
      hash = (rotl<u64>(hash, 29) + cell + 1) * 0x9e3779b97f4a7c15;
    }
    store<u32>(hashes + (<usize>first << 2), <u32>(hash >> 32));
  }
}

/** True if two points are equal, after their factors. */
export function hnsw_equal(a: i32, b: i32, search: usize): bool {
  const s = changetype<Search>(search), xFactor = readFactor(s, b), yFactor = readFactor(s, a);
  aimAt(s, a);
  const y = s.x, yColumns = s.xColumns, bytes = countValueBytes(s);
  aimAt(s, b);
  if (bytes != countValueBytes(s)) return false;
  for (let at: usize = 0; at < bytes; at += 4) {
    if (load<f32>(s.x + at) * xFactor != load<f32>(y + at) * yFactor || (s.starts && load<u32>(s.xColumns + at) != load<u32>(yColumns + at))) return false;
  }
  return true;
}

/**
 * Chains each point of [first, last) to the last one that equals it. Consecutive calls cover all points. Appends those
 * from `before` on that have no such point to `nodes` (i32), and returns their number. table: `slots` i32, a power of 2
 * above the number of points, all −1 at first.
 */
export function hnsw_chain(first: i32, last: i32, before: i32, slots: i32, table: usize, hashes: usize, nodes: usize, search: usize): i32 {
  const s = changetype<Search>(search);
  let added = 0;
  for (let point = first; point < last; point++) {
    const hash = cellAt(hashes, point);
    let slot = hash & slots - 1, other: i32;
    while ((other = cellAt(table, slot)) >= 0 && !(cellAt(hashes, other) == hash && hnsw_equal(point, other, search))) slot = slot + 1 & slots - 1;
    store<i32>(table + (<usize>slot << 2), point);
    store<i32>(s.copies + (<usize>point << 2), -1);
    if (other >= 0) store<i32>(s.copies + (<usize>other << 2), point);
    else if (point >= before) store<i32>(nodes + (<usize>(added++) << 2), point);
  }
  return added;
}
