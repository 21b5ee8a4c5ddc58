// Best-first search in one layer of the graph. It follows the links of the nearest node that it has not yet left, until
// that is farther than the `ef` nearest. Nodes that are deleted, or that a filter refuses, are passed through, but not kept.
import { cellAt, distanceOf, pushKey, replaceLargest, toKey } from './keys';
import { estimateKeys } from './measure';
import { ALLOWED, listBytes, LIVE, locateList, readState, Search, topLayer, UNASKED } from './search';

/** How a walk ends. ASKS: the filter must first say whether the `next` nodes and their copies are allowed. */
@binding export const ARRIVED: i32 = 0, ASKS: i32 = 1, GAVE_UP: i32 = 2;

export function startWalk(s: Search, node: i32): void {
  if (++s.stamp > 255) {
    memory.fill(s.visits, 0, s.count);
    s.stamp = 1;
  }
  store<u8>(s.visits + <usize>node, s.stamp);
  store<i32>(s.next, node);
  s.nextBytes = 8;
  s.frontierBytes = s.nearestBytes = 0;
  s.met = s.metAllowed = 0;
}

/** Makes the unvisited links of a node the `next` ones. */
@inline
export function followLinks(s: Search, node: i32, layer: i32): void {
  const visits = s.visits, stamp = s.stamp;
  let to = s.next;
  for (let i = 0, end = locateList(s, node, layer); i < s.lists; i++) {
    let at = end;
    for (end += listBytes(s, layer); at < end; at += 4) {
      const link = load<i32>(at);
      if (link < 0) break;
      store<i32>(to, link);
      to += <usize>(<i32>load<u8>(visits + <usize>link) != stamp) << 3;
      store<u8>(visits + <usize>link, stamp);
    }
  }
  s.nextBytes = to - s.next;
}

function isAnyCopyAllowed(s: Search, point: i32): bool {
  while (point >= 0 && <i32>load<u8>(s.filter + <usize>point) != ALLOWED) point = cellAt(s.copies, point);
  return point >= 0;
}

function isAnyUnasked(s: Search): bool {
  for (let at = s.next, end = at + s.nextBytes; at < end; at += 8) {
    if (<i32>load<u8>(s.filter + load<usize>(at)) == UNASKED) return true;
  }
  return false;
}

/** Starts or continues a walk. Its result is the heap `nearest`. */
export function walk(s: Search, layer: i32, ef: i32, isFiltered: bool): i32 {
  const frontier = s.frontier, nearest = s.nearest, efBytes = <usize>ef << 3;
  const reach = layer || s.reach == -Infinity ? i64.MIN_VALUE : toKey(s.reach, -1);
  for (;;) {
    if (isFiltered && isAnyUnasked(s)) return ASKS;
    estimateKeys(s, s.next, s.next + s.nextBytes, s.nearestBytes < efBytes ? Infinity : distanceOf(max(load<i64>(nearest), reach)));
    for (let at = s.next, end = at + s.nextBytes; at < end; at += 8) {
      const key = load<i64>(at), isLive = readState(s, <i32>key) == LIVE;
      const isAllowed = isLive && (!isFiltered || isAnyCopyAllowed(s, <i32>key));
      s.met += <i32>isLive;
      s.metAllowed += <i32>isAllowed;
      const isFull = s.nearestBytes >= efBytes && max(key, load<i64>(nearest)) > reach;
      if (isFull && key > load<i64>(nearest)) continue;
      pushKey(frontier, s.frontierBytes, ~key);
      s.frontierBytes += 8;
      if (!isAllowed) continue;
      if (isFull) replaceLargest(nearest, s.nearestBytes, key);
      else {
        pushKey(nearest, s.nearestBytes, key);
        s.nearestBytes += 8;
      }
    }
    // By the share of allowed nodes so far, a scan of all allowed points would have measured fewer.
    if (<i64>s.met * <i64>s.met > <i64>s.count * <i64>(s.metAllowed + 1)) return GAVE_UP;
    if (s.frontierBytes == 0) break;
    const key = ~load<i64>(frontier);
    if (s.nearestBytes >= efBytes && key > max(load<i64>(nearest), reach)) break;
    s.frontierBytes -= 8;
    replaceLargest(frontier, s.frontierBytes, load<i64>(frontier + s.frontierBytes));
    followLinks(s, <i32>key, layer);
  }
  return ARRIVED;
}

export function findNearestNode(s: Search): i32 {
  let least = i64.MAX_VALUE;
  for (let at = s.nearest, end = at + s.nearestBytes; at < end; at += 8) least = min(least, load<i64>(at));
  return <i32>least;
}

/** Goes from the entry through the layers above `layer`. Returns the node at which it ends. */
export function descend(s: Search, layer: i32): i32 {
  let node = s.entry;
  for (let above = topLayer(s, node); above > layer; above--) {
    startWalk(s, node);
    walk(s, above, s.upperEf, false);
    node = findNearestNode(s);
  }
  return node;
}
