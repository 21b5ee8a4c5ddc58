// The edges of HDBSCAN's spanning tree, and the search for a row's shortest edge to another component.
//
//   height(p, q) = max(core(p), core(q), distance(p, q) / alpha)        the mutual reachability distance
//
// An edge's key has the bits of its height above those of its distance, so the nearer of two equally high edges wins.
// A link takes the place of a row's list of LINK_ENTRIES neighbours, like the ball of near-ball.ts.
import { COSINE, EUCLIDEAN, MANHATTAN, toDistance } from './near-metric';

@binding export const LINK_ENTRIES: i32 = 4;
/** Stands where a list has the index of its last point. */
export const LINK_MARKER: i32 = -3;
/** The key of no edge. */
export const NO_KEY: u64 = u64.MAX_VALUE;
/** Widens a radius by more than the roundings between a search's rank and a height. */
const RADIUS_STRETCH: f32 = 1.000001;

/** The state of Borůvka's algorithm: see span-forest.ts. */
@binding
@unmanaged
export class SpanningForest {
  rows: i32;
  metric: i32;
  alpha: f32;
  /** The neighbour lists: k distances (f32) and k indices (i32) for each row. */
  k: i32;
  distances: usize;
  indices: usize;
  /** For each row: its core distance (f32), and its component (i32), which is the component's first row. */
  cores: usize;
  components: usize;
  /** For each row: a key (u64) that none of its unlisted edges to another component is below. */
  bounds: usize;
  /** For each row: the other end (i32) of an edge with that key, or −1. */
  targets: usize;
  /** For each row (u8): its list has left the component, when it was last read. */
  areOuter: usize;
  /** For each component: the key (u64) and the two rows (u64) of its shortest known edge, and a counter (i32). */
  keys: usize;
  pairs: usize;
  counts: usize;
  /** The component with the most rows. */
  largest: i32;
  /** The edges of the tree so far: two rows (i32), a height (f32) and a distance (f32) each. */
  edges: i32;
  ends: usize;
  heights: usize;
  lengths: usize;
}

@unmanaged
export class Link {
  key: u64;
  forest: SpanningForest;
  /** The other end of the edge; −1 while the key is only a limit. */
  target: i32;
  component: i32;
  core: f32;
  /** In the unit of the lists. */
  radius: f32;
  marker: i32;
}

// @ts-ignore: decorator
@inline
export function readComponent(forest: SpanningForest, row: i32): i32 {
  return load<i32>(forest.components + (<usize>row << 2));
}

// @ts-ignore: decorator
@inline
export function readCore(forest: SpanningForest, row: i32): f32 {
  return load<f32>(forest.cores + (<usize>row << 2));
}

/** Non-negative floats are ordered like their bits. */
// @ts-ignore: decorator
@inline
export function computeKey(forest: SpanningForest, core: f32, otherCore: f32, distance: f32): u64 {
  const height = max(max(reinterpret<u32>(core), reinterpret<u32>(otherCore)), reinterpret<u32>(distance / forest.alpha));
  return <u64>height << 32 | <u64>reinterpret<u32>(distance);
}

// @ts-ignore: decorator
@inline
export function readHeight(key: u64): f32 {
  return reinterpret<f32>(<u32>(key >> 32));
}

function setKey(link: Link, key: u64): void {
  const height = readHeight(key), metric = link.forest.metric;
  // No edge is lower than the row's core distance, so then only a nearer point wins.
  const reach = RADIUS_STRETCH * (height <= link.core ? reinterpret<f32>(<u32>key) : height * link.forest.alpha);
  link.key = key;
  link.radius = Infinity;
  if (key == NO_KEY) return;
  if (metric == EUCLIDEAN) link.radius = reach * reach;
  else if (metric == MANHATTAN) link.radius = reach;
  else if (metric == COSINE && reach < 2) link.radius = 2 * reach;
}

/** Starts a search for the shortest edge of a row whose key is below `limit`. */
export function openLink(link: Link, forest: SpanningForest, row: i32, limit: u64): void {
  link.forest = forest;
  link.target = -1;
  link.component = readComponent(forest, row);
  link.core = readCore(forest, row);
  link.marker = LINK_MARKER;
  setKey(link, limit);
}

/** Keeps the result of a row's search. */
export function closeLink(link: Link, row: i32): void {
  store<u64>(link.forest.bounds + (<usize>row << 3), link.key);
  store<i32>(link.forest.targets + (<usize>row << 2), link.target);
}

/** True if a point cannot give a shorter edge, however near it is. */
// @ts-ignore: decorator
@inline
export function cannotShorten(link: Link, point: i32): bool {
  return readComponent(link.forest, point) == link.component || readCore(link.forest, point) > readHeight(link.key);
}

/** Takes note of a point within the radius. `rank`: what the search ranks by. Ties go to the lower index. */
export function visitLink(link: Link, rank: f32, point: i32): void {
  if (cannotShorten(link, point)) return;
  const forest = link.forest, key = computeKey(forest, link.core, readCore(forest, point), toDistance(forest.metric, rank));
  if (key > link.key || (key == link.key && point >= link.target)) return;
  link.target = point;
  setKey(link, key);
}

/** Writes the links of `count` rows, whose numbers (i32) are at `rows`. */
export function span_open_links(forest: usize, count: i32, rows: usize, links: usize): void {
  for (; count > 0; count--, rows += 4, links += offsetof<Link>()) {
    openLink(changetype<Link>(links), changetype<SpanningForest>(forest), load<i32>(rows), NO_KEY);
  }
}

export function span_close_links(count: i32, rows: usize, links: usize): void {
  for (; count > 0; count--, rows += 4, links += offsetof<Link>()) closeLink(changetype<Link>(links), load<i32>(rows));
}
