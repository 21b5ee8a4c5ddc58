// Adds a batch of nodes to the graph, in two steps. Each can be divided among threads in any way, and the first among hosts, with the same result.
//
//   hnsw_link        a new node chooses its links: by a walk of the graph, which does not lead to the batch yet, and
//                    among the earlier nodes of the batch
//   hnsw_link_back   the new nodes get these links, and the chosen nodes link back, in the order of the batch
import { EUCLIDEAN, INNER_PRODUCT } from '../models/near-metric';
import { cellAt, distanceOf, keepSmallest, pushKey, sortHeap } from './keys';
import { estimateDistance, estimateKeys } from './measure';
import { aimAt, listBytes, locateList, Search, topLayer } from './search';
import { descend, findNearestNode, startWalk, walk } from './walk';

@binding export const MAX_LAYERS: i32 = 16;

/** Bytes of a new node's `choices`: m links for each layer, for its first lists and then for its second ones. */
@binding
@inline
export function choiceBytes(m: i32): usize {
  return <usize>(MAX_LAYERS * m) << 3;
}

/**
 * Fills a list from the heap `nearest`, the nearest node first, behind its first `kept` bytes. A node that is nearer to a
 * chosen one than to the list's owner is left out, so that the links point in different directions. Returns their end.
 */
export function chooseLinks(s: Search, list: usize, bytes: usize, kept: usize): usize {
  sortHeap(s.nearest, s.nearestBytes);
  let to = list + kept;
  for (let at = s.nearest, end = at + s.nearestBytes; at < end && to < list + bytes; at += 8) {
    const distance = distanceOf(load<i64>(at));
    aimAt(s, load<i32>(at));
    let chosen = list;
    while (chosen < to && !(estimateDistance(s, load<i32>(chosen), distance) < distance)) chosen += 4;
    if (chosen < to) continue;
    store<i32>(to, load<i32>(at));
    to += 4;
  }
  memory.fill(to, 255, list + bytes - to);
  return to;
}

/** Selects the metric by which the first (0) or the second (1) lists are chosen. */
@inline
export function selectMetric(s: Search, which: i32): void {
  if (s.lists > 1) s.metric = which ? EUCLIDEAN : INNER_PRODUCT;
}

function linkLayers(s: Search, which: i32, index: i32, batch: usize, choices: usize): void {
  const node = cellAt(batch, index), bytes = listBytes(s, 1);
  selectMetric(s, which);
  aimAt(s, node);
  let start = s.entry < 0 ? -1 : descend(s, topLayer(s, node));
  for (let layer = topLayer(s, node); layer >= 0; layer--) {
    aimAt(s, node);
    s.nearestBytes = 0;
    if (start >= 0 && layer <= topLayer(s, start)) {
      startWalk(s, start);
      walk(s, layer, s.ef, false);
      start = findNearestNode(s);
    }
    let end = s.next;
    for (let i = 0; i < index; i++) {
      store<i32>(end, cellAt(batch, i));
      end += <usize>(layer == 0 || topLayer(s, cellAt(batch, i)) >= layer) << 3;
    }
    estimateKeys(s, s.next, end, s.nearestBytes < <usize>s.ef << 3 ? Infinity : distanceOf(load<i64>(s.nearest)));
    for (let at = s.next; at < end; at += 8) s.nearestBytes = keepSmallest(s.nearest, s.nearestBytes, <usize>s.ef << 3, load<i64>(at));
    chooseLinks(s, choices + <usize>(which * MAX_LAYERS + layer) * bytes, bytes, 0);
  }
}

/** Writes the choices of node `index` of the batch (i32) for hnsw_link_back. The graph does not change. */
export function hnsw_link(index: i32, batch: usize, choices: usize, search: usize): void {
  const s = changetype<Search>(search);
  for (let which = 0; which < s.lists; which++) linkLayers(s, which, index, batch, choices + <usize>index * choiceBytes(s.m));
}

/** Adds a link to a node's list. A full list is chosen anew. */
function addLink(s: Search, which: i32, owner: i32, layer: i32, link: i32): void {
  const bytes = listBytes(s, layer), list = locateList(s, owner, layer) + <usize>which * bytes;
  let end = s.next;
  for (let at = list; at < list + bytes; at += 4, end += 8) {
    if (load<i32>(at) < 0) return store<i32>(at, link);
    store<i32>(end, load<i32>(at));
  }
  store<i32>(end, link);
  aimAt(s, owner);
  estimateKeys(s, s.next, end + 8, Infinity);
  s.nearestBytes = 0;
  for (let at = s.next; at <= end; at += 8, s.nearestBytes += 8) pushKey(s.nearest, s.nearestBytes, load<i64>(at));
  chooseLinks(s, list, bytes, 0);
}

/**
 * Changes the lists of the nodes whose index is `part` modulo `parts`. A new node gets its choices, which another host
 * may have made, and they link back to it.
 */
export function hnsw_link_back(node: i32, part: i32, parts: i32, choices: usize, search: usize): void {
  const s = changetype<Search>(search), bytes = listBytes(s, 1);
  for (let which = 0; which < s.lists; which++, choices += <usize>MAX_LAYERS * bytes) {
    selectMetric(s, which);
    for (let layer = topLayer(s, node); layer >= 0; layer--) {
      if (node % parts == part) memory.copy(locateList(s, node, layer) + <usize>which * listBytes(s, layer), choices + <usize>layer * bytes, bytes);
      for (let at = choices + <usize>layer * bytes, end = at + bytes; at < end && load<i32>(at) >= 0; at += 4) {
        if (load<i32>(at) % parts == part) addLink(s, which, load<i32>(at), layer, node);
      }
    }
  }
}
