// Scores sparse rows with stored trees, bit-identical to walk.ts. A tile of up to 64 rows descends a tree as groups:
// a node, and a bit mask of the rows at that node. Most splits read a column in which a group has no entry, and then
// move the whole group in one step. The groups take turns, so that their cache misses overlap.
//
//   column   { mask of the tile's rows that have an entry (u64), address of their values, the value if all are equal }
//   group    { mask (u64), address of the node, unused }
import { addLeaf, chooseChild } from './walk';

const TILE_ROWS: i32 = 64;
/** Groups are disjoint, so a queue of this size is never full. */
const QUEUE_BYTES: usize = 2048;

/** Sets the bits of a tile's rows in `columns`, or with `isErasing` clears them. */
function markColumns(rows: i32, directory: usize, isErasing: bool, columns: usize): void {
  for (let i = 0; i < rows; i++, directory += 16) {
    for (let at = load<usize>(directory), end = at + (load<usize>(directory, 8) << 2); at < end; at += 4) {
      const column = columns + (load<usize>(at) << 4);
      store<u64>(column, isErasing ? 0 : load<u64>(column) | <u64>1 << i);
    }
  }
}

/** The address of a row's value in a column. `bit`: the row's mask. */
// @ts-ignore: decorator
@inline
function locateValue(column: usize, bit: u64): usize {
  return load<usize>(column, 8) + (<usize>popcnt(load<u64>(column) & bit - 1) << 2);
}

/** Copies the values of a tile's marked rows to `to`, column by column. */
function transposeValues(rows: i32, directory: usize, scale: f32, columns: usize, to: usize): void {
  for (let bit: u64 = 1; rows > 0; rows--, bit <<= 1, directory += 16) {
    const indices = load<usize>(directory), values = load<usize>(directory, 4), end = load<usize>(directory, 8) << 2;
    for (let at: usize = 0; at < end; at += 4) {
      const column = columns + (load<usize>(indices + at) << 4), x = scale * load<f32>(values + at);
      if ((load<u64>(column) & bit - 1) == 0) {
        store<usize>(column, to, 8);
        store<f32>(column, x, 12);
        to += <usize>popcnt(load<u64>(column)) << 2;
      } else if (x != load<f32>(column, 12)) store<f32>(column, f32.NaN, 12);
      store<f32>(locateValue(column, bit), x);
    }
  }
}

/** Those of `rows` that go right at a split. All have an entry in its column. */
// @ts-ignore: decorator
@inline
function findRightRows(rows: u64, column: usize, node: usize, words: usize): u64 {
  const common = load<f32>(column, 12);
  let right: u64 = 0;
  do {
    const same = common == common ? rows : rows & -rows;
    right |= same & -<u64>chooseChild(common == common ? common : load<f32>(locateValue(column, same)), node, words);
    rows ^= same;
  } while (rows != 0);
  return right;
}

/** Moves `all` rows from the root to their leaves. Lists the groups at `leaves`, and returns the end of that list. */
function findLeaves(all: u64, tree: usize, words: usize, columns: usize, queue: usize, leaves: usize): usize {
  store<u64>(queue, all);
  store<usize>(queue, tree, 8);
  for (let head: usize = 0, tail: usize = 16; head != tail; head = head + 16 & QUEUE_BYTES - 1) {
    let rows = load<u64>(queue + head);
    const node = load<usize>(queue + head, 8);
    if (load<i32>(node) < 0) {
      store<u64>(leaves, rows);
      store<usize>(leaves, node, 8);
      leaves += 16;
      continue;
    }
    const column = columns + (load<usize>(node) << 4), present = rows & load<u64>(column);
    const left = tree + (load<usize>(node, 8) << 4), zeroSide = chooseChild(0, node, words);
    if (present != 0) {
      const others = findRightRows(present, column, node, words) ^ present & -<u64>zeroSide;
      store<u64>(queue + tail, others);
      store<usize>(queue + tail, left + (<usize>(zeroSide ^ 1) << 4), 8);
      tail = tail + (usize(others != 0) << 4) & QUEUE_BYTES - 1;
      rows ^= others;
      if (rows == 0) continue;
    }
    store<u64>(queue + tail, rows);
    store<usize>(queue + tail, left + (<usize>zeroSide << 4), 8);
    tail = tail + 16 & QUEUE_BYTES - 1;
  }
  return leaves;
}

/** Adds the leaves of the groups in [group, end) to the scores of their rows. `score`: the offset of the tree's score. */
function addLeaves(group: usize, end: usize, words: usize, score: usize, stride: usize, scores: usize): void {
  for (; group < end; group += 16) {
    const leaf = load<usize>(group, 8);
    for (let rows = load<u64>(group); rows != 0; rows &= rows - 1) {
      const to = scores + <usize>ctz(rows) * stride;
      addLeaf(leaf, words, to + score, to);
    }
  }
}

function addVoters(rows: u64, trees: i32, stride: usize, scores: usize): void {
  for (; rows != 0; rows &= rows - 1) {
    const voters = scores + (<usize>ctz(rows) + 1) * stride - 4;
    store<f32>(voters, load<f32>(voters) + <f32>trees);
  }
}

/** Work memory of trees_score_sparse. */
@binding
function sparseScoreWorkBytes(capacity: i32): usize {
  return 3072 + 4 * <usize>capacity;
}

/**
 * Like trees_score, for sparse rows. It reads up to 8 bytes past the end of `bags`.
 *
 *   capacity   the most entries in a tile; at least those of any row
 *   columns    16 bytes per column, whose masks are 0 before and after the call
 *   work       sparseScoreWorkBytes
 */
export function trees_score_sparse(
  count: i32, directory: usize, scale: f32, K: i32, trees: i32, starts: usize, nodes: usize, words: usize, bags: usize,
  bagBytes: i32, row: i32, scores: usize, capacity: i32, columns: usize, work: usize,
): void {
  const stride = <usize>(K + 1) << 2, leaves = work + QUEUE_BYTES;
  for (let rows = 0; count > 0; count -= rows, row += rows, directory += <usize>rows << 4, scores += <usize>rows * stride) {
    // A tile's bits in a bag must lie within 8 bytes.
    const maxRows = min(count, TILE_ROWS - (bags ? row & 7 : 0));
    let entries = load<i32>(directory, 8);
    for (rows = 1; rows < maxRows && (entries += load<i32>(directory + (<usize>rows << 4), 8)) <= capacity; ) rows++;
    markColumns(rows, directory, false, columns);
    transposeValues(rows, directory, scale, columns, leaves + (<usize>TILE_ROWS << 4));
    const all = u64.MAX_VALUE >> <u64>(TILE_ROWS - rows);
    for (let t = 0; t < trees; t++) {
      const start = starts + (<usize>t << 3), tree = nodes + (load<usize>(start) << 4), lists = words + (load<usize>(start, 4) << 2);
      const scored = bags ? all & ~(load<u64>(bags + <usize>t * <usize>bagBytes + <usize>(row >> 3)) >> <u64>(row & 7)) : all;
      addLeaves(leaves, findLeaves(scored, tree, lists, columns, work, leaves), lists, <usize>(t % K) << 2, stride, scores);
      if (bags) addVoters(scored, 1, stride, scores);
    }
    if (!bags) addVoters(all, trees, stride, scores);
    markColumns(rows, directory, true, columns);
  }
}
