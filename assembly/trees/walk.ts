// Trees, and their predictions for rows.
//
// A node has 16 bytes. Its two children lie side by side after it; `child` is the index of the first one, counted
// from the tree's first node.
//
//   split   { column, value (f32), child, flags }    x ≤ value goes to child, else to child + 1; a missing x goes
//           to child + 1 unless flags has MISSING_LEFT. For categories (CATEGORY), value is the index in
//           `words` of a bitset of 8 words: the categories that go to child. With SIZED, the bitset begins with
//           its word count, and categories beyond it go to child + 1. With ZERO_MISSING, 0 counts as missing.
//   leaf    { −1, value, 0, flags }                  a number (f32) that is added up; or a class (CLASS) that
//           gets a vote; or an index into `words` (MIXTURE): a count, then this many {class, share (f32)}

@binding export const MISSING_LEFT: i32 = 1;
@binding export const CATEGORY: i32 = 2;
@binding export const CLASS: i32 = 4;
@binding export const MIXTURE: i32 = 8;
@binding export const SIZED: i32 = 16;
@binding export const ZERO_MISSING: i32 = 32;

import { STORAGE_F32, unpackDense } from '../data';

/** Returns 1 if a value goes right at a node of a converted model. */
// @ts-ignore: decorator
@inline
function goesRight(x: f32, node: usize, flags: i32, words: usize): i32 {
  if (!(flags & CATEGORY)) {
    // ZERO_MISSING: 0 counts as missing. Converted models treat any |x| ≤ 1e-35 as 0.
    return abs<f32>(x) <= 1e-35 ? ~flags & MISSING_LEFT : i32(!(x <= load<f32>(node, 4)));
  }
  const set = words + (<usize>load<i32>(node, 4) << 2);
  if (!(x > -1 && x < 32 * <f32>load<i32>(set))) return 1;
  const category = <i32>x;
  return ~(load<i32>(set + (<usize>(category >> 5) << 2), 4) >> (category & 31)) & 1;
}

/** Returns 1 if a value goes right at a split, else 0. */
// @ts-ignore: decorator
@inline
export function chooseChild(x: f32, node: usize, words: usize): i32 {
  const flags = load<i32>(node, 12);
  let right = i32(!(x <= load<f32>(node, 4))) & ~(i32(x != x) & flags);
  if (flags > MISSING_LEFT && x == x) {
    if (flags & (SIZED | ZERO_MISSING)) right = goesRight(x, node, flags, words);
    else if (flags & CATEGORY) {
      const category = <u32>x, set = words + (<usize>load<i32>(node, 4) << 2);
      right = ~(load<u32>(set + ((category >> 5) << 2)) >> (category & 31)) & 1;
    }
  }
  return right;
}

/** The leaf that a row reaches in a tree. */
// @ts-ignore: decorator
@inline
function findLeaf(tree: usize, row: usize, scale: f32, words: usize): usize {
  let node = tree, column = load<i32>(node);
  while (column >= 0) {
    const x = scale * load<f32>(row + (<usize>column << 2));
    node = tree + (<usize>(load<i32>(node, 8) + chooseChild(x, node, words)) << 4);
    column = load<i32>(node);
  }
  return node;
}

/** Adds the values of a leaf to the scores of a row. */
// @ts-ignore: decorator
@inline
export function addLeaf(leaf: usize, words: usize, treeScore: usize, scores: usize): void {
  const flags = load<i32>(leaf, 12), offset = <usize>load<i32>(leaf, 4) << 2;
  if (flags & MIXTURE) {
    const list = words + offset, end = list + (<usize>load<i32>(list) << 3);
    for (let at = list; at < end; at += 8) {
      const cell = scores + (<usize>load<i32>(at, 4) << 2);
      store<f32>(cell, load<f32>(cell) + load<f32>(at, 8));
    }
    return;
  }
  const cell = flags & CLASS ? scores + offset : treeScore;
  store<f32>(cell, load<f32>(cell) + (flags & CLASS ? 1 : load<f32>(leaf, 4)));
}

/** Unpacks rows to `to`, d f32 each; dense f32 rows are not copied. Writes each row's address to `addresses` (u32). */
function unpackDenseRows(storage: i32, count: i32, directory: usize, d: i32, addresses: usize, to: usize, pairs: usize): void {
  const rowBytes = <usize>d << 2;
  for (const end = addresses + (<usize>count << 2); addresses < end; addresses += 4, directory += 16) {
    if (storage == STORAGE_F32) {
      store<usize>(addresses, load<usize>(directory));
      continue;
    }
    const values = pairs + (<usize>(d + 16) << 2);
    const n = <usize>unpackDense(storage, d, load<usize>(directory), 1, pairs, values) << 2;
    memory.fill(to, 0, rowBytes);
    for (let j: usize = 0; j < n; j += 4) store<f32>(to + (<usize>load<u32>(pairs + j) << 2), load<f32>(values + j));
    store<usize>(addresses, to);
    to += rowBytes;
  }
}

/** Work memory of trees_score. Rows of bytes are unpacked there. */
@binding
function scoreWorkBytes(count: i32, d: i32, isBytes: bool): usize {
  return 4 * (<usize>(count + 3 & ~3) + (isBytes ? <usize>(count + 2) * <usize>(d + 16) : 0));
}

/**
 * Adds the predictions of trees [0, trees) for `count` dense rows to `scores`. Each row has K + 1 f32 there: K scores, then
 * the number of trees that scored the row. Tree t adds its numbers to score t mod K.
 *
 *   starts   i32: the first node of each tree, and the beginning of its words
 *   bags     a bitmap of `bagBytes` per tree: the rows that the tree skips; 0: no row is skipped
 *   row      index of the first row, for `bags`
 *   work     scoreWorkBytes
 */
export function trees_score(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, trees: i32, starts: usize, nodes: usize,
  words: usize, bags: usize, bagBytes: i32, row: i32, scores: usize, work: usize,
): void {
  const addresses = work, rows = addresses + ((<usize>count << 2) + 15 & ~15), stride = <usize>(K + 1) << 2;
  unpackDenseRows(storage, count, directory, d, addresses, rows, rows + <usize>count * (<usize>d << 2));
  for (let t = 0; t < trees; t++) {
    const start = starts + (<usize>t << 3), tree = nodes + (<usize>load<i32>(start) << 4), score = <usize>(t % K) << 2;
    const bag = bags + <usize>t * <usize>bagBytes, lists = words + (<usize>load<i32>(start, 4) << 2);
    for (let i = 0; i < count; i++) {
      if (bags && (load<u8>(bag + ((row + i) >> 3)) >> ((row + i) & 7)) & 1) continue;
      const to = scores + <usize>i * stride, voters = to + (<usize>K << 2);
      const x = load<usize>(addresses + (<usize>i << 2));
      addLeaf(findLeaf(tree, x, scale, lists), lists, to + score, to);
      store<f32>(voters, load<f32>(voters) + 1);
    }
  }
}
