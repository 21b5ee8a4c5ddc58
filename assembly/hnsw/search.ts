// The state of one thread's searches among stored points, with or without a graph. The graph is an HNSW (Malkov and
// Yashunin 2018): every node has a list of near nodes in layer 0, and one in m of a layer's nodes is also in the next.
// Of equal points only the first is a node; the others are its copies.
//
//   links         2m i32 for each point: its list in layer 0, filled up with −1
//   upperLinks    lists of m i32, for the layers from 1 on
//   upperStarts   each point's first list in upperLinks, then their number
//   copies        for each point the next one that equals it, or −1
//
// For the inner product, each list is followed by a second one, which is chosen by the Euclidean distance. The first
// lists lead to long vectors, and often nowhere else; the second ones alone would seldom lead there.
import { cellAt } from './keys';

/** What a filter says about a point. */
@binding export const UNASKED: i32 = 0, ALLOWED: i32 = 1, REFUSED: i32 = 2;
/** The states of a point in a graph that changes. repair.ts says how a node passes through them. */
@binding export const LIVE: i32 = 0, DELETED: i32 = 1, RETIRED: i32 = 2, FREE: i32 = 3;

@binding
@unmanaged
export class Search {
  metric: i32;
  d: i32;
  count: i32;
  /** Dense rows of d f32; or, if `starts` is not 0, the values of sparse ones (../models/near-sparse.ts). */
  points: usize;
  starts: usize;
  columns: usize;
  /** For the cosine of dense points that are stored as they were given: an f32 for each, which scales it to length 1. Or 0. */
  factors: usize;

  m: i32;
  /** Lists of a node in a layer: 1, or 2 for the inner product. */
  lists: i32;
  links: usize;
  upperLinks: usize;
  upperStarts: usize;
  copies: usize;
  /** A byte for each point, such as LIVE; or 0 if all are. */
  states: usize;
  /** A node of the top layer, or −1 without a graph; and the number of nodes. */
  entry: i32;
  nodes: i32;

  /** The vector that distances are measured from, stored like the points. `xBytes`: of its values, if it is sparse. */
  x: usize;
  xColumns: usize;
  xBytes: usize;
  xFactor: f32;
  /** A query wants the k nearest points that rank at most `limit`. A walk keeps `ef` nodes, and all up to `reach`. */
  k: i32;
  limit: f32;
  ef: i32;
  reach: f32;
  /** The nodes that a walk keeps in the layers that it only passes. */
  upperEf: i32;
  /** A byte for each point, such as ALLOWED; or 0. */
  filter: usize;

  /** A byte for each point, which equals `stamp` once the walk has met it. */
  visits: usize;
  stamp: i32;
  /** Live nodes that the walk has met, and how many of them are allowed. */
  met: i32;
  metAllowed: i32;
  /** Keys of the points that are measured next. */
  next: usize;
  nextBytes: usize;
  /** Heaps: the nodes whose links are yet to be followed, as inverted keys; the nearest nodes; the query's answer. */
  frontier: usize;
  frontierBytes: usize;
  nearest: usize;
  nearestBytes: usize;
  found: usize;
  foundBytes: usize;
}

/** Points that a scan measures at a time. */
@binding export const SCAN_POINTS: i32 = 64;

@inline
export function topLayer(s: Search, point: i32): i32 {
  return cellAt(s.upperStarts, point + 1) - cellAt(s.upperStarts, point);
}

@inline
export function listBytes(s: Search, layer: i32): usize {
  return <usize>s.m << (layer ? 2 : 3);
}

/** A node's first list in a layer. */
@inline
export function locateList(s: Search, point: i32, layer: i32): usize {
  if (layer == 0) return s.links + <usize>(point * s.lists) * listBytes(s, 0);
  return s.upperLinks + <usize>((cellAt(s.upperStarts, point) + layer - 1) * s.lists) * listBytes(s, 1);
}

@inline
export function readState(s: Search, point: i32): i32 {
  return s.states ? <i32>load<u8>(s.states + <usize>point) : LIVE;
}

@inline
export function readFactor(s: Search, point: i32): f32 {
  return s.factors ? load<f32>(s.factors + (<usize>point << 2)) : 1;
}

/** Makes a stored point the vector that distances are measured from. */
export function aimAt(s: Search, point: i32): void {
  if (!s.starts) {
    s.x = s.points + <usize>point * (<usize>s.d << 2);
    s.xFactor = readFactor(s, point);
    return;
  }
  const first = <usize>cellAt(s.starts, point) << 2;
  s.x = s.points + first;
  s.xColumns = s.columns + first;
  s.xBytes = (<usize>cellAt(s.starts, point + 1) << 2) - first;
}
