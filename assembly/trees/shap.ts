// Path-dependent TreeSHAP (Lundberg, Erion and Lee 2018) by quadrature, for the trees of walk.ts.
//
// Let each feature of a row be known with probability q. A split on an unknown feature averages its children by their
// training weights. A feature's Shapley value is the integral, over q from 0 to 1, of the derivative of the expected
// prediction with respect to that feature's probability. A split contributes
//
//   P · r′ · (G_left − G_right)        G = G_right + r · (G_left − G_right), or a leaf's value
//
// where P is the probability of reaching the split, and r that of going left there. With s the left child's share of
// the weight, z the product of the shares of the splits above on the same feature, and f = q + (1 − q) z:
//
//   the row's state                            r                           r′
//   LEFT                                       1 − (1 − q) z (1 − s) / f   z (1 − s) / f²
//   RIGHT                                      (1 − q) z s / f             −z s / f²
//   OFF_PATH: it left at one of those splits   s                           0
//
// One traversal handles four values of q for a tile of rows. Each level of the tree has a frame:
//
//   │ for each state: r, 1 − r, r′, z of that child │ for each row: P, G_left, G_right, state │
//
// A tile has TILE_ROWS f32 for each input: a column that some split reads. `columns` has three i32 for every column:
// its input or −1, the input that identifies its feature, and the index of its SHAP value or −1.
import { STORAGE_F32, STORAGE_U8 } from '../data';
import { CLASS, MIXTURE, chooseChild } from './walk';

@binding const TILE_ROWS: usize = 32;
const RECORD_BYTES: usize = 112;
const FRAME_BYTES: usize = (3 + TILE_ROWS) * RECORD_BYTES;

// A state is the offset of its record in a frame.
const LEFT: usize = 0;
const RIGHT: usize = RECORD_BYTES;
const OFF_PATH: usize = 2 * RECORD_BYTES;
const ROWS: usize = 3 * RECORD_BYTES;

/** A leaf's value, or its vote for a class. */
function readLeaf(leaf: usize, words: usize, classIndex: i32): f64 {
  const flags = load<i32>(leaf, 12);
  if (flags & CLASS) return f64(load<i32>(leaf, 4) == classIndex);
  if (!(flags & MIXTURE)) return load<f32>(leaf, 4);
  const list = words + (<usize>load<i32>(leaf, 4) << 2), end = list + (<usize>load<i32>(list) << 3);
  for (let at = list; at < end; at += 8) if (load<i32>(at, 4) == classIndex) return load<f32>(at, 8);
  return 0;
}

/**
 * Summarizes a tree of `count` nodes, whose `notes` are {gain, weight} (f32). All results are f64:
 *
 *   numbers    for a split, s (0.5 without weights); for a leaf, its value times `scale`
 *   splits     for each column, {gain, number of splits} are added
 *   subtrees   for each node, {mean, height, weight}
 */
@binding
export function shap_prepare(
  count: i32, classIndex: i32, scale: f64, tree: usize, words: usize, notes: usize, numbers: usize, splits: usize, subtrees: usize,
): void {
  while (count-- > 0) {
    const i = <usize>count, node = tree + (i << 4), column = load<i32>(node), to = subtrees + i * 24;
    let weight = <f64>load<f32>(notes + (i << 3), 4);
    if (column < 0) {
      const value = scale * readLeaf(node, words, classIndex);
      store<f64>(numbers + (i << 3), value);
      v128.store(to, f64x2(value, 0));
    } else {
      const left = subtrees + <usize>load<i32>(node, 8) * 24, right = left + 24, sums = splits + (<usize>column << 4);
      // LightGBM may omit a split's weight.
      if (weight == 0) weight = load<f64>(left, 16) + load<f64>(right, 16);
      const share = weight > 0 ? min(1.0, load<f64>(left, 16) / weight) : 0.5;
      store<f64>(numbers + (i << 3), share);
      store<f64>(to, share * load<f64>(left) + (1 - share) * load<f64>(right));
      store<f64>(to, 1 + max(load<f64>(left, 8), load<f64>(right, 8)), 8);
      v128.store(sums, f64x2.add(v128.load(sums), f64x2(load<f32>(notes + (i << 3)), 1)));
    }
    store<f64>(to, weight, 16);
  }
}

/** Copies the inputs of up to TILE_ROWS rows to a tile. */
export function shap_gather(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, inputs: i32, columns: usize, tile: usize,
): void {
  const isSparse = storage > STORAGE_F32;
  if (isSparse) memory.fill(tile, 0, <usize>inputs * TILE_ROWS << 2);
  for (; count > 0; count--, directory += 16, tile += 4) {
    const row = load<usize>(directory), values = isSparse ? load<usize>(directory, 4) : row;
    for (let i: usize = 0, end = <usize>(isSparse ? load<i32>(directory, 8) : d); i < end; i++) {
      const input = load<i32>(columns + 12 * (isSparse ? load<usize>(row + (i << 2)) : i));
      if (input < 0) continue;
      const x = storage == STORAGE_U8 ? <f32>load<u8>(values + i) : load<f32>(values + (i << 2));
      store<f32>(tile + (<usize>input * TILE_ROWS << 2), scale * x);
    }
  }
}

/** Adds the number of each row's leaf to `scores` (f64). */
export function shap_score(count: i32, tree: usize, words: usize, numbers: usize, columns: usize, tile: usize, scores: usize): void {
  for (; count > 0; count--, tile += 4, scores += 8) {
    let node = tree;
    while (load<i32>(node) >= 0) {
      const x = load<f32>(tile + (load<usize>(columns + 12 * load<usize>(node)) * TILE_ROWS << 2));
      node = tree + (<usize>(load<i32>(node, 8) + chooseChild(x, node, words)) << 4);
    }
    store<f64>(scores, load<f64>(scores) + load<f64>(numbers + (node - tree >> 1)));
  }
}

/** The arguments of shap_add that are the same for all nodes. */
@unmanaged
class Traversal {
  rowBytes: usize;
  tree: usize;
  words: usize;
  numbers: usize;
  columns: usize;
  tile: usize;
  rule: usize;
  /** For each feature, the last split on it above the current node: its frame, plus 1 below its right child; or 0. */
  lastSplits: usize;
  /** A frame above the root, in which every row goes left. */
  top: usize;
  values: usize;
  stride: usize;
}

/** Writes the records of a split's states. */
function writeStates(frame: usize, rule: usize, z: f64, s: f64): void {
  const one = f64x2.splat(1), left = f64x2.splat(z * s), right = f64x2.splat(z * (1 - s));
  store<f64>(frame, z * s, LEFT + 96);
  store<f64>(frame, z * (1 - s), RIGHT + 96);
  for (let at: usize = 0; at < 32; at += 16) {
    const q = v128.load(rule + at), p = f64x2.sub(one, q), to = frame + at;
    const inverse = f64x2.div(one, f64x2.add(q, f64x2.mul(p, f64x2.splat(z)))), square = f64x2.mul(inverse, inverse);
    const unknown = f64x2.mul(p, inverse), toLeft = f64x2.mul(unknown, left), toRight = f64x2.mul(unknown, right);
    v128.store(to, f64x2.sub(one, toRight), LEFT);
    v128.store(to, toRight, LEFT + 32);
    v128.store(to, f64x2.mul(right, square), LEFT + 64);
    v128.store(to, toLeft, RIGHT);
    v128.store(to, f64x2.sub(one, toLeft), RIGHT + 32);
    v128.store(to, f64x2.neg(f64x2.mul(left, square)), RIGHT + 64);
    v128.store(to, f64x2.splat(s), OFF_PATH);
    v128.store(to, f64x2.splat(1 - s), OFF_PATH + 32);
    v128.store(to, f64x2.splat(0), OFF_PATH + 64);
  }
}

/** Writes each row's P and state. `side`: 1 if the node is a right child. `x`: its input. */
function enterSplit(t: Traversal, node: usize, frame: usize, side: usize, lastSplit: usize, x: usize): void {
  const ratios = frame - FRAME_BYTES + (side << 5), words = t.words;
  const distance = frame - (lastSplit & ~1), onPath = (lastSplit & 1) * RIGHT;
  for (let row = frame + ROWS, end = row + t.rowBytes; row < end; row += RECORD_BYTES, x += 4) {
    const parent = row - FRAME_BYTES, ratio = ratios + load<usize>(parent, 96);
    v128.store(row, f64x2.mul(v128.load(parent), v128.load(ratio)));
    v128.store(row, f64x2.mul(v128.load(parent, 16), v128.load(ratio, 16)), 16);
    const isOff = i32(load<usize>(row - distance, 96) != onPath);
    store<usize>(row, <usize>((chooseChild(load<f32>(x), node, words) | isOff) + isOff) * RECORD_BYTES, 96);
  }
}

/** Adds the split's contribution to each row's SHAP value, and writes its G to the parent's frame. */
function leaveSplit(t: Traversal, frame: usize, side: usize, output: i32): void {
  const stride = t.stride, distance = FRAME_BYTES - (side << 5);
  let to = t.values + (<usize>output << 3);
  for (let row = frame + ROWS, end = row + t.rowBytes; row < end; row += RECORD_BYTES, to += stride) {
    const state = frame + load<usize>(row, 96), rightA = v128.load(row, 64), rightB = v128.load(row, 80);
    const a = f64x2.sub(v128.load(row, 32), rightA), b = f64x2.sub(v128.load(row, 48), rightB);
    v128.store(row - distance, f64x2.add(rightA, f64x2.mul(a, v128.load(state))), 32);
    v128.store(row - distance, f64x2.add(rightB, f64x2.mul(b, v128.load(state, 16))), 48);
    const sums = f64x2.add(
      f64x2.mul(a, f64x2.mul(v128.load(row), v128.load(state, 64))),
      f64x2.mul(b, f64x2.mul(v128.load(row, 16), v128.load(state, 80))),
    );
    if (output >= 0) store<f64>(to, load<f64>(to) + (f64x2.extract_lane(sums, 0) + f64x2.extract_lane(sums, 1)));
  }
}

function visitNode(t: Traversal, index: usize, parent: usize, side: usize): void {
  const node = t.tree + (index << 4), number = load<f64>(t.numbers + (index << 3));
  if (load<i32>(node) < 0) {
    for (let to = parent + ROWS + (side << 5), end = to + t.rowBytes; to < end; to += RECORD_BYTES) {
      v128.store(to, f64x2.splat(number), 32);
      v128.store(to, f64x2.splat(number), 48);
    }
    return;
  }
  const column = t.columns + 12 * load<usize>(node), frame = parent + FRAME_BYTES;
  const cell = t.lastSplits + (load<usize>(column, 4) << 2), saved = load<usize>(cell), lastSplit = saved ? saved : t.top;
  writeStates(frame, t.rule, load<f64>((lastSplit & ~1) + (lastSplit & 1) * RIGHT, 96), number);
  enterSplit(t, node, frame, side, lastSplit, t.tile + (load<usize>(column) * TILE_ROWS << 2));
  for (let child: usize = 0; child < 2; child++) {
    store<usize>(cell, frame + child);
    visitNode(t, load<usize>(node, 8) + child, frame, child);
  }
  store<usize>(cell, saved);
  leaveSplit(t, frame, side, load<i32>(column, 8));
}

/** Work memory of shap_add. */
@binding
function shapWorkBytes(height: i32): usize {
  return 64 + <usize>(height + 1) * FRAME_BYTES;
}

/**
 * Adds four terms of the quadrature of a tree to the SHAP values of a tile's rows.
 *
 *   rule         four points, then their weights (f64)
 *   factors      an f64 per row that multiplies its terms
 *   lastSplits   an i32 per input, 0 before and after the call
 *   values       `width` f64 per row
 *   work         shapWorkBytes
 */
@binding
export function shap_add(
  count: i32, width: i32, tree: usize, words: usize, numbers: usize, columns: usize, tile: usize, rule: usize, factors: usize,
  lastSplits: usize, values: usize, work: usize,
): void {
  const t = changetype<Traversal>(work), top = work + 64;
  t.rowBytes = <usize>count * RECORD_BYTES;
  t.tree = tree;
  t.words = words;
  t.numbers = numbers;
  t.columns = columns;
  t.tile = tile;
  t.rule = rule;
  t.lastSplits = lastSplits;
  t.top = top;
  t.values = values;
  t.stride = <usize>width << 3;
  writeStates(top, rule, 1, 1);
  for (let row = top + ROWS; count > 0; count--, row += RECORD_BYTES, factors += 8) {
    v128.store(row, f64x2.mul(v128.load(rule, 32), v128.load64_splat(factors)));
    v128.store(row, f64x2.mul(v128.load(rule, 48), v128.load64_splat(factors)), 16);
    store<usize>(row, LEFT, 96);
  }
  visitNode(t, 0, top, 0);
}
