// The rounds of Borůvka's algorithm, in which every component takes its shortest edge to another one.
//
// An edge is known if it is in a neighbour list, or if a search has found it (span-link.ts). A row's other edges are at
// least as long as its last listed neighbour is far. The row is open if that bound is below its component's shortest
// known edge. Only open rows need a search.
import { computeKey, NO_KEY, readComponent, readCore, readHeight, SpanningForest } from './span-link';

/** Makes each of the rows [first, last) a component. Its core distance is that of entry `minSamples` − 1 of its list. */
export function span_start(at: usize, first: i32, last: i32, minSamples: i32): void {
  const forest = changetype<SpanningForest>(at), listBytes = <usize>forest.k << 2;
  for (let row = <usize>first; row < <usize>last; row++) {
    const list = forest.distances + row * listBytes, core = load<f32>(list + (<usize>(minSamples - 1) << 2));
    store<f32>(forest.cores + (row << 2), core);
    store<i32>(forest.components + (row << 2), <i32>row);
    store<u64>(forest.bounds + (row << 3), computeKey(forest, core, 0, load<f32>(list + listBytes - 4)));
    store<i32>(forest.targets + (row << 2), -1);
    store<u8>(forest.areOuter + row, 1);
    store<u64>(forest.keys + (row << 3), NO_KEY);
    store<u64>(forest.pairs + (row << 3), NO_KEY);
  }
}

// @ts-ignore: decorator
@inline
function lowerAtomically(at: usize, value: u64): void {
  for (let seen = atomic.load<u64>(at); value < seen; seen = atomic.load<u64>(at)) {
    if (atomic.cmpxchg<u64>(at, seen, value) == seen) break;
  }
}

/** Offers an edge to the components of both rows. */
// @ts-ignore: decorator
@inline
function offerEdge(forest: SpanningForest, isNaming: bool, key: u64, p: i32, q: i32): void {
  const a = <usize>readComponent(forest, p) << 3, b = <usize>readComponent(forest, q) << 3;
  if (isNaming) {
    const pair = <u64>max(p, q) << 32 | <u64>min(p, q);
    if (load<u64>(forest.keys + a) == key) lowerAtomically(forest.pairs + a, pair);
    if (load<u64>(forest.keys + b) == key) lowerAtomically(forest.pairs + b, pair);
  } else {
    lowerAtomically(forest.keys + a, key);
    lowerAtomically(forest.keys + b, key);
  }
}

/** Offers the edge that a row's last search has found, if it still leaves the component. */
// @ts-ignore: decorator
@inline
function offerLink(forest: SpanningForest, isNaming: bool, row: i32): void {
  const target = load<i32>(forest.targets + (<usize>row << 2));
  if (target < 0 || readComponent(forest, target) == readComponent(forest, row)) return;
  offerEdge(forest, isNaming, load<u64>(forest.bounds + (<usize>row << 3)), row, target);
}

/**
 * Offers the known edges of the rows [first, last). A first pass finds each component's least key, and a second one
 * names the first pair of rows with it. Both take minima, so threads may run them in any order.
 */
export function span_offer(at: usize, first: i32, last: i32, isNaming: bool): void {
  const forest = changetype<SpanningForest>(at), listBytes = <usize>forest.k << 2;
  const indices = forest.indices, distances = forest.distances;
  for (let row = first; row < last; row++) {
    offerLink(forest, isNaming, row);
    if (!load<u8>(forest.areOuter + <usize>row)) continue;
    const component = readComponent(forest, row), core = readCore(forest, row);
    let isOuter = false;
    for (let entry = <usize>row * listBytes, end = entry + listBytes; entry < end; entry += 4) {
      const point = load<i32>(indices + entry);
      if (point < 0 || readComponent(forest, point) == component) continue;
      isOuter = true;
      offerEdge(forest, isNaming, computeKey(forest, core, readCore(forest, point), load<f32>(distances + entry)), row, point);
    }
    if (!isOuter) store<u8>(forest.areOuter + <usize>row, 0);
  }
}

/** The first pass of span_offer, for the searches of `count` rows. */
export function span_offer_links(at: usize, count: i32, rows: usize): void {
  for (; count > 0; count--, rows += 4) offerLink(changetype<SpanningForest>(at), false, load<i32>(rows));
}

/**
 * Writes the open rows, and returns their number. The largest component has none: it waits for the others to reach it.
 * `isSample`: only the 1st, 4th, 9th, … of each component.
 */
export function span_list_open(at: usize, isSample: bool, rows: usize): i32 {
  const forest = changetype<SpanningForest>(at), counts = forest.counts;
  let open: usize = 0;
  if (isSample) memory.fill(counts, 0, <usize>forest.rows << 2);
  for (let row = 0; row < forest.rows; row++) {
    const component = <usize>readComponent(forest, row);
    if (component == <usize>forest.largest) continue;
    if (load<u64>(forest.bounds + (<usize>row << 3)) >= load<u64>(forest.keys + (component << 3))) continue;
    if (isSample) {
      const rank = load<i32>(counts + (component << 2)) + 1, root = <i32>sqrt(<f64>rank);
      store<i32>(counts + (component << 2), rank);
      if (root * root != rank) continue;
    }
    store<i32>(rows + (open++ << 2), row);
  }
  return <i32>open;
}

function findRoot(components: usize, row: i32): i32 {
  for (;;) {
    const at = components + (<usize>row << 2), parent = load<i32>(at);
    row = load<i32>(components + (<usize>parent << 2));
    if (row == parent) break;
    store<i32>(at, row);
  }
  return row;
}

/** Adds the edges that the components have chosen, except the largest one's, and returns the number of all edges. */
export function span_merge(at: usize): i32 {
  const forest = changetype<SpanningForest>(at), components = forest.components, counts = forest.counts, rows = <usize>forest.rows;
  for (let i: usize = 0; i < rows; i++) {
    const key = load<u64>(forest.keys + (i << 3)), pair = load<u64>(forest.pairs + (i << 3));
    if (key == NO_KEY) continue;
    store<u64>(forest.keys + (i << 3), NO_KEY);
    store<u64>(forest.pairs + (i << 3), NO_KEY);
    const a = findRoot(components, <i32>pair), b = findRoot(components, <i32>(pair >> 32));
    if (a == b || i == <usize>forest.largest) continue;
    store<i32>(components + (<usize>max(a, b) << 2), min(a, b));
    const edge = <usize>forest.edges;
    forest.edges += 1;
    store<u64>(forest.ends + (edge << 3), pair);
    store<f32>(forest.heights + (edge << 2), readHeight(key));
    store<u32>(forest.lengths + (edge << 2), <u32>key);
  }
  memory.fill(counts, 0, rows << 2);
  // A parent precedes its child, so it has its root already.
  for (let row: usize = 0, most = 0; row < rows; row++) {
    const root = load<i32>(components + (load<usize>(components + (row << 2)) << 2)), count = load<i32>(counts + (<usize>root << 2)) + 1;
    store<i32>(components + (row << 2), root);
    store<i32>(counts + (<usize>root << 2), count);
    if (count <= most) continue;
    most = count;
    forest.largest = root;
  }
  return forest.edges;
}
