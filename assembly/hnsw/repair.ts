// Takes deleted nodes out of the graph. No node knows which others link to it, so a sweep visits all lists in turn, as in
// FreshDiskANN (Singh et al. 2021). Until then, walks pass through a deleted node. No new link ever leads to one.
//
//   LIVE ─ delete ─▶ DELETED ─ a sweep begins ─▶ RETIRED ─ it ends ─▶ FREE ─ insert ─▶ LIVE
import { chooseLinks, selectMetric } from './insert';
import { keepSmallest } from './keys';
import { estimateKeys } from './measure';
import { aimAt, DELETED, listBytes, LIVE, locateList, readState, RETIRED, Search, topLayer } from './search';
import { followLinks, startWalk } from './walk';

/** A lost link is replaced by one of at least this many nodes, if there are so many. `nearest` must hold them for a full list. */
@binding export const CANDIDATES_PER_LINK: i32 = 4;

@inline
function markVisited(s: Search, at: usize, end: usize): void {
  for (; at < end; at += 4) store<u8>(s.visits + load<usize>(at), s.stamp);
}

/** Fills `nearest` with the live nodes behind the `lost` bytes of deleted ones (i32) in `frontier`, breadth first. */
function collectCandidates(s: Search, layer: i32, lost: usize): void {
  const most = <usize>CANDIDATES_PER_LINK * listBytes(s, 0) << 1, wanted = <usize>CANDIDATES_PER_LINK * lost << 1;
  let last = s.frontier + lost;
  for (let first = s.frontier; first < last && (first < s.frontier + lost || s.nearestBytes < wanted); first += 4) {
    followLinks(s, load<i32>(first), layer);
    let end = s.next;
    for (let at = s.next; at < s.next + s.nextBytes; at += 8) {
      const node = load<i32>(at), isLive = readState(s, node) == LIVE;
      store<i32>(isLive ? end : last, node);
      if (isLive) end += 8;
      else last += 4;
    }
    estimateKeys(s, s.next, end, Infinity);
    for (let at = s.next; at < end; at += 8) s.nearestBytes = keepSmallest(s.nearest, s.nearestBytes, most, load<i64>(at));
  }
}

/** Adds a link to a list that has room for it. */
function offerLink(list: usize, bytes: usize, link: i32): void {
  const end = list + bytes;
  while (list < end && load<i32>(list) >= 0 && load<i32>(list) != link) list += 4;
  if (list < end) store<i32>(list, link);
}

/** A live node gets a new link for each that it loses, so the graph keeps its density. A deleted one only loses links. */
function repairList(s: Search, which: i32, owner: i32, layer: i32): void {
  const bytes = listBytes(s, layer), list = locateList(s, owner, layer) + <usize>which * bytes;
  const isLive = readState(s, owner) == LIVE, dropped = isLive ? DELETED : RETIRED;
  let kept: usize = 0, lost: usize = 0;
  for (let at = list; at < list + bytes && load<i32>(at) >= 0; at += 4) {
    const link = load<i32>(at), isKept = readState(s, link) < dropped;
    store<i32>(isKept ? list + kept : s.frontier + lost, link);
    if (isKept) kept += 4;
    else lost += 4;
  }
  if (!lost) return;
  memory.fill(list + kept, 255, lost);
  if (!isLive) return;
  selectMetric(s, which);
  aimAt(s, owner);
  startWalk(s, owner);
  markVisited(s, list, list + kept);
  markVisited(s, s.frontier, s.frontier + lost);
  collectCandidates(s, layer, lost);
  let to = chooseLinks(s, list, kept + lost, kept);
  // A bridge between clusters would otherwise lose one direction with each of its ends.
  for (let at = list + kept; at < to; at += 4) offerLink(locateList(s, load<i32>(at), layer) + <usize>which * bytes, bytes, owner);
  // The nearest nodes that were left out take the remaining places.
  for (let at = s.nearest; at < s.nearest + s.nearestBytes && to < list + kept + lost; at += 8) {
    let chosen = list + kept;
    while (chosen < to && load<i32>(chosen) != load<i32>(at)) chosen += 4;
    if (chosen < to) continue;
    store<i32>(to, load<i32>(at));
    to += 4;
  }
  // A walk must be able to leave the node.
  if (to == list && owner != s.entry) store<i32>(list, s.entry);
}

/** Replaces the links of a point that lead to deleted nodes. */
export function hnsw_repair(point: i32, search: usize): void {
  const s = changetype<Search>(search);
  for (let which = 0; which < s.lists; which++) {
    for (let layer = topLayer(s, point); layer >= 0; layer--) repairList(s, which, point, layer);
  }
}
